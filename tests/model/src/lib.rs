//! A simulated network in virtual time: miners of known quality are paired, judged, rated and paid by the real decisions,
//! while workers crash, messages get lost or come twice, scoring falls behind, and miners leave and come.
//! In a tournament, the miners follow the [strategies](Strategy) of a cast.
//!
//! A season follows from its seed bit for bit, on every host. While it runs, the laws of the game are checked at every
//! commit. Below it lie a ledger that keeps the contract of decisions and nothing else, and numbers that look random and
//! are the same everywhere.

mod cast;
mod digest;
mod judge;
mod laws;
mod ledger;
mod miners;
mod random;
mod rank;
mod season;
mod setup;

pub use cast::{
    Action, ClientResults, Difficulty, Entrant, Object, Observation, Offer, Order, PublicKind, Results,
    Standing, Strategy, Timing, Work,
};
pub use judge::{Accuracy, CLEAR_GAP};
pub use laws::{Broken, Laws};
pub use ledger::{Committed, MapLedger};
pub use random::Random;
pub use rank::kendall_tau_b;
pub use season::{Fault, Hour, Season, Tally};
pub use setup::Setup;
