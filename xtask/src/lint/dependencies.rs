//! `check-deps`: entry points -> adapters -> app -> teams -> (wire, splat) -> core, and nothing points back up.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Context;
use fs_err as fs;
use toml::{Table, Value};

use crate::edge;
use crate::workspace::{Package, Workspace};

/// A package may depend on those of its own layer and of the layers before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Layer {
    Rules,
    Formats,
    Teams,
    UseCases,
    /// Every other library of the product.
    Adapters,
    EntryPoints,
    /// Tests and tools.
    NotShipped,
}

/// Runtimes, sockets and SDKs, which a crate that runs on every host cannot have.
const RUNTIMES: &[&str] = &["tokio", "mio", "hyper", "axum", "reqwest", "aws-*"];
/// The same for the rules and codecs, and whatever would bring in time or randomness.
const IMPURE: &[&str] = &[
    "tokio",
    "mio",
    "hyper",
    "axum",
    "reqwest",
    "aws-*",
    "http",
    "rand",
    "getrandom",
    "uuid",
    "chrono",
    "time",
];
/// What no edge can run, looked for on its own target.
const AT_AN_EDGE: &[&str] = &[
    "mio",
    "socket2",
    "reqwest",
    "ring",
    "aws-lc-*",
    "aws-config",
    "aws-sdk-secretsmanager",
    "aws-sdk-sqs",
    "rayon",
    "fjall",
    "ort",
    "wgpu",
    "sn17-export",
    "sn17-glb",
    "sn17-lists",
];
/// A server, an SDK or a second TLS library, which a crate that only makes calls has no use for.
const SERVERS: &[&str] = &["axum", "aws-*", "openssl"];

/// The targets that sn17 is built for. On Emscripten, `js-sys` would bring tokio.
const TARGETS: [&str; 5] = [
    "x86_64-unknown-linux-gnu",
    "aarch64-unknown-linux-gnu",
    "aarch64-apple-darwin",
    "wasm32-unknown-unknown",
    "wasm32-wasip2",
];

/// What a package must not pull in, not even indirectly; a trailing `*` stands for any ending.
const BANS: &[(&str, &[&str])] = &[
    ("sn17-core", IMPURE),
    ("sn17-teams", RUNTIMES),
    ("sn17-splat", IMPURE),
    ("sn17-picture", IMPURE),
    ("sn17-picture", &["serde_json"]),
    // Simulations run on every host that the rules run on.
    ("sn17-model", RUNTIMES),
    ("sn17-model", &["http", "rand", "getrandom", "uuid", "chrono"]),
    ("sn17-app", RUNTIMES),
    ("sn17-aws-emulator", RUNTIMES),
    ("sn17-environment", RUNTIMES),
    ("sn17-export", RUNTIMES),
    ("sn17-glb", RUNTIMES),
    ("sn17-import", RUNTIMES),
    ("sn17-wire", RUNTIMES),
    ("sn17-chain", SERVERS),
    ("sn17-jobs", SERVERS),
    ("sn17-lists", SERVERS),
    ("sn17-llm", SERVERS),
    ("sn17-models", SERVERS),
    ("sn17-outbound", SERVERS),
    ("sn17-program", SERVERS),
    ("sn17-score", SERVERS),
    ("sn17-store", SERVERS),
    ("sn17-edge-spin", AT_AN_EDGE),
    ("sn17-edge-worker", AT_AN_EDGE),
    // No socket and no other way out: `mio` stands for tokio's `net`.
    ("sn17-http", &["mio", "socket2", "reqwest", "aws-*", "ort", "wgpu", "sn17-store"]),
    // It is the front's whole image.
    ("sn17-listen", &["aws-*", "fjall", "ort", "wgpu"]),
    // One adapter for every host: a runtime comes with the SDK's native configuration only, never from here.
    ("sn17-aws", &["axum", "aws-lc-rs", "openssl"]),
    ("sn17-deploy", &["aws-lc-rs", "openssl"]),
    ("sn17-render", &["tokio"]),
    ("sn17-generator", SERVERS),
    ("sn17-generator", &["ort", "wgpu"]),
    // It holds a key, so there is little else in it.
    ("sn17-weights", &["axum", "aws-*", "openssl", "sn17-app"]),
    // The server, the miner and the client know nothing of each other; `sn17-cli` joins them.
    ("sn17-serve", &["sn17-miner", "sn17-client"]),
    ("sn17-miner", &["sn17-serve", "sn17-client"]),
    ("sn17-client", &["sn17-serve", "sn17-miner"]),
    // The heavy trees of the other hosts stay out of the default binary. So do two that newer versions of `half` and
    // `idna_adapter` bring for nothing that is used here, and that the first build would wait for: `cargo update -p half
    // --precise 2.6.0` and `-p idna_adapter --precise 1.1.0` leave them out.
    ("sn17-cli", &["aws-*", "worker", "wasmtime", "zerocopy-derive", "icu_*"]),
    ("sn17-functions", &["fjall", "ort", "wgpu", "aws-lc-rs", "sn17-import"]),
    ("sn17-generator-function", &["fjall", "aws-lc-rs", "sn17-serve"]),
    ("sn17-gpu-workers", &["fjall", "sn17-http", "worker"]),
    // The tests of the scoring use it, so it knows nothing of the scoring.
    ("sn17-specimens", &["sn17-score"]),
    // It builds everything else, so it cannot wait for it.
    ("xtask", &["sn17-core"]),
    ("xtask", RUNTIMES),
];

