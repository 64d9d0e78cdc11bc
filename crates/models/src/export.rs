//! Exports the original networks from `PyTorch` to ONNX graphs, with the Python program in `export/`, which is embedded
//! here.
//!
//! The Python program builds each network with its own library, traces it together with its preprocessing, and compares
//! the graph's results in ONNX Runtime with the network's. This module does the rest: it sets up an environment with
//! pinned packages in the user's cache, writes the manifest, and makes sure that a folder has a `models.json` only if
//! it has all files.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde::Deserialize;
use sha2::{Digest as _, Sha256};
use sn17_environment::Scratch;

use crate::files::replace;
use crate::place::{self, PlaceError};
use sn17_core::state::ModelSet;
use sn17_score::advice::for_unwritable;
use sn17_score::manifest::{
    Calibrations, FILE_NAME, File, Manifest, ManifestError, Model, Models, Preprocessing, Role, Vocabulary,
    sha256_file,
};
use sn17_score::runtime::{RuntimeError, run_step, user_cache};

/// The files of the Python program.
const PROGRAM: [(&str, &str); 4] = [
    ("export.py", include_str!("../export/export.py")),
    ("frames.py", include_str!("../export/frames.py")),
    ("networks.py", include_str!("../export/networks.py")),
    ("weights.py", include_str!("../export/weights.py")),
];
const REQUIREMENTS: &str = include_str!("../export/requirements.txt");
/// Marker file of a complete environment; it is missing if the installation was interrupted.
const READY: &str = ".ready";

/// The source of the weights.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WeightsSource {
    /// Downloaded from where their authors publish them.
    Hub,
    /// Read from a folder with downloaded weights.
    Folder(PathBuf),
    /// Random weights for the exact architectures; the manifest marks them as `synthetic`.
    Random,
}

#[derive(Clone, Debug)]
pub struct ExportOptions {
    /// The source of the weights.
    pub weights: WeightsSource,
    /// Whether weights and arithmetic use half precision, for GPUs. The types of inputs and outputs are the same.
    pub half: bool,
    /// A Python interpreter that has the packages; if `None`, an environment is created in the user's cache.
    pub python: Option<PathBuf>,
}

#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    /// The folder already has models.
    #[error("`{}` has models already; name another folder, or delete its {FILE_NAME} first", .0.display())]
    Occupied(PathBuf),
    /// There is no cache folder for the Python environment.
    #[error(transparent)]
    Cache(#[from] RuntimeError),
    /// The Python environment cannot be created.
    #[error(
        "cannot make the Python environment: {0}; install Python 3.11 or newer with pip and venv, or give --python FILE that has the packages"
    )]
    Environment(String),
    /// The Python program ended with an error.
    #[error("{0}")]
    Program(String),
    /// A file cannot be read or written.
    #[error("cannot read or write `{}`: {cause}; {}", path.display(), for_unwritable(path))]
    File {
        path: PathBuf,
        /// The error of the operating system.
        cause: io::Error,
    },
    /// The folder holds something else.
    #[error(transparent)]
    Place(#[from] PlaceError),
    /// The exported files do not form a valid models folder.
    #[error(transparent)]
    Manifest(#[from] ManifestError),
}

/// A message that the Python program prints while it works.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Event {
    Progress(String),
    Error(String),
}

/// The parts of the Python program's report that the manifest needs.
#[derive(Deserialize)]
struct Report {
    vocabulary: String,
    models: BTreeMap<String, Exported>,
}

#[derive(Deserialize)]
struct Exported {
    file: String,
    preprocessing: Option<Preprocessing>,
}

