//! The rows of records.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sn17_app::ports::PortResult;
use sn17_app::records::{RecordWrite, Versioned};
use sn17_core::UnixMs;

use crate::codec::{decode, encode, expiry_row, record_row};
use crate::rows::{Rows, try_scan};
use crate::writer::Batch;

pub(crate) const NEVER: UnixMs = UnixMs(u64::MAX);

/// It begins like the value of a counter, with the expiry and a number. So the sweep of release 0.4 can remove it too, and
/// the store's format stays the same.
#[derive(Serialize, Deserialize)]
pub(crate) struct Value {
    pub(crate) expires: UnixMs,
    pub(crate) rev: u64,
    pub(crate) json: String,
}

pub(crate) fn read(
    rows: &dyn Rows,
    now: UnixMs,
    kind: &str,
    id: &str,
) -> PortResult<Option<Versioned<String>>> {
    let found: Option<Value> = rows.get(&record_row(kind, id))?.map(|value| decode(&value)).transpose()?;
    Ok(found.filter(|found| now < found.expires).map(|found| Versioned { rev: found.rev, value: found.json }))
}

pub(crate) fn list(rows: &dyn Rows, now: UnixMs, kind: &str) -> PortResult<BTreeMap<String, String>> {
    let (from, mut all) = (record_row(kind, ""), BTreeMap::new());
    // No text has this byte.
    let to = [&from[..], &[u8::MAX]].concat();
    try_scan(&*rows.snapshot(), &from, &to, |row, value| {
        let Value { expires, json, .. } = decode(value)?;
        if now < expires {
            all.insert(String::from_utf8_lossy(&row[from.len()..]).into_owned(), json);
        }
        Ok(true)
    })?;
    Ok(all)
}

pub(crate) fn write(batch: &mut Batch<'_>, now: UnixMs, write: RecordWrite) -> PortResult<bool> {
    write.check_limits()?;
    let row = record_row(write.kind, &write.id);
    let old: Option<Value> = batch.get(&row)?.map(|value| decode(&value)).transpose()?;
    if old.as_ref().filter(|old| now < old.expires).map(|old| old.rev) != write.expect {
        return Ok(false);
    }
    let (expires, rev) = (write.expires.unwrap_or(NEVER), write.next_rev());
    let new = write.json.map(|json| encode(&Value { expires, rev, json })).transpose()?;
    if let Some(old) = old {
        batch.remove(expiry_row(old.expires, &row));
    }
    match new {
        Some(new) => {
            batch.put(expiry_row(expires, &row), Vec::new());
            batch.put(row, new);
        }
        None => batch.remove(row),
    }
    Ok(true)
}
