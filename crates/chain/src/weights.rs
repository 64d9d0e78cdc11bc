//! The chain's checks on weights, in its own order.

pub(crate) mod vector;

use std::collections::BTreeSet;
use std::fmt;

use parity_scale_codec::Encode as _;
use sn17_core::Hotkey;

use crate::extrinsic::{COMMIT_TIMELOCKED_WEIGHTS, SET_WEIGHTS};
use crate::metagraph::Snapshot;
use crate::neurons::Neuron;
pub use vector::{Weights, WeightsError};

/// The plain text of a timelocked commit: the chain's `WeightsTlockPayload`, in SCALE.
pub fn commit_payload(hotkey: &Hotkey, weights: &Weights, version_key: u64) -> Vec<u8> {
    (hotkey.0.as_slice(), weights.uids.as_slice(), weights.values.as_slice(), version_key).encode()
}

/// The call that weights are sent with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Route {
    /// In plain text, with [`crate::extrinsic::Call::set_weights`].
    Set,
    /// Encrypted, with [`crate::extrinsic::Call::commit_timelocked_weights`]; the chain reveals them itself.
    CommitTimelocked {
        /// The [`commit_payload`], to be encrypted to a future round of drand's quicknet.
        payload: Vec<u8>,
        /// The commit version that the call must carry.
        commit_version: u16,
        /// Epochs until the weights are revealed.
        reveal_period: u64,
    },
}

/// The commit version if the chain's storage does not set one: the runtime's default in spec 425.
const COMMIT_VERSION_DEFAULT: u16 = 4;
/// Under Null consensus, the weights that all mechanisms of a subnet may have together.
const NULL_WEIGHTS_MAX: usize = 2500;

/// The weights to send, and how.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    pub netuid: u16,
    pub uid: u16,
    /// The call to send them with.
    pub route: Route,
    pub weights: Weights,
    /// The version key that the weights carry.
    pub version_key: u64,
    /// The block whose state the plan is based on.
    pub block: u64,
}

/// Why the chain would reject the weights. The variants are in the order of the chain's checks; each one is documented
/// with the name of the chain's error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    /// There is no weight above 0. The chain itself would accept this on a subnet without a minimum number of weights.
    #[error("there is no weight above 0")]
    Nothing,
    /// `WeightVecNotEqualSize`.
    #[error("there are {uids} uids and {values} values")]
    Lengths { uids: usize, values: usize },
    /// `UidsLengthExceedUidsInSubNet`.
    #[error("{weights} weights for {neurons} neurons")]
    TooMany { weights: usize, neurons: usize },
    /// `HotKeyNotRegisteredInSubNet`.
    #[error("the hotkey is not registered on the subnet")]
    NotRegistered,
    /// `NotEnoughStakeToSetWeights`.
    #[error("the stake is {stake_rao} rao, and {least_rao} are required")]
    Stake {
        /// The setter's stake, as consensus counts it.
        stake_rao: u64,
        least_rao: u64,
    },
    /// `IncorrectWeightVersionKey`.
    #[error("the version key is {version_key}, and {least} is required")]
    VersionKey { version_key: u64, least: u64 },
    /// `SettingWeightsTooFast`.
    #[error("weights were set at block {last_update}, and can be set again at block {next}")]
    TooFast {
        /// The block at which they were last set.
        last_update: u64,
        /// The first block at which they may be set again.
        next: u64,
    },
    /// `NeuronNoValidatorPermit`.
    #[error("uid {uid} has no validator permit")]
    NoPermit { uid: u16 },
    /// The same under Null consensus, which exempts neither the owner nor a weight on oneself.
    #[error(
        "the subnet runs Null consensus, where only the uid with the most stake may set weights, and that is not uid {uid}"
    )]
    NoNullPermit { uid: u16 },
    /// `DuplicateUids`.
    #[error("uid {uid} has two weights")]
    Duplicate { uid: u16 },
    /// `UidVecContainInvalidOne`.
    #[error("uid {uid} is not on the subnet")]
    NoSuchUid { uid: u16 },
    /// `TooManyWeightsForNullMechanism`.
    #[error("{weights} weights, and Null consensus allows each of the subnet's mechanisms {most}")]
    TooManyForNull { weights: usize, most: usize },
    /// `WeightVecLengthIsLow`.
    #[error("{weights} weights, and {least} are required")]
    TooFew {
        weights: usize,
        /// The minimum number of weights.
        least: usize,
    },
    /// `MaxWeightExceeded`.
    #[error("uid {uid} gets a greater share than {limit} of 65535")]
    TooGreat {
        /// The uid with the weight.
        uid: u16,
        limit: u16,
    },
}

