//! Tests the functions, their adapters and the commands that deploy and operate them, on the emulator.

use std::thread;
use std::time::Duration;

use fs_err as fs;
use sn17_aws_emulator::engine;
use sn17_aws_emulator::engine::MINISTACK;
use sn17_deploy::account::SAM;
use sn17_deploy::progress::Progress;

use super::deploy;
use crate::aws::build;
use crate::aws::checkout::Checkout;
use crate::aws::deployment::{Outputs, State};
use crate::aws::local::Local;
use crate::report::{Report, Test, TestResult};
use crate::test::programs::{Programs, Run};
use crate::test::suites::{ADAPTERS, BLACK_BOX, CONTENTION, OPERATING, TEMPLATE_FILTERS, binary};
use crate::test::{libtest, python};
use crate::tools::environment;
use crate::workspace::Workspace;

const SUITE: &str = "aws";
/// What the engines stand for.
const HOST: &str = "ministack";
/// Those at once: they wait for the engine more than they compute.
const ADAPTERS_THREADS: &str = "16";
const RUN_LIMIT: Duration = Duration::from_secs(1800);

/// Installs the tools that deploy and use a stack, and tests the templates' transform.
pub(crate) fn without_compiler(workspace: &Workspace, report: &Report) {
    report.check("aws tools", || SAM.programs().and_then(|_| python::install_deployed()));
    test_in_python(workspace, "transform of the templates", "transform.py", report);
}

/// Runs the AWS packages' own tests, which need no deployed stack.
pub(crate) fn test_without_stack(workspace: &Workspace, programs: &Programs, report: &Report) {
    // The adapters' tests wait for minutes until queue messages become visible again.
    thread::scope(|scope| {
        scope.spawn(|| test_packages(workspace, programs, report));
        test_adapters(workspace, programs, report);
    });
}

/// Tests the commands that deploy and operate a stack, contention, and that the emulator enforces Lambda's limits.
pub(crate) fn run_operations(workspace: &Workspace, programs: &Programs, report: &Report) {
    programs.run(workspace, report, Run::new("contention"), &binary(CONTENTION), |_| Ok(()));
    test_in_python(workspace, "limits of lambda", "limits.py", report);
    deploy::run_alone(workspace, report);
    test_operating(workspace, programs, report);
}

/// The tests that need no emulator.
fn test_packages(workspace: &Workspace, programs: &Programs, report: &Report) {
    let others = [ADAPTERS, CONTENTION, OPERATING, BLACK_BOX].map(binary).join(" | ");
    programs.run(workspace, report, Run::new("the AWS packages"), &format!("not ({others})"), |_| Ok(()));
    let run = Run { names: &TEMPLATE_FILTERS, ..Run::new("templates and manifests") };
    programs.run(workspace, report, run, &binary(BLACK_BOX), |_| Ok(()));
}

/// The adapters need engines and no network, and keep these busy: so they have their own.
fn test_adapters(workspace: &Workspace, programs: &Programs, report: &Report) {
    let local = Local::named(workspace, "aws-adapters");
    let endpoint = report.check("aws emulator", || local.up_empty(workspace));
    let run = Run { host: HOST, ..Run::new("aws adapters") };
    programs.run(workspace, report, run, &binary(ADAPTERS), |command| {
        command.args(["--test-threads", ADAPTERS_THREADS]);
        // What needs the engine skips itself without one.
        command.envs(endpoint.iter().map(|endpoint| ("SN17_AWS_ENDPOINT", endpoint)));
        Ok(())
    });
    if endpoint.is_some() {
        report.check("aws emulator, down", || local.down());
    }
}

/// Tests `sn17-aws` in a folder like the unpacked archive, against an engine that throttles it.
fn test_operating(workspace: &Workspace, programs: &Programs, report: &Report) {
    let local = Local::named(workspace, "aws-operating");
    let run = Run { host: HOST, ..Run::new("aws operating") };
    programs.run(workspace, report, run, &binary(OPERATING), |command| {
        let endpoint =
            local.start(workspace, &[("THROTTLE_BULK_CALLS", "true")], |engine| Ok(engine.endpoint()))?;
        let release = local.folder().join("release");
        let bin = build::emptied(release.join("bin"))?;
        for name in ["sn17", "sn17-aws"] {
            fs::copy(workspace.program(name), bin.join(name))?;
        }
        Checkout::dev(workspace).write_release(&release, Progress::hidden())?;
        for (name, value) in engine::variables(&endpoint) {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        command.env("SN17_RELEASE", release).args(["--test-threads", "3"]);
        Ok(())
    });
    report.check("aws operating, down", || local.down());
}

fn test_in_python(workspace: &Workspace, suite: &str, script: &str, report: &Report) {
    libtest::run(report, suite, HOST, RUN_LIMIT, || {
        let mut python = environment::command(&MINISTACK.programs()?.join("python"));
        python.arg(format!("tools/aws-emulator/tests/{script}")).env("PYTHONPATH", "tests/python");
        python.current_dir(&workspace.root);
        Ok(python)
    });
}

/// The deployment as tests: one that stands for every part that was created, and one for each other part.
pub(super) fn parts(outputs: &Outputs) -> Vec<Test> {
    let test = |name: &str, result, reason| Test {
        suite: SUITE.into(),
        host: HOST.into(),
        name: name.into(),
        result,
        reason,
        took: None,
    };
    let mut tests = vec![test("template.yaml", TestResult::Passed, None)];
    for part in outputs.not_created() {
        let result = match part.state {
            State::Created => TestResult::Passed,
            State::LeftOut => TestResult::Skipped,
            State::Failed => TestResult::Failed,
        };
        tests.push(test(&part.logical_id, result, part.reason.clone()));
    }
    tests
}
