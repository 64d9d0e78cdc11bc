//! Finding the binary under test, and running its commands.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::OnceLock;
use std::time::{Duration, Instant, SystemTime};

use crate::cannot_run;

/// No command takes longer, not even the demo on a busy machine. The first to score may have to fetch ONNX Runtime.
const ENDS_WITHIN: Duration = Duration::from_secs(900);

/// What the programs under test score with: real models would take gigabytes of memory for many networks at once, and these
/// tests are about everything else.
pub(crate) const MODELS: (&str, &str) = ("SN17_MODELS", "synthetic");

/// The `sn17` to test: the one that the environment variable `SN17_BIN` names, else the one beside this test. Plain
/// `cargo test` has built that, but `cargo test -p sn17-tests` has not, so cargo is asked if any source is newer.
pub(crate) fn path() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| {
        std::env::var_os("SN17_BIN").map_or_else(|| built("sn17-cli", "sn17", &["crates"]), PathBuf::from)
    })
}

/// The worker of deployed functions, found or built in the same way; `SN17_SCORER_BIN` may name one.
pub(crate) fn scorer() -> PathBuf {
    let build = || built("sn17-gpu-workers", "scorer", &["crates", "gpu-workers"]);
    std::env::var_os("SN17_SCORER_BIN").map_or_else(build, PathBuf::from)
}

/// What has results compared, in the same way; `SN17_DUELIST_BIN` may name one.
pub(crate) fn duelist() -> PathBuf {
    let build = || built("sn17-gpu-workers", "duelist", &["crates", "gpu-workers"]);
    std::env::var_os("SN17_DUELIST_BIN").map_or_else(build, PathBuf::from)
}

/// A program of a package, built from these folders of sources.
fn built(package: &str, program: &str, sources: &[&str]) -> PathBuf {
    let test = std::env::current_exe().unwrap();
    let beside = test.ancestors().nth(2).unwrap().join(format!("{program}{}", std::env::consts::EXE_SUFFIX));
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let changed = sources.iter().map(|folder| newest(&root.join(folder))).max().unwrap();
    let built = beside.metadata().and_then(|metadata| metadata.modified());
    if built.is_ok_and(|built| built > changed) {
        return beside;
    }
    let mut build = cargo_build(beside.parent().unwrap());
    let status = build.args(["--package", package]).current_dir(root).status().unwrap();
    assert!(status.success(), "{program} cannot be built; the environment may name one");
    beside
}

/// A build into a profile's folder, such as `target/debug`, that reuses all that was built there with these tests.
fn cargo_build(folder: &Path) -> Command {
    let name = folder.file_name().unwrap().to_str().unwrap();
    let profile = if name == "debug" { "dev" } else { name };
    let mut build = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    build.args(["build", "--quiet", "--profile", profile, "--target-dir"]).arg(folder.parent().unwrap());
    // Cargo has told these tests about their own package. Some build scripts, that of `ring` among them, are run again
    // when that changes, and all that depends on them is compiled again.
    let is_told = |name: &str| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_");
    for (name, _) in std::env::vars_os() {
        if name.to_str().is_some_and(is_told) {
            build.env_remove(name);
        }
    }
    // xtask sets it to get the tests' times. Here it would have every procedural macro compiled again.
    build.env_remove("RUSTC_BOOTSTRAP");
    build
}

/// When the newest file in a folder was changed.
fn newest(folder: &Path) -> SystemTime {
    let changed = |entry: std::fs::DirEntry| {
        let metadata = entry.metadata().unwrap();
        if metadata.is_dir() { newest(&entry.path()) } else { metadata.modified().unwrap() }
    };
    let entries = std::fs::read_dir(folder).unwrap();
    entries.map(|entry| changed(entry.unwrap())).max().unwrap_or(SystemTime::UNIX_EPOCH)
}

/// Runs a command to its end, which must come within [`ENDS_WITHIN`].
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
    let folder = tempfile::tempdir().unwrap();
    let (out, err) = (folder.path().join("out"), folder.path().join("err"));
    command.args(arguments).env("RUST_LOG", "error").env(MODELS.0, MODELS.1).stdin(Stdio::null());
    command.stdout(File::create(&out).unwrap()).stderr(File::create(&err).unwrap());
    let mut child = command.spawn().unwrap();
    let started = Instant::now();
    let status = loop {
        if let Some(status) = child.try_wait().unwrap() {
            break status;
        }
        if started.elapsed() > ENDS_WITHIN {
            child.kill().unwrap();
            child.wait().unwrap();
            panic!("sn17 {arguments:?} does not end: {}", std::fs::read_to_string(&err).unwrap());
        }
        std::thread::sleep(Duration::from_millis(5));
    };
    Output { status, stdout: std::fs::read(out).unwrap(), stderr: std::fs::read(err).unwrap() }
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
        let verified = run(&["models", "verify", folder]);
        let words = String::from_utf8_lossy(&verified.stderr).trim().to_owned();
        (!verified.status.success()).then_some(words)
    });
    if let Some(reason) = reason {
        assert!(reason.contains("ONNX Runtime"), "{reason}");
        cannot_run(&reason.replace('\n', " "));
    }
}
