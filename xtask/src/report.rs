//! What was checked and how it went: the lines on the screen and target/report/tests.json.

mod times;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use fs_err as fs;
use parking_lot::Mutex;
use serde::{Serialize, Serializer};
pub(crate) use sn17_deploy::installer::tools::Skipped;

use crate::workspace::Workspace;
use times::Stage;
pub(crate) use times::minutes;

/// The suite of the checks of the house itself.
const HOUSE: &str = "house";
/// The host of a test that needs no client, runtime or deployment.
pub(crate) const NATIVE: &str = "native";
/// Modules that name the host of the tests in them.
const HOSTS: [&str; 4] = ["embedded", "lambda", "worker", "spin"];
/// Rust cannot skip a test that has started. A test that lacks something panics with this prefix, so that it never counts
/// as passed.
const CANNOT_RUN: &str = "cannot run here: ";
/// How many of the slowest tests are named at the end.
const SLOWEST: usize = 10;
/// Quicker tests are not among them.
const SLOW: Duration = Duration::from_secs(2);
/// How many of the first lines of a failure's output are repeated at the end, and how many of the last.
const REPEATED_LINES: usize = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum TestResult {
    Passed,
    /// It does not hold, or could not be tried because of a fault of ours.
    Failed,
    /// It was not tried, for the reason given.
    Skipped,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Test {
    /// The group it belongs to: a package and target, or `house`.
    pub(crate) suite: String,
    /// What it ran on: `native`, or a client or runtime.
    pub(crate) host: String,
    pub(crate) name: String,
    pub(crate) result: TestResult,
    /// Why it was skipped, or what went wrong.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<String>,
    /// How long it took, where its program tells.
    #[serde(rename = "seconds", serialize_with = "as_seconds", skip_serializing_if = "Option::is_none")]
    pub(crate) took: Option<Duration>,
}

impl Test {
    /// The test's own module overrides `host` if that module names a host.
    pub(crate) fn passed(suite: &str, host: &str, name: &str) -> Self {
        let host = name.rsplit("::").nth(1).filter(|module| HOSTS.contains(module)).unwrap_or(host);
        let result = TestResult::Passed;
        Self { suite: suite.into(), host: host.into(), name: name.into(), result, reason: None, took: None }
    }

    /// Marks the test as failed, or as skipped if its output says that it cannot run here.
    pub(crate) fn fail(&mut self, output: String) {
        (self.result, self.reason) = match output.lines().find_map(|line| line.strip_prefix(CANNOT_RUN)) {
            Some(reason) => (TestResult::Skipped, Some(reason.to_owned())),
            None => (TestResult::Failed, Some(output)),
        };
    }
}

/// Collects tests as they end, from any thread. Clones add to the same results.
#[derive(Clone, Debug)]
pub(crate) struct Report {
    tests: Arc<Mutex<Vec<Test>>>,
    stages: Arc<Mutex<Vec<Stage>>>,
    started: Instant,
    /// The CI job that the stages' time counts towards.
    job: Option<String>,
    allows_skips: bool,
}

impl Default for Report {
    fn default() -> Self {
        Self {
            tests: Arc::default(),
            stages: Arc::default(),
            started: Instant::now(),
            job: None,
            allows_skips: true,
        }
    }
}

impl Report {
    pub(crate) fn for_job(&self, job: String) -> Self {
        Self { job: Some(job), ..self.clone() }
    }

    /// Reports skipped tests as failures, so that a release artifact cannot pass without having run.
    pub(crate) fn without_skips(self) -> Self {
        Self { allows_skips: false, ..self }
    }

    /// Times one check and notes how it went; what it gives, if it passed.
    pub(crate) fn check<T>(&self, name: &str, check: impl FnOnce() -> anyhow::Result<T>) -> Option<T> {
        let start = Instant::now();
        let outcome = check();
        self.note(name, outcome, start.elapsed())
    }

    /// The same for a check that is over.
    pub(crate) fn note<T>(&self, name: &str, outcome: anyhow::Result<T>, took: Duration) -> Option<T> {
        let result = match &outcome {
            Ok(_) => TestResult::Passed,
            Err(error) if error.is::<Skipped>() => TestResult::Skipped,
            Err(_) => TestResult::Failed,
        };
        let test = Test {
            suite: HOUSE.into(),
            host: NATIVE.into(),
            name: name.into(),
            result,
            reason: outcome.as_ref().err().map(|error| format!("{error:#}")),
            took: Some(took),
        };
        self.add(name, vec![test], took);
        outcome.ok()
    }

    /// Times a suite and notes its tests. One that cannot be run counts as a single check.
    pub(crate) fn suite(&self, label: &str, run: impl FnOnce() -> anyhow::Result<Vec<Test>>) {
        let start = Instant::now();
        match run() {
            Ok(tests) if tests.is_empty() => {}
            Ok(tests) => self.add(label, tests, start.elapsed()),
            Err(error) => {
                self.note::<()>(label, Err(error), start.elapsed());
            }
        }
    }

    /// Prints a line about the tests, with the text of those that did not pass.
    fn add(&self, label: &str, mut tests: Vec<Test>, took: Duration) {
        if !self.allows_skips {
            for test in tests.iter_mut().filter(|test| test.result == TestResult::Skipped) {
                test.result = TestResult::Failed;
            }
        }
        let (passed, failed, skipped) = count(&tests);
        let figures = format!("{passed} passed, {failed} failed, {skipped} skipped");
        let mut lines = format!("{label:<44} {figures:<36} {:>7.1} s", took.as_secs_f64());
        for test in tests.iter().filter(|test| test.result == TestResult::Failed) {
            lines += &format!("\n  failed: {}{}", test.name, indented(test.reason.as_deref().unwrap_or("")));
        }
        for (reason, names) in skipped_by_reason(&tests) {
            match names[..] {
                [name] => lines += &format!("\n  skipped: {name}: {reason}"),
                _ => lines += &format!("\n  skipped: {} tests: {reason}", names.len()),
            }
        }
        // In one piece: others print at the same time.
        println!("{lines}");
        self.tests.lock().extend(tests);
        let stage = Stage { job: self.job.clone(), label: label.into(), took, ended: self.started.elapsed() };
        self.stages.lock().push(stage);
    }

    /// Fails for each skipped test whose reason contains no line of `allowed`, which may have comments.
    pub(crate) fn check_skips(&self, allowed: &str) -> anyhow::Result<()> {
        let allowed: Vec<&str> =
            allowed.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
        let tests = self.tests.lock();
        let others = skipped_by_reason(&tests)
            .into_iter()
            .filter(|(reason, _)| !allowed.iter().any(|line| reason.contains(line)));
        let lines: Vec<String> =
            others.map(|(reason, names)| format!("{}: {reason}", names.join(", "))).collect();
        anyhow::ensure!(
            lines.is_empty(),
            "these were skipped for a reason that is not allowed:\n{}",
            lines.join("\n")
        );
        Ok(())
    }

    pub(crate) fn has_no_failure(&self) -> bool {
        self.tests.lock().iter().all(|test| test.result != TestResult::Failed)
    }

    /// Writes the report, prints the closing line, and tells whether nothing failed.
    pub(crate) fn close(self, workspace: &Workspace) -> anyhow::Result<bool> {
        let tests = self.tests.lock();
        let path = file(workspace);
        fs::create_dir_all(path.parent().unwrap_or(&workspace.root))?;
        fs::write(&path, serde_json::to_string_pretty(&*tests)?)?;
        let stages = self.stages.lock();
        print!("{}{}", times::by_stage(&stages), times::by_job(&stages));
        for (test, took) in slowest(&tests) {
            println!("{:>7.1} s  {}, {}: {}", took.as_secs_f64(), test.suite, test.host, test.name);
        }
        // Once more, for whoever sees only the end of a long log.
        for test in tests.iter().filter(|test| test.result == TestResult::Failed) {
            println!("{}", failure_summary(test));
        }
        println!("{:.1} minutes in total", minutes(self.started.elapsed()));
        let (passed, failed, skipped) = count(&tests);
        println!("{passed} passed, {failed} failed, {skipped} skipped");
        Ok(failed == 0)
    }
}

/// Where a run lists its tests.
pub(crate) fn file(workspace: &Workspace) -> PathBuf {
    workspace.keep().join("report/tests.json")
}

fn count(tests: &[Test]) -> (usize, usize, usize) {
    let of = |verdict| tests.iter().filter(|test| test.result == verdict).count();
    (of(TestResult::Passed), of(TestResult::Failed), of(TestResult::Skipped))
}

fn skipped_by_reason(tests: &[Test]) -> BTreeMap<&str, Vec<&str>> {
    let mut skipped: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for test in tests.iter().filter(|test| test.result == TestResult::Skipped) {
        skipped.entry(test.reason.as_deref().unwrap_or("")).or_default().push(&test.name);
    }
    skipped
}

/// The slowest tests, the checks of the house apart: each of these has a line with its time already.
fn slowest(tests: &[Test]) -> Vec<(&Test, Duration)> {
    let timed = tests.iter().filter(|test| test.suite != HOUSE).filter_map(|test| Some((test, test.took?)));
    let mut slow: Vec<_> = timed.filter(|(_, took)| *took >= SLOW).collect();
    slow.sort_by_key(|(_, took)| std::cmp::Reverse(*took));
    slow.truncate(SLOWEST);
    slow
}

/// A failed test with both ends of its output: JavaScript gives the error first, Rust and Python last.
fn failure_summary(test: &Test) -> String {
    let mut lines: Vec<&str> = test.reason.as_deref().unwrap_or("").trim().lines().collect();
    if lines.len() > 2 * REPEATED_LINES {
        lines.splice(REPEATED_LINES..lines.len() - REPEATED_LINES, ["…"]);
    }
    format!("failed: {}, {}: {}{}", test.suite, test.host, test.name, indented(&lines.join("\n")))
}

fn as_seconds<S: Serializer>(took: &Option<Duration>, serializer: S) -> Result<S::Ok, S::Error> {
    took.map(|took| took.as_secs_f64()).serialize(serializer)
}

fn indented(text: &str) -> String {
    let lines = text.lines().map(|line| format!("\n    {line}"));
    lines.collect()
}

/// Why something is left to the full size.
pub(crate) const IN_FULL: &str = "it takes minutes; --full does it";

#[cfg(test)]
mod tests {
    use anyhow::{Context as _, anyhow};

    use super::*;

    #[test]
    fn a_skip_fails_where_skips_are_not_allowed() {
        let report = Report::default();
        let skip = || Err::<(), _>(Skipped("no buildah".into()).into());
        report.for_job("images".into()).check("image", skip);
        assert!(report.has_no_failure());
        report.for_job("images-shipped".into()).without_skips().check("image", skip);
        assert!(!report.has_no_failure());
    }

    #[test]
    fn a_failure_is_repeated_with_both_ends_of_its_output() {
        let report = Report::default();
        report.check::<()>("short", || Err(anyhow!("wrong")));
        report.check::<()>("long", || Err(anyhow!("first\n{}last\n", "log\n".repeat(100))));
        for lines in [2 * REPEATED_LINES, 2 * REPEATED_LINES + 1] {
            report.check::<()>("at the limit", || Err(anyhow!("log\n".repeat(lines))));
        }
        let tests = report.tests.lock();
        assert_eq!(failure_summary(&tests[0]), "failed: house, native: short\n    wrong");
        let log = "\n    log".repeat(REPEATED_LINES - 1);
        let expected = format!("failed: house, native: long\n    first{log}\n    …{log}\n    last");
        assert_eq!(failure_summary(&tests[1]), expected);
        assert_eq!([2, 3].map(|index| failure_summary(&tests[index]).contains('…')), [false, true]);
    }

    #[test]
    fn only_what_cannot_be_tried_is_skipped() {
        let report = Report::default();
        assert_eq!(report.check("passes", || Ok(1)), Some(1));
        assert_eq!(report.check::<()>("fails", || Err(anyhow!("wrong"))), None);
        assert_eq!(
            report.check::<()>("lacks a tool", || Err(Skipped("no npm".into())).context("page")),
            None
        );
        report.suite("cannot start", || Err(anyhow!("no such file")));
        let tests = report.tests.lock();
        let results: Vec<_> = tests.iter().map(|test| (test.result, test.reason.as_deref())).collect();
        let expected = [
            (TestResult::Passed, None),
            (TestResult::Failed, Some("wrong")),
            (TestResult::Skipped, Some("page: no npm")),
            (TestResult::Failed, Some("no such file")),
        ];
        assert_eq!(results, expected);
    }

    #[test]
    fn only_listed_skips_are_allowed() {
        let report = Report::default();
        for (name, reason) in [("season", "it takes minutes"), ("page", "no npm # at all")] {
            report.check::<()>(name, || Err(Skipped(reason.into()).into()));
        }
        report.check_skips("takes minutes\nno npm\n").unwrap();
        let error = report.check_skips("# at all\n\ntakes minutes\n").unwrap_err().to_string();
        assert!(error.ends_with("allowed:\npage: no npm # at all"), "{error}");
    }
}
