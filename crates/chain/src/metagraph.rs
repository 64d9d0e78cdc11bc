//! Fetches the metagraph, the state of a subnet at one finalized block, from one node, and checks it for consistency.
//!
//! A node is trusted if all of its answers agree: the header hashes to the finalized block's hash, the block is recent,
//! the runtime is not too old, the answers of both runtime calls decode to the last byte and list the same number of
//! neurons, and the storage has that number and the same hotkeys in a few sampled slots. The first node whose answers agree
//! is used. If there is none, the result is an error and the caller keeps the metagraph it has.

use std::fmt;
use std::sync::Once;

use sn17_core::state::{Block, Neuron as RosterNeuron, Roster};
use sn17_core::{Hotkey, UnixMs};
use sn17_wire::metagraph::NEURONS_MAX;

use crate::call_error::{CallError, shortened};
use crate::endpoint::Endpoint;
use crate::header::Header;
use crate::hex_text::{BlockHash, Hex};
use crate::neurons::Neuron;
use crate::node::{Node, RuntimeVersion};
use crate::questions::{Answers, Questions};
use crate::reader::{DecodeError, Reader};
use crate::settings::{SPEC_NAME, Settings, SpecVersions};
use crate::subnet::Subnet;
use crate::{neurons, storage, subnet};

/// Number of rounds in which the nodes are asked; a node whose failure may be temporary is asked again in the second.
const ROUNDS: usize = 2;
/// Number of slots whose hotkeys are compared with the storage.
const SAMPLED_SLOTS: usize = 3;
/// The runtime function that lists the neurons; its argument is the subnet's id.
const NEURONS_FUNCTION: &str = "NeuronInfoRuntimeApi_get_neurons_lite";
/// The runtime function that returns the subnet's rules and stakes.
const SUBNET_FUNCTION: &str = "SubnetInfoRuntimeApi_get_selective_metagraph";
/// Index of the variant `EpochConsensus::Null`.
const NULL_CONSENSUS: u8 = 1;

/// A subnet at one block.
#[derive(Clone, Debug, PartialEq)]
pub struct Snapshot {
    pub netuid: u16,
    pub block: u64,
    pub block_hash: BlockHash,
    /// When the block was made.
    pub made_at: UnixMs,
    /// The spec version of the runtime that answered.
    pub spec_version: u32,
    /// The neurons in the order of their uids, from 0 on; at least one.
    pub neurons: Vec<Neuron>,
    /// The subnet's rules for weights, and its neurons' stakes.
    pub subnet: Subnet,
    /// The first block of the subnet's last epoch, if the runtime stores it: see [`storage::last_epoch_block`].
    pub last_epoch_block: Option<u64>,
    /// The chain's requirements for setting weights.
    pub weight_rules: WeightRules,
    /// Whether the subnet runs Null consensus instead of Yuma. It then has a single validator.
    pub has_null_consensus: bool,
    /// The number of incentive mechanisms, each of which has weights of its own.
    pub mechanisms: u8,
    /// The node that answered.
    pub endpoint: Endpoint,
}

/// The chain's requirements for setting weights, which are the same on all subnets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WeightRules {
    /// The minimum stake in rao: `StakeThreshold`.
    pub stake_rao_min: u64,
    /// The commit version that the chain accepts: `CommitRevealWeightsVersion`. `None` if the chain's storage does not
    /// set it; the runtime's default then applies, which is 4 in spec 425.
    pub commit_version: Option<u16>,
}

impl Snapshot {
    /// The block and its neurons as the network's rules use them, with stakes in tokens as consensus counts them.
    pub fn roster(&self) -> Roster {
        let stakes = self.subnet.stakes_rao.iter().map(|stake| neurons::tokens(*stake));
        let neuron = |(neuron, stake): (&Neuron, f64)| RosterNeuron {
            uid: neuron.uid,
            hotkey: neuron.hotkey,
            coldkey: Some(neuron.coldkey),
            stake,
            incentive: neuron.incentive,
        };
        let neurons = self.neurons.iter().zip(stakes).map(neuron).collect();
        let block = Block { made_at: self.made_at, number: self.block };
        Roster { neurons, block: Some(block) }
    }

