//! The page in a browser: its types, its style, and its tests in Chromium.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use fs_err as fs;

use crate::process::{self, Finished};
use crate::report::{Outcome, Report};
use crate::test::house;
use crate::test::libtest;
use crate::tools::debian;
use crate::workspace::Workspace;

/// The folder of the tests and their packages.
const FOLDER: &str = "tests/page";
/// The names of Chromium on the search path.
const NAMES: [&str; 3] = ["chromium", "chromium-browser", "google-chrome"];
/// Chromium, and letters for it to draw.
const PACKAGES: [&str; 2] = ["chromium", "fonts-dejavu-core"];
/// Starts what is unpacked of them.
const UNPACKED: &str = "unpacked-chromium.sh";
/// Tells complete packages from those whose installation was cut off; it holds what they were made from.
const MARKER: &str = "node_modules/.ready";
/// Bound on the installation and on each check.
const STEP_LIMIT: Duration = Duration::from_secs(900);
/// Bound on all tests together. They share the processors with compilers.
const RUN_LIMIT: Duration = Duration::from_secs(1800);

/// Checks the page's modules and runs their tests against the program `sn17`.
pub(crate) fn run(workspace: &Workspace, report: &mut Report) -> anyhow::Result<()> {
    let folder = workspace.root.join(FOLDER);
    let mut is_ready = false;
    house(report, "page packages", || {
        Ok(match install(&folder)? {
            Ok(()) => {
                is_ready = true;
                Outcome::Passed
            }
            Err(reason) => Outcome::Skipped(reason),
        })
    });
    if !is_ready {
        return Ok(());
    }
    for (name, script) in [("page types", "types"), ("page lint", "lint")] {
        house(report, name, || Ok(npm(&folder, &["run", "--silent", script])?.into()));
    }
    let start = Instant::now();
    let chromium = match chromium(workspace)? {
        Ok(chromium) => chromium,
        Err(reason) => {
            report.house("page in chromium", Outcome::Skipped(reason), start.elapsed());
            return Ok(());
        }
    };
    let mut command = Command::new("node");
    command.args(["--test", "--test-reporter=./libtest-reporter.js"]).current_dir(&folder);
    command.env("SN17", workspace.program("sn17")).env("SN17_CHROMIUM", chromium);
    command.env("SN17_MODELS", "synthetic");
    let finished = process::run(&mut command, RUN_LIMIT)?;
    report.suite("page in chromium", libtest::read("page", "chromium", &finished), start.elapsed());
    Ok(())
}

/// Installs the packages if need be; the inner error says why they cannot be had.
fn install(folder: &Path) -> anyhow::Result<Result<(), String>> {
    let recipe = fs::read_to_string(folder.join("package.json"))?;
    let marker = folder.join(MARKER);
    if fs::read_to_string(&marker).is_ok_and(|made_from| made_from == recipe) {
        return Ok(Ok(()));
    }
    let installed = match npm(folder, &["install", "--no-package-lock", "--no-audit", "--no-fund"]) {
        Ok(installed) => installed,
        Err(error) => return Ok(Err(format!("Node.js 20 with npm is needed: {error:#}"))),
    };
    if !installed.is_success {
        return Ok(Err(format!("npm install: {}", installed.last_words())));
    }
    fs::write(&marker, recipe)?;
    Ok(Ok(()))
}

fn npm(folder: &Path, arguments: &[&str]) -> anyhow::Result<Finished> {
    process::run(Command::new("npm").args(arguments).current_dir(folder), STEP_LIMIT)
}

/// The browser: the one that `SN17_CHROMIUM` names, an installed one, or one out of Debian's packages. The inner error says
/// why there is none.
fn chromium(workspace: &Workspace) -> anyhow::Result<Result<PathBuf, String>> {
    if let Some(named) = env::var_os("SN17_CHROMIUM") {
        return Ok(Ok(named.into()));
    }
    let paths = env::var_os("PATH").unwrap_or_default();
    let mut programs =
        NAMES.iter().flat_map(|name| env::split_paths(&paths).map(move |path| path.join(name)));
    if let Some(installed) = programs.find(|program| program.is_file()) {
        return Ok(Ok(installed));
    }
    Ok(match debian::unpacked(&workspace.keep().join("chromium"), &PACKAGES)? {
        Ok(_) => Ok(workspace.root.join(FOLDER).join(UNPACKED)),
        Err(reason) => Err(format!("no Chromium, and {reason}; `apt-get install chromium` installs it")),
    })
}
