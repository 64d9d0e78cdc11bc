//! The port for small typed records, which hold the state that needs no index.
//!
//! Adapters implement [`Records`] on JSON texts. Use cases read records with [`read`] and [`list`], and change records in a
//! transaction. [`write()`] stores a checkpoint without a retry, and [`update`] serves programs that have a store but no `App`.

use std::collections::BTreeMap;

use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;
use sn17_core::record::parse;

use crate::port_error::{PortError, PortErrorKind, PortResult};
use crate::retry::{self, ATTEMPTS_MAX, Attempt};

pub use sn17_core::record::{ONLY, Record, RecordWrite, Versioned};

/// Maximum size of a record's JSON. An item of `DynamoDB` has at most 400 KB.
pub const VALUE_BYTES_MAX: usize = 300 << 10;
/// Maximum length of a record's id.
pub const ID_BYTES_MAX: usize = 256;
/// Maximum number of records in one commit.
pub const JOINED_MAX: usize = 16;

pub fn check_limits(write: &RecordWrite) -> PortResult<()> {
    let id = write.id.len();
    let value = write.json.as_ref().map_or(0, String::len);
    if (1..=ID_BYTES_MAX).contains(&id) && value <= VALUE_BYTES_MAX {
        return Ok(());
    }
    let message = format!(
        "a record `{}` has an id of {id} bytes and a value of {value}; 1 to {ID_BYTES_MAX} and {VALUE_BYTES_MAX} are allowed",
        write.kind
    );
    Err(PortError::new(PortErrorKind::Corrupt, message))
}

/// The error for a commit in which this write's expected revision does not match.
pub fn conflict(write: &RecordWrite) -> PortError {
    let message = format!("write conflict: record {}/{} changed after it was read", write.kind, write.id);
    PortError::new(PortErrorKind::Conflict, message)
}

/// Checks that these records can be written in one commit.
pub fn check_joined(writes: &[RecordWrite]) -> PortResult<()> {
    let refused = |message: String| Err(PortError::new(PortErrorKind::Corrupt, message));
    if writes.len() > JOINED_MAX {
        return refused(format!("a decision wrote {} records, {JOINED_MAX} are allowed", writes.len()));
    }
    for (position, write) in writes.iter().enumerate() {
        check_limits(write)?;
        let is_same_record = |other: &RecordWrite| other.kind == write.kind && other.id == write.id;
        if writes[..position].iter().any(is_same_record) {
            return refused(format!("a decision wrote the record {}/{} twice", write.kind, write.id));
        }
    }
    Ok(())
}

/// A query for a range of the records of one kind, ordered by id.
#[derive(Clone, Debug)]
pub struct RecordRange {
    pub kind: &'static str,
    /// The exclusive lower bound of the ids. Must not be empty.
    pub after: String,
    /// The inclusive upper bound of the ids.
    pub last: String,
    /// The JSON must contain one string from each group. A store applies this filter before it copies or sends a record.
    pub containing: Vec<Vec<String>>,
    /// Maximum number of records to examine, including records that do not match. At least 1.
    pub examined_max: usize,
}

/// The matching records at the start of a [`RecordRange`].
#[derive(Clone, Debug, Default)]
pub struct RecordPage {
    /// The JSON of each record, by id.
    pub found: BTreeMap<String, String>,
    /// The `after` of the next page. `None` if the range has been read to its end.
    pub resume: Option<String>,
}

/// Every call MUST see all writes that have returned, and MUST treat a record with `expires <= now` as absent.
#[async_trait]
pub trait Records: Send + Sync {
    async fn read_record(&self, now: UnixMs, kind: &str, id: &str) -> PortResult<Option<Versioned<String>>>;

    /// The JSON of all records of a kind, by id.
    async fn list_records(&self, now: UnixMs, kind: &str) -> PortResult<BTreeMap<String, String>>;

    /// Reads one page of a range. The page may end before `examined_max`, but MUST advance.
    async fn page_of_records(&self, now: UnixMs, range: &RecordRange) -> PortResult<RecordPage>;

    /// Returns false, and changes nothing, if the condition does not hold. MUST be durable before it returns true, and MUST
    /// [check the limits](check_limits).
    async fn write_record(&self, now: UnixMs, write: RecordWrite) -> PortResult<bool>;

    /// Waits before a write is repeated after this many conflicts. A store that several processes share MUST wait for a random
    /// time, so that competing writers do not collide again.
    async fn pause_before_retry(&self, _conflicts: u32) {}
}

pub async fn read<T: Record>(store: &dyn Records, now: UnixMs, id: &str) -> PortResult<Option<Versioned<T>>> {
    let Some(Versioned { rev, value }) = store.read_record(now, T::KIND, id).await? else { return Ok(None) };
    Ok(Some(Versioned { rev, value: parse(id, &value)? }))
}

pub async fn list<T: Record>(store: &dyn Records, now: UnixMs) -> PortResult<BTreeMap<String, T>> {
    let all = store.list_records(now, T::KIND).await?;
    all.into_iter().map(|(id, json)| Ok(parse(&id, &json).map(|value| (id, value))?)).collect()
}

/// Stores a value, or deletes the record if `value` is `None`. Returns false if the record's revision is not `expect`.
pub async fn write<T: Record>(
    store: &dyn Records,
    now: UnixMs,
    id: &str,
    expect: Option<u64>,
    value: Option<&T>,
) -> PortResult<bool> {
    store.write_record(now, RecordWrite::new(id, expect, value)).await
}

/// Applies `change` to a record, and retries after a write conflict. If `change` returns `None`, writes nothing and returns false.
pub async fn update<T: Record>(
    store: &dyn Records,
    now: UnixMs,
    id: &str,
    change: impl Fn(Option<T>) -> Option<T> + Send + Sync,
) -> PortResult<bool> {
    let pause = |conflicts| store.pause_before_retry(conflicts);
    retry::until_done(&format!("record {}/{id}", T::KIND), ATTEMPTS_MAX, pause, || async {
        let (rev, old) = read(store, now, id).await?.map(|old| (old.rev, old.value)).unzip();
        let Some(new) = change(old) else { return Ok(Attempt::Done(false)) };
        Ok(if write(store, now, id, rev, Some(&new)).await? {
            Attempt::Done(true)
        } else {
            Attempt::Outdated
        })
    })
    .await
}

/// A count that all processes share.
#[derive(Debug, Serialize, Deserialize)]
pub struct Counter {
    pub count: u32,
    until: UnixMs,
}

impl Record for Counter {
    const KIND: &'static str = "counter";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
    }
}

/// Increments a counter that expires at `until`. Returns false if the counter is already at `limit`.
pub async fn count_up(
    store: &dyn Records,
    now: UnixMs,
    id: &str,
    limit: u32,
    until: UnixMs,
) -> PortResult<bool> {
    let add = |old: Option<Counter>| {
        let count = old.map_or(0, |old| old.count);
        (count < limit).then(|| Counter { count: count + 1, until })
    };
    update(store, now, id, add).await
}
