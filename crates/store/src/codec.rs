//! The encoding of rows: their keys and values.
//!
//! A row's key begins with a byte that names its table. Numbers in keys are big-endian, so that rows sort by them.
//!
//! A value is a byte for the format, followed by postcard. An item's value continues with the item as JSON, which names its
//! fields, so a new optional field needs no new format. Postcard names no fields, so any other change of a value does.

use std::fmt::Display;

use serde::Serialize;
use serde::de::DeserializeOwned;
use sn17_app::ports::{Nonce, PortError, PortErrorKind, PortResult, QuotaWindow};
use sn17_core::index::OpenPosition;
use sn17_core::ledger::{DecisionId, QueueName, Stored};
use sn17_core::state::{DuelNonce, Key, KeyHash, RequestName, ShareName};
use sn17_core::{Hotkey, TaskId, UnixMs};

/// The format that this program reads and writes.
pub const FORMAT: u8 = 8;

/// A group of rows, by the first byte of their keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Table {
    /// The one row that holds the next message number.
    Counter = b'c',
    Items = b'i',
    /// An item's index entries, under the item's key.
    IndexEntries = b'a',
    /// The tasks of each API key, the latest first. The rows have no values.
    Owned = b'o',
    /// Keys of rows, sorted by when the rows expire.
    Expiry = b'e',
    Nonces = b'n',
    /// Quota windows.
    Windows = b'w',
    /// Records, by kind and id.
    Records = b'r',
    Messages = b'm',
    DeadLetters = b'x',
    /// Random bytes, for a moment.
    Filler = b'f',
}

impl Table {
    /// The bounds of this table's rows, the end excluded.
    pub(crate) const fn range(self) -> ([u8; 1], [u8; 1]) {
        ([self as u8], [self as u8 + 1])
    }

    pub(crate) fn has(self, row: &[u8]) -> bool {
        row.first() == Some(&(self as u8))
    }
}

pub(crate) const TASK: u8 = b't';
pub(crate) const SUBMISSION: u8 = b's';
const SESSION: u8 = b'm';
pub(crate) const RECORD: u8 = b'r';
const API_KEY: u8 = b'k';
const ROSTER: u8 = b'o';
pub(crate) const DUEL: u8 = b'd';
const HISTORY: u8 = b'h';
const MATCHMAKER: u8 = b'p';
const LEADERBOARD: u8 = b'l';
const PROMPTS: u8 = b'b';
const BORROWED: u8 = b'g';
const CLUSTER: u8 = b'c';
const REQUEST: u8 = b'q';
const SHARE: u8 = b'u';
const STORAGE: u8 = b'v';
const VERDICTS: u8 = b'w';
const THUMBNAIL: u8 = b'x';

/// The bounds of the rows of API keys among the items, the end excluded.
pub(crate) const API_KEYS: ([u8; 2], [u8; 2]) =
    ([Table::Items as u8, API_KEY], [Table::Items as u8, API_KEY + 1]);

/// The key of an item's row in `table`, which is [`Table::Items`] or [`Table::IndexEntries`].
pub(crate) fn item_row(table: Table, key: &Key) -> Vec<u8> {
    let mut row = Vec::with_capacity(50);
    row.push(table as u8);
    match key {
        Key::Task(task) => {
            row.push(TASK);
            row.extend_from_slice(&task.0.to_be_bytes());
        }
        Key::Submission(task, hotkey) => {
            row.push(SUBMISSION);
            row.extend_from_slice(&task.0.to_be_bytes());
            row.extend_from_slice(&hotkey.0);
        }
        Key::Session(hotkey) => {
            row.push(SESSION);
            row.extend_from_slice(&hotkey.0);
        }
        Key::Record(hotkey) => {
            row.push(RECORD);
            row.extend_from_slice(&hotkey.0);
        }
        Key::ApiKey(hash) => {
            row.push(API_KEY);
            row.extend_from_slice(&hash.0);
        }
        Key::Roster => row.push(ROSTER),
        Key::Duel(nonce) => {
            row.push(DUEL);
            row.extend_from_slice(&nonce.0.to_be_bytes());
        }
        Key::History(hotkey) => {
            row.push(HISTORY);
            row.extend_from_slice(&hotkey.0);
        }
        Key::Matchmaker => row.push(MATCHMAKER),
        Key::Leaderboard => row.push(LEADERBOARD),
        Key::Prompts => row.push(PROMPTS),
        Key::Borrowed => row.push(BORROWED),
        Key::Cluster => row.push(CLUSTER),
        Key::Share(name) => {
            row.push(SHARE);
            row.extend(name.to_string().bytes());
        }
        Key::Storage(hash) => {
            row.push(STORAGE);
            row.extend(hash.0);
        }
        Key::Verdicts(hotkey, first) => {
            row.push(VERDICTS);
            row.extend(hotkey.0);
            row.extend(first.iter().flat_map(|first| first.to_be_bytes()));
        }
        Key::Thumbnail(hotkey, place) => {
            row.push(THUMBNAIL);
            row.extend(hotkey.0);
            row.extend(place.to_be_bytes());
        }
        Key::Request(name) => {
            row.push(REQUEST);
            row.extend_from_slice(&name.0.0.to_be_bytes());
        }
    }
    row
}

