//! Runs Rust tests with cargo-nextest, and reads its `JUnit` report.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, ensure};
use fs_err as fs;
use roxmltree::{Document, Node};
use serde::Deserialize;
use tempfile::NamedTempFile;

use crate::process::{self, Finished};
use crate::report::{Test, TestResult};
use crate::tools::conda::RustProgram;
use crate::workspace::Workspace;

const NEXTEST: RustProgram = RustProgram {
    name: "cargo-nextest",
    version: "0.9.132",
    build: "hb17b654_0",
    sha256: "a77214b86490ccf69d3f3fe90cdd25fb537d9b55a717b9ba86cc1b7ade0e45a1",
};
/// Longer than `global-timeout` in `.config/nextest.toml`, because nextest also ends the tests' child processes.
const RUN_LIMIT: Duration = Duration::from_secs(3900);

/// The test binaries of one build. Running them needs no lock on cargo's build folder, so other builds can run meanwhile.
#[derive(Debug)]
pub(super) struct Binaries {
    /// The output of `cargo nextest list --list-type binaries-only`.
    metadata: NamedTempFile,
    by_id: BTreeMap<String, Binary>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Binary {
    binary_path: PathBuf,
}

impl Binaries {
    /// `select` adds the arguments that `cargo test` would get.
    pub(super) fn build(
        workspace: &Workspace,
        limit: Duration,
        select: impl FnOnce(&mut Command),
    ) -> anyhow::Result<Self> {
        #[derive(Deserialize)]
        #[serde(rename_all = "kebab-case")]
        struct Metadata {
            rust_binaries: BTreeMap<String, Binary>,
        }

        let mut command = command(workspace, "list")?;
        command.args(["--list-type", "binaries-only", "--message-format", "json", "--cargo-quiet"]);
        select(&mut command);
        let json = process::succeed(&mut command, limit)?;
        let Metadata { rust_binaries } = serde_json::from_str(&json).context("cannot read nextest's list")?;
        let metadata = NamedTempFile::new()?;
        fs::write(metadata.path(), json)?;
        Ok(Self { metadata, by_id: rust_binaries })
    }

    pub(super) fn path(&self, id: &str) -> anyhow::Result<&PathBuf> {
        Ok(&self.by_id.get(id).with_context(|| format!("the build has no test binary {id}"))?.binary_path)
    }

    /// `cargo nextest run` on these binaries, for [`run`].
    pub(super) fn command(&self, workspace: &Workspace) -> anyhow::Result<Command> {
        let mut command = command(workspace, "run")?;
        command.arg("--binaries-metadata").arg(self.metadata.path());
        Ok(command)
    }
}

fn command(workspace: &Workspace, subcommand: &str) -> anyhow::Result<Command> {
    let mut command = workspace.command(NEXTEST.install(workspace)?);
    command.args(["nextest", subcommand, "--profile", "ci", "--user-config-file", "none"]);
    Ok(command)
}

/// Runs the command, and leaves the `JUnit` report in `target/report/junit/LABEL.xml`.
pub(super) fn run(
    workspace: &Workspace,
    label: &str,
    host: &str,
    command: &mut Command,
) -> anyhow::Result<Vec<Test>> {
    let words = label.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    let junit = workspace.keep().join(format!("report/junit/{}.xml", Vec::from_iter(words).join("-")));
    if junit.exists() {
        fs::remove_file(&junit)?;
    }
    // Runs overlap, so each needs its own path, which nextest takes only from a configuration file.
    let config = NamedTempFile::new()?;
    fs::write(config.path(), format!("profile.ci.junit.path = {}", serde_json::to_string(&junit)?))?;
    command.arg("--tool-config-file").arg(format!("xtask:{}", config.path().display()));
    let finished = process::run(command, RUN_LIMIT)?;
    read(&fs::read_to_string(&junit).unwrap_or_default(), host, &finished)
}

/// It is an error if nextest fails without a failed test, as when no test matches the filters.
fn read(junit: &str, host: &str, finished: &Finished) -> anyhow::Result<Vec<Test>> {
    let failure = || format!("{}\ncargo-nextest: {}", finished.output().trim_end(), finished.ending);
    let document = Document::parse(junit).with_context(failure)?;
    let cases = document.descendants().filter(|node| node.has_tag_name("testcase"));
    let tests = Vec::from_iter(cases.map(|case| test(case, host)));
    ensure!(finished.is_success || tests.iter().any(|test| test.result != TestResult::Passed), failure());
    Ok(tests)
}

fn test(case: Node<'_, '_>, host: &str) -> Test {
    let attribute = |name| case.attribute(name).unwrap_or_default();
    let child = |name| case.children().find(|node| node.has_tag_name(name));
    let mut test = Test::passed(attribute("classname"), host, attribute("name"));
    test.took = attribute("time").parse().ok().map(Duration::from_secs_f64);
    // nextest reports a test that it could not start as an `error`.
    if let Some(failure) = child("failure").or_else(|| child("error")) {
        let output = ["system-err", "system-out"].map(|name| child(name).and_then(|node| node.text()));
        let summary = failure.attribute("message").or_else(|| failure.attribute("type"));
        let parts = output.into_iter().chain([summary]).flatten().map(str::trim);
        test.fail(Vec::from_iter(parts).join("\n"));
    }
    test
}

#[cfg(test)]
mod tests {
    use super::*;

