//! Deletes expired items, records, nonces and quota counts.

use sn17_app::ports::PortResult;
use sn17_core::UnixMs;

use crate::codec::{Table, decode, decode_item, expiring, expiry_row, item_key};
use crate::rows::try_scan;
use crate::transact::ItemChange;
use crate::writer::Batch;

/// Maximum number of expiry rows processed in one batch, so that other jobs do not wait long.
pub(crate) const SWEEP_MAX: usize = 1000;

/// Deletes at most [`SWEEP_MAX`] rows that expired by `now`. Returns how many expiry rows it processed.
pub(crate) fn sweep(batch: &mut Batch<'_>, now: UnixMs) -> PortResult<usize> {
    let from = batch.progress.sweep_from.clone();
    let to = expiry_row(now.plus_ms(1), &[]);
    let mut expired = Vec::new();
    try_scan(batch.base(), &from, &to, |row, _| {
        expired.push(row.to_vec());
        Ok(expired.len() < SWEEP_MAX)
    })?;
    for row in &expired {
        delete(batch, row)?;
    }
    if expired.len() < SWEEP_MAX {
        // No expiry row is left before `to`. The next sweep begins there, and so does not scan over the rows deleted
        // here.
        batch.progress.sweep_from = to;
    }
    Ok(expired.len())
}

/// Deletes an expiry row, and the row that it names if that row still expires at this time.
fn delete(batch: &mut Batch<'_>, expiry: &[u8]) -> PortResult<()> {
    let (at, row) = expiring(expiry)?;
    let value = batch.get(row)?;
    if Table::Items.has(row) {
        let key = item_key(row)?;
        let stored = value.map(|value| decode_item(&value)).transpose()?;
        if let Some(stored) = stored.filter(|stored| stored.expires == Some(at)) {
            ItemChange::new(key, Some(&stored), None)?.stage(batch);
            return Ok(());
        }
    } else {
        // All other values begin with their expiry.
        if value.map(|value| decode(&value)).transpose()? == Some(at) {
            batch.remove(row.to_vec());
        }
    }
    batch.remove(expiry.to_vec());
    Ok(())
}
