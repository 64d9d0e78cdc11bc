//! Finds the system's tools, and runs the steps of an installation.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;
use std::{env, fmt};

use crate::installer::process;

/// The error of something that cannot be tried on this machine, with the reason.
#[derive(Debug)]
pub struct Skipped(pub String);

impl fmt::Display for Skipped {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for Skipped {}

/// Runs one step of getting a tool; its standard output. If it fails, whatever needs the tool is skipped.
pub fn step(what: &str, command: &mut Command, limit: Duration) -> Result<String, Skipped> {
    match process::run(command, limit) {
        Ok(finished) if finished.is_success => Ok(finished.stdout),
        Ok(finished) => Err(Skipped(format!("{what}: {}", finished.last_words()))),
        Err(error) => Err(Skipped(format!("{what}: {error:#}"))),
    }
}

/// The program of this name on the search path, or in `/usr/sbin`, which only root has on it.
pub fn installed(name: &str) -> Option<PathBuf> {
    let paths = env::var_os("PATH").unwrap_or_default();
    let folders = env::split_paths(&paths).chain([PathBuf::from("/usr/sbin")]);
    folders.map(|folder| folder.join(name)).find(|program| program.is_file())
}
