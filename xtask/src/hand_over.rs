//! Commands that are programs of their own, because they need the crates of the product.
//!
//! xtask itself depends only on those that deploy: it must build and report when the others do not.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context;

use crate::report::Skipped;
use crate::tools::vulkan;
use crate::workspace::Workspace;

/// Runs the measurements of `tools/bench` in a release build.
pub(crate) fn bench(
    workspace: &Workspace,
    full: bool,
    strict: bool,
    names: &[String],
) -> anyhow::Result<bool> {
    // In one build: apart, the two ask for different features, and most crates would be compiled twice.
    let build = ["build", "--release", "--package", "sn17-bench", "--package", "sn17-cli"];
    if !succeed(&mut workspace.cargo(&build))? {
        return Ok(false);
    }
    let release = workspace.target.join("release");
    let mut command = Command::new(release.join("sn17-bench"));
    let server = std::env::var_os("SN17_BIN").unwrap_or_else(|| release.join("sn17").into());
    command.current_dir(&workspace.root).env("SN17_BIN", server);
    command.arg("--report").arg(workspace.keep().join("report/bench.json")).args(names);
    if full {
        command.arg("--full");
    }
    if strict {
        command.arg("--strict");
    }
    give_fixtures(workspace, &mut command);
    match vulkan::variables(workspace) {
        Ok(variables) => {
            command.envs(variables);
        }
        Err(error) if error.is::<Skipped>() => eprintln!("{error:#}"),
        Err(error) => return Err(error),
    }
    succeed(&mut command)
}

/// Plays the tournament of `tools/season`. It is optimised, but keeps the overflow checks of a development build.
pub(crate) fn season(workspace: &Workspace, full: bool) -> anyhow::Result<bool> {
    let mut command = workspace.cargo(&["run", "--quiet", "--package", "sn17-season"]);
    command.args(["--config", "profile.dev.opt-level=2", "--config", "profile.dev.debug-assertions=false"]);
    command.args(["--", "--report"]).arg(workspace.keep().join("report"));
    if full {
        command.arg("--full");
    }
    succeed(&mut command)
}

pub(crate) fn quality(workspace: &Workspace, arguments: &[String]) -> anyhow::Result<bool> {
    let mut command = workspace.cargo(&["run", "--release", "--quiet", "--package", "sn17-quality", "--"]);
    succeed(command.args(arguments))
}

/// Runs a generator of `tools/golden`.
pub(crate) fn golden(workspace: &Workspace, what: &str, folder: &Path) -> anyhow::Result<bool> {
    let folder = absolute(folder)?;
    let mut command = workspace.cargo(&["run", "--quiet", "--package", "sn17-golden", "--", what]);
    succeed(command.arg(folder))
}

/// Tells a program where the sample files are, if there are any.
pub(crate) fn give_fixtures(workspace: &Workspace, command: &mut Command) {
    if let Some(folder) = workspace.fixtures() {
        command.env("SN17_FIXTURES", folder);
    }
}

/// Relative to where the user is, not to the root folder that cargo is run in.
fn absolute(folder: &Path) -> anyhow::Result<PathBuf> {
    std::path::absolute(folder).with_context(|| format!("cannot find {}", folder.display()))
}

fn succeed(command: &mut Command) -> anyhow::Result<bool> {
    let status =
        command.status().with_context(|| format!("cannot run {}", command.get_program().display()))?;
    Ok(status.success())
}
