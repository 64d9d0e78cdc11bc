//! What a command-line program takes from its machine: the terminal, signals, files to write, the clock and random numbers,
//! and the way to a server.

pub mod apart;
pub mod asked_pause;
pub mod backoff;
pub mod exit_gate;
pub mod failure;
pub mod host;
pub mod log;
pub mod network_url;
pub mod output;
pub mod proxy;
pub mod settings_folder;
mod stop_signal;
pub mod table;
pub mod terminal;
pub mod trust;
pub mod whole_file;

use anyhow::Context as _;

pub use stop_signal::stop_signal;

/// The async runtime that every networked command uses.
pub fn runtime() -> anyhow::Result<tokio::runtime::Runtime> {
    tokio::runtime::Builder::new_multi_thread().enable_all().build().context("cannot start the async runtime")
}
