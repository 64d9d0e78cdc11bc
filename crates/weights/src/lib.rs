//! Turns a leaderboard into the chain's call for weights, for the program `sn17-weights` and the Lambda function.

mod inputs;
mod leaderboard;
mod limits;
mod output;
mod set;
mod timelock;
mod unattended;

pub use output::print;
pub use set::SetArgs;
pub use unattended::Unattended;
