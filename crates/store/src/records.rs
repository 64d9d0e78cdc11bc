//! The rows of records.

use std::collections::BTreeMap;

use memchr::memmem::Finder;
use serde::{Deserialize, Serialize};
use sn17_app::ports::PortResult;
use sn17_app::records::{RecordPage, RecordRange, RecordWrite, Versioned, check_limits};
use sn17_core::UnixMs;

use crate::codec::{decode, encode, expiry_row, record_row};
use crate::rows::{Rows, try_scan};
use crate::writer::Batch;

pub(crate) const NEVER: UnixMs = UnixMs(u64::MAX);

/// It begins with the expiry, like the value of a counter, so that the sweep can treat both alike.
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

pub(crate) fn page(rows: &dyn Rows, now: UnixMs, range: &RecordRange) -> PortResult<RecordPage> {
    let mut page = RecordPage::default();
    if range.after >= range.last {
        return Ok(page);
    }
    let id_start = record_row(range.kind, "").len();
    let id_of = |row: &[u8]| String::from_utf8_lossy(&row[id_start..]).into_owned();
    let row_behind = |id: &str| [&record_row(range.kind, id)[..], &[0]].concat();
    let groups: Vec<Vec<Finder<'_>>> =
        range.containing.iter().map(|texts| texts.iter().map(Finder::new).collect()).collect();
    let matches =
        |bytes: &[u8]| groups.iter().all(|group| group.iter().any(|text| text.find(bytes).is_some()));

    let mut examined = 0;
    try_scan(&*rows.snapshot(), &row_behind(&range.after), &row_behind(&range.last), |row, value| {
        // The JSON stands in the value as it is, so most rows need no decoding.
        if matches(value) {
            let Value { expires, json, .. } = decode(value)?;
            if now < expires && matches(json.as_bytes()) {
                page.found.insert(id_of(row), json);
            }
        }
        examined += 1;
        if examined >= range.examined_max {
            page.resume = Some(id_of(row));
        }
        Ok(page.resume.is_none())
    })?;
    Ok(page)
}

pub(crate) fn write(batch: &mut Batch<'_>, now: UnixMs, write: &RecordWrite) -> PortResult<bool> {
    check_limits(write)?;
    let Some(change) = RecordChange::new(batch, now, write)? else { return Ok(false) };
    change.stage(batch);
    Ok(true)
}

/// A record's change whose condition holds, encoded and ready to be staged.
pub(crate) struct RecordChange {
    row: Vec<u8>,
    old_expires: Option<UnixMs>,
    expires: UnixMs,
    new: Option<Vec<u8>>,
}

impl RecordChange {
    /// None if the write's condition does not hold.
    pub(crate) fn new(batch: &Batch<'_>, now: UnixMs, write: &RecordWrite) -> PortResult<Option<Self>> {
        let row = record_row(write.kind, &write.id);
        let old: Option<Value> = batch.get(&row)?.map(|value| decode(&value)).transpose()?;
        let live_rev = old.as_ref().filter(|old| now < old.expires).map(|old| old.rev);
        if live_rev != write.expect {
            return Ok(None);
        }
        let expires = write.expires.unwrap_or(NEVER);
        let encoded = |json| encode(&Value { expires, rev: write.next_rev(), json });
        let new = write.json.clone().map(encoded).transpose()?;
        Ok(Some(Self { row, old_expires: old.map(|old| old.expires), expires, new }))
    }

    pub(crate) fn stage(self, batch: &mut Batch<'_>) {
        if let Some(old_expires) = self.old_expires {
            batch.remove(expiry_row(old_expires, &self.row));
        }
        match self.new {
            Some(new) => {
                batch.put(expiry_row(self.expires, &self.row), Vec::new());
                batch.put(self.row, new);
            }
            None => batch.remove(self.row),
        }
    }
}
