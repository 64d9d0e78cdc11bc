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
pub struct PromptsArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Write prompts, by language models or from the bundled grammar, and say how good they are.
    Generate(generate::GenerateArgs),
    /// Fetch the current batch of a collector, as a validator does.
    Collect(collect::CollectArgs),
    /// Run a standalone collector: generators submit prompts, validators fetch them.
    Serve(serve::CollectorArgs),
    /// Make a folder of pictures for image tasks, from generated splats or from a list of URLs.
    #[command(alias = "pictures")]
    Images(pictures::PicturesArgs),
}

pub fn run(args: PromptsArgs) -> anyhow::Result<()> {
    match args.action {
        Action::Generate(args) => runtime()?.block_on(generate::run(args)),
        Action::Collect(args) => runtime()?.block_on(collect::run(&args)),
        Action::Serve(args) => runtime()?.block_on(serve::run(args)),
        Action::Images(args) => pictures::run(&args),
    }
}
