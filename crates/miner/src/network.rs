//! The validators that the chain knows.

use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use sn17_chain::metagraph::FetchError;
use sn17_chain::{ChainName, Metagraph, Settings, Snapshot, SpecVersions, Unavailable};
use sn17_core::alerts::Alert;
use sn17_core::state::Block;
use sn17_core::validators::{Candidate, Unsuited, address_for_pulls};
use sn17_core::{Hotkey, ss58};
use sn17_program::host::SystemClock;
use sn17_wire::synapse::Axon;
use tokio::sync::mpsc;

use super::troubles::{Outage, Trouble, Unregistered};
use super::wallet;
use sn17_outbound::is_public;

/// Time between two looks at the chain, the same as the original's.
const REFRESH_EVERY: Duration = Duration::from_secs(600);
/// Pause after a look that failed.
const RETRY_AFTER: Duration = Duration::from_secs(60);

/// Where a miner finds validators by itself.
#[derive(Args, Clone, Debug)]
pub(super) struct NetworkArgs {
    /// Discover validators on this Bittensor chain: `finney` (mainnet), `test`, `local` or a node's URL.
    #[arg(long, value_name = "NETWORK", aliases = ["subtensor.network", "subtensor.chain_endpoint"])]
    network: Option<ChainName>,
    /// The ID of the Bittensor subnet.
    #[arg(long, default_value_t = 17)]
    netuid: u16,
    /// The versions of the Bittensor chain's software (its runtime) to accept: a range such as 425-499, or `any`. If
    /// the chain runs an older version, sn17 reports an error. If the chain runs a newer version, sn17 warns and
    /// continues.
    #[arg(long, default_value_t = SpecVersions::KNOWN)]
    spec_versions: SpecVersions,
}

impl NetworkArgs {
    /// Whether a chain is named.
    pub(super) const fn is_given(&self) -> bool {
        self.network.is_some()
    }

    /// The chain, if one is named, for the hotkey in this file.
    pub(super) fn subnet(&self, hotkey: Hotkey, file: &Path) -> anyhow::Result<Option<Subnet>> {
        let Some(network) = &self.network else { return Ok(None) };
        let settings = Settings {
            netuid: self.netuid,
            spec_versions: self.spec_versions,
            ..Settings::new(vec![network.endpoint().clone()])
        };
        let register = format!("subnets register --netuid {} --network {network}", self.netuid);
        let register = wallet::btcli(&register, file);
        let metagraph = Metagraph::new(settings).context("--network")?;
        Ok(Some(Subnet {
            metagraph,
            hotkey,
            register,
            is_reachable: is_public,
            pauses: [REFRESH_EVERY, RETRY_AFTER],
        }))
    }
}

/// A subnet on the chain, as a miner sees it.
#[derive(Debug)]
pub(super) struct Subnet {
    metagraph: Metagraph,
    /// The miner's own.
    hotkey: Hotkey,
    /// The command that registers it.
    register: String,
    /// Whether requests may be sent to an address that a stranger has published.
    is_reachable: fn(IpAddr) -> bool,
    /// Time between two looks at the chain, and the pause after one that failed.
    pauses: [Duration; 2],
}

/// A validator to pull tasks from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Validator {
    pub(super) uid: u16,
    pub(super) axon: Axon,
}

/// What the chain says at one block.
#[derive(Debug)]
pub(super) struct Found {
    pub(super) block: Block,
    /// The miner's uid, or what to do to get one.
    pub(super) registration: anyhow::Result<u16>,
    /// The validators to pull from; or why there is none.
    pub(super) validators: anyhow::Result<Vec<Validator>>,
}

impl Subnet {
    /// Reads the chain. `known` is the block of the last answer.
    pub(super) async fn look(&self, known: Option<Block>) -> anyhow::Result<Found> {
        let snapshot = self.metagraph.fetch(SystemClock::default().now(), known).await.map_err(unread)?;
        Ok(Found {
            block: Block { made_at: snapshot.made_at, number: snapshot.block },
            registration: self.registration(&snapshot),
            validators: self.validators(&snapshot),
        })
    }

