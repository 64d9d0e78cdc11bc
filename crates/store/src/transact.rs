//! Runs a decision in a batch, and reads rows outside of decisions.

use std::borrow::Cow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use fjall::UserValue;
use sn17_app::ports::{Decide, PortError, PortErrorKind, PortResult};
use sn17_app::records::{RecordWrite, check_joined, conflict};
use sn17_core::UnixMs;
use sn17_core::index::owned_entry;
use sn17_core::ledger::{
    Change, DecisionId, Effect, Expect, LOADS_MAX, LoadSpec, OpenPage, Step, Stored, View, Write,
    check_writes,
};
use sn17_core::state::Key;

use crate::codec::{Table, corrupt, decode_item, encode, encode_item, expiry_row, item_row, owned_row};
use crate::index_entries::IndexEntries;
use crate::messages;
use crate::records::RecordChange;
use crate::rows::{RowsError, Snapshot};
use crate::writer::{Batch, Shared};

/// Runs a decision and stages its writes in the batch.
pub(crate) fn transact(
    batch: &mut Batch<'_>,
    id: DecisionId,
    now: UnixMs,
    first: LoadSpec,
    mut decide: Decide,
) -> PortResult<()> {
    let mut view = View::default();
    let mut spec = first;
    for _ in 0..LOADS_MAX {
        load(batch.shared, &|key| batch.stored(key), now, &spec, &mut view)?;
        let step = catch_unwind(AssertUnwindSafe(|| decide(&view)));
        match step.map_err(|_| corrupt("the decision panicked"))? {
            Step::Load(more) => spec = more,
            Step::Commit { writes, reply: records } => {
                return commit(batch, id, now, &view, writes, &records);
            }
            Step::Reply(_) => return Ok(()),
        }
    }
    Err(corrupt(format!("a decision asked for more than {LOADS_MAX} loads")))
}

/// Loads what `spec` asks for from what is committed.
pub(crate) fn look(shared: &Shared, now: UnixMs, spec: &LoadSpec) -> PortResult<View> {
    let mut view = View::default();
    if let ([key], []) = (&spec.keys[..], &spec.open_tasks[..]) {
        let stored = match shared.recent.get(key) {
            Some(recent) => Some(recent),
            None => read_item(shared.rows.get(&item_row(Table::Items, key)))?.map(Arc::new),
        };
        view.share(*key, stored.filter(|stored| !stored.is_expired(now)));
        return Ok(view);
    }
    let rows = shared.rows.snapshot();
    // Items that are asked for by their keys must be of one moment; the tasks on a page do not depend on each other.
    let recent = spec.keys.is_empty().then_some(&shared.recent);
    let find = |key: &Key| match recent.and_then(|recent| recent.get(key)) {
        Some(recent) => Ok(Some(recent)),
        None => Ok(read_item(rows.get(&item_row(Table::Items, key)))?.map(Arc::new)),
    };
    load(shared, &find, now, spec, &mut view)?;
    Ok(view)
}

/// One item of the committed rows, unless it has expired.
pub(crate) fn look_at(rows: &dyn Snapshot, now: UnixMs, key: &Key) -> PortResult<Option<Stored>> {
    let stored = read_item(rows.get(&item_row(Table::Items, key)))?;
    Ok(stored.filter(|stored| !stored.is_expired(now)))
}

/// Finds an item, expired or not.
type Find<'a> = &'a dyn Fn(&Key) -> PortResult<Option<Arc<Stored>>>;

fn load(shared: &Shared, find: Find<'_>, now: UnixMs, spec: &LoadSpec, view: &mut View) -> PortResult<()> {
    for key in &spec.keys {
        if !view.has_loaded(key) {
            view.share(*key, find(key)?.filter(|stored| !stored.is_expired(now)));
        }
    }
    for page in &spec.open_tasks {
        load_page(shared, find, now, page, view)?;
    }
    Ok(())
}

/// Loads a page of open tasks. The index may be ahead of the items that `find` finds. So an entry is skipped if,
/// according to its item, a task has expired or is not in this queue.
fn load_page(
    shared: &Shared,
    find: Find<'_>,
    now: UnixMs,
    page: &OpenPage,
    view: &mut View,
) -> PortResult<()> {
    let mut positions = Vec::new();
    let mut after = page.after;
    while positions.len() < page.limit {
        let wanted = page.limit - positions.len();
        let found = shared.indexes().open_page(page.queue, after, wanted);
        for &position in &found {
            let key = Key::Task(position.task);
            if !view.has_loaded(&key) {
                view.share(key, find(&key)?.filter(|stored| !stored.is_expired(now)));
            }
            let open = view.get(&key).and_then(|task| IndexEntries::of(&key, &task.item).open);
            if open == Some((page.queue, position)) {
                positions.push(position);
            }
        }
        after = found.last().copied();
        if found.len() < wanted {
            break;
        }
    }
    view.insert_page(*page, positions);
    Ok(())
}

fn read_item(row: Result<Option<UserValue>, RowsError>) -> PortResult<Option<Stored>> {
    row?.map(|value| decode_item(&value)).transpose()
}

