//! mdBook: conda-forge's build on Linux for x86-64, which takes seconds to fetch, and compiled by cargo elsewhere.

use std::env::consts::{ARCH, OS};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use fs_err as fs;
use ruzstd::decoding::StreamingDecoder;
use sha2::{Digest as _, Sha256};

use crate::tools::{self, cache};
use crate::workspace::Workspace;

const VERSION: &str = "0.5.2";
const CHANNEL: &str = "https://conda.anaconda.org/conda-forge/linux-64";
/// Conda-forge's name for its build of that version, and the SHA-256 of the package.
const BUILD: &str = "hb17b654_0";
const SHA256: &str = "2657d098213214b835a905e8fadb4e07420e74743462e3fa8951c5b7cc6e1947";
/// Python is needed anyway, and follows the user's proxy and certificates.
const DOWNLOAD: &str = "import sys, urllib.request; urllib.request.urlretrieve(*sys.argv[1:])";
const STEP_LIMIT: Duration = Duration::from_secs(1800);

/// The program, which is installed if need be.
pub(crate) fn program(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let folder = cache::kept("mdbook", &format!("{VERSION} {OS} {ARCH}"), |folder| {
        if (OS, ARCH) == ("linux", "x86_64") {
            return fetch(folder);
        }
        let mut cargo = workspace.cargo(&["install", "mdbook", "--locked", "--version", VERSION, "--root"]);
        tools::step("cargo install mdbook", cargo.arg(folder), STEP_LIMIT)?;
        Ok(())
    })?;
    Ok(folder.join("bin/mdbook"))
}

/// A conda package is a zip file that holds its files as a `.tar.zst`.
fn fetch(folder: &Path) -> anyhow::Result<()> {
    let (name, scratch) = (format!("mdbook-{VERSION}-{BUILD}"), tempfile::tempdir()?);
    let (url, package) = (format!("{CHANNEL}/{name}.conda"), scratch.path().join("package.zip"));
    let mut download = Command::new("python3");
    tools::step(&url, download.args(["-c", DOWNLOAD, &url]).arg(&package), STEP_LIMIT)?;
    let found = hex::encode(Sha256::digest(fs::read(&package)?));
    anyhow::ensure!(
        found == SHA256,
        "{url} has the SHA-256 {found}, not {SHA256}: check your proxy, and try again"
    );
    let mut unzip = Command::new("python3");
    unzip.args(["-m", "zipfile", "-e"]).arg(&package).arg(scratch.path());
    tools::step("python3 -m zipfile", &mut unzip, STEP_LIMIT)?;
    let files = fs::File::open(scratch.path().join(format!("pkg-{name}.tar.zst")))?;
    Ok(tar::Archive::new(StreamingDecoder::new(files)?).unpack(folder)?)
}
