//! What was checked and how it went: the lines on the screen and target/report/tests.json.

use std::collections::BTreeMap;
use std::time::Duration;

use fs_err as fs;
use serde::{Serialize, Serializer};

use crate::process::Finished;
use crate::workspace::Workspace;

/// The suite of the checks of the house itself.
const HOUSE: &str = "house";
/// How many of the slowest tests are named at the end.
const SLOWEST: usize = 10;
/// Quicker tests are not among them.
const SLOW: Duration = Duration::from_secs(2);

/// How one test ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum TestResult {
    /// It holds.
    Passed,
    /// It does not hold, or could not be tried because of a fault of ours.
    Failed,
    /// It was not tried, for the reason given.
    Skipped,
}

/// One test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Test {
    /// The group it belongs to: a package and target, or `house`.
    pub(crate) suite: String,
    /// What it ran on: `native`, or a client or runtime.
    pub(crate) host: String,
    /// The test's own name.
    pub(crate) name: String,
    /// How it ended.
    pub(crate) result: TestResult,
    /// Why it was skipped, or what went wrong.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<String>,
    /// How long it took, where its program tells.
    #[serde(rename = "seconds", serialize_with = "as_seconds", skip_serializing_if = "Option::is_none")]
    pub(crate) took: Option<Duration>,
}

/// Collects tests as they end.
#[derive(Debug, Default)]
pub(crate) struct Report {
    tests: Vec<Test>,
}

impl Report {
    /// Notes the tests of one suite and prints a line about them, with the text of those that did not pass.
    pub(crate) fn suite(&mut self, label: &str, tests: Vec<Test>, took: Duration) {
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
        self.tests.extend(tests);
    }

    /// Notes one check of the house itself; `outcome` holds what is wrong, if anything.
    pub(crate) fn house(&mut self, name: &str, outcome: Outcome, took: Duration) {
        let (result, reason) = match outcome {
            Outcome::Passed => (TestResult::Passed, None),
            Outcome::Failed(reason) => (TestResult::Failed, Some(reason)),
            Outcome::Skipped(reason) => (TestResult::Skipped, Some(reason)),
        };
        let test = Test {
            suite: HOUSE.into(),
            host: "native".into(),
            name: name.into(),
            result,
            reason,
            took: Some(took),
        };
        self.suite(name, vec![test], took);
    }

    /// Takes over what another one has collected and printed.
    pub(crate) fn append(&mut self, other: Self) {
        self.tests.extend(other.tests);
    }

    /// Writes the report, prints the closing line, and tells whether nothing failed.
    pub(crate) fn close(self, workspace: &Workspace) -> anyhow::Result<bool> {
        let folder = workspace.keep().join("report");
        fs::create_dir_all(&folder)?;
        let path = folder.join("tests.json");
        let text = serde_json::to_string_pretty(&self.tests)?;
        fs::write(&path, text)?;
        for (test, took) in slowest(&self.tests) {
            println!("{:>7.1} s  {}, {}: {}", took.as_secs_f64(), test.suite, test.host, test.name);
        }
        let (passed, failed, skipped) = count(&self.tests);
        println!("{passed} passed, {failed} failed, {skipped} skipped");
        Ok(failed == 0)
    }
}

/// How a check of the house ended.
#[derive(Debug)]
pub(crate) enum Outcome {
    /// It holds.
    Passed,
    /// It does not hold, and this is what is wrong.
    Failed(String),
    /// It was not tried, for this reason.
    Skipped(String),
}

impl From<Finished> for Outcome {
    fn from(finished: Finished) -> Self {
        if finished.is_success {
            return Self::Passed;
        }
        Self::Failed(format!("{}\n{}", finished.output().trim_end(), finished.ending))
    }
}

fn count(tests: &[Test]) -> (usize, usize, usize) {
    let of = |verdict| tests.iter().filter(|test| test.result == verdict).count();
    (of(TestResult::Passed), of(TestResult::Failed), of(TestResult::Skipped))
}

/// The skipped tests by their reasons.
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

fn as_seconds<S: Serializer>(took: &Option<Duration>, serializer: S) -> Result<S::Ok, S::Error> {
    took.map(|took| took.as_secs_f64()).serialize(serializer)
}

fn indented(text: &str) -> String {
    let lines = text.lines().map(|line| format!("\n    {line}"));
    lines.collect()
}
