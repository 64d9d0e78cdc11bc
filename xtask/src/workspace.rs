//! The workspace as `cargo metadata` describes it.

use std::env;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context;
use serde::Deserialize;

#[derive(Debug)]
pub(crate) struct Workspace {
    /// The folder of the root manifest.
    pub(crate) root: PathBuf,
    /// Where cargo builds.
    pub(crate) target: PathBuf,
    /// Our own packages.
    pub(crate) packages: Vec<Package>,
    /// The ids of those that cargo builds where none is named.
    pub(crate) default_members: Vec<String>,
    /// Whether everything is to be done, and in its full size.
    pub(crate) is_full: bool,
}

/// Has everything done in its full size, as `--full` does; the tests look at it too.
const FULL: &str = "SN17_FULL";

/// One of our own packages.
#[derive(Debug, Deserialize)]
pub(crate) struct Package {
    id: String,
    pub(crate) name: String,
    pub(crate) manifest_path: PathBuf,
    pub(crate) dependencies: Vec<Dependency>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Dependency {
    pub(crate) name: String,
    /// None for a normal dependency, else `dev` or `build`.
    pub(crate) kind: Option<String>,
}

impl Workspace {
    pub(crate) fn load(is_full: bool) -> anyhow::Result<Self> {
        #[derive(Deserialize)]
        struct Metadata {
            workspace_root: PathBuf,
            target_directory: PathBuf,
            packages: Vec<Package>,
            workspace_default_members: Vec<String>,
        }
        let output = Command::new(cargo())
            .args(["metadata", "--format-version", "1", "--no-deps"])
            .output()
            .context("cannot run cargo metadata")?;
        if !output.status.success() {
            anyhow::bail!("cargo metadata failed: {}", String::from_utf8_lossy(&output.stderr).trim());
        }
        let metadata: Metadata =
            serde_json::from_slice(&output.stdout).context("cannot read cargo's metadata")?;
        Ok(Self {
            root: metadata.workspace_root,
            target: metadata.target_directory,
            packages: metadata.packages,
            default_members: metadata.workspace_default_members,
            is_full: is_full || env::var_os(FULL).is_some(),
        })
    }

    pub(crate) fn has(&self, package: &str) -> bool {
        self.packages.iter().any(|candidate| candidate.name == package)
    }

    /// Whether plain `cargo test` tests it.
    pub(crate) fn is_default(&self, package: &Package) -> bool {
        self.default_members.contains(&package.id)
    }

    pub(crate) fn in_folder(&self, name: &str) -> Option<&str> {
        let is_there =
            |package: &&Package| package.manifest_path.parent().is_some_and(|folder| folder.ends_with(name));
        self.packages.iter().find(is_there).map(|package| package.name.as_str())
    }

    pub(crate) fn folder_of(&self, package: &str) -> anyhow::Result<&Path> {
        let found = self.packages.iter().find(|candidate| candidate.name == package);
        found
            .and_then(|found| found.manifest_path.parent())
            .with_context(|| format!("{package} is no package"))
    }

    /// The folder of reports and of what is kept between runs, beside the root manifest wherever cargo builds.
    pub(crate) fn keep(&self) -> PathBuf {
        self.root.join("target")
    }

    /// A command of cargo in the root folder, as if it came from a shell.
    pub(crate) fn cargo(&self, arguments: &[&str]) -> Command {
        let mut command = self.command(cargo());
        command.args(arguments);
        command
    }

    /// The same for a program that runs cargo.
    pub(crate) fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        command.current_dir(&self.root);
        // Cargo has told this program about its own package. Some build scripts, that of `ring` among them, are run again
        // when that changes, and all that depends on them is compiled again.
        for (name, _) in env::vars_os() {
            let is_told = |name: &str| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_");
            if name.to_str().is_some_and(is_told) {
                command.env_remove(name);
            }
        }
        command
    }

    /// Tells a test program how much it is to do.
    pub(crate) fn tell_size(&self, command: &mut Command) {
        if self.is_full {
            command.env(FULL, "1");
        }
    }

    /// A program that was built with the tests, by its name in cargo's folder for them.
    pub(crate) fn program(&self, name: &str) -> PathBuf {
        self.target.join("debug").join(format!("{name}{}", env::consts::EXE_SUFFIX))
    }

    /// The sample files that are no part of the repository: `SN17_FIXTURES`, else `../shared/fixtures` if that is
    /// a folder.
    pub(crate) fn fixtures(&self) -> Option<PathBuf> {
        if let Some(folder) = env::var_os("SN17_FIXTURES") {
            return Some(PathBuf::from(folder));
        }
        let folder = self.root.parent()?.join("shared/fixtures");
        folder.is_dir().then_some(folder)
    }

    /// `path` as seen from the root folder, for messages.
    pub(crate) fn relative<'a>(&self, path: &'a Path) -> &'a Path {
        path.strip_prefix(&self.root).unwrap_or(path)
    }
}

/// The cargo that runs this program, else the one on the path.
fn cargo() -> OsString {
    env::var_os("CARGO").unwrap_or_else(|| "cargo".into())
}
