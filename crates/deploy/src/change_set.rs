//! Asks CloudFormation what a deployment would change, and removes everything that the question needed.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use fs_err as fs;
use serde_json::{Value, json};

use crate::account::Account;
use crate::progress::Progress;
use crate::sam::{self, Change};
use crate::sdk::{self, rows};
use crate::stack::{self, Stack};

/// A fixed name, so that the next dry run removes the change set of an interrupted one.
const NAME: &str = "sn17-dry-run";
pub(crate) const NESTED_STACK: &str = "AWS::CloudFormation::Stack";
const CREATE_LIMIT: Duration = Duration::from_secs(600);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ResourceChange {
    /// `add`, `change`, `may replace`, `replace` or `remove`.
    pub(crate) action: &'static str,
    pub(crate) logical_id: String,
    pub(crate) kind: String,
}

/// Returns the changes to the resources of an existing stack. `declared` has the names of the template's parameters.
pub(crate) fn preview(
    account: &Account,
    (stack, declared): (&Stack, &BTreeSet<String>),
    change: Change<'_>,
    progress: Progress,
) -> anyhow::Result<Vec<ResourceChange>> {
    let bucket = change.bucket.map_or_else(|| sam::managed_bucket(account), |name| Ok(name.to_owned()))?;
    // No deployment uses this folder, so deleting its files cannot disturb one.
    let upload = Upload { account, bucket, folder: format!("{NAME}/{}", stack.name) };
    delete(account, stack)?;
    let changes = progress.during("stack", "CloudFormation is calculating the changes", |_| {
        let url = upload.package(change)?;
        create(account, (stack, declared), change, &url)
    });
    let removed = delete(account, stack).and_then(|()| upload.clear());
    changes.and_then(|changes| removed.map(|()| changes))
}

struct Upload<'a> {
    account: &'a Account,
    bucket: String,
    folder: String,
}

impl Upload<'_> {
    /// Uploads the template and everything that it refers to. Returns the template's URL.
    fn package(&self, change: Change<'_>) -> anyhow::Result<String> {
        let Self { account, bucket, folder } = self;
        let temporary = tempfile::tempdir().context("cannot create a temporary folder")?;
        let file = temporary.path().join("packaged.json");
        sam::package(account, change.template, (bucket, folder), &file)?;
        let mut template = fs::read_to_string(&file)?;
        // SAM names files by their content. A file that a deployment has uploaded must keep its key, or it would count as changed.
        for version in self.versions()? {
            let key = sdk::text(&version, "/Key")?;
            let deployed_key = key.trim_start_matches(&format!("{folder}/"));
            let head = json!({ "Bucket": bucket, "Key": deployed_key });
            if !account.sdk.call_unless("404", "s3", "head_object", head)?.is_null() {
                template = template.replace(&key, deployed_key);
            }
        }
        fs::write(&file, template)?;
        let key = format!("{folder}/template.json");
        account.sdk.call("s3", "upload_file", json!({ "Filename": file, "Bucket": bucket, "Key": key }))?;
        Ok(match account.emulator {
            Some(address) => format!("http://{address}/{bucket}/{key}"),
            None => format!("https://s3.{}.amazonaws.com/{bucket}/{key}", account.region),
        })
    }

    fn versions(&self) -> anyhow::Result<Vec<Value>> {
        let input = json!({ "Bucket": self.bucket, "Prefix": format!("{}/", self.folder) });
        Ok(rows(&self.account.sdk.call("s3", "list_object_versions", input)?["Versions"]).cloned().collect())
    }

    fn clear(&self) -> anyhow::Result<()> {
        for version in self.versions()? {
            let input =
                json!({ "Bucket": self.bucket, "Key": version["Key"], "VersionId": version["VersionId"] });
            self.account.sdk.call("s3", "delete_object", input)?;
        }
        Ok(())
    }
}

