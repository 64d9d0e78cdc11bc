//! A dump as entries that mean the same in every store, for moving a network between stores.

use std::io::{Read, Write};
use std::path::Path;

use sn17_app::AccessState;
use sn17_app::ports::{PortError, PortErrorKind, PortResult};
use sn17_app::records::Versioned;
use sn17_core::UnixMs;
use sn17_core::index::owned_entry;
use sn17_core::ledger::{Effect, Stored};
use sn17_core::state::Key;

use crate::codec::{
    Table, corrupt, decode, decode_item, encode, encode_item, expiry_row, item_key, item_row, message_row,
    owned_row, record_row,
};
use crate::index_entries::IndexEntries;
use crate::messages::Message;
use crate::migrate::steps::brought_forward;
use crate::records::{self, NEVER};
use crate::rows::durable::DurableRows;
use crate::rows::{Change, Rows, RowsError, try_scan};
use crate::writer::NEXT_NUMBER_ROW;
use crate::{Embedded, FORMAT, dump};

/// Indexes are derived from these. Nonces, quota counters and dead letters do not move.
#[derive(Clone, Debug, PartialEq)]
pub enum Entry {
    Item(Key, Box<Stored>),
    Record { kind: String, id: String, json: Versioned<String>, expires: Option<UnixMs> },
    Message(Effect),
}

impl Entry {
    /// Notes what this entry says about access to the network.
    pub fn add_to(&self, access: &mut AccessState) -> PortResult<()> {
        match self {
            Self::Item(key, stored) => access.add_item(*key, stored),
            Self::Record { kind, id, json, expires } => access.add_record(kind, id, &json.value, *expires)?,
            Self::Message(_) => {}
        }
        Ok(())
    }
}

impl Embedded {
    /// Reads who has access to the network. It blocks.
    pub fn access(&self, now: UnixMs) -> PortResult<AccessState> {
        let (rows, mut access) = (self.shared().rows.snapshot(), AccessState::new(now));
        for (from, to) in [Table::Items.range(), Table::Records.range()] {
            try_scan(&*rows, &from, &to, |row, value| {
                entry(row, value, FORMAT)?.map(|entry| entry.add_to(&mut access)).transpose()?;
                Ok(true)
            })?;
        }
        Ok(access)
    }
}

/// Reads who had access to the network when a dump was made.
pub fn access(dump: impl Read, now: UnixMs) -> PortResult<AccessState> {
    let mut access = AccessState::new(now);
    entries(dump)?.try_for_each(|entry| entry?.add_to(&mut access))?;
    Ok(access)
}

/// The entries of a dump of any released format, expired or not.
pub fn entries(mut dump: impl Read) -> PortResult<impl Iterator<Item = PortResult<Entry>>> {
    let damaged = |error| corrupt(dump::described(&error));
    let format = dump::read_head(&mut dump).map_err(damaged)?;
    let rows = std::iter::from_fn(move || dump::read_row(&mut dump).map_err(damaged).transpose()).fuse();
    Ok(rows.filter_map(move |read| read.and_then(|(row, value)| entry(&row, &value, format)).transpose()))
}

fn entry(row: &[u8], value: &[u8], format: u8) -> PortResult<Option<Entry>> {
    let value = || brought_forward(row, value, format);
    Ok(if Table::Items.has(row) {
        Some(Entry::Item(item_key(row)?, Box::new(decode_item(&value()?)?)))
    } else if Table::Messages.has(row) {
        Some(Entry::Message(decode::<Message>(&value()?)?.effect))
    } else if Table::Records.has(row) {
        let name = str::from_utf8(&row[1..]).ok().and_then(|name| name.split_once('/'));
        let (kind, id) = name.ok_or_else(|| corrupt("a row has no record's name"))?;
        let records::Value { expires, rev, json } = decode(&value()?)?;
        let (json, expires) = (Versioned { rev, value: json }, (expires != NEVER).then_some(expires));
        Some(Entry::Record { kind: kind.to_owned(), id: id.to_owned(), json, expires })
    } else {
        None
    })
}

/// Writes a dump of entries that come in any order, each once. It sorts them on disk.
pub struct DumpWriter {
    rows: DurableRows,
    messages: u64,
}

