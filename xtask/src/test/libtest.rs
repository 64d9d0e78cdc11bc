//! Reads the results that nextest does not collect, in libtest's format: those of `cargo test` itself, of the tests that share
//! one process, and of the Python and JavaScript tests.

use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;

use crate::process::{self, Finished};
use crate::report::{NATIVE, Report, Test, TestResult};

/// The name of the test that stands for a whole program.
const PROGRAM: &str = "(program)";
/// How many lines of its output are shown of a program that ended badly.
const TAIL_LINES: usize = 20;

/// Runs a test program, or any program that prints in the same form, and reports its tests. `prepare` gives the command.
pub(crate) fn run(
    report: &Report,
    suite: &str,
    host: &str,
    limit: Duration,
    prepare: impl FnOnce() -> anyhow::Result<Command>,
) {
    let label = if host == NATIVE { suite.to_owned() } else { format!("{suite}, {host}") };
    report.suite(&label, || Ok(read(suite, host, &process::run(&mut prepare()?, limit)?)));
}

/// Reads what such a program left.
///
/// A program that ends badly without a failed test, or whose own count differs, counts as one failed test.
pub(super) fn read(suite: &str, host: &str, finished: &Finished) -> Vec<Test> {
    let stdout = &finished.stdout;
    let shown = shown_output(stdout);
    let mut tests = Vec::new();
    let mut has_failed = false;
    for line in &result_lines(stdout) {
        let (line, took) = without_time(line);
        let Some((name, result, reason)) = test_line(line) else {
            continue;
        };
        let mut test = Test { result, reason, took, ..Test::passed(suite, host, name) };
        has_failed |= result == TestResult::Failed;
        if let (TestResult::Failed, Some(output)) = (result, shown.get(name)) {
            test.fail(output.join("\n"));
        }
        tests.push(test);
    }
    let fault = if !finished.is_success && !has_failed {
        Some(format!("the program ended badly ({})", finished.ending))
    } else {
        let other_total = summary(stdout).filter(|total| *total != tests.len());
        other_total.map(|total| format!("the program counts {total} tests, but names {}", tests.len()))
    };
    if let Some(fault) = fault {
        let output = finished.output();
        let lines: Vec<&str> = output.lines().collect();
        let tail = &lines[lines.len().saturating_sub(TAIL_LINES)..];
        let reason = Some(format!("{fault}\n{}", tail.join("\n")));
        tests.push(Test { result: TestResult::Failed, reason, ..Test::passed(suite, host, PROGRAM) });
    }
    tests
}

/// The lines that report a test's result. libtest writes the name and the verdict separately, so output that it does not
/// capture can push the verdict to a later line.
fn result_lines(stdout: &str) -> Vec<String> {
    let (mut lines, mut pending) = (Vec::new(), None);
    for mut line in stdout.lines() {
        if let Some((start, rest)) = line.rsplit_once(" ... ").filter(|_| line.starts_with("test ")) {
            (pending, line) = (Some(start), rest);
        }
        let is_verdict = ["ok", "FAILED", "ignored"].iter().any(|verdict| line.starts_with(verdict));
        if is_verdict && let Some(start) = pending.take() {
            lines.push(format!("{start} ... {line}"));
        }
    }
    lines
}

/// A line without the time behind it, as in `test name ... ok <0.012s>`, and that time.
fn without_time(line: &str) -> (&str, Option<Duration>) {
    let timed = line.strip_suffix("s>").and_then(|rest| rest.rsplit_once(" <"));
    let took = timed.and_then(|(_, seconds)| Duration::try_from_secs_f64(seconds.parse().ok()?).ok());
    match (timed, took) {
        (Some((line, _)), Some(took)) => (line, Some(took)),
        (_, _) => (line, None),
    }
}

/// The name, verdict and reason of a line such as `test name ... ok`. Uncaptured output may follow the verdict.
fn test_line(line: &str) -> Option<(&str, TestResult, Option<String>)> {
    let (name, verdict) = line.strip_prefix("test ")?.rsplit_once(" ... ")?;
    let name = name.strip_suffix(" - should panic").unwrap_or(name);
    match verdict {
        _ if verdict.starts_with("ok") => Some((name, TestResult::Passed, None)),
        _ if verdict.starts_with("FAILED") => Some((name, TestResult::Failed, None)),
        _ => {
            let reason = verdict.strip_prefix("ignored")?.trim_start_matches(", ");
            let reason = if reason.is_empty() { "ignored" } else { reason };
            Some((name, TestResult::Skipped, Some(reason.to_owned())))
        }
    }
}

/// The captured output by test, from the sections `---- name stdout ----`.
fn shown_output(stdout: &str) -> BTreeMap<&str, Vec<&str>> {
    let mut shown: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let mut current = None;
    for line in stdout.lines() {
        let heading = line.strip_prefix("---- ").and_then(|rest| rest.strip_suffix(" stdout ----"));
        match (heading, current) {
            (Some(name), _) => current = Some(name),
            (None, Some(_))
                if line == "successes:" || line == "failures:" || line.starts_with("test result: ") =>
            {
                current = None;
            }
            (None, Some(name)) => shown.entry(name).or_default().push(line),
            (None, None) => {}
        }
    }
    shown
}

