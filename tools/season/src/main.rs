//! Plays the tournament, and prints its tables.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command line talks to its user")]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

use anyhow::Context;
use clap::Parser;
use sn17_season::{Part, Report, Size, Tournament, studio};

/// With the system's allocator, a fifth of a season's time is allocation.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[derive(Debug, Parser)]
#[command(about = "Seasons of the competition in virtual time")]
struct Arguments {
    /// Plays the whole tournament instead of the short one of CI.
    #[arg(long)]
    full: bool,
    /// Plays only this part of the whole tournament.
    #[arg(long, requires = "full")]
    part: Option<Part>,
    /// Plays this many seeds instead of five. Some trials play a multiple or a part of this number.
    #[arg(long, requires = "full", value_parser = clap::value_parser!(u64).range(1..))]
    seeds: Option<u64>,
    /// Also writes the tables to season.md in this folder.
    #[arg(long, value_name = "DIR")]
    report: Option<PathBuf>,
    /// Plays so many seasons of a network on demand instead, in which a person chooses among the results.
    #[arg(long, value_name = "SEEDS", value_parser = clap::value_parser!(u64).range(1..), exclusive = true)]
    on_demand: Option<u64>,
}

fn main() -> anyhow::Result<ExitCode> {
    let arguments = Arguments::parse();
    if let Some(seeds) = arguments.on_demand {
        println!("{}", studio::report(seeds)?);
        return Ok(ExitCode::SUCCESS);
    }
    let start = Instant::now();
    let (size, parts) = if arguments.full {
        let size = Size { seeds: arguments.seeds.unwrap_or(Size::FULL.seeds), ..Size::FULL };
        (size, arguments.part.map_or(Part::FULL.to_vec(), |part| vec![part]))
    } else {
        (Size::SHORT, vec![Part::Short])
    };
    let report = Report::of(&Tournament::play(size, &parts, |line| eprintln!("{line}"))?);
    print!("{report}");
    eprintln!("played in {:.0} s", start.elapsed().as_secs_f64());
    if let Some(folder) = &arguments.report {
        write(folder, &report)?;
    }
    let misses = report.misses();
    for miss in &misses {
        eprintln!("error: {miss}");
    }
    Ok(if misses.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn write(folder: &Path, report: &Report) -> anyhow::Result<()> {
    fs::create_dir_all(folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let path = folder.join("season.md");
    fs::write(&path, report.to_string()).with_context(|| format!("cannot write {}", path.display()))?;
    eprintln!("wrote {}", path.display());
    Ok(())
}
