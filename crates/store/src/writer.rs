//! The writer: the one thread that makes all changes.
//!
//! It takes the jobs that are waiting (without a timer), and runs each one on the state that the jobs before it left.
//! Then it commits once, and only afterwards answers the callers. After the first failed commit it stops for good,
//! because it no longer knows what is on disk.

use std::collections::BTreeMap;
use std::sync::Arc;

use fjall::UserValue;
use parking_lot::{RwLock, RwLockReadGuard, RwLockWriteGuard};
use sn17_app::ports::PortResult;
use sn17_core::ledger::{QueueName, Stored};
use sn17_core::state::Key;
use tokio::sync::mpsc;

use crate::clock::Clock;
use crate::codec::{Table, decode_item, encode, item_row};
use crate::indexes::Indexes;
use crate::options::Options;
use crate::recent::Recent;
use crate::rows::{Change, Rows, RowsError, Snapshot};
use crate::waiting::Waiting;
use crate::watchdog::Watchdog;
use crate::windows::Windows;

/// Maximum number of jobs in one commit.
const BATCH_MAX: usize = 256;

/// The key of the only row in [`Table::Counter`], which holds the next message number.
pub(crate) const NEXT_NUMBER_ROW: [u8; 1] = [Table::Counter as u8];

/// State shared by the writer thread and its callers.
pub(crate) struct Shared {
    pub(crate) rows: Box<dyn Rows>,
    pub(crate) clock: Clock,
    pub(crate) options: Options,
    pub(crate) watchdog: Arc<Watchdog>,
    pub(crate) waiting: Waiting,
    pub(crate) windows: Arc<Windows>,
    pub(crate) recent: Recent,
    indexes: RwLock<Indexes>,
}

impl Shared {
    pub(crate) fn new(rows: Box<dyn Rows>, clock: Clock, options: Options, indexes: Indexes) -> Self {
        Self {
            rows,
            clock,
            options,
            watchdog: Arc::new(Watchdog::new()),
            waiting: Waiting::default(),
            windows: Arc::default(),
            recent: Recent::default(),
            indexes: RwLock::new(indexes),
        }
    }

    pub(crate) fn indexes(&self) -> RwLockReadGuard<'_, Indexes> {
        self.indexes.read()
    }

    fn indexes_mut(&self) -> RwLockWriteGuard<'_, Indexes> {
        self.indexes.write()
    }
}

/// A caller's request. It runs in a batch and returns the closure that answers the caller.
pub(crate) type Job = Box<dyn FnOnce(&mut Batch<'_>) -> Answer + Send>;

/// Answers a caller. The argument is the outcome of the commit.
pub(crate) type Answer = Box<dyn FnOnce(PortResult<()>) + Send>;

/// State that only the writer uses, kept from one batch to the next.
#[derive(Debug)]
pub(crate) struct Progress {
    /// The number of the next message.
    pub(crate) next_number: u64,
    /// The row key at which the next sweep begins. There is no expiry row before it.
    pub(crate) sweep_from: Vec<u8>,
}

/// Runs jobs until every sender is gone or a commit fails; the body of the writer's thread.
pub(crate) fn run(shared: &Shared, mut progress: Progress, mut jobs: mpsc::Receiver<Job>) {
    let stop_on_panic = StopOnPanic(&shared.watchdog);
    while let Some(first) = jobs.blocking_recv() {
        let waiting = std::iter::once(first).chain(std::iter::from_fn(|| jobs.try_recv().ok()));
        if step(shared, &mut progress, waiting.take(BATCH_MAX)).is_err() {
            break;
        }
    }
    drop(stop_on_panic);
}

/// Runs jobs, commits their changes together, and then answers their callers.
pub(crate) fn step(
    shared: &Shared,
    progress: &mut Progress,
    jobs: impl Iterator<Item = Job>,
) -> PortResult<()> {
    shared.watchdog.check()?;
    let mut batch = Batch::new(shared, progress);
    let answers: Vec<Answer> = jobs.map(|job| job(&mut batch)).collect();
    let outcome = batch.commit();
    for answer in answers {
        answer(outcome.clone());
    }
    outcome
}

/// Stops the store if the writer thread panics. Only a bug in the store itself can cause that: panics of decisions are
/// caught.
struct StopOnPanic<'a>(&'a Watchdog);

