//! The gateways that share one ledger, as functions and edges do: each enters its name in a list.
//!
//! They have the same tasks, so the list only says where else validators can ask. A lost entry is written again soon.

use crate::UnixMs;
use crate::gateways::Gateway;
use crate::ledger::{LoadSpec, View};
use crate::policy::GatewayRules;
use crate::state::{Item, Key};
use crate::transaction::{Decision, Transaction};

/// Maximum number of gateways in the list. The one that was used longest ago is left out first.
pub const GATEWAYS_MAX: usize = 32;

/// The list of gateways.
pub fn load() -> LoadSpec {
    LoadSpec::keys([Key::Cluster])
}

impl View {
    /// The gateways that have entered their names lately, the latest first.
    pub fn gateways(&self, now: UnixMs, rules: &GatewayRules) -> Vec<Gateway> {
        let Some(Item::Cluster(gateways)) = self.get(&Key::Cluster).map(|stored| &stored.item) else {
            return Vec::new();
        };
        let is_listed =
            |gateway: &&Gateway| now.secs().saturating_sub(gateway.last_update) < rules.listed_secs;
        gateways.iter().filter(is_listed).cloned().collect()
    }
}

/// Whether a gateway has to enter its name again.
fn is_due(view: &View, node_id: u64, now: UnixMs, rules: &GatewayRules) -> bool {
    let listed = view.gateways(now, rules);
    let entered = listed.iter().find(|gateway| gateway.node_id == node_id);
    entered.is_none_or(|gateway| now.secs().saturating_sub(gateway.last_update) >= rules.renewed_secs)
}

/// Enters a gateway in the list, or renews its entry.
pub fn enter(tx: &mut Transaction<'_>, own: &Gateway) -> Decision<()> {
    let (view, now, rules) = (tx.load(load())?, tx.now, &tx.policy.gateways);
    if is_due(view, own.node_id, now, rules) {
        let others = view.gateways(now, rules).into_iter().filter(|gateway| gateway.node_id != own.node_id);
        let gateways = std::iter::once(own.clone()).chain(others).take(GATEWAYS_MAX).collect();
        tx.put_item(Key::Cluster, Item::Cluster(gateways)).expiring(now.plus_secs(rules.listed_secs));
    }
    Ok(())
}
