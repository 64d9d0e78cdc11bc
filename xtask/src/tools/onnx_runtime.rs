//! ONNX Runtime, which `sn17` runs its models on, with its licence. It comes out of Python's wheel, as it does where `sn17`
//! fetches it itself.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Context;
use fs_err as fs;

use crate::process;
use crate::tools::cache;
use crate::tools::environment::Environment;

/// The version and checksums of what `sn17` fetches where it finds none.
const REQUIREMENTS: &str = include_str!("../../../crates/score/onnxruntime.txt");
/// The Python that the wheel is for; the library in it does not depend on that.
const WHEEL_PYTHON: &str = "3.12";
const FETCH_LIMIT: Duration = Duration::from_secs(900);
/// Debian's python3-venv has a pip for environments, and none for the system.
pub(crate) const PIP: Environment = Environment { name: "pip", recipe: &[], module: "pip" };

/// Its files on this machine.
#[derive(Debug)]
pub(crate) struct Runtime {
    pub(crate) library: PathBuf,
    /// The licences, with the names that they are shipped under.
    pub(crate) notices: [(&'static str, PathBuf); 2],
}

/// The one for this machine, or for a platform as pip names it.
pub(crate) fn fetch(platform: Option<&str>) -> anyhow::Result<Runtime> {
    let recipe = format!("{REQUIREMENTS} {platform:?}");
    let content = cache::kept("onnxruntime", &recipe, |folder| unpack(folder, platform))?.join("onnxruntime");
    let notices = [
        ("LICENSE-onnxruntime", content.join("LICENSE")),
        ("ThirdPartyNotices-onnxruntime.txt", content.join("ThirdPartyNotices.txt")),
    ];
    Ok(Runtime { library: library_in(&content.join("capi"))?, notices })
}

/// Fetches the wheel, and unpacks it.
fn unpack(folder: &Path, platform: Option<&str>) -> anyhow::Result<()> {
    let mut download = Command::new(PIP.programs()?.join("python"));
    download.args(["-m", "pip", "download", "--quiet", "--no-deps", "--only-binary=:all:"]);
    download.args(["--python-version", WHEEL_PYTHON, "--dest"]).arg(folder);
    download.args(platform.iter().flat_map(|platform| ["--platform", platform]));
    let requirements = tempfile::NamedTempFile::new()?;
    fs::write(&requirements, REQUIREMENTS)?;
    python(download.args(["--require-hashes", "--requirement"]).arg(requirements.path()))?;
    let wheel = only_file_in(folder)?;
    python(Command::new("python3").args(["-m", "zipfile", "-e"]).arg(&wheel).arg(folder))
}

fn python(command: &mut Command) -> anyhow::Result<()> {
    let finished = process::run(command, FETCH_LIMIT)?;
    anyhow::ensure!(
        finished.is_success,
        "ONNX Runtime cannot be fetched; it takes Python 3 with venv, and PyPI: {}",
        finished.last_words()
    );
    Ok(())
}

fn only_file_in(folder: &Path) -> anyhow::Result<PathBuf> {
    let entry = fs::read_dir(folder)?.next().context("pip has downloaded nothing")?;
    Ok(entry?.path())
}

/// The library itself, without those for graphics cards and for Python.
fn library_in(folder: &Path) -> anyhow::Result<PathBuf> {
    let entries = fs::read_dir(folder)?;
    let mut paths = entries.filter_map(|entry| Some(entry.ok()?.path()));
    let library = paths.find(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        name.starts_with("libonnxruntime.")
    });
    library.with_context(|| format!("{} has no libonnxruntime", folder.display()))
}