/// How many tests the program says it ran or ignored; none without its closing lines.
fn summary(stdout: &str) -> Option<usize> {
    let counts = |line: &str| -> Option<usize> {
        let (_verdict, figures) = line.strip_prefix("test result: ")?.split_once(". ")?;
        let figure =
            |part: &str| part.trim().split_once(' ').and_then(|(number, _)| number.parse::<usize>().ok());
        figures.split(';').take(3).map(figure).sum()
    };
    let totals: Vec<usize> = stdout.lines().filter_map(counts).collect();
    (!totals.is_empty()).then(|| totals.iter().sum())
}

#[cfg(test)]
mod tests {
    use super::*;

    const OUTPUT: &str = "\
running 5 tests
test a::holds ... ok <0.250s>
test a::does_not ... FAILED <0.001s>
test a::panics - should panic ... ok
test slow ... ignored, takes a minute
test needs_files ... FAILED

failures:

---- needs_files stdout ----
thread 'needs_files' panicked at tests/it/fixtures.rs:11:9:
cannot run here: SN17_FIXTURES is not set

---- a::does_not stdout ----
assertion failed: 1 == 2

failures:
    a::does_not

test result: FAILED. 2 passed; 2 failed; 1 ignored; 0 measured; 0 filtered out; finished in 0.00s
";

    fn finished(stdout: &str, is_success: bool) -> Finished {
        Finished { is_success, ending: "signal: 6".into(), stdout: stdout.into(), stderr: String::new() }
    }

    fn verdicts(tests: &[Test]) -> Vec<(&str, TestResult, Option<&str>)> {
        tests.iter().map(|test| (test.name.as_str(), test.result, test.reason.as_deref())).collect()
    }

    #[test]
    fn tells_passed_failed_ignored_and_skipped() {
        assert_eq!(
            verdicts(&read("suite", "native", &finished(OUTPUT, false))),
            [
                ("a::holds", TestResult::Passed, None),
                ("a::does_not", TestResult::Failed, Some("assertion failed: 1 == 2\n")),
                ("a::panics", TestResult::Passed, None),
                ("slow", TestResult::Skipped, Some("takes a minute")),
                ("needs_files", TestResult::Skipped, Some("SN17_FIXTURES is not set")),
            ]
        );
    }

    #[test]
    fn tells_how_long_a_test_took() {
        let tests = read("suite", "native", &finished(OUTPUT, false));
        let took: Vec<_> = tests.iter().map(|test| test.took.map(|took| took.as_millis())).collect();
        assert_eq!(took, [Some(250), Some(1), None, None, None]);
    }

    #[test]
    fn a_program_that_fails_only_for_what_it_lacks_has_skipped() {
        let stdout = "test a ... FAILED\n\n---- a stdout ----\ncannot run here: no root\n";
        let tests = read("suite", "native", &finished(stdout, false));
        assert_eq!(verdicts(&tests), [("a", TestResult::Skipped, Some("no root"))]);
    }

    #[test]
    fn a_program_that_dies_has_failed() {
        let tests = read("suite", "native", &finished("running 2 tests\ntest one ... ok\n", false));
        assert_eq!(tests.len(), 2);
        assert_eq!(tests[1].result, TestResult::Failed);
    }

    #[test]
    fn a_program_that_loses_a_line_has_failed() {
        let stdout =
            "test one ... ok\ntest result: ok. 2 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out\n";
        let tests = read("suite", "native", &finished(stdout, true));
        assert_eq!(tests[1].result, TestResult::Failed);
    }

    #[test]
    fn uncaptured_output_hides_no_result() {
        let stdout = "test a ... exported\nok\ntest b ... okexported\n\ntest c ... exported\nFAILED\n\
                      test result: FAILED. 2 passed; 1 failed; 0 ignored; 0 measured; 0 filtered out\n";
        assert_eq!(
            verdicts(&read("suite", "native", &finished(stdout, false))),
            [
                ("a", TestResult::Passed, None),
                ("b", TestResult::Passed, None),
                ("c", TestResult::Failed, None)
            ]
        );
    }

    #[test]
    fn a_name_may_say_what_its_test_runs_on() {
        let stdout = "test mining::lambda::a ... ok\ntest mining::embedded::a ... ok\ntest b ... ok\n";
        let tests = read("suite", "native", &finished(stdout, true));
        let hosts: Vec<&str> = tests.iter().map(|test| test.host.as_str()).collect();
        assert_eq!(hosts, ["lambda", "embedded", "native"]);
    }

    #[test]
    fn nothing_to_run_is_fine() {
        let stdout =
            "running 0 tests\n\ntest result: ok. 0 passed; 0 failed; 0 ignored; 0 measured; 0 filtered out\n";
        assert_eq!(read("suite", "native", &finished(stdout, true)), []);
    }
}
