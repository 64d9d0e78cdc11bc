//! The page in a browser: its types, its style, and its tests in Chromium.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Context;
use fs_err as fs;

use crate::process::{self};
use crate::report::Report;
use crate::test::libtest;
use crate::tools::{self, debian};
use crate::workspace::Workspace;

/// The folder of the tests and their packages.
pub(crate) const FOLDER: &str = "tests/page";
/// The names of Chromium on the search path.
const NAMES: [&str; 3] = ["chromium", "chromium-browser", "google-chrome"];
/// Chromium, and letters for it to draw.
const PACKAGES: [&str; 2] = ["chromium", "fonts-dejavu-core"];
/// Starts what is unpacked of them.
const UNPACKED: &str = "unpacked-chromium.sh";
/// Tells complete packages from those whose installation was cut off; it holds what they were made from.
const MARKER: &str = "node_modules/.ready";
const STEP_LIMIT: Duration = Duration::from_secs(900);
/// Bound on all tests together. They share the processors with compilers.
pub(super) const RUN_LIMIT: Duration = Duration::from_secs(2700);

/// Checks the page's modules and runs their tests against the program `sn17`.
pub(crate) fn run(workspace: &Workspace, report: &Report) {
    if check(workspace, report) {
        let folder = workspace.root.join(FOLDER);
        libtest::run(report, "page", "chromium", RUN_LIMIT, || node_tests(workspace, &folder));
    }
}

/// Installs the packages, and checks the types and the style of the modules. Returns whether the packages are installed.
pub(super) fn check(workspace: &Workspace, report: &Report) -> bool {
    let folder = workspace.root.join(FOLDER);
    let is_installed = report.check("page packages", || install(&folder)).is_some();
    if is_installed {
        check_scripts("page", &folder, report);
    }
    is_installed
}

/// Needs the packages that [`check`] installs.
pub(super) fn run_smoke_test(workspace: &Workspace, report: &Report) {
    libtest::run(report, "page smoke test", "chromium", RUN_LIMIT, || {
        let mut command = node_tests(workspace, &workspace.root.join(FOLDER))?;
        command.arg("smoke.page.test.js");
        Ok(command)
    });
}

/// Checks the types and the style of the scripts of a folder beside the page's tests, or of that one.
pub(super) fn check_scripts(name: &str, folder: &Path, report: &Report) {
    for script in ["types", "lint"] {
        let mut npm = Command::new("npm");
        npm.args(["run", "--silent", script]).current_dir(folder);
        report.check(&format!("{name} {script}"), || process::succeed(&mut npm, STEP_LIMIT));
    }
}

/// The command that runs the tests of such a folder, and tells them of `sn17` and a browser.
pub(super) fn node_tests(workspace: &Workspace, folder: &Path) -> anyhow::Result<Command> {
    let mut command = Command::new("node");
    command.args(["--test", "--test-reporter=../page/libtest-reporter.js"]).current_dir(folder);
    command.env("SN17", workspace.program("sn17")).env("SN17_CHROMIUM", chromium(workspace)?);
    command.env("SN17_MODELS", "synthetic");
    Ok(command)
}

/// Installs the packages of a folder, unless they are there.
pub(crate) fn install(folder: &Path) -> anyhow::Result<()> {
    let recipe = fs::read_to_string(folder.join(tools::NPM_LOCK))?;
    let marker = folder.join(MARKER);
    if fs::read_to_string(&marker).is_ok_and(|made_from| made_from == recipe) {
        return Ok(());
    }
    tools::npm_install(folder, STEP_LIMIT)?;
    Ok(fs::write(&marker, recipe)?)
}

/// The browser: the one that `SN17_CHROMIUM` names, an installed one, or one out of Debian's packages.
pub(crate) fn chromium(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    if let Some(named) = env::var_os("SN17_CHROMIUM") {
        return Ok(named.into());
    }
    if let Some(installed) = NAMES.into_iter().find_map(tools::installed) {
        return Ok(installed);
    }
    let script = workspace.root.join(FOLDER).join(UNPACKED);
    let root = debian::unpacked(&PACKAGES, |root| Ok(fs::copy(&script, root.join(UNPACKED)).map(drop)?))
        .context("no Chromium; `apt-get install chromium` installs it")?;
    Ok(root.join(UNPACKED))
}
