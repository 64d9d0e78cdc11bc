//! The licences of the libraries that are compiled into the programs; most ask to be passed on with them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;
use fs_err as fs;
use serde::Deserialize;

use super::PROGRAMS;
use crate::process;
use crate::workspace::Workspace;

/// Cargo may have to download packages first, or wait for another cargo that does.
const ASK_LIMIT: Duration = Duration::from_secs(1800);
/// What the names of licence files begin with, in small letters.
const NAMES: [&str; 5] = ["license", "licence", "copying", "notice", "unlicense"];
/// Data of others that is compiled in, with the file that has its licence.
const DATA: [(&str, &str); 1] = [("lpips 0.1.4 (linear weights)", "crates/models/src/open/lpips/LICENSE")];
/// Between two licences.
const RULE: &str = "\n--------------------------------------------------------------------------------\n";

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    version: String,
    license: Option<String>,
    manifest_path: PathBuf,
    /// None for our own.
    source: Option<String>,
}

/// All licences in one text, each with the libraries that it is for.
pub(super) fn of(workspace: &Workspace, target: &str) -> anyhow::Result<String> {
    let mut ask =
        workspace.cargo(&["metadata", "--format-version", "1", "--locked", "--filter-platform", target]);
    let metadata: Metadata = serde_json::from_str(&process::succeed(&mut ask, ASK_LIMIT)?)
        .context("cannot read cargo's metadata")?;
    let compiled_in = compiled_in(workspace, target)?;
    // Many libraries have the same text.
    let mut texts: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let packages = metadata.packages.iter().filter(|package| package.source.is_some());
    for package in packages {
        let Package { name, version, .. } = package;
        if !compiled_in.contains(&format!("{name} v{version}")) {
            continue;
        }
        for text in licences(package)? {
            texts.entry(text).or_default().insert(format!("{name} {version}"));
        }
    }
    for (name, file) in DATA {
        let text = fs::read_to_string(workspace.root.join(file))?;
        texts.entry(text.trim().to_owned()).or_default().insert(name.to_owned());
    }
    let licence = |(text, names): (String, BTreeSet<String>)| {
        let names: Vec<String> = names.into_iter().collect();
        format!("{}:\n\n{text}\n", names.join(", "))
    };
    Ok(texts.into_iter().map(licence).collect::<Vec<_>>().join(RULE))
}

/// Everything that the programs are made of, as `NAME vVERSION`.
fn compiled_in(workspace: &Workspace, target: &str) -> anyhow::Result<BTreeSet<String>> {
    let mut tree =
        workspace.cargo(&["tree", "--locked", "--edges", "normal", "--prefix", "none", "--target", target]);
    tree.args(PROGRAMS.iter().flat_map(|(package, _)| ["--package", package]));
    tree.args([
        "--package",
        "sn17-functions",
        "--package",
        "sn17-generator-function",
        "--package",
        "sn17-gpu-workers",
        "--package",
        "sn17-edge-spin",
        "--package",
        "sn17-edge-worker",
    ]);
    let tree = process::succeed(&mut tree, ASK_LIMIT)?;
    Ok(tree.lines().map(|line| line.split(' ').take(2).collect::<Vec<_>>().join(" ")).collect())
}

/// The texts in a package's folder or, if it has none, the name of its licence.
fn licences(package: &Package) -> anyhow::Result<Vec<String>> {
    let folder = package.manifest_path.parent().unwrap_or(Path::new("."));
    let mut texts = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
        if path.is_file() && NAMES.iter().any(|beginning| name.starts_with(beginning)) {
            let text = fs::read(&path)?;
            let text = String::from_utf8_lossy(&text);
            // Line ends and spaces at them differ between copies of the same text.
            texts.push(text.trim().lines().map(str::trim_end).collect::<Vec<_>>().join("\n"));
        }
    }
    if texts.is_empty() {
        let licence = package.license.as_deref().unwrap_or("no licence is named");
        texts.push(format!("Licensed under: {licence}"));
    }
    Ok(texts)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_compiled_in_brings_its_licence() {
        let workspace = Workspace::load(false).unwrap();
        let text = of(&workspace, "x86_64-unknown-linux-gnu").unwrap();
        let names: BTreeSet<&str> = text
            .lines()
            .filter_map(|line| line.strip_suffix(':'))
            .flat_map(|line| line.split(", "))
            .collect();
        let has = |name: &str| names.iter().any(|named| named.starts_with(&format!("{name} ")));
        assert!(has("tokio") && has("axum") && has("schnorrkel"), "{names:?}");
        // The archive holds the functions, and nothing that is for tests alone.
        assert!(has("lambda_http") && !has("proptest"), "{names:?}");
        assert!(text.contains("Permission is hereby granted"));
        assert!(has("lpips") && text.contains("Richard Zhang"), "{names:?}");
    }
}
