//! Measurements against a baseline of the same run: `cargo xtask bench [NAME…]`.
//!
//! Machines differ and are shared, so what counts is the ratio to a baseline whose runs alternate with those of
//! the thing measured. A measurement is one file in `benches` and one line in its table.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command line talks to its user")]

mod bare;
mod benches;
mod competition;
mod connection;
mod contest;
mod growth;
mod inputs;
mod load;
mod machine;
mod miner;
mod native_edge;
mod network;
mod own_process;
mod processors;
mod scratch;
mod table;
mod verdict;

use std::fs;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;
use clap::{Parser, Subcommand};
use sn17_jobs::ChildArgs;

use crate::benches::BENCHMARKS;
use crate::contest::{Measured, Size};

/// That of `sn17`, so that the baselines have it too.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Fewest pairs of runs behind a figure.
const RUNS_MIN: u32 = 5;

#[derive(Debug, Parser)]
#[command(about = "Measurements against a baseline of the same run", args_conflicts_with_subcommands = true)]
struct Arguments {
    /// Where to write the figures as JSON.
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Pairs of runs behind each figure.
    #[arg(long, default_value_t = RUNS_MIN, value_parser = clap::value_parser!(u32).range(i64::from(RUNS_MIN)..))]
    runs: u32,
    /// Measure what the budgets speak of where that takes minutes.
    #[arg(long)]
    full: bool,
    /// Also fail for a missed budget in seconds, which depends on the machine.
    #[arg(long)]
    strict: bool,
    /// The measurements to make, by their names or what these begin with (`render`); all of them without a name.
    names: Vec<String>,
    #[command(subcommand)]
    part: Option<Part>,
}

/// What this program is in the processes that it starts itself.
#[derive(Debug, Subcommand)]
enum Part {
    /// Serve the baseline's handlers over a folder.
    #[command(hide = true)]
    Bare { folder: PathBuf },
    /// Serve the routes of an edge, as the environment says.
    #[command(hide = true)]
    NativeEdge,
    /// Score splats over standard input and output.
    #[command(hide = true, name = "worker")]
    Worker(ChildArgs),
}

fn main() -> anyhow::Result<ExitCode> {
    let arguments = Arguments::parse();
    if let Some(part) = &arguments.part {
        match part {
            Part::Bare { folder } => bare::serve(folder)?,
            Part::NativeEdge => native_edge::serve()?,
            Part::Worker(child) => sn17_jobs::run_child(child)?,
        }
        return Ok(ExitCode::SUCCESS);
    }
    let size = if arguments.full { Size::Full } else { Size::Quick };
    if arguments.names == [growth::NAME] {
        return growth::measure(size).map(|()| ExitCode::SUCCESS);
    }
    if arguments.names == [competition::NAME] {
        return competition::measure(size).map(|()| ExitCode::SUCCESS);
    }
    for name in &arguments.names {
        if !BENCHMARKS.iter().any(|benchmark| benchmark.names().any(|known| is_meant(known, name))) {
            let known: Vec<&str> = BENCHMARKS.iter().flat_map(contest::Benchmark::names).collect();
            anyhow::bail!(
                "there is no measurement `{name}`, only {}, and by themselves {} and {}",
                known.join(", "),
                growth::NAME,
                competition::NAME
            );
        }
    }
    let device = machine::describe();
    let mut measured: Vec<Measured> = Vec::new();
    let is_wanted =
        |known| arguments.names.is_empty() || arguments.names.iter().any(|name| is_meant(known, name));
    let wanted: Vec<_> = BENCHMARKS.iter().filter(|benchmark| benchmark.names().any(is_wanted)).collect();
    // A failure must not cost the figures of the others.
    let mut failed = Vec::new();
    for (number, benchmark) in (1..).zip(&wanted) {
        let name = benchmark.names().next().unwrap_or_default();
        eprintln!("[{number}/{}] {name} …", wanted.len());
        match contest::hold(benchmark, size, arguments.runs, &device) {
            Ok(figures) => measured.extend(figures),
            Err(error) if error.is::<contest::Missing>() => eprintln!("skipped: {error}"),
            Err(error) => {
                eprintln!("failed: {error:#}");
                failed.push(name);
            }
        }
    }
    print!("{}", table::render(&measured));
    if let Some(path) = arguments.report {
        if let Some(folder) = path.parent() {
            fs::create_dir_all(folder).with_context(|| format!("cannot make {}", folder.display()))?;
        }
        let text = serde_json::to_string_pretty(&measured)?;
        fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))?;
    }
    anyhow::ensure!(
        failed.is_empty(),
        "cannot measure {}; the causes are above the table",
        failed.join(", ")
    );
    if let Some(warning) = verdict::check(&measured, arguments.strict)? {
        eprintln!("warning: {warning}");
    }
    Ok(ExitCode::SUCCESS)
}

/// Whether somebody who says `name` means the measurement `known`: its whole name, or the first parts of it.
fn is_meant(known: &str, name: &str) -> bool {
    known.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_their_first_parts_are_understood() {
        for (name, expected) in [
            ("render.cpu.hamburger16", true),
            ("render.cpu", true),
            ("render", true),
            ("rend", false),
            ("cpu", false),
            ("render.cpu.hamburger16.more", false),
        ] {
            assert_eq!(is_meant("render.cpu.hamburger16", name), expected, "{name}");
        }
    }
}
