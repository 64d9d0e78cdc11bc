//! `sn17 miner` and `sn17 make`, run as their users run them.

use std::path::Path;
use std::process::Stdio;

use anyhow::Context as _;
use serde::Deserialize;
use sn17_miner::wallet;
use sn17_wire::v1::{ShareBody, TaskReply};
use tempfile::{NamedTempFile, TempDir};
use tokio::process::{Child, Command};

use super::until;
use crate::demo::waiting::within;

pub(super) struct Miner {
    pub(super) name: &'static str,
    /// In ss58.
    pub(super) address: String,
    /// As `--validator` takes it.
    validator: String,
    wallet: TempDir,
}

impl Miner {
    /// A miner with a new hotkey.
    pub(super) fn new(name: &'static str, validator: &str) -> anyhow::Result<Self> {
        let wallet = tempfile::tempdir()?;
        let address = wallet::create(&wallet.path().join(name))?;
        Ok(Self { name, address, validator: validator.to_owned(), wallet })
    }

    /// Pulls one task and hands in what the options in `source` make of it.
    pub(super) async fn submit_once(&self, source: &[&str]) -> anyhow::Result<()> {
        let mut miner = sn17("miner")?;
        miner.args(source).args(["--submissions", "1", "--validator", &self.validator]);
        let running = Running::start(miner.arg("--hotkey").arg(self.wallet.path().join(self.name)))?;
        running.ended(&format!("miner {} has submitted a result", self.name)).await.map(drop)
    }
}

/// A client that waits for its task.
pub(super) struct Make {
    pub(super) task: String,
    running: Running,
}

#[derive(Deserialize)]
struct Made {
    #[serde(flatten)]
    task: TaskReply,
    shared: Option<ShareBody>,
}

impl Make {
    /// Returns once the network has the task.
    pub(super) async fn start(url: &str, key: &str, wish: &[&str], file: &Path) -> anyhow::Result<Self> {
        let mut make = sn17("make")?;
        make.args(wish).args(["--json", "--url", url, "--out"]).arg(file).env("SN17_KEY", key);
        let running = Running::start(&mut make)?;
        let named = async || {
            let said = said(&running.said)?;
            anyhow::ensure!(!said.contains("error: "), "sn17 make has failed:\n{said}");
            let mut lines = said.split_inclusive('\n');
            Ok(lines.find_map(|line| Some(line.strip_prefix("task ")?.strip_suffix('\n')?.to_owned())))
        };
        Ok(Self { task: until("the network has taken a task", named).await?, running })
    }

    /// Returns once the result is in its file.
    pub(super) async fn ended(self) -> anyhow::Result<(TaskReply, Option<ShareBody>)> {
        let printed = self.running.ended(&format!("sn17 make has the result of task {}", self.task)).await?;
        let Made { task, shared } = serde_json::from_slice(&printed).context("sn17 make prints no task")?;
        Ok((task, shared))
    }
}

/// A command that ends when this is dropped.
struct Running {
    child: Child,
    /// Its standard error.
    said: NamedTempFile,
}

impl Running {
    fn start(command: &mut Command) -> anyhow::Result<Self> {
        let said = NamedTempFile::new()?;
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(said.reopen()?).kill_on_drop(true);
        Ok(Self { child: command.spawn().context("cannot run sn17")?, said })
    }

    /// Its standard output, if it succeeds.
    async fn ended(self, what: &str) -> anyhow::Result<Vec<u8>> {
        let succeeded = async {
            let output = self.child.wait_with_output().await?;
            anyhow::ensure!(output.status.success(), "the command failed before {what} ({})", output.status);
            Ok(output.stdout)
        };
        within(what, succeeded)
            .await
            .or_else(|error| anyhow::bail!("{error:#}; its output was:\n{}", said(&self.said)?))
    }
}

fn said(file: &NamedTempFile) -> anyhow::Result<String> {
    Ok(String::from_utf8_lossy(&std::fs::read(file)?).into_owned())
}

fn sn17(subcommand: &str) -> anyhow::Result<Command> {
    let mut command = Command::new(std::env::current_exe().context("cannot find this program")?);
    // The user's own settings are meant for another network.
    for (name, _) in std::env::vars_os().filter(|(name, _)| name.as_encoded_bytes().starts_with(b"SN17_")) {
        command.env_remove(name);
    }
    command.arg(subcommand);
    Ok(command)
}
