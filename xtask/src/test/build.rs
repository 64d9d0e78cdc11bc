//! The build of the workspace's own test programs.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use parking_lot::{Condvar, Mutex};
use serde::Deserialize;

use super::suites::{ADAPTERS, BLACK_BOX, HOSTS_FEATURE};
use crate::process;
use crate::report::{NATIVE, Report};
use crate::test::libtest;
use crate::test::program::Program;
use crate::workspace::Workspace;

/// Clippy in place of the compiler, for cargo's variable `RUSTC_WORKSPACE_WRAPPER`. What it compiles is not optimised as
/// well as the compiler does it, so nothing that is shipped or measured comes from it.
pub(crate) const CLIPPY: &str = "clippy-driver";
/// Cargo's variable for a program that runs the compiler. Ours saves CPU time; a developer's own, such as a cache, stays.
const WRAPPER: &str = "RUSTC_WRAPPER";
pub(crate) const BUILD_LIMIT: Duration = Duration::from_secs(7200);
/// The program that it drives; only where it is deployed does it drive others.
const DRIVEN: &str = "sn17";
/// The programs that are deployed, or run beside a deployment. The adapters' tests are ready only when these are there, so
/// that whoever has those and the black-box suite need not wait for the rest of the build.
const DEPLOYED: [&str; 10] = [
    "chain",
    "dispatch",
    "duelist",
    "gateway",
    "miner",
    "redirector",
    "scorer",
    "scripted_worker",
    "sweeper",
    "weights",
];
/// The packages that compile for WASM alone and have no tests of their own: whoever runs them builds them.
const EDGES: [&str; 2] = ["sn17-edge-spin", "sn17-edge-worker"];

/// Whether clippy looks at our own packages while they are compiled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lints {
    /// As cargo builds them for a developer.
    Off,
    /// Each warning is a fault.
    On,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Packages<'a> {
    All,
    /// Differs from that only in the black-box suite.
    AllWithoutHosts,
    /// The workspace's default members: `sn17` and what it is made of.
    Product,
    Named(&'a [&'a str]),
}

/// The test programs of one build. Other threads take each as soon as it can be run, while the build goes on.
#[derive(Debug, Default)]
pub(crate) struct Programs {
    built: Mutex<Built>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct Built {
    tests: Vec<Program>,
    /// The names of the other programs.
    others: BTreeSet<String>,
    is_over: bool,
}

impl Programs {
    /// Builds them, for those who do nothing meanwhile.
    pub(crate) fn of(workspace: &Workspace, packages: Packages<'_>, report: &Report) -> Self {
        let programs = Self::default();
        programs.build(workspace, packages, Lints::Off, report);
        programs
    }

    /// Builds the unit and integration tests. What was built before another package failed is still worth running.
    pub(crate) fn build(&self, workspace: &Workspace, packages: Packages<'_>, lints: Lints, report: &Report) {
        let mut command = cargo_test(workspace, packages, lints);
        command.args(["--no-run", "--message-format", "json"]);
        let (mut errors, mut warnings) = (String::new(), Vec::new());
        report.check("build of the tests", || {
            let finished =
                process::run_with(&mut command, BUILD_LIMIT, |line| match message(workspace, line) {
                    Some(Message::Test(program)) => self.change(|built| built.tests.push(program)),
                    Some(Message::Program(name)) => self.change(|built| built.others.extend([name])),
                    Some(Message::Said { is_error: true, text }) => errors.push_str(&text),
                    Some(Message::Said { is_error: false, text }) => warnings.push(text),
                    None => {}
                });
            self.change(|built| built.is_over = true);
            let finished = finished?;
            anyhow::ensure!(finished.is_success, "{errors}{}cargo: {}", finished.stderr, finished.ending);
            Ok(())
        });
        if lints == Lints::On {
            report.check("clippy", || {
                anyhow::ensure!(warnings.is_empty(), "{}", warnings.concat());
                Ok(())
            });
        }
    }

    /// Waits until this suite can be run; none if the build ends without it.
    pub(crate) fn suite(&self, name: &str) -> Option<Program> {
        self.wait_for(|program| program.suite == name)
    }

