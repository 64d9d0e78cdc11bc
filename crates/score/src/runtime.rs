//! Finds ONNX Runtime's shared library, or downloads it from Python's package index.
//!
//! It looks in this order: the file named by `ORT_DYLIB_PATH`; the folder `../lib/sn17` beside that of the program, where
//! the release archives have it; the user's cache folder; the wheel of [`VERSION`], which pip downloads and Python's
//! `zipfile` unpacks into that cache. The library inside a wheel does not depend on the version of Python, so any Python 3
//! with pip works.

use std::env;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use ort::environment::Environment;
use ort::logging::LogLevel;
use parking_lot::Mutex;
use sn17_environment::Scratch;

use crate::advice::for_unwritable;

/// The version of ONNX Runtime that is downloaded if none is found.
pub const VERSION: &str = "1.32.0";

/// The environment variable that names the library file; it takes precedence over the cache.
pub const PATH_VARIABLE: &str = "ORT_DYLIB_PATH";

/// Set to `1` before the library is loaded, this variable keeps it from making an identifier for the machine and reporting
/// its use to its maker. [`environment`] can only turn off a part of that.
pub const NO_TELEMETRY_VARIABLE: &str = "ORT_DISABLE_TELEMETRY";

/// CUDA must number the GPUs as `nvidia-smi` does, or the renderer and the models could select different GPUs.
pub const GPU_ORDER_VARIABLE: &str = "CUDA_DEVICE_ORDER";

/// The variables that a process needs before it renders and scores.
///
/// Mesa's layer for choosing a device prints `error: XDG_RUNTIME_DIR …` where there is no display, even if the CPU renders.
/// The renderer chooses by itself, so the layer is off unless the user addresses it.
pub fn variables() -> Vec<(&'static str, &'static str)> {
    let is_chosen = ["MESA_VK_DEVICE_SELECT", "DRI_PRIME"].iter().any(|name| env::var_os(name).is_some());
    [(NO_TELEMETRY_VARIABLE, "1"), (GPU_ORDER_VARIABLE, "PCI_BUS_ID")]
        .into_iter()
        .chain((!is_chosen).then_some(("NODEVICE_SELECT", "1")))
        .collect()
}

/// The Python version that the downloaded wheel is for. It need not match the installed Python.
const WHEEL_PYTHON: &str = "3.12";

/// pip's requirements file, with the SHA-256 of each wheel. pip refuses any other.
const REQUIREMENTS: &str = include_str!("../onnxruntime.txt");

/// Why ONNX Runtime cannot be used; each message says what to install or set.
#[derive(Debug, thiserror::Error)]
pub enum RuntimeError {
    /// `ORT_DYLIB_PATH` names something that is not a file.
    #[error("ORT_DYLIB_PATH names `{}`, which is not a file; set it to the ONNX Runtime library or unset it", .0.display())]
    PathVariable(PathBuf),
    /// Neither `XDG_CACHE_HOME` nor `HOME` is set, so there is no cache folder.
    #[error(
        "ONNX Runtime has no place to be cached; set XDG_CACHE_HOME or HOME, or ORT_DYLIB_PATH to the library"
    )]
    NoCacheFolder,
    /// The library was not found and could not be downloaded.
    #[error(
        "ONNX Runtime is not installed and cannot be downloaded: {0}; install Python 3 with pip, or set ORT_DYLIB_PATH to a \
         libonnxruntime of version 1.{min} or newer",
        min = ort::MINOR_VERSION
    )]
    Fetch(String),
    /// The package index has sent another file than the published one.
    #[error(
        "the download of ONNX Runtime {VERSION} has an unexpected SHA-256 ({0}) and was deleted; check pip's index and \
         proxy (`pip config list`), or set ORT_DYLIB_PATH to a library that you trust"
    )]
    Checksum(String),
    /// The downloaded library could not be written to the cache.
    #[error("cannot write the ONNX Runtime cache `{}`: {cause}; {}", path.display(), for_unwritable(path))]
    Cache {
        path: PathBuf,
        /// The error of the operating system.
        cause: io::Error,
    },
    /// The library is older than this program needs.
    #[error(
        "`{}` is ONNX Runtime {found}, older than 1.{min}; set ORT_DYLIB_PATH to a newer one or unset it",
        path.display(),
        min = ort::MINOR_VERSION
    )]
    TooOld { path: PathBuf, found: String },
    /// CUDA is required but does not work.
    #[error(
        "the models cannot run on CUDA: {0}; set ORT_DYLIB_PATH to the library of onnxruntime-gpu, and check that a GPU, CUDA \
         13 and cuDNN 9 are installed"
    )]
    Cuda(String),
    /// The file is not a loadable ONNX Runtime library.
    #[error("cannot load ONNX Runtime from `{}`: {message}", path.display())]
    Load { path: PathBuf, message: String },
}

/// The environment of this process; ONNX Runtime allows only one.
static ENVIRONMENT: Mutex<Option<Environment>> = Mutex::new(None);

