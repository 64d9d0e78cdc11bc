//! What a deployment has the program `sn17` do.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::installer::process;
use anyhow::Context;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::policy::{Defaults, migrate};
use crate::progress::Progress;
use crate::sdk::rows;

const ANSWER_LIMIT: Duration = Duration::from_secs(300);
/// More than the smoke test gives itself.
const SMOKE_LIMIT: Duration = Duration::from_secs(1200);
/// The owner of the first API key, and that of the smoke test's, which a run that was broken off may leave.
pub const FIRST_OWNER: &str = "first";
pub const SMOKE_OWNER: &str = "smoke";

#[derive(Clone, Debug)]
pub struct Sn17 {
    pub program: PathBuf,
}

/// How an operator reaches a network.
#[derive(Clone, Copy)]
#[expect(missing_debug_implementations, reason = "it borrows the admin key")]
pub struct Access<'a> {
    pub url: &'a str,
    pub admin_key: &'a str,
}

impl Sn17 {
    pub fn new_hotkey(&self, file: &Path) -> anyhow::Result<()> {
        answer(Command::new(&self.program).args(["miner", "new-key"]).arg(file)).map(drop)
    }

    /// A policy by its name or file, checked, as the shortest JSON that says it. A file changes these `defaults`.
    pub fn policy(&self, policy: &OsStr, defaults: Defaults) -> anyhow::Result<String> {
        let mut command = Command::new(&self.program);
        command.args(["policy", "--changes"]);
        if defaults == Defaults::OnDemand {
            command.arg("--on-demand");
        }
        let changes = answer(command.arg(policy))?;
        Ok(serde_json::from_str::<Value>(&changes).context("`sn17 policy` did not print JSON")?.to_string())
    }

    /// As [`Self::policy`], for the file in which a data folder has saved its policy.
    pub fn saved_policy(&self, saved: &Path) -> anyhow::Result<String> {
        let folder = tempfile::tempdir().context("cannot create a temporary folder")?;
        let file = folder.path().join("saved-policy");
        fs_err::write(&file, migrate::upgraded(&fs_err::read_to_string(saved)?).as_bytes())?;
        self.policy(file.as_os_str(), Defaults::Competition)
    }

    /// The value of the parameter `Policy` with all defaults filled in.
    pub(crate) fn complete_policy(&self, policy: &str) -> anyhow::Result<Value> {
        let folder = tempfile::tempdir().context("cannot create a temporary folder")?;
        let file = folder.path().join("Policy");
        fs_err::write(&file, policy)?;
        // A stack that was deployed by hand may have a name.
        let argument =
            if policy.trim_start().starts_with('{') { file.as_os_str() } else { OsStr::new(policy) };
        let complete = answer(Command::new(&self.program).arg("policy").arg(argument))?;
        serde_json::from_str(&complete).context("`sn17 policy` did not print JSON")
    }

    /// Fails if a file that is to be uploaded as prompts is a key file.
    pub fn check_prompts(&self, file: &Path) -> anyhow::Result<()> {
        answer(Command::new(&self.program).args(["check-prompts", "--"]).arg(file)).map(drop)
    }

    /// Checks a list of hosted generators against this process's environment, which has their keys.
    pub(crate) fn check_generators<T: DeserializeOwned>(
        &self,
        list: &str,
        options: &[&str],
    ) -> anyhow::Result<T> {
        let mut command = Command::new(&self.program);
        let checked = answer(command.arg("check-generators").args(options).args(["--", list]))?;
        serde_json::from_str(&checked).context("`sn17 check-generators` did not print a list")
    }

    /// The response of `GET /admin/miners`.
    pub(crate) fn miners(&self, access: Access<'_>) -> anyhow::Result<Value> {
        let listed = answer(self.operator(access).args(["miners", "list", "--json", "--url", access.url]))?;
        serde_json::from_str(&listed).context("`sn17 miners` did not print JSON")
    }

    pub(crate) fn remove_price(&self, access: Access<'_>, miner: &str) -> anyhow::Result<()> {
        answer(self.operator(access).args(["miners", "price", miner, "none", "--url", access.url])).map(drop)
    }

    /// The folder of the open set in the user's cache. It is downloaded if need be, with a line that shows how far that is.
    pub fn open_models(&self) -> anyhow::Result<PathBuf> {
        let mut get = Command::new(&self.program);
        let got =
            get.args(["models", "get", "open"]).stdin(Stdio::null()).stderr(Stdio::inherit()).output()?;
        anyhow::ensure!(
            got.status.success(),
            "the models cannot be downloaded; the next run resumes the download"
        );
        let said = String::from_utf8_lossy(&got.stdout);
        let (_, folder) = said.split_once(" is in ").context("`sn17 models get` did not print a folder")?;
        Ok(folder.trim_end_matches('\n').into())
    }

    /// Takes one task from its prompt to its scored splat.
    pub fn smoke(&self, access: Access<'_>, progress: Progress) -> anyhow::Result<()> {
        let mut smoke = self.operator(access);
        smoke.args(["admin", "smoke", access.url]);
        let finished =
            progress.during("smoke", "one task, from its prompt to its scored splat", |state| {
                process::run_with(&mut smoke, SMOKE_LIMIT, |line| {
                    progress.say("smoke", line);
                    "waiting for the next step".clone_into(&mut state.lock());
                })
            })?;
        anyhow::ensure!(finished.is_success, "{}", reason(&finished.stderr));
        Ok(())
    }

    /// Why the smoke test's task would get no result, if that is known.
    pub fn obstacle(&self, access: Access<'_>) -> Option<&'static str> {
        let status = answer(self.operator(access).args(["status", "--json", "--url", access.url])).ok()?;
        let status: Value = serde_json::from_str(&status).ok()?;
        let is_idle = status["miners"] != 0 && status["active_miners"] == 0;
        status
            .get("mode")
            .map(|_| "the network is paused")
            .or(is_idle.then_some("no registered miner is active"))
    }

    /// Makes an API key, unless the network has one.
    pub fn first_key(&self, access: Access<'_>) -> anyhow::Result<Option<String>> {
        let keys = |arguments: &[&str]| {
            answer(self.operator(access).arg("keys").args(arguments).args(["--url", access.url]))
        };
        let listed: Value =
            serde_json::from_str(&keys(&["list", "--json"])?).context("`sn17 keys` did not print JSON")?;
        if rows(&listed).any(|key| key["owner"] != SMOKE_OWNER) {
            return Ok(None);
        }
        Ok(Some(keys(&["add", "--owner", FIRST_OWNER])?.trim().to_owned()))
    }

    fn operator(&self, access: Access<'_>) -> Command {
        let mut command = Command::new(&self.program);
        command.env("SN17_ADMIN_KEY", access.admin_key);
        command
    }
}

/// What it prints; an error is its own.
fn answer(command: &mut Command) -> anyhow::Result<String> {
    let finished = process::run(command, ANSWER_LIMIT)?;
    anyhow::ensure!(finished.is_success, "{}", reason(&finished.stderr));
    Ok(finished.stdout)
}

fn reason(stderr: &str) -> &str {
    stderr.trim().trim_start_matches("error: ")
}
