//! The jobs of CI. Each builds and installs what it needs, so that it can run on a machine of its own.

use std::thread;

use clap::ValueEnum;
use fs_err as fs;

use crate::report::Report;
use crate::test::build::{self, Packages, Programs};
use crate::test::{self, deployed, edges, guards, images, product};
use crate::workspace::Workspace;
use crate::{edge, lint, process};

const ALLOWED_SKIPS: &str = ".ci/allowed-skips";

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Job {
    /// The README's two commands, which must share one build.
    Product,
    /// As `cargo xtask lint`.
    Lint,
    /// Paid jobs, some seeds of the fault simulation, the released surface, and the web UI's types and smoke test.
    Guards,
    /// The functions and their adapters, on the emulator.
    Aws,
    /// Deploying, updating and operating a stack, contention and the AWS demo, on the emulator.
    AwsOperations,
    /// Whether the edges compile for WASM, without a warning of clippy.
    EdgesCompile,
    /// The edges as they are shipped, in their runtimes.
    Edges,
    /// The container images, built and run.
    Images,
    /// The tests that `cargo test` ignores: real models, Vulkan, crashes and damage.
    Long,
    /// Python miners, the page in a browser, others' clients and generators' servers.
    Clients,
    /// Simulations, fuzzing, the released surface, vectors in WASM, the tools and xtask.
    Tools,
    /// The commands of each reader's first page.
    Manual,
    /// Every job above.
    All,
}

/// What every change must pass.
pub(crate) const FOR_EVERY_CHANGE: [Job; 5] =
    [Job::Product, Job::Lint, Job::Guards, Job::Aws, Job::EdgesCompile];

/// What `cargo xtask test --hosts` runs.
pub(crate) const TESTS: [Job; 9] = [
    Job::Product,
    Job::Guards,
    Job::Aws,
    Job::AwsOperations,
    Job::Edges,
    Job::Images,
    Job::Long,
    Job::Clients,
    Job::Tools,
];

/// Runs the jobs, and fails for a skipped test unless its reason is allowed; whether nothing failed.
pub(crate) fn run(workspace: &Workspace, jobs: &[Job]) -> anyhow::Result<bool> {
    let report = Report::default();
    run_jobs(workspace, jobs, &report);
    let allowed = fs::read_to_string(workspace.root.join(ALLOWED_SKIPS))?;
    report.check(ALLOWED_SKIPS, || report.check_skips(&allowed));
    report.close(workspace)
}

/// A failure does not stop the jobs after it.
pub(crate) fn run_jobs(workspace: &Workspace, jobs: &[Job], report: &Report) {
    let has = |job| jobs.contains(&job) || jobs.contains(&Job::All);
    let build_if = |is_needed: bool, packages| {
        if is_needed { Programs::build(workspace, packages, report) } else { Programs::default() }
    };

    // Cargo builds one thing at a time in a folder. Downloads, and checks that need no build, run beside the first build.
    thread::scope(|scope| {
        if has(Job::Lint) {
            scope.spawn(|| lint::without_compiler(workspace, report));
        }
        // It has a folder of its own, and uses the processors while `cargo test` waits.
        if has(Job::EdgesCompile) {
            process::beside(scope, || lint::edges(workspace, report));
        }
        scope.spawn(|| {
            if has(Job::Guards) {
                guards::without_compiler(workspace, report);
            }
            if has(Job::Aws) {
                deployed::without_compiler(workspace, report);
            }
        });
        if has(Job::Product) {
            product::run(workspace, report);
        }
    });
    if has(Job::Clients) || has(Job::Manual) {
        report.check("build of sn17", || build::build_sn17(workspace));
    }
    let product = build_if(has(Job::Long) || has(Job::Guards), Packages::Product);
    let aws = thread::scope(|scope| {
        // These tests mostly wait. They end before the emulators start, which are slow when they share the processors.
        if has(Job::Guards) {
            scope.spawn(|| guards::end_to_end(workspace, &product, report));
        }
        let is_needed = [Job::Aws, Job::AwsOperations, Job::Edges, Job::Images].into_iter().any(has);
        let build = process::beside(scope, move || build_if(is_needed, Packages::Aws));
        build.join().expect("a build reports its errors")
    });
    let tools = build_if(has(Job::Tools), Packages::Tools);

    thread::scope(|scope| {
        // These only compute. They take what the tests leave of the processors, which mostly wait for other programs.
        process::beside(scope, || {
            // The job `tools` runs the same tests, with more seeds.
            if has(Job::Guards) && !has(Job::Tools) {
                guards::with_compiler(workspace, report);
            }
            if has(Job::Lint) {
                lint::with_compiler(workspace, report);
            }
        });
        // One emulator at a time: more would keep each other waiting for longer than a miner does.
        scope.spawn(|| {
            if has(Job::Aws) {
                deployed::run(workspace, &aws, report);
            }
            if has(Job::AwsOperations) {
                deployed::run_operations(workspace, &aws, report);
            }
            if has(Job::Edges) {
                edges::run(workspace, edge::build_all(workspace, &[]), &aws, report);
            }
            if has(Job::Images) {
                images::run(workspace, &aws, report);
            }
        });
        if has(Job::Clients) {
            test::test_clients(workspace, report);
        }
        if has(Job::Manual) {
            test::test_manual(workspace, report);
        }
        if has(Job::Long) {
            test::test_long(workspace, &product, report);
        }
        if has(Job::Tools) {
            test::test_tools(workspace, &tools, report);
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_workflow_runs_every_job_and_the_contributors_page_names_it() {
        let workflow = include_str!("../../.github/workflows/ci.yml");
        let page = include_str!("../../CONTRIBUTING.md");
        for job in Job::value_variants().iter().filter(|job| **job != Job::All) {
            let value = job.to_possible_value().unwrap();
            let name = value.get_name();
            assert!(workflow.contains(&format!("- {name}\n")), "{name} is not in the workflow");
            assert!(page.contains(&format!("| `{name}` |")), "{name} is not in CONTRIBUTING.md");
        }
    }
}
