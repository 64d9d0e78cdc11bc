//! The handle of the embedded ledger and queue.

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::sync::Arc;
use std::thread::JoinHandle;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::stream::BoxStream;
use sn17_app::ports::{Decide, Due, Ledger, Nonce, PortError, PortErrorKind, PortResult, QuotaWindow};
use sn17_app::records::{RecordPage, RecordRange, RecordWrite, Records, Versioned};
use sn17_core::index::{OpenPosition, OpenQueue, due_entry, judged_entry};
use sn17_core::ledger::{DecisionId, LoadSpec, Stored, View};
use sn17_core::state::{DuelNonce, Key, KeyHash};
use sn17_core::{TaskId, UnixMs};
use tokio::sync::{mpsc, oneshot};

use crate::clock::Clock;
use crate::codec::{API_KEYS, decode_item, item_key, owned_position, owned_row};
use crate::migrate::steps::STEPS;
use crate::open_error::OpenError;
use crate::options::Options;
use crate::purge::NextPurge;
use crate::recovery::recover;
use crate::rows::memory::MemoryRows;
use crate::rows::{Rows, try_scan};
use crate::sweep::SWEEP_MAX;
use crate::transact::{look, look_at};
use crate::windows::CountedUp;
use crate::writer::{Answer, Batch, Job, Shared};
use crate::{counters, opening, purge, records, sweep, transact, verify, writer};

/// Maximum number of jobs queued for the writer. When the queue is full, callers wait until there is room.
pub(crate) const JOBS_MAX: usize = 4096;
/// Number of due-calendar entries read from the index at a time.
const DUE_PAGE: usize = 256;

/// The ledger and the queue in one store, inside this process.
///
/// One writer thread makes every change. It commits all waiting changes with one `fdatasync` and answers their callers
/// only after that. The one exception is [`Ledger::bump`], which returns as soon as its count is queued for the
/// writer, ahead of anything that the caller commits later. Reads run on the caller's thread and do not wait for the
/// writer. After the first failed or hanging write the store has stopped (see [`Self::stopped`]), and every call
/// returns `Unavailable`.
///
/// Clones share the store. Dropping the last clone waits for the writer to end, unless the store has stopped; after
/// that the folder can be opened again.
#[derive(Clone)]
pub struct Embedded(Arc<Handle>);

struct Handle {
    /// `None` only during `drop`.
    jobs: Option<mpsc::Sender<Job>>,
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
    next_purge: NextPurge,
}

impl fmt::Debug for Embedded {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shared = self.shared();
        formatter.debug_struct("Embedded").field("stopped", &shared.watchdog.reason()).finish_non_exhaustive()
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        drop(self.jobs.take());
        // After a stop the writer may hang in a commit forever, so it is not joined. The process is about to end
        // anyway.
        if self.shared.watchdog.check().is_ok()
            && let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            tracing::error!("the writer has panicked");
        }
    }
}

impl Embedded {
    /// Creates a store in memory. Its contents are lost when the last clone is dropped.
    ///
    /// # Errors
    /// When the operating system cannot start a thread.
    pub fn memory(clock: Clock, options: Options) -> Result<Self, OpenError> {
        Self::start(Box::new(MemoryRows::default()), clock, options)
    }

    /// Opens the durable store in `folder`, or creates it. A store of an older format is upgraded first, and its old
    /// version is kept as a backup next to `folder`.
    ///
    /// # Errors
    /// When the folder cannot be opened or read, has a format that this program does not know, or another process has
    /// it open.
    pub fn open(folder: &Path, clock: Clock, options: Options) -> Result<Self, OpenError> {
        let rows = opening::open(folder, options.cache_bytes, STEPS)?;
        Self::start(Box::new(rows), clock, options)
    }

    fn start(rows: Box<dyn Rows>, clock: Clock, options: Options) -> Result<Self, OpenError> {
        let (shared, progress) = recover(rows, clock, options).map_err(OpenError::Content)?;
        let (sender, jobs) = mpsc::channel(JOBS_MAX);
        // The writer thread drops `alive` when it ends, which ends the watchdog.
        let (alive, watched) = std::sync::mpsc::channel();
        let watchdog = Arc::clone(&shared.watchdog);
        std::thread::Builder::new()
            .name("store-watchdog".into())
            .spawn(move || watchdog.look_after(&watched))
            .map_err(OpenError::Thread)?;
        let of_writer = Arc::clone(&shared);
        let thread = std::thread::Builder::new()
            .name("store-writer".into())
            .spawn(move || {
                writer::run(&of_writer, progress, jobs);
                drop(alive);
            })
            .map_err(OpenError::Thread)?;
        Ok(Self::of(shared, sender, Some(thread)))
    }

