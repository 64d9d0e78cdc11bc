//! Compares policies over seasons of the competition.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command line talks to its user")]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

use anyhow::Context;
use clap::Parser;
use sn17_season::{Comparison, Size, plot, studio, table};

#[derive(Debug, Parser)]
#[command(about = "Seasons of the competition in virtual time")]
struct Arguments {
    /// Plays what is to be reported instead of what CI plays.
    #[arg(long)]
    full: bool,
    /// Writes season.json, season.svg, leaderboard.json and leaderboard.svg to this folder.
    #[arg(long, value_name = "DIR")]
    report: Option<PathBuf>,
    /// Plays so many seasons of a network on demand instead, in which a person chooses among the results.
    #[arg(long, value_name = "SEEDS", value_parser = clap::value_parser!(u64).range(1..), exclusive = true)]
    on_demand: Option<u64>,
    /// The share of miners whose quality changes once, in thousandths.
    #[arg(long, value_name = "SHARE", default_value_t = 0)]
    changing: u64,
}

fn main() -> anyhow::Result<ExitCode> {
    let arguments = Arguments::parse();
    if let Some(seeds) = arguments.on_demand {
        println!("{}", studio::report(seeds)?);
        return Ok(ExitCode::SUCCESS);
    }
    let start = Instant::now();
    let size = if arguments.full { Size::FULL } else { Size::CI };
    let size = Size { changing_per_mille: arguments.changing, ..size };
    let comparison = Comparison::play(size, |line| eprintln!("{line}"))?;
    print!("{}", table(&comparison));
    println!("{:?}, {:.1} s", comparison.tally, start.elapsed().as_secs_f64());
    if let Some(folder) = &arguments.report {
        write(folder, &comparison)?;
    }
    let faults = comparison.faults();
    for fault in &faults {
        eprintln!("error: {fault}");
    }
    Ok(if faults.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn write(folder: &Path, comparison: &Comparison) -> anyhow::Result<()> {
    fs::create_dir_all(folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let files = [
        ("season.json", serde_json::to_string_pretty(comparison)?),
        ("season.svg", plot::curves(comparison)),
        ("leaderboard.json", serde_json::to_string_pretty(&comparison.leaderboard)?),
        ("leaderboard.svg", plot::leaderboard(&comparison.leaderboard)),
    ];
    for (name, text) in files {
        let path = folder.join(name);
        fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))?;
        eprintln!("wrote {}", path.display());
    }
    Ok(())
}
