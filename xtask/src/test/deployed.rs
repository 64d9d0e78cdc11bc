//! The stage of the tests that runs against deployed networks.

use std::sync::mpsc::{self, Sender};
use std::thread;
use std::time::{Duration, Instant};

use fs_err as fs;
use sn17_aws_emulator::engine;
use sn17_aws_emulator::engine::MINISTACK;
use sn17_deploy::progress::Progress;

use super::images::Images;
use super::{deploy, edges, on_demand};
use crate::aws::build;
use crate::aws::checkout::Checkout;
use crate::aws::deployment::{Outputs, State};
use crate::aws::local::Local;
use crate::aws_demo;
use crate::edge::{Build, Built};
use crate::report::{Report, Test, TestResult};
use crate::test::build::Programs;
use crate::test::suites::{ADAPTERS, BLACK_BOX, Host, OPERATING};
use crate::test::{black_box, libtest};
use crate::tools::environment;
use crate::workspace::Workspace;
use crate::{edge, process};

const SUITE: &str = "aws";
/// What the engines stand for.
const HOST: &str = "ministack";
/// Those at once: they wait for the engine more than they compute.
const ADAPTERS_THREADS: &str = "16";
/// The longest that SQS waits for a message: for so long the engine may still give one to a worker that has ended.
const LONG_POLL_MAX: Duration = Duration::from_secs(20);
const RUN_LIMIT: Duration = Duration::from_secs(1800);

/// Builds the edges and tests the network on every host that is deployed, beside nothing else.
pub(crate) fn run_alone(workspace: &Workspace, programs: &Programs, report: &Report) {
    run(workspace, programs, edge::build_all(workspace, &[]), || (), report);
}

/// Builds the container images and runs them beside a deployment of their own.
pub(crate) fn images_alone(workspace: &Workspace, programs: &Programs, report: &Report) {
    let Some(images) = Images::build(workspace, report) else { return };
    let local = Local::named(workspace, "aws-images");
    if report.check("aws", || local.up(workspace)).is_some() {
        images.test(workspace, &local.outputs_file(), programs, report);
        report.check("aws down", || local.down());
    }
}

/// Tests the network on every host that is deployed: one edge after the other, and beside them, once `wait` has
/// returned, the functions and the adapters, which all of them use. The demo follows on each host.
///
/// The functions and the edges have a deployment each, so that their tests, which mostly wait, can go on side by side. All
/// three at once would keep each other waiting for longer than a miner does.
pub(crate) fn run(
    workspace: &Workspace,
    programs: &Programs,
    edges: impl IntoIterator<Item = Built> + Send,
    wait: impl FnOnce(),
    report: &Report,
) {
    // Waits for both: what is deployed is there when they are ready.
    programs.suite(BLACK_BOX);
    programs.suite(ADAPTERS);
    let (to_demo, tested) = mpsc::channel();
    thread::scope(|scope| {
        let images = process::beside(scope, || Images::build(workspace, report));
        scope.spawn(move || test_edges(workspace, programs, edges, &to_demo, report));
        wait();
        scope.spawn(|| {
            test_adapters(workspace, programs, report);
            test_in_python(workspace, "transform of the templates", "transform.py", report);
            // The other tests rely on the engine holding functions to these.
            test_in_python(workspace, "limits of lambda", "limits.py", report);
            deploy::new_account(workspace, report);
            test_operating(workspace, programs, report);
        });
        test_functions(workspace, programs, || images.join().expect("it reports its errors"), report);
        aws_demo::test(workspace, None, report);
        let edges: Vec<Build> =
            tested.into_iter().inspect(|edge| aws_demo::test(workspace, Some(edge), report)).collect();
        on_demand::test(workspace, &edges, report);
        aws_demo::test_shipped(workspace, report);
    });
}