/// The item that a row of [`Table::Items`] or [`Table::IndexEntries`] belongs to, from the row's key.
pub(crate) fn item_key(row: &[u8]) -> PortResult<Key> {
    let key = match row.get(1..).and_then(<[u8]>::split_first) {
        Some((&TASK, id)) => id.try_into().ok().map(|id| Key::Task(task_id(id))),
        Some((&SUBMISSION, names)) => names.split_first_chunk().and_then(|(id, hotkey)| {
            let hotkey = hotkey.try_into().ok()?;
            Some(Key::Submission(task_id(*id), Hotkey(hotkey)))
        }),
        Some((&SESSION, hotkey)) => hotkey.try_into().ok().map(|hotkey| Key::Session(Hotkey(hotkey))),
        Some((&RECORD, hotkey)) => hotkey.try_into().ok().map(|hotkey| Key::Record(Hotkey(hotkey))),
        Some((&API_KEY, hash)) => hash.try_into().ok().map(|hash| Key::ApiKey(KeyHash(hash))),
        Some((&ROSTER, [])) => Some(Key::Roster),
        Some((&DUEL, nonce)) => {
            nonce.try_into().ok().map(|nonce| Key::Duel(DuelNonce(u64::from_be_bytes(nonce))))
        }
        Some((&HISTORY, hotkey)) => hotkey.try_into().ok().map(|hotkey| Key::History(Hotkey(hotkey))),
        Some((&MATCHMAKER, [])) => Some(Key::Matchmaker),
        Some((&LEADERBOARD, [])) => Some(Key::Leaderboard),
        Some((&PROMPTS, [])) => Some(Key::Prompts),
        Some((&BORROWED, [])) => Some(Key::Borrowed),
        Some((&CLUSTER, [])) => Some(Key::Cluster),
        Some((&SHARE, name)) => ShareName::parse(name).map(Key::Share),
        Some((&STORAGE, hash)) => hash.try_into().ok().map(|hash| Key::Storage(KeyHash(hash))),
        Some((&REQUEST, name)) => name.try_into().ok().map(|name| Key::Request(RequestName(task_id(name)))),
        Some((&VERDICTS, names)) => {
            hotkey_and_number(names).map(|(hotkey, first)| Key::Verdicts(hotkey, first))
        }
        Some((&THUMBNAIL, names)) => {
            hotkey_and_number(names).and_then(|(hotkey, place)| Some(Key::Thumbnail(hotkey, place?)))
        }
        Some(_) | None => None,
    };
    key.ok_or_else(|| corrupt("a row has no item's name"))
}

fn hotkey_and_number(names: &[u8]) -> Option<(Hotkey, Option<u64>)> {
    let (hotkey, rest) = names.split_first_chunk()?;
    let number = if rest.is_empty() { None } else { Some(u64::from_be_bytes(rest.try_into().ok()?)) };
    Some((Hotkey(*hotkey), number))
}

const fn task_id(bytes: [u8; 16]) -> TaskId {
    TaskId(u128::from_be_bytes(bytes))
}

/// The key of the expiry row for `row`, which expires at `at`.
pub(crate) fn expiry_row(at: UnixMs, row: &[u8]) -> Vec<u8> {
    let mut name = Vec::with_capacity(9 + row.len());
    name.push(Table::Expiry as u8);
    name.extend_from_slice(&at.0.to_be_bytes());
    name.extend_from_slice(row);
    name
}

/// The expiry time and the row that the key of an expiry row names.
pub(crate) fn expiring(row: &[u8]) -> PortResult<(UnixMs, &[u8])> {
    let parts = row.get(1..).and_then(<[u8]>::split_first_chunk::<8>);
    let (at, name) = parts.ok_or_else(|| corrupt("an expiry row has no instant"))?;
    Ok((UnixMs(u64::from_be_bytes(*at)), name))
}

