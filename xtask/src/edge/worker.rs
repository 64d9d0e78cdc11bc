//! The Worker: its tools, its bundle, and its start in Cloudflare's runtime.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context;
use fs_err as fs;
use serde_json::{Value, json};
use sn17_aws_emulator::background::Background;
use sn17_aws_emulator::engine::free_address;
use sn17_deploy::edges::wrangler;

use super::Size;
use super::kind::{DEV_PROFILE, Profile};
use crate::aws::deployment::Outputs;
use crate::process::BESIDE_LIMIT;
use crate::tools::{cache, rustup};
use crate::workspace::Workspace;
use crate::{process, tools};

pub(super) const PACKAGE: &str = "sn17-edge-worker";
pub(super) const TARGET: &str = "wasm32-unknown-unknown";

/// The tools that come from crates.io: package, version, program. `worker-build` wants the very version of wasm-bindgen
/// that the Worker is compiled with.
const CARGO_TOOLS: [(&str, &str, &str); 2] =
    [("worker-build", "0.10.0", "worker-build"), ("wasm-bindgen-cli", "0.2.132", "wasm-bindgen")];

/// The Worker, ready to be started.
#[derive(Debug)]
pub(super) struct Built {
    pub(super) size: Option<Size>,
    /// The folder with `index.js` and the WASM module.
    bundle: PathBuf,
    tools: Tools,
}

pub(super) fn build(workspace: &Workspace, profile: Profile) -> anyhow::Result<Built> {
    rustup::add_target(TARGET)?;
    let tools = Tools::prepare(workspace)?;
    match profile {
        Profile::Dev => build_unoptimised(workspace, tools),
        Profile::Shipped => build_shipped(workspace, tools),
    }
}

/// Uses the same tools as the shipped build, so that the JavaScript around the module is the same.
fn build_unoptimised(workspace: &Workspace, tools: Tools) -> anyhow::Result<Built> {
    let bundle = tools.folder.join("dev-build");
    let mut command = Command::new(tools.compiled.join("worker-build"));
    command.args(["--profile", DEV_PROFILE, "--out-dir"]).arg(&bundle);
    tools.configure(workspace, &mut command)?;
    process::succeed(&mut command, BESIDE_LIMIT)?;
    Ok(Built { size: None, bundle, tools })
}

fn build_shipped(workspace: &Workspace, tools: Tools) -> anyhow::Result<Built> {
    // A deployment that stops before the upload: it runs the build of wrangler.toml and measures what would be sent.
    let mut command = tools.wrangler(workspace)?;
    command.args(["deploy", "--dry-run", "--env", "production", "--outdir"]).arg(tools.folder.join("upload"));
    let said = process::succeed(&mut command, BESIDE_LIMIT)?;
    let size = size(&said).with_context(|| format!("wrangler tells no size:\n{}", said.trim()))?;
    Ok(Built { size: Some(size), bundle: folder(workspace).join("build"), tools })
}

/// Starts it over a deployment and waits until it answers: its URL without a slash at the end.
pub(super) fn start(
    workspace: &Workspace,
    built: &Built,
    outputs: &Outputs,
    background: &Background,
) -> anyhow::Result<String> {
    let address = free_address()?;
    // What runs is not to change when the next bundle is built.
    // Each deployment has its own copy, because wrangler reloads a Worker whose files change.
    let own_folder = background.log().with_extension("files");
    let bundle = own_folder.join("bundle");
    copy(&built.bundle, &bundle)?;
    let config = own_folder.join("local.json");
    fs::write(&config, local_config(workspace, &bundle, outputs)?.to_string())?;
    let mut command = built.tools.wrangler(workspace)?;
    command.args(["dev", "--local", "--config"]).arg(config);
    command.args(["--ip", &address.ip().to_string(), "--port", &address.port().to_string()]);
    command.args(["--inspector-port", "0", "--show-interactive-dev-session=false", "--log-level", "log"]);
    background.start(command, address, "/healthz")?;
    Ok(format!("http://{address}"))
}

/// The settings of wrangler.toml's top level for the bundle that is there, with the deployment's names and keys.
fn local_config(workspace: &Workspace, bundle: &Path, outputs: &Outputs) -> anyhow::Result<Value> {
    let text = fs::read_to_string(folder(workspace).join("wrangler.toml"))?;
    let shipped: toml::Table = text.parse().context("cannot understand wrangler.toml")?;
    Ok(json!({
        "name": shipped.get("name"),
        "main": bundle.join("index.js"),
        "compatibility_date": shipped.get("compatibility_date"),
        "compatibility_flags": shipped.get("compatibility_flags").map_or_else(|| json!([]), |flags| json!(flags)),
        "send_metrics": false,
        "vars": Value::from_iter(outputs.edge_variables()),
    }))
}

