//! The row that records the store format of a stack's table.
//!
//! Only the operator's commands read the row, so functions and edges of two releases can share a table during an update.
//! The row is deliberately neither an item nor a record: `sn17-aws` 0.5.0 and 0.6.0 refuse to back up a table with an unknown
//! kind of row, and would otherwise label newer data with their own format.

use anyhow::Context;
use serde_json::json;

use crate::account::Account;
use crate::stack::Stack;

/// Equals `sn17_store::FORMAT`, which `sn17-aws` asserts. xtask uses this crate and must not wait for the store to compile.
pub const FORMAT: u8 = 7;
pub const PARTITION: &str = "X#format";
const SORT: &str = "X";

/// Fails unless this release can read a table whose row has the value `format`.
pub fn ensure_supported(table: &str, format: &str) -> anyhow::Result<()> {
    anyhow::ensure!(
        format.parse().is_ok_and(|format: u8| format <= FORMAT),
        "the table {table} has format {format}, and this release reads up to {FORMAT}: use the release that deployed the \
         stack, or restore an earlier backup into a new stack"
    );
    Ok(())
}

/// Fails if a release with a later format has deployed the stack. Tables up to format 6 have no row.
pub(crate) fn check(account: &Account, stack: &Stack) -> anyhow::Result<()> {
    // A stack whose creation did not finish has no outputs, and no data.
    let Ok(table) = stack.output("TableName") else { return Ok(()) };
    let key = json!({ "pk": { "S": PARTITION }, "sk": { "S": SORT } });
    let request = json!({ "TableName": table, "Key": key, "ConsistentRead": true });
    let response = account
        .sdk
        .call("dynamodb", "get_item", request)
        .with_context(|| format!("cannot read the format of the table {table}"))?;
    response["Item"]["v"]["S"].as_str().map_or(Ok(()), |format| ensure_supported(&table, format))
}

pub fn write(account: &Account, stack: &Stack, format: u8) -> anyhow::Result<()> {
    let table = stack.output("TableName")?;
    let item = json!({ "pk": { "S": PARTITION }, "sk": { "S": SORT }, "v": { "S": format.to_string() } });
    account
        .sdk
        .call("dynamodb", "put_item", json!({ "TableName": table, "Item": item }))
        .with_context(|| format!("cannot record the format of the table {table}: run the command again"))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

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
