//! The WASM stages: the vectors and the season are built for the runtimes.

use std::path::PathBuf;
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use crate::process::{self, Finished};
use crate::report::Outcome;
use crate::workspace::Workspace;

/// The package of the tests that run programs there.
pub(crate) const PACKAGE: &str = "sn17-wasm-vectors";
/// The target of programs that have a console and nothing else.
const TARGET: &str = "wasm32-wasip1";
/// Bound on fetching the target.
const FETCH_LIMIT: Duration = Duration::from_secs(300);
/// Bound on one build.
const BUILD_LIMIT: Duration = Duration::from_secs(1800);

/// Makes sure that a target is installed; the inner error says why it cannot be had.
pub(crate) fn install_target(target: &str) -> anyhow::Result<Result<(), String>> {
    let probe = process::run(
        Command::new("rustc").args(["--print", "target-libdir", "--target", target]),
        FETCH_LIMIT,
    )?;
    if PathBuf::from(probe.stdout.trim()).is_dir() {
        return Ok(Ok(()));
    }
    // It does not expect another one of itself.
    static RUSTUP: Mutex<()> = Mutex::new(());
    let _alone = RUSTUP.lock().unwrap_or_else(PoisonError::into_inner);
    let added = process::run(Command::new("rustup").args(["target", "add", target]), FETCH_LIMIT);
    Ok(match added {
        Ok(Finished { is_success: true, .. }) => Ok(()),
        Ok(finished) => Err(format!("rustup cannot add {target}: {}", finished.last_words())),
        Err(error) => Err(format!("{target} is not installed: {error:#}")),
    })
}

/// Builds the vectors and the simulated season; the folder that then holds them.
pub(crate) fn build(workspace: &Workspace) -> anyhow::Result<(Outcome, PathBuf)> {
    let folder = workspace.target.join(TARGET).join("debug");
    if let Err(reason) = install_target(TARGET)? {
        return Ok((Outcome::Skipped(reason), folder));
    }
    let mut build = workspace.cargo(&["build", "--quiet", "--bins", "--target", TARGET]);
    build.args(["--package", PACKAGE, "--package", "sn17-model"]);
    Ok((process::run(&mut build, BUILD_LIMIT)?.into(), folder))
}