    /// The handle of a store whose writer takes these jobs.
    pub(crate) fn of(shared: Arc<Shared>, jobs: mpsc::Sender<Job>, thread: Option<JoinHandle<()>>) -> Self {
        Self(Arc::new(Handle { jobs: Some(jobs), shared, thread, next_purge: NextPurge::default() }))
    }

    /// Waits until a failed or hanging write stops the store, and returns the reason. The host should then exit: a
    /// restart reads what is really on disk.
    pub async fn stopped(&self) -> String {
        self.shared().watchdog.stopped().await;
        self.shared().watchdog.reason().unwrap_or_default().to_owned()
    }

    /// Deletes everything that has expired by `now`, a bounded number of rows per batch. Returns the number of expiry
    /// entries processed. Once a day it also begins to [purge](Self::purge) the store.
    ///
    /// # Errors
    /// `Unavailable` when the store has stopped.
    pub async fn sweep(&self, now: UnixMs) -> PortResult<usize> {
        if self.0.next_purge.is_due() {
            purge::begin(&self.0.shared);
        }
        self.shared().windows.sweep(now);
        let mut total = 0;
        loop {
            let swept = self.run(move |batch| sweep::sweep(batch, now)).await?;
            total += swept;
            if swept < SWEEP_MAX {
                return Ok(total);
            }
        }
    }

    /// Removes from the disk what was deleted or replaced before this call, such as clients' prompts. Until then it stays in
    /// the journal and in older files.
    ///
    /// # Errors
    /// `Unavailable` when the folder cannot be written.
    pub async fn purge(&self) -> PortResult<()> {
        let shared = Arc::clone(&self.0.shared);
        let purged = tokio::task::spawn_blocking(move || shared.rows.purge()).await;
        let stopped = |_| PortError::new(PortErrorKind::Unavailable, "the purge did not end");
        Ok(purged.map_err(stopped)??)
    }

    /// Checks that every index agrees with the items it is derived from. It reads the whole store into memory.
    ///
    /// # Errors
    /// `Corrupt` with the first difference.
    pub async fn verify(&self) -> PortResult<()> {
        self.run(|batch| verify::verify(batch)).await
    }

    pub(crate) fn shared(&self) -> &Arc<Shared> {
        &self.0.shared
    }

    /// Runs `job` on the writer thread, and returns its result once its changes are durable.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        job: impl FnOnce(&mut Batch<'_>) -> PortResult<T> + Send + 'static,
    ) -> PortResult<T> {
        let (sender, receiver) = oneshot::channel();
        let job: Job = Box::new(move |batch| -> Answer {
            let result = job(batch);
            // The send fails if the caller was dropped in the meantime, which is fine.
            Box::new(move |committed| drop(sender.send(committed.and(result))))
        });
        self.submit(job).await?;
        receiver.await.map_err(|_| self.gone())?
    }

    async fn submit(&self, job: Job) -> PortResult<()> {
        self.shared().watchdog.check()?;
        let jobs = self.0.jobs.as_ref().ok_or_else(unavailable)?;
        jobs.send(job).await.map_err(|_| self.gone())
    }

    fn gone(&self) -> PortError {
        self.shared().watchdog.check().err().unwrap_or_else(unavailable)
    }
}

fn unavailable() -> PortError {
    PortError::new(PortErrorKind::Unavailable, "the store is closed")
}

#[async_trait]
impl Records for Embedded {
    async fn read_record(&self, now: UnixMs, kind: &str, id: &str) -> PortResult<Option<Versioned<String>>> {
        self.shared().watchdog.check()?;
        records::read(&*self.shared().rows, now, kind, id)
    }

    async fn list_records(&self, now: UnixMs, kind: &str) -> PortResult<BTreeMap<String, String>> {
        self.shared().watchdog.check()?;
        records::list(&*self.shared().rows, now, kind)
    }

    async fn page_of_records(&self, now: UnixMs, range: &RecordRange) -> PortResult<RecordPage> {
        self.shared().watchdog.check()?;
        records::page(&*self.shared().rows, now, range)
    }

    async fn write_record(&self, now: UnixMs, write: RecordWrite) -> PortResult<bool> {
        self.run(move |batch| records::write(batch, now, &write)).await
    }
}

#[async_trait]
impl Ledger for Embedded {
    async fn transact(&self, id: DecisionId, now: UnixMs, load: LoadSpec, decide: Decide) -> PortResult<()> {
        self.run(move |batch| transact::transact(batch, id, now, load, decide)).await
    }

