//! `sn17 check-prompts`, with which `sn17-aws deploy` makes sure that it uploads neither a key file nor an ambiguous list as `--prompts`.

use std::path::PathBuf;

use clap::Args;
use sn17_environment::file::LIST_BYTES_MAX;
use sn17_lists::{Kind, ListFile};

#[derive(Args, Debug)]
pub(crate) struct CheckPromptsArgs {
    /// The file of prompts.
    file: PathBuf,
}

/// The stack's sweeper checks the prompts themselves, because the rules depend on the stack's policy.
pub(crate) fn run(args: &CheckPromptsArgs) -> anyhow::Result<()> {
    ListFile::read(&args.file, LIST_BYTES_MAX)?.entries(Kind::Prompts).map(drop)
}
