//! What a gateway says of itself and of its cluster.
//!
//! There is no consensus: each gateway alone says how it is, and what it says only steers validators. Gateways with a
//! ledger of their own keep it in their processes, where it may be lost at any time. Those that share a ledger keep a list
//! there ([`sn17_core::cluster`]).

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, MutexGuard};
use sn17_core::cluster;
use sn17_core::gateways::Gateway;

use crate::App;
use crate::ports::PortResult;
use crate::prompts::synthetic::sha256;
use crate::transaction::transact;

/// The cluster as this process knows it.
#[derive(Debug, Default)]
pub(crate) struct Cluster {
    /// When a validator last asked for tasks here, in Unix seconds; 0 before the first time.
    asked_secs: AtomicU64,
    /// The other gateways by their numbers, as each last described itself.
    peers: Mutex<BTreeMap<u64, Gateway>>,
    /// Whether the other gateways are in the ledger's list instead.
    is_in_ledger: bool,
    /// When this process last saw to its entry there, in Unix seconds; 0 before the first time.
    entered_secs: AtomicU64,
}

impl Cluster {
    /// The gateways that share this one's ledger.
    pub(crate) fn in_ledger() -> Self {
        Self { is_in_ledger: true, ..Self::default() }
    }

    fn peers(&self) -> MutexGuard<'_, BTreeMap<u64, Gateway>> {
        self.peers.lock()
    }
}

/// Where validators reach a gateway.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GatewayName {
    /// Its host name, for which its certificate is valid.
    pub domain: String,
    pub port: u16,
}

impl GatewayName {
    /// Reads a host with its port, as a URL has it. The port is 443 if it is left out.
    pub fn parse(authority: &str) -> Option<Self> {
        let (domain, port) = match authority.rsplit_once(':') {
            Some((domain, port)) if !port.contains(']') => (domain, port.parse().ok()?),
            Some(_) | None => (authority, 443),
        };
        (!domain.is_empty()).then(|| Self { domain: domain.to_owned(), port })
    }

    /// The name of the host that a URL leads to.
    pub fn of_url(url: &str) -> Option<Self> {
        let (_, rest) = url.split_once("://")?;
        Self::parse(rest.split('/').next()?)
    }

    /// A number that follows from the name, so that no gateway has to be numbered by hand.
    pub fn id(&self) -> u64 {
        let hash = sha256(format!("{}:{}", self.domain, self.port).as_bytes());
        u64::from(u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]))
    }
}

impl App {
    /// Notes that a validator asks for tasks here.
    pub fn note_asked(&self) {
        self.cluster.asked_secs.store(self.now().secs(), Ordering::Relaxed);
    }

    /// Notes what another gateway says of itself.
    pub fn note_peer(&self, peer: Gateway) {
        self.cluster.peers().insert(peer.node_id, peer);
    }

    /// Leaves a gateway out that has fallen silent.
    pub fn forget_peer(&self, node_id: u64) {
        self.cluster.peers().remove(&node_id);
    }

    /// Number of the other gateways that this process follows and that answer.
    pub fn peers(&self) -> usize {
        self.cluster.peers().len()
    }

    /// Every gateway of the cluster: this one first, which is reached by `name`.
    pub async fn gateways(&self, name: &GatewayName) -> PortResult<Vec<Gateway>> {
        let own = own_row(self, name).await?;
        let others = if self.cluster.is_in_ledger {
            enter_once(self, &own).await;
            let view = self.ports.ledger.read(self.now(), cluster::load()).await?;
            let listed = view.gateways(self.now(), &self.policy.gateways);
            let with_same_tasks = |other| Gateway { available_tasks: own.available_tasks, ..other };
            listed.into_iter().map(with_same_tasks).collect()
        } else {
            self.cluster.peers().values().cloned().collect::<Vec<_>>()
        };
        let others = others.into_iter().filter(|other| other.node_id != own.node_id);
        Ok(std::iter::once(own.clone()).chain(others).collect())
    }

    /// Lets validators learn of this gateway, if it shares its ledger with others. Calls within a minute of the last one do
    /// nothing.
    pub async fn enter_cluster(&self, name: &GatewayName) {
        if self.policy.tasks.organic_route.has_validators()
            && is_entry_due(self)
            && let Ok(own) = own_row(self, name).await
        {
            enter_once(self, &own).await;
        }
    }
}

fn is_entry_due(app: &App) -> bool {
    let entered_secs = app.cluster.entered_secs.load(Ordering::Relaxed);
    let age_secs = app.now().secs().saturating_sub(entered_secs);
    app.cluster.is_in_ledger && age_secs >= app.policy.gateways.renewed_secs
}

async fn enter_once(app: &App, own: &Gateway) {
    if !is_entry_due(app) {
        return;
    }
    app.cluster.entered_secs.store(app.now().secs(), Ordering::Relaxed);
    let own = own.clone();
    if let Err(error) = transact(app, move |tx| cluster::enter(tx, &own)).await {
        // The next minute brings another chance, and other gateways are found without it.
        tracing::warn!(%error, "this gateway could not be added to the cluster's list");
    }
}

async fn own_row(app: &App, name: &GatewayName) -> PortResult<Gateway> {
    let is_lending = app.policy.tasks.organic_route.has_validators();
    let available_tasks = if is_lending { app.ports.ledger.open_tasks().await? } else { 0 };
    Ok(Gateway {
        node_id: name.id(),
        domain: name.domain.clone(),
        ip: name.domain.clone(),
        name: name.domain.clone(),
        http_port: name.port,
        available_tasks,
        last_task_acquisition: app.cluster.asked_secs.load(Ordering::Relaxed).max(app.memory.started.secs()),
        last_update: app.now().secs(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gateways_name_is_that_of_its_url() {
        let name = |text| GatewayName::parse(text).map(|name| (name.domain, name.port));
        let some = |domain: &str, port| Some((domain.to_owned(), port));
        assert_eq!(name("gateway.example:4443"), some("gateway.example", 4443));
        assert_eq!(name("gateway.example"), some("gateway.example", 443));
        assert_eq!([name("[::1]:4443"), name("[::1]")], [some("[::1]", 4443), some("[::1]", 443)]);
        let of_url = |url| GatewayName::of_url(url).map(|name| (name.domain, name.port));
        assert_eq!(of_url("https://edge.example/"), some("edge.example", 443));
        assert_eq!([name(""), name(":4443"), name("gateway.example:99999")], [None, None, None]);
    }
}