    fn dump(&self) -> Option<BoxStream<'static, PortResult<Bytes>>> {
        Some(self.dumped())
    }

    async fn read(&self, now: UnixMs, load: LoadSpec) -> PortResult<View> {
        self.shared().watchdog.check()?;
        look(self.shared(), now, &load)
    }

    async fn claim_nonce(&self, nonce: &Nonce, now: UnixMs, expires: UnixMs) -> PortResult<bool> {
        let nonce = nonce.clone();
        self.run(move |batch| counters::claim_nonce(batch, &nonce, now, expires)).await
    }

    async fn bump(&self, window: &QuotaWindow, _now: UnixMs, limit: u32) -> PortResult<bool> {
        let shared = self.shared();
        shared.watchdog.check()?;
        // Room for the job comes first: a count without one would be lost if this future were dropped in between.
        let jobs = self.0.jobs.as_ref().ok_or_else(unavailable)?;
        let room = jobs.reserve().await.map_err(|_| self.gone())?;
        match shared.windows.count_up(&*shared.rows, window, limit)? {
            CountedUp::Full => return Ok(false),
            CountedUp::Done => return Ok(true),
            CountedUp::NeedsJob => {}
        }
        let (window, windows) = (*window, Arc::clone(&shared.windows));
        // The writer runs jobs in order, so the count is durable before anything that the caller commits later.
        let keep: Job = Box::new(move |batch| {
            let kept = counters::keep(batch, &window, windows.take(&window));
            Box::new(move |committed| {
                if let Err(error) = committed.and(kept) {
                    tracing::warn!(%error, "a quota's count is not kept");
                }
            })
        });
        room.send(keep);
        Ok(true)
    }

    async fn counted(&self, window: &QuotaWindow, _: u32) -> PortResult<u32> {
        self.shared().watchdog.check()?;
        self.shared().windows.count(&*self.shared().rows, window)
    }

    async fn watch(&self, key: &Key, rev: u64, until: UnixMs) -> PortResult<Option<Stored>> {
        let shared = self.shared();
        let watcher = shared.waiting.watch(*key);
        let mut sleeper = shared.clock.sleeper();
        loop {
            let written = watcher.notify.notified();
            tokio::pin!(written);
            written.as_mut().enable();
            shared.watchdog.check()?;
            let now = shared.clock.now();
            let stored = look_at(&*shared.rows.snapshot(), now, key)?;
            if stored.as_ref().is_some_and(|stored| stored.rev > rev) {
                return Ok(stored);
            }
            if now >= until {
                return Ok(None);
            }
            tokio::select! {
                biased;
                () = written => {}
                () = sleeper.nap(now, until) => {}
                () = shared.watchdog.stopped() => {}
            }
        }
    }

    async fn due(&self, now: UnixMs, limit: usize) -> PortResult<Vec<Due>> {
        let shared = self.shared();
        shared.watchdog.check()?;
        let rows = shared.rows.snapshot();
        let mut due = Vec::new();
        let mut after = None;
        while due.len() < limit {
            let page = shared.indexes().due_page(after, now, DUE_PAGE);
            for &(at, key) in &page {
                // The index may be ahead of the committed rows, and keeps an expired item until the sweep deletes it.
                let stored = look_at(&*rows, now, &key)?;
                if due.len() < limit && stored.is_some_and(|stored| due_entry(&stored.item) == Some(at)) {
                    due.push(Due { at, key });
                }
            }
            after = page.last().copied();
            if page.len() < DUE_PAGE {
                break;
            }
        }
        Ok(due)
    }

    async fn open_tasks(&self) -> PortResult<u64> {
        self.shared().watchdog.check()?;
        Ok(self.shared().indexes().open_len().try_into().unwrap_or(u64::MAX))
    }

    async fn tasks_ahead(&self, queue: OpenQueue, position: OpenPosition) -> PortResult<Option<u64>> {
        self.shared().watchdog.check()?;
        Ok(Some(self.shared().indexes().ahead_of(queue, position).try_into().unwrap_or(u64::MAX)))
    }

    async fn tasks_of(
        &self,
        now: UnixMs,
        owner: &KeyHash,
        before: Option<OpenPosition>,
        limit: usize,
    ) -> PortResult<Vec<(OpenPosition, Stored)>> {
        let shared = self.shared();
        shared.watchdog.check()?;
        let rows = shared.rows.snapshot();
        let newest = OpenPosition { created: UnixMs(u64::MAX), task: TaskId(u128::MAX) };
        let oldest = OpenPosition { created: UnixMs(0), task: TaskId(0) };
        let mut from = owned_row(owner, before.unwrap_or(newest));
        if before.is_some() {
            // The next row after this one.
            from.push(0);
        }
        let mut to = owned_row(owner, oldest);
        to.push(0);
        let mut tasks = Vec::new();
        if limit == 0 {
            return Ok(tasks);
        }
        try_scan(&*rows, &from, &to, |row, _| {
            let position = owned_position(row)?;
            if let Some(stored) = look_at(&*rows, now, &Key::Task(position.task))? {
                tasks.push((position, stored));
            }
            Ok(tasks.len() < limit)
        })?;
        Ok(tasks)
    }

    async fn api_keys(&self) -> PortResult<Vec<(KeyHash, Stored)>> {
        let shared = self.shared();
        shared.watchdog.check()?;
        let now = shared.clock.now();
        let mut keys = Vec::new();
        let (from, to) = API_KEYS;
        try_scan(&*shared.rows.snapshot(), &from, &to, |row, value| {
            let stored = decode_item(value)?;
            if let Key::ApiKey(hash) = item_key(row)?
                && !stored.is_expired(now)
            {
                keys.push((hash, stored));
            }
            Ok(true)
        })?;
        Ok(keys)
    }

    async fn duels(
        &self,
        now: UnixMs,
        since: DuelNonce,
        before: Option<DuelNonce>,
        limit: usize,
    ) -> PortResult<Vec<(DuelNonce, Stored)>> {
        let shared = self.shared();
        shared.watchdog.check()?;
        let rows = shared.rows.snapshot();
        let (mut duels, mut before) = (Vec::new(), before);
        while duels.len() < limit {
            let wanted = limit - duels.len();
            let page = shared.indexes().judged_page(since, before, wanted);
            for &nonce in &page {
                let key = Key::Duel(nonce);
                // The index may be ahead of the committed rows, and keeps an expired duel until the sweep deletes it.
                let stored = look_at(&*rows, now, &key)?;
                let judged = stored.filter(|stored| judged_entry(&key, &stored.item).is_some());
                duels.extend(judged.map(|stored| (nonce, stored)));
            }
            before = page.last().copied();
            if page.len() < wanted {
                break;
            }
        }
        Ok(duels)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use sn17_core::Hotkey;
    use sn17_core::state::Item;

    use super::*;
    use crate::conformance::samples::{commit, create, session};
    use crate::rows::{Change, RowsError, Snapshot};

    const KEY: Key = Key::Session(Hotkey([1; 32]));
    const NOW: UnixMs = UnixMs(1);

    /// Rows whose commits fail while `fails` is set.
    #[derive(Default)]
    struct FailingRows {
        rows: MemoryRows,
        fails: Arc<AtomicBool>,
    }

    impl Rows for FailingRows {
        fn snapshot(&self) -> Box<dyn Snapshot + '_> {
            self.rows.snapshot()
        }

        fn get(&self, row: &[u8]) -> Result<Option<fjall::UserValue>, RowsError> {
            self.rows.get(row)
        }

        fn commit(&self, changes: Vec<Change>) -> Result<(), RowsError> {
            if self.fails.load(Ordering::SeqCst) {
                return Err(RowsError::from(fjall::Error::Io(std::io::Error::other("the disk is full"))));
            }
            self.rows.commit(changes)
        }

        fn purge(&self) -> Result<(), RowsError> {
            self.rows.purge()
        }
    }

    #[tokio::test]
    async fn after_a_failed_write_everything_is_unavailable_for_good() {
        let rows = FailingRows::default();
        let fails = Arc::clone(&rows.fails);
        let store = Embedded::start(Box::new(rows), Clock::new(|| NOW), Options::default()).unwrap();
        create(&store, NOW, KEY, Item::Session(session(0))).await;
        let old = store.read(NOW, LoadSpec::keys([KEY])).await.unwrap().get(&KEY).cloned().unwrap();
        let update = vec![sn17_core::ledger::Write::replace(KEY, &old, Item::Session(session(1)))];

        fails.store(true, Ordering::SeqCst);
        let until = NOW.plus_secs(60);
        let (watched, committed) =
            tokio::join!(store.watch(&KEY, 1, until), commit(&store, NOW, update.clone()));
        assert_eq!(committed.unwrap_err().kind, PortErrorKind::Unavailable);
        assert_eq!(watched.unwrap_err().kind, PortErrorKind::Unavailable);
        assert!(store.stopped().await.contains("the disk is full"));

        fails.store(false, Ordering::SeqCst);
        let later = commit(&store, NOW, update).await;
        assert_eq!(later.unwrap_err().kind, PortErrorKind::Unavailable);
        let read = store.read(NOW, LoadSpec::keys([KEY])).await;
        assert_eq!(read.unwrap_err().kind, PortErrorKind::Unavailable);
        assert_eq!(store.open_tasks().await.unwrap_err().kind, PortErrorKind::Unavailable);
        assert_eq!(store.sweep(NOW).await.unwrap_err().kind, PortErrorKind::Unavailable);
    }
}
