//! Follows the chain's list of registered miners, which is fetched at regular intervals.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use sn17_app::{App, Refreshed};
use sn17_chain::{Endpoint, Metagraph, Settings, SpecVersions};

/// Default interval between two fetches of the metagraph: ten minutes, the same as the original's.
const REFRESH_EVERY_SECS: u64 = 600;
/// Pause after a failed or rejected fetch, if the regular interval is longer.
const RETRY_AFTER: Duration = Duration::from_secs(60);
/// The subnet of the network.
const NETUID: u16 = 17;

/// How the registered miners are fetched from the chain.
#[derive(Args, Clone, Debug)]
pub struct ChainArgs {
    /// Read the registered hotkeys from these Bittensor nodes instead of a --metagraph file. Separate the URLs with
    /// commas, in order of preference.
    #[arg(
        long,
        env = "SN17_SUBTENSOR",
        hide_env_values = true,
        value_name = "URL",
        value_delimiter = ',',
        conflicts_with = "metagraph"
    )]
    pub subtensor: Vec<Endpoint>,
    /// How often to fetch the registered hotkeys from --subtensor, in seconds.
    #[arg(
        long,
        env = "SN17_SUBTENSOR_EVERY",
        value_name = "SECS",
        default_value_t = REFRESH_EVERY_SECS,
        value_parser = clap::value_parser!(u64).range(1..=86_400),
        requires = "subtensor"
    )]
    pub subtensor_every: u64,
    /// The ID of the Bittensor subnet.
    #[arg(long, env = "SN17_NETUID", default_value_t = NETUID)]
    pub netuid: u16,
    /// The versions of the Bittensor chain's software (its runtime) to accept: a range such as 425-499, or `any`. If
    /// the chain runs an older version, sn17 reports an error. If the chain runs a newer version, sn17 warns and
    /// continues.
    #[arg(long, env = "SN17_SPEC_VERSIONS", default_value_t = SpecVersions::KNOWN)]
    pub spec_versions: SpecVersions,
}

/// No chain: a metagraph file says who is registered.
impl Default for ChainArgs {
    fn default() -> Self {
        Self {
            subtensor: Vec::new(),
            subtensor_every: REFRESH_EVERY_SECS,
            netuid: NETUID,
            spec_versions: SpecVersions::KNOWN,
        }
    }
}

impl ChainArgs {
    /// The chain, if one is named.
    pub(crate) fn chain(&self) -> anyhow::Result<Option<Chain>> {
        if self.subtensor.is_empty() {
            return Ok(None);
        }
        let settings = Settings {
            netuid: self.netuid,
            spec_versions: self.spec_versions,
            ..Settings::new(self.subtensor.clone())
        };
        let metagraph = Metagraph::new(settings).context("--subtensor (SN17_SUBTENSOR)")?;
        Ok(Some(Chain { metagraph, refresh_every: Duration::from_secs(self.subtensor_every) }))
    }

    /// Whether the chain, and not a file, says who is registered.
    pub(crate) const fn is_named(&self) -> bool {
        !self.subtensor.is_empty()
    }

    /// The subnet and its preferred node, as `serve` prints them at its start; `None` without a chain.
    pub(crate) fn name(&self) -> Option<String> {
        let first = self.subtensor.first()?;
        Some(format!("subnet {} at {first}", self.netuid))
    }
}

/// The chain, and how often it is asked.
#[derive(Debug)]
pub(crate) struct Chain {
    metagraph: Metagraph,
    refresh_every: Duration,
}

impl Chain {
    /// Fetches the registered miners and applies them, at regular intervals. After a failure the last good roster stays
    /// in place.
    pub(crate) async fn follow(self, app: Arc<App>) {
        loop {
            let fetch = async |now, known| {
                let snapshot = self.metagraph.fetch(now, known).await?;
                app.note_weights(self.metagraph.weights_of(&snapshot, &app.validator()).await).await;
                Ok::<_, sn17_chain::Unavailable>(snapshot.roster())
            };
            let pause = match app.refresh_roster(fetch).await {
                Ok(Refreshed { miners, block }) => {
                    tracing::info!(miners, block = block.map(|block| block.number), "metagraph applied");
                    self.refresh_every
                }
                Err(error) => {
                    tracing::error!("metagraph not applied, the last good one stays: {error}");
                    self.refresh_every.min(RETRY_AFTER)
                }
            };
            tokio::time::sleep(pause).await;
        }
    }
}