    /// A warning for whoever sets weights, if they reach only a part of the subnet's emission.
    pub fn mechanisms_warning(&self) -> Option<String> {
        let Self { netuid, mechanisms, .. } = *self;
        (mechanisms > 1).then(|| {
            format!(
                "subnet {netuid} has {mechanisms} mechanisms, and sn17 sets weights only for mechanism 0: set the others' \
                 with another program"
            )
        })
    }

    /// The neuron with this hotkey.
    pub fn neuron(&self, hotkey: &Hotkey) -> Option<&Neuron> {
        self.neurons.iter().find(|neuron| neuron.hotkey == *hotkey)
    }
}

/// Why no node gave a metagraph.
#[derive(Debug, thiserror::Error)]
pub struct Unavailable {
    /// The failure of each node, in the order in which they were asked.
    pub attempts: Vec<Attempt>,
}

/// The last failure of one node.
#[derive(Debug)]
pub struct Attempt {
    /// The node's scheme, host and port.
    pub endpoint: String,
    /// Why the node is not trusted.
    pub error: FetchError,
}

impl fmt::Display for Unavailable {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.attempts.is_empty() {
            return formatter.write_str("there is no node to ask");
        }
        for (position, attempt) in self.attempts.iter().enumerate() {
            let separator = if position == 0 { "" } else { "; " };
            write!(formatter, "{separator}{}: {}", attempt.endpoint, attempt.error)?;
        }
        Ok(())
    }
}

/// Why a node is not trusted.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    /// It did not answer a request.
    #[error(transparent)]
    Call(#[from] CallError),
    #[error("it runs `{0}`, not `{SPEC_NAME}`")]
    OtherChain(String),
    /// The runtime is older than the known ones, so its layouts may differ from those in this crate.
    #[error("the runtime's spec version {found} is not among {known}")]
    SpecVersion {
        found: u32,
        /// The versions whose layouts are assumed to be known.
        known: SpecVersions,
    },
    /// The runtime is newer than the known ones, and its answers do not fit the layouts in this crate.
    #[error(
        "{error} (its spec version {found} is newer than the known {known}: a newer release may read it)"
    )]
    Newer {
        found: u32,
        /// The versions whose layouts are assumed to be known.
        known: SpecVersions,
        error: Box<Self>,
    },
    /// It has no header for the block that it called finalized.
    #[error("it does not know its own finalized block")]
    NoHeader,
    /// It returned the header of another block.
    #[error("the header is not that of the finalized block")]
    OtherBlock,
    /// Its finalized block is too old, so the node has fallen behind, or lies too far in the future.
    #[error("its finalized block is {age_secs} s old")]
    Behind {
        /// The block's age; negative if its time is in the future.
        age_secs: i64,
    },
    /// Its finalized block is older than the one that the caller knows.
    #[error("its finalized block {block} is older than {known}, which is known")]
    Older {
        block: u64,
        /// The number of the block that the caller knows.
        known: u64,
    },
    /// An answer does not match the runtime's layout.
    #[error("{what}: {error}")]
    Decode {
        /// The runtime function or the storage item that was asked for.
        what: &'static str,
        error: DecodeError,
    },
    /// The subnet has no neurons, or the storage has no count of them.
    #[error("the subnet has no neurons")]
    Empty,
    /// The subnet has more neurons than a network takes.
    #[error(
        "the subnet has {count} uids, and sn17 takes at most {NEURONS_MAX}: larger subnets, which Null consensus allows, are \
         not supported; check the netuid, or list your miners in a metagraph file"
    )]
    TooManyUids { count: u16 },
    /// Two answers give different numbers of neurons.
    #[error("the number of neurons is {listed} by the runtime's list, {stated} by {by}")]
    Counts {
        /// The number of neurons in the runtime's list.
        listed: usize,
        /// The number in the other answer.
        stated: usize,
        /// Which answer that is.
        by: &'static str,
    },
    /// The storage has a different hotkey in a slot than the runtime's list.
    #[error("uid {uid} has another hotkey in the storage")]
    Slot { uid: u16 },
}

