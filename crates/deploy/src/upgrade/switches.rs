//! Pauses and resumes a stack through the records of `sn17-app`, on which this crate must not depend.

use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::Context;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::account::Account;
use crate::sdk::{self, Refusal};

const SWITCHES: &str = "switches";
const UPTIME: &str = "uptime";
/// Every process sees a new mode within this time.
const CACHE_TIME: Duration = Duration::from_secs(5);
/// The sweeper writes the same records, but only once a minute.
const ATTEMPTS_MAX: usize = 5;

/// The values of `sn17_app::Mode`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Mode {
    Running,
    Draining,
    Paused,
    Restoring,
}

pub(super) fn mode(account: &Account, table: &str) -> anyhow::Result<Mode> {
    let Some((_, switches)) = read(account, table, SWITCHES)? else { return Ok(Mode::Running) };
    Mode::deserialize(&switches["mode"]).context("the stack has an unknown mode")
}

/// Returns once all processes obey the mode.
pub(super) fn set_mode(account: &Account, table: &str, mode: Mode) -> anyhow::Result<()> {
    update(account, table, SWITCHES, |switches| {
        let mut switches = switches.unwrap_or_default();
        switches["mode"] = json!(mode);
        Some(switches)
    })?;
    thread::sleep(CACHE_TIME + Duration::from_secs(1));
    Ok(())
}

/// Also gives the miners of an on-demand network time to come back, before their tasks go to other miners.
pub(super) fn resume(account: &Account, table: &str) -> anyhow::Result<()> {
    let started = u64::try_from((SystemTime::now() + CACHE_TIME).duration_since(UNIX_EPOCH)?.as_millis())?;
    update(account, table, UPTIME, |uptime| {
        let mut uptime = uptime?;
        uptime["started"] = json!(started);
        Some(uptime)
    })?;
    set_mode(account, table, Mode::Running)
}

fn key(kind: &str) -> Value {
    json!({ "pk": { "S": format!("Z#{kind}") }, "sk": { "S": "only" } })
}

/// The revision and the value of a record.
fn read(account: &Account, table: &str, kind: &str) -> anyhow::Result<Option<(u64, Value)>> {
    let request = json!({ "TableName": table, "Key": key(kind), "ConsistentRead": true });
    let response = account.sdk.call("dynamodb", "get_item", request)?;
    let Some(row) = response.get("Item") else { return Ok(None) };
    Ok(Some((sdk::text(row, "/rev/N")?.parse()?, serde_json::from_str(&sdk::text(row, "/v/S")?)?)))
}

/// Writes what `change` makes of a record, unless that is `None`. The record keeps its expiry.
fn update(
    account: &Account,
    table: &str,
    kind: &str,
    change: impl Fn(Option<Value>) -> Option<Value>,
) -> anyhow::Result<()> {
    for _ in 0..ATTEMPTS_MAX {
        let (revision, old) = read(account, table, kind)?.unzip();
        let Some(new) = change(old) else { return Ok(()) };
        let revision = revision.unwrap_or(0);
        let request = json!({
            "TableName": table,
            "Key": key(kind),
            "UpdateExpression": "SET v = :value, rev = :next",
            "ConditionExpression": "attribute_not_exists(pk) OR rev = :revision",
            "ExpressionAttributeValues": {
                ":value": { "S": new.to_string() },
                ":revision": { "N": revision.to_string() },
                ":next": { "N": (revision + 1).to_string() },
            },
        });
        match account.sdk.call("dynamodb", "update_item", request) {
            Err(error) if Refusal::of(&error).is_some_and(is_conflict) => {}
            response => return response.map(drop),
        }
    }
    anyhow::bail!("another process keeps changing the record {kind} of the table {table}")
}

fn is_conflict(refusal: &Refusal) -> bool {
    ["ConditionalCheckFailedException", "TransactionConflictException"].contains(&refusal.code.as_str())
}
