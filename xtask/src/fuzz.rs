//! `cargo xtask fuzz`: libFuzzer on the targets of `tests/fuzz`, one on each core.

mod searched;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use std::{env, thread};

use anyhow::{Context as _, ensure};
use fs_err as fs;
use parking_lot::Mutex;

use self::searched::{Search, Searched};
use crate::process::{self, Finished};
use crate::workspace::Workspace;

/// An input that takes longer, or makes the process larger, is a fault (IN-1).
const LIMITS: [&str; 3] = ["-timeout=20", "-rss_limit_mb=1024", "-max_len=16384"];
const OPTIONS: [&str; 3] = [
    // Few new edges are left after minutes. With this an input also counts as new if it comes closer to a compared number.
    "-use_value_profile=1",
    // Else a few slow inputs take most of the time.
    "-entropic_scale_per_exec_time=1",
    "-print_final_stats=1",
];
/// Runs its arguments, and then prints their CPU time, which libFuzzer does not tell.
const TIMED: &str = r#""$@"; status=$?; times; exit $status"#;
/// Time for reading the corpus, and for a machine that is busy.
const MARGIN: Duration = Duration::from_secs(600);
/// A folder in memory, where the system has one: many targets write their input to files.
const MEMORY_FOLDER: &str = "/dev/shm";

/// Fuzzes each of the named targets, or of all, for `secs`. Returns whether nothing was found.
pub(crate) fn run(workspace: &Workspace, secs: u64, names: &[String]) -> anyhow::Result<bool> {
    let corpus = workspace.root.join("tests/fuzz/corpus");
    let mut known = Vec::new();
    for entry in fs::read_dir(&corpus)? {
        known.push(entry?.file_name().to_string_lossy().into_owned());
    }
    known.sort();
    for name in names {
        ensure!(known.contains(name), "`{name}` is none of {}", known.join(", "));
    }
    let fuzzer = Fuzzer { program: build(workspace)?, corpus, kept: workspace.keep().join("fuzz"), secs };
    let searched = Mutex::new(Searched::read(&fuzzer.kept)?);
    let waiting = Mutex::new(if names.is_empty() { known.iter() } else { names.iter() });
    let next = || waiting.lock().next();

    println!("{}", searched::HEADING);
    let work = || {
        let mut is_clean = true;
        while let Some(target) = next() {
            let finished = fuzzer.run(target)?;
            let mut searched = searched.lock();
            is_clean &= report(target, &finished, &mut searched)?;
        }
        anyhow::Ok(is_clean)
    };
    let is_clean = thread::scope(|scope| {
        let cores = thread::available_parallelism().map_or(1, usize::from);
        let workers: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        workers.into_iter().try_fold(true, |is_clean, worker| {
            anyhow::Ok(is_clean & worker.join().ok().context("a thread has panicked")??)
        })
    })?;
    println!("{}", searched.lock().total());
    Ok(is_clean)
}

/// Builds in a folder of its own, since cargo does not know what the wrapper changes.
fn build(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let folder = workspace.target.join("guided");
    let mut build = workspace.cargo(&["build", "--package", "sn17-fuzz", "--features", "guided"]);
    build
        .arg("--target-dir")
        .arg(&folder)
        .env("RUSTC_WRAPPER", workspace.root.join("tests/fuzz/with-coverage"));
    ensure!(build.status().context("cannot run cargo")?.success(), "the fuzzer cannot be built");
    Ok(folder.join("debug/sn17-fuzz"))
}

struct Fuzzer {
    program: PathBuf,
    corpus: PathBuf,
    /// Has the inputs that earlier runs have found, from which the next goes on.
    kept: PathBuf,
    secs: u64,
}

impl Fuzzer {
    fn run(&self, target: &str) -> anyhow::Result<Finished> {
        fs::create_dir_all(self.kept.join(target))?;
        let mut command = Command::new("sh");
        command.args(["-c", TIMED, "sh"]).arg(&self.program).args(LIMITS).args(OPTIONS);
        command.arg(format!("-max_total_time={}", self.secs));
        command.arg(format!("-artifact_prefix={}/{target}-", self.kept.display()));
        command.arg(self.kept.join(target)).arg(self.corpus.join(target));
        command.env("SN17_FUZZ_TARGET", target).env("RAYON_NUM_THREADS", "1");
        if env::var_os("TMPDIR").is_none() && Path::new(MEMORY_FOLDER).is_dir() {
            command.env("TMPDIR", MEMORY_FOLDER);
        }
        process::run(&mut command, Duration::from_secs(self.secs) + MARGIN)
    }
}

/// Prints and counts a run. Returns whether it found nothing.
fn report(target: &str, finished: &Finished, searched: &mut Searched) -> anyhow::Result<bool> {
    let search = Search::of(&finished.stderr, &finished.stdout);
    if let Some(search) = search {
        println!("{}", searched.add(target, search)?);
    }
    if finished.is_success && search.is_some() {
        return Ok(true);
    }
    println!("{target}: {}", finished.ending);
    let is_progress = |line: &&str| {
        line.starts_with(['#', '"'])
            || line.starts_with("INFO")
            || line.starts_with("stat::")
            || line.contains("NEW_FUNC")
    };
    finished.stderr.lines().filter(|line| !is_progress(line)).for_each(|line| println!("  {line}"));
    Ok(false)
}
