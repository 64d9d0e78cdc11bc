//! `sn17 demo`: runs a network with a client and miners on this machine. Without options it tells the [`story`].

mod client;
mod cluster;
mod deployed;
mod folder;
mod models;
mod network;
mod open;
mod pictures;
mod story;
mod waiting;

use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;
use sn17_models::Choice;
use sn17_program::runtime;
use sn17_splat::procedural::{self, Quality};

/// The prompt of the text task.
const TEXT_PROMPT: &str = "a red wooden robot";
/// The demo's two miners.
const MINERS: [&str; 2] = ["careful", "careless"];

#[derive(Args, Debug)]
pub(crate) struct DemoArgs {
    /// The output folder. Its `data` subfolder is recreated on every run.
    #[arg(long, default_value = "sn17-demo")]
    out: PathBuf,
    /// The scoring models to use. Accepts a folder, `open` (the openly licensed models),
    /// `original` (404-GEN's models) or `synthetic` (test stubs) [default: open].
    #[arg(long, value_name = "SET|DIR", env = "SN17_MODELS")]
    models: Option<Choice>,
    /// A folder of splat files for the first miner to submit, instead of objects built from simple shapes.
    #[arg(long, value_name = "DIR")]
    splats: Option<PathBuf>,
    /// The prompt for the demo's text-to-3D task.
    #[arg(long, default_value = TEXT_PROMPT)]
    prompt: String,
    /// Run a different demo, which shows a cluster of three gateways and two validators. Scores are simulated.
    #[arg(long)]
    cluster: bool,
    /// Open the demo network's web UI in a browser and keep running until Ctrl-C.
    #[arg(long, conflicts_with = "cluster")]
    open: bool,
    #[command(flatten)]
    deployed: deployed::DeployedArgs,
}

impl DemoArgs {
    /// What is logged beside the demo's own lines.
    pub(crate) const fn log_filter(&self) -> &'static str {
        if self.cluster {
            // Its table changes in place, and any other line would break that.
            "error"
        } else if self.open {
            "info,sn17_app::transact=warn,fjall=warn,lsm_tree=warn,ort=warn"
        } else {
            "warn"
        }
    }
}

pub(crate) fn run(args: &DemoArgs) -> anyhow::Result<()> {
    folder::check_out(&args.out).context("--out")?;
    runtime()?.block_on(async {
        if let Some(at) = args.deployed.at {
            return deployed::demonstrate(args, at).await;
        }
        match (args.cluster, args.open) {
            (true, _) => cluster::demonstrate(args).await,
            (false, true) => Box::pin(open::demonstrate(args)).await,
            (false, false) => Box::pin(story::tell(args)).await,
        }
    })
}

/// Fails if the demo's miners do not know what is asked for: they would pass on it.
fn check_prompt(args: &DemoArgs) -> anyhow::Result<()> {
    let prompt = &args.prompt;
    let is_known = args.splats.is_some() || procedural::known_object(prompt, Quality::Blank, 0).is_some();
    anyhow::ensure!(
        is_known,
        "the demo's miners only combine simple shapes, and do not know \"{prompt}\"; try \"a blue teapot\" or \
         \"a wooden chair\", or give them files with --splats"
    );
    Ok(())
}
