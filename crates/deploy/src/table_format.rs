//! The rows that record the store format of a stack's table, and the newest sn17 version that has written to the table.
//!
//! Only the operator's commands read the rows. They describe a deployment, so they are neither items nor records.

use anyhow::Context;
use semver::Version;
use serde_json::{Value, json};

use crate::account::Account;
use crate::progress::Progress;
use crate::stack::Stack;

/// Equals `sn17_store::FORMAT`, which `sn17-aws` asserts. xtask uses this crate and must not wait for the store to compile.
pub const FORMAT: u8 = 8;
pub const PARTITION: &str = "X#format";
const SORT: &str = "X";
const WRITER_SORT: &str = "written-by";
pub(crate) const OWN_VERSION: &str = env!("CARGO_PKG_VERSION");

/// Parses the value of a format's row. Fails unless this release can read a table of that format.
pub fn ensure_supported(table: &str, format: &str) -> anyhow::Result<u8> {
    format.parse().ok().filter(|format| *format <= FORMAT).with_context(|| {
        format!(
            "the table {table} has format {format}, and this release reads up to {FORMAT}: use the release that deployed the \
             stack, or restore an earlier backup into a new stack"
        )
    })
}

/// The table's format, if one is recorded. Fails unless this release can read that format.
pub(crate) fn read(account: &Account, table: &str) -> anyhow::Result<Option<u8>> {
    read_row(account, table, SORT)?["v"]["S"]
        .as_str()
        .map(|format| ensure_supported(table, format))
        .transpose()
}

/// Whether the settings that the stack's sweeper has last published are of this release.
pub(crate) fn runs_this_release(account: &Account, table: &str) -> anyhow::Result<bool> {
    let key = json!({ "pk": { "S": "X#settings" }, "sk": { "S": "X" } });
    let row = account.sdk.call(
        "dynamodb",
        "get_item",
        json!({ "TableName": table, "Key": key, "ConsistentRead": true }),
    )?;
    let settings = serde_json::from_str::<Value>(row["Item"]["v"]["S"].as_str().unwrap_or_default());
    Ok(settings.is_ok_and(|settings| settings["release"] == OWN_VERSION))
}

/// Fails if a release with a later format has deployed the stack. A table without the row has an earlier format.
/// Warns if a newer version with the same format has written to the table. Returns whether this release is an upgrade.
pub(crate) fn check(account: &Account, stack: &Stack, progress: Progress) -> anyhow::Result<bool> {
    // A stack whose creation did not finish has no outputs, and no data.
    let Ok(table) = stack.output("TableName") else { return Ok(false) };
    read(account, &table)?;
    let Some(writer) = writer(account, &table)? else { return Ok(true) };
    if is_newer(&writer, OWN_VERSION) {
        progress.say("warning", &downgrade_warning(&table, &writer));
    }
    Ok(is_newer(OWN_VERSION, &writer))
}

/// The newest version that has written to the table, if one is recorded.
pub fn writer(account: &Account, table: &str) -> anyhow::Result<Option<String>> {
    Ok(read_row(account, table, WRITER_SORT)?["version"]["S"].as_str().map(str::to_owned))
}

/// Records that `version` has written to the table. The recorded version never decreases, so that the warning repeats.
pub fn note_writer(account: &Account, table: &str, version: &str) -> anyhow::Result<()> {
    if !replaces_writer(version, writer(account, table)?.as_deref()) {
        return Ok(());
    }
    write_row(account, table, WRITER_SORT, json!({ "version": { "S": version } }))
        .with_context(|| format!("cannot record the version in the table {table}: run the command again"))
}

fn replaces_writer(version: &str, recorded: Option<&str>) -> bool {
    Version::parse(version).is_ok() && !recorded.is_some_and(|recorded| is_newer(recorded, version))
}

fn is_newer(version: &str, other: &str) -> bool {
    matches!((Version::parse(version), Version::parse(other)), (Ok(version), Ok(other)) if version > other)
}

fn downgrade_warning(table: &str, writer: &str) -> String {
    format!(
        "sn17 {writer} has written to the table {table}, and this is the older sn17 {OWN_VERSION}, which may ignore or \
         misread newer data, such as an unfinished cancellation or a cost: deploy sn17 {writer} or later, or restore a \
         backup from before the upgrade into a new stack. To accept the risk and end this warning, run `aws dynamodb \
         delete-item --table-name {table} --key '{}'`",
        key(WRITER_SORT)
    )
}

pub(crate) fn key(sort: &str) -> Value {
    json!({ "pk": { "S": PARTITION }, "sk": { "S": sort } })
}

/// Returns null if the table has no such row.
pub(crate) fn read_row(account: &Account, table: &str, sort: &str) -> anyhow::Result<Value> {
    let request = json!({ "TableName": table, "Key": key(sort), "ConsistentRead": true });
    let response = account
        .sdk
        .call("dynamodb", "get_item", request)
        .with_context(|| format!("cannot read the format of the table {table}"))?;
    Ok(response["Item"].clone())
}

/// Writes a row with these attributes. Every row names a format, because a backup checks all rows of the partition.
pub(crate) fn write_row(account: &Account, table: &str, sort: &str, attributes: Value) -> anyhow::Result<()> {
    let mut item = key(sort);
    item["v"] = json!({ "S": FORMAT.to_string() });
    for (name, value) in attributes.as_object().into_iter().flatten() {
        item[name] = value.clone();
    }
    account.sdk.call("dynamodb", "put_item", json!({ "TableName": table, "Item": item })).map(drop)
}

pub fn write(account: &Account, stack: &Stack, format: u8) -> anyhow::Result<()> {
    let table = stack.output("TableName")?;
    write_row(account, &table, SORT, json!({ "v": { "S": format.to_string() } }))
        .with_context(|| format!("cannot record the format of the table {table}: run the command again"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_recorded_version_only_rises() {
        assert!(replaces_writer("0.9.0", None));
        assert!(replaces_writer("0.9.0", Some("damaged")));
        assert!(replaces_writer("0.10.0", Some("0.9.0")));
        assert!(!replaces_writer("0.9.0", Some("0.10.0")));
        assert!(!replaces_writer("damaged", Some("0.9.0")));
    }

    #[test]
    fn the_warning_names_the_row_to_delete() {
        let command = r#"--table-name tasks --key '{"pk":{"S":"X#format"},"sk":{"S":"written-by"}}'"#;
        assert!(downgrade_warning("tasks", "99.0.0").contains(command));
    }

    #[test]
    fn later_and_unreadable_formats_are_refused() {
        for format in [FORMAT - 1, FORMAT] {
            ensure_supported("tasks", &format.to_string()).unwrap();
        }
        for format in [&(FORMAT + 1).to_string(), "", "256"] {
            assert!(ensure_supported("tasks", format).is_err(), "{format}");
        }
    }
}
