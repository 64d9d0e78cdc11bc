//! Tests of `cargo xtask aws deploy` against the engine.

mod broken_off;
mod steps;

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, ensure};
use serde_json::{Value, json};
use sn17_aws_emulator::engine;
use sn17_deploy::account::{self, Account, Variables};
use sn17_deploy::stack::Stack;
use sn17_deploy::table_format;
use sn17_deploy::target::STACK;

use crate::aws::deployment::{ARTIFACTS, Outputs};
use crate::aws::local::{Local, NEW_ACCOUNT};
use crate::process;
use crate::process::Finished;
use crate::report::{IN_FULL, Report, Skipped};
use crate::workspace::Workspace;

const RUN_LIMIT: Duration = Duration::from_secs(1800);
/// All that SAM's parser of parameters stumbles over.
const WORDS: &str = r#"'two words',it's,"quoted",back\ slash\",a=b Shards=9,größe\"#;
const POLICY: &str = r#"{"miners": {"cooldown_secs": 77, "throttle_secs": 7}}"#;

/// Somebody at a shell whose credentials lead to an engine.
struct Operator<'a> {
    workspace: &'a Workspace,
    variables: Variables,
    /// Holds their configuration and their temporary files.
    home: tempfile::TempDir,
}

/// Tests an update and a new account, each on its own emulator.
pub(crate) fn run_alone(workspace: &Workspace, report: &Report) {
    let local = Local::named(workspace, "aws-update");
    if let Some(outputs) = report.check("aws", || local.up(workspace)) {
        update(workspace, &outputs, report);
        report.check("aws down", || local.down());
    }
    new_account(workspace, report);
}

fn update(workspace: &Workspace, outputs: &Outputs, report: &Report) {
    report.check("aws deploy, update", || {
        let operator = Operator::new(workspace, &outputs.endpoint)?;
        let account = operator.account()?;
        let before = Stack::get(&account, STACK)?;
        let (words, policy) = (format!("RefusedWords={WORDS}"), format!("Policy={POLICY}"));
        // Only a function that starts anew knows this key, with which the command then lists the API keys.
        let (id, key) = (before.output("AdminKeySecretArn")?, "k".repeat(64));
        account.sdk.call(
            "secretsmanager",
            "put_secret_value",
            json!({ "SecretId": id, "SecretString": key }),
        )?;
        operator.succeed(&["--s3-bucket", ARTIFACTS, &words, &policy])?;
        let after = Stack::get(&account, STACK)?;
        for function in ["Gateway", "Miner", "Sweeper"] {
            let variables = &after.live(&account, function)?["Environment"]["Variables"];
            ensure!(
                variables["SN17_REFUSED_WORDS"] == WORDS,
                "{function} has {}",
                variables["SN17_REFUSED_WORDS"]
            );
            ensure!(variables["SN17_POLICY"] == POLICY, "{function} has {}", variables["SN17_POLICY"]);
        }
        let changed =
            before.parameters.iter().filter(|(name, value)| after.parameters.get(*name) != Some(value));
        let changed: Vec<&str> = changed.map(|(name, _)| name.as_str()).collect();
        ensure!(changed == ["Policy", "RefusedWords", "Revision"], "these have changed: {changed:?}");
        operator.change_nothing(&account, &["--s3-bucket", ARTIFACTS])
    });
}

/// Checks that the deployment has recorded its format, and that a table with a later format is not deployed to.
pub(super) fn refuse_downgrade(workspace: &Workspace, outputs: &Outputs, report: &Report) {
    report.check("aws deploy, a later format", || {
        let operator = Operator::new(workspace, &outputs.endpoint)?;
        let account = operator.account()?;
        let stack = Stack::get(&account, STACK)?;
        let key = json!({ "pk": { "S": table_format::PARTITION }, "sk": { "S": "X" } });
        let request = json!({ "TableName": stack.output("TableName")?, "Key": key });
        let row = account.sdk.call("dynamodb", "get_item", request)?;
        let expected = table_format::FORMAT.to_string();
        ensure!(row["Item"]["v"]["S"] == expected, "the format row is {row}");

        let later = table_format::FORMAT + 1;
        table_format::write(&account, &stack, later)?;
        refused(&mut operator.deploy(&["--s3-bucket", ARTIFACTS])?, &format!("has format {later}"))
    });
}

