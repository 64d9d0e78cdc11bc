//! Records: small JSON values that the ledger stores beside the items, and does not index.

pub mod keys;

use std::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::UnixMs;

/// The id of a record that is the only one of its kind.
pub const ONLY: &str = "only";

/// A type that is stored as a record. Its JSON must stay readable by later releases.
pub trait Record: Serialize + DeserializeOwned + Send + Sync {
    /// Lower-case letters and hyphens. The permissions in the deployment templates also refer to the kind.
    const KIND: &'static str;

    /// The time from which the record counts as absent.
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

/// The kind and the id of a record.
pub type RecordName = (&'static str, String);

/// Identifies a record of type `T`.
#[derive(Debug)]
pub struct RecordKey<T> {
    pub id: String,
    kind: PhantomData<T>,
}

impl<T: Record> RecordKey<T> {
    pub fn new(id: impl Into<String>) -> Self {
        Self { id: id.into(), kind: PhantomData }
    }

    pub fn name(&self) -> RecordName {
        (T::KIND, self.id.clone())
    }
}

/// A stored record that cannot be parsed.
#[derive(Debug, thiserror::Error)]
#[error("the record {kind}/{id}: {cause}")]
pub struct CorruptRecord {
    kind: &'static str,
    id: String,
    cause: serde_json::Error,
}

pub fn parse<T: Record>(id: &str, json: &str) -> Result<T, CorruptRecord> {
    serde_json::from_str(json).map_err(|cause| CorruptRecord { kind: T::KIND, id: id.to_owned(), cause })
}

/// A conditional change of one record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordWrite {
    pub kind: &'static str,
    pub id: String,
    /// The expected revision. `None` if the record must not exist.
    pub expect: Option<u64>,
    /// `None` deletes the record.
    pub json: Option<String>,
    pub expires: Option<UnixMs>,
}

impl RecordWrite {
    /// Stores `value`, or deletes the record if `value` is `None`.
    pub fn new<T: Record>(id: &str, expect: Option<u64>, value: Option<&T>) -> Self {
        let json =
            value.map(|value| serde_json::to_string(value).expect("the maps in a record have text keys"));
        Self { kind: T::KIND, id: id.to_owned(), expect, json, expires: value.and_then(T::expires) }
    }

    pub fn name(&self) -> RecordName {
        (self.kind, self.id.clone())
    }

    /// The record as this write leaves it at `now`.
    pub fn stored(&self, now: UnixMs) -> Option<Versioned<String>> {
        let value = self.json.clone().filter(|_| self.expires.is_none_or(|expires| now < expires))?;
        Some(Versioned { rev: self.next_rev(), value })
    }

    pub fn next_rev(&self) -> u64 {
        self.expect.unwrap_or(0) + 1
    }
}
