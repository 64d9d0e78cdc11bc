//! The port for small typed records, which hold the state that the frozen items have no place for.
//!
//! Adapters implement [`Records`] on JSON texts. Use cases call [`read`], [`list`], [`write()`] and [`update`] with a [`Record`].
//! A record that must change together with items is [opened](Slot), and its write [joins](crate::ports::Joined) their commit.

use std::collections::BTreeMap;

use async_trait::async_trait;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;

use crate::port_error::{PortError, PortErrorKind, PortResult};

/// Maximum size of a record's JSON. An item of `DynamoDB` has at most 400 KB.
pub const VALUE_BYTES_MAX: usize = 300 << 10;
/// Maximum length of a record's id.
pub const ID_BYTES_MAX: usize = 256;
/// Maximum number of records in one commit.
pub const JOINED_MAX: usize = 4;
/// The id of a record that is the only one of its kind.
pub const ONLY: &str = "only";
/// Each round has a winner, so this many writers at once all succeed.
const UPDATE_TRIES: usize = 32;
/// A record that joins commits has few writers: its miner, and the scorers of that miner's objects.
const COMMIT_TRIES: usize = 12;

/// A type that is stored as a record. Its JSON must stay readable by later releases.
pub trait Record: Serialize + DeserializeOwned + Send + Sync {
    /// Lower-case letters and hyphens. The templates' permissions name it too.
    const KIND: &'static str;

    /// From when on it counts as absent.
    fn expires(&self) -> Option<UnixMs> {
        None
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Versioned<T> {
    /// 1 for a new record, incremented by each write.
    pub rev: u64,
    pub value: T,
}

/// A conditional change of one record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordWrite {
    pub kind: &'static str,
    pub id: String,
    /// The revision that it must have; none if it must be absent.
    pub expect: Option<u64>,
    /// None deletes it.
    pub json: Option<String>,
    pub expires: Option<UnixMs>,
}

impl RecordWrite {
    pub fn check_limits(&self) -> PortResult<()> {
        let (id, value) = (self.id.len(), self.json.as_ref().map_or(0, String::len));
        if (1..=ID_BYTES_MAX).contains(&id) && value <= VALUE_BYTES_MAX {
            return Ok(());
        }
        let message = format!(
            "a record `{}` has an id of {id} bytes and a value of {value}; 1 to {ID_BYTES_MAX} and {VALUE_BYTES_MAX} are allowed",
            self.kind
        );
        Err(PortError::new(PortErrorKind::Corrupt, message))
    }

    /// The error of a commit in which its condition does not hold.
    pub fn conflict(&self) -> PortError {
        let message = format!("the record {}/{} is not as the decision saw it", self.kind, self.id);
        PortError::new(PortErrorKind::Conflict, message)
    }

    pub fn next_rev(&self) -> u64 {
        self.expect.unwrap_or(0) + 1
    }
}

/// Checks that these records can be written in one commit.
pub fn check_joined(writes: &[RecordWrite]) -> PortResult<()> {
    let refused = |message: String| Err(PortError::new(PortErrorKind::Corrupt, message));
    if writes.len() > JOINED_MAX {
        return refused(format!("a decision wrote {} records, {JOINED_MAX} are allowed", writes.len()));
    }
    for (position, write) in writes.iter().enumerate() {
        write.check_limits()?;
        let is_same_record = |other: &RecordWrite| other.kind == write.kind && other.id == write.id;
        if writes[..position].iter().any(is_same_record) {
            return refused(format!("a decision wrote the record {}/{} twice", write.kind, write.id));
        }
    }
    Ok(())
}

/// A record as it was read. It makes the writes that take effect only if nobody has changed it since.
#[derive(Clone, Debug)]
pub struct Slot<T> {
    id: String,
    rev: Option<u64>,
    pub value: Option<T>,
}

impl<T: Record> Slot<T> {
    pub async fn read(store: &dyn Records, now: UnixMs, id: String) -> PortResult<Self> {
        let (rev, value) = read(store, now, &id).await?.map(|found| (found.rev, found.value)).unzip();
        Ok(Self { id, rev, value })
    }

    /// The slot of a record that cannot exist yet, since its id is new.
    pub const fn vacant(id: String) -> Self {
        Self { id, rev: None, value: None }
    }

    pub fn put(&self, value: &T) -> RecordWrite {
        let json = serde_json::to_string(value).expect("a record has no map whose keys are not texts");
        RecordWrite { json: Some(json), expires: value.expires(), ..self.deletion() }
    }

    /// None if there is nothing to delete.
    pub fn delete(&self) -> Option<RecordWrite> {
        self.rev.map(|_| self.deletion())
    }

