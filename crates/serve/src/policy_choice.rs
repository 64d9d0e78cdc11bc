//! Which policy a start takes. A data folder keeps its policy until another is named, and a network on demand stays so until a
//! competition is named.

use anyhow::Context as _;
use sn17_app::records::Records as _;
use sn17_app::{PolicyKind, PolicyTraces};
use sn17_core::UnixMs;
use sn17_core::policy::Policy;
use sn17_environment::file::policy_file::Request;
use sn17_http::Routes;
use sn17_store::Embedded;

use crate::config::{Config, PolicyOptions, Verdicts};
use crate::data::DataFolder;

const NAME_IT: &str = "select this network's policy again, with --policy on-demand, --policy default, or --policy FILE together \
    with --competition or --generator";

/// The policy as far as it is known before the store is open. So a wrong one is refused before the folder is changed.
pub(crate) fn expected(config: &Config) -> anyhow::Result<Request> {
    let folder = DataFolder::at(&config.data);
    checked(config, || Ok(folder.policy().context(NAME_IT)?.unwrap_or_else(|| Request::built_in(false))))
}

/// The policy of this start, which is saved for the next one. It differs from the [`expected`] one only for a network on demand
/// whose folder has no saved policy.
pub(crate) async fn settle(
    config: &Config,
    folder: &DataFolder,
    store: &Embedded,
) -> anyhow::Result<Request> {
    if config.routes == Routes::Collector {
        // It assigns no tasks, so it has no say in how they are assigned.
        return expected(config);
    }
    let mut traces = PolicyTraces::default();
    for kind in PolicyTraces::RECORD_KINDS {
        // At the time 0, no record has expired.
        let records = store.list_records(UnixMs(0), kind).await.context("cannot read the store")?;
        records.values().for_each(|json| traces.add_record(kind, json));
    }
    let request =
        checked(config, || folder.policy().context(NAME_IT)?.map_or_else(|| recognise(traces, store), Ok))?;
    folder.save_policy(&request)?;
    Ok(request)
}

/// The policy, as `serve` prints it at its start.
pub(crate) fn line(request: &Request) -> String {
    let settings = request.file.as_ref().map(|file| format!(" with {}", file.display())).unwrap_or_default();
    if request.is_on_demand() {
        return format!("on-demand{settings}: miners work only for clients");
    }
    let mut small = Policy { incentives: request.policy.incentives, ..Policy::small() };
    // `--no-worker` changes this setting.
    small.submissions.wait_secs = request.policy.submissions.wait_secs;
    let name = if request.policy == small { "small" } else { "default" };
    format!("{name}{settings}: a competition, in which idle miners get synthetic tasks")
}

/// The built-in policy of the kind that the store shows.
fn recognise(mut traces: PolicyTraces, store: &Embedded) -> anyhow::Result<Request> {
    if traces.has_been_on_demand() {
        let read = store.read_items(|_, stored| {
            traces.add_item(&stored.item);
            true
        });
        read.with_context(|| format!("cannot read the store to see whether it is on demand: {NAME_IT}"))?;
    }
    Ok(Request::built_in(traces.latest_kind() == PolicyKind::OnDemand))
}

fn checked(config: &Config, saved: impl FnOnce() -> anyhow::Result<Request>) -> anyhow::Result<Request> {
    let mut request = match &config.policy_options {
        Some(options) => choose(options, saved)?,
        None => Request { policy: config.policy, ..Request::built_in(config.policy.on_demand.is_some()) },
    };
    if config.verdicts == Verdicts::Off {
        // Nobody scores here, so no verdict can come while a miner waits.
        request.policy.submissions.wait_secs = 0;
    }
    match &request.file {
        // `sn17 policy FILE` may have found nothing wrong, since it starts from a competition's defaults.
        Some(file) if request.is_on_demand() => request.policy.validate().with_context(|| {
            format!(
                "this network is on demand, and {} does not fit the defaults of `sn17 policy on-demand`: change the file, \
                 pass another --policy, or add --competition",
                file.display()
            )
        })?,
        _ => request.policy.validate()?,
    }
    Ok(request)
}

/// Reads the saved policy only if the options leave something open, so that they can replace a damaged one.
fn choose(
    options: &PolicyOptions,
    saved: impl FnOnce() -> anyhow::Result<Request>,
) -> anyhow::Result<Request> {
    if let Some(given) = options.given.clone() {
        let stays_on_demand = given.if_on_demand.is_some() && saved()?.is_on_demand();
        return Ok(if stays_on_demand { given.on_demand() } else { given });
    }
    let saved = saved()?;
    Ok(match options.kind {
        // Settings for a team, such as a threshold of 0, would ruin a competition.
        Some(PolicyKind::Competition) if saved.is_on_demand() => Request::built_in(false),
        Some(PolicyKind::OnDemand) => {
            Some(saved.on_demand()).filter(Request::is_on_demand).unwrap_or_else(|| Request::built_in(true))
        }
        Some(PolicyKind::Competition) | None => saved,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::PolicyKind::{Competition, OnDemand};
    use super::*;

    fn request(policy: &Value) -> Request {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), policy.as_str().map_or_else(|| policy.to_string(), str::to_owned))
            .unwrap();
        Request::read_saved(file.path()).unwrap()
    }

    #[test]
    fn a_start_changes_only_what_it_names() {
        let [default, small, on_demand] = ["default", "small", "on-demand"].map(Value::from);
        let strict = json!({ "submissions": { "threshold": 0.8 } });
        let strict_on_demand = json!({ "submissions": { "threshold": 0.8 }, "on_demand": {} });
        for (saved, given, kind, expected) in [
            (&strict, None, None, &strict),
            (&small, None, Some(Competition), &small),
            (&strict, None, Some(Competition), &strict),
            (&strict_on_demand, None, Some(OnDemand), &strict_on_demand),
            (&strict_on_demand, None, Some(Competition), &default),
            (&strict, None, Some(OnDemand), &strict_on_demand),
            (&small, None, Some(OnDemand), &on_demand),
            (&on_demand, Some(&strict), None, &strict_on_demand),
            (&small, Some(&strict), None, &strict),
            (&strict_on_demand, Some(&on_demand), None, &on_demand),
            (&strict_on_demand, Some(&small), None, &small),
        ] {
            let options = PolicyOptions { given: given.map(request), kind };
            let chosen = choose(&options, || Ok(request(saved))).unwrap();
            let text = serde_json::from_str(&chosen.text).unwrap_or_else(|_| Value::from(&*chosen.text));
            assert_eq!(
                (&text, chosen.policy),
                (expected, request(expected).policy),
                "{saved}, {given:?}, {kind:?}"
            );
        }
    }
}
