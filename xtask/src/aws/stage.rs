//! The stage of the tests that runs against deployed networks.

use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::{Duration, Instant};

use super::Local;
use super::deployment::{self, Outputs, State};
use crate::edge::{self, Built};
use crate::process;
use crate::report::{Outcome, Report, Test, TestResult};
use crate::test::house;
use crate::test::libtest;
use crate::test::programs as test_programs;
use crate::test::programs::{ADAPTERS, Host, Program};
use crate::test::python;
use crate::workspace::Workspace;

/// The suite's name in the report.
const SUITE: &str = "aws";
/// What the engines stand for.
const HOST: &str = "ministack";
/// Those at once: they wait for the engine more than they compute.
const ADAPTERS_THREADS: &str = "16";
/// The longest that SQS waits for a message: for so long the engine may still give one to a worker that has ended.
const LONG_POLL_MAX: Duration = Duration::from_secs(20);
/// Bound on one test program.
const RUN_LIMIT: Duration = Duration::from_secs(1800);

/// Builds the edges and tests the network on every host that is deployed, beside nothing else.
pub(crate) fn run_alone(
    workspace: &Workspace,
    programs: &[Program],
    report: &mut Report,
) -> anyhow::Result<()> {
    let (_, at_once) = mpsc::channel();
    run(workspace, programs, edge::build_all(workspace, &[]), &at_once, report)
}

/// Tests the network on every host that is deployed: one edge after the other, and beside them, once the sender of `after`
/// is gone, the functions and the adapters, which all of them use.
///
/// The functions and the edges have a deployment each, so that their tests, which mostly wait, can go on side by side. All
/// three at once would keep each other waiting for longer than a miner does.
pub(crate) fn run(
    workspace: &Workspace,
    programs: &[Program],
    edges: impl IntoIterator<Item = Built> + Send,
    after: &Receiver<()>,
    report: &mut Report,
) -> anyhow::Result<()> {
    deployment::provide_functions(workspace)?;
    thread::scope(|scope| {
        let edges = scope.spawn(move || {
            let mut report = Report::default();
            test_edges(workspace, programs, edges, &mut report).map(|()| report)
        });
        // Nothing is ever sent.
        let _ = after.recv();
        let adapters = scope.spawn(move || {
            let mut report = Report::default();
            test_adapters(workspace, programs, &mut report).map(|()| report)
        });
        test_functions(workspace, programs, report)?;
        for host in [edges, adapters] {
            report.append(host.join().expect("it returns its errors")?);
        }
        Ok(())
    })
}

fn test_functions(workspace: &Workspace, programs: &[Program], report: &mut Report) -> anyhow::Result<()> {
    let local = Local::new(workspace)?;
    let start = Instant::now();
    let outputs = match local.up(workspace) {
        Ok(Ok(outputs)) => outputs,
        Ok(Err(reason)) => {
            report.house("aws", Outcome::Skipped(reason), start.elapsed());
            return Ok(());
        }
        Err(error) => {
            report.house("aws", Outcome::Failed(format!("{error:#}")), start.elapsed());
            return Ok(());
        }
    };
    report.suite("aws deployment", parts(&outputs), start.elapsed());
    // The miners come first: the worker of the other tests ends without a word, and the engine may give its messages away.
    let outputs_file = local.outputs_file();
    let tested = python::run_deployed(workspace, &outputs_file, report)
        .and_then(|()| test_programs::run_deployed(workspace, Host::Lambda, &outputs_file, programs, report));
    house(report, "aws down", || local.down().map(|_| Outcome::Passed));
    tested
}

/// The adapters need engines and no network, and keep these busy: so they have their own.
fn test_adapters(workspace: &Workspace, programs: &[Program], report: &mut Report) -> anyhow::Result<()> {
    let local = Local::named(workspace, "aws-adapters")?;
    let endpoint = match local.up_empty(workspace)? {
        Ok(endpoint) => Some(endpoint),
        Err(reason) => {
            report.house("aws engines", Outcome::Skipped(reason), Duration::ZERO);
            None
        }
    };
    for program in programs.iter().filter(|program| program.suite == ADAPTERS) {
        let start = Instant::now();
        let mut command = program.command(workspace);
        command.env("RUST_TEST_THREADS", ADAPTERS_THREADS);
        // What needs the engine skips itself without one.
        command.envs(endpoint.iter().map(|endpoint| ("SN17_AWS_ENDPOINT", endpoint)));
        let finished = process::run(&mut command, RUN_LIMIT)?;
        let tests = libtest::read(&program.suite, HOST, &finished);
        report.suite(&format!("{}, {HOST}", program.suite), tests, start.elapsed());
    }
    local.down().map(drop)
}

/// Tests one edge after the other, as soon as each is built, over one deployment.
fn test_edges(
    workspace: &Workspace,
    programs: &[Program],
    edges: impl IntoIterator<Item = Built>,
    report: &mut Report,
) -> anyhow::Result<()> {
    let local = Local::named(workspace, "aws-edges")?;
    let mut deployed = None;
    let mut last_end: Option<Instant> = None;
    let tested = edges.into_iter().try_for_each(|built| {
        let Some(build) = edge::judge_stage(built, report) else { return Ok(()) };
        let deployed = deployed.get_or_insert_with(|| deploy_for_edges(workspace, &local, report));
        let Some(outputs) = deployed else { return Ok(()) };
        if let Some(end) = last_end {
            thread::sleep(LONG_POLL_MAX.saturating_sub(end.elapsed()));
        }
        let tested = edge::test_stage(workspace, &local, outputs, &build, programs, report);
        last_end = Some(Instant::now());
        tested
    });
    if deployed.flatten().is_some() {
        house(report, "aws for the edges, down", || local.down().map(|_| Outcome::Passed));
    }
    tested
}

/// A deployment for the edges, if one can be made.
fn deploy_for_edges(workspace: &Workspace, local: &Local, report: &mut Report) -> Option<Outputs> {
    let mut deployed = None;
    house(report, "aws for the edges, deployment", || {
        Ok(match local.up(workspace)? {
            Ok(outputs) => {
                deployed = Some(outputs);
                Outcome::Passed
            }
            Err(reason) => Outcome::Skipped(reason),
        })
    });
    deployed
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
