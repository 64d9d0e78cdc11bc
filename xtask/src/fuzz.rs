//! `cargo xtask fuzz`: libFuzzer on the targets of `tests/fuzz`, one after the other.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use fs_err as fs;

use crate::process;
use crate::workspace::Workspace;

/// An input that takes longer, or makes the process larger, is a fault (IN-1).
const LIMITS: [&str; 3] = ["-timeout=20", "-rss_limit_mb=1024", "-max_len=16384"];
/// Time for reading the corpus, and for a machine that is busy.
const MARGIN: Duration = Duration::from_secs(600);

/// Fuzzes each of the named targets, or of all, for `secs`. Returns whether nothing was found.
pub(crate) fn run(workspace: &Workspace, secs: u64, names: &[String]) -> anyhow::Result<bool> {
    let folder = workspace.root.join("tests/fuzz");
    let mut targets = Vec::new();
    for entry in fs::read_dir(folder.join("corpus"))? {
        targets.push(entry?.file_name().to_string_lossy().into_owned());
    }
    targets.sort();
    for name in names {
        ensure!(targets.contains(name), "`{name}` is none of {}", targets.join(", "));
    }
    targets.retain(|target| names.is_empty() || names.contains(target));

    let mut build = workspace.cargo(&["build", "--package", "sn17-fuzz", "--features", "guided"]);
    let built = build.env("RUSTC_WORKSPACE_WRAPPER", folder.join("with-coverage")).status();
    ensure!(built.context("cannot run cargo")?.success(), "the fuzzer cannot be built");
    println!("{:<14}{:>12}{:>8}", "target", "inputs", "edges");
    let mut is_clean = true;
    for target in targets {
        is_clean &= fuzz(workspace, &target, &folder.join("corpus").join(&target), secs)?;
    }
    Ok(is_clean)
}

/// What the fuzzer finds is kept in `target/fuzz`, and its next run goes on from there.
fn fuzz(workspace: &Workspace, target: &str, seeds: &Path, secs: u64) -> anyhow::Result<bool> {
    let kept = workspace.keep().join("fuzz");
    fs::create_dir_all(kept.join(target))?;
    let mut command = Command::new(workspace.program("sn17-fuzz"));
    command.env("SN17_FUZZ_TARGET", target).args(LIMITS).arg(format!("-max_total_time={secs}"));
    command.arg(format!("-artifact_prefix={}/{target}-", kept.display())).arg(kept.join(target)).arg(seeds);
    let finished = process::run(&mut command, Duration::from_secs(secs) + MARGIN)?;
    if let Some((inputs, edges)) = figures(&finished.stderr).filter(|_| finished.is_success) {
        println!("{target:<14}{inputs:>12}{edges:>8}");
        return Ok(true);
    }
    println!("{target}: {}", finished.ending);
    let progress =
        |line: &&str| line.starts_with(['#', '"']) || line.starts_with("INFO") || line.contains("NEW_FUNC");
    finished.stderr.lines().filter(|line| !progress(line)).for_each(|line| println!("  {line}"));
    Ok(false)
}

/// The numbers of inputs tried and of edges covered, from libFuzzer's last line of progress.
fn figures(log: &str) -> Option<(&str, &str)> {
    log.lines().find_map(|line| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [inputs, "DONE", "cov:", edges, ..] => Some((inputs.strip_prefix('#')?, edges)),
        _ => None,
    })
}
