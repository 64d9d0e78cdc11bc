//! Writes the folder of templates and zips that `sn17-aws` deploys.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use fs_err as fs;
use sn17_deploy::release::{ARCHITECTURE, REDIRECTOR};
use sn17_deploy::source::Code;
use walkdir::WalkDir;

use super::build::{self, code_folder};
use super::programs::{FUNCTIONS, LEFT_OUT_SCRIPT, SCORER, is_needed};
use crate::process;
use crate::workspace::Workspace;

const ZIP_LIMIT: Duration = Duration::from_secs(900);
/// Packs the working folder into the first argument, at the compression level of the second. The same files give the same bytes.
const ZIP: &str = "import pathlib, sys, zipfile
with zipfile.ZipFile(sys.argv[1], 'w') as archive:
    for file in sorted(pathlib.Path().rglob('*')):
        if file.is_file():
            entry = zipfile.ZipInfo(str(file), (2020, 1, 1, 0, 0, 0))
            entry.external_attr = 0o100755 << 16
            archive.writestr(entry, file.read_bytes(), zipfile.ZIP_DEFLATED, int(sys.argv[2]))";
/// How `sam build` builds a function in a clone. Archives have no sources, and their functions are built already.
const BUILD_METADATA: &str = "Metadata: { BuildMethod: makefile, ContextPath: infra/sam, ProjectRootDirectory: infra/sam, WorkingDirectory: . }";
/// Where `spin.toml` finds the component, from cargo's folder.
const COMPONENT: &str = "wasm32-wasip2/component/sn17_edge_spin.wasm";

/// Writes the templates, and has `write_zip` write the archive of each function that is needed. Returns the main template.
pub(super) fn lay_out(
    workspace: &Workspace,
    folder: &Path,
    code: Code,
    write_zip: impl Fn(&str, &Path) -> anyhow::Result<()>,
) -> anyhow::Result<PathBuf> {
    let root = &workspace.root;
    copy_tree(root, folder, "infra", |file| file.ends_with("template.yaml"))?;
    build::emptied(folder.join("functions"))?;
    fs::write(folder.join(ARCHITECTURE), format!("{}\n", code.architecture))?;
    let mut text = fs::read_to_string(root.join("template.yaml"))?;
    anyhow::ensure!(text.contains(BUILD_METADATA), "template.yaml has no `{BUILD_METADATA}`");
    text = text.replace(BUILD_METADATA, "Metadata: { SkipBuild: true }");
    for function in FUNCTIONS.into_iter().chain([SCORER]) {
        let (line, zip) =
            (format!("CodeUri: {}/", code_folder(function)), format!("functions/{function}.zip"));
        anyhow::ensure!(text.contains(&line), "template.yaml has no `{line}`");
        if is_needed(function, code) {
            write_zip(function, &folder.join(&zip))?;
        } else {
            write_left_out(&folder.join(&zip))?;
        }
        text = text.replace(&line, &format!("CodeUri: {zip}"));
    }
    let template = folder.join("template.yaml");
    fs::write(&template, text)?;
    Ok(template)
}

fn write_left_out(archive: &Path) -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    fs::write(folder.path().join("bootstrap"), LEFT_OUT_SCRIPT)?;
    zip(folder.path(), archive, 1)
}

/// Adds the front's program, and the edges as far as they are built.
pub(super) fn add_front_and_edges(
    workspace: &Workspace,
    folder: &Path,
    redirector: &Path,
) -> anyhow::Result<()> {
    let root = &workspace.root;
    fs::copy(redirector, folder.join(REDIRECTOR))?;
    for part in ["wrangler.toml", "package.json", "package-lock.json", "build"] {
        copy_tree(root, folder, &format!("edge/worker/{part}"), |_| true)?;
    }
    let (spin, manifest) =
        (build::emptied(folder.join("edge/spin"))?, fs::read_to_string(root.join("edge/spin/spin.toml"))?);
    fs::write(spin.join("spin.toml"), manifest.replace(&format!("../../target/{COMPONENT}"), "sn17.wasm"))?;
    if workspace.target.join(COMPONENT).is_file() {
        fs::copy(workspace.target.join(COMPONENT), spin.join("sn17.wasm"))?;
    }
    Ok(())
}

pub(super) fn zip(folder: &Path, archive: &Path, level: u8) -> anyhow::Result<()> {
    let mut python = Command::new("python3");
    process::succeed(
        python.args(["-c", ZIP]).arg(archive).arg(level.to_string()).current_dir(folder),
        ZIP_LIMIT,
    )
    .map(drop)
}

fn copy_tree(from: &Path, to: &Path, part: &str, is_wanted: impl Fn(&Path) -> bool) -> anyhow::Result<()> {
    for entry in WalkDir::new(from.join(part))
        .into_iter()
        .flatten()
        .filter(|entry| entry.path().is_file() && is_wanted(entry.path()))
    {
        let copy = to.join(entry.path().strip_prefix(from)?);
        fs::create_dir_all(copy.parent().unwrap_or(to))?;
        fs::copy(entry.path(), copy)?;
    }
    Ok(())
}
