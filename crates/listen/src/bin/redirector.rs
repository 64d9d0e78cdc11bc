//! `sn17 redirector` as a small program of its own, which is all that the front's image holds.

use clap::Parser;
use sn17_listen::redirector::{self, RedirectorArgs};
use tracing_subscriber::EnvFilter;

#[derive(Debug, Parser)]
#[command(name = "redirector", version, about = "Redirects miners from a fixed address to an edge")]
struct Arguments {
    #[command(flatten)]
    redirector: RedirectorArgs,
}

fn main() -> anyhow::Result<()> {
    let arguments: Arguments = sn17_environment::parse();
    tracing_subscriber::fmt()
        .with_env_filter(EnvFilter::from_default_env())
        .with_ansi(false)
        // Its report of a line that cannot be written would panic, if standard error cannot be written either.
        .log_internal_errors(false)
        .init();
    redirector::run(arguments.redirector)
}