/// Checks on a snapshot of the chain whether the chain would accept weights from this hotkey, and plans how to send
/// them.
///
/// The subnet's owner needs no stake, and under Yuma consensus no permit.
///
/// Two of the chain's checks cannot be made here: the limit of 10 unrevealed commits per epoch, and anything that
/// changes between the snapshot's block and the one that includes the call.
///
/// # Errors
/// The first [`Obstacle`] that the chain would find.
pub fn preflight(
    snapshot: &Snapshot,
    hotkey: &Hotkey,
    weights: Weights,
    version_key: u64,
) -> Result<Plan, Obstacle> {
    let subnet = &snapshot.subnet;
    let neurons = snapshot.neurons.len();
    let Weights { uids, values } = &weights;
    if uids.is_empty() {
        return Err(Obstacle::Nothing);
    }
    if uids.len() != values.len() {
        return Err(Obstacle::Lengths { uids: uids.len(), values: values.len() });
    }
    if uids.len() > neurons {
        return Err(Obstacle::TooMany { weights: uids.len(), neurons });
    }
    let setter = snapshot.neuron(hotkey).ok_or(Obstacle::NotRegistered)?;
    let uid = setter.uid;
    check_stake(snapshot, setter)?;
    let least = subnet.weights_version;
    if least != 0 && version_key < least {
        return Err(Obstacle::VersionKey { version_key, least });
    }
    let last_update = setter.last_update;
    let next = last_update.saturating_add(subnet.weights_rate_limit);
    // The block that includes the call comes after the snapshot's block.
    if last_update != 0 && snapshot.block.saturating_add(1) < next {
        return Err(Obstacle::TooFast { last_update, next });
    }
    check_permit(snapshot, setter, weights.is_of_self(uid))?;
    check_entries(snapshot, &weights, uid)?;

    let route = if subnet.commit_reveal_weights_enabled {
        Route::CommitTimelocked {
            payload: commit_payload(hotkey, &weights, version_key),
            commit_version: snapshot.weight_rules.commit_version.unwrap_or(COMMIT_VERSION_DEFAULT),
            reveal_period: subnet.commit_reveal_period,
        }
    } else {
        Route::Set
    };
    Ok(Plan { netuid: snapshot.netuid, uid, route, weights, version_key, block: snapshot.block })
}

pub(crate) fn check_stake(snapshot: &Snapshot, setter: &Neuron) -> Result<(), Obstacle> {
    let is_owner = snapshot.subnet.owner == setter.hotkey;
    let stake_rao = snapshot.subnet.stakes_rao.get(usize::from(setter.uid)).copied().unwrap_or(0);
    let least_rao = snapshot.weight_rules.stake_rao_min;
    if stake_rao < least_rao && !is_owner {
        return Err(Obstacle::Stake { stake_rao, least_rao });
    }
    Ok(())
}

pub(crate) fn check_permit(snapshot: &Snapshot, setter: &Neuron, is_of_self: bool) -> Result<(), Obstacle> {
    if setter.validator_permit {
        return Ok(());
    }
    if snapshot.has_null_consensus {
        return Err(Obstacle::NoNullPermit { uid: setter.uid });
    }
    let is_owner = snapshot.subnet.owner == setter.hotkey;
    if is_owner || is_of_self { Ok(()) } else { Err(Obstacle::NoPermit { uid: setter.uid }) }
}

/// The chain's checks on the weights themselves, after those on the setter.
fn check_entries(snapshot: &Snapshot, weights: &Weights, setter: u16) -> Result<(), Obstacle> {
    let neurons = snapshot.neurons.len();
    let mut seen = BTreeSet::new();
    if let Some(uid) = weights.uids.iter().find(|uid| !seen.insert(**uid)) {
        return Err(Obstacle::Duplicate { uid: *uid });
    }
    if let Some(uid) = weights.uids.iter().find(|uid| usize::from(**uid) >= neurons) {
        return Err(Obstacle::NoSuchUid { uid: *uid });
    }
    if weights.is_of_self(setter) {
        return Ok(());
    }
    let mut least = usize::from(snapshot.subnet.min_allowed_weights).min(neurons);
    if snapshot.has_null_consensus {
        let most = NULL_WEIGHTS_MAX / usize::from(snapshot.mechanisms.max(1));
        if weights.uids.len() > most {
            return Err(Obstacle::TooManyForNull { weights: weights.uids.len(), most });
        }
        least = least.min(most);
    }
    if weights.uids.len() < least {
        return Err(Obstacle::TooFew { weights: weights.uids.len(), least });
    }
    check_limit(weights, snapshot.subnet.max_weights_limit)
}

/// Checks that no weight's share of the sum exceeds the subnet's limit. Like the chain, it first scales the weights so
/// that the greatest is 65535.
fn check_limit(weights: &Weights, limit: u16) -> Result<(), Obstacle> {
    let greatest = u64::from(weights.values.iter().copied().max().unwrap_or(0)).max(1);
    let upscaled = |value: u16| u64::from(value) * u64::from(u16::MAX) / greatest;
    let sum: u64 = weights.values.iter().map(|value| upscaled(*value)).sum();
    for (uid, value) in weights.uids.iter().zip(&weights.values) {
        if upscaled(*value) * u64::from(u16::MAX) > sum * u64::from(limit) {
            return Err(Obstacle::TooGreat { uid: *uid, limit });
        }
    }
    Ok(())
}

impl fmt::Display for Plan {
    /// Prints the call with its arguments and each weight, for the operator to check before sending.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { netuid, uid, route, weights, version_key, block } = self;
        writeln!(formatter, "as uid {uid} of subnet {netuid}, at block {block}:")?;
        match route {
            Route::Set => writeln!(
                formatter,
                "set_weights (call {SET_WEIGHTS}): netuid {netuid}, version_key {version_key}"
            )?,
            Route::CommitTimelocked { payload, commit_version, reveal_period } => writeln!(
                formatter,
                "commit_timelocked_weights (call {COMMIT_TIMELOCKED_WEIGHTS}): netuid {netuid}, \
                 commit_reveal_version {commit_version}, revealed after {reveal_period} epochs, \
                 payload of {} bytes with version_key {version_key}",
                payload.len()
            )?,
        }
        for (uid, value) in weights.uids.iter().zip(&weights.values) {
            writeln!(formatter, "  uid {uid:>3}  {value:>5}")?;
        }
        Ok(())
    }
}
