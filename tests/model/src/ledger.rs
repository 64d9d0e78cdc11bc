//! Maps in memory that keep the contract of decisions and nothing else.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{BuildHasherDefault, DefaultHasher};
use std::ops::Bound;
use std::sync::Arc;

use sn17_core::UnixMs;
use sn17_core::index::{OpenPosition, OpenQueue, due_entry, open_entry};
use sn17_core::ledger::{Change, DecisionId, Expect, LoadSpec, OpenPage, Stored, View, Write};
use sn17_core::record::{RecordName, RecordWrite, Versioned};
use sn17_core::state::{Item, Key, Task};
use sn17_core::transaction::in_memory::State;

/// Every item and record, and the indexes that follow from them.
#[derive(Debug, Default)]
pub struct MapLedger {
    /// Comparing keys in a tree took a sixth of a season's time. Whatever lists the items sorts them.
    items: HashMap<Key, Arc<Stored>, BuildHasherDefault<DefaultHasher>>,
    open: BTreeMap<OpenQueue, BTreeSet<OpenPosition>>,
    due: BTreeSet<(UnixMs, Key)>,
    /// The last write of each record.
    records: BTreeMap<RecordName, RecordWrite>,
}

/// What became of the writes of a decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Committed {
    /// All of them took effect.
    Now,
    /// They had taken effect before, under the same decision.
    Before,
    /// None did: the state is no longer as the decision saw it.
    Conflict,
}

impl MapLedger {
    /// Commits all `writes` if every condition holds, else none.
    pub fn commit(&mut self, id: DecisionId, now: UnixMs, writes: &[Write]) -> Committed {
        let mut has_conflict = false;
        for write in writes {
            let old = self.items.get(&write.key);
            if old.is_some_and(|old| old.decision == id) {
                return Committed::Before;
            }
            let live = old.filter(|old| !old.is_expired(now));
            has_conflict |= write.expect != live.map_or(Expect::Absent, |live| Expect::Rev(live.rev));
        }
        if has_conflict {
            return Committed::Conflict;
        }
        for write in writes {
            let rev = match write.expect {
                Expect::Absent => 1,
                Expect::Rev(rev) => rev + 1,
            };
            let new = match &write.change {
                Change::Put(item, expires) => {
                    Some(Stored { rev, decision: id, expires: *expires, item: item.clone() })
                }
                Change::Delete => None,
            };
            self.replace(write.key, new);
        }
        Committed::Now
    }

    /// Whether the records are still as a decision has read them.
    pub fn are_current(&self, now: UnixMs, records: &[RecordWrite]) -> bool {
        records
            .iter()
            .all(|write| self.read_record(now, &write.name()).map(|stored| stored.rev) == write.expect)
    }

    /// Writes records that [are current](Self::are_current).
    pub fn write_records(&mut self, records: &[RecordWrite]) {
        self.records.extend(records.iter().map(|write| (write.name(), write.clone())));
    }

    /// The first `max` items whose time has come, longest overdue first.
    pub fn due(&self, now: UnixMs, max: usize) -> Vec<Key> {
        let due = self.due.iter().take_while(|(at, _)| *at <= now).map(|(_, key)| *key);
        due.filter(|key| self.live(now, key).is_some()).take(max).collect()
    }

    /// Removes what has expired, as a store does some time later; answers which items that were.
    pub fn purge(&mut self, now: UnixMs) -> Vec<Key> {
        let expired = self.items.iter().filter(|(_, stored)| stored.is_expired(now));
        let mut keys: Vec<Key> = expired.map(|(key, _)| *key).collect();
        keys.sort_unstable();
        for key in &keys {
            self.replace(*key, None);
        }
        keys
    }

    /// Every item in the order of the keys, those not yet purged included.
    pub fn items(&self) -> impl Iterator<Item = (&Key, &Stored)> {
        let mut items: Vec<_> = self.items.iter().map(|(key, stored)| (key, &**stored)).collect();
        items.sort_unstable_by_key(|(key, _)| *key);
        items.into_iter()
    }

    /// The tasks that are in any queue of open tasks.
    pub(crate) fn open_tasks(&self, now: UnixMs) -> impl Iterator<Item = &Task> {
        self.open.values().flatten().filter_map(move |position| {
            let Item::Task(task) = &self.live(now, &Key::Task(position.task))?.item else { return None };
            Some(task)
        })
    }

    /// The item of `key`, unless it has expired.
    pub fn live(&self, now: UnixMs, key: &Key) -> Option<&Stored> {
        self.shared(now, key).map(Arc::as_ref)
    }

    fn shared(&self, now: UnixMs, key: &Key) -> Option<&Arc<Stored>> {
        self.items.get(key).filter(|stored| !stored.is_expired(now))
    }

    fn page(&self, page: &OpenPage) -> Vec<OpenPosition> {
        let from = page.after.map_or(Bound::Unbounded, Bound::Excluded);
        let queue = self.open.get(&page.queue).into_iter();
        queue.flat_map(|queue| queue.range((from, Bound::Unbounded))).take(page.limit).copied().collect()
    }

    fn replace(&mut self, key: Key, new: Option<Stored>) {
        let places = |stored: &Stored| {
            let Key::Task(task) = key else { return None };
            open_entry(task, &stored.item)
        };
        let new_open = new.as_ref().and_then(places);
        let new_due = new.as_ref().and_then(|stored| due_entry(&stored.item));
        let old = match new {
            Some(stored) => self.items.insert(key, Arc::new(stored)),
            None => self.items.remove(&key),
        };
        if let Some((queue, position)) = old.as_deref().and_then(places) {
            self.open.entry(queue).or_default().remove(&position);
        }
        if let Some(at) = old.as_deref().and_then(|stored| due_entry(&stored.item)) {
            self.due.remove(&(at, key));
        }
        if let Some((queue, position)) = new_open {
            self.open.entry(queue).or_default().insert(position);
        }
        self.due.extend(new_due.map(|at| (at, key)));
    }
}

impl State for MapLedger {
    fn load(&self, now: UnixMs, spec: &LoadSpec, view: &mut View) {
        for key in &spec.keys {
            view.share(*key, self.shared(now, key).cloned());
        }
        for page in &spec.open_tasks {
            let positions = self.page(page);
            for position in &positions {
                let key = Key::Task(position.task);
                view.share(key, self.shared(now, &key).cloned());
            }
            view.insert_page(*page, positions);
        }
    }

    fn read_record(&self, now: UnixMs, name: &RecordName) -> Option<Versioned<String>> {
        self.records.get(name)?.stored(now)
    }
}
