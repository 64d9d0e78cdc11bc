//! Deploys a template by the SAM CLI.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

use crate::installer::process;
use anyhow::Context;
use fs_err as fs;
use serde_json::{Value, json};

use crate::account::Account;
use crate::advice;
use crate::parameters::Values;
use crate::progress::Progress;
use crate::stack::{self, CHANGE_LIMIT, Stack};

/// The stack that the SAM CLI makes for the bucket that it uploads to.
const BUCKET_STACK: &str = "aws-sam-cli-managed-default";
pub(crate) const CAPABILITIES: [&str; 2] = ["CAPABILITY_IAM", "CAPABILITY_AUTO_EXPAND"];

/// What is to be deployed.
#[derive(Clone, Copy, Debug)]
pub struct Change<'a> {
    pub stack: &'a str,
    pub template: &'a Path,
    /// Those that are left out keep the stack's values, or get the template's defaults.
    pub parameters: &'a Values,
    /// Where code is uploaded to; without one, SAM makes a bucket for the region.
    pub bucket: Option<&'a str>,
}

/// What SAM has said so far.
#[derive(Debug, Default)]
struct Heard {
    is_unchanged: bool,
    done: BTreeSet<String>,
    busy: BTreeSet<String>,
    faults: Vec<String>,
}

/// Creates or updates the stack; whether anything has changed.
pub fn deploy(account: &Account, change: Change<'_>, progress: Progress) -> anyhow::Result<bool> {
    let Change { stack, template, parameters, bucket } = change;
    let folder = tempfile::tempdir().context("cannot create a temporary folder")?;
    let mut sam = command(account, "deploy", template, folder.path())?;
    sam.env("SAM_CLI_POLL_DELAY", stack::poll_interval(account).as_secs_f64().to_string());
    sam.args(["--output", "json", "--no-fail-on-empty-changeset", "--stack-name", stack]);
    if !parameters.is_empty() {
        let file = folder.path().join("parameters.toml");
        fs::write(&file, parameters_file(parameters))?;
        sam.arg("--parameter-overrides").arg(format!("file://{}", file.display()));
    }
    sam.arg("--capabilities").args(CAPABILITIES);
    if let Some(bucket) = bucket {
        sam.args(["--s3-bucket", bucket]);
    } else {
        clear_bucket_stack(account, progress)?;
        sam.arg("--resolve-s3");
    }
    let mut heard = Heard::default();
    let finished = progress.during(
        "stack",
        &format!("{stack}: SAM uploads the code and calculates the changes"),
        |state| {
            process::run_with(&mut sam, CHANGE_LIMIT, |line| {
                if heard.take(line) {
                    *state.lock() = format!("{stack}: {}", heard.state());
                }
            })
        },
    )?;
    if !finished.is_success {
        let said = finished.stderr.rsplit_once("Error: ").map_or(finished.last_words(), |(_, error)| error);
        anyhow::bail!("the stack {stack} was not deployed:\n{}", heard.failure(said));
    }
    progress.say("stack", &format!("{stack}: {}", if heard.is_unchanged { "unchanged" } else { "deployed" }));
    Ok(!heard.is_unchanged)
}

/// Uploads what `template` refers to into a folder of a bucket, and writes a template with the uploads' URLs to `output`.
pub(crate) fn package(
    account: &Account,
    template: &Path,
    (bucket, prefix): (&str, &str),
    output: &Path,
) -> anyhow::Result<()> {
    let folder = tempfile::tempdir().context("cannot create a temporary folder")?;
    let mut sam = command(account, "package", template, folder.path())?;
    sam.args(["--s3-bucket", bucket, "--s3-prefix", prefix, "--use-json", "--no-progressbar"]);
    let finished = process::run(sam.arg("--output-template-file").arg(output), CHANGE_LIMIT)?;
    anyhow::ensure!(finished.is_success, "SAM cannot upload the code: {}", finished.last_words());
    Ok(())
}

/// The bucket that SAM has created for the region's uploads.
pub(crate) fn managed_bucket(account: &Account) -> anyhow::Result<String> {
    let bucket = Stack::find(account, BUCKET_STACK)?.and_then(|stack| stack.output("SourceBucket").ok());
    bucket.context("SAM has no bucket in this region: pass the --s3-bucket that the stack was deployed with")
}

