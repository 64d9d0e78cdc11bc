//! The licences of the libraries that are compiled into the programs; most ask to be passed on with them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::Context;
use fs_err as fs;
use serde::Deserialize;

use super::PROGRAMS;
use crate::workspace::Workspace;

/// What the names of licence files begin with, in small letters.
const NAMES: [&str; 5] = ["license", "licence", "copying", "notice", "unlicense"];
/// Between two licences.
const RULE: &str = "\n--------------------------------------------------------------------------------\n";

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
    resolve: Resolve,
}

#[derive(Deserialize)]
struct Package {
    id: String,
    name: String,
    version: String,
    license: Option<String>,
    manifest_path: PathBuf,
    /// None for our own.
    source: Option<String>,
}

#[derive(Deserialize)]
struct Resolve {
    nodes: Vec<Node>,
}

#[derive(Deserialize)]
struct Node {
    id: String,
    deps: Vec<Edge>,
}

#[derive(Deserialize)]
struct Edge {
    pkg: String,
    dep_kinds: Vec<Kind>,
}

#[derive(Deserialize)]
struct Kind {
    /// None for what is compiled in, else `dev` or `build`.
    kind: Option<String>,
}

/// All licences in one text, each with the libraries that it is for.
pub(super) fn of(workspace: &Workspace, target: &str) -> anyhow::Result<String> {
    let mut ask =
        workspace.cargo(&["metadata", "--format-version", "1", "--locked", "--filter-platform", target]);
    let output = ask.output().context("cannot run cargo metadata")?;
    anyhow::ensure!(
        output.status.success(),
        "cargo metadata failed: {}",
        String::from_utf8_lossy(&output.stderr).trim()
    );
    let metadata: Metadata =
        serde_json::from_slice(&output.stdout).context("cannot read cargo's metadata")?;
    let compiled_in = compiled_in(&metadata);
    // Many libraries have the same text.
    let mut texts: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let packages = metadata.packages.iter().filter(|package| package.source.is_some());
    for package in packages.filter(|package| compiled_in.contains(package.id.as_str())) {
        let Package { name, version, .. } = package;
        for text in licences(package)? {
            texts.entry(text).or_default().insert(format!("{name} {version}"));
        }
    }
    let licence = |(text, names): (String, BTreeSet<String>)| {
        let names: Vec<String> = names.into_iter().collect();
        format!("{}:\n\n{text}\n", names.join(", "))
    };
    Ok(texts.into_iter().map(licence).collect::<Vec<_>>().join(RULE))
}

/// The ids of everything that the programs are made of.
fn compiled_in(metadata: &Metadata) -> BTreeSet<&str> {
    let nodes: BTreeMap<&str, &Node> =
        metadata.resolve.nodes.iter().map(|node| (node.id.as_str(), node)).collect();
    let is_program = |package: &&Package| PROGRAMS.iter().any(|(name, _)| package.name == *name);
    let mut waiting: Vec<&str> =
        metadata.packages.iter().filter(is_program).map(|package| package.id.as_str()).collect();
    let mut found = BTreeSet::new();
    while let Some(id) = waiting.pop() {
        if found.insert(id) {
            let edges = nodes.get(id).into_iter().flat_map(|node| &node.deps);
            let normal = edges.filter(|edge| edge.dep_kinds.iter().any(|kind| kind.kind.is_none()));
            waiting.extend(normal.map(|edge| edge.pkg.as_str()));
        }
    }
    found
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
        // The first is for tests alone, the others are for other hosts.
        assert!(!has("proptest") && !has("worker") && !has("lambda_http"), "{names:?}");
        assert!(text.contains("Permission is hereby granted"));
    }
}