/// The container images run when the other tests' workers have ended; `images` waits for their build.
fn test_functions(
    workspace: &Workspace,
    programs: &Programs,
    images: impl FnOnce() -> Option<Images>,
    report: &Report,
) {
    let local = Local::new(workspace);
    let Some(outputs) = report.check("aws", || local.up(workspace)) else { return };
    report.suite("aws deployment", || Ok(parts(&outputs)));
    black_box::run_deployed(workspace, Host::Lambda, &local.outputs_file(), programs, report);
    let ended = Instant::now();
    if let Some(images) = images() {
        thread::sleep(LONG_POLL_MAX.saturating_sub(ended.elapsed()));
        images.test(workspace, &local.outputs_file(), programs, report);
    }
    deploy::update(workspace, &outputs, report);
    report.check("aws down", || local.down());
}

/// The adapters need engines and no network, and keep these busy: so they have their own.
fn test_adapters(workspace: &Workspace, programs: &Programs, report: &Report) {
    let local = Local::named(workspace, "aws-adapters");
    let endpoint = report.check("aws emulator", || local.up_empty(workspace));
    if let Some(program) = programs.suite(ADAPTERS) {
        let mut command = program.command(workspace);
        command.env("RUST_TEST_THREADS", ADAPTERS_THREADS);
        // What needs the engine skips itself without one.
        command.envs(endpoint.iter().map(|endpoint| ("SN17_AWS_ENDPOINT", endpoint)));
        libtest::run(report, &program.suite, HOST, RUN_LIMIT, || Ok(command));
    }
    if endpoint.is_some() {
        report.check("aws emulator, down", || local.down());
    }
}

/// Tests `sn17-aws` in a folder like the unpacked archive, against an engine that throttles it.
fn test_operating(workspace: &Workspace, programs: &Programs, report: &Report) {
    let Some(program) = programs.suite(OPERATING) else { return };
    let local = Local::named(workspace, "aws-operating");
    libtest::run(report, &program.suite, HOST, RUN_LIMIT, || {
        let endpoint =
            local.start(workspace, &[("THROTTLE_BULK_CALLS", "true")], |engine| Ok(engine.endpoint()))?;
        let release = local.folder().join("release");
        let bin = build::emptied(release.join("bin"))?;
        for name in ["sn17", "sn17-aws"] {
            fs::copy(workspace.program(name), bin.join(name))?;
        }
        Checkout::dev(workspace).write_release(&release, Progress::hidden())?;
        let mut command = program.command(workspace);
        for (name, value) in engine::variables(&endpoint) {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        command.env("SN17_RELEASE", release).env("RUST_TEST_THREADS", "3");
        Ok(command)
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

/// Tests one edge after the other, as soon as each is built, over one deployment.
fn test_edges(
    workspace: &Workspace,
    programs: &Programs,
    edges: impl IntoIterator<Item = Built>,
    to_demo: &Sender<Build>,
    report: &Report,
) {
    // It runs beside the browser and the tests of `sn17 serve`.
    let local = Local::named(workspace, "aws-edges").with_own_session();
    let mut deployed = None;
    let mut last_end: Option<Instant> = None;
    for build in edges.into_iter().filter_map(|built| edges::judge(built, report)) {
        let deploy = || report.check("aws for the edges, deployment", || local.up(workspace));
        let Some(outputs) = deployed.get_or_insert_with(deploy) else { continue };
        if let Some(end) = last_end {
            thread::sleep(LONG_POLL_MAX.saturating_sub(end.elapsed()));
        }
        edges::test(workspace, &local, outputs, &build, programs, report);
        last_end = Some(Instant::now());
        // Only now, since two Workers would share their files. An error means that the demo has reported a failure.
        let _ = to_demo.send(build);
    }
    if deployed.flatten().is_some() {
        report.check("aws for the edges, down", || local.down());
    }
}

/// The deployment as tests: one that stands for every part that was created, and one for each other part.
fn parts(outputs: &Outputs) -> Vec<Test> {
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
