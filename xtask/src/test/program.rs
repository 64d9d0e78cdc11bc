//! A test program of the workspace, and how it is run.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use crate::hand_over::give_fixtures;
use crate::report::{NATIVE, Report};
use crate::test::libtest;
use crate::test::suites::{
    BLACK_BOX, Host, IMAGES_FILTER, LANGUAGE_MODEL, LANGUAGE_MODEL_FILTER, WITH_HOSTS,
};
use crate::workspace::Workspace;

/// At the lowest priority, the five minutes of the models' tests can become half an hour.
pub(super) const RUN_LIMIT: Duration = Duration::from_secs(3600);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Program {
    /// Package and target.
    pub(crate) suite: String,
    /// The package's folder, in which cargo would run it.
    pub(super) folder: PathBuf,
    pub(super) executable: PathBuf,
    /// The programs that its tests run, by their names.
    pub(super) driven: Vec<String>,
}

/// Runs the tests of one program that need neither a deployment nor a language model, with `variables` in their
/// environment.
pub(crate) fn run(
    workspace: &Workspace,
    program: &Program,
    variables: &[(&'static str, PathBuf)],
    report: &Report,
) {
    run_without(&[], workspace, program, variables, report);
}

/// The same without those that are left to `--hosts`.
pub(super) fn run_quick(workspace: &Workspace, program: &Program, report: &Report) {
    let left = WITH_HOSTS.iter().find(|(suite, _)| *suite == program.suite);
    run_without(left.map_or(&[], |(_, filters)| filters), workspace, program, &[], report);
}

fn run_without(
    filters: &[&str],
    workspace: &Workspace,
    program: &Program,
    variables: &[(&'static str, PathBuf)],
    report: &Report,
) {
    let mut command = program.command(workspace);
    command.args(filters.iter().flat_map(|filter| ["--skip", filter]));
    if program.suite == BLACK_BOX {
        for host in Host::ALL {
            command.args(["--skip", host.filter()]);
        }
        command.args(["--skip", IMAGES_FILTER]);
    }
    if program.suite == LANGUAGE_MODEL {
        command.args(["--skip", LANGUAGE_MODEL_FILTER]);
    }
    command.envs(variables.iter().map(|(name, value)| (name, value)));
    libtest::run(report, &program.suite, NATIVE, RUN_LIMIT, || Ok(command));
}

impl Program {
    /// A run of all its tests.
    pub(crate) fn command(&self, workspace: &Workspace) -> Command {
        let mut command = Command::new(&self.executable);
        self.prepare(workspace, &mut command);
        command
    }

    /// Gives a run of all its tests to a command that runs what its arguments say.
    pub(crate) fn append_to(&self, workspace: &Workspace, command: &mut Command) {
        self.prepare(workspace, command.arg(&self.executable));
    }

    fn prepare(&self, workspace: &Workspace, command: &mut Command) {
        command.arg("--show-output").current_dir(&self.folder).env("CARGO_MANIFEST_DIR", &self.folder);
        // As under cargo: a failed test may name its package in the command that mends it.
        let package = self.folder.file_name().and_then(|folder| workspace.in_folder(folder.to_str()?));
        command.envs(package.map(|name| ("CARGO_PKG_NAME", name)));
        libtest::report_times(command);
        workspace.tell_size(command);
        give_fixtures(workspace, command);
    }
}
