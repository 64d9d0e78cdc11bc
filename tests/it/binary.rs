//! Runs commands of `sn17` in the tests' own environment.

use std::process::{Command, Output, Stdio};
use std::sync::OnceLock;

use sn17_test_support::harness::Process;
pub(crate) use sn17_test_support::harness::programs::{duelist, scorer, sn17 as path};

use crate::cannot_run;

/// What the programs under test score with: real models would take gigabytes of memory for many networks at once, and these
/// tests are about everything else.
pub(crate) const MODELS: (&str, &str) = ("SN17_MODELS", "synthetic");

pub(crate) fn run(arguments: &[&str]) -> Output {
    finish(Command::new(path()), arguments)
}

/// Runs a command in memory of so many KiB, beyond which it is refused any.
pub(crate) fn run_within(kib: u64, arguments: &[&str]) -> Output {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("ulimit -d {kib} && exec \"$0\" \"$@\"")]).arg(path());
    finish(shell, arguments)
}

fn finish(mut command: Command, arguments: &[&str]) -> Output {
    command.args(arguments).env("RUST_LOG", "error").env(MODELS.0, MODELS.1).stdin(Stdio::null());
    Process::start(&mut command).finish()
}

/// What a command prints when it succeeds.
pub(crate) fn stdout(arguments: &[&str]) -> String {
    let output = run(arguments);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "sn17 {arguments:?}: {errors}");
    String::from_utf8(output.stdout).unwrap()
}

/// What a command says when it fails.
pub(crate) fn failure(arguments: &[&str]) -> String {
    let output = run(arguments);
    assert_eq!(output.status.code(), Some(1), "sn17 {arguments:?} should fail with 1");
    String::from_utf8(output.stderr).unwrap()
}

/// Has ONNX Runtime fetched, once for all tests that score. They cannot run without it.
pub(crate) fn need_onnx_runtime() {
    static REASON: OnceLock<Option<String>> = OnceLock::new();
    let reason = REASON.get_or_init(|| {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path().to_str().unwrap();
        stdout(&["models", "synthetic", folder]);
        let verified = run(&["models", "check", folder]);
        let words = String::from_utf8_lossy(&verified.stderr).trim().to_owned();
        (!verified.status.success()).then_some(words)
    });
    if let Some(reason) = reason {
        assert!(reason.contains("ONNX Runtime"), "{reason}");
        cannot_run(&reason.replace('\n', " "));
    }
}
