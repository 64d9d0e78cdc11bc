//! The order of the jobs' steps.
//!
//! Cargo builds one thing at a time in a folder, and most tests wait for other programs. So builds and lints run at a low
//! priority beside the tests.

use std::thread::{self, ScopedJoinHandle};

use clap::ValueEnum as _;

use super::job::Job;
use crate::edge::kind::{Edge, Profile};
use crate::edge::{self, Build};
use crate::report::Report;
use crate::test::build::{self, Packages};
use crate::test::programs::Programs;
use crate::test::stacks::{self, EntryPoint};
use crate::test::{self, archive, deployed, edges, guards, images, product, readme, zips};
use crate::workspace::Workspace;
use crate::{book, lint, process};

/// The jobs that deploy the unoptimised functions.
const AWS_JOBS: [Job; 7] =
    [Job::Aws, Job::AwsOperations, Job::Edges, Job::Worker, Job::Spin, Job::Images, Job::ImagesShipped];

#[derive(Clone, Copy)]
struct Schedule<'a> {
    workspace: &'a Workspace,
    jobs: &'a [Job],
    report: &'a Report,
}

/// A failure does not stop the later steps.
pub(crate) fn run(workspace: &Workspace, jobs: &[Job], report: &Report) {
    let schedule = Schedule { workspace, jobs, report };
    thread::scope(|scope| {
        // The edges have their own build folder, so they can use the processors whenever the other steps wait.
        // At a low priority, the optimised builds could reach their time limit.
        let build_edges = || schedule.build_edges();
        let edge_builds = if schedule.has(Job::Edges) {
            scope.spawn(build_edges)
        } else {
            process::beside(scope, build_edges)
        };
        schedule.test_product_and_install_tools();
        let product = schedule.build(&[Job::Guards, Job::Long], Packages::Product);
        let aws = schedule.test_guards_and_build_aws(&product);
        let tools = schedule.build(&[Job::Tools], Packages::Tools);

        process::beside(scope, || schedule.compile_checks());
        process::beside(scope, || schedule.lint_edges());
        scope.spawn(move || schedule.test_on_emulators(&aws, edge_builds));
        schedule.step(Job::Clients, test::test_clients);
        schedule.step(Job::Manual, test::test_manual);
        schedule.step(Job::Manual, build_whole_book);
        schedule.step_with(Job::Long, &product, test::test_long);
        schedule.step_with(Job::Tools, &tools, test::test_tools);
    });
    schedule.step(Job::Zips, zips::run);
    schedule.step(Job::Archive, archive::run);
}

fn build_whole_book(workspace: &Workspace, report: &Report) {
    report.check("book with options", || book::build(workspace, book::Options::Generate));
}

const fn dev_job(edge: Edge) -> Job {
    match edge {
        Edge::Worker => Job::Worker,
        Edge::Spin => Job::Spin,
    }
}

