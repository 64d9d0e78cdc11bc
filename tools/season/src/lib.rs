//! What seasons of the simulated network say about policies: who ranks miners of known quality best, before which judge.

mod budget;
mod comparison;
mod contenders;
mod leaderboard;
pub mod plot;
pub mod studio;
mod svg;
mod table;

pub use budget::{Budget, at_budget};
pub use comparison::{Comparison, CurvePoint, Row, Size, Spread};
pub use contenders::{Contender, contenders};
pub use leaderboard::{LeaderboardPage, LeaderboardRow};
pub use table::table;
