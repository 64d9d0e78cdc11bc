//! A miner's connection to one validator.

mod connection;
mod error;
mod images;
mod pull;
mod setup;
mod signing;
mod staging;
mod submit;
#[cfg(test)]
mod tests;
mod verdicts;

use sn17_program::host::SystemClock;

pub use connection::Link;
pub use error::LinkError;
pub(crate) use error::excerpt;
pub(crate) use pull::{Pulled, with_limits};
pub(crate) use staging::with_upload;
pub use submit::MinerFeedback;
pub(crate) use submit::SubmitNotes;

pub fn now_secs() -> u64 {
    SystemClock::default().now().secs()
}
