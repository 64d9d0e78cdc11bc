//! Developer commands of the workspace: `cargo xtask COMMAND`.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command line talks to its user")]

mod aws;
mod aws_demo;
mod book;
mod ci;
mod commands;
mod dist;
mod edge;
mod fuzz;
mod hand_over;
mod lint;
mod manual;
mod markdown;
mod pictures;
mod report;
mod test;
mod tools;
mod workspace;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use sn17_deploy::installer::process;

use crate::ci::job::{self, Job};
use crate::report::Report;
use crate::workspace::Workspace;

#[derive(Debug, Parser)]
#[command(name = "cargo xtask", about = "Developer commands of the workspace")]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Runs `cargo test`, or the tests that it leaves out; ends with a line `N passed, N failed, N skipped`.
    ///
    /// Writes target/report/tests.json.
    Test {
        /// Also test AWS, the edges, WASM, the page, others' clients, the real models and the tools.
        #[arg(long, conflicts_with = "names")]
        hosts: bool,
        /// Run all of --hosts, in its full size; `SN17_FULL=1` does the same.
        #[arg(long)]
        full: bool,
        /// Test these alone: packages by the names of their folders, `serve`, `miners`, `page`, `clients`,
        /// `generators`, `hosts`, `overload`, `images` or `readme`.
        names: Vec<String>,
    },
    /// Runs the formatter, the dependency rule, clippy, and the checks of the manual, templates, licences and advisories.
    Lint,
    /// Runs jobs of CI, as `.ci/run` does.
    Ci {
        /// Without one, those that every change must pass: product, lint, guards, aws, worker and edges-compile.
        jobs: Vec<Job>,
    },
    /// Measures in a release build; prints a table and writes target/report/bench.json.
    Bench {
        /// Measure what the budgets speak of where that takes minutes.
        #[arg(long)]
        full: bool,
        /// Also fail for a missed budget in seconds, which depends on the machine.
        #[arg(long)]
        strict: bool,
        /// The measurements to make, by their names or what these begin with (`render`); all of them without a name.
        names: Vec<String>,
    },
    /// Searches for inputs that break a parser, guided by coverage; keeps what it finds in target/fuzz.
    Fuzz {
        /// How long to search with each target, in seconds.
        #[arg(long, default_value_t = 60)]
        secs: u64,
        /// Folders of tests/fuzz/corpus; all of them without a name.
        names: Vec<String>,
    },
    /// Plays the tournament in virtual time: what each strategy of a miner earns.
    ///
    /// Prints its tables, writes them to target/report/season.md, and fails if today's rules miss a target.
    Season {
        /// Play every strategy among 256 miners, with five seeds; takes some minutes.
        #[arg(long)]
        full: bool,
    },
    /// Measures how well models tell good splats from bad ones, or trains the layer that rates their quality.
    ///
    /// `cargo xtask quality --help` says how; it runs in a release build.
    Quality {
        /// `measure`, `generated` or `train` with a folder of splats, `duels`, or `tricks`.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true, required = true)]
        arguments: Vec<String>,
    },
    /// Builds the manual and the generated reference as a book with search, in target/book/html, and checks its links.
    Book {
        /// Show it in a browser.
        #[arg(long)]
        open: bool,
    },
    /// Makes the README's pictures in docs/pictures again, from the demo.
    Pictures {
        /// An `sn17` that is already built; without it, the demo's is built.
        #[arg(long, value_name = "PATH")]
        program: Option<PathBuf>,
    },
    /// Writes a ready archive of the programs, with all that they need, and its checksum to target/dist.
    Dist {
        #[command(flatten)]
        args: dist::DistArgs,
        /// Then test the archive, as the CI job `archive` does.
        #[arg(long)]
        test: bool,
    },
    /// Deploys the network to an AWS account, or to an emulator on this machine.
    Aws {
        #[command(subcommand)]
        action: commands::aws::Action,
    },
    /// The edges, built as they are shipped and run over the network of `aws up`.
    Edge {
        #[command(subcommand)]
        action: commands::edge::Action,
    },
    /// Checks which package may depend on which, that the manifests follow the workspace, and that no dependency is
    /// unused.
    CheckDeps,
    /// Writes small ONNX models with the real input and output contract.
    Models {
        /// The folder to write to, which is made if need be.
        #[arg(long, value_name = "DIR")]
        synthetic: PathBuf,
    },
    /// Writes sample splats of our own making.
    Fixtures {
        /// The folder to write to, which is made if need be.
        folder: PathBuf,
    },
}

fn main() -> ExitCode {
    match run(Arguments::parse().command) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Whether everything is as it should be.
fn run(command: Command) -> anyhow::Result<bool> {
    let workspace = Workspace::load(matches!(command, Command::Test { full: true, .. }))?;
    match command {
        Command::Test { hosts: false, names, .. } if !names.is_empty() => test::test_only(&workspace, &names),
        Command::Test { hosts: false, .. } if !workspace.is_full => test::test_product(&workspace),
        Command::Test { .. } => {
            ci::interruption::stop_emulators_on_signal()?;
            let report = Report::default();
            let jobs = Vec::from_iter(job::TESTS.into_iter().chain(workspace.is_full.then_some(Job::Zips)));
            ci::schedule::run(&workspace, &jobs, &report);
            report.close(&workspace)
        }
        Command::Lint => {
            let report = Report::default();
            lint::run(&workspace, &report);
            report.close(&workspace)
        }
        Command::Ci { jobs } => ci::run(&workspace, &jobs),
        Command::Bench { full, strict, names } => hand_over::bench(&workspace, full, strict, &names),
        Command::Fuzz { secs, names } => fuzz::run(&workspace, secs, &names),
        Command::Season { full } => hand_over::season(&workspace, full),
        Command::Quality { arguments } => hand_over::quality(&workspace, &arguments),
        Command::Book { open } => book::run(&workspace, open).map(|()| true),
        Command::Pictures { program } => pictures::run(&workspace, program.as_deref()).map(|()| true),
        Command::Dist { args, test: false } => dist::write(&workspace, &args).map(|_| true),
        Command::Dist { args, test: true } => {
            ci::interruption::stop_emulators_on_signal()?;
            let report = Report::default().without_skips();
            test::archive::test(&workspace, &dist::write(&workspace, &args)?, &report);
            report.close(&workspace)
        }
        Command::Aws { action } => commands::aws::run(&workspace, &action),
        Command::Edge { action } => commands::edge::run(&workspace, &action),
        Command::CheckDeps => {
            let report = Report::default();
            lint::check_dependencies(&workspace, &report);
            Ok(report.has_no_failure())
        }
        Command::Models { synthetic } => hand_over::golden(&workspace, "models", &synthetic),
        Command::Fixtures { folder } => hand_over::golden(&workspace, "splats", &folder),
    }
}
