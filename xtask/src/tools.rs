//! Programs and libraries of others that the checks need, fetched at their first use and kept in the user's cache.

pub(crate) mod cache;
pub(crate) mod debian;
pub(crate) mod environment;
pub(crate) mod mdbook;
pub(crate) mod rustup;
pub(crate) mod vulkan;

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::process;
use crate::report::Skipped;

/// Names and values of the variables that tell a program where its tools are.
pub(crate) type Variables = Vec<(&'static str, PathBuf)>;

/// Runs one step of getting a tool; its standard output. If it fails, whatever needs the tool is skipped.
pub(crate) fn step(what: &str, command: &mut Command, limit: Duration) -> Result<String, Skipped> {
    match process::run(command, limit) {
        Ok(finished) if finished.is_success => Ok(finished.stdout),
        Ok(finished) => Err(Skipped(format!("{what}: {}", finished.last_words()))),
        Err(error) => Err(Skipped(format!("{what}: {error:#}"))),
    }
}

/// Installs what the `package.json` of a folder names.
pub(crate) fn npm_install(folder: &Path, limit: Duration) -> Result<(), Skipped> {
    let mut npm = Command::new("npm");
    npm.args(["install", "--no-package-lock", "--no-audit", "--no-fund"]).current_dir(folder);
    step("npm install, which needs Node.js 20", &mut npm, limit).map(drop)
}

/// The program of this name on the search path, or in `/usr/sbin`, which only root has on it.
pub(crate) fn installed(name: &str) -> Option<PathBuf> {
    let paths = env::var_os("PATH").unwrap_or_default();
    let folders = env::split_paths(&paths).chain([PathBuf::from("/usr/sbin")]);
    folders.map(|folder| folder.join(name)).find(|program| program.is_file())
}

/// The search path for programs, with these folders first.
pub(crate) fn path_with(first: &[&Path]) -> Result<OsString, env::JoinPathsError> {
    let others = env::var_os("PATH").unwrap_or_default();
    env::join_paths(first.iter().map(PathBuf::from).chain(env::split_paths(&others)))
}
