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

use super::build::{self, BUILT, FUNCTIONS, FUNCTIONS_FOLDER, SCORER, SCORER_FOLDER};
use crate::dist::onnx_runtime;
use crate::process;
use crate::workspace::Workspace;

const PACK_LIMIT: Duration = Duration::from_secs(900);
/// Packs the working folder into the file that is its argument, with the quickest compression.
const ZIP: &str = "import pathlib, sys, zipfile
with zipfile.ZipFile(sys.argv[1], 'w', zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
    for file in sorted(pathlib.Path().rglob('*')):
        if file.is_file():
            archive.write(file)";

/// Builds the functions, the scorer and `sn17`. The tests' build has made them already.
pub(crate) fn compile(workspace: &Workspace) -> anyhow::Result<()> {
    let mut cargo = workspace.cargo(&["build", "--bins", "--package", "sn17-functions"]);
    build::compile(cargo.args(["--package", "sn17-gpu-workers", "--package", "sn17-cli"]))
}

/// Fills a folder with the template and all that it names, from what was built last; the template.
pub(super) fn lay_out(workspace: &Workspace, folder: &Path, has_scorer: bool) -> anyhow::Result<PathBuf> {
    let root = &workspace.root;
    let mut text = fs::read_to_string(root.join("template.yaml"))?;
    fs::os::unix::fs::symlink(root.join("infra"), folder.join("infra"))?;
    let mut provide = |place: &str, archive: PathBuf| {
        fs::copy(archive, build::emptied(folder.join(place))?.join("code.zip"))?;
        let line = format!("CodeUri: {place}/");
        anyhow::ensure!(text.contains(&line), "template.yaml has no `{line}`");
        text = text.replace(&line, &format!("{line}code.zip"));
        Ok(())
    };
    for function in FUNCTIONS {
        let program = workspace.program(function);
        let archive =
            packed(workspace, function, &[&program], |code| strip(&program, &code.join("bootstrap")))?;
        provide(&format!("{FUNCTIONS_FOLDER}/{function}"), archive)?;
    }
    let (script, program) = (root.join(SCORER_FOLDER).join("bootstrap"), workspace.program(SCORER));
    if has_scorer {
        let runtime = onnx_runtime::fetch(None)?;
        let archive = packed(workspace, SCORER, &[&script, &program, &runtime.library], |code| {
            fs::copy(&script, code.join("bootstrap"))?;
            let built = build::emptied(code.join(BUILT))?;
            strip(&program, &built.join(SCORER))?;
            build::add_runtime(&runtime, &built)
        })?;
        provide(SCORER_FOLDER, archive)?;
    } else {
        // SAM wants the folder even for a stack that leaves the function out.
        fs::copy(&script, build::emptied(folder.join(SCORER_FOLDER))?.join("bootstrap"))?;
    }
    let template = folder.join("template.yaml");
    fs::write(&template, text)?;
    Ok(template)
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
    process::succeed(Command::new("python3").args(["-c", ZIP]).arg(&partial).current_dir(code), PACK_LIMIT)?;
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
