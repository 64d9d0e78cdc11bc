//! The tournament: what each strategy of a miner earns in seasons of the simulated network, and how well ratings follow quality.

mod heats;
mod matches;
mod report;
mod statistics;
mod strategies;
pub mod studio;
mod trials;

pub use report::Report;
pub use trials::{Part, Size, Tournament};