    /// Each program once, as soon as it can be run.
    pub(crate) fn each(&self) -> impl Iterator<Item = Program> {
        let mut taken = Vec::new();
        std::iter::from_fn(move || {
            let program = self.wait_for(|program| !taken.contains(program))?;
            taken.push(program.clone());
            Some(program)
        })
    }

    fn wait_for(&self, is_wanted: impl Fn(&Program) -> bool) -> Option<Program> {
        let mut built = self.built.lock();
        while !built.is_over && built.ready(&is_wanted).is_none() {
            self.changed.wait(&mut built);
        }
        built.ready(&is_wanted).cloned()
    }

    fn change(&self, change: impl FnOnce(&mut Built)) {
        change(&mut self.built.lock());
        self.changed.notify_all();
    }
}

impl Built {
    /// Once the build is over, a test finds or builds what it lacks itself.
    fn ready(&self, is_wanted: impl Fn(&Program) -> bool) -> Option<&Program> {
        let mut wanted = self.tests.iter().filter(|program| is_wanted(program));
        wanted.find(|program| self.is_over || program.driven.iter().all(|name| self.others.contains(name)))
    }
}

/// Runs the examples in the documentation. With the packages and lints of the tests' build, no library is compiled again.
pub(super) fn run_examples(workspace: &Workspace, packages: Packages<'_>, lints: Lints, report: &Report) {
    libtest::run(report, "examples in the documentation", NATIVE, BUILD_LIMIT, || {
        let mut command = cargo_test(workspace, packages, lints);
        command.arg("--doc");
        Ok(command)
    });
}

/// The black-box suite must also compile as `cargo xtask test` has it.
pub(super) fn check_without_hosts(workspace: &Workspace, lints: Lints, report: &Report) {
    let mut command = cargo_test(workspace, Packages::AllWithoutHosts, lints);
    report
        .check("build without the feature hosts", || process::succeed(command.arg("--no-run"), BUILD_LIMIT));
}

fn cargo_test(workspace: &Workspace, packages: Packages<'_>, lints: Lints) -> Command {
    let mut command = workspace.cargo(&["test", "--no-fail-fast"]);
    match packages {
        Packages::All => command.args(["--workspace", HOSTS_FEATURE]).args(without(&EDGES)),
        Packages::AllWithoutHosts => command.arg("--workspace").args(without(&EDGES)),
        Packages::Product => command.args(["--config", ".cargo/short-tests.toml"]),
        Packages::Named(names) => command.args(names.iter().flat_map(|name| ["--package", name])),
    };
    if cfg!(unix) && std::env::var_os(WRAPPER).is_none() {
        command.env(WRAPPER, workspace.root.join(".ci/compile"));
    }
    if lints == Lints::On {
        // What `cargo clippy` does, except that code comes out of it too, and nothing is compiled twice.
        command.env("RUSTC_WORKSPACE_WRAPPER", CLIPPY);
    }
    command
}

fn without<'a>(packages: &'a [&'a str]) -> impl Iterator<Item = &'a str> {
    packages.iter().flat_map(|package| ["--exclude", package])
}

/// What cargo tells in one line.
#[derive(Debug)]
enum Message {
    /// A test program can be run.
    Test(Program),
    /// Another program can be run.
    Program(String),
    /// What the compiler says about our own sources.
    Said { is_error: bool, text: String },
}

/// The message in one line of cargo's output, if it is of use here.
fn message(workspace: &Workspace, line: &str) -> Option<Message> {
    #[derive(Deserialize)]
    struct Line {
        manifest_path: PathBuf,
        target: Target,
        profile: Option<Profile>,
        executable: Option<PathBuf>,
        message: Option<Diagnostic>,
    }
    #[derive(Deserialize)]
    struct Target {
        name: String,
        kind: Vec<String>,
    }
    #[derive(Deserialize)]
    struct Profile {
        test: bool,
    }
    #[derive(Deserialize)]
    struct Diagnostic {
        level: String,
        rendered: Option<String>,
    }

    let line: Line = serde_json::from_str(line).ok()?;
    if let Some(Diagnostic { level, rendered }) = line.message {
        let is_error = level.starts_with("error");
        let is_fault = is_error || level == "warning";
        return is_fault.then(|| Message::Said { is_error, text: rendered.unwrap_or_default() });
    }
    let executable = line.executable?;
    if !line.profile.is_some_and(|profile| profile.test) {
        return Some(Message::Program(line.target.name));
    }
    let folder = line.manifest_path.parent()?.to_path_buf();
    let package = folder.file_name()?.to_string_lossy().into_owned();
    let kind = line.target.kind.first().map(String::as_str);
    let suite = if kind == Some("lib") { package } else { format!("{package}/{}", line.target.name) };
    // A test inside a crate cannot name the programs of its package.
    let own = workspace.programs_in(&folder).filter(|_| kind == Some("test"));
    let others: &[&str] = match suite.as_str() {
        BLACK_BOX => &[DRIVEN],
        ADAPTERS => &DEPLOYED,
        _ => &[],
    };
    let driven = own.chain(others.iter().copied()).map(str::to_owned).collect();
    Some(Message::Test(Program { suite, folder, executable, driven }))
}

#[cfg(test)]
mod tests {
    use std::thread;

    use super::*;

    fn message(line: &str) -> Option<Message> {
        let workspace =
            Workspace { root: "/x".into(), target: "/x/target".into(), packages: Vec::new(), is_full: false };
        super::message(&workspace, line)
    }

    #[test]
    fn a_test_program_is_known_by_its_package_and_target() {
        let built = r#"{"reason":"compiler-artifact","manifest_path":"/x/crates/core/Cargo.toml","target":{"kind":["test"],"name":"it"},"profile":{"test":true},"executable":"/x/it"}"#;
        let Some(Message::Test(program)) = message(built) else { panic!("{built}") };
        assert_eq!((program.suite.as_str(), program.folder.to_str()), ("core/it", Some("/x/crates/core")));
        let program = message(&built.replace("\"test\":true", "\"test\":false"));
        assert!(matches!(program, Some(Message::Program(name)) if name == "it"));
        assert!(message("not from cargo").is_none());
    }

    #[test]
    fn a_test_program_waits_for_what_it_drives() {
        let program = |suite: &str, driven: &[&str]| Program {
            suite: suite.into(),
            folder: PathBuf::new(),
            executable: PathBuf::new(),
            driven: driven.iter().map(|name| (*name).to_owned()).collect(),
        };
        let programs = Programs::default();
        let add = |suite, driven| programs.change(|built| built.tests.push(program(suite, driven)));
        let mut suites = programs.each().map(|program| program.suite);
        add("cli/it", &["sn17"]);
        add("gpu-workers/it", &["scorer", "duelist"]);
        programs.change(|built| built.others.extend(["scorer".into()]));
        add("core/it", &[]);
        assert_eq!(suites.next().unwrap(), "core/it");
        thread::scope(|scope| {
            let built = scope.spawn(|| programs.suite("cli/it"));
            let never_built = scope.spawn(|| programs.suite("never/built"));
            programs.change(|built| built.others.extend(["sn17".into()]));
            assert!(built.join().unwrap().is_some());
            assert_eq!(suites.next().unwrap(), "cli/it");
            programs.change(|built| built.is_over = true);
            assert_eq!(never_built.join().unwrap(), None);
        });
        assert_eq!(suites.collect::<Vec<_>>(), ["gpu-workers/it"]);
    }

    #[test]
    fn warnings_are_told_from_errors_and_notes() {
        let said = |level: &str| {
            let line = format!(
                r#"{{"manifest_path":"/x/Cargo.toml","target":{{"kind":["lib"],"name":"x"}},"message":{{"level":"{level}","rendered":"text"}}}}"#
            );
            message(&line).map(|message| matches!(message, Message::Said { is_error: true, .. }))
        };
        assert_eq!([said("error"), said("warning"), said("note")], [Some(true), Some(false), None]);
    }
}
