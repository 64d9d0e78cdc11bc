//! Installs and runs wrangler, Cloudflare's command line.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::installer::process::{self, BESIDE_LIMIT};
use crate::installer::{cache, tools};
use anyhow::Context;
use fs_err as fs;
use serde_json::Value;

use super::files::{Files, read_json, write_secret};

const TOKEN: &str = "CLOUDFLARE_API_TOKEN";
const NPM_LOCK: &str = "package-lock.json";
const NPM_FILE: &str = "package.json";
const NPM_PROGRAMS: &str = "node_modules/.bin";
const RUN_LIMIT: Duration = Duration::from_secs(900);

/// Installs the versions that the lock file in the Worker's `source` folder names. Returns the folder of the programs.
pub fn install(source: &Path) -> anyhow::Result<PathBuf> {
    let lock = fs::read_to_string(source.join(NPM_LOCK))?;
    let root = cache::kept("wrangler", &lock, |root| {
        fs::write(root.join(NPM_LOCK), &lock)?;
        fs::copy(source.join(NPM_FILE), root.join(NPM_FILE))?;
        let mut npm = Command::new("npm");
        npm.args(["ci", "--engine-strict", "--no-audit", "--no-fund"]).current_dir(root);
        tools::step("npm ci, which needs Node.js 26", &mut npm, BESIDE_LIMIT)?;
        Ok(())
    })?;
    Ok(root.join(NPM_PROGRAMS))
}

/// wrangler from the folder `programs`. It asks no questions and sends no telemetry.
pub fn command(programs: &Path) -> Command {
    let mut command = Command::new(programs.join("wrangler"));
    command
        .env("WRANGLER_SEND_METRICS", "false")
        .env("WRANGLER_SEND_ERROR_REPORTS", "false")
        .env("WRANGLER_HIDE_BANNER", "true")
        .env("CI", "1")
        .env("NO_COLOR", "1");
    command
}

pub(super) fn require_token() -> anyhow::Result<()> {
    anyhow::ensure!(
        env::var_os(TOKEN).is_some_and(|token| !token.is_empty()),
        "{TOKEN} is not set: create a token from the template \"Edit Cloudflare Workers\" in Cloudflare's dashboard"
    );
    Ok(())
}

/// wrangler for one Worker. Secrets reach it in files, and the token in its environment.
#[derive(Debug)]
pub(super) struct Wrangler<'a> {
    programs: PathBuf,
    files: Files<'a>,
}

impl<'a> Wrangler<'a> {
    pub(super) fn new(files: Files<'a>) -> anyhow::Result<Self> {
        Ok(Self { programs: install(&files.source()).context("cannot install wrangler")?, files })
    }

    /// Uploads the built Worker with its variables and secrets. Returns its URL.
    pub(super) fn deploy(&self) -> anyhow::Result<String> {
        let scratch = self.scratch()?;
        let output = scratch.path().join("output.jsonl");
        let mut command =
            self.command(scratch.path(), &["deploy", "--secrets-file"], &self.files.secrets())?;
        run(command.env("WRANGLER_OUTPUT_FILE_PATH", &output))?;
        deployed_url(&fs::read_to_string(output)?)
            .context("wrangler deployed the Worker, but reported no URL")
    }

    /// Changes secrets in one step, and leaves the code alone. A null deletes a secret.
    pub(super) fn patch_secrets(&self, secrets: &Value) -> anyhow::Result<()> {
        let scratch = self.scratch()?;
        let file = scratch.path().join("secrets.json");
        write_secret(&file, secrets)?;
        run(&mut self.command(scratch.path(), &["secret", "bulk"], &file)?)
    }

    fn scratch(&self) -> anyhow::Result<tempfile::TempDir> {
        tempfile::tempdir_in(self.files.folder).context("cannot create a temporary folder")
    }

    fn command(&self, scratch: &Path, arguments: &[&str], file: &Path) -> anyhow::Result<Command> {
        // In a clone, xtask has built the Worker with its own tools.
        let (mut settings, config) =
            (read_json(&self.files.wrangler_config()), scratch.join("wrangler.json"));
        if let Some(settings) = settings.as_object_mut() {
            settings.remove("build");
        }
        write_secret(&config, &settings)?;
        let mut command = command(&self.programs);
        command.args(arguments).arg(file).args(["--env", self.files.environment(), "--config"]).arg(config);
        command.current_dir(scratch).env("WRANGLER_LOG_PATH", scratch.join("logs"));
        Ok(command)
    }
}

fn run(wrangler: &mut Command) -> anyhow::Result<()> {
    let finished = process::run(wrangler, RUN_LIMIT)?;
    anyhow::ensure!(
        finished.is_success,
        "wrangler failed. The Worker needs Cloudflare's paid Workers plan, and CLOUDFLARE_ACCOUNT_ID if the token reaches \
         several accounts. wrangler said:\n{}",
        finished.output().trim()
    );
    Ok(())
}

/// Reads wrangler's output file, which has one JSON object a line. A custom domain takes precedence.
fn deployed_url(output: &str) -> Option<String> {
    let mut entries = output.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let deployment = entries.find(|entry| entry["type"] == "deploy")?;
    let targets = Vec::from_iter(deployment["targets"].as_array()?.iter().filter_map(Value::as_str));
    let domain = targets.iter().find_map(|target| target.split_once(" (custom domain"));
    let url = targets.iter().find(|target| target.starts_with("https://")).map(|url| (*url).to_owned());
    domain.map(|(host, _)| format!("https://{host}")).or(url)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_url_is_the_custom_domain_or_else_that_at_workers_dev() {
        let url = |targets: &[&str]| {
            deployed_url(&format!(
                "{}\n{}\n",
                json!({ "type": "wrangler-session" }),
                json!({ "type": "deploy", "targets": targets })
            ))
        };
        let at_workers_dev = "https://edge.team.workers.dev";
        assert_eq!(url(&[at_workers_dev]).unwrap(), at_workers_dev);
        assert_eq!(url(&[at_workers_dev, "edge.example (custom domain)"]).unwrap(), "https://edge.example");
        assert_eq!(url(&[]), None);
    }
}
