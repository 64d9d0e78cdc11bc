//! A first deployment to a new account, killed at one step after the other and run again each time.

use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use fs_err as fs;
use serde_json::{Value, json};
use sn17_deploy::account::Account;
use sn17_deploy::sdk::rows;
use sn17_deploy::stack::Stack;
use sn17_deploy::target::STACK;

use super::{Operator, RUN_LIMIT};
use crate::process;

const ARGUMENTS: [&str; 6] = ["--policy", "small", "--edge", "spin", "--edge", "worker"];
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub(super) fn run(operator: &Operator<'_>, account: &Account) -> anyhow::Result<()> {
    let folder = operator.home().join("sn17/aws").join(&account.id).join(&account.region).join(STACK);
    kill_when(operator, |said| Ok(said.contains("hotkey   5")))?;
    let hotkey = fs::read(folder.join("hotkey"))?;
    for stack in ["aws-sam-cli-managed-default", STACK] {
        kill_when(operator, |_| Ok(Stack::find(account, stack)?.is_some()))?;
    }
    for words in ["uploading siglip", "models   complete"] {
        kill_when(operator, |said| Ok(said.contains(words)))?;
    }
    kill_when(operator, |said| Ok(said.contains("got the task")))?;
    let said = operator.succeed(&ARGUMENTS)?.output();
    ensure!(said.contains("real weights") && said.contains("(shown once)"), "{said}");
    operator.change_nothing(account, &ARGUMENTS)?;

    let stack = Stack::get(account, STACK)?;
    ensure!(fs::read(folder.join("hotkey"))? == hotkey, "the hotkey was replaced");
    let hotkey: Value = serde_json::from_slice(&hotkey)?;
    ensure!(hotkey["ss58Address"] == stack.parameters["ValidatorHotkey"], "the stack has another hotkey");
    for name in ["hotkey", "spin.json", "worker-secrets.json", "wrangler.json"] {
        let mode = fs::metadata(folder.join(name))?.permissions().mode() & 0o777;
        ensure!(mode == 0o600, "{name} has the mode {mode:o}");
    }
    let spin: Value = serde_json::from_slice(&fs::read(folder.join("spin.json"))?)?;
    ensure!(spin["sn17_stack_url"] == stack.output("Url")?, "Spin has another stack");
    ensure!(spin.get("sn17_admin_key").is_none(), "Spin has the admin key");
    let user = Stack::get(account, &format!("{STACK}-edge"))?.output("SpinUser")?;
    let keys = account.sdk.call("iam", "list_access_keys", json!({ "UserName": user }))?;
    let keys: Vec<&Value> = rows(&keys["AccessKeyMetadata"]).map(|key| &key["AccessKeyId"]).collect();
    ensure!(keys == [&spin["aws_access_key_id"]], "Spin's user has the keys {keys:?}");
    Ok(())
}

/// Starts a deployment, and kills it with all that it has started as soon as `is_time` says so of what it has printed.
fn kill_when(operator: &Operator<'_>, is_time: impl Fn(&str) -> anyhow::Result<bool>) -> anyhow::Result<()> {
    let log = operator.home().join("log");
    let mut deploy = operator.deploy(&ARGUMENTS)?;
    deploy.stdin(Stdio::null()).stdout(Stdio::null()).stderr(fs::File::create(&log)?.into_file());
    let mut child = deploy.process_group(0).spawn().context("cannot run xtask")?;
    let start = Instant::now();
    let mut watch = || loop {
        let said = fs::read_to_string(&log)?;
        if is_time(&said)? {
            return Ok(());
        }
        ensure!(
            child.try_wait()?.is_none() && start.elapsed() < RUN_LIMIT,
            "it has not come to the step:\n{said}"
        );
        thread::sleep(POLL_INTERVAL);
    };
    let watched = watch();
    if child.try_wait()?.is_none() {
        process::run(Command::new("kill").args(["-KILL", "--", &format!("-{}", child.id())]), RUN_LIMIT)?;
    }
    child.wait()?;
    watched
}
