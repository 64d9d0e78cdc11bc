//! This clone of the repository as the source of a deployment.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use clap::ValueEnum;
use sn17_deploy::account::Account;
use sn17_deploy::architecture::Architecture;
use sn17_deploy::progress::Progress;
use sn17_deploy::sn17::Sn17;
use sn17_deploy::source::{Code, Source};

use super::build::{self, Part};
use super::{dev_build, release};
use crate::workspace::Workspace;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Build {
    /// Build them for Lambda.
    Shipped,
    /// Take what `cargo xtask aws build` has made.
    Done,
    /// Take those that `cargo xtask aws up` has built, for an emulator.
    Dev,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Checkout<'a> {
    pub(crate) workspace: &'a Workspace,
    pub(crate) build: Build,
}

impl<'a> Checkout<'a> {
    pub(crate) const fn dev(workspace: &'a Workspace) -> Self {
        Self { workspace, build: Build::Dev }
    }

    /// Writes all that `sn17-aws` deploys, into the folder above that program's own.
    pub(crate) fn write_release(self, root: &Path, progress: Progress) -> anyhow::Result<()> {
        let (workspace, folder) = (self.workspace, &build::emptied(root.join(sn17_deploy::release::FOLDER))?);
        self.template(Code::complete(Architecture::Arm64), folder, progress)?;
        release::add_front_and_edges(workspace, folder, &self.redirector(progress)?)
    }

    /// Runs a command of `sn17-aws`, which needs AWS's SDK; whether it has succeeded.
    pub(crate) fn forward(self, command: &str, arguments: &[OsString]) -> anyhow::Result<bool> {
        let (workspace, progress) = (self.workspace, Progress::shown());
        let sn17 = if self.build == Build::Dev {
            self.sn17(progress)?
        } else {
            build::compile(&mut workspace.cargo(&["build", "--package", "sn17-deploy"]))?;
            Self { build: Build::Done, ..self }.sn17(progress)?
        };
        if command == "restore" {
            self.write_release(&workspace.target, progress)?;
        }
        Ok(Command::new(sn17.program.with_file_name("sn17-aws"))
            .arg(command)
            .args(arguments)
            .status()?
            .success())
    }
}

impl Source for Checkout<'_> {
    fn command(&self) -> &'static str {
        "cargo xtask aws"
    }

    fn root(&self) -> &Path {
        &self.workspace.root
    }

    fn architecture(&self, account: &Account) -> anyhow::Result<Option<Architecture>> {
        let is_dev = self.build == Build::Dev;
        anyhow::ensure!(
            !is_dev || account.emulator.is_some(),
            "Lambda may not start what `cargo build` makes: leave --build out"
        );
        Ok(is_dev.then_some(Architecture::OF_THIS_MACHINE))
    }

    fn sn17(&self, progress: Progress) -> anyhow::Result<Sn17> {
        let Self { workspace, build } = *self;
        if build == Build::Dev {
            let program = workspace.program("sn17");
            anyhow::ensure!(program.is_file(), "nothing is built yet: run `cargo xtask aws up` first");
            return Ok(Sn17 { program });
        }
        if build == Build::Shipped {
            if let Some(notice) = build::first_build_notice(workspace) {
                progress.say("time", &notice);
            }
            // A tool that cannot be installed fails before the first long build.
            progress.during("tools", "cargo-lambda and Zig", |_| build::tools(Architecture::X86_64))?;
        }
        progress.say("build", "sn17");
        // The README's own build, which an operator is likely to have.
        build::compile(&mut workspace.cargo(&["build", "--package", "sn17-cli"]))?;
        Ok(Sn17 { program: workspace.program("sn17") })
    }

    fn redirector(&self, progress: Progress) -> anyhow::Result<PathBuf> {
        if self.build == Build::Dev {
            return Ok(self.workspace.program("redirector"));
        }
        progress.say("build", "the redirector");
        build::redirector(self.workspace)
    }

    fn template(&self, code: Code, temporary: &Path, progress: Progress) -> anyhow::Result<PathBuf> {
        let Self { workspace, build } = *self;
        if build == Build::Dev {
            return dev_build::lay_out(workspace, temporary, code);
        }
        let scorer = code.has_scorer.then_some((Part::Scorer, "the scoring function"));
        for (part, name) in [(Part::Functions, "the functions")].into_iter().chain(scorer) {
            if build == Build::Shipped {
                progress.say("build", name);
                part.build(workspace, code)?;
            }
            part.checked(workspace, code)?;
        }
        let write_zip = |function: &str, zip: &Path| {
            release::zip(&workspace.root.join(build::code_folder(function)), zip, 9)
        };
        release::lay_out(workspace, temporary, code, write_zip)
    }
}
