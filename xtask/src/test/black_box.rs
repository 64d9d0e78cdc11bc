//! The black-box suite over HTTP/3 and on the hosts that are deployed.

use std::path::Path;

use super::suites::Host;
use crate::report::Report;
use crate::test::programs::{Programs, Run};
use crate::test::python;
use crate::test::suites::{BLACK_BOX, binary};
use crate::workspace::Workspace;

/// Tests of a deployment at once, all that there are: they wait for each other more than they compute, and go on sooner if
/// those that can work together have all come.
const DEPLOYED_THREADS: &str = "64";
/// The modules that use an edge's routes and IAM permissions with small requests, and `uploads`. The job `edges` also runs
/// the modules that send larger requests, or wait for timers.
const DEV_EDGE_MODULES: [&str; 11] = [
    "bans",
    "collector",
    "formats",
    "gallery",
    "incentives",
    "mining",
    "public",
    "teams",
    "uploads",
    "v1",
    "validators",
];

/// Runs the black-box suite once more, its requests over HTTP/3: what every host must do, or in short what miners and
/// validators do.
pub(crate) fn run_over_http3(workspace: &Workspace, product: &Programs, report: &Report) {
    let names: &[&str] =
        if workspace.is_full { &["::embedded::"] } else { &["mining::embedded::", "validators::embedded::"] };
    let run = Run { host: "http/3", names, ..Run::new("black-box tests, http/3") };
    product.run(workspace, report, run, &binary(BLACK_BOX), |command| {
        command.env("SN17_OVER_HTTP3", "1");
        Ok(())
    });
}

/// Runs the Python miners and the black-box tests on one host of the deployment that `outputs` describes.
pub(crate) fn run_deployed(
    workspace: &Workspace,
    host: Host,
    outputs: &Path,
    programs: &Programs,
    report: &Report,
) {
    // The miners come first: the worker of the other tests ends without a word, and the engine may give its messages away.
    python::run_deployed(workspace, host, outputs, report);
    run_matching(workspace, host, &[host.filter()], outputs, programs, report);
}

/// Runs the black-box tests that suit an unoptimised edge.
pub(super) fn run_on_dev_edge(
    workspace: &Workspace,
    host: Host,
    outputs: &Path,
    programs: &Programs,
    report: &Report,
) {
    let filters = DEV_EDGE_MODULES.map(|module| format!("{module}{}", host.filter()));
    run_matching(workspace, host, &filters.each_ref().map(String::as_str), outputs, programs, report);
}

/// The tests of a deployment share its registered miners and one scripted worker (`tests/it/deployment.rs`). With a worker
/// for each test, the long polls of ended workers would take the next test's submissions.
fn run_matching(
    workspace: &Workspace,
    host: Host,
    names: &[&str],
    outputs: &Path,
    programs: &Programs,
    report: &Report,
) {
    let label = format!("black-box tests, {}", host.name());
    let run = Run { host: host.name(), names, ..Run::new(&label) };
    programs.run_in_one_process(workspace, report, run, BLACK_BOX, |command| {
        command.env("SN17_AWS_OUTPUTS", outputs).args(["--test-threads", DEPLOYED_THREADS]);
    });
}
