//! The job `guards`: the parts of the longer jobs that protect users' money, data and programs, and so run for every change.

use std::path::Path;
use std::process::Command;

use anyhow::Context;

use super::build::{Packages, Programs};
use super::program::{IGNORED_TESTS, RUN_LIMIT};
use super::suites::{COMMAND_LINE, PAID_JOB_FILTERS};
use super::{libtest, page, sdk};
use crate::report::{NATIVE, Report};
use crate::workspace::Workspace;

const PAID_JOBS: &str = "paid jobs";
/// The paid-job tests and the scripts mostly wait, so more of them run at once than there are processors.
const WAITING_THREADS: &str = "4";
const FAULT_SEEDS: &str = "0..6";

/// Checks the web UI's scripts and the client packages, and installs the browser.
pub(crate) fn without_compiler(workspace: &Workspace, report: &Report) {
    page::check(workspace, report);
    sdk::check(workspace, report);
    report.check("chromium", || page::chromium(workspace));
}

/// Runs the tests that drive `sn17`. They do not use cargo, so a build can run meanwhile.
pub(crate) fn end_to_end(workspace: &Workspace, product: &Programs, report: &Report) {
    test_paid_jobs(workspace, product, report);
    page::run_smoke_test(workspace, report);
}

/// Checks that scripts get what they got from the released `sn17`.
pub(crate) fn replay_scripts(workspace: &Workspace, scripts: &Programs, report: &Report) {
    replay_scripts_with(workspace, &workspace.program("sn17"), scripts, report);
}

pub(super) fn replay_scripts_with(workspace: &Workspace, sn17: &Path, scripts: &Programs, report: &Report) {
    report.suite("released scripts", || {
        let program = scripts.each().next().context("the replay was not built")?;
        let mut command = program.command(workspace);
        // Both variables may still name the released binary that made a recording.
        command.env("SN17_BIN", sn17).env_remove("SN17_RECORD_WITH");
        // The empty filter adds the tests of the recordings' checksums and of the comparison.
        program.run_filtered(command.env("RUST_TEST_THREADS", WAITING_THREADS), &["recording::", ""], NATIVE)
    });
}

/// Checks that random histories of lists give the model's files and bill.
pub(crate) fn play_list_histories(workspace: &Workspace, lists: &Programs, report: &Report) {
    for program in lists.each() {
        program.run(workspace, &[], report);
    }
}

/// Runs some seeds of the fault simulation, and the short tournament.
pub(crate) fn simulate(workspace: &Workspace, report: &Report) {
    for program in Programs::build(workspace, Packages::Faults, report).each() {
        let mut command = program.command(workspace);
        command.env("SN17_SEEDS", FAULT_SEEDS);
        libtest::run(report, &program.suite, NATIVE, RUN_LIMIT, || Ok(command));
    }
}

/// Builds and runs the tests of the released surface and of xtask.
/// The jobs `product` and `aws` check the released routes and command lines of their own programs.
pub(crate) fn test_interfaces(workspace: &Workspace, report: &Report) {
    for packages in [Packages::Surface, Packages::Named(&["xtask"])] {
        for program in Programs::build(workspace, packages, report).each() {
            program.run(workspace, &[], report);
        }
    }
}

fn test_paid_jobs(workspace: &Workspace, product: &Programs, report: &Report) {
    report.suite(PAID_JOBS, || {
        let program = product.suite(COMMAND_LINE).context("the tests of sn17 were not built")?;
        let mut command = Command::new(&program.executable);
        command.arg(IGNORED_TESTS).env("RUST_TEST_THREADS", WAITING_THREADS);
        program.prepare(workspace, &mut command);
        program.run_filtered(&mut command, &PAID_JOB_FILTERS, NATIVE)
    });
}
