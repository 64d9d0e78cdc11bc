//! The job `guards`: the parts of the longer jobs that protect users' money, data and programs, and so run for every change.

use std::process::Command;

use anyhow::{Context, ensure};

use super::build::{Packages, Programs};
use super::program::{IGNORED_TESTS, RUN_LIMIT};
use super::suites::{COMMAND_LINE, PAID_JOB_FILTERS};
use super::{libtest, page};
use crate::process;
use crate::report::{NATIVE, Report};
use crate::workspace::Workspace;

const PAID_JOBS: &str = "paid jobs";
/// The paid-job tests mostly wait, so more of them run at once than there are processors.
const PAID_JOB_THREADS: &str = "4";
const FAULT_SEEDS: &str = "0..6";

/// Checks the web UI's scripts, and installs the browser.
pub(crate) fn without_compiler(workspace: &Workspace, report: &Report) {
    page::check(workspace, report);
    report.check("chromium", || page::chromium(workspace));
}

/// Runs the tests that drive `sn17`. They do not use cargo, so a build can run meanwhile.
pub(crate) fn end_to_end(workspace: &Workspace, product: &Programs, report: &Report) {
    test_paid_jobs(workspace, product, report);
    page::run_smoke_test(workspace, report);
}

/// Builds and runs the fault simulation and the tests of the released surface.
/// The jobs `product` and `aws` check the released routes and command lines of their own programs.
pub(crate) fn with_compiler(workspace: &Workspace, report: &Report) {
    for program in Programs::build(workspace, Packages::Faults, report).each() {
        let mut command = program.command(workspace);
        command.env("SN17_SEEDS", FAULT_SEEDS);
        libtest::run(report, &program.suite, NATIVE, RUN_LIMIT, || Ok(command));
    }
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
        command.arg(IGNORED_TESTS).args(PAID_JOB_FILTERS).env("RUST_TEST_THREADS", PAID_JOB_THREADS);
        program.prepare(workspace, &mut command);
        let tests = libtest::read(PAID_JOBS, NATIVE, &process::run(&mut command, RUN_LIMIT)?);
        // libtest succeeds if a filter matches nothing, as after a module is renamed.
        for filter in PAID_JOB_FILTERS {
            report.check(&format!("{filter} has tests"), || {
                let has_run = tests.iter().any(|test| test.name.contains(filter));
                ensure!(
                    has_run,
                    "no ignored test of {COMMAND_LINE} matches `{filter}`: update PAID_JOB_FILTERS"
                );
                Ok(())
            });
        }
        Ok(tests)
    });
}
