//! Which program each Lambda function runs, and which of the programs a stack needs.

use std::path::Path;

use fs_err as fs;
use sn17_deploy::source::Code;

/// All functions but the scorer. `prompts` has the same ZIP file as `generator`.
pub(super) const FUNCTIONS: [&str; 7] =
    ["gateway", "miner", "dispatch", "sweeper", "chain", "weights", GENERATOR];
/// The function that runs hosted generators.
pub(super) const GENERATOR: &str = "generator";
pub(super) const SCORER: &str = "scorer";
/// Tells a shared program which function it is. See `sn17_functions::is_deployed_as`.
const NAME_FILE: &str = "function-name";
/// SAM wants code even for a function that the stack leaves out.
pub(super) const LEFT_OUT_SCRIPT: &str = "#!/bin/sh
echo 'This function was not built, because the stack did not have it: run `cargo xtask aws deploy` again.' >&2
exit 1
";

pub(super) fn program_of(function: &str) -> &str {
    match function {
        "sweeper" => "gateway",
        "dispatch" => "miner",
        "weights" => "chain",
        _ => function,
    }
}

pub(super) fn is_needed(function: &str, code: Code) -> bool {
    match program_of(function) {
        SCORER => code.has_scorer,
        GENERATOR => code.has_generator,
        "chain" => code.has_chain,
        _ => true,
    }
}

/// Completes a function's folder, which has the program as `bootstrap`.
pub(super) fn write_name(function: &str, folder: &Path) -> anyhow::Result<()> {
    Ok(fs::write(folder.join(NAME_FILE), function)?)
}
