//! Which policy a start takes. A network on demand stays so until another policy is named.

use std::path::Path;

use anyhow::Context as _;
use sn17_app::records::Records as _;
use sn17_app::{PolicyKind, PolicyTraces};
use sn17_core::UnixMs;
use sn17_core::policy::{FullPolicy, Policy};
use sn17_http::Routes;
use sn17_store::Embedded;

use crate::config::{Config, Verdicts};
use crate::data::DataFolder;

const NAME_IT: &str = "select this network's policy again, with --policy on-demand or --competition";

/// The policy as far as it is known before the store is open. So a wrong one is refused before the folder is changed.
pub(crate) fn expected(config: &Config) -> anyhow::Result<FullPolicy> {
    let is_named = config.policy_if_on_demand.is_none();
    let noted = if is_named { None } else { DataFolder::at(&config.data).policy_kind().context(NAME_IT)? };
    policy_after(config, noted.unwrap_or(PolicyKind::Competition))
}

/// The policy of this start, which is noted for the next one. It differs from the [`expected`] one only for a network on demand
/// whose folder has no note.
pub(crate) async fn settle(
    config: &Config,
    folder: &DataFolder,
    store: &Embedded,
) -> anyhow::Result<FullPolicy> {
    if config.routes == Routes::Collector {
        // It assigns no tasks, so it has no say in how they are assigned.
        return expected(config);
    }
    let has_note = folder.has_policy_note();
    let mut traces = PolicyTraces::default();
    for kind in PolicyTraces::RECORD_KINDS {
        // At the time 0, no record has expired.
        let records = store.list_records(UnixMs(0), kind).await.context("cannot read the store")?;
        records.values().for_each(|json| traces.add_record(kind, json));
    }
    let must_recognise = !has_note && config.policy_if_on_demand.is_some() && traces.has_been_on_demand();
    let policy =
        if must_recognise { policy_after(config, recognise(traces, store)?)? } else { expected(config)? };

    // A network that was always a competition needs no note. Any other does, or its traces would decide the next start.
    let kind = PolicyKind::of(&policy);
    if kind == PolicyKind::OnDemand || has_note || traces.has_been_on_demand() {
        folder.note_policy_kind(kind)?;
    }
    Ok(policy)
}

/// The policy, as `serve` prints it at its start.
pub(crate) fn line(config: &Config, kind: PolicyKind) -> String {
    let with_file = |file: &Path| format!(" with {}", file.display());
    let settings = config.policy_file.as_deref().map(with_file).unwrap_or_default();
    match kind {
        PolicyKind::OnDemand => format!("on-demand{settings}: miners work only for clients"),
        PolicyKind::Competition => {
            let name = if config.policy == Policy::small() { "small" } else { "default" };
            format!("{name}{settings}: a competition, in which idle miners get synthetic tasks")
        }
    }
}

fn recognise(mut traces: PolicyTraces, store: &Embedded) -> anyhow::Result<PolicyKind> {
    let read = store.read_items(|_, stored| {
        traces.add_item(&stored.item);
        true
    });
    read.with_context(|| format!("cannot read the store to see whether it is on demand: {NAME_IT}"))?;
    Ok(traces.latest_kind())
}

/// The checked policy for a network that has been of the kind `earlier`.
fn policy_after(config: &Config, earlier: PolicyKind) -> anyhow::Result<FullPolicy> {
    let kept = config.policy_if_on_demand.filter(|_| earlier == PolicyKind::OnDemand);
    let mut policy = kept.unwrap_or_else(|| FullPolicy::new(config.policy, config.on_demand));
    if config.verdicts == Verdicts::Off {
        // Nobody scores here, so no verdict can come while a miner waits.
        policy.base.submissions.wait_secs = 0;
    }
    if kept.is_some() {
        // `sn17 policy FILE` may have found nothing wrong, since it starts from a competition's defaults.
        policy.validate().context(
            "this network is on demand, and the policy file does not fit the defaults of `sn17 policy on-demand`: \
             change the file, or add --competition",
        )?;
    } else {
        policy.validate()?;
    }
    config.incentives.validate()?;
    Ok(policy)
}
