//! What a command-line program takes from its machine: the terminal, signals, files to write, the clock and random numbers,
//! and the way to a server.

#![expect(clippy::print_stderr, reason = "a command-line program speaks on its terminal")]

pub mod apart;
pub mod asked_pause;
pub mod host;
pub mod network_url;
pub mod output;
pub mod proxy;
mod stop_signal;
pub mod terminal;
pub mod trust;
pub mod whole_file;

use anyhow::Context as _;

pub use stop_signal::stop_signal;

/// The async runtime that every networked command uses. Also installs the TLS library's crypto provider.
pub fn runtime() -> anyhow::Result<tokio::runtime::Runtime> {
    // An error means that a provider is already installed, which is fine.
    let _ = rustls::crypto::ring::default_provider().install_default();
    tokio::runtime::Builder::new_multi_thread().enable_all().build().context("cannot start the async runtime")
}
