//! The chain function: fetches the registered miners from the chain, and applies them to the network.

use std::str::FromStr;
use std::sync::Arc;

use lambda_runtime::Error;
use serde_json::{Value, json};
use sn17_app::{App, Mode, Refreshed};
use sn17_aws::settings::{SettingsError, cleaned};
use sn17_chain::{CallError, Endpoint, Metagraph, Settings};

use crate::embedded_metrics::roster_metrics;

/// Nodes of the chain, the preferred one first, separated by commas.
const SUBTENSOR: &str = "SN17_SUBTENSOR";
/// The subnet; 17 unless set.
const NETUID: &str = "SN17_NETUID";
/// Versions of the chain's runtime that are understood; those known here unless set.
const SPEC_VERSIONS: &str = "SN17_SPEC_VERSIONS";

/// Reads the settings of the chain by `lookup`, from the same variables as the options of `sn17 serve`. They are
/// [`cleaned`] first.
///
/// # Errors
/// Lists every fault of the variables at once. No message repeats a URL, which may carry a provider's key.
pub fn chain_settings(lookup: impl Fn(&str) -> Option<String>) -> Result<Settings, SettingsError> {
    let text = |name: &str| lookup(name).and_then(cleaned);
    let mut faults = Vec::new();
    let mut endpoints = Vec::new();
    for url in text(SUBTENSOR).unwrap_or_default().split(',').filter_map(|url| cleaned(url.to_owned())) {
        endpoints.extend(parsed::<Endpoint>(SUBTENSOR, &url, &mut faults));
    }
    if endpoints.is_empty() && faults.is_empty() {
        faults.push(format!("{SUBTENSOR} is not set"));
    }
    let mut settings = Settings::new(endpoints);
    if let Some(netuid) = text(NETUID).and_then(|text| parsed(NETUID, &text, &mut faults)) {
        settings.netuid = netuid;
    }
    if let Some(versions) = text(SPEC_VERSIONS).and_then(|text| parsed(SPEC_VERSIONS, &text, &mut faults)) {
        settings.spec_versions = versions;
    }
    if faults.is_empty() { Ok(settings) } else { Err(SettingsError(faults)) }
}

fn parsed<T>(name: &str, text: &str, faults: &mut Vec<String>) -> Option<T>
where
    T: FromStr<Err: std::fmt::Display>,
{
    text.parse().map_err(|error| faults.push(format!("{name} is invalid: {error}"))).ok()
}

/// The function's state between events. The last block seen is kept in the ledger instead, so that a new instance
/// accepts no older block than the one before it.
#[derive(Debug)]
pub struct Chain {
    app: Arc<App>,
    metagraph: Metagraph,
    stage: String,
}

impl Chain {
    /// Makes the function's state without calling any node. `stage` names the deployment in metrics.
    pub fn new(app: Arc<App>, settings: Settings, stage: &str) -> Result<Self, CallError> {
        Ok(Self { app, metagraph: Metagraph::new(settings)?, stage: stage.to_owned() })
    }

    /// Handles an event of the schedule. Returns how many miners are registered, and at which block.
    ///
    /// # Errors
    /// If no node gives a credible answer, no miner is registered, or the ledger fails. The last good roster then stays
    /// in place.
    pub async fn handle(&self) -> Result<Value, Error> {
        if self.app.switches().await?.mode == Mode::Restoring {
            return Ok(json!({ "skipped": "the network is restoring" }));
        }
        let mut made_at = None;
        let fetch = async |now, known| {
            let snapshot = self.metagraph.fetch(now, known).await?;
            made_at = Some(snapshot.made_at);
            self.app.note_weights(self.metagraph.weights_of(&snapshot, &self.app.validator()).await).await;
            Ok::<_, sn17_chain::Unavailable>(snapshot.roster())
        };
        let Refreshed { miners, block } = self.app.refresh_roster(fetch).await?;
        let block = block.map(|block| block.number);
        let now = self.app.now();
        let age_secs = made_at.map_or(0, |made_at| now.secs().saturating_sub(made_at.secs()));
        roster_metrics(&self.stage, now.0, miners, age_secs);
        tracing::info!(miners, block, "metagraph applied");
        Ok(json!({ "miners": miners, "block": block }))
    }
}

#[cfg(test)]
mod tests {
    use sn17_chain::SpecVersions;

    use super::*;

    fn settings(variables: &[(&str, &str)]) -> Result<Settings, Vec<String>> {
        let value = |name: &str| variables.iter().find(|(known, _)| *known == name).map(|(_, value)| *value);
        chain_settings(|name| value(name).map(str::to_owned)).map_err(|SettingsError(faults)| faults)
    }

    #[test]
    fn what_is_set_is_read_and_what_is_not_has_its_default() {
        let nodes = (SUBTENSOR, "https://one.example.org,https://two.example.org:443");
        let read = settings(&[nodes, (NETUID, ""), (SPEC_VERSIONS, "")]).unwrap();
        let named: Vec<String> = read.endpoints.iter().map(Endpoint::to_string).collect();
        assert_eq!(named, ["https://one.example.org", "https://two.example.org"]);
        assert_eq!((read.netuid, read.spec_versions), (17, SpecVersions::KNOWN));
        let quoted = (SUBTENSOR, "\"https://one.example.org\", https://two.example.org:443 , \r");
        let read = settings(&[quoted, (NETUID, "'89'"), (SPEC_VERSIONS, " any\r\n")]).unwrap();
        assert_eq!(read.endpoints.len(), 2);
        assert_eq!((read.netuid, read.spec_versions), (89, SpecVersions::Any));
    }

    #[test]
    fn every_fault_is_said_at_once_and_no_url_is_repeated() {
        assert_eq!(settings(&[]).unwrap_err(), ["SN17_SUBTENSOR is not set"]);
        assert_eq!(settings(&[(SUBTENSOR, ",")]).unwrap_err(), ["SN17_SUBTENSOR is not set"]);
        let nodes = "https://good.example.org,http://plain.example.org/secret,ws://127.0.0.1/secret";
        let faults = settings(&[(SUBTENSOR, nodes), (NETUID, "65536"), (SPEC_VERSIONS, "all")]).unwrap_err();
        assert_eq!(faults.len(), 4, "{faults:?}");
        assert!(faults.iter().all(|fault| !fault.contains("secret")), "{faults:?}");
    }
}
