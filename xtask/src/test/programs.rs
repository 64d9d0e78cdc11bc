//! The test binaries of one build, and the runs that the jobs make of them.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, ensure};

use super::build::{self, BUILD_LIMIT, Packages};
use super::libtest;
use super::nextest::{self, Binaries};
use crate::hand_over::give_fixtures;
use crate::process;
use crate::report::{NATIVE, Report, Test};
use crate::workspace::Workspace;

/// Beside other jobs, the five minutes of the models' tests can become half an hour.
const ONE_PROCESS_LIMIT: Duration = Duration::from_secs(3600);

#[derive(Debug, Default)]
pub(crate) struct Programs {
    /// `None` if the build has failed.
    binaries: Option<Binaries>,
    /// The programs that the tests start, each after the variable that names it. Without the variable, a test would start
    /// a build of its own, which would wait for the lints.
    driven: &'static [(&'static str, &'static str)],
}

/// Which tests to run, and how to report them.
#[derive(Clone, Copy, Debug)]
pub(super) struct Run<'a> {
    pub(super) label: &'a str,
    pub(super) host: &'a str,
    /// Selects only the tests whose names contain one of these. Each must match a test, so that a rename cannot drop tests.
    pub(super) names: &'a [&'a str],
    /// Leaves out the tests that plain `cargo test` runs.
    pub(super) only_ignored: bool,
}

impl<'a> Run<'a> {
    pub(super) const fn new(label: &'a str) -> Self {
        Self { label, host: NATIVE, names: &[], only_ignored: false }
    }

    fn check_names(self, tests: Vec<Test>) -> anyhow::Result<Vec<Test>> {
        for name in self.names {
            ensure!(
                tests.iter().any(|test| test.name.contains(name)),
                "no test matches `{name}`: {tests:#?}"
            );
        }
        Ok(tests)
    }
}

impl Programs {
    /// Builds the unit and integration tests, and the programs of their packages. Runs the examples in the
    /// documentation that plain `cargo test` does not.
    pub(crate) fn build(workspace: &Workspace, packages: Packages<'_>, report: &Report) -> Self {
        let name = packages.name();
        let is_beyond_product = matches!(packages, Packages::Aws | Packages::Tools);
        println!("building the tests of {name}");
        let binaries = report.check(&format!("build of {name}"), || {
            // The others' tests drive `sn17`. They get the program that users have, with its own features.
            if is_beyond_product {
                build::build_sn17(workspace)?;
            }
            Binaries::build(workspace, BUILD_LIMIT, |command| packages.select_tests(workspace, command))
        });
        // Now, since they need cargo's folder, which the lints take while the other tests run.
        if is_beyond_product && binaries.is_some() {
            build::run_examples(workspace, packages, report);
        }
        Self { binaries, driven: packages.driven() }
    }

    /// Runs every test, also those that plain `cargo test` ignores.
    pub(super) fn run_all(&self, workspace: &Workspace, report: &Report, label: &str) {
        self.run(workspace, report, Run::new(label), "all()", |_| Ok(()));
    }

    /// Runs the tests of a nextest filterset, each in its own process. `prepare` completes the command `cargo nextest run`.
    pub(super) fn run(
        &self,
        workspace: &Workspace,
        report: &Report,
        run: Run<'_>,
        filterset: &str,
        prepare: impl FnOnce(&mut Command) -> anyhow::Result<()>,
    ) {
        report.suite(run.label, || {
            let mut command = self.binaries()?.command(workspace)?;
            command.args(["--run-ignored", if run.only_ignored { "only" } else { "all" }]);
            command.args(["--filterset", filterset]).args(run.names);
            prepare(&mut command)?;
            self.set_variables(workspace, &mut command);
            run.check_names(nextest::run(workspace, run.label, run.host, &mut command)?)
        });
    }

    /// Runs tests of one binary in a single process, as `cargo test` would if it did not wait for other builds.
    /// This is for tests that share an object in memory, which a nextest test group cannot give them.
    pub(super) fn run_in_one_process(
        &self,
        workspace: &Workspace,
        report: &Report,
        run: Run<'_>,
        binary_id: &str,
        prepare: impl FnOnce(&mut Command),
    ) {
        report.suite(run.label, || {
            let package = binary_id.split("::").next().unwrap_or_default();
            let folder = workspace.folder_of(package)?;
            let mut command = Command::new(self.binaries()?.path(binary_id)?);
            command.current_dir(folder).env("CARGO_MANIFEST_DIR", folder).env("CARGO_PKG_NAME", package);
            command.arg(if run.only_ignored { "--ignored" } else { "--include-ignored" }).args(run.names);
            prepare(&mut command);
            self.set_variables(workspace, &mut command);
            let finished = process::run(&mut command, ONE_PROCESS_LIMIT)?;
            run.check_names(libtest::read(binary_id, run.host, &finished))
        });
    }

    fn binaries(&self) -> anyhow::Result<&Binaries> {
        self.binaries.as_ref().context("the tests were not built")
    }

    fn set_variables(&self, workspace: &Workspace, command: &mut Command) {
        for (variable, name) in self.driven {
            // A developer may have named another build.
            if std::env::var_os(variable).is_none() {
                command.env(variable, workspace.program(name));
            }
        }
        workspace.tell_size(command);
        give_fixtures(workspace, command);
    }
}