/// Returns the process-wide ONNX Runtime environment. The first call creates it, and may download the library.
///
/// # Errors
/// [`RuntimeError`], which says what to install or set when the library is missing, too old or broken. A later call
/// tries again.
pub fn environment() -> Result<Environment, RuntimeError> {
    let mut slot = ENVIRONMENT.lock();
    if let Some(environment) = slot.as_ref() {
        return Ok(environment.clone());
    }
    let path = ensure_library()?;
    let builder = ort::init_from(&path).map_err(|error| match error {
        ort::LoadDynamicError::BadVersion { version_str, path } => {
            RuntimeError::TooOld { path, found: version_str }
        }
        error @ (ort::LoadDynamicError::Dlopen { .. }
        | ort::LoadDynamicError::MissingApi { .. }
        | ort::LoadDynamicError::InvalidVersionString) => {
            RuntimeError::Load { path: path.clone(), message: error.to_string() }
        }
    })?;
    let environment = builder
        .with_name("sn17")
        .with_telemetry(false)
        .build()
        .map_err(|error| RuntimeError::Load { path: path.clone(), message: error.to_string() })?;
    environment.set_log_level(LogLevel::Error);
    tracing::debug!(runtime.path = %path.display(), "loaded ONNX Runtime");
    *slot = Some(environment.clone());
    Ok(environment)
}

/// Returns the library's path. Downloads the library into the cache if it is nowhere yet.
///
/// # Errors
/// Those of [`environment`], except for errors in loading the file.
pub fn ensure_library() -> Result<PathBuf, RuntimeError> {
    if let Some(path) = find_library()? {
        return Ok(path);
    }
    let folder = library_folder()?;
    tracing::info!(runtime.version = VERSION, folder = %folder.display(), "fetching ONNX Runtime with pip");
    fetch(Path::new("python3"), &folder)
}

/// Returns the library's path if `ORT_DYLIB_PATH`, the program's own folder or the cache has it; downloads nothing.
///
/// # Errors
/// [`RuntimeError::PathVariable`] if the variable names something that is not a file, [`RuntimeError::NoCacheFolder`]
/// if there is neither a variable nor a cache folder.
pub fn find_library() -> Result<Option<PathBuf>, RuntimeError> {
    if let Some(path) = env::var_os(PATH_VARIABLE).filter(|path| !path.is_empty()).map(PathBuf::from) {
        return if path.is_file() { Ok(Some(path)) } else { Err(RuntimeError::PathVariable(path)) };
    }
    if let Some(path) = env::current_exe().ok().and_then(|program| library_beside(&program)) {
        return Ok(Some(path));
    }
    Ok(library_in(&library_folder()?))
}

/// The library that was installed with a program: for `/usr/local/bin/sn17`, that in `/usr/local/lib/sn17`.
fn library_beside(program: &Path) -> Option<PathBuf> {
    library_in(&program.parent()?.parent()?.join("lib/sn17"))
}

/// The cache folder of the library of [`VERSION`].
fn library_folder() -> Result<PathBuf, RuntimeError> {
    Ok(user_cache()?.join(format!("onnxruntime-{VERSION}")))
}

/// Downloads the wheel with the given Python, unpacks it in a temporary folder inside `folder`, and renames the library
/// to its place. So a reader sees either the whole library or none, and two downloads at once do no harm.
fn fetch(python: &Path, folder: &Path) -> Result<PathBuf, RuntimeError> {
    let cache_error = |path: &Path, cause| RuntimeError::Cache { path: path.to_owned(), cause };
    fs::create_dir_all(folder).map_err(|error| cache_error(folder, error))?;
    let scratch = tempfile::Builder::new()
        .prefix(".fetch-")
        .tempdir_in(folder)
        .map(Scratch::new)
        .map_err(|error| cache_error(folder, error))?;

    let requirements = scratch.path().join("requirements.txt");
    fs::write(&requirements, REQUIREMENTS).map_err(|error| cache_error(&requirements, error))?;
    let mut download = Command::new(python);
    download.args([
        "-m",
        "pip",
        "download",
        "--quiet",
        "--disable-pip-version-check",
        "--no-input",
        "--no-deps",
    ]);
    download.args(["--only-binary=:all:", "--python-version", WHEEL_PYTHON, "--dest"]);
    download.arg(scratch.path()).args(["--require-hashes", "--requirement"]).arg(requirements);
    // pip's message about a wrong hash ends with the hash that it got.
    run_step(&mut download).map_err(|said| match said.split_once("(Got ") {
        Some((_, found)) => RuntimeError::Checksum(found.trim_matches([' ', ')']).to_owned()),
        None => RuntimeError::Fetch(said),
    })?;
    let wheel = files_in(scratch.path())
        .into_iter()
        .find(|path| path.extension().is_some_and(|extension| extension == "whl"))
        .ok_or_else(|| RuntimeError::Fetch("pip downloaded no wheel".to_owned()))?;
    let unpacked = scratch.path().join("wheel");
    run(Command::new(python).args(["-m", "zipfile", "-e"]).arg(&wheel).arg(&unpacked))?;

    let library = library_in(&unpacked.join("onnxruntime").join("capi"))
        .ok_or_else(|| RuntimeError::Fetch("the wheel contains no libonnxruntime".to_owned()))?;
    let name =
        library.file_name().ok_or_else(|| RuntimeError::Fetch("the library has no name".to_owned()))?;
    let target = folder.join(name);
    fs::rename(&library, &target).map_err(|error| cache_error(&target, error))?;
    Ok(target)
}