/// Checks every condition, then stages every write. If a condition fails, nothing is staged. `view` is what the decision has
/// seen: nothing has changed since, because the writer runs one job after the other.
fn commit(
    batch: &mut Batch<'_>,
    id: DecisionId,
    now: UnixMs,
    view: &View,
    writes: Vec<Write>,
    records: &[RecordWrite],
) -> PortResult<()> {
    check_joined(records)?;
    check_writes(&writes).map_err(|malformed| corrupt(malformed.to_string()))?;
    let old = |write: &Write| match view.get(&write.key) {
        Some(live) => Ok(Some(Cow::Borrowed(live))),
        // The view has no expired items, but their index entries must be replaced.
        None => Ok(batch.stored(&write.key)?.map(|stored| Cow::Owned(Stored::clone(&stored)))),
    };
    let olds: Vec<_> = writes.iter().map(old).collect::<PortResult<_>>()?;
    if olds.iter().flatten().any(|old| old.decision == id) {
        // This decision was already committed, but its answer was lost.
        return Ok(());
    }
    for (write, old) in writes.iter().zip(&olds) {
        let live = old.as_ref().filter(|old| !old.is_expired(now));
        let holds = match write.expect {
            Expect::Absent => live.is_none(),
            Expect::Rev(rev) => live.is_some_and(|live| live.rev == rev),
        };
        if !holds {
            let message = format!("{:?} is not as the decision saw it", write.key);
            return Err(PortError::new(PortErrorKind::Conflict, message));
        }
    }
    let mut record_changes = Vec::with_capacity(records.len());
    for record in records {
        record_changes.push(RecordChange::new(batch, now, record)?.ok_or_else(|| conflict(record))?);
    }
    let mut staged = Vec::with_capacity(writes.len());
    for (write, old) in writes.into_iter().zip(olds) {
        let live_rev = old.as_ref().filter(|old| !old.is_expired(now)).map_or(0, |live| live.rev);
        let new = match write.change {
            Change::Put(item, expires) => Some(Stored { rev: live_rev + 1, decision: id, expires, item }),
            Change::Delete => None,
        };
        let change = ItemChange::new(write.key, old.as_deref(), new)?;
        stage_effects(batch, now, &write.effects, change.new.as_deref())?;
        staged.push(change);
    }
    for change in staged {
        change.stage(batch);
    }
    for change in record_changes {
        change.stage(batch);
    }
    Ok(())
}

fn stage_effects(
    batch: &mut Batch<'_>,
    now: UnixMs,
    effects: &[Effect],
    written: Option<&Stored>,
) -> PortResult<()> {
    let cause = written.map(|stored| &stored.item);
    for effect in effects {
        messages::send_caused_by(batch, *effect, cause, effect.not_before().unwrap_or(now))?;
    }
    Ok(())
}

/// An item's change together with its derived rows and index entries, encoded and ready to be staged.
pub(crate) struct ItemChange {
    key: Key,
    rows: Vec<(Vec<u8>, Option<Vec<u8>>)>,
    old_places: IndexEntries,
    new_places: IndexEntries,
    new: Option<Arc<Stored>>,
}

impl ItemChange {
    /// Works out the rows that change when an item goes from `old`, expired or not, to `new`.
    pub(crate) fn new(key: Key, old: Option<&Stored>, new: Option<Stored>) -> PortResult<Self> {
        let row = item_row(Table::Items, &key);
        let mut rows = Vec::with_capacity(4);
        let old_expires = old.and_then(|old| old.expires);
        let new_expires = new.as_ref().and_then(|new| new.expires);
        if old_expires != new_expires {
            rows.extend(old_expires.map(|at| (expiry_row(at, &row), None)));
            rows.extend(new_expires.map(|at| (expiry_row(at, &row), Some(Vec::new()))));
        }
        let places = |stored: &Stored| IndexEntries::of(&key, &stored.item);
        let old_places = old.map(places).unwrap_or_default();
        let new_places = new.as_ref().map(places).unwrap_or_default();
        if old_places != new_places {
            let value = if new_places.is_some() { Some(encode(&new_places)?) } else { None };
            rows.push((item_row(Table::IndexEntries, &key), value));
        }
        let owned = |stored: &Stored| owned_entry(&key, &stored.item);
        let (old_owned, new_owned) = (old.and_then(owned), new.as_ref().and_then(owned));
        if old_owned != new_owned {
            rows.extend(old_owned.map(|(owner, position)| (owned_row(&owner, position), None)));
            rows.extend(new_owned.map(|(owner, position)| (owned_row(&owner, position), Some(Vec::new()))));
        }
        rows.push((row, new.as_ref().map(encode_item).transpose()?));
        Ok(Self { key, rows, old_places, new_places, new: new.map(Arc::new) })
    }

    /// Puts the change into the batch.
    pub(crate) fn stage(self, batch: &mut Batch<'_>) {
        for (row, value) in self.rows {
            match value {
                Some(value) => batch.put(row, value),
                None => batch.remove(row),
            }
        }
        if self.old_places != self.new_places {
            batch.indexes_mut().replace(&self.key, &self.old_places, &self.new_places);
        }
        batch.written(self.key, self.new);
    }
}
