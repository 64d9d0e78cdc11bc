//! Programs and libraries of others that the checks need, fetched at their first use and kept in the user's cache.

pub(crate) mod conda;
pub(crate) mod debian;
pub(crate) mod lychee;
pub(crate) mod onnx_runtime;
pub(crate) mod qemu;
pub(crate) mod rustup;
pub(crate) mod vulkan;

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

pub(crate) use sn17_deploy::installer::tools::{installed, step};
pub(crate) use sn17_deploy::installer::{cache, environment};

use crate::report::Skipped;

/// Names and values of the variables that tell a program where its tools are.
pub(crate) type Variables = Vec<(&'static str, PathBuf)>;

pub(crate) const NPM_LOCK: &str = "package-lock.json";

/// Installs what the lock file of a folder names.
pub(crate) fn npm_install(folder: &Path, limit: Duration) -> Result<(), Skipped> {
    let mut npm = Command::new("npm");
    npm.args(["ci", "--engine-strict", "--no-audit", "--no-fund"]).current_dir(folder);
    step("npm ci, which needs Node.js 26", &mut npm, limit).map(drop)
}

/// The search path for programs, with these folders first.
pub(crate) fn path_with(first: &[&Path]) -> Result<OsString, env::JoinPathsError> {
    let others = env::var_os("PATH").unwrap_or_default();
    env::join_paths(first.iter().map(PathBuf::from).chain(env::split_paths(&others)))
}
