//! A stack of CloudFormation as it is, and how one that was left unfinished becomes one that can be deployed to.

use std::collections::BTreeMap;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Context;
use serde_json::{Value, json};

use crate::account::Account;
use crate::parameters::Values;
use crate::progress::Progress;
use crate::sdk::{self, Refusal};

/// The longest that one change of a stack is waited for: ECS gives a service up after three hours.
pub const CHANGE_LIMIT: Duration = Duration::from_secs(4 * 3600);

#[derive(Clone, Debug)]
pub struct Stack {
    pub name: String,
    pub status: String,
    pub parameters: Values,
    outputs: Values,
    is_protected: bool,
    pub(crate) updated: String,
}

/// What a status means for whoever wants to deploy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Next {
    /// It has no resources, and a deployment creates them.
    Create,
    Update,
    Wait,
    /// Its first deployment has failed and been undone, so it has never had data. AWS only lets it be deleted.
    Delete,
    /// What a person has to do.
    Ask(&'static str),
}

impl Stack {
    pub fn find(account: &Account, name: &str) -> anyhow::Result<Option<Self>> {
        let is_absent = |refusal: &Refusal| refusal.message.contains("does not exist");
        let answer = match account.sdk.call("cloudformation", "describe_stacks", json!({ "StackName": name }))
        {
            Err(error) if Refusal::of(&error).is_some_and(is_absent) => return Ok(None),
            answer => answer?,
        };
        let stack = &answer["Stacks"][0];
        Ok(Some(Self {
            name: name.to_owned(),
            status: sdk::text(stack, "/StackStatus")?,
            parameters: pairs(&stack["Parameters"], "ParameterKey", "ParameterValue"),
            outputs: pairs(&stack["Outputs"], "OutputKey", "OutputValue"),
            is_protected: stack["EnableTerminationProtection"] == true,
            updated: stack["LastUpdatedTime"].to_string(),
        }))
    }

    /// The names of the region's stacks that have this parameter.
    pub fn names_with(account: &Account, parameter: &str) -> anyhow::Result<Vec<String>> {
        let (mut names, mut input) = (Vec::new(), json!({}));
        loop {
            let page = account.sdk.call("cloudformation", "describe_stacks", input)?;
            for stack in sdk::rows(&page["Stacks"]).filter(|stack| stack["StackStatus"] != "DELETE_COMPLETE")
            {
                if sdk::rows(&stack["Parameters"]).any(|pair| pair["ParameterKey"] == parameter) {
                    names.push(sdk::text(stack, "/StackName")?);
                }
            }
            let Some(token) = page["NextToken"].as_str() else { return Ok(names) };
            input = json!({ "NextToken": token });
        }
    }

    /// One that must be there.
    pub fn get(account: &Account, name: &str) -> anyhow::Result<Self> {
        Self::find(account, name)?.with_context(|| {
            format!(
                "there is no stack {name} in {}: check --stack and --region, or deploy it",
                account.region
            )
        })
    }

    /// Waits for what an earlier run has begun, and clears away a first deployment that has failed; the stack, if it has
    /// resources then. One without the parameter `sign` is somebody else's, and is left alone.
    pub fn settle(
        account: &Account,
        name: &str,
        sign: Option<&str>,
        progress: Progress,
    ) -> anyhow::Result<Option<Self>> {
        loop {
            let Some(stack) = Self::find(account, name)? else { return Ok(None) };
            match stack.next(account, sign)? {
                Next::Create => return Ok(None),
                Next::Update => return Ok(Some(stack)),
                Next::Wait => stack.wait(account, progress)?,
                Next::Delete => {
                    progress.say("stack", &format!("deleting {name}, whose first deployment has failed"));
                    stack.delete(account, progress)?;
                }
                Next::Ask(advice) => anyhow::bail!("the stack {name} is in {}: {advice}", stack.status),
            }
        }
    }

    /// Returns what [`Self::settle`] would return, but neither waits nor deletes.
    pub(crate) fn inspect(account: &Account, name: &str, sign: Option<&str>) -> anyhow::Result<Option<Self>> {
        let Some(stack) = Self::find(account, name)? else { return Ok(None) };
        match stack.next(account, sign)? {
            Next::Create | Next::Delete => Ok(None),
            Next::Update => Ok(Some(stack)),
            Next::Wait => {
                anyhow::bail!(
                    "the stack {name} is in {}: run this again when that has finished",
                    stack.status
                )
            }
            Next::Ask(advice) => anyhow::bail!("the stack {name} is in {}: {advice}", stack.status),
        }
    }

    fn next(&self, account: &Account, sign: Option<&str>) -> anyhow::Result<Next> {
        let next = next(&self.status);
        anyhow::ensure!(
            next == Next::Create || sign.is_none_or(|sign| self.parameters.contains_key(sign)),
            "the stack {} in {} was made from another template: choose another name with --stack",
            self.name,
            account.region
        );
        Ok(next)
    }

    /// Only for a stack that has never had data.
    pub fn delete(&self, account: &Account, progress: Progress) -> anyhow::Result<()> {
        account.sdk.call("cloudformation", "delete_stack", json!({ "StackName": self.name }))?;
        self.wait(account, progress)
    }

    /// Returns when its status is another one.
    pub fn wait(&self, account: &Account, progress: Progress) -> anyhow::Result<()> {
        let Self { name, status, .. } = self;
        let start = Instant::now();
        progress.during("stack", &format!("waiting for {name}, which is in {status}"), |_| {
            while Self::find(account, name)?.is_some_and(|now| now.status == *status) {
                anyhow::ensure!(
                    start.elapsed() < CHANGE_LIMIT,
                    "the stack {name} stays in {status}: see its events in CloudFormation's console"
                );
                thread::sleep(poll_interval(account));
            }
            Ok(())
        })
    }