/// The key of the row that lists a task among those of its API key. Rows sort in ascending order, so the time counts down.
pub(crate) fn owned_row(owner: &KeyHash, position: OpenPosition) -> Vec<u8> {
    let mut row = Vec::with_capacity(57);
    row.push(Table::Owned as u8);
    row.extend_from_slice(&owner.0);
    row.extend_from_slice(&(!position.created.0).to_be_bytes());
    row.extend_from_slice(&(!position.task.0).to_be_bytes());
    row
}

/// The place in the list of an API key's tasks, from a key that [`owned_row`] has made.
pub(crate) fn owned_position(row: &[u8]) -> PortResult<OpenPosition> {
    let name = row.get(33..).and_then(<[u8]>::split_first_chunk::<8>);
    let position = name.and_then(|(created, task)| {
        let task = TaskId(!u128::from_be_bytes(task.try_into().ok()?));
        Some(OpenPosition { created: UnixMs(!u64::from_be_bytes(*created)), task })
    });
    position.ok_or_else(|| corrupt("a row has no place in a list of tasks"))
}

/// The key of a used nonce's row.
pub(crate) fn nonce_row(nonce: &Nonce) -> Vec<u8> {
    let mut row = Vec::with_capacity(41 + nonce.uuid.len());
    row.push(Table::Nonces as u8);
    row.extend_from_slice(&nonce.hotkey.0);
    row.extend_from_slice(&nonce.nonce.to_be_bytes());
    row.extend_from_slice(nonce.uuid.as_bytes());
    row
}

/// The key of a record's row.
pub(crate) fn record_row(kind: &str, id: &str) -> Vec<u8> {
    [&[Table::Records as u8], kind.as_bytes(), b"/", id.as_bytes()].concat()
}

/// The key of a quota window's row.
pub(crate) fn window_row(window: &QuotaWindow) -> Vec<u8> {
    let mut row = Vec::with_capacity(45);
    row.push(Table::Windows as u8);
    row.extend_from_slice(&window.key.0);
    row.extend_from_slice(&window.period_secs.to_be_bytes());
    row.extend_from_slice(&window.number.to_be_bytes());
    row
}

/// The key of the row of a message or dead letter. A message gets a new number when it becomes a dead letter.
pub(crate) fn message_row(table: Table, queue: QueueName, number: u64) -> Vec<u8> {
    let mut row = Vec::with_capacity(10);
    row.push(table as u8);
    row.push(queue_byte(queue));
    row.extend_from_slice(&number.to_be_bytes());
    row
}

/// The queue and the number in the key of a message's row.
pub(crate) fn message_name(row: &[u8]) -> PortResult<(QueueName, u64)> {
    let number = row.get(2..).and_then(|number| number.try_into().ok()).map(u64::from_be_bytes);
    let queue = match row.get(1) {
        Some(b's') => Some(QueueName::Scoring),
        Some(b't') => Some(QueueName::Timers),
        Some(b'j') => Some(QueueName::Judging),
        Some(_) | None => None,
    };
    queue.zip(number).ok_or_else(|| corrupt("a row has no message's name"))
}

/// The bounds of one queue's rows in `table`, the end excluded.
pub(crate) const fn queue_range(table: Table, queue: QueueName) -> ([u8; 2], [u8; 2]) {
    ([table as u8, queue_byte(queue)], [table as u8, queue_byte(queue) + 1])
}

pub(crate) const fn queue_byte(queue: QueueName) -> u8 {
    match queue {
        QueueName::Scoring => b's',
        QueueName::Timers => b't',
        QueueName::Judging => b'j',
    }
}

/// What comes before an item: its revision, the decision that wrote it, and its expiry.
pub(crate) type ItemHead = (u64, DecisionId, Option<UnixMs>);

/// Encodes a value of any table but [`Table::Items`].
pub(crate) fn encode<T: Serialize>(value: &T) -> PortResult<Vec<u8>> {
    encode_into(Vec::with_capacity(256), value)
}

pub(crate) fn encode_item(stored: &Stored) -> PortResult<Vec<u8>> {
    let head: ItemHead = (stored.rev, stored.decision, stored.expires);
    // Most items fit without a second allocation.
    let mut bytes = encode_into(Vec::with_capacity(1024), &head)?;
    serde_json::to_writer(&mut bytes, &stored.item)
        .map_err(|error| corrupt(format!("cannot write an item: {error}")))?;
    Ok(bytes)
}

fn encode_into<T: Serialize>(mut bytes: Vec<u8>, value: &T) -> PortResult<Vec<u8>> {
    bytes.push(FORMAT);
    postcard::to_extend(value, &mut bytes)
        .map_err(|error| corrupt(format!("cannot write a value: {error}")))?;
    Ok(bytes)
}

