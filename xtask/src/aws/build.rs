//! The functions as they are shipped, built into the places that `template.yaml` names.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Context;
use clap::{Args, ValueEnum};
use fs_err as fs;
use sn17_deploy::architecture::Architecture;
use sn17_deploy::source::Code;

use super::libraries::Needs;
use super::programs::{self, FUNCTIONS, GENERATOR, SCORER, is_needed, program_of};
use crate::tools::environment::Environment;
use crate::tools::onnx_runtime;
use crate::tools::rustup;
use crate::workspace::Workspace;
use crate::{process, tools};

/// Cargo's arguments for the packages of [`FUNCTIONS`].
pub(super) const PACKAGES: [&str; 4] =
    ["--package", "sn17-functions", "--package", "sn17-generator-function"];
/// The folder of the functions' folders, from the template's.
pub(super) const FUNCTIONS_FOLDER: &str = "target/lambda";
/// The scoring function's folder, whose script `bootstrap` runs what is in [`BUILT`].
pub(super) const SCORER_FOLDER: &str = "gpu-workers/function";
pub(super) const BUILT: &str = "built";
const LIBRARY: &str = "libonnxruntime.so";
pub(super) const PROFILE: &str = "function";

/// cargo-lambda, and Zig, which links for another system than this one.
const CARGO_LAMBDA: Environment = Environment {
    name: "cargo-lambda",
    recipe: &[&["install", "cargo-lambda==1.9.2", "ziglang==0.17.1"]],
    module: "ziglang",
};
/// The glibc of `provided.al2023`.
const GLIBC: &str = "2.34";
/// pip's name of the wheel that ONNX Runtime is taken from.
const WHEEL_PLATFORM: &str = "manylinux_2_28_x86_64";
/// Budgets for the archives, in bytes.
const ZIP_BYTES_MAX: u64 = 8_000_000;
const LARGE_ZIP_BYTES_MAX: u64 = 50_000_000;
/// The functions that score objects, or export or convert meshes.
const LARGE_FUNCTIONS: [&str; 4] = [SCORER, "gateway", "sweeper", GENERATOR];
/// A first deployment, as in docs/reference/measurements.md. Slower processors take up to twice as long.
const FIRST_BUILD_CPU_MINUTES: usize = 56;
/// The last steps of a build cannot use more cores than this.
const USABLE_CORES_MAX: usize = 8;
const ZIP_LIMIT: Duration = Duration::from_secs(300);