/// Keys of `[package]` that come from the workspace.
const INHERITED_KEYS: [&str; 5] = ["version", "edition", "rust-version", "license", "publish"];

/// What is wrong, one line each.
pub(crate) fn check(workspace: &Workspace) -> anyhow::Result<Vec<String>> {
    let mut faults = Vec::new();
    check_root(workspace, &mut faults)?;
    for package in &workspace.packages {
        check_manifest(workspace, package, &mut faults)?;
        check_layers(workspace, package, &mut faults);
    }
    for (package, banned) in BANS {
        check_banned(workspace, package, banned, &mut faults)?;
    }
    Ok(faults)
}

fn layer_of(workspace: &Workspace, package: &Package) -> Layer {
    let manifest = workspace.relative(&package.manifest_path);
    let is_in = |folders: &[&str]| folders.iter().any(|folder| manifest.starts_with(folder));
    match package.name.as_str() {
        "sn17-core" => Layer::Rules,
        "sn17-splat" | "sn17-wire" => Layer::Formats,
        "sn17-teams" => Layer::Teams,
        "sn17-app" => Layer::UseCases,
        "sn17-cli" | "sn17-deploy" => Layer::EntryPoints,
        _ if is_in(&["crates"]) => Layer::Adapters,
        _ if is_in(&["edge", "functions", "gpu-workers"]) => Layer::EntryPoints,
        _ => Layer::NotShipped,
    }
}

/// Tests may reach anywhere, so development dependencies are not looked at.
fn check_layers(workspace: &Workspace, package: &Package, faults: &mut Vec<String>) {
    let layer = layer_of(workspace, package);
    for dependency in
        package.dependencies.iter().filter(|dependency| dependency.kind.as_deref() != Some("dev"))
    {
        let Some(own) = workspace.packages.iter().find(|own| own.name == dependency.name) else { continue };
        let its_layer = layer_of(workspace, own);
        if its_layer > layer {
            faults.push(format!(
                "{}: may not depend on {}, since {layer:?} lies below {its_layer:?}; see ARCHITECTURE.md",
                package.name, own.name
            ));
        }
    }
}

