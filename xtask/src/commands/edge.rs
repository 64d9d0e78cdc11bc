//! `cargo xtask edge`: its arguments, and who does what they ask for.

use anyhow::Context;
use clap::Subcommand;

use crate::aws::deployment::Outputs;
use crate::aws::local::Local;
use crate::edge::kind::{Edge, Profile};
use crate::edge::{build_all, chosen};
use crate::report::Report;
use crate::test;
use crate::test::build::Packages;
use crate::test::programs::Programs;
use crate::test::stacks::EntryPoint;
use crate::workspace::Workspace;

/// What to do with the edges; with all of them where none is named.
#[derive(Debug, Subcommand)]
pub(crate) enum Action {
    /// Builds them as they are shipped and prints their sizes beside the budgets.
    Build { edges: Vec<Edge> },
    /// Starts them over the running deployment; writes target/aws/worker.json and target/aws/spin.json.
    Up {
        edges: Vec<Edge>,
        /// Start the optimised builds, which take many minutes longer to compile.
        #[arg(long)]
        shipped: bool,
    },
    /// Ends them.
    Down { edges: Vec<Edge> },
    /// Tells whether they run, and where.
    Status { edges: Vec<Edge> },
    /// Starts them over the running deployment, runs the black-box suite and the Python miners against them, and ends
    /// them.
    Test { edges: Vec<Edge> },
}

/// Does it; whether everything is as it should be.
pub(crate) fn run(workspace: &Workspace, action: &Action) -> anyhow::Result<bool> {
    match action {
        Action::Build { edges } => {
            let mut is_well = true;
            for (edge, built, _) in build_all(workspace, edges, Profile::Shipped) {
                is_well &= match built.and_then(|build| build.check_size()) {
                    Ok(()) => true,
                    Err(error) => said(edge, &format!("{error:#}")),
                };
            }
            Ok(is_well)
        }
        Action::Up { edges, shipped } => {
            let (local, outputs) = deployment(workspace)?;
            let profile = if *shipped { Profile::Shipped } else { Profile::Dev };
            let mut is_well = true;
            for (edge, built, _) in build_all(workspace, edges, profile) {
                is_well &= match built {
                    Ok(build) => {
                        let outputs = build.up(workspace, &local, &outputs)?;
                        println!("{}", edge.advice(&local, &outputs));
                        true
                    }
                    Err(error) => said(edge, &format!("{error:#}")),
                };
            }
            Ok(is_well)
        }
        Action::Down { edges } => {
            let local = Local::new(workspace);
            for edge in chosen(edges) {
                let was_running = edge.down(&local)?;
                println!("{:<6} {}", edge.name(), if was_running { "ended" } else { "was not running" });
            }
            Ok(true)
        }
        Action::Status { edges } => {
            let local = Local::new(workspace);
            let mut all_run = true;
            for edge in chosen(edges) {
                let background = edge.background(&local);
                let Some(pid) = background.running()? else {
                    all_run = said(edge, "not running: `cargo xtask edge up` starts it");
                    continue;
                };
                let outputs = Outputs::read(&edge.outputs_file(&local))?;
                println!("{:<6} process {pid}, log {}", edge.name(), background.log().display());
                println!("{}", edge.advice(&local, &outputs));
            }
            Ok(all_run)
        }
        Action::Test { edges } => {
            let (local, outputs) = deployment(workspace)?;
            anyhow::ensure!(
                outputs.is_for_tests(),
                "the tests score by themselves: run `cargo xtask aws up --for-tests`"
            );
            let report = Report::default();
            let programs = Programs::build(workspace, Packages::Aws, &report);
            for build in test::edges::report_builds(build_all(workspace, edges, Profile::Shipped), &report) {
                let entry_point = EntryPoint { edge: Some(&build), report: report.clone() };
                entry_point.test_black_box(workspace, &local, &outputs, &programs);
            }
            report.close(workspace)
        }
    }
}

/// Says why an edge does not do; false, for the end.
fn said(edge: Edge, reason: &str) -> bool {
    println!("{:<6} {reason}", edge.name());
    false
}

/// The deployment that runs.
fn deployment(workspace: &Workspace) -> anyhow::Result<(Local, Outputs)> {
    let local = Local::new(workspace);
    let outputs = local.running()?.context("no deployment runs: `cargo xtask aws up` starts one")?;
    Ok((local, outputs))
}