/// Fetches metagraphs from the nodes of [`Settings`].
#[derive(Debug)]
pub struct Metagraph {
    settings: Settings,
    nodes: Vec<Node>,
    /// The warning of a runtime that is newer than the known ones.
    newer: Once,
}

impl Metagraph {
    /// Creates the nodes' clients without sending anything.
    pub fn new(settings: Settings) -> Result<Self, CallError> {
        let node = |endpoint| Node::new(endpoint, settings.answer_within, settings.ask_every);
        let nodes = settings.endpoints.iter().cloned().map(node).collect::<Result<_, _>>()?;
        Ok(Self { settings, nodes, newer: Once::new() })
    }

    /// Returns the subnet at the finalized block of the first node whose answers agree. `known` is the block of the
    /// caller's metagraph; nodes whose finalized block is older are rejected.
    ///
    /// # Errors
    /// [`Unavailable`] if no node is trusted. Nodes whose failure may be temporary were asked twice.
    pub async fn fetch(&self, now: UnixMs, known: Option<Block>) -> Result<Snapshot, Unavailable> {
        let mut errors: Vec<Option<FetchError>> = self.nodes.iter().map(|_| None).collect();
        for round in 0..ROUNDS {
            if round > 0 {
                if !errors.iter().flatten().any(FetchError::may_pass) {
                    break;
                }
                tokio::time::sleep(self.settings.retry_after).await;
            }
            for (node, error) in self.nodes.iter().zip(&mut errors) {
                if error.as_ref().is_some_and(|error| !error.may_pass()) {
                    continue;
                }
                match self.ask(node, now, known).await {
                    Ok(snapshot) => return Ok(snapshot),
                    Err(failure) => {
                        tracing::debug!(node = %node.endpoint, "no metagraph: {failure}");
                        *error = Some(failure);
                    }
                }
            }
        }
        let attempt =
            |(node, error): (&Node, FetchError)| Attempt { endpoint: node.endpoint.to_string(), error };
        Err(Unavailable {
            attempts: self.nodes.iter().zip(errors.into_iter().flatten()).map(attempt).collect(),
        })
    }

    /// The node that gave a snapshot, and so knows its block.
    pub(crate) fn node_of(&self, snapshot: &Snapshot) -> Option<&Node> {
        self.nodes.iter().find(|node| node.endpoint == snapshot.endpoint)
    }

    /// Fetches everything from one node, at its current finalized block. This takes three requests, since the later
    /// ones need data from the earlier ones.
    async fn ask(&self, node: &Node, now: UnixMs, known: Option<Block>) -> Result<Snapshot, FetchError> {
        let netuid = self.settings.netuid;
        let block_hash = node.finalized_head().await?;
        let questions = Questions::default()
            .header(block_hash)
            .storage(storage::timestamp(), block_hash)
            .runtime_version(block_hash)
            .runtime_call(NEURONS_FUNCTION, netuid.to_le_bytes().to_vec(), block_hash)
            .runtime_call(SUBNET_FUNCTION, subnet::arguments(netuid), block_hash)
            .storage(storage::subnetwork_n(netuid), block_hash)
            .storage(storage::last_epoch_block(netuid), block_hash)
            .storage(storage::item("StakeThreshold"), block_hash)
            .storage(storage::item("CommitRevealWeightsVersion"), block_hash);
        let mut answers = node.answers(questions).await?;

        let block = check_block(answers.take()?, block_hash)?;
        let made_at = self.check_age(stored("Timestamp.Now", &mut answers)?, now)?;
        if let Some(known) = known.filter(|known| Block { made_at, number: block } < *known) {
            return Err(FetchError::Older { block, known: known.number });
        }
        let spec_version = self.check_runtime(&answers.take()?)?;
        let read = self.read(node, answers, Head { block, block_hash, made_at, spec_version }).await;
        self.judge_newer(spec_version, read)
    }

