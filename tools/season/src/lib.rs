//! What seasons of the simulated network say about policies: who ranks miners of known quality best, before which judge.

mod comparison;
mod contenders;
mod leaderboard;
pub mod plot;
mod rerate;
mod search;
pub mod studio;
mod svg;
mod table;

pub use comparison::{Comparison, CurvePoint, Row, Size, Spread};
pub use contenders::{Contender, contenders};
pub use leaderboard::{LeaderboardPage, LeaderboardRow};
pub use rerate::rerate;
pub use search::{Budget, at_budget, mean_tau, search};
pub use table::table;