#[derive(Args, Debug)]
pub(crate) struct BuildArgs {
    /// Build only this; a stack that scores only in containers needs no scorer.
    #[arg(long)]
    only: Option<Part>,
    /// The processor of all functions but the scorer, as the parameter `Architecture` says it.
    #[arg(long, default_value = "arm64")]
    architecture: Architecture,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Part {
    /// All functions but the scorer.
    Functions,
    /// The function that scores and judges, with ONNX Runtime.
    Scorer,
}

/// A function that was built.
#[derive(Debug)]
pub(crate) struct Function {
    pub(crate) name: &'static str,
    folder: PathBuf,
    /// Its program and libraries, by their files' names.
    needs: Vec<(String, Needs)>,
}

/// `aws build`. An archive above its budget is no failure here, since Lambda takes it; the CI job `zips` fails for one.
pub(crate) fn run(workspace: &Workspace, arguments: &BuildArgs) -> anyhow::Result<()> {
    if let Some(notice) = first_build_notice(workspace) {
        println!("{notice}");
    }
    let code = Code::complete(arguments.architecture);
    for part in arguments.only.as_ref().map_or(Part::value_variants(), std::slice::from_ref) {
        part.build(workspace, code)?;
        for function in part.checked(workspace, code)? {
            println!("{}", function.size(function.zip_bytes()?));
            for (file, needs) in &function.needs {
                println!("  {file} needs {}", needs.summary());
            }
        }
    }
    Ok(())
}

/// How long the build will take, unless this clone has built the functions before.
pub(super) fn first_build_notice(workspace: &Workspace) -> Option<String> {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let minutes = FIRST_BUILD_CPU_MINUTES.div_ceil(cores.min(USABLE_CORES_MAX));
    (!workspace.target.join(PROFILE).exists()).then(|| {
        format!("the first build of the functions takes {minutes} to {} minutes on these {cores} cores; later builds reuse it", 2 * minutes)
    })
}

/// Builds all functions, for the template's default processor.
pub(crate) fn build_shipped(workspace: &Workspace) -> anyhow::Result<Vec<Function>> {
    let code = Code::complete(Architecture::Arm64);
    let mut functions = Vec::new();
    for part in Part::value_variants() {
        part.build(workspace, code)?;
        functions.extend(part.checked(workspace, code)?);
    }
    Ok(functions)
}

/// A function's folder, from the template's.
pub(super) fn code_folder(function: &str) -> String {
    if function == SCORER { SCORER_FOLDER.to_owned() } else { format!("{FUNCTIONS_FOLDER}/{function}") }
}

/// Builds the front's program. With musl it needs no other file in its image.
pub(super) fn redirector(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    const TARGET: &str = "aarch64-unknown-linux-musl";
    rustup::add_target(TARGET)?;
    let folder = workspace.keep().join("front");
    let mut build =
        workspace.cargo(&["lambda", "build", "--locked", "--target", TARGET, "--profile", PROFILE]);
    build.args(["--package", "sn17-listen", "--lambda-dir"]).arg(&folder);
    compile(build.env("PATH", tools::path_with(&[&tools(Architecture::Arm64)?])?))?;
    Ok(folder.join("redirector/bootstrap"))
}

/// Installs what the builds need.
pub(super) fn tools(architecture: Architecture) -> anyhow::Result<PathBuf> {
    rustup::add_target(architecture.target()).context("the functions are built with a target from rustup")?;
    CARGO_LAMBDA.programs().context("cargo-lambda cannot be installed; it takes Python 3 with venv, and PyPI")
}

impl Part {
    pub(super) fn build(self, workspace: &Workspace, code: Code) -> anyhow::Result<()> {
        let root = &workspace.root;
        let architecture = self.architecture(code.architecture);
        // Zig is found by its interpreter, which must come first.
        let path = tools::path_with(&[&tools(architecture)?])?;
        let mut build = workspace.cargo(&["lambda", "build", "--locked", "--target"]);
        build.arg(format!("{}.{GLIBC}", architecture.target())).env("PATH", path);
        match self {
            Self::Functions => {
                // SAM uploads whatever lies in a function's folder.
                let folder = emptied(root.join(FUNCTIONS_FOLDER))?;
                // Always both packages, so that a stack's first generator changes no features of what is compiled already.
                build.args(["--profile", PROFILE]).args(PACKAGES).arg("--lambda-dir").arg(&folder);
                for function in needed_functions(code).filter(|function| program_of(function) == *function) {
                    build.args(["--bin", function]);
                }
                compile(&mut build)?;
                needed_functions(code).try_for_each(|function| complete_folder(&folder, function))
            }
            Self::Scorer => {
                let runtime = onnx_runtime::fetch(Some(WHEEL_PLATFORM))?;
                let folder = emptied(root.join(SCORER_FOLDER).join(BUILT))?;
                build.args(["--profile", "scorer", "--package", "sn17-gpu-workers", "--bin", SCORER]);
                compile(build.args(["--flatten", SCORER, "--lambda-dir"]).arg(&folder))?;
                fs::rename(folder.join("bootstrap"), folder.join(SCORER))?;
                add_runtime(&runtime, &folder)
            }
        }
    }

