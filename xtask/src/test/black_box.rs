//! The black-box suite over HTTP/3 and on the hosts that are deployed.

use std::path::Path;

use super::suites::Host;
use crate::report::Report;
use crate::test::build::Programs;
use crate::test::program::{Program, RUN_LIMIT};
use crate::test::suites::BLACK_BOX;
use crate::test::{libtest, python};
use crate::workspace::Workspace;

/// Tests of a deployment at once, all that there are: they wait for each other more than they compute, and go on sooner if
/// those that can work together have all come.
const DEPLOYED_THREADS: &str = "64";

/// Runs the black-box suite once more, its requests over HTTP/3: what every host must do, or in short what miners and
/// validators do.
pub(crate) fn run_over_http3(workspace: &Workspace, program: &Program, report: &Report) {
    let mut command = program.command(workspace);
    let filters: &[&str] =
        if workspace.is_full { &["::embedded::"] } else { &["mining::embedded::", "validators::embedded::"] };
    command.args(filters).env("SN17_OVER_HTTP3", "1");
    libtest::run(report, &program.suite, "http/3", RUN_LIMIT, || Ok(command));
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
    if let Some(program) = programs.suite(BLACK_BOX) {
        let mut command = program.command(workspace);
        command
            .arg(host.filter())
            .env("SN17_AWS_OUTPUTS", outputs)
            .env("RUST_TEST_THREADS", DEPLOYED_THREADS);
        libtest::run(report, &program.suite, host.name(), RUN_LIMIT, || Ok(command));
    }
}