/// Asks `cargo tree`, which resolves features for this package alone; `cargo metadata` would unite them over the
/// workspace and blame a package for what another one turned on.
fn check_banned(
    workspace: &Workspace,
    package: &str,
    banned: &[&str],
    faults: &mut Vec<String>,
) -> anyhow::Result<()> {
    let mut tree = workspace.cargo(&["tree", "-p", package, "--edges", "normal", "--prefix", "none"]);
    for target in edge::target_of(package).map_or(TARGETS.to_vec(), |target| vec![target]) {
        tree.args(["--target", target]);
    }
    let output = tree.output().context("cannot run cargo tree")?;
    if !output.status.success() {
        anyhow::bail!("cargo tree failed: {}", String::from_utf8_lossy(&output.stderr).trim());
    }
    let text = String::from_utf8_lossy(&output.stdout);
    let pulled: BTreeSet<&str> = text.lines().filter_map(|line| line.split_whitespace().next()).collect();
    for name in pulled {
        if banned.iter().any(|pattern| matches(pattern, name)) {
            faults.push(format!("{package}: pulls in {name} (cargo tree -p {package} -i {name})"));
        }
    }
    Ok(())
}

fn matches(pattern: &str, name: &str) -> bool {
    match pattern.strip_suffix('*') {
        Some(start) => name.starts_with(start),
        None => name == pattern,
    }
}

/// The shared versions name a registry version and nothing else, but for our own packages.
fn check_root(workspace: &Workspace, faults: &mut Vec<String>) -> anyhow::Result<()> {
    let root = read_toml(&workspace.root.join("Cargo.toml"))?;
    let shared =
        root.get("workspace").and_then(|section| section.get("dependencies")).and_then(Value::as_table);
    for (name, value) in shared.into_iter().flatten() {
        let version = value.as_str().or_else(|| value.get("version").and_then(Value::as_str));
        let is_own = workspace.has(name) && value.get("path").is_some();
        let is_elsewhere = ["git", "path", "registry"].iter().any(|key| value.get(key).is_some());
        if !is_own && (is_elsewhere || version.is_none_or(|version| version.contains('*'))) {
            faults.push(format!("Cargo.toml: {name} must be a version of crates.io"));
        }
    }
    Ok(())
}

fn check_manifest(workspace: &Workspace, package: &Package, faults: &mut Vec<String>) -> anyhow::Result<()> {
    let manifest = read_toml(&package.manifest_path)?;
    let path = workspace.relative(&package.manifest_path).display();
    let is_inherited =
        |value: Option<&Value>| value.and_then(|value| value.get("workspace")) == Some(&true.into());
    if !is_inherited(manifest.get("lints")) {
        faults.push(format!("{path}: [lints] must be the workspace's"));
    }
    for key in INHERITED_KEYS {
        if !is_inherited(manifest.get("package").and_then(|section| section.get(key))) {
            faults.push(format!("{path}: `{key}` must be the workspace's"));
        }
    }
    let folder = package.manifest_path.parent();
    let is_crate = folder.and_then(|folder| folder.parent()) == Some(workspace.root.join("crates").as_path());
    let folder_name = folder.and_then(|folder| folder.file_name()).and_then(|name| name.to_str());
    if is_crate && package.name.strip_prefix("sn17-") != folder_name {
        faults.push(format!("{path}: the package must be named after its folder"));
    }

    let mut sections = vec![&manifest];
    let targets = manifest.get("target").and_then(Value::as_table);
    sections.extend(targets.into_iter().flat_map(Table::values).filter_map(Value::as_table));
    for section in sections {
        for kind in ["dependencies", "dev-dependencies", "build-dependencies"] {
            for (name, value) in section.get(kind).and_then(Value::as_table).into_iter().flatten() {
                if !is_inherited(Some(value)) {
                    faults.push(format!("{path}: {name} must take its version from the workspace"));
                }
            }
        }
    }
    Ok(())
}

fn read_toml(path: &Path) -> anyhow::Result<Table> {
    let text = fs::read_to_string(path)?;
    text.parse().with_context(|| format!("cannot parse {}", path.display()))
}
