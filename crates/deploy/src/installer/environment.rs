//! Environments of Python packages, made once and kept between runs.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::installer::{cache, process, tools};

const INSTALL_LIMIT: Duration = Duration::from_secs(900);

/// An environment and how it is made.
#[derive(Debug)]
pub struct Environment {
    pub name: &'static str,
    /// Arguments of pip, one call a line.
    pub recipe: &'static [&'static [&'static str]],
    /// The module that must import in the end.
    pub module: &'static str,
}

/// Installs packages in a tenth of the time that pip takes.
const UV: Environment = Environment { name: "uv", recipe: &[&["install", "uv==0.13.15"]], module: "uv" };

impl Environment {
    /// The folder of its programs, `python` among them; it is made if need be.
    pub fn programs(&self) -> anyhow::Result<PathBuf> {
        let uv = UV.made_with(None).ok().map(|programs| programs.join("uv"));
        self.made_with(uv.as_deref())
    }

    /// The same, with or without the quicker installer.
    fn made_with(&self, uv: Option<&Path>) -> anyhow::Result<PathBuf> {
        // An environment is a link to the Python that has made it.
        let python = tools::installed("python3").and_then(|python| python.canonicalize().ok());
        let folder = cache::kept(self.name, &format!("{:?} {python:?}", self.recipe), |folder| {
            make(uv, folder)?;
            for arguments in self.recipe {
                install(uv, folder, arguments)?;
            }
            let import = format!("import {}", self.module);
            let mut python = Command::new(folder.join("bin/python"));
            tools::step(&import, python.args(["-c", &import]), INSTALL_LIMIT)?;
            Ok(())
        })?;
        Ok(folder.join("bin"))
    }
}

/// A program of an environment. Python may keep what it compiles: where the caller's variable forbids that, as in many
/// containers, each start compiles everything that it imports, which takes longer than most of what is started here.
pub fn command(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.env_remove("PYTHONDONTWRITEBYTECODE");
    command
}

/// Makes an environment that has nothing but pip.
fn make(uv: Option<&Path>, folder: &Path) -> anyhow::Result<()> {
    if let Some(uv) = uv {
        let mut command = Command::new(uv);
        command.args(["--quiet", "venv", "--seed", "--python", "python3"]).arg(folder);
        if process::run(&mut command, INSTALL_LIMIT)?.is_success {
            return Ok(());
        }
    }
    let mut python = Command::new("python3");
    tools::step("python3 -m venv", python.args(["-m", "venv", "--clear"]).arg(folder), INSTALL_LIMIT)?;
    Ok(())
}

/// Does one step of a recipe: with uv, or where that does not do, as behind an index that only pip is told of, with pip.
fn install(uv: Option<&Path>, folder: &Path, arguments: &[&str]) -> anyhow::Result<()> {
    if let Some(uv) = uv {
        let mut command = Command::new(uv);
        command.args(["--quiet", "pip"]).args(arguments).env("VIRTUAL_ENV", folder);
        if process::run(&mut command, INSTALL_LIMIT)?.is_success {
            return Ok(());
        }
    }
    let mut command = Command::new(folder.join("bin/python"));
    command.args(["-m", "pip", "--quiet", "--disable-pip-version-check", "--no-input"]).args(arguments);
    tools::step(&format!("pip {}", arguments.join(" ")), &mut command, INSTALL_LIMIT)?;
    Ok(())
}
