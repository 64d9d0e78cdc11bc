//! The release gate: runs each job in its own process, and skips the jobs that have passed on the same commit.

use std::env;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, ensure};
use fs_err as fs;

use super::job::Job;
use super::machine::{self, Measured};
use super::passes::{Pass, Passes};
use crate::report::{self, minutes};
use crate::workspace::Workspace;

/// Variables with these prefixes can select another binary, fewer cases or another build than the commit describes.
const OVERRIDE_PREFIXES: [&str; 7] =
    ["SN17_", "CARGO_PROFILE_", "CARGO_BUILD_", "RUSTC", "NEXTEST_", "PROPTEST_", "ORT_DYLIB_PATH"];
/// `.cargo/config.toml` sets the seed.
const ALLOWED_VARIABLES: [&str; 5] =
    ["SN17_FULL", "SN17_FIXTURES", "SN17_CHROMIUM", "CARGO_BUILD_JOBS", "PROPTEST_RNG_SEED"];

/// Returns whether the selected jobs have passed. `release` alone selects every job.
pub(super) fn run(workspace: &Workspace, arguments: &[Job]) -> anyhow::Result<bool> {
    reject_overrides(env::vars_os().filter_map(|(name, _)| name.into_string().ok()))?;
    let passes = Passes::open(&workspace.root, workspace.is_full)?;
    ensure!(
        workspace.fixtures().is_some_and(|folder| folder.is_dir()),
        "the release gate needs the third-party test files: set SN17_FIXTURES, as tests/fixtures/README.md describes"
    );
    // Two gates would stop each other's emulators.
    let lock_path = passes.folder.with_file_name("lock");
    fs::write(&lock_path, "")?;
    let lock = fs::File::open(lock_path)?.into_file();
    ensure!(
        lock.try_lock().is_ok(),
        "a release gate or its job is still running in this checkout; wait for it, or stop it"
    );

    let xtask = env::current_exe()?;
    let failures = run_pending(&passes, arguments, |job| {
        let mut command = Command::new(&xtask);
        // With the empty lock file as its input, a job keeps the lock if only the gate is killed.
        command.args(["ci", &job.name()]).stdin(lock.try_clone()?);
        run_and_keep_report(&mut command, &report::file(workspace), &passes.report_file(job))
    })?;
    print!("{}", summary(&passes, &failures));
    Ok(failures.is_empty())
}

/// Every job writes the same report file, unless the job is interrupted.
fn run_and_keep_report(job: &mut Command, report: &Path, kept: &Path) -> anyhow::Result<Measured> {
    if report.exists() {
        fs::remove_file(report)?;
    }
    let measured = machine::measure(job)?;
    if report.exists() {
        fs::copy(report, kept)?;
    }
    Ok(measured)
}

fn reject_overrides(variables: impl Iterator<Item = String>) -> anyhow::Result<()> {
    let overrides = Vec::from_iter(variables.filter(|name| is_override(name)));
    ensure!(
        overrides.is_empty(),
        "these environment variables can change what the release gate tests, so unset them: {}",
        overrides.join(", ")
    );
    Ok(())
}

fn is_override(variable: &str) -> bool {
    let has_prefix = OVERRIDE_PREFIXES.iter().any(|prefix| variable.starts_with(prefix));
    let affects_tests = has_prefix || variable.ends_with("RUSTFLAGS");
    affects_tests && !ALLOWED_VARIABLES.contains(&variable)
}

/// Returns the jobs that failed. A failure does not stop the later jobs.
fn run_pending(
    passes: &Passes,
    arguments: &[Job],
    mut run_job: impl FnMut(Job) -> anyhow::Result<Measured>,
) -> anyhow::Result<Vec<(Job, Measured)>> {
    let selects_every_job = arguments.iter().all(|job| *job == Job::Release);
    let mut failures = Vec::new();
    for job in Job::each().filter(|job| selects_every_job || job.is_selected_by(arguments)) {
        let name = job.name();
        if passes.get(job).is_some() {
            println!("release gate: `{name}` has already passed on this commit");
            continue;
        }
        println!("release gate: running `{name}`");
        let measured = run_job(job)?;
        let Measured { is_success, wall_time, cpu_time } = measured;
        println!("release gate: `{name}` took {:.1} CPU minutes", minutes(cpu_time));
        passes.check_unchanged().with_context(|| format!("the result of `{name}` does not count"))?;
        if is_success {
            passes.record(job, &Pass { wall_time, cpu_time, processor: machine::processor() })?;
        } else {
            failures.push((job, measured));
        }
    }
    Ok(failures)
}