/// Tests what needs no network, on an engine of its own that is like a new account.
fn new_account(workspace: &Workspace, report: &Report) {
    let local = Local::named(workspace, "aws-account");
    let start =
        || Operator::new(workspace, &local.start(workspace, &NEW_ACCOUNT, |engine| Ok(engine.endpoint()))?);
    let Some(operator) = report.check("aws deploy, emulator", start) else { return };
    report.check("aws deploy, no credentials or region", || steps::without_access(&operator));
    if let Some(account) = report.check("aws deploy, account", || operator.account()) {
        report.check("aws deploy, a quota of 10", || steps::small_quota(&operator, &account));
        report.check("aws deploy, unfinished stacks", || steps::unfinished_stacks(&account));
        report.check("aws deploy, changed secrets", || steps::secrets(&operator, &account));
        report.check("aws deploy, models", || steps::models(&account, operator.home()));
        report.check("aws deploy, broken off at each step", || {
            ensure!(workspace.is_full, Skipped(IN_FULL.to_owned()));
            broken_off::run(&operator, &account)
        });
    }
    report.check("aws deploy, emulator down", || local.down());
}

impl<'a> Operator<'a> {
    fn new(workspace: &'a Workspace, endpoint: &str) -> anyhow::Result<Self> {
        let home = tempfile::tempdir().context("cannot make a temporary folder")?;
        Ok(Self { workspace, variables: engine::variables(endpoint), home })
    }

    fn account(&self) -> anyhow::Result<Account> {
        Account::open(self.variables.clone())
    }

    fn home(&self) -> &Path {
        self.home.path()
    }

    /// `cargo xtask aws deploy`, with the programs that the tests' build has made.
    fn deploy(&self, arguments: &[&str]) -> anyhow::Result<Command> {
        let mut command = account::command(&std::env::current_exe()?, &self.variables);
        command
            .current_dir(&self.workspace.root)
            .env("XDG_CONFIG_HOME", self.home())
            .env("TMPDIR", self.home());
        command.args(["aws", "deploy", "--build", "dev"]).args(arguments);
        Ok(command)
    }

    fn succeed(&self, arguments: &[&str]) -> anyhow::Result<Finished> {
        let finished = process::run(&mut self.deploy(arguments)?, RUN_LIMIT)?;
        ensure!(finished.is_success, "{}", finished.output());
        Ok(finished)
    }

    /// Deploys what is deployed already, to a network that has an API key.
    fn change_nothing(&self, account: &Account, arguments: &[&str]) -> anyhow::Result<()> {
        let state = || -> anyhow::Result<(Value, Value)> {
            let version = Stack::get(account, STACK)?.live(account, "Gateway")?["Version"].take();
            let input = json!({ "StackName": STACK });
            Ok((
                version,
                account.sdk.call("cloudformation", "describe_stack_events", input)?["StackEvents"].take(),
            ))
        };
        let before = state()?;
        let said = self.succeed(arguments)?.output();
        ensure!(state()? == before, "the stack has changed:\n{said}");
        ensure!(said.contains("key      made before") && !said.contains("models   uploading"), "{said}");
        Ok(())
    }
}

/// The last line of a command that must fail has these words.
fn refused(command: &mut Command, words: &str) -> anyhow::Result<()> {
    let finished = process::run(command, RUN_LIMIT)?;
    ensure!(
        !finished.is_success && finished.last_words().contains(words),
        "no `{words}` in:\n{}",
        finished.output()
    );
    Ok(())
}
