//! Which neurons of a subnet a miner pulls tasks from.

use std::fmt;
use std::net::{IpAddr, SocketAddr};

use crate::Hotkey;

/// What the chain says about a neuron, as far as it matters to a miner that looks for validators.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Candidate {
    /// Its hotkey.
    pub hotkey: Hotkey,
    /// Whether it may set weights on other neurons.
    pub validator_permit: bool,
    /// Its stake in rao, as consensus counts it.
    pub stake_rao: u64,
    /// The address at which it serves; `None` if it published none.
    pub address: Option<SocketAddr>,
}

/// Why a miner pulls no tasks from a neuron.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unsuited {
    /// It is the miner itself.
    Own,
    /// It may not set weights on other neurons, so it is a miner.
    NoPermit,
    /// Its stake is too small for the chain to accept its weights, so its tasks earn nothing.
    Stake,
    /// It has published no address.
    NoAddress,
    /// Its address is not on the public internet. Whoever publishes one could otherwise have miners send requests into
    /// their own private networks.
    PrivateAddress,
}

impl fmt::Display for Unsuited {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Own => "is the miner itself",
            Self::NoPermit => "without a validator permit",
            Self::Stake => "with too little stake to set weights",
            Self::NoAddress => "without an address",
            Self::PrivateAddress => "at an address in a private network",
        })
    }
}

/// Returns the address at which a miner pulls tasks from a neuron.
///
/// `stake_rao_min` is the least stake with which the chain accepts weights. The original's miner demands 1000 tokens,
/// which is the same on the main chain, and an address; it does not look at permits.
///
/// # Errors
/// [`Unsuited`] if it pulls none from it, with the first reason in the order of that type.
pub fn address_for_pulls(
    candidate: &Candidate,
    miner: &Hotkey,
    stake_rao_min: u64,
    is_public: impl Fn(IpAddr) -> bool,
) -> Result<SocketAddr, Unsuited> {
    if candidate.hotkey == *miner {
        return Err(Unsuited::Own);
    }
    if !candidate.validator_permit {
        return Err(Unsuited::NoPermit);
    }
    if candidate.stake_rao < stake_rao_min {
        return Err(Unsuited::Stake);
    }
    let address = candidate.address.filter(|address| address.port() != 0).ok_or(Unsuited::NoAddress)?;
    if is_public(address.ip()) { Ok(address) } else { Err(Unsuited::PrivateAddress) }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINER: Hotkey = Hotkey([1; 32]);
    const STAKE_RAO_MIN: u64 = 1_000_000_000_000;

    /// A validator that just meets every condition.
    fn validator() -> Candidate {
        Candidate {
            hotkey: Hotkey([2; 32]),
            validator_permit: true,
            stake_rao: STAKE_RAO_MIN,
            address: Some(SocketAddr::from(([8, 8, 8, 8], 8091))),
        }
    }

    fn address(candidate: Candidate) -> Result<SocketAddr, Unsuited> {
        address_for_pulls(&candidate, &MINER, STAKE_RAO_MIN, |ip| ip == IpAddr::from([8, 8, 8, 8]))
    }

    #[test]
    fn tasks_are_pulled_from_validators_that_can_be_reached_and_pay() {
        assert_eq!(address(validator()), Ok(SocketAddr::from(([8, 8, 8, 8], 8091))));
        for (candidate, reason) in [
            (Candidate { hotkey: MINER, ..validator() }, Unsuited::Own),
            (Candidate { validator_permit: false, ..validator() }, Unsuited::NoPermit),
            (Candidate { stake_rao: STAKE_RAO_MIN - 1, ..validator() }, Unsuited::Stake),
            (Candidate { address: None, ..validator() }, Unsuited::NoAddress),
            (Candidate { address: Some(([8, 8, 8, 8], 0).into()), ..validator() }, Unsuited::NoAddress),
            (
                Candidate { address: Some(([10, 0, 0, 1], 8091).into()), ..validator() },
                Unsuited::PrivateAddress,
            ),
        ] {
            assert_eq!(address(candidate), Err(reason));
        }
    }
}