    /// Sends the validators each time that the chain was read, until nobody receives them.
    pub(super) async fn follow(self, found: mpsc::Sender<Vec<Validator>>, tell: impl Fn(Trouble)) {
        let [refresh_every, retry_after] = self.pauses;
        let (mut known, mut outage) = (None, Outage::default());
        loop {
            let pause = match self.look_as_registered(known).await {
                Ok((block, validators)) => {
                    known = Some(block);
                    if found.send(validators).await.is_err() {
                        return;
                    }
                    refresh_every
                }
                Err(error) => {
                    if error.is::<Unregistered>() {
                        outage = Outage::default();
                        tell(Alert::Unregistered.into());
                    } else if known.is_none()
                        // The error may show the node's address, and a key in it.
                        && let Some(trouble) = outage.note("no validator is found, since the chain cannot be read".to_owned())
                    {
                        tell(trouble);
                    }
                    let meanwhile = match known {
                        Some(_) => "the miner continues with the validators that it knows",
                        None => "no task is pulled yet from validators on the chain",
                    };
                    tracing::error!("{error:#}; {meanwhile}, looking again in {} s", retry_after.as_secs());
                    retry_after
                }
            };
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                () = found.closed() => return,
            }
        }
    }

    /// Reads the chain, and fails if the miner is not registered there.
    async fn look_as_registered(&self, known: Option<Block>) -> anyhow::Result<(Block, Vec<Validator>)> {
        let Found { block, registration, validators } = self.look(known).await?;
        let uid = registration?;
        let validators = validators.unwrap_or_else(|error| {
            tracing::warn!("{error}");
            Vec::new()
        });
        tracing::info!(
            block = block.number,
            uid,
            validators = validators.len(),
            "validators found on the chain"
        );
        Ok((block, validators))
    }

    fn registration(&self, snapshot: &Snapshot) -> anyhow::Result<u16> {
        let neuron = snapshot.neuron(&self.hotkey).ok_or_else(|| {
            Unregistered(format!(
                "the hotkey {} is not registered in subnet {}; register it: {}",
                ss58::encode(&self.hotkey),
                snapshot.netuid,
                self.register
            ))
        })?;
        Ok(neuron.uid)
    }

    fn validators(&self, snapshot: &Snapshot) -> anyhow::Result<Vec<Validator>> {
        let mut validators = Vec::new();
        let mut unsuited = Vec::new();
        for (neuron, &stake_rao) in snapshot.neurons.iter().zip(&snapshot.subnet.stakes_rao) {
            let candidate = Candidate {
                hotkey: neuron.hotkey,
                validator_permit: neuron.validator_permit,
                stake_rao,
                address: neuron.axon.map(|axon| SocketAddr::new(axon.ip, axon.port)),
            };
            let stake_rao_min = snapshot.weight_rules.stake_rao_min;
            match address_for_pulls(&candidate, &self.hotkey, stake_rao_min, self.is_reachable) {
                Ok(address) => {
                    validators.push(Validator { uid: neuron.uid, axon: axon(address, neuron.hotkey) });
                }
                Err(reason) => unsuited.push(reason),
            }
        }
        anyhow::ensure!(
            !validators.is_empty(),
            "subnet {} has no validator to pull from, but {}; check --netuid, or name a validator with --validator \
             HOTKEY@HOST:PORT",
            snapshot.netuid,
            counted(unsuited)
        );
        Ok(validators)
    }
}

/// An address of the chain as requests name it.
fn axon(address: SocketAddr, hotkey: Hotkey) -> Axon {
    let ip = match address.ip().to_canonical() {
        IpAddr::V4(ip) => ip.to_string(),
        IpAddr::V6(ip) => format!("[{ip}]"),
    };
    Axon { ip, port: address.port(), hotkey }
}

/// How many neurons there are of each kind, such as "3 without a validator permit".
fn counted(mut unsuited: Vec<Unsuited>) -> String {
    unsuited.sort_unstable();
    let kinds = unsuited.chunk_by(|a, b| a == b).map(|kind| match kind {
        [Unsuited::Own] => "this miner".to_owned(),
        [first, ..] => format!("{} {first}", kind.len()),
        [] => String::new(),
    });
    kinds.collect::<Vec<_>>().join(", ")
}

/// Why the chain could not be read, with what to do.
fn unread(unavailable: Unavailable) -> anyhow::Error {
    let is_newer = |error: &FetchError| matches!(error, FetchError::Newer { .. });
    let is_older = |error: &FetchError| matches!(error, FetchError::SpecVersion { .. });
    let remedy = if unavailable.attempts.iter().any(|attempt| is_newer(&attempt.error)) {
        "use a newer sn17"
    } else if unavailable.attempts.iter().any(|attempt| is_older(&attempt.error)) {
        "try --spec-versions any"
    } else {
        "check the connection, or choose another node with --network wss://HOST:PORT"
    };
    anyhow::anyhow!("the chain cannot be read: {unavailable}; {remedy}")
}

#[cfg(test)]
pub(super) mod tests;