/// Decodes a value of any table but [`Table::Items`], or the first fields of a value.
pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> PortResult<T> {
    postcard::from_bytes(without_format(bytes)?).map_err(unreadable)
}

pub(crate) fn decode_item(bytes: &[u8]) -> PortResult<Stored> {
    let ((rev, decision, expires), json): (ItemHead, _) =
        postcard::take_from_bytes(without_format(bytes)?).map_err(unreadable)?;
    // One check of the whole text is faster than a check of each name and string.
    let item = serde_json::from_str(str::from_utf8(json).map_err(unreadable)?).map_err(unreadable)?;
    Ok(Stored { rev, decision, expires, item })
}

fn without_format(bytes: &[u8]) -> PortResult<&[u8]> {
    match bytes.split_first() {
        Some((&FORMAT, value)) => Ok(value),
        Some((other, _)) => Err(corrupt(format!("a value has format {other}, this program reads {FORMAT}"))),
        None => Err(corrupt("a value is empty")),
    }
}

pub(crate) fn unreadable(error: impl Display) -> PortError {
    corrupt(format!("cannot read a value: {error}"))
}

/// An error of kind `Corrupt`.
pub(crate) fn corrupt(message: impl Into<String>) -> PortError {
    PortError::new(PortErrorKind::Corrupt, message)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use sn17_core::policy::Policy;
    use sn17_core::state::{Item, Record};

    use super::*;

    fn record() -> Stored {
        // The parser rounds this number wrongly without its feature `float_roundtrip`.
        let record = Record { average_score: 0.938_874_199_986_457_9, ..Record::fresh(&Policy::default()) };
        Stored {
            rev: 7,
            decision: DecisionId(u128::MAX),
            expires: Some(UnixMs(5)),
            item: Item::Record(record),
        }
    }

    /// The value of [`record`], after a change to its fields.
    fn changed(change: impl FnOnce(&mut serde_json::Map<String, Value>)) -> Vec<u8> {
        let Stored { rev, decision, expires, item } = record();
        let mut json = json!(item);
        change(json["Record"].as_object_mut().unwrap());
        [encode(&(rev, decision, expires)).unwrap(), json.to_string().into_bytes()].concat()
    }

    #[test]
    fn an_item_comes_back_unless_its_value_is_cut() {
        let value = encode_item(&record()).unwrap();
        assert_eq!(decode_item(&value).unwrap(), record());
        assert!((0..value.len()).all(|length| decode_item(&value[..length]).is_err()));
    }

    #[test]
    fn an_optional_field_needs_no_migration() {
        let unknown = changed(|fields| drop(fields.insert("streak".to_owned(), json!({ "wins": 3 }))));
        assert_eq!(decode_item(&unknown).unwrap(), record());
        assert_eq!(decode_item(&changed(|fields| drop(fields.remove("draws")))).unwrap(), record());
        assert!(decode_item(&changed(|fields| drop(fields.remove("rating")))).is_err());
    }

    #[test]
    fn item_rows_name_their_items() {
        let hotkey = Hotkey([7; 32]);
        let keys = [
            Key::Task(TaskId(1)),
            Key::Submission(TaskId(u128::MAX), hotkey),
            Key::Session(hotkey),
            Key::Record(hotkey),
            Key::ApiKey(KeyHash([9; 32])),
            Key::Roster,
            Key::Duel(DuelNonce(1_750_000_000)),
            Key::History(hotkey),
            Key::Matchmaker,
            Key::Leaderboard,
            Key::Prompts,
            Key::Borrowed,
            Key::Cluster,
            Key::Request(RequestName(TaskId(5))),
            Key::Share(ShareName::new(17)),
            Key::Storage(KeyHash([4; 32])),
            Key::Verdicts(hotkey, None),
            Key::Verdicts(hotkey, Some(0)),
            Key::Thumbnail(hotkey, 7),
        ];
        for key in keys {
            assert_eq!(item_key(&item_row(Table::Items, &key)).unwrap(), key);
        }
        for row in [&b""[..], b"i", b"it", b"izzz", b"io1", b"id1", b"ip1", &[b'i', SUBMISSION, 1, 2]] {
            assert!(item_key(row).is_err(), "{row:?}");
        }
    }

    #[test]
    fn values_of_another_format_are_refused() {
        let mut bytes = encode(&7_u32).unwrap();
        assert_eq!(decode::<u32>(&bytes).unwrap(), 7);
        bytes[0] = FORMAT + 1;
        assert!(decode::<u32>(&bytes).is_err());
        assert!(decode::<u32>(&[]).is_err());
        assert!(decode::<u32>(&[FORMAT]).is_err());
    }
}