/// A table of all jobs, including those of earlier runs, and the gate's verdict.
fn summary(passes: &Passes, failures: &[(Job, Measured)]) -> String {
    let mut text = String::from("job             result   minutes  CPU minutes  skipped  processor\n");
    let mut remaining = Vec::new();
    for job in Job::each() {
        let result = if let Some(pass) = passes.get(job) {
            format!(
                "passed {:>9.1} {:>12.1} {:>8}  {}",
                minutes(pass.wall_time),
                minutes(pass.cpu_time),
                passes.skipped_tests(job),
                pass.processor
            )
        } else {
            remaining.push(job.name());
            match failures.iter().find(|(failed, _)| *failed == job) {
                Some((_, run)) => {
                    format!("FAILED {:>9.1} {:>12.1}", minutes(run.wall_time), minutes(run.cpu_time))
                }
                None => "not run".to_owned(),
            }
        };
        text += &format!("{:<15} {result}\n", job.name());
    }
    let commit = &passes.commit;
    if remaining.is_empty() {
        return format!("{text}The release gate has passed on {commit}.\n");
    }
    format!(
        "{text}The release gate is incomplete on {commit}. `.ci/run release` continues with: {}\n",
        remaining.join(", ")
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::super::passes::testing::{commit_all, new_repository};
    use super::*;

    fn measured(is_success: bool) -> Measured {
        Measured { is_success, wall_time: Duration::from_secs(60), cpu_time: Duration::from_secs(90) }
    }

    /// Returns the jobs that ran, and the summary.
    fn run_gate(root: &Path, arguments: &[Job], failing: &[Job]) -> (Vec<Job>, String) {
        let passes = Passes::open(root, false).unwrap();
        let mut ran = Vec::new();
        let failures = run_pending(&passes, arguments, |job| {
            ran.push(job);
            Ok(measured(!failing.contains(&job)))
        });
        (ran, summary(&passes, &failures.unwrap()))
    }

    #[test]
    fn resuming_runs_only_the_jobs_that_have_not_passed() {
        let root = new_repository();
        let (ran, summary) = run_gate(root.path(), &[Job::Release, Job::Lint], &[]);
        assert_eq!(ran, [Job::Lint]);
        assert!(
            summary.contains("is incomplete") && summary.contains("archive         not run"),
            "{summary}"
        );

        let (ran, summary) = run_gate(root.path(), &[Job::Release], &[Job::Aws]);
        assert_eq!(ran, Vec::from_iter(Job::each().filter(|job| *job != Job::Lint)));
        assert!(summary.contains("aws             FAILED") && summary.ends_with("with: aws\n"), "{summary}");

        let report = Passes::open(root.path(), false).unwrap().report_file(Job::Lint);
        fs::write(report, r#"[{"result": "passed"}, {"result": "skipped"}]"#).unwrap();
        let (ran, summary) = run_gate(root.path(), &[Job::Release], &[]);
        assert_eq!(ran, [Job::Aws]);
        assert!(summary.contains("lint            passed       1.0          1.5        1 "), "{summary}");
        assert!(summary.contains("The release gate has passed"), "{summary}");
    }

    #[test]
    fn a_pass_counts_only_for_its_commit_and_size() {
        let root = new_repository();
        let has_passed = |is_full| Passes::open(root.path(), is_full).unwrap().get(Job::Lint).is_some();
        run_gate(root.path(), &[Job::Release], &[]);
        assert_eq!([has_passed(false), has_passed(true)], [true, false]);
        commit_all(root.path());
        assert!(!has_passed(false));
    }

    fn add_file(root: &Path) {
        fs::write(root.join("new.rs"), "").unwrap();
    }

    #[test]
    fn uncommitted_changes_are_rejected() {
        let root = new_repository();
        add_file(root.path());
        assert!(Passes::open(root.path(), false).unwrap_err().to_string().ends_with("?? new.rs"));
    }

    #[test]
    fn a_change_during_a_job_discards_its_result() {
        for change in [add_file, commit_all] {
            let root = new_repository();
            let passes = Passes::open(root.path(), false).unwrap();
            let result = run_pending(&passes, &[Job::Release], |_| {
                change(root.path());
                Ok(measured(true))
            });
            assert_eq!(result.unwrap_err().to_string(), "the result of `product` does not count");
            assert_eq!(passes.get(Job::Product), None);
        }
    }

    #[test]
    fn overrides_are_rejected() {
        let variables = ["PATH", "SN17_BIN", "SN17_FULL", "CARGO_ENCODED_RUSTFLAGS"];
        let error = reject_overrides(variables.into_iter().map(str::to_owned)).unwrap_err();
        assert!(error.to_string().ends_with(": SN17_BIN, CARGO_ENCODED_RUSTFLAGS"), "{error}");
    }
}