    /// Switches termination protection on or off.
    pub(crate) fn protect(&self, account: &Account, is_on: bool) -> anyhow::Result<()> {
        if self.is_protected != is_on {
            let input = json!({ "StackName": self.name, "EnableTerminationProtection": is_on });
            account.sdk.call("cloudformation", "update_termination_protection", input)?;
        }
        Ok(())
    }

    /// Calls one of its scheduled functions now; its answer.
    pub fn invoke(&self, account: &Account, function: &str) -> anyhow::Result<Value> {
        self.invoke_with(account, function, &json!({}))
    }

    pub fn invoke_with(&self, account: &Account, function: &str, event: &Value) -> anyhow::Result<Value> {
        let name = self.physical_id(account, function)?;
        let input = json!({ "FunctionName": name, "Qualifier": "live", "Payload": event.to_string() });
        let mut answer = account.sdk.call("lambda", "invoke", input)?;
        let reason = answer["Payload"]["errorMessage"].as_str().unwrap_or("see its log");
        anyhow::ensure!(
            answer.get("FunctionError").is_none(),
            "the function {function} has failed: {reason}"
        );
        Ok(answer["Payload"].take())
    }

    /// Empty if its template has no such parameter.
    pub fn parameter(&self, name: &str) -> &str {
        self.parameters.get(name).map_or("", String::as_str)
    }

    pub fn output(&self, name: &str) -> anyhow::Result<String> {
        let output = self.outputs.get(name).cloned();
        output.with_context(|| {
            format!("the stack {} has no output {name}: deploy this release first", self.name)
        })
    }

    /// The text of one of its secrets, by the logical id.
    pub fn secret(&self, account: &Account, logical_id: &str) -> anyhow::Result<String> {
        account.secret(&self.physical_id(account, logical_id)?)
    }

    /// The version that the alias `live` of one of its functions points to, with its variables.
    pub fn live(&self, account: &Account, function: &str) -> anyhow::Result<Value> {
        let input = json!({ "FunctionName": self.physical_id(account, function)?, "Qualifier": "live" });
        account.sdk.call("lambda", "get_function_configuration", input)
    }

    pub fn physical_id(&self, account: &Account, logical_id: &str) -> anyhow::Result<String> {
        let input = json!({ "StackName": self.name, "LogicalResourceId": logical_id });
        let resource = account.sdk.call("cloudformation", "describe_stack_resource", input)?;
        sdk::text(&resource, "/StackResourceDetail/PhysicalResourceId")
    }
}

/// The resources of a stack, by logical id.
pub fn resources(account: &Account, stack: &str) -> anyhow::Result<BTreeMap<String, Value>> {
    let listed = account.sdk.call("cloudformation", "list_stack_resources", json!({ "StackName": stack }))?;
    let named = |row: &Value| Some((row["LogicalResourceId"].as_str()?.to_owned(), row.clone()));
    Ok(sdk::rows(&listed["StackResourceSummaries"]).filter_map(named).collect())
}

/// Pause between two looks at a stack. AWS throttles who looks often; an emulator is done in a second.
pub const fn poll_interval(account: &Account) -> Duration {
    Duration::from_millis(if account.emulator.is_some() { 300 } else { 5000 })
}

fn pairs(list: &Value, key: &str, value: &str) -> Values {
    let pair =
        |row: &Value| Some((row[key].as_str()?.to_owned(), row[value].as_str().unwrap_or("").to_owned()));
    sdk::rows(list).filter_map(pair).collect()
}

fn next(status: &str) -> Next {
    match status {
        "REVIEW_IN_PROGRESS" | "DELETE_COMPLETE" => Next::Create,
        "ROLLBACK_COMPLETE" => Next::Delete,
        _ if status.ends_with("_IN_PROGRESS") => Next::Wait,
        _ if status.ends_with("_COMPLETE") => Next::Update,
        "UPDATE_ROLLBACK_FAILED" => Next::Ask(
            "fix the errors that its events show in the CloudFormation console, choose \"Continue update rollback\" there, and \
             run this again",
        ),
        "ROLLBACK_FAILED" | "DELETE_FAILED" => Next::Ask(
            "delete it in CloudFormation's console (with Stage=prod, first switch off the deletion protection of its \
             table), and run this again",
        ),
        _ => Next::Ask("roll it back in CloudFormation's console, and run this again"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_stack_that_was_never_complete_is_deleted() {
        for status in
            ["CREATE_COMPLETE", "UPDATE_COMPLETE", "UPDATE_ROLLBACK_COMPLETE", "IMPORT_ROLLBACK_COMPLETE"]
        {
            assert_eq!(next(status), Next::Update, "{status}");
        }
        for status in ["CREATE_IN_PROGRESS", "ROLLBACK_IN_PROGRESS", "UPDATE_COMPLETE_CLEANUP_IN_PROGRESS"] {
            assert_eq!(next(status), Next::Wait, "{status}");
        }
        for status in
            ["CREATE_FAILED", "UPDATE_FAILED", "UPDATE_ROLLBACK_FAILED", "ROLLBACK_FAILED", "UNHEARD_OF"]
        {
            assert!(matches!(next(status), Next::Ask(_)), "{status}");
        }
        assert_eq!((next("REVIEW_IN_PROGRESS"), next("ROLLBACK_COMPLETE")), (Next::Create, Next::Delete));
    }
}
