//! The rules of a subnet and its neurons' stakes, as `SubnetInfoRuntimeApi_get_selective_metagraph` returns them.
//!
//! The runtime returns one long struct of optional values, and fills in only those that were requested by index. Every
//! other value is a single zero byte, whatever its type, so the answer can be read without knowing the types of those
//! values. A value that is present without having been requested is an error.

use parity_scale_codec::Encode as _;
use sn17_core::Hotkey;
use sn17_wire::metagraph::NEURONS_MAX;

use crate::reader::{DecodeError, Reader};

/// Indexes of the requested values in the runtime's `SelectiveMetagraphIndex`, in ascending order.
const NETUID: u16 = 0;
const OWNER_HOTKEY: u16 = 5;
const TEMPO: u16 = 8;
const MIN_ALLOWED_WEIGHTS: u16 = 24;
const MAX_WEIGHTS_LIMIT: u16 = 25;
const WEIGHTS_VERSION: u16 = 26;
const WEIGHTS_RATE_LIMIT: u16 = 27;
const ACTIVITY_CUTOFF: u16 = 28;
const COMMIT_REVEAL_WEIGHTS_ENABLED: u16 = 46;
const COMMIT_REVEAL_PERIOD: u16 = 47;
const TOTAL_STAKE: u16 = 69;
const ASKED: [u16; 11] = [
    NETUID,
    OWNER_HOTKEY,
    TEMPO,
    MIN_ALLOWED_WEIGHTS,
    MAX_WEIGHTS_LIMIT,
    WEIGHTS_VERSION,
    WEIGHTS_RATE_LIMIT,
    ACTIVITY_CUTOFF,
    COMMIT_REVEAL_WEIGHTS_ENABLED,
    COMMIT_REVEAL_PERIOD,
    TOTAL_STAKE,
];
/// Maximum number of values after the last requested one; the runtime adds values at the end now and then.
const VALUES_AFTER_MAX: usize = 256;

/// A subnet's rules for weights, and the stake of each of its neurons.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subnet {
    /// The hotkey of the subnet's owner, which need not be registered.
    pub owner: Hotkey,
    /// Number of blocks in an epoch; one less than that in runtimes that store no [`crate::storage::last_epoch_block`].
    pub tempo: u16,
    /// The minimum number of weights that a validator must set.
    pub min_allowed_weights: u16,
    /// The greatest share that one weight may have, in units of 1/65535.
    pub max_weights_limit: u16,
    /// The minimum version key that weights must carry; 0 accepts all.
    pub weights_version: u64,
    /// Minimum number of blocks between two settings of weights.
    pub weights_rate_limit: u64,
    /// Blocks after which consensus ignores a validator's weights.
    pub activity_cutoff: u64,
    /// Whether weights must be committed first and are revealed later.
    pub commit_reveal_weights_enabled: bool,
    /// Epochs between commit and reveal.
    pub commit_reveal_period: u64,
    /// Stakes in rao, by uid, as consensus counts them: in the subnet's token and on the root subnet, own and
    /// inherited. The Python SDK calls this `metagraph.S`.
    pub stakes_rao: Vec<u64>,
}

/// The arguments of the runtime call: the subnet's id, and a `Vec<u16>` of the requested indexes.
pub fn arguments(netuid: u16) -> Vec<u8> {
    (netuid, ASKED.as_slice()).encode()
}

/// Decodes the `Option<SelectiveMetagraph>` that the runtime returns for [`arguments`].
///
/// # Errors
/// [`DecodeError`] for the first deviation from the runtime's layout, including missing and surplus bytes.
pub fn decode(bytes: &[u8], netuid: u16) -> Result<Subnet, DecodeError> {
    let mut reader = Reader::new(bytes);
    if !reader.fixed::<bool>("metagraph")? {
        reader.finish()?;
        return Err(DecodeError::NoSubnet);
    }
    let stated_netuid = reader.compact::<u16>("netuid")?;
    if stated_netuid != netuid {
        return Err(DecodeError::Netuid { netuid: stated_netuid });
    }

    let mut values = Values { reader, next_index: NETUID + 1 };
    let subnet = Subnet {
        owner: Hotkey(values.at(OWNER_HOTKEY)?.fixed("owner_hotkey")?),
        tempo: values.at(TEMPO)?.compact::<u16>("tempo")?,
        min_allowed_weights: values.at(MIN_ALLOWED_WEIGHTS)?.compact::<u16>("min_allowed_weights")?,
        max_weights_limit: values.at(MAX_WEIGHTS_LIMIT)?.compact::<u16>("max_weights_limit")?,
        weights_version: values.at(WEIGHTS_VERSION)?.compact::<u64>("weights_version")?,
        weights_rate_limit: values.at(WEIGHTS_RATE_LIMIT)?.compact::<u64>("weights_rate_limit")?,
        activity_cutoff: values.at(ACTIVITY_CUTOFF)?.compact::<u64>("activity_cutoff")?,
        commit_reveal_weights_enabled: values
            .at(COMMIT_REVEAL_WEIGHTS_ENABLED)?
            .fixed("commit_reveal_weights_enabled")?,
        commit_reveal_period: values.at(COMMIT_REVEAL_PERIOD)?.compact::<u64>("commit_reveal_period")?,
        stakes_rao: stakes(values.at(TOTAL_STAKE)?)?,
    };
    values.finish()?;
    Ok(subnet)
}

fn stakes(reader: &mut Reader<'_>) -> Result<Vec<u64>, DecodeError> {
    let count = reader.length("total_stake", NEURONS_MAX)?;
    (0..count).map(|_| reader.compact::<u64>("total_stake")).collect()
}

/// The struct's optional values; those before `next_index` have been read.
struct Values<'a> {
    reader: Reader<'a>,
    next_index: u16,
}

impl<'a> Values<'a> {
    /// Skips the values before `index`, which must be absent, and returns a reader at the value, which must be present.
    fn at(&mut self, index: u16) -> Result<&mut Reader<'a>, DecodeError> {
        while self.next_index < index {
            self.step(false)?;
        }
        self.step(true)?;
        Ok(&mut self.reader)
    }

    fn step(&mut self, expected: bool) -> Result<(), DecodeError> {
        let present = self.reader.fixed::<bool>("values")?;
        if present != expected {
            return Err(DecodeError::Value { index: self.next_index, present });
        }
        self.next_index += 1;
        Ok(())
    }

    /// Checks that only absent values follow.
    fn finish(mut self) -> Result<(), DecodeError> {
        for _ in 0..VALUES_AFTER_MAX {
            if self.reader.remaining() == 0 {
                break;
            }
            self.step(false)?;
        }
        self.reader.finish()
    }
}
