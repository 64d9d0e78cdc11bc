//! `sn17 check-prompts`, with which `sn17-aws deploy` makes sure that it uploads no key file as `--prompts`.

use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;
use sn17_environment::file::{LIST_BYTES_MAX, key_file, read_within};

#[derive(Args, Debug)]
pub(crate) struct CheckPromptsArgs {
    /// The file of prompts.
    file: PathBuf,
}

/// The stack's sweeper checks the prompts themselves, because the rules depend on the stack's policy.
pub(crate) fn run(args: &CheckPromptsArgs) -> anyhow::Result<()> {
    key_file::refuse(&read_within(&args.file, LIST_BYTES_MAX)?, "a list of prompts")
        .with_context(|| format!("cannot upload {}", args.file.display()))
}
