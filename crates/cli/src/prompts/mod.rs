//! `sn17 prompts`: prompts for synthetic tasks, which miners work on while clients have none. The commands write
//! prompts, hand them to a collector and fetch them for validators.

mod collect;
mod collector;
mod figures;
mod generate;
pub(crate) mod pictures;
mod serve;

use clap::{Args, Subcommand};
use sn17_program::runtime;

#[derive(Args, Debug)]
pub(crate) struct PromptsArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Generate prompts with language models or the built-in grammar, and report their quality.
    Generate(generate::GenerateArgs),
    /// Download the current batch of prompts from a prompt collector, as a validator does.
    Collect(collect::CollectArgs),
    /// Run a standalone prompt collector, which receives prompts and serves them to validators.
    Serve(serve::CollectorArgs),
    /// Create prompt images for image-to-3D tasks, by rendering simple objects or downloading URLs.
    Images(pictures::PicturesArgs),
}

pub(crate) fn run(args: PromptsArgs) -> anyhow::Result<()> {
    match args.action {
        Action::Generate(args) => runtime()?.block_on(generate::run(args)),
        Action::Collect(args) => runtime()?.block_on(collect::run(&args)),
        Action::Serve(args) => runtime()?.block_on(serve::run(args)),
        Action::Images(args) => pictures::run(&args),
    }
}
