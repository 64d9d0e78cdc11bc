//! A whole network in one process, with a child process for scoring: `sn17 serve`.
//!
//! [`Server::start`] takes a [`Config`], so a program or a test can run a network of its own.

#![expect(clippy::print_stdout, reason = "a command speaks on its terminal")]

mod arguments;
mod borrowing;
mod chain;
mod clock_watch;
mod cluster;
mod config;
pub mod data;
mod gateway_link;
mod judging;
mod loops;
mod lost_blobs;
pub mod metagraph;
pub mod pairs;
mod policy_choice;
mod ports;
mod prompt_check;
mod prompt_writers;
mod scoring;
mod server;
mod service_manager;
pub mod signer;
mod simulate;
mod tls;

pub use arguments::{ListenerArgs, ServeArgs};
pub use chain::ChainArgs;
pub use cluster::ClusterArgs;
pub use config::{Config, PolicyOptions, Verdicts};
pub use data::JudgeChoice;
pub use judging::JudgingArgs;
pub use ports::app_over;
pub use prompt_check::PromptCheckArgs;
pub use scoring::Scoring;
pub use server::Server;

/// Serves until a signal comes. `started` runs once the network listens, and returns the last lines of its summary.
pub async fn run(
    config: &Config,
    started: impl AsyncFnOnce(&Server) -> anyhow::Result<String>,
) -> anyhow::Result<()> {
    Server::serve(config, async |server| {
        let last_lines = started(server).await?;
        print!("{}{last_lines}", server.summary(config).await?);
        service_manager::tell_ready();
        Ok(())
    })
    .await
}
