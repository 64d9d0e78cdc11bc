//! Converts all values of a store in place.

use sn17_app::ports::PortResult;
use sn17_core::index::owned_entry;
use sn17_core::state::Key;

use super::scores;
use super::steps::{Step, after, step};
use crate::codec::{
    FORMAT, ItemHead, Table, decode, decode_item, expiry_row, item_key, owned_row, unreadable,
};
use crate::rows::{Change, Rows, try_scan};

/// Maximum number of rows held in memory during an upgrade.
pub(super) const PAGE: usize = 1000;
/// The log reports the progress after so many values.
const REPORT_EVERY: u64 = 50_000;

/// Applies `steps` to every value of the store, which has `format`, one page of rows at a time. The stored index entries stay.
pub(crate) fn bring_forward(rows: &dyn Rows, format: u8, steps: &[Step]) -> PortResult<()> {
    let is_todays = after(format, steps) == FORMAT;
    let (total, mut done) = (count_values(rows)?, 0);
    let mut next = Some(vec![0]);
    while let Some(from) = next.take() {
        let mut page: Vec<Change> = Vec::new();
        try_scan(&*rows.snapshot(), &from, &[u8::MAX], |row, old| {
            if page.len() >= PAGE {
                next = Some(row.to_vec());
                return Ok(false);
            }
            if old.is_empty() {
                return Ok(true);
            }
            let new = step(row, old, format, steps)?;
            if is_todays && Table::Items.has(row) {
                page.extend(moved_expiry(row, old, &new)?);
                page.extend(listed(row, &new)?);
            }
            page.push((row.to_vec(), Some(new.into())));
            done += 1;
            if done % REPORT_EVERY == 0 {
                tracing::info!("upgrading the store: {done} of {total} values are converted");
            }
            Ok(true)
        })?;
        rows.commit(page)?;
    }
    if is_todays && format < scores::FORMAT {
        scores::find_synthetic_rewards(rows)?;
    }
    Ok(())
}

/// Some rows are only a key.
fn count_values(rows: &dyn Rows) -> PortResult<u64> {
    let mut count = 0;
    try_scan(&*rows.snapshot(), &[0], &[u8::MAX], |_, value| {
        count += u64::from(!value.is_empty());
        Ok(true)
    })?;
    Ok(count)
}

/// The changes to [`Table::Expiry`] if the conversion has changed an item's expiry. All formats have the same [`ItemHead`].
fn moved_expiry(row: &[u8], old: &[u8], new: &[u8]) -> PortResult<Vec<Change>> {
    let (_, _, before): ItemHead = postcard::from_bytes(&old[1..]).map_err(unreadable)?;
    let (_, _, now): ItemHead = decode(new)?;
    if before == now {
        return Ok(Vec::new());
    }
    let removed = before.map(|at| (expiry_row(at, row), None));
    let added = now.map(|at| (expiry_row(at, row), Some(Vec::new().into())));
    Ok(removed.into_iter().chain(added).collect())
}

/// The row that lists a task among those of its API key. A task from before format 4 may lack that row.
fn listed(row: &[u8], value: &[u8]) -> PortResult<Option<Change>> {
    let key @ Key::Task(_) = item_key(row)? else { return Ok(None) };
    let entry = owned_entry(&key, &decode_item(value)?.item);
    Ok(entry.map(|(owner, position)| (owned_row(&owner, position), Some(Vec::new().into()))))
}

#[cfg(test)]
mod tests {
    use sn17_core::UnixMs;
    use sn17_core::ledger::{DecisionId, Stored};
    use sn17_core::state::Item;

    use super::*;
    use crate::codec::{encode_item, item_row};
    use crate::conformance::samples::{hotkey, session};
    use crate::rows::memory::MemoryRows;

    fn value(expires: Option<UnixMs>) -> Vec<u8> {
        let item = Item::Session(session(0));
        encode_item(&Stored { rev: 1, decision: DecisionId(1), expires, item }).unwrap()
    }

    #[test]
    fn the_row_of_an_expiry_follows_its_item() {
        let to_never: Step = |_, _| Ok(value(None).split_off(1));
        let to_later: Step = |_, _| Ok(value(Some(UnixMs(9))).split_off(1));
        let row = item_row(Table::Items, &Key::Session(hotkey(1)));
        for (step, expected) in [(to_never, vec![]), (to_later, vec![expiry_row(UnixMs(9), &row)])] {
            let (rows, mut old) = (MemoryRows::default(), value(Some(UnixMs(5))));
            old[0] = FORMAT - 1;
            let expiry = (expiry_row(UnixMs(5), &row), Some(Vec::new().into()));
            rows.commit(vec![(row.clone(), Some(old.into())), expiry]).unwrap();

            bring_forward(&rows, FORMAT - 1, &[step]).unwrap();
            let ((from, to), mut found) = (Table::Expiry.range(), Vec::new());
            let collect = |row: &[u8], _: &[u8]| {
                found.push(row.to_vec());
                Ok(true)
            };
            try_scan(&*rows.snapshot(), &from, &to, collect).unwrap();
            assert_eq!(found, expected);
        }
    }
}
