//! mdBook: conda-forge's build on Linux for x86-64, which takes seconds to fetch, and compiled by cargo elsewhere.

use std::env::consts::{ARCH, OS};
use std::path::PathBuf;
use std::time::Duration;

use crate::tools::{self, cache, conda};
use crate::workspace::Workspace;

const VERSION: &str = "0.5.2";
/// Conda-forge's name for its build of that version, and the SHA-256 of the package.
const BUILD: &str = "hb17b654_0";
const SHA256: &str = "2657d098213214b835a905e8fadb4e07420e74743462e3fa8951c5b7cc6e1947";
const STEP_LIMIT: Duration = Duration::from_secs(1800);

/// The program, which is installed if need be.
pub(crate) fn program(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let folder = cache::kept("mdbook", &format!("{VERSION} {OS} {ARCH}"), |folder| {
        if conda::runs_here() {
            return conda::unpack(&format!("mdbook-{VERSION}-{BUILD}"), SHA256, folder);
        }
        let mut cargo = workspace.cargo(&["install", "mdbook", "--locked", "--version", VERSION, "--root"]);
        tools::step("cargo install mdbook", cargo.arg(folder), STEP_LIMIT)?;
        Ok(())
    })?;
    Ok(folder.join("bin/mdbook"))
}
