//! `sn17 devices`: the devices that render and run the models, and the time of each stage of scoring.

use std::path::PathBuf;

use clap::Args;
use sn17_jobs::DeviceCheckArgs;
use sn17_models::Choice;
use sn17_program::runtime;

#[derive(Args, Debug)]
pub(crate) struct DevicesArgs {
    /// The scoring models to time. Accepts a folder, `open` (the openly licensed models),
    /// `original` (404-GEN's models) or `synthetic` (test stubs) [default: open].
    #[arg(long, value_name = "SET|DIR", env = "SN17_MODELS")]
    models: Option<Choice>,
    #[command(flatten)]
    check: DeviceCheckArgs,
}

/// Prints the devices and the times.
///
/// # Errors
/// Fails if a required device is missing, or if the models cannot be loaded or run.
pub(crate) fn run(args: &DevicesArgs) -> anyhow::Result<()> {
    args.check.run(|| models_folder(args.models.as_ref()))
}

fn models_folder(named: Option<&Choice>) -> anyhow::Result<PathBuf> {
    Ok(runtime()?.block_on(sn17_models::for_scoring(named))?)
}
