//! The WASM stages: the vectors and the season are built for the runtimes.

use std::path::PathBuf;
use std::time::Duration;

use super::build::OPTIMISED_RULES;
use crate::process;
use crate::tools::rustup;
use crate::workspace::Workspace;

/// The package of the tests that run programs there.
pub(crate) const PACKAGE: &str = "sn17-wasm-vectors";
/// The target of programs that have a console and nothing else.
const TARGET: &str = "wasm32-wasip1";
const BUILD_LIMIT: Duration = Duration::from_secs(1800);

/// Builds the vectors and the simulated season; the folder that then holds them.
pub(crate) fn build(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    rustup::add_target(TARGET)?;
    let mut build = workspace.cargo(&["build", "--quiet", "--bins", "--target", TARGET]);
    build.args(["--package", PACKAGE, "--package", "sn17-model"]).args(OPTIMISED_RULES);
    process::succeed(&mut build, BUILD_LIMIT)?;
    Ok(workspace.target.join(TARGET).join("debug"))
}
