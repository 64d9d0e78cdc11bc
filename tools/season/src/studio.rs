//! A season of a network on demand: five generators of known quality, the built-in judge, and a person with another taste.

mod generators;
mod network;
mod report;
mod season;

pub use generators::{EQUAL_GENERATORS, GENERATORS, Generator};
pub use report::report;
pub use season::{Snapshot, Studio};