impl DumpWriter {
    /// `scratch` is an empty folder.
    pub fn new(scratch: &Path) -> PortResult<Self> {
        Ok(Self {
            rows: DurableRows::open(scratch, dump::CACHE_BYTES).map_err(RowsError::from)?,
            messages: 0,
        })
    }

    pub fn add(&mut self, entries: impl IntoIterator<Item = Entry>) -> PortResult<()> {
        let mut changes: Vec<Change> = Vec::new();
        let mut put = |row, value: Vec<u8>| changes.push((row, Some(value.into())));
        for entry in entries {
            let (row, value, expires) = match entry {
                Entry::Item(key, stored) => {
                    let places = IndexEntries::of(&key, &stored.item);
                    if places.is_some() {
                        put(item_row(Table::IndexEntries, &key), encode(&places)?);
                    }
                    if let Some((owner, position)) = owned_entry(&key, &stored.item) {
                        put(owned_row(&owner, position), Vec::new());
                    }
                    (item_row(Table::Items, &key), encode_item(&stored)?, stored.expires)
                }
                Entry::Record { kind, id, json: Versioned { rev, value: json }, expires } => {
                    let expires = expires.unwrap_or(NEVER);
                    (record_row(&kind, &id), encode(&records::Value { expires, rev, json })?, Some(expires))
                }
                Entry::Message(effect) => {
                    let row = message_row(Table::Messages, effect.queue(), self.messages);
                    self.messages += 1;
                    let visible_at = effect.not_before().unwrap_or_default();
                    (row, encode(&Message { effect, visible_at, receive_count: 0 })?, None)
                }
            };
            if let Some(at) = expires {
                put(expiry_row(at, &row), Vec::new());
            }
            put(row, value);
        }
        put(NEXT_NUMBER_ROW.to_vec(), encode(&self.messages)?);
        Ok(self.rows.commit(changes)?)
    }

    pub fn finish(self, mut to: impl Write) -> PortResult<()> {
        let mut failure = None;
        dump::write(&self.rows, |piece| to.write_all(&piece).map_err(|error| failure = Some(error)).is_ok())?;
        failure.map_or(Ok(()), |error| {
            Err(PortError::new(PortErrorKind::Unavailable, format!("cannot write the dump: {error}")))
        })
    }
}

impl std::fmt::Debug for DumpWriter {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("DumpWriter").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use sn17_app::records::Records as _;
    use sn17_core::TaskId;
    use sn17_core::ledger::DecisionId;
    use sn17_core::state::{Item, Roster};

    use super::*;
    use crate::{Clock, Embedded, Options};

    #[tokio::test]
    async fn entries_in_any_order_make_a_store_and_come_back() {
        let json = Versioned { rev: 3, value: "[1]".to_owned() };
        let roster =
            Stored { rev: 2, decision: DecisionId(7), expires: None, item: Item::Roster(Roster::default()) };
        let sorted = [
            Entry::Item(Key::Roster, Box::new(roster)),
            Entry::Message(Effect::Notify { task: TaskId(1), attempt: 2, at: UnixMs(5) }),
            Entry::Record {
                kind: "member".to_owned(),
                id: "a/Zoë".to_owned(),
                json: json.clone(),
                expires: None,
            },
        ];
        let ([scratch, folder], mut dump) = ([(); 2].map(|()| tempfile::tempdir().unwrap()), Vec::new());
        let mut writer = DumpWriter::new(scratch.path()).unwrap();
        sorted.iter().rev().for_each(|entry| writer.add([entry.clone()]).unwrap());
        writer.finish(&mut dump).unwrap();
        let read = |dump: &[u8]| entries(dump)?.collect::<PortResult<Vec<_>>>();
        assert_eq!(read(&dump).unwrap(), sorted);
        assert!((0..dump.len()).all(|length| read(&dump[..length]).is_err()));
        let folder = folder.path().join("store");
        crate::load_dump(&dump[..], &folder).unwrap();
        let store = Embedded::open(&folder, Clock::system(), Options::default()).unwrap();
        store.verify().await.unwrap();
        assert_eq!(store.read_record(UnixMs(0), "member", "a/Zoë").await.unwrap(), Some(json));
    }
}
