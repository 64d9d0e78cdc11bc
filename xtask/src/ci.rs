//! The jobs of CI. Each builds and installs what it needs, so that it can run on a machine of its own.

use std::thread;

use clap::ValueEnum;
use fs_err as fs;

use crate::report::Report;
use crate::test::build::{self, Packages, Programs};
use crate::test::{self, deployed, edges, images, product};
use crate::workspace::Workspace;
use crate::{edge, lint, process};

const ALLOWED_SKIPS: &str = ".ci/allowed-skips";

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Job {
    /// The README's two commands, which must share one build.
    Product,
    /// As `cargo xtask lint`.
    Lint,
    /// The functions, their adapters and `sn17-aws`, on the emulator.
    Aws,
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
pub(crate) const FOR_EVERY_CHANGE: [Job; 4] = [Job::Product, Job::Lint, Job::Aws, Job::EdgesCompile];

/// What `cargo xtask test --hosts` runs.
pub(crate) const TESTS: [Job; 7] =
    [Job::Product, Job::Aws, Job::Edges, Job::Images, Job::Long, Job::Clients, Job::Tools];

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

    // Cargo builds one thing at a time in a folder, so all that the tests need is built before they start.
    thread::scope(|scope| {
        if has(Job::Lint) {
            process::beside(scope, || lint::without_compiler(workspace, report));
        }
        if has(Job::Product) {
            product::run(workspace, report);
        }
    });
    if has(Job::Clients) || has(Job::Manual) {
        report.check("build of sn17", || build::build_sn17(workspace));
    }
    let product = build_if(has(Job::Long), Packages::Product);
    let tools = build_if(has(Job::Tools), Packages::Tools);
    let aws = build_if(has(Job::Aws) || has(Job::Edges) || has(Job::Images), Packages::Aws);

    thread::scope(|scope| {
        // These only compute. They take what the tests leave of the processors, which mostly wait for other programs.
        process::beside(scope, || {
            if has(Job::Lint) {
                lint::with_compiler(workspace, report);
            }
            if has(Job::EdgesCompile) {
                lint::edges(workspace, report);
            }
        });
        // One deployment's tests at a time: more would keep each other waiting for longer than a miner does.
        scope.spawn(|| {
            if has(Job::Aws) {
                deployed::run(workspace, &aws, report);
            }
            if has(Job::Edges) {
                edges::run(workspace, edge::build_all(workspace, &[]), &aws, report);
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
        if has(Job::Images) {
            images::run(workspace, &aws, report);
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
