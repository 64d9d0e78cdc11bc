//! The row in which an upgrade notes what it has to undo at its end.

use anyhow::Context;
use serde_json::json;

use crate::account::Account;
use crate::sdk;
use crate::table_format::{FORMAT, key, read_row, write_row};

const SORT: &str = "upgrade";

#[derive(Debug)]
pub(super) struct Note {
    /// Whether the upgrade has paused the stack, and not the operator.
    pub(super) resumes: bool,
    /// The value that the parameter `RollBack` gets back.
    pub(super) roll_back: String,
}

impl Note {
    pub(super) fn read(account: &Account, table: &str) -> anyhow::Result<Option<Self>> {
        let row = read_row(account, table, SORT)?;
        let Some(resumes) = row["resumes"]["BOOL"].as_bool() else { return Ok(None) };
        Ok(Some(Self { resumes, roll_back: sdk::text(&row, "/roll_back/S")? }))
    }

    pub(super) fn write(&self, account: &Account, table: &str) -> anyhow::Result<()> {
        let attributes = json!({
            // The earlier release must be able to create a backup until the table's own format is raised.
            "v": { "S": (FORMAT - 1).to_string() },
            "resumes": { "BOOL": self.resumes },
            "roll_back": { "S": self.roll_back },
        });
        write_row(account, table, SORT, attributes)
            .with_context(|| format!("cannot note the upgrade in the table {table}: run the command again"))
    }

    pub(super) fn delete(account: &Account, table: &str) -> anyhow::Result<()> {
        account.sdk.call("dynamodb", "delete_item", json!({ "TableName": table, "Key": key(SORT) })).map(drop)
    }
}
