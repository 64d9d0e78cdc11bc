//! Checks that derived rows and indexes agree with the data that they are derived from.

use std::collections::BTreeMap;

use sn17_app::ports::PortResult;
use sn17_core::index::owned_entry;

use crate::codec::{
    Table, corrupt, decode, decode_item, expiry_row, item_key, item_row, message_name, owned_row,
};
use crate::index_entries::IndexEntries;
use crate::indexes::Unsorted;
use crate::messages::Message;
use crate::rows::try_scan;
use crate::writer::Batch;

/// Recomputes every derived row and the indexes from the items, messages and counters, and compares.
///
/// It holds the whole store in memory, and its derived rows twice. It is meant for tests and for operators' checks.
pub(crate) fn verify(batch: &Batch<'_>) -> PortResult<()> {
    let mut rows = BTreeMap::new();
    try_scan(batch.base(), &[0], &[u8::MAX], |row, value| {
        rows.insert(row.to_vec(), value.to_vec());
        Ok(true)
    })?;
    for (row, change) in batch.changes() {
        match change {
            Some(value) => rows.insert(row.clone(), value.to_vec()),
            None => rows.remove(row),
        };
    }
    let mut expected = BTreeMap::new();
    let mut found = BTreeMap::new();
    let mut entries = Unsorted::default();
    for (row, value) in &rows {
        match row.first() {
            Some(&byte) if byte == Table::Items as u8 => {
                let key = item_key(row)?;
                let stored = decode_item(value)?;
                let places = IndexEntries::of(&key, &stored.item);
                expected.extend(stored.expires.map(|at| (expiry_row(at, row), IndexEntries::default())));
                let owned =
                    owned_entry(&key, &stored.item).map(|(owner, position)| owned_row(&owner, position));
                expected.extend(owned.map(|row| (row, IndexEntries::default())));
                if places.is_some() {
                    expected.insert(item_row(Table::IndexEntries, &key), places);
                    entries.add_item(key, &places);
                }
            }
            Some(&byte)
                if [Table::Nonces as u8, Table::Windows as u8, Table::Records as u8].contains(&byte) =>
            {
                expected.insert(expiry_row(decode(value)?, row), IndexEntries::default());
            }
            Some(&byte) if byte == Table::IndexEntries as u8 => {
                found.insert(row.clone(), decode(value)?);
            }
            Some(&byte) if byte == Table::Expiry as u8 || byte == Table::Owned as u8 => {
                found.insert(row.clone(), IndexEntries::default());
            }
            Some(&byte) if byte == Table::Messages as u8 => {
                let (queue, number) = message_name(row)?;
                let message: Message = decode(value)?;
                if message.effect.queue() != queue {
                    return Err(corrupt(format!("message {number} is in the wrong queue")));
                }
                entries.add_message(queue, message.visible_at, number);
            }
            Some(_) | None => {}
        }
    }
    if let Some((row, _)) = expected.iter().find(|(row, places)| found.get(*row) != Some(places)) {
        return Err(corrupt(format!("derived row {row:?} is missing or wrong")));
    }
    if found.len() != expected.len() {
        let surplus = found.len() - expected.len();
        return Err(corrupt(format!("{surplus} derived rows belong to nothing")));
    }
    if *batch.shared.indexes() != entries.sorted() {
        return Err(corrupt("the indexes in memory differ from the rows"));
    }
    Ok(())
}
