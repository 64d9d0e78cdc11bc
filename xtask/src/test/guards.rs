//! The job `guards`: the parts of the longer jobs that protect users' money, data and programs, and so run for every change.

use std::process::Command;

use anyhow::Context;

use super::build::{Packages, Programs};
use super::program::{IGNORED_TESTS, RUN_LIMIT};
use super::suites::{COMMAND_LINE, PAID_JOB_FILTERS};
use super::{libtest, page, sdk};
use crate::report::{NATIVE, Report};
use crate::workspace::Workspace;

const PAID_JOBS: &str = "paid jobs";
/// The paid-job tests mostly wait, so more of them run at once than there are processors.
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

/// Builds and runs the tests of the `OpenAPI` description and of xtask.
/// The jobs `product` and `aws` check the routes and help texts of their own programs.
pub(crate) fn test_interfaces(workspace: &Workspace, report: &Report) {
    for packages in [Packages::Snapshots, Packages::Named(&["xtask"])] {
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