/// Runs a command of the download.
fn run(command: &mut Command) -> Result<(), RuntimeError> {
    run_step(command).map_err(RuntimeError::Fetch)
}

/// Runs a program. If it fails, the error is one line with the last line of its standard error.
///
/// # Errors
/// If the program cannot be started, or ends with an error.
pub fn run_step(command: &mut Command) -> Result<(), String> {
    let program = command.get_program().to_string_lossy().into_owned();
    let output =
        command.stdin(Stdio::null()).output().map_err(|error| format!("cannot run `{program}` ({error})"))?;
    if output.status.success() {
        return Ok(());
    }
    let said = String::from_utf8_lossy(&output.stderr);
    let last_line = said.lines().rev().map(str::trim).find(|line| !line.is_empty()).unwrap_or("no message");
    Err(format!("`{program}` failed ({last_line})"))
}

/// Finds the ONNX Runtime library in a folder, by the names that the wheels of the platforms use.
fn library_in(folder: &Path) -> Option<PathBuf> {
    files_in(folder).into_iter().find(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        name.starts_with("libonnxruntime.so")
            || (name.starts_with("libonnxruntime.") && name.ends_with(".dylib"))
            || name == "onnxruntime.dll"
    })
}

/// The entries of a folder, sorted by name; empty if it cannot be read.
fn files_in(folder: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(folder) else { return Vec::new() };
    let mut paths: Vec<PathBuf> = entries.filter_map(|entry| Some(entry.ok()?.path())).collect();
    paths.sort();
    paths
}

/// This program's folder in the user's cache; it need not exist.
///
/// # Errors
/// [`RuntimeError::NoCacheFolder`] when neither `XDG_CACHE_HOME` nor `HOME` is set.
pub fn user_cache() -> Result<PathBuf, RuntimeError> {
    crate::cache::folder().ok_or(RuntimeError::NoCacheFolder)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_python_is_one_line_that_says_what_to_do() {
        let folder = tempfile::tempdir().unwrap();
        let error = fetch(Path::new("/nonexistent/python3"), folder.path()).unwrap_err().to_string();
        assert!(error.contains("cannot run `/nonexistent/python3`"), "{error}");
        assert!(error.contains("install Python 3 with pip, or set ORT_DYLIB_PATH"), "{error}");
        assert_eq!(error.lines().count(), 1);
        assert!(files_in(folder.path()).is_empty(), "the scratch folder is gone");
    }

    #[test]
    fn a_failing_python_is_quoted_in_one_line() {
        let folder = tempfile::tempdir().unwrap();
        let error = fetch(Path::new("false"), folder.path()).unwrap_err().to_string();
        assert!(error.contains("`false` failed (no message)"), "{error}");
    }

    #[test]
    fn a_wheel_with_another_checksum_is_refused() {
        assert!(REQUIREMENTS.contains(&format!("onnxruntime=={VERSION} ")));
        let (index, cache) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        fs::write(index.path().join(format!("onnxruntime-{VERSION}-py3-none-any.whl")), "").unwrap();
        // Another process writes the script: a file that this one has open for writing cannot be run.
        let script = "#!/bin/sh\nPIP_NO_INDEX=1 PIP_FIND_LINKS=$(dirname $0) exec python3 \"$@\"";
        let mut write = Command::new("sh");
        run(write.args(["-c", "echo \"$0\" >python && chmod +x python", script]).current_dir(&index))
            .unwrap();
        let error = fetch(&index.path().join("python"), cache.path()).unwrap_err().to_string();
        assert!(error.contains("unexpected SHA-256 (e3b0c44298fc"), "{error}");
        assert!(files_in(cache.path()).is_empty());
    }

    #[test]
    fn the_library_is_known_by_its_name() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("libonnxruntime_providers_shared.so"), "").unwrap();
        assert_eq!(library_in(folder.path()), None);
        let library = folder.path().join("libonnxruntime.so.1.32.0");
        fs::write(&library, "").unwrap();
        assert_eq!(library_in(folder.path()), Some(library));
    }

    #[test]
    fn a_program_brings_its_library_along() {
        let root = tempfile::tempdir().unwrap();
        let program = root.path().join("bin/sn17");
        assert_eq!(library_beside(&program), None);
        let library = root.path().join("lib/sn17/libonnxruntime.so.1.32.0");
        fs::create_dir_all(library.parent().unwrap()).unwrap();
        fs::write(&library, "").unwrap();
        assert_eq!(library_beside(&program), Some(library));
        assert_eq!(library_beside(Path::new("sn17")), None);
    }
}
