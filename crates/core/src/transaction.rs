//! The interface between a rule and the store.
//!
//! Every rule is a function that takes a [`Transaction`], reads items and records, stages writes, emits events and returns its
//! reply. A *decision* is one run of a rule, with the rules that it calls. Its writes are committed together.
//!
//! A read returns the state from before the decision, unless its method says otherwise. A read of something that is not loaded
//! yet returns an [`Interrupt`], which the rule passes on with `?`. The host then loads what is missing and runs the decision again
//! from the start. The host also runs the decision again after a write conflict, so a rule must depend only on its arguments.
//!
//! Read records before items where possible. A record that is first read after an item makes the host read the item twice.

pub mod event;
pub mod in_memory;
mod items;
mod tasks;

use std::collections::BTreeMap;

use crate::UnixMs;
use crate::ledger::{LoadSpec, View, Write};
use crate::policy::Policy;
use crate::record::{self, CorruptRecord, Record, RecordKey, RecordName, RecordWrite, Versioned};
use crate::transaction::event::Event;

pub use items::Staged;

/// The result of a decision, or of a part of a decision.
pub type Decision<T> = Result<T, Interrupt>;

/// Why a decision cannot finish with the loaded state.
#[derive(Debug)]
pub enum Interrupt {
    NeedsItems(LoadSpec),
    /// Like `NeedsItems`, in a decision that may have used all the loads that a ledger allows. The host starts a new ledger call.
    NeedsExtraItems(LoadSpec),
    NeedsRecords(Vec<RecordName>),
    /// The decision needs all records of this kind.
    NeedsList(&'static str),
    Corrupt(CorruptRecord),
}

/// The state that the host has loaded for a decision so far.
#[derive(Clone, Debug, Default)]
pub struct Snapshot {
    pub items: View,
    /// `None` marks a record that does not exist.
    pub records: BTreeMap<RecordName, Option<Versioned<String>>>,
    /// All records of some kinds, by id.
    pub lists: BTreeMap<&'static str, BTreeMap<String, String>>,
}

/// The writes that must be committed together, and the events that follow from the commit.
#[derive(Debug, Default)]
pub struct Changes {
    pub items: Vec<Write>,
    pub records: Vec<RecordWrite>,
    pub events: Vec<Event>,
}

/// One run of a decision.
#[derive(Debug)]
pub struct Transaction<'a> {
    pub now: UnixMs,
    pub policy: &'a Policy,
    items: &'a View,
    snapshot: &'a Snapshot,
    changes: Changes,
}

impl<'a> Transaction<'a> {
    pub fn new(snapshot: &'a Snapshot, now: UnixMs, policy: &'a Policy) -> Self {
        Self { now, policy, items: &snapshot.items, snapshot, changes: Changes::default() }
    }

    /// Uses the items that a ledger has just loaded, instead of the snapshot's items.
    #[must_use]
    pub fn with_items(self, items: &'a View) -> Self {
        Self { items, ..self }
    }

    pub fn into_changes(self) -> Changes {
        self.changes
    }

    pub fn emit(&mut self, event: Event) {
        self.changes.events.push(event);
    }

    /// Loads several records concurrently, ahead of their use.
    pub fn prefetch(&self, names: impl IntoIterator<Item = RecordName>) -> Decision<()> {
        let missing: Vec<_> =
            names.into_iter().filter(|name| !self.snapshot.records.contains_key(name)).collect();
        if missing.is_empty() { Ok(()) } else { Err(Interrupt::NeedsRecords(missing)) }
    }

    /// A record as it was before this decision.
    pub fn get<T: Record>(&self, key: &RecordKey<T>) -> Decision<Option<T>> {
        self.stored(key)?
            .map(|stored| record::parse(&key.id, &stored.value))
            .transpose()
            .map_err(Interrupt::Corrupt)
    }

    /// A record as this decision has written it, or else as it was before.
    pub fn get_latest<T: Record>(&self, key: &RecordKey<T>) -> Decision<Option<T>> {
        match self.changes.records.iter().find(|write| write.kind == T::KIND && write.id == key.id) {
            Some(write) => {
                let parsed = write.json.as_ref().map(|json| record::parse(&key.id, json));
                parsed.transpose().map_err(Interrupt::Corrupt)
            }
            None => self.get(key),
        }
    }

    /// All records of a kind, by id. A concurrent change of the list does not fail the commit.
    pub fn list<T: Record>(&self) -> Decision<BTreeMap<String, T>> {
        let mut records = BTreeMap::new();
        for (id, json) in self.snapshot.lists.get(T::KIND).ok_or(Interrupt::NeedsList(T::KIND))? {
            records.insert(id.clone(), record::parse(id, json).map_err(Interrupt::Corrupt)?);
        }
        Ok(records)
    }

    /// Writes a record, in place of this decision's earlier write. The commit fails if the record has changed since it was loaded.
    pub fn put<T: Record>(&mut self, key: &RecordKey<T>, value: &T) -> Decision<()> {
        let revision = self.stored(key)?.map(|stored| stored.rev);
        self.changes.records.retain(|write| write.kind != T::KIND || write.id != key.id);
        self.changes.records.push(RecordWrite::new(&key.id, revision, Some(value)));
        Ok(())
    }

    /// Writes a record unless the stored value is equal. A missing record counts as the default value.
    pub fn put_if_changed<T: Record + Default + PartialEq>(
        &mut self,
        key: &RecordKey<T>,
        value: &T,
    ) -> Decision<()> {
        if self.get(key)?.unwrap_or_default() == *value { Ok(()) } else { self.put(key, value) }
    }

    /// Writes a record whose id is new, which saves a read.
    pub fn create<T: Record>(&mut self, key: &RecordKey<T>, value: &T) {
        self.changes.records.push(RecordWrite::new(&key.id, None, Some(value)));
    }

    /// Deletes a record if it exists.
    pub fn delete<T: Record>(&mut self, key: &RecordKey<T>) -> Decision<()> {
        if let Some(stored) = self.stored(key)? {
            self.changes.records.push(RecordWrite::new::<T>(&key.id, Some(stored.rev), None));
        }
        Ok(())
    }

    fn stored<T: Record>(&self, key: &RecordKey<T>) -> Decision<Option<&'a Versioned<String>>> {
        let name = key.name();
        match self.snapshot.records.get(&name) {
            Some(stored) => Ok(stored.as_ref()),
            None => Err(Interrupt::NeedsRecords(vec![name])),
        }
    }
}