/// Exports the five graphs and their manifest to a folder, which is created if necessary. `progress` is called with a
/// description of each step.
///
/// # Errors
/// [`ExportError`]. The manifest is written last, so the folder has none if a file could not be exported.
pub fn export(
    folder: &Path,
    options: &ExportOptions,
    progress: &mut dyn FnMut(&str),
) -> Result<Manifest, ExportError> {
    if folder.join(FILE_NAME).exists() {
        return Err(ExportError::Occupied(folder.to_owned()));
    }
    place::check(ModelSet::Original, folder)?;
    let file_error = |path: &Path| {
        let path = path.to_owned();
        move |cause| ExportError::File { path, cause }
    };
    fs::create_dir_all(folder).map_err(file_error(folder))?;
    let python = match &options.python {
        Some(python) => python.clone(),
        None => environment(&user_cache()?, progress)?,
    };
    // Inside the target folder, so that the files, which have gigabytes, can be renamed instead of copied.
    let scratch = tempfile::Builder::new().prefix(".export-").tempdir_in(folder);
    let scratch = Scratch::new(scratch.map_err(file_error(folder))?);
    for (name, text) in PROGRAM {
        let path = scratch.path().join(name);
        fs::write(&path, text).map_err(file_error(&path))?;
    }
    let out = scratch.path().join("out");
    fs::create_dir(&out).map_err(file_error(&out))?;
    run_program(&python, &scratch, &out, options, progress)?;

    let report = out.join("export.json");
    let text = fs::read(&report).map_err(file_error(&report))?;
    let report: Report = serde_json::from_slice(&text)
        .map_err(|source| ManifestError::Parse { path: report.clone(), source })?;
    let manifest = manifest_of(&report, &out, options)?;
    let names = Role::ALL.map(|role| manifest.models.get(role).file.name.clone());
    for name in names.iter().chain([&report.vocabulary]).map(String::as_str).chain(["export.json"]) {
        fs::rename(out.join(name), folder.join(name)).map_err(file_error(&folder.join(name)))?;
    }
    let mut json = serde_json::to_vec_pretty(&manifest).expect("a manifest has only string keys");
    json.push(b'\n');
    replace(folder, FILE_NAME, &json)
        .map_err(|error| ExportError::File { path: error.path, cause: error.cause })?;
    // The manifest uses the contract's own names of inputs and outputs. Reading it back verifies that it is valid.
    Ok(Manifest::read(folder)?)
}

/// Runs the Python program to its end and passes on its progress messages.
fn run_program(
    python: &Path,
    scratch: &Scratch,
    out: &Path,
    options: &ExportOptions,
    progress: &mut dyn FnMut(&str),
) -> Result<(), ExportError> {
    let failed =
        |error: io::Error| ExportError::Program(format!("cannot run `{}`: {error}", python.display()));
    let mut command = Command::new(python);
    command.arg(scratch.path().join(PROGRAM[0].0)).arg(out);
    match &options.weights {
        WeightsSource::Hub => command.arg("--hub"),
        WeightsSource::Folder(folder) => command.arg("--weights").arg(
            fs::canonicalize(folder).map_err(|cause| ExportError::File { path: folder.clone(), cause })?,
        ),
        WeightsSource::Random => command.arg("--random"),
    };
    if options.half {
        command.arg("--half");
    }
    // Standard error goes to a file: a pipe that nobody reads would fill up and block the program.
    let log = scratch.path().join("log");
    let log_file = fs::File::create(&log).map_err(failed)?;
    let mut child =
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(log_file).spawn().map_err(failed)?;
    scratch.watch_process(child.id());
    let output = child.stdout.take().expect("its output is piped");
    let mut said = None;
    for line in BufReader::new(output).lines() {
        match serde_json::from_str(&line.map_err(failed)?) {
            Ok(Event::Progress(text)) => progress(&text),
            Ok(Event::Error(text)) => said = Some(text),
            Err(_) => {}
        }
    }
    let status = child.wait().map_err(failed)?;
    scratch.unwatch();
    if status.success() && said.is_none() {
        return Ok(());
    }
    let last_words = || {
        let log = fs::read_to_string(&log).unwrap_or_default();
        let last = log.lines().rev().map(str::trim).find(|line| !line.is_empty()).unwrap_or("no message");
        format!("`{}` ended with an error: {last}", python.display())
    };
    Err(ExportError::Program(said.unwrap_or_else(last_words)))
}