    const PASSED: &str = r#"<testcase name="mining::lambda::holds" classname="a::it" time="0.250"/>"#;
    const OTHERS: &str = r#"
        <testcase name="does_not" classname="a::it" time="0.001">
            <failure message="panicked" type="test failure with exit code 101">1 &lt; 2</failure>
            <system-out>log</system-out><system-err>1 &lt; 2</system-err>
        </testcase>
        <testcase name="needs_files" classname="a::it" time="0.001">
            <failure message="panicked" type="test failure with exit code 101"/>
            <system-err>panicked at it.rs:3:38:&#10;cannot run here: SN17_FIXTURES is not set&#10;</system-err>
        </testcase>
        <testcase name="hangs" classname="a::it" time="60"><failure type="test timeout"/></testcase>
        <testcase name="missing" classname="a::it"><error type="execution failure"/></testcase>"#;

    fn read_cases(cases: &str, is_success: bool) -> anyhow::Result<Vec<Test>> {
        let finished =
            Finished { is_success, ending: "status 4".into(), stdout: String::new(), stderr: "why".into() };
        read(&format!("<testsuites><testsuite>{cases}</testsuite></testsuites>"), "native", &finished)
    }

    #[test]
    fn tells_passed_failed_and_skipped() {
        let tests = read_cases(&format!("{PASSED}{OTHERS}"), false).unwrap();
        let results = Vec::from_iter(tests.iter().map(|test| (test.result, test.reason.as_deref())));
        let expected = [
            (TestResult::Passed, None),
            (TestResult::Failed, Some("1 < 2\nlog\npanicked")),
            (TestResult::Skipped, Some("SN17_FIXTURES is not set")),
            (TestResult::Failed, Some("test timeout")),
            (TestResult::Failed, Some("execution failure")),
        ];
        assert_eq!(results, expected);
        assert_eq!((tests[0].suite.as_str(), tests[0].host.as_str()), ("a::it", "lambda"));
        assert_eq!(tests[0].took, Some(Duration::from_millis(250)));
    }

    #[test]
    fn a_run_that_fails_without_a_failed_test_is_an_error() {
        assert_eq!(read_cases(PASSED, true).unwrap().len(), 1);
        for cases in [PASSED, "", "<truncated"] {
            assert_eq!(read_cases(cases, false).unwrap_err().to_string(), "why\ncargo-nextest: status 4");
        }
    }
}
