//! The README's two commands, as a newcomer types them, and the promise that they share one build.

use std::process::Command;
use std::time::SystemTime;

use anyhow::{Context, ensure};
use fs_err as fs;

use super::build::BUILD_LIMIT;
use super::{libtest, readme};
use crate::hand_over::give_fixtures;
use crate::markdown;
use crate::process;
use crate::report::{NATIVE, Report, Test, TestResult};
use crate::workspace::Workspace;

const DEMO: [&str; 3] = ["run", "--", "demo"];
const TEST: [&str; 1] = ["test"];
/// The README's section with these two commands. The job `manual` runs its other `sh` blocks.
const SECTION: &str = "Try it";
/// How the manual installs the program that the demo has built.
const INSTALL: [&str; 5] = ["install", "--locked", "--debug", "--path", "crates/cli"];

/// What the reason of an ignored test says if another job runs it.
const LEFT_TO_A_JOB: &str = "`cargo xtask ci ";

pub(crate) fn run(workspace: &Workspace, report: &Report) {
    report.check("README", || check_readme(workspace));

    println!("running {}", typed(&DEMO));
    let first_build = report.check(&typed(&DEMO), || {
        print!("{}", process::succeed(&mut workspace.cargo(&DEMO), BUILD_LIMIT)?);
        linked_at(workspace)
    });

    println!("running {}", typed(&TEST));
    report.suite(&typed(&TEST), || {
        // Otherwise, one failure hides the tests of all later packages until the next run.
        let finished = process::run(cargo_test(workspace).arg("--no-fail-fast"), BUILD_LIMIT)?;
        let mut tests = libtest::read(&typed(&TEST), NATIVE, &finished);
        // They count in the job that runs them, so that the jobs' counts add up.
        let left = tests.extract_if(.., |test| is_left_to_a_job(test)).count();
        println!("{left} ignored tests are left to the jobs `guards` and `long`");
        Ok(tests)
    });

    if let Some(first_build) = first_build {
        report.check("the tests reuse the demo's build", || check_reuse(workspace, first_build));
        report.check("installing reuses the demo's build", || {
            let root = tempfile::tempdir()?;
            process::succeed(workspace.cargo(&INSTALL).arg("--root").arg(root.path()), BUILD_LIMIT)?;
            check_reuse(workspace, first_build)
        });
    }
}

/// Plain `cargo test`.
pub(super) fn cargo_test(workspace: &Workspace) -> Command {
    let mut command = workspace.cargo(&TEST);
    workspace.tell_size(&mut command);
    give_fixtures(workspace, &mut command);
    command
}

fn typed(arguments: &[&str]) -> String {
    format!("cargo {}", arguments.join(" "))
}

fn check_readme(workspace: &Workspace) -> anyhow::Result<()> {
    let text = fs::read_to_string(workspace.root.join("README.md"))?;
    let commands = readme::shell_blocks(markdown::section(&text, SECTION));
    let tested = format!("{}\n{}\n", typed(&DEMO), typed(&TEST));
    ensure!(commands == tested, "the README's commands are\n{commands}but {} runs\n{tested}", file!());
    Ok(())
}

fn is_left_to_a_job(test: &Test) -> bool {
    let names_a_job = test.reason.as_deref().is_some_and(|reason| reason.contains(LEFT_TO_A_JOB));
    test.result == TestResult::Skipped && names_a_job
}

/// Any library that is compiled again has `sn17` linked again, so its time stands for them all.
fn linked_at(workspace: &Workspace) -> anyhow::Result<SystemTime> {
    fs::metadata(workspace.program("sn17"))?.modified().context("this file system keeps no times")
}

fn check_reuse(workspace: &Workspace, first_build: SystemTime) -> anyhow::Result<()> {
    ensure!(
        linked_at(workspace)? == first_build,
        "sn17 was built a second time, because a library has other features now. `cargo xtask check-deps` names the features to add to \
         crates/workspace-hack/Cargo.toml"
    );
    Ok(())
}
