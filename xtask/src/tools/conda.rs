//! Single programs of conda-forge for Linux on x86-64, which take seconds to fetch.

use std::env::consts::{ARCH, OS};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use fs_err as fs;
use ruzstd::decoding::StreamingDecoder;
use sha2::{Digest as _, Sha256};

use crate::tools::{self, cache};
use crate::workspace::Workspace;

const CHANNEL: &str = "https://conda.anaconda.org/conda-forge/linux-64";
/// Python is needed anyway, and follows the user's proxy and certificates.
const DOWNLOAD: &str = "import sys, urllib.request; urllib.request.urlretrieve(*sys.argv[1:])";
const STEP_LIMIT: Duration = Duration::from_secs(1800);

/// A program from crates.io: conda-forge's build where that runs, and compiled by cargo elsewhere.
#[derive(Debug)]
pub(crate) struct RustProgram {
    pub(crate) name: &'static str,
    pub(crate) version: &'static str,
    /// Conda-forge's name for its build of that version.
    pub(crate) build: &'static str,
    pub(crate) sha256: &'static str,
}

impl RustProgram {
    /// Returns the program's path, and installs the program at its first use.
    pub(crate) fn install(&self, workspace: &Workspace) -> anyhow::Result<PathBuf> {
        let Self { name, version, build, sha256 } = self;
        let folder = cache::kept(name, &format!("{version} {OS} {ARCH}"), |folder| {
            if runs_here() {
                return unpack(&format!("{name}-{version}-{build}"), sha256, folder);
            }
            let mut cargo = workspace.cargo(&["install", name, "--locked", "--version", version, "--root"]);
            tools::step(&format!("cargo install {name}"), cargo.arg(folder), STEP_LIMIT)?;
            Ok(())
        })?;
        Ok(folder.join("bin").join(name))
    }
}

pub(crate) fn runs_here() -> bool {
    (OS, ARCH) == ("linux", "x86_64")
}

/// A conda package is a zip file that holds its files as a `.tar.zst`.
pub(crate) fn unpack(name: &str, sha256: &str, folder: &Path) -> anyhow::Result<()> {
    let scratch = tempfile::tempdir()?;
    let (url, package) = (format!("{CHANNEL}/{name}.conda"), scratch.path().join("package.zip"));
    let mut download = Command::new("python3");
    tools::step(&url, download.args(["-c", DOWNLOAD, &url]).arg(&package), STEP_LIMIT)?;
    let found = hex::encode(Sha256::digest(fs::read(&package)?));
    anyhow::ensure!(
        found == sha256,
        "{url} has the SHA-256 {found}, not {sha256}: check your proxy, and try again"
    );
    let mut unzip = Command::new("python3");
    unzip.args(["-m", "zipfile", "-e"]).arg(&package).arg(scratch.path());
    tools::step("python3 -m zipfile", &mut unzip, STEP_LIMIT)?;
    let files = fs::File::open(scratch.path().join(format!("pkg-{name}.tar.zst")))?;
    Ok(tar::Archive::new(StreamingDecoder::new(files)?).unpack(folder)?)
}
