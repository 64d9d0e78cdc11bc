//! Nonces and quota windows.

use sn17_app::ports::{Nonce, PortResult, QuotaWindow};
use sn17_core::UnixMs;

use crate::codec::{encode, expiry_row, nonce_row, window_row};
use crate::windows::{Counted, counted, expires};
use crate::writer::Batch;

/// Claims a nonce. Returns false if it was claimed before and that claim has not expired.
pub(crate) fn claim_nonce(
    batch: &mut Batch<'_>,
    nonce: &Nonce,
    now: UnixMs,
    expires: UnixMs,
) -> PortResult<bool> {
    let row = nonce_row(nonce);
    let old = counted(batch.get(&row)?.as_deref())?;
    if old.is_some_and(|old| old.expires > now) {
        return Ok(false);
    }
    put(batch, row, old, Counted { expires, count: 1 })?;
    Ok(true)
}

/// Stores the count of a window, unless a higher one is already stored.
pub(crate) fn keep(batch: &mut Batch<'_>, window: &QuotaWindow, count: u32) -> PortResult<()> {
    let row = window_row(window);
    let old = counted(batch.get(&row)?.as_deref())?;
    let count = old.map_or(count, |old| old.count.max(count));
    put(batch, row, old, Counted { expires: expires(window), count })
}

fn put(batch: &mut Batch<'_>, row: Vec<u8>, old: Option<Counted>, new: Counted) -> PortResult<()> {
    let value = encode(&new)?;
    if old.map(|old| old.expires) != Some(new.expires) {
        if let Some(old) = old {
            batch.remove(expiry_row(old.expires, &row));
        }
        batch.put(expiry_row(new.expires, &row), Vec::new());
    }
    batch.put(row, value);
    Ok(())
}
