//! The client packages in `sdk`: their types and style, and their tests against a running network.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

use crate::report::Report;
use crate::test::{libtest, page};
use crate::tools::environment::{self, Environment};
use crate::workspace::Workspace;
use crate::{process, tools};

const TYPESCRIPT: &str = "sdk/typescript";
const LIMIT: Duration = Duration::from_secs(900);
/// Arguments of Python, in the folder `sdk`.
const CHECKS: [&[&str]; 4] = [
    &["-m", "ruff", "format", "--check"],
    &["-m", "ruff", "check"],
    &["-m", "mypy", "--strict", "--cache-dir=../target/mypy", "python/src", "generate_types.py"],
    &["generate_types.py", "--check"],
];

/// The recipe lists the requirements instead of their file, so that a changed pin renews the environment.
static TOOLS: LazyLock<Environment> = LazyLock::new(|| {
    let pins = include_str!("../../../sdk/requirements.txt").lines().filter(|line| line.contains("=="));
    let install: &[&str] = Vec::from_iter(["install"].into_iter().chain(pins)).leak();
    Environment { name: "sdk", recipe: vec![install].leak(), module: "httpx" }
});

/// Also fails if the packages' types differ from `openapi.json`.
pub(super) fn check(workspace: &Workspace, report: &Report) {
    let Some(programs) = report.check("sdk tools", || install(workspace)) else { return };
    page::check_scripts("sdk", &workspace.root.join(TYPESCRIPT), report);
    report.check("sdk python", || {
        for arguments in CHECKS {
            let mut python = environment::command(&programs.join("python"));
            python.env("PATH", tools::path_with(&[&programs])?).current_dir(workspace.root.join("sdk"));
            process::succeed(python.args(arguments), LIMIT)?;
        }
        Ok(())
    });
}

/// Tests the packages, and the manual's examples, against `sn17 serve`.
pub(super) fn run(workspace: &Workspace, report: &Report) {
    libtest::run(report, "sdk", "serve", LIMIT, || {
        page::install(&workspace.root.join(page::FOLDER))?;
        let mut command = tests(workspace)?;
        command.env("SN17_CHROMIUM", page::chromium(workspace)?);
        Ok(command)
    });
}

/// Tests the packages against an on-demand stack without miners.
pub(super) fn run_deployed(workspace: &Workspace, host: &str, outputs_file: &Path, report: &Report) {
    libtest::run(report, "sdk", host, LIMIT, || {
        let mut command = tests(workspace)?;
        command.env("SN17_AWS_OUTPUTS", outputs_file);
        Ok(command)
    });
}

fn tests(workspace: &Workspace) -> anyhow::Result<Command> {
    let mut python = environment::command(&install(workspace)?.join("python"));
    python.arg(workspace.root.join("sdk/tests/run.py")).env("SN17_BIN", workspace.program("sn17"));
    Ok(python)
}

/// Returns the folder of the Python environment's programs.
fn install(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    page::install(&workspace.root.join(TYPESCRIPT))?;
    TOOLS.programs()
}