fn create(
    account: &Account,
    (stack, declared): (&Stack, &BTreeSet<String>),
    change: Change<'_>,
    template_url: &str,
) -> anyhow::Result<Vec<ResourceChange>> {
    let mut parameters = Vec::new();
    for name in declared {
        match change.parameters.get(name) {
            Some(value) => parameters.push(json!({ "ParameterKey": name, "ParameterValue": value })),
            None if stack.parameters.contains_key(name) => {
                parameters.push(json!({ "ParameterKey": name, "UsePreviousValue": true }));
            }
            None => {}
        }
    }
    let input = json!({
        "StackName": stack.name,
        "ChangeSetName": NAME,
        "ChangeSetType": "UPDATE",
        "TemplateURL": template_url,
        "Parameters": parameters,
        "Capabilities": sam::CAPABILITIES,
    });
    account.sdk.call("cloudformation", "create_change_set", input)?;
    let start = Instant::now();
    loop {
        let input = json!({ "StackName": stack.name, "ChangeSetName": NAME });
        let change_set = account.sdk.call("cloudformation", "describe_change_set", input)?;
        let reason = change_set["StatusReason"].as_str().unwrap_or_default();
        match change_set["Status"].as_str().unwrap_or_default() {
            "CREATE_COMPLETE" => return Ok(real_changes(&change_set["Changes"])),
            "FAILED" if reason.contains("didn't contain changes") || reason.contains("No updates") => {
                return Ok(Vec::new());
            }
            "FAILED" => bail!("CloudFormation would reject this deployment: {reason}"),
            _ => ensure!(
                start.elapsed() < CREATE_LIMIT,
                "CloudFormation has not calculated the changes: try again"
            ),
        }
        std::thread::sleep(stack::poll_interval(account));
    }
}

fn delete(account: &Account, stack: &Stack) -> anyhow::Result<()> {
    let input = json!({ "StackName": stack.name, "ChangeSetName": NAME });
    account.sdk.call_unless("ChangeSetNotFound", "cloudformation", "delete_change_set", input).map(drop)
}

/// Leaves out the nested stacks that are untouched. CloudFormation lists every nested stack, because the template behind its URL
/// might have changed. SAM names templates by their content, so a new template always shows as a new URL.
fn real_changes(changes: &Value) -> Vec<ResourceChange> {
    let mut remaining: Vec<&Value> = rows(changes).collect();
    let mut untouched = Vec::new();
    while let Some(index) =
        remaining.iter().position(|change| is_untouched(&change["ResourceChange"], &untouched))
    {
        untouched.push(ResourceChange::of(remaining.remove(index)).logical_id);
    }
    remaining.into_iter().map(ResourceChange::of).collect()
}

/// Whether a nested stack is listed only automatically, or because it uses the outputs of `untouched` stacks.
fn is_untouched(change: &Value, untouched: &[String]) -> bool {
    let is_no_change = |detail: &Value| {
        let cause = detail["CausingEntity"].as_str().and_then(|entity| entity.split_once(".Outputs."));
        detail["ChangeSource"] == "Automatic"
            || cause.is_some_and(|(stack, _)| untouched.iter().any(|id| id == stack))
    };
    let mut details = rows(&change["Details"]).peekable();
    change["ResourceType"] == NESTED_STACK
        && change["Action"] == "Modify"
        && details.peek().is_some()
        && details.all(is_no_change)
}

impl ResourceChange {
    fn of(change: &Value) -> Self {
        let text = |field: &str| change["ResourceChange"][field].as_str().unwrap_or_default();
        let action = match (text("Action"), text("Replacement")) {
            ("Add", _) => "add",
            ("Remove", _) => "remove",
            (_, "True") => "replace",
            (_, "Conditional") => "may replace",
            _ => "change",
        };
        Self {
            action,
            logical_id: text("LogicalResourceId").to_owned(),
            kind: text("ResourceType").to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nested(action: &str, id: &str, details: &[&Value]) -> Value {
        json!({ "ResourceChange": {
            "Action": action, "LogicalResourceId": id, "ResourceType": NESTED_STACK, "Details": details,
        } })
    }

    fn listed(changes: &[Value]) -> Vec<String> {
        real_changes(&json!(changes)).into_iter().map(|change| change.logical_id).collect()
    }

    #[test]
    fn a_nested_stack_is_listed_only_if_something_changes_it() {
        let automatic = json!({ "ChangeSource": "Automatic", "Evaluation": "Dynamic" });
        let new_url = json!({ "ChangeSource": "DirectModification", "Evaluation": "Static" });
        let output =
            json!({ "ChangeSource": "ResourceAttribute", "CausingEntity": "WorkerStack.Outputs.Cluster" });
        let judge = nested("Modify", "JudgeStack", &[&automatic, &output]);
        assert!(listed(&[judge.clone(), nested("Modify", "WorkerStack", &[&automatic])]).is_empty());
        let workers = nested("Modify", "WorkerStack", &[&automatic, &new_url]);
        assert_eq!(listed(&[judge, workers]), ["JudgeStack", "WorkerStack"]);
    }

    #[test]
    fn a_change_without_details_is_listed() {
        for action in ["Add", "Modify", "Remove"] {
            assert_eq!(listed(&[nested(action, "BudgetStack", &[])]), ["BudgetStack"], "{action}");
        }
    }
}