    /// Reads the rest of the answers to [`Self::ask`], whose layouts depend on the runtime.
    async fn read(&self, node: &Node, mut answers: Answers, head: Head) -> Result<Snapshot, FetchError> {
        let netuid = self.settings.netuid;
        let Head { block, block_hash, made_at, spec_version } = head;
        let neuron_bytes: Hex = answers.take()?;
        let subnet_bytes: Hex = answers.take()?;
        let counted: Option<u16> = stored("SubnetworkN", &mut answers)?;
        if let Some(count) = counted.filter(|count| usize::from(*count) > NEURONS_MAX) {
            return Err(FetchError::TooManyUids { count });
        }
        let neurons = neurons::decode(&neuron_bytes.0, netuid)
            .map_err(|error| FetchError::Decode { what: NEURONS_FUNCTION, error })?;
        let subnet = subnet::decode(&subnet_bytes.0, netuid)
            .map_err(|error| FetchError::Decode { what: SUBNET_FUNCTION, error })?;
        check_counts(counted, &neurons, &subnet)?;
        let last_epoch_block = stored("LastEpochBlock", &mut answers)?;
        let weight_rules = WeightRules {
            // A threshold that was never set is absent; the runtime's default is 0.
            stake_rao_min: stored("StakeThreshold", &mut answers)?.unwrap_or(0),
            commit_version: stored("CommitRevealWeightsVersion", &mut answers)?,
        };

        let sampled = sample_slots(&neurons, block_hash);
        let slots = sampled.iter().map(|neuron| storage::hotkey_at(netuid, neuron.uid));
        let keys = slots.chain([storage::mechanism_count(netuid)]).chain(storage::consensus(netuid));
        let questions = keys.fold(Questions::default(), |questions, key| questions.storage(key, block_hash));
        let mut answers = node.answers(questions).await?;
        check_slots(&sampled, &mut answers)?;
        let mechanisms = stored("MechanismCountCurrent", &mut answers)?.unwrap_or(1);
        let by_plain_key: Option<u8> = stored("SubnetEpochConsensus", &mut answers)?;
        let by_hashed_key = stored("SubnetEpochConsensus", &mut answers)?;
        Ok(Snapshot {
            netuid,
            block,
            block_hash,
            made_at,
            spec_version,
            neurons,
            subnet,
            last_epoch_block,
            weight_rules,
            has_null_consensus: by_plain_key.or(by_hashed_key) == Some(NULL_CONSENSUS),
            mechanisms,
            endpoint: node.endpoint.clone(),
        })
    }

    fn check_age(&self, made_at: Option<u64>, now: UnixMs) -> Result<UnixMs, FetchError> {
        let made_at = made_at.ok_or(FetchError::Behind { age_secs: i64::MAX })?;
        let age_max = i128::try_from(self.settings.age_max.as_millis()).unwrap_or(i128::MAX);
        let age = i128::from(now.0) - i128::from(made_at);
        if age > age_max || age < -age_max {
            return Err(FetchError::Behind { age_secs: i64::try_from(age / 1000).unwrap_or(i64::MAX) });
        }
        Ok(UnixMs(made_at))
    }

    fn check_runtime(&self, runtime: &RuntimeVersion) -> Result<u32, FetchError> {
        if runtime.spec_name != SPEC_NAME {
            return Err(FetchError::OtherChain(shortened(&runtime.spec_name)));
        }
        let known = self.settings.spec_versions;
        if known.is_older(runtime.spec_version) {
            return Err(FetchError::SpecVersion { found: runtime.spec_version, known });
        }
        Ok(runtime.spec_version)
    }