impl Drop for StopOnPanic<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.stop("the writer has panicked");
        }
    }
}

/// The changes of several jobs, collected for one commit.
pub(crate) struct Batch<'a> {
    pub(crate) shared: &'a Shared,
    pub(crate) progress: &'a mut Progress,
    base: Box<dyn Snapshot + 'a>,
    changes: BTreeMap<Vec<u8>, Option<UserValue>>,
    /// The items that it changes, as they will be.
    written: BTreeMap<Key, Option<Arc<Stored>>>,
    arrived: Vec<QueueName>,
    numbers_used: bool,
}

impl<'a> Batch<'a> {
    pub(crate) fn new(shared: &'a Shared, progress: &'a mut Progress) -> Self {
        Self {
            shared,
            progress,
            base: shared.rows.snapshot(),
            changes: BTreeMap::new(),
            written: BTreeMap::new(),
            arrived: Vec::new(),
            numbers_used: false,
        }
    }

    /// A row's value, including the changes of this batch so far.
    pub(crate) fn get(&self, row: &[u8]) -> Result<Option<UserValue>, RowsError> {
        match self.changes.get(row) {
            Some(change) => Ok(change.clone()),
            None => self.base.get(row),
        }
    }

    /// The rows as committed before this batch, for scans. Look up each row found again with [`Self::get`], since this
    /// batch may have changed it.
    pub(crate) fn base(&self) -> &dyn Snapshot {
        &*self.base
    }

    /// The changes so far, by row.
    pub(crate) const fn changes(&self) -> &BTreeMap<Vec<u8>, Option<UserValue>> {
        &self.changes
    }

    /// An item, expired or not.
    pub(crate) fn stored(&self, key: &Key) -> PortResult<Option<Arc<Stored>>> {
        if let Some(written) = self.written.get(key) {
            return Ok(written.clone());
        }
        if let Some(recent) = self.shared.recent.get(key) {
            return Ok(Some(recent));
        }
        let value = self.base.get(&item_row(Table::Items, key))?;
        value.map(|value| decode_item(&value).map(Arc::new)).transpose()
    }

    pub(crate) fn put(&mut self, row: Vec<u8>, value: Vec<u8>) {
        if Table::Expiry.has(&row) && row < self.progress.sweep_from {
            self.progress.sweep_from.clone_from(&row);
        }
        self.changes.insert(row, Some(value.into()));
    }

    pub(crate) fn remove(&mut self, row: Vec<u8>) {
        self.changes.insert(row, None);
    }

    /// The indexes, to be changed together with the rows they are derived from.
    pub(crate) fn indexes_mut(&mut self) -> RwLockWriteGuard<'a, Indexes> {
        self.shared.indexes_mut()
    }

    /// A new message number, never used before.
    pub(crate) const fn next_number(&mut self) -> u64 {
        let number = self.progress.next_number;
        self.progress.next_number += 1;
        self.numbers_used = true;
        number
    }

    /// Records an item's new state, none if it is deleted. Its watchers are woken after the commit.
    pub(crate) fn written(&mut self, key: Key, stored: Option<Arc<Stored>>) {
        self.written.insert(key, stored);
    }

    /// Records a queue whose consumers must be woken after the commit.
    pub(crate) fn arrived(&mut self, queue: QueueName) {
        if !self.arrived.contains(&queue) {
            self.arrived.push(queue);
        }
    }

    /// Commits, then wakes the watchers and consumers. A failed commit stops the store.
    fn commit(mut self) -> PortResult<()> {
        if self.numbers_used {
            let next_number = encode(&self.progress.next_number)?;
            self.put(NEXT_NUMBER_ROW.to_vec(), next_number);
        }
        let Self { shared, base, changes, written, arrived, .. } = self;
        drop(base);
        if changes.is_empty() {
            return Ok(());
        }
        let changes: Vec<Change> = changes.into_iter().collect();
        if let Err(error) = shared.watchdog.watched(|| shared.rows.commit(changes)) {
            shared.watchdog.stop(error.to_string());
            return Err(error.into());
        }
        let keys: Vec<Key> = written.keys().copied().collect();
        shared.recent.replace(written);
        shared.waiting.wake(&keys);
        for queue in arrived {
            shared.waiting.arrivals(queue).notify_waiters();
        }
        Ok(())
    }
}
