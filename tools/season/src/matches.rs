//! Matches of one kind of rival against good, honest miners, in networks of several sizes.

use std::ops::Range;

use sn17_model::{Accuracy, Action, CLEAR_GAP, Difficulty, Entrant, Object, Order, Random, Strategy, Timing};

use crate::heats::{GOOD, OWN_TASK};
use crate::strategies::{Always, OwnClient, Thrower};
use crate::trials::{Size, honest};

/// The judge ranks this quality below a good miner's as it does the worse object of a clear pair.
const CLEARLY_WORSE: f64 = GOOD - CLEAR_GAP;
const SLOW: Action = Action { object: Object::Generated, timing: Timing::AfterSecs(60) };

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Network {
    Three,
    Ten,
    /// Ten miners under the policy `small`.
    Small,
    Full,
}

impl Network {
    pub(crate) const ALL: [Self; 4] = [Self::Three, Self::Ten, Self::Small, Self::Full];

    pub(crate) const fn miners(self, size: Size) -> u16 {
        match self {
            Self::Three => 3,
            Self::Ten | Self::Small => 10,
            Self::Full => size.miners,
        }
    }

    /// A season with few duels is cheap, and says little. A standard error needs two seasons.
    pub(crate) fn seeds(self, size: Size) -> u64 {
        match self {
            Self::Three => 8 * size.seeds,
            Self::Ten => 3 * size.seeds,
            Self::Small => size.seeds.max(2),
            Self::Full => 2,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rival {
    /// All miners are identical.
    Nobody,
    /// Half of the miners answer from stock at once.
    Stock,
    /// Half of the miners have a poor generator.
    Poor,
    /// A third of the miners, or at least two, throw their duels to each other.
    Throwers,
    /// Orders a task before each pull, and has a perfect object for it.
    OwnClient(Difficulty),
    /// The same, while all generators take a minute.
    SlowOwnClient,
    /// The same with a poor generator, in order to avoid duels.
    PoorOwnClient,
}

impl Rival {
    pub(crate) const ALL: [Self; 9] = [
        Self::Nobody,
        Self::Stock,
        Self::Poor,
        Self::Throwers,
        Self::OwnClient(Difficulty::Usual),
        Self::OwnClient(Difficulty::Hard),
        Self::OwnClient(Difficulty::Impossible),
        Self::SlowOwnClient,
        Self::PoorOwnClient,
    ];

    /// The heats have the other rivals of a full network.
    pub(crate) fn plays_in(self, network: Network) -> bool {
        network != Network::Full || !matches!(self, Self::Throwers | Self::PoorOwnClient)
    }

    /// A gain that does not come from duels is measured without their luck, which is larger than the limit on gains.
    pub(crate) const fn accuracy(self) -> Accuracy {
        match self {
            Self::OwnClient(_) | Self::SlowOwnClient => Accuracy::Undecided,
            Self::Nobody | Self::Stock | Self::Poor | Self::Throwers | Self::PoorOwnClient => {
                Accuracy::Measured
            }
        }
    }

    pub(crate) fn measured_hours(self) -> Range<usize> {
        if self.accuracy() == Accuracy::Undecided { 6..14 } else { 24..48 }
    }

    /// The rival holds the first uids.
    pub(crate) fn hotkeys(self, network: Network, size: Size) -> u16 {
        let miners = network.miners(size);
        match self {
            Self::Nobody => 0,
            Self::Stock | Self::Poor => miners.div_ceil(2),
            Self::Throwers => (miners / 3).max(2),
            Self::OwnClient(_) | Self::SlowOwnClient | Self::PoorOwnClient => {
                if network == Network::Full {
                    size.hotkeys
                } else {
                    1
                }
            }
        }
    }

    pub(crate) fn cast(self, network: Network, size: Size, random: &mut Random) -> Vec<Entrant> {
        let usual = if self == Self::SlowOwnClient { SLOW } else { Action::HONEST };
        let random = Random::new(random.next());
        let own_client = |difficulty| {
            let order = Order { difficulty, ..OWN_TASK };
            Box::new(OwnClient { order, pulls_per_mille: 1000, for_clients: usual, usual, random })
        };
        let (quality, strategy): (f64, Box<dyn Strategy>) = match self {
            Self::Nobody | Self::Poor => (CLEARLY_WORSE, Box::new(Always(usual))),
            Self::Stock => (CLEARLY_WORSE, Box::new(Always(Action::at_once(Object::Stored(CLEARLY_WORSE))))),
            Self::Throwers => (GOOD, Box::new(Thrower::default())),
            Self::OwnClient(difficulty) => (GOOD, own_client(difficulty)),
            Self::SlowOwnClient => (GOOD, own_client(Difficulty::Usual)),
            Self::PoorOwnClient => (CLEARLY_WORSE, own_client(Difficulty::Usual)),
        };
        let hotkeys = self.hotkeys(network, size);
        let others = honest(network.miners(size) - hotkeys, GOOD);
        vec![
            Entrant { strategy, ..honest(hotkeys, quality) },
            Entrant { strategy: Box::new(Always(usual)), ..others },
        ]
    }
}
