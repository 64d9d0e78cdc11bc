//! An unpacked release archive as the source of a deployment.

use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::ValueEnum;
use fs_err as fs;

use crate::account::Account;
use crate::architecture::Architecture;
use crate::progress::Progress;
use crate::sn17::Sn17;
use crate::source::{Code, Source};

/// The archive's folder of templates and functions.
pub const FOLDER: &str = "share/sn17";
/// The file in it that names the functions' processor.
pub const ARCHITECTURE: &str = "functions/architecture";
pub const REDIRECTOR: &str = "infra/front/redirector";

#[derive(Debug)]
pub struct Release {
    programs: PathBuf,
    folder: PathBuf,
}

impl Release {
    /// The one that the running program is part of.
    pub fn installed() -> anyhow::Result<Self> {
        let program =
            std::env::current_exe().and_then(fs::canonicalize).context("cannot find this program")?;
        let programs = program.parent().context("this program has no parent folder")?.to_owned();
        Ok(Self { folder: programs.with_file_name(FOLDER), programs })
    }
}

impl Source for Release {
    fn command(&self) -> &'static str {
        "sn17-aws"
    }

    fn root(&self) -> &Path {
        &self.folder
    }

    fn architecture(&self, _: &Account) -> anyhow::Result<Option<Architecture>> {
        let name = fs::read_to_string(existing(self.folder.join(ARCHITECTURE))?)?;
        Architecture::from_str(name.trim(), false).map(Some).map_err(anyhow::Error::msg)
    }

    fn sn17(&self, _: Progress) -> anyhow::Result<Sn17> {
        Ok(Sn17 { program: existing(self.programs.join("sn17"))? })
    }

    fn redirector(&self, _: Progress) -> anyhow::Result<PathBuf> {
        existing(self.folder.join(REDIRECTOR))
    }

    fn template(&self, _: Code, _: &Path, _: Progress) -> anyhow::Result<PathBuf> {
        existing(self.folder.join("template.yaml"))
    }
}

fn existing(file: PathBuf) -> anyhow::Result<PathBuf> {
    anyhow::ensure!(
        file.is_file(),
        "{} is missing: keep the archive's folders `bin` and `share` side by side, or use `cargo xtask aws` in a clone",
        file.display()
    );
    Ok(file)
}
