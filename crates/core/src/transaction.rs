//! The interface between a decision and the store.
//!
//! A decision is a function that takes a [`Transaction`], reads items and records, stages writes and emits events. A read of
//! something that is not loaded yet returns an [`Interrupt`], which the decision passes on with `?`. The host then loads what is
//! missing and runs the decision again from the start. The host also runs the decision again after a write conflict, so a
//! decision must depend only on its arguments.
//!
//! Read records before items where possible. A record that is first read after an item makes the host read the item twice.

mod best_result;
mod endings;
pub mod event;
mod failures;
mod tasks;

use std::collections::BTreeMap;

use crate::UnixMs;
use crate::ledger::{Change, LoadSpec, Step, View, Write};
use crate::policy::Policy;
use crate::record::{self, CorruptRecord, Record, RecordKey, RecordName, RecordWrite, Versioned};
use crate::state::{Item, Key};
use crate::transaction::event::Event;

/// The result of a decision, or of a part of a decision.
pub type Decision<T> = Result<T, Interrupt>;

/// Why a decision cannot finish with the loaded state.
#[derive(Debug)]
pub enum Interrupt {
    NeedsItems(LoadSpec),
    /// Like `NeedsItems`, after a rule that may have used all the loads that a ledger allows. The host starts a new ledger call.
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

    /// A view that contains these items, as they were before this decision.
    pub fn load(&self, spec: LoadSpec) -> Decision<&'a View> {
        let has_keys = spec.keys.iter().all(|key| self.items.has_loaded(key));
        let has_pages = spec.open_tasks.is_empty() || !self.items.pages().is_empty();
        if has_keys && has_pages { Ok(self.items) } else { Err(Interrupt::NeedsItems(spec)) }
    }

    pub fn load_keys(&self, keys: impl IntoIterator<Item = Key>) -> Decision<&'a View> {
        self.load(LoadSpec::keys(keys))
    }

    /// Stages the writes of a rule of `sn17-core`, and returns the rule's reply.
    pub fn apply<R>(&mut self, step: Step<R>) -> Decision<R> {
        match step {
            Step::Load(spec) => Err(Interrupt::NeedsItems(spec)),
            Step::Reply(reply) => Ok(reply),
            Step::Commit { mut writes, reply } => {
                self.explain_failures(&mut writes)?;
                for mut write in writes {
                    self.pick_best_result(&mut write)?;
                    self.write(write);
                }
                Ok(reply)
            }
        }
    }

    /// Like [`Self::apply`], and returns whether the rule took effect.
    pub fn applies(&mut self, step: Step<()>) -> Decision<bool> {
        let takes_effect = is_commit(&step);
        self.apply(step)?;
        Ok(takes_effect)
    }

    pub fn write(&mut self, write: Write) {
        self.report_ending(&write);
        self.changes.items.push(write);
    }

    /// The new value of an item, if this decision has written the item.
    pub fn staged(&self, key: Key) -> Option<&Item> {
        written(&self.changes.items, key)
    }

    /// Whether this decision writes an item that did not exist.
    pub fn creates(&self, key: Key) -> bool {
        self.staged(key).is_some() && self.items.get(&key).is_none()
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

/// Whether a rule of `sn17-core` takes effect.
pub const fn is_commit<R>(step: &Step<R>) -> bool {
    matches!(step, Step::Commit { .. })
}

/// The new value of an item, if a rule's step writes the item.
pub(crate) fn written_by<R>(step: &Step<R>, key: Key) -> Option<&Item> {
    let Step::Commit { writes, .. } = step else { return None };
    written(writes, key)
}

fn written(writes: &[Write], key: Key) -> Option<&Item> {
    match &writes.iter().find(|write| write.key == key)?.change {
        Change::Put(item, _) => Some(item),
        Change::Delete => None,
    }
}

/// The argument for a rule of `sn17-core` that extends another step. The rule then returns only its own writes.
pub const fn empty_commit() -> Step<()> {
    Step::Commit { writes: Vec::new(), reply: () }
}
