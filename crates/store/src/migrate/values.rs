//! Converts all values of a store in place.

use sn17_app::ports::PortResult;
use sn17_core::index::owned_entry;
use sn17_core::ledger::Stored;

use super::steps::{Step, step};
use crate::codec::{FORMAT, TASK, Table, decode, item_key, owned_row};
use crate::rows::{Change, Rows, try_scan};

/// Maximum number of rows held in memory during an upgrade.
pub(super) const PAGE: usize = 1000;

/// Applies `steps` to every value of the store, which has `format`, one page of rows at a time.
pub(crate) fn bring_forward(rows: &dyn Rows, format: u8, steps: &[Step]) -> PortResult<()> {
    let mut from = vec![0];
    loop {
        let mut page: Vec<Change> = Vec::new();
        try_scan(&*rows.snapshot(), &from, &[u8::MAX], |row, value| {
            let value = step(row, value, format, steps)?;
            page.extend(listed(row, &value)?);
            page.push((row.to_vec(), Some(value.into())));
            Ok(page.len() < PAGE)
        })?;
        let Some((last, _)) = page.last() else { return Ok(()) };
        from = [last, &[0][..]].concat();
        rows.commit(page)?;
    }
}

/// The row that lists a task among those of its API key, which stores before format 4 do not have.
fn listed(row: &[u8], value: &[u8]) -> PortResult<Option<Change>> {
    if !matches!(row, [table, TASK, ..] if *table == Table::Items as u8) || value.first() != Some(&FORMAT) {
        return Ok(None);
    }
    let stored: Stored = decode(value)?;
    let entry = owned_entry(&item_key(row)?, &stored.item);
    Ok(entry.map(|(owner, position)| (owned_row(&owner, position), Some(Vec::new().into()))))
}