    /// Says of a runtime that is newer than the known ones: once that it is, if its answers fit, else that this may be why
    /// they do not.
    fn judge_newer(&self, found: u32, read: Result<Snapshot, FetchError>) -> Result<Snapshot, FetchError> {
        let known = self.settings.spec_versions;
        if !known.is_newer(found) {
            return read;
        }
        match read {
            Ok(snapshot) => {
                self.newer.call_once(|| {
                    tracing::warn!(
                        "the chain's runtime is newer (spec version {found}) than those that this release knows ({known}); \
                         continuing, because its responses are valid and consistent"
                    );
                });
                Ok(snapshot)
            }
            Err(error) if error.may_pass() => Err(error),
            Err(error) => Err(FetchError::Newer { found, known, error: Box::new(error) }),
        }
    }
}

/// The block that a node was asked about.
struct Head {
    block: u64,
    block_hash: BlockHash,
    made_at: UnixMs,
    spec_version: u32,
}

impl FetchError {
    /// Whether the failure may be temporary, so that the same node is worth asking again.
    const fn may_pass(&self) -> bool {
        match self {
            Self::Call(_) | Self::NoHeader => true,
            Self::OtherChain(_)
            | Self::SpecVersion { .. }
            | Self::Newer { .. }
            | Self::OtherBlock
            | Self::Behind { .. }
            | Self::Older { .. }
            | Self::Decode { .. }
            | Self::Empty
            | Self::TooManyUids { .. }
            | Self::Counts { .. }
            | Self::Slot { .. } => false,
        }
    }
}

/// Checks that a header belongs to the hash, and returns the block's number.
fn check_block(header: Option<Header>, hash: BlockHash) -> Result<u64, FetchError> {
    let header = header.ok_or(FetchError::NoHeader)?;
    if header.hash() != hash {
        return Err(FetchError::OtherBlock);
    }
    Ok(header.number.0)
}

/// Checks that the list, the stakes and the storage agree on the number of neurons.
fn check_counts(counted: Option<u16>, neurons: &[Neuron], subnet: &Subnet) -> Result<(), FetchError> {
    let listed = neurons.len();
    let counted = counted.ok_or(FetchError::Empty)?;
    if listed == 0 {
        return Err(FetchError::Empty);
    }
    for (stated, by) in [(usize::from(counted), "the storage"), (subnet.stakes_rao.len(), "the stakes")] {
        if stated != listed {
            return Err(FetchError::Counts { listed, stated, by });
        }
    }
    Ok(())
}

/// Selects a few slots by the block's hash, so that they change from block to block.
fn sample_slots(neurons: &[Neuron], block: BlockHash) -> Vec<&Neuron> {
    let sampled = block.0.as_chunks::<2>().0.iter().take(SAMPLED_SLOTS);
    sampled
        .map(|bytes| &neurons[usize::from(u16::from_le_bytes([bytes[0], bytes[1]])) % neurons.len()])
        .collect()
}

/// Checks that the slots have the same hotkeys in the storage as in the list.
fn check_slots(sampled: &[&Neuron], answers: &mut Answers) -> Result<(), FetchError> {
    for neuron in sampled {
        let hotkey: Option<[u8; 32]> = stored("Keys", answers)?;
        if hotkey != Some(neuron.hotkey.0) {
            return Err(FetchError::Slot { uid: neuron.uid });
        }
    }
    Ok(())
}

/// Decodes the next answer as a storage value, to its last byte; `None` if the storage has no such value.
pub(crate) fn stored<T: parity_scale_codec::Decode>(
    what: &'static str,
    answers: &mut Answers,
) -> Result<Option<T>, FetchError> {
    let Some(Hex(bytes)) = answers.take()? else {
        return Ok(None);
    };
    let decode = || {
        let mut reader = Reader::new(&bytes);
        let value = reader.fixed("value")?;
        reader.finish()?;
        Ok(value)
    };
    decode().map(Some).map_err(|error| FetchError::Decode { what, error })
}
