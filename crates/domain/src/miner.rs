//! The model of a miner.

pub mod failures;
pub mod pause;
pub mod status;