impl Schedule<'_> {
    fn test_product_and_install_tools(self) {
        thread::scope(|scope| {
            scope.spawn(|| self.step(Job::Lint, lint::without_compiler));
            scope.spawn(|| {
                self.step(Job::Guards, guards::without_compiler);
                self.step(Job::Aws, deployed::without_compiler);
            });
            self.step(Job::Product, product::run);
        });
        if let Some(report) = self.report_of(&[Job::Clients, Job::Manual]) {
            report.check("build of sn17", || build::build_sn17(self.workspace));
        }
    }

    /// The guards end before the emulators start, which are slow when they share the processors.
    fn test_guards_and_build_aws(self, product: &Programs) -> Programs {
        let lists = self.build(&[Job::Guards], Packages::Lists);
        thread::scope(|scope| {
            let aws = process::beside(scope, || self.build(&AWS_JOBS, Packages::Aws));
            self.step_with(Job::Guards, product, guards::end_to_end);
            self.step_with(Job::Guards, &lists, guards::play_list_histories);
            aws.join().expect("a build reports its errors")
        })
    }

    fn build_edges(self) -> Vec<Build> {
        if let Some(report) = self.report_of(&[Job::Edges]) {
            return edges::report_builds(edge::build_all(self.workspace, &[], Profile::Shipped), &report);
        }
        Edge::value_variants().iter().filter_map(|edge| self.build_dev_edge(*edge)).collect()
    }

    fn build_dev_edge(self, edge: Edge) -> Option<Build> {
        let report = self.report_of(&[dev_job(edge)])?;
        let build = report
            .check(&format!("edge {}, build", edge.name()), || edge.build(self.workspace, Profile::Dev))?;
        lint::built_edge(self.workspace, edge, &report);
        Some(build)
    }

    /// Lints the edges that [`Self::build_dev_edge`] does not.
    fn lint_edges(self) {
        let Some(report) = self.report_of(&[Job::EdgesCompile]) else { return };
        for edge in Edge::value_variants() {
            if self.has(Job::Edges) || !self.has(dev_job(*edge)) {
                lint::edge(self.workspace, *edge, &report);
            }
        }
    }

    fn compile_checks(self) {
        if let Some(report) = self.report_of(&[Job::Guards, Job::Tools]) {
            guards::test_interfaces(self.workspace, &report);
        }
        // The job `tools` runs the same simulations, the faults with more seeds.
        if !self.has(Job::Tools) {
            self.step(Job::Guards, guards::simulate);
        }
        self.step(Job::Lint, lint::with_compiler);
    }

    /// One emulator runs at a time: more would keep each other waiting for longer than a miner waits.
    fn test_on_emulators(self, programs: &Programs, edge_builds: ScopedJoinHandle<'_, Vec<Build>>) {
        self.step_with(Job::Aws, programs, deployed::test_without_stack);
        self.step_with(Job::AwsOperations, programs, deployed::run_operations);

        let edges = edge_builds.join().expect("a build reports its errors");
        stacks::test_competition(self.workspace, &self.entry_points(Job::Aws, &edges), programs);
        stacks::test_on_demand(self.workspace, &self.entry_points(Job::Aws, &edges), programs);
        stacks::test_demo(self.workspace, &self.entry_points(Job::AwsOperations, &edges));
        self.step(Job::AwsOperations, readme::run_first_deployment);
        stacks::test_overload(self.workspace, &self.slow_entry_points(&edges), programs);
        stacks::test_bedrock(self.workspace, &self.slow_entry_points(&edges), programs);
        if let Some(report) = self.report_of(&[Job::Edges]) {
            edges::test_in_browser(self.workspace, &edges, &report);
        }

        self.step_with(Job::Images, programs, images::run);
        self.step_with(Job::ImagesShipped, programs, images::run_shipped);
    }

    /// Lambda, if `lambda_job` is selected, and then the edges.
    fn entry_points(self, lambda_job: Job, edges: &[Build]) -> Vec<EntryPoint<'_>> {
        let mut entry_points = Vec::new();
        if let Some(report) = self.report_of(&[lambda_job]) {
            entry_points.push(EntryPoint { edge: None, report });
        }
        for build in edges {
            // `edges` comes first, because that job runs the same tests and more.
            if let Some(report) = self.report_of(&[Job::Edges, dev_job(build.edge)]) {
                entry_points.push(EntryPoint { edge: Some(build), report });
            }
        }
        entry_points
    }

    /// For the tests that wait for the minute's schedules. Omits the job `worker`, which runs for every change and has no minutes to spare.
    fn slow_entry_points(self, edges: &[Build]) -> Vec<EntryPoint<'_>> {
        let mut entry_points = self.entry_points(Job::AwsOperations, edges);
        if !self.has(Job::Edges) {
            entry_points.retain(|entry_point| {
                entry_point.edge.is_none_or(|build| dev_job(build.edge) != Job::Worker)
            });
        }
        entry_points
    }

    fn has(self, job: Job) -> bool {
        job.is_selected_by(self.jobs)
    }

    /// The report for a step that these jobs share. The step counts towards the first job that is selected.
    fn report_of(self, jobs: &[Job]) -> Option<Report> {
        let job = jobs.iter().copied().find(|job| self.has(*job))?;
        let report = self.report.for_job(job.name());
        Some(if job.is_release_only() { report.without_skips() } else { report })
    }

    fn step(self, job: Job, step: fn(&Workspace, &Report)) {
        if let Some(report) = self.report_of(&[job]) {
            step(self.workspace, &report);
        }
    }

    fn step_with(self, job: Job, programs: &Programs, step: fn(&Workspace, &Programs, &Report)) {
        if let Some(report) = self.report_of(&[job]) {
            step(self.workspace, programs, &report);
        }
    }

    fn build(self, needed_by: &[Job], packages: Packages<'_>) -> Programs {
        match self.report_of(needed_by) {
            Some(report) => Programs::build(self.workspace, packages, &report),
            None => Programs::default(),
        }
    }
}