fn manifest_of(report: &Report, out: &Path, options: &ExportOptions) -> Result<Manifest, ExportError> {
    let mut all = Sha256::new();
    let mut file = |name: &str| -> Result<File, ExportError> {
        let sha256 = sha256_file(&out.join(name))?;
        all.update(&sha256);
        Ok(File { name: name.to_owned(), sha256 })
    };
    let mut model = |role: Role| -> Result<Model, ExportError> {
        let exported = report
            .models
            .get(role.name())
            .ok_or_else(|| ExportError::Program(format!("the program made no graph for {role}")))?;
        let (inputs, outputs) = role.contract();
        let preprocessing = exported.preprocessing.clone();
        Ok(Model {
            file: file(&exported.file)?,
            float_graph: None,
            weights: Vec::new(),
            inputs,
            outputs,
            views: Vec::new(),
            preprocessing,
        })
    };
    let models = Models {
        clip_image: model(Role::ClipImage)?,
        clip_text: model(Role::ClipText)?,
        image_image: model(Role::ImageImage)?,
        iqa: model(Role::Iqa)?,
        lpips: model(Role::Lpips)?,
    };
    let tokenizer = Vocabulary::Merges(file(&report.vocabulary)?);
    let origin = if options.weights == WeightsSource::Random { "random" } else { "404" };
    let precision = if options.half { "-half" } else { "" };
    let digest = hex::encode(all.finalize());
    let version = format!("{origin}{precision}-{}", &digest[..12]);
    Ok(Manifest {
        version,
        synthetic: options.weights == WeightsSource::Random,
        set: None,
        tokenizer,
        tricks: None,
        subjects: None,
        judged_flaws: Vec::new(),
        own_views_only: false,
        damage: None,
        calibration: Calibrations::default(),
        models,
    })
}

/// Returns the Python interpreter of an environment with the pinned packages. The first call creates it; a lock makes
/// concurrent calls wait for each other.
fn environment(cache: &Path, progress: &mut dyn FnMut(&str)) -> Result<PathBuf, ExportError> {
    let file_error = |path: &Path| {
        let path = path.to_owned();
        move |cause| ExportError::File { path, cause }
    };
    let digest = hex::encode(Sha256::digest(REQUIREMENTS));
    let folder = cache.join(format!("export-{}", &digest[..12]));
    fs::create_dir_all(&folder).map_err(file_error(&folder))?;
    let lock = folder.join(".lock");
    let lock_file = fs::File::create(&lock).map_err(file_error(&lock))?;
    lock_file.lock().map_err(file_error(&lock))?;
    let venv = folder.join("venv");
    let python = if cfg!(windows) { venv.join("Scripts/python.exe") } else { venv.join("bin/python") };
    let ready = folder.join(READY);
    if ready.exists() {
        return Ok(python);
    }
    progress(&format!("making a Python environment in {}", venv.display()));
    run_step(Command::new("python3").args(["-m", "venv", "--clear"]).arg(&venv))
        .map_err(ExportError::Environment)?;
    progress("installing PyTorch and the models' libraries; several gigabytes, once");
    let requirements = folder.join("requirements.txt");
    fs::write(&requirements, REQUIREMENTS).map_err(file_error(&requirements))?;
    let mut pip = Command::new(&python);
    pip.args([
        "-m",
        "pip",
        "install",
        "--quiet",
        "--disable-pip-version-check",
        "--no-input",
        "--requirement",
    ]);
    run_step(pip.arg(&requirements)).map_err(ExportError::Environment)?;
    fs::write(&ready, "").map_err(file_error(&ready))?;
    Ok(python)
}
