//! The functions as `cargo build` makes them, for emulators.
//!
//! They lie beside a copy of the template, so that no deployment to AWS finds them in the place of the shipped ones. They are
//! packed once: SAM would compress their hundreds of megabytes for every deployment.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Context;
use fs_err as fs;
use parking_lot::Mutex;
use sn17_deploy::architecture::Architecture;
use sn17_deploy::source::Code;

use super::build::{self, BUILT, SCORER_FOLDER};
use super::programs::{self, SCORER, program_of};
use super::release;
use crate::process;
use crate::tools::onnx_runtime;
use crate::workspace::Workspace;

const PACK_LIMIT: Duration = Duration::from_secs(900);

/// Builds `sn17`, the functions, the scorer and the operator's programs.
pub(crate) fn compile(workspace: &Workspace) -> anyhow::Result<()> {
    let mut cargo = workspace.cargo(&["build", "--bins"]);
    select(&mut cargo);
    build::compile(&mut cargo)
}

/// Adds the packages to a cargo command. With `sn17-cli` among them, their dependencies get the features of the README's demo.
pub(crate) fn select(cargo: &mut Command) {
    cargo.args(build::PACKAGES);
    for package in ["sn17-cli", "sn17-deploy", "sn17-listen", "sn17-gpu-workers"] {
        cargo.args(["--package", package]);
    }
}

/// Fills a folder with the template and all that it names, from what was built last; the template.
pub(super) fn lay_out(workspace: &Workspace, folder: &Path, needed: Code) -> anyhow::Result<PathBuf> {
    let script = workspace.root.join(SCORER_FOLDER).join("bootstrap");
    let add_script = |code: &Path| Ok(fs::copy(&script, code.join("bootstrap")).map(drop)?);
    let needed = Code { architecture: Architecture::OF_THIS_MACHINE, ..needed };
    release::lay_out(workspace, folder, needed, |function, zip| {
        let program = workspace.program(program_of(function));
        let archive = if function == SCORER {
            let runtime = onnx_runtime::fetch(None)?;
            packed(workspace, SCORER, &[&script, &program, &runtime.library], |code| {
                let built = build::emptied(code.join(BUILT))?;
                strip(&program, &built.join(SCORER))?;
                build::add_runtime(&runtime, &built).and_then(|()| add_script(code))
            })?
        } else {
            packed(workspace, function, &[&program], |code| {
                strip(&program, &code.join("bootstrap"))?;
                programs::write_name(function, code)
            })?
        };
        Ok(fs::copy(archive, zip).map(drop)?)
    })
}

/// The archive of what `fill` puts into a folder. It is made anew if one of the sources is newer.
fn packed(
    workspace: &Workspace,
    name: &str,
    sources: &[&Path],
    fill: impl FnOnce(&Path) -> anyhow::Result<()>,
) -> anyhow::Result<PathBuf> {
    // Deployments side by side share them.
    static PACKING: Mutex<()> = Mutex::new(());
    let _alone = PACKING.lock();
    let folder = workspace.keep().join("lambda-dev");
    let archive = folder.join(format!("{name}.zip"));
    let changed = |file: &Path| fs::metadata(file).and_then(|file| file.modified()).ok();
    if sources.iter().all(|source| changed(source).is_some() && changed(source) <= changed(&archive)) {
        return Ok(archive);
    }
    fs::create_dir_all(&folder)?;
    let temporary = tempfile::tempdir_in(&folder).context("cannot make a temporary folder")?;
    let (code, partial) = (build::emptied(temporary.path().join("code"))?, temporary.path().join("code.zip"));
    fill(&code)?;
    release::zip(&code, &partial, 1)?;
    fs::rename(&partial, &archive)?;
    Ok(archive)
}

/// Copies a program without its symbols, which only make the upload longer; with them where there is no `strip`.
fn strip(program: &Path, to: &Path) -> anyhow::Result<()> {
    let stripped = process::run(Command::new("strip").arg("-o").arg(to).arg(program), PACK_LIMIT);
    if !stripped.is_ok_and(|stripped| stripped.is_success) {
        fs::copy(program, to)?;
    }
    Ok(())
}