/// A SAM command that keeps its configuration in `folder`.
fn command(account: &Account, name: &str, template: &Path, folder: &Path) -> anyhow::Result<Command> {
    // The version is pinned, so SAM need not look for a newer one.
    let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs_f64();
    let metadata = json!({ "lastVersionCheck": now, "telemetryEnabled": false });
    fs::write(folder.join("metadata.json"), metadata.to_string())?;
    // In place of samconfig.toml, where `sam deploy --guided` may have saved the answers for another stack.
    let configuration = folder.join("empty.toml");
    fs::write(&configuration, "version = 0.1\n")?;
    let mut sam = account.sam();
    sam.env("__SAM_CLI_APP_DIR", folder).env("SAM_CLI_TELEMETRY", "0").env("PYTHONUTF8", "1");
    sam.args([name, "--region", &account.region]).arg("--template-file").arg(template);
    sam.arg("--config-file").arg(configuration);
    Ok(sam)
}

/// SAM does not go on with the stack of its bucket if the making of that was broken off.
fn clear_bucket_stack(account: &Account, progress: Progress) -> anyhow::Result<()> {
    Stack::settle(account, BUCKET_STACK, None, progress)?;
    match Stack::find(account, BUCKET_STACK)? {
        Some(empty) if empty.status == "REVIEW_IN_PROGRESS" => empty.delete(account, progress),
        Some(_) | None => Ok(()),
    }
}

/// The parameters as TOML, whose strings take JSON's escapes. On SAM's command line a value would end at a space or a
/// quote, and others could read it in the list of processes.
fn parameters_file(parameters: &Values) -> String {
    // SAM takes quotes and backslashes off once when it reads the file, and again when it merges the values.
    let line = |(name, value): (&String, &String)| format!("{name} = {}\n", json!(quoted(&quoted(value))));
    parameters.iter().map(line).collect()
}

fn quoted(value: &str) -> String {
    format!("\"{}\"", value.replace(' ', "\\ ").replace('"', "\\\"").replace('\'', "\\'"))
}

impl Heard {
    /// Notes a line of SAM's; whether it was about a resource.
    fn take(&mut self, line: &str) -> bool {
        let line: Value = serde_json::from_str(line).unwrap_or_default();
        let text = |name: &str| line[name].as_str().unwrap_or_default();
        let (id, status, reason) = (text("logical_id").to_owned(), text("status"), text("reason"));
        self.is_unchanged |= status == "no_changes";
        if text("type") != "event" {
            return false;
        }
        // Once one has failed, CloudFormation cancels all others.
        if status.ends_with("_FAILED") && !reason.ends_with("cancelled") {
            self.faults.push(format!("{id}: {reason}"));
        }
        if status.ends_with("_IN_PROGRESS") {
            self.busy.insert(id);
        } else {
            self.busy.remove(&id);
            self.done.insert(id);
        }
        true
    }

    fn state(&self) -> String {
        if let Some(fault) = self.faults.first() {
            return format!("rolling back, because of {fault}");
        }
        let busy: Vec<&str> = self.busy.iter().map(String::as_str).take(4).collect();
        let waiting =
            if busy.is_empty() { String::new() } else { format!("; waiting for {}", busy.join(", ")) };
        format!("resources done: {}{waiting}", self.done.len())
    }

    /// AWS's reasons, or else SAM's, and what to do.
    fn failure(&self, said: &str) -> String {
        let reasons = if self.faults.is_empty() { said.trim().to_owned() } else { self.faults.join("\n") };
        let advice = advice::for_deployment(&reasons).unwrap_or("fix that");
        format!("{reasons}\n{advice}, then run this again")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn heard(events: &[(&str, &str, &str)]) -> Heard {
        let mut heard = Heard::default();
        for (id, status, reason) in events {
            let event = json!({ "type": "event", "logical_id": id, "status": status, "reason": reason });
            assert!(heard.take(&event.to_string()));
        }
        heard
    }

    #[test]
    fn the_state_names_what_is_waited_for() {
        let mut heard = heard(&[
            ("Table", "CREATE_IN_PROGRESS", ""),
            ("Distribution", "CREATE_IN_PROGRESS", ""),
            ("Table", "CREATE_COMPLETE", ""),
        ]);
        assert!(!heard.take("Uploading to 7f3a"));
        assert_eq!(heard.state(), "resources done: 1; waiting for Distribution");
    }

    #[test]
    fn an_account_that_is_not_verified_is_told_what_to_ask_for() {
        let reason =
            "Access denied: Your account must be verified before you can add new CloudFront resources.";
        let heard = heard(&[
            ("Distribution", "CREATE_FAILED", reason),
            ("Table", "CREATE_FAILED", "Resource creation cancelled"),
        ]);
        let failure = heard.failure("Waiter StackCreateComplete failed");
        assert!(failure.starts_with(&format!("Distribution: {reason}\nAWS has not verified")), "{failure}");
    }

    #[test]
    fn without_events_the_reason_is_that_of_sam() {
        assert_eq!(heard(&[]).failure("No such bucket\n"), "No such bucket\nfix that, then run this again");
    }
}