/// Copies a folder's files, those of folders in it too.
fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let path = entry?.path();
        let target = to.join(path.file_name().context("an entry has a name")?);
        if path.is_dir() {
            copy(&path, &target)?;
        } else {
            fs::copy(&path, &target)?;
        }
    }
    Ok(())
}

/// The line `Total Upload: 2614.14 KiB / gzip: 1380.10 KiB`.
fn size(said: &str) -> Option<Size> {
    let (_, figures) = said.split_once("Total Upload: ")?;
    let (bytes, figures) = figures.split_once(" KiB / gzip: ")?;
    let (gzipped, _) = figures.split_once(" KiB")?;
    Some(Size { bytes: kibibytes(bytes)?, gzipped_bytes: kibibytes(gzipped)? })
}

/// A number of KiB with two digits after its point, in bytes.
fn kibibytes(text: &str) -> Option<u64> {
    let (whole, hundredths) = text.split_once('.')?;
    let hundredths = whole.parse::<u64>().ok()?.checked_mul(100)?.checked_add(hundredths.parse().ok()?)?;
    Some(hundredths.checked_mul(1024)?.div_ceil(100))
}

fn folder(workspace: &Workspace) -> PathBuf {
    workspace.root.join("edge/worker")
}

/// What builds the bundle and runs it.
#[derive(Debug)]
struct Tools {
    /// Where they write.
    folder: PathBuf,
    /// Where the programs from npm are.
    programs: PathBuf,
    /// Where the programs of [`CARGO_TOOLS`] are.
    compiled: PathBuf,
}

impl Tools {
    /// Installs them if need be.
    fn prepare(workspace: &Workspace) -> anyhow::Result<Self> {
        let programs = wrangler::install(&folder(workspace))?;
        let from_cargo = cache::kept("worker-build", &format!("{CARGO_TOOLS:?}"), |root| {
            // The tools share some of what they are made of.
            let build = root.join("build");
            CARGO_TOOLS.into_iter().try_for_each(|tool| install_from_cargo(workspace, tool, root, &build))?;
            Ok(fs::remove_dir_all(build)?)
        })?;
        let folder = workspace.keep().join("edge-worker");
        fs::create_dir_all(&folder)?;
        Ok(Self { folder, programs, compiled: from_cargo.join("bin") })
    }

    /// wrangler in the Worker's folder, which sends nothing home and finds the tools of the build.
    fn wrangler(&self, workspace: &Workspace) -> anyhow::Result<Command> {
        let mut command = wrangler::command(&self.programs);
        self.configure(workspace, &mut command)?;
        Ok(command)
    }

    /// Tells wrangler or worker-build where the other tools are, so that nothing is downloaded.
    fn configure(&self, workspace: &Workspace, command: &mut Command) -> anyhow::Result<()> {
        let programs = &self.programs;
        command
            .current_dir(folder(workspace))
            .env("PATH", tools::path_with(&[programs, &self.compiled])?)
            .env("WASM_BINDGEN_BIN", self.compiled.join("wasm-bindgen"))
            .env("ESBUILD_BIN", programs.join("esbuild"))
            .env("CARGO_TARGET_DIR", &workspace.target)
            .env("WRANGLER_LOG_PATH", self.folder.join("logs"))
            .env("CLOUDFLARE_CF_FETCH_ENABLED", "false");
        Ok(())
    }
}

/// Unoptimised, and without the checks of a debug build: they run once, and are ready sooner.
fn install_from_cargo(
    workspace: &Workspace,
    (package, version, program): (&str, &str, &str),
    root: &Path,
    build: &Path,
) -> anyhow::Result<()> {
    let install = |options: &[&str]| {
        let mut cargo = workspace.cargo(&["install", "--quiet", "--debug", "--force", "--bin", program]);
        // wasm-bindgen's default is TLS for its runner of tests, with a large library in C.
        cargo.arg("--no-default-features").args(options).arg(format!("{package}@{version}"));
        cargo.arg("--root").arg(root).arg("--target-dir").arg(build);
        for setting in ["DEBUG", "DEBUG_ASSERTIONS", "OVERFLOW_CHECKS", "INCREMENTAL"] {
            cargo.env(format!("CARGO_PROFILE_DEV_{setting}"), "false");
        }
        cargo.env("CARGO_PROFILE_DEV_PANIC", "abort").env("CARGO_PROFILE_DEV_CODEGEN_UNITS", "1");
        tools::step(&format!("cargo install {package}"), &mut cargo, BESIDE_LIMIT)
    };
    // The newest libraries may need a newer Rust, and those of the lock file may be missing in a mirror.
    install(&["--locked"]).or_else(|_| install(&[]))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_size_is_what_wrangler_tells() {
        let said =
            "No bindings found.\nTotal Upload: 2614.14 KiB / gzip: 1380.10 KiB\n--dry-run: exiting now.\n";
        let size = size(said).unwrap();
        assert_eq!((size.bytes, size.gzipped_bytes), (2_676_880, 1_413_223));
        assert!(super::size("Total Upload: many").is_none());
    }
}
