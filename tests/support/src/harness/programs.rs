//! Finds the programs under test, and builds them if necessary.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;
use std::time::SystemTime;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

pub fn sn17() -> &'static Path {
    static PATH: OnceLock<PathBuf> = OnceLock::new();
    PATH.get_or_init(|| find("SN17_BIN", "sn17-cli", "sn17", &["crates"]))
}

pub fn scorer() -> PathBuf {
    find("SN17_SCORER_BIN", "sn17-gpu-workers", "scorer", &["crates", "gpu-workers"])
}

pub fn duelist() -> PathBuf {
    find("SN17_DUELIST_BIN", "sn17-gpu-workers", "duelist", &["crates", "gpu-workers"])
}

/// The program that `variable` names, or else the program of the caller's build profile. Plain `cargo test` has built that
/// program, but `cargo test -p sn17-tests` has not, so cargo runs if any source is newer.
fn find(variable: &str, package: &str, program: &str, sources: &[&str]) -> PathBuf {
    if let Some(path) = env::var_os(variable) {
        return std::path::absolute(path).unwrap();
    }
    let caller = env::current_exe().unwrap();
    // Cargo keeps a test's program in the profile's folder `build`.
    let folder = caller.ancestors().find(|folder| folder.join("build").is_dir()).unwrap();
    let path = folder.join(format!("{program}{}", env::consts::EXE_SUFFIX));
    let mut sources = sources.iter().chain(&["Cargo.toml", "Cargo.lock"]);
    if !path.exists()
        || sources.any(|source| last_change(&Path::new(ROOT).join(source)) >= last_change(&path))
    {
        let status = cargo_build(folder).args(["--package", package]).current_dir(ROOT).status().unwrap();
        assert!(status.success(), "cannot build {program}; set {variable} to use an existing program");
    }
    path
}

/// A build into a profile's folder, such as `target/debug`, that reuses all that was built there with these tests.
fn cargo_build(folder: &Path) -> Command {
    let name = folder.file_name().unwrap().to_str().unwrap();
    let profile = if name == "debug" { "dev" } else { name };
    let mut build = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    build.args(["build", "--quiet", "--profile", profile, "--target-dir"]).arg(folder.parent().unwrap());
    // Cargo has told these tests about their own package. Some build scripts, that of `ring` among them, are run again
    // when that changes, and all that depends on them is compiled again.
    let is_told = |name: &str| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_");
    for (name, _) in env::vars_os() {
        if name.to_str().is_some_and(is_told) {
            build.env_remove(name);
        }
    }
    build
}

/// The modification time of a file, or of the newest file in a folder.
fn last_change(path: &Path) -> SystemTime {
    let metadata = path.symlink_metadata().unwrap();
    if !metadata.is_dir() {
        return metadata.modified().unwrap();
    }
    let changes = path.read_dir().unwrap().map(|entry| last_change(&entry.unwrap().path()));
    changes.max().unwrap_or(SystemTime::UNIX_EPOCH)
}
