//! Reads the state that the function stores for each generator, and wakes the function.

use std::collections::BTreeMap;

use anyhow::Context;
use serde::Deserialize;
use serde_json::{Value, json};

use super::Definition;
use crate::account::Account;
use crate::sdk::{self, rows};
use crate::stack::Stack;

/// The fields of `sn17_teams::model::stack_generator::GeneratorState` that the operator's commands need.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct Record {
    pub definition: Option<Definition>,
    pub(super) turn: u64,
    phase: Value,
    /// Why the generator does not run its miner.
    pub(super) notice: Option<String>,
    open_jobs: Vec<Value>,
    files: BTreeMap<String, Value>,
}

impl Record {
    pub fn parse(json: &str) -> anyhow::Result<Self> {
        serde_json::from_str(json)
            .context("a generator's record is unreadable: use the release that runs the stack")
    }

    /// The number of paid jobs that are open. A paid file that waits for its upload counts as one job.
    pub fn open_jobs(&self) -> usize {
        let has_paid_file = self.files.values().any(|file| file["text"].is_null());
        // A record that `sn17 serve` has written has only the journal's files.
        let journalled =
            self.files.iter().filter(|(path, file)| path.ends_with(".job") && is_open(file)).count();
        self.open_jobs.len().max(journalled).max(has_paid_file.into())
    }

    pub(super) fn is_running(&self) -> bool {
        self.phase.get("running").is_some()
    }

    /// Whether the function has stopped the generator, and has nothing left to do for it.
    pub fn is_finished(&self) -> bool {
        self.phase == "stopped" && self.open_jobs() == 0
    }
}

/// A reserved job has nothing paid that is still owed, and a cancelled job has no task.
fn is_open(job_file: &Value) -> bool {
    let job: Value = serde_json::from_str(job_file["text"].as_str().unwrap_or_default()).unwrap_or_default();
    job["state"] != "reserved" && job["state"] != "cancelling"
}

/// The records by the generators' names.
#[derive(Debug, Default)]
pub struct Records(pub BTreeMap<String, Record>);

impl Records {
    pub fn read(account: &Account, stack: &Stack) -> anyhow::Result<Self> {
        // A stack whose creation did not finish has no outputs, and no data.
        let Ok(table) = stack.output("TableName") else { return Ok(Self::default()) };
        let query = json!({
            "TableName": table,
            "KeyConditionExpression": "pk = :pk",
            "ExpressionAttributeValues": { ":pk": { "S": "Z#generator" } },
            "ConsistentRead": true,
        });
        let mut records = BTreeMap::new();
        for row in rows(&account.sdk.call("dynamodb", "query", query)?["Items"]) {
            records.insert(sdk::text(row, "/sk/S")?, Record::parse(&sdk::text(row, "/v/S")?)?);
        }
        Ok(Self(records))
    }

    pub fn open_jobs(&self) -> usize {
        self.0.values().map(Record::open_jobs).sum()
    }

    /// Whether every generator that does not run with one of the `current` definitions has finished.
    pub(super) fn are_finished(&self, current: &[Definition]) -> bool {
        let is_current =
            |record: &Record| record.definition.as_ref().is_some_and(|own| current.contains(own));
        self.0.values().all(|record| record.is_finished() || is_current(record))
    }
}

/// Tells all generators to read their configuration and to look for tasks. Returns whether the stack has the function.
pub fn wake(account: &Account, stack: &Stack) -> anyhow::Result<bool> {
    let Ok(queue) = stack.output("GeneratorsQueueUrl") else { return Ok(false) };
    account.sdk.call("sqs", "send_message", json!({ "QueueUrl": queue, "MessageBody": "{}" }))?;
    Ok(true)
}
