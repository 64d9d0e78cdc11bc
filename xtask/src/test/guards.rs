//! The job `guards`: the parts of the longer jobs that protect users' money, data and programs, and so run for every change.

use super::build::Packages;
use super::programs::{Programs, Run};
use super::suites::{COMMAND_LINE, PAID_JOB_FILTERS, binary};
use super::{page, sdk};
use crate::report::Report;
use crate::workspace::Workspace;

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
    lists.run_all(workspace, report, "histories of lists");
}

/// Runs some seeds of the fault simulation, and the short tournament.
pub(crate) fn simulate(workspace: &Workspace, report: &Report) {
    let programs = Programs::build(workspace, Packages::Faults, report);
    programs.run(workspace, report, Run::new("fault simulation and tournament"), "all()", |command| {
        command.env("SN17_SEEDS", FAULT_SEEDS);
        Ok(())
    });
}

/// Builds and runs the tests of the `OpenAPI` description and of xtask.
/// The jobs `product` and `aws` check the routes and help texts of their own programs.
pub(crate) fn test_interfaces(workspace: &Workspace, report: &Report) {
    for packages in [Packages::Snapshots, Packages::Named(&["xtask"])] {
        Programs::build(workspace, packages, report).run_all(workspace, report, &packages.name());
    }
}

fn test_paid_jobs(workspace: &Workspace, product: &Programs, report: &Report) {
    let run = Run { names: &PAID_JOB_FILTERS, only_ignored: true, ..Run::new("paid jobs") };
    product.run(workspace, report, run, &binary(COMMAND_LINE), |command| {
        command.args(["--test-threads", WAITING_THREADS]);
        Ok(())
    });
}