    fn deletion(&self) -> RecordWrite {
        RecordWrite { kind: T::KIND, id: self.id.clone(), expect: self.rev, json: None, expires: None }
    }
}

/// A request for some of the records of a kind, in the order of their ids.
#[derive(Clone, Debug)]
pub struct RecordRange {
    pub kind: &'static str,
    /// The ids come after this one, which is not empty.
    pub after: String,
    /// The last id that belongs to the range.
    pub last: String,
    /// The JSON must contain one text of each group. A store checks that before it copies or sends a record.
    pub containing: Vec<Vec<String>>,
    /// Number of records that are looked at, whether they match or not. At least 1.
    pub examined_max: usize,
}

/// The matching records at the start of a [`RecordRange`].
#[derive(Clone, Debug, Default)]
pub struct RecordPage {
    /// Their JSON, by id.
    pub found: BTreeMap<String, String>,
    /// The `after` of the next page. None if the range has been read to its end.
    pub resume: Option<String>,
}

/// Every call MUST see all writes that have returned, and MUST treat a record with `expires <= now` as absent.
#[async_trait]
pub trait Records: Send + Sync {
    async fn read_record(&self, now: UnixMs, kind: &str, id: &str) -> PortResult<Option<Versioned<String>>>;

    /// The JSON of all records of a kind, by id.
    async fn list_records(&self, now: UnixMs, kind: &str) -> PortResult<BTreeMap<String, String>>;

    /// One page of a range. It may end before `examined_max`, but MUST advance.
    async fn page_of_records(&self, now: UnixMs, range: &RecordRange) -> PortResult<RecordPage>;

    /// Returns false, and changes nothing, if the condition does not hold. MUST be durable before it returns true, and MUST
    /// [check the limits](RecordWrite::check_limits).
    async fn write_record(&self, now: UnixMs, write: RecordWrite) -> PortResult<bool>;
}

pub async fn read<T: Record>(store: &dyn Records, now: UnixMs, id: &str) -> PortResult<Option<Versioned<T>>> {
    let Some(Versioned { rev, value }) = store.read_record(now, T::KIND, id).await? else { return Ok(None) };
    Ok(Some(Versioned { rev, value: parse(id, &value)? }))
}

pub async fn list<T: Record>(store: &dyn Records, now: UnixMs) -> PortResult<BTreeMap<String, T>> {
    let all = store.list_records(now, T::KIND).await?;
    all.into_iter().map(|(id, json)| parse(&id, &json).map(|value| (id, value))).collect()
}

/// Stores a value, or deletes the record, if that has the revision `expect`. Returns whether it had.
pub async fn write<T: Record>(
    store: &dyn Records,
    now: UnixMs,
    id: &str,
    expect: Option<u64>,
    value: Option<&T>,
) -> PortResult<bool> {
    let json = value.map(serde_json::to_string).transpose().map_err(|error| corrupt::<T>(id, &error))?;
    let expires = value.and_then(T::expires);
    store.write_record(now, RecordWrite { kind: T::KIND, id: id.to_owned(), expect, json, expires }).await
}

/// Reads a record and stores what `change` makes of it, again after a lost race. Returns false if `change` returns none, which
/// leaves the record as it is.
pub async fn update<T: Record>(
    store: &dyn Records,
    now: UnixMs,
    id: &str,
    mut change: impl FnMut(Option<T>) -> Option<T> + Send,
) -> PortResult<bool> {
    for _ in 0..UPDATE_TRIES {
        let (rev, old) = read(store, now, id).await?.map(|old| (old.rev, old.value)).unzip();
        let Some(new) = change(old) else { return Ok(false) };
        if write(store, now, id, rev, Some(&new)).await? {
            return Ok(true);
        }
    }
    Err(PortError::new(PortErrorKind::Conflict, format!("others kept changing the record {}/{id}", T::KIND)))
}

/// Runs `attempt` again after a conflict. It must read anew the records whose writes it commits.
pub(crate) async fn retrying<T, F: Future<Output = PortResult<T>>>(attempt: impl Fn() -> F) -> PortResult<T> {
    for _ in 1..COMMIT_TRIES {
        match Box::pin(attempt()).await {
            Err(PortError { kind: PortErrorKind::Conflict, .. }) => {}
            outcome => return outcome,
        }
    }
    Box::pin(attempt()).await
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

/// Adds one to a counter that expires at `until`, unless it has reached `limit`. Returns whether it did.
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

pub(crate) fn parse<T: Record>(id: &str, json: &str) -> PortResult<T> {
    serde_json::from_str(json).map_err(|error| corrupt::<T>(id, &error))
}

fn corrupt<T: Record>(id: &str, error: &serde_json::Error) -> PortError {
    PortError::new(PortErrorKind::Corrupt, format!("the record {}/{id}: {error}", T::KIND))
}