    /// The functions that were built last. It is an error if Lambda could not start one.
    pub(super) fn checked(self, workspace: &Workspace, code: Code) -> anyhow::Result<Vec<Function>> {
        let architecture = self.architecture(code.architecture);
        let function = |name, folder: PathBuf, files: &[&str]| {
            let read = |file: &&str| {
                let path = folder.join(file);
                let shown = workspace.relative(&path).display();
                anyhow::ensure!(path.is_file(), "{shown} is missing: `cargo xtask aws build` makes it");
                let needs = Needs::of(&path)?;
                let lacking = needs.lacking(architecture).join(", ");
                anyhow::ensure!(
                    lacking.is_empty(),
                    "Lambda lacks what {shown} needs ({lacking}): build it with `cargo xtask aws build --architecture \
                     {architecture}`"
                );
                Ok(((*file).to_owned(), needs))
            };
            Ok(Function { name, needs: files.iter().map(read).collect::<anyhow::Result<_>>()?, folder })
        };
        let root = &workspace.root;
        match self {
            Self::Functions => {
                let one = |name| function(name, root.join(FUNCTIONS_FOLDER).join(name), &["bootstrap"]);
                needed_functions(code).map(one).collect()
            }
            Self::Scorer => {
                let files = [SCORER, LIBRARY].map(|file| format!("{BUILT}/{file}"));
                Ok(vec![function(SCORER, root.join(SCORER_FOLDER), &[&files[0], &files[1]])?])
            }
        }
    }

    /// ONNX Runtime has crashed on Lambda's arm64, which hides the files that describe the processor.
    pub(super) const fn architecture(self, of_stack: Architecture) -> Architecture {
        match self {
            Self::Functions => of_stack,
            Self::Scorer => Architecture::X86_64,
        }
    }
}

fn needed_functions(code: Code) -> impl Iterator<Item = &'static str> {
    FUNCTIONS.into_iter().filter(move |function| is_needed(function, code))
}

/// cargo-lambda writes only the folders of the functions that the programs are named after.
fn complete_folder(folders: &Path, function: &str) -> anyhow::Result<()> {
    let folder = folders.join(function);
    if !folder.exists() {
        fs::create_dir(&folder)?;
        fs::copy(folders.join(program_of(function)).join("bootstrap"), folder.join("bootstrap"))?;
    }
    programs::write_name(function, &folder)
}

impl Function {
    /// The size of its archive, compressed as SAM does it.
    pub(crate) fn zip_bytes(&self) -> anyhow::Result<u64> {
        let temporary = tempfile::tempdir().context("cannot make a temporary folder")?;
        let zip = temporary.path().join("function.zip");
        let mut python = Command::new("python3");
        process::succeed(python.args(["-m", "zipfile", "-c"]).arg(&zip).arg(&self.folder), ZIP_LIMIT)?;
        Ok(fs::metadata(&zip)?.len())
    }

    pub(crate) fn zip_bytes_max(&self) -> u64 {
        if LARGE_FUNCTIONS.contains(&self.name) { LARGE_ZIP_BYTES_MAX } else { ZIP_BYTES_MAX }
    }

    /// Its name, and the size of its archive beside the budget.
    pub(crate) fn size(&self, zip_bytes: u64) -> String {
        #[expect(clippy::cast_precision_loss, reason = "megabytes for people")]
        let [megabytes, most] = [zip_bytes, self.zip_bytes_max()].map(|bytes| bytes as f64 / 1e6);
        let verdict = if megabytes > most { ": above our budget" } else { "" };
        format!("{:<10} zip {megabytes:>5.2} MB of {most:>2}{verdict}", self.name)
    }
}

/// Puts ONNX Runtime and its licences beside the scorer.
pub(super) fn add_runtime(runtime: &onnx_runtime::Runtime, folder: &Path) -> anyhow::Result<()> {
    for (name, file) in
        runtime.notices.iter().map(|(name, file)| (*name, file)).chain([(LIBRARY, &runtime.library)])
    {
        fs::copy(file, folder.join(name))?;
    }
    Ok(())
}

/// Runs cargo, which shows by itself how far it is.
pub(super) fn compile(cargo: &mut Command) -> anyhow::Result<()> {
    anyhow::ensure!(
        cargo.status().context("cannot run cargo")?.success(),
        "the build has failed, as cargo says above"
    );
    Ok(())
}

/// A folder with nothing in it.
pub(crate) fn emptied(folder: PathBuf) -> anyhow::Result<PathBuf> {
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    fs::create_dir_all(&folder)?;
    Ok(folder)
}
