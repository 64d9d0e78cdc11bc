//! Runs `sn17` and other programs for tests and benchmarks.

mod client;
mod network;
mod process;
pub mod programs;
mod user;
mod wait;

pub use client::Client;
pub use network::{Network, announced_url};
pub use process::{Process, signal};
pub use user::{User, closed_url};
pub use wait::{until, until_async};
