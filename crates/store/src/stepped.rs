//! The embedded store without threads: a simulation says when its writer runs, with how many jobs, and where it crashes.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use sn17_app::ports::PortResult;
use tokio::sync::mpsc;

use crate::embedded::JOBS_MAX;
use crate::migrate::steps::STEPS;
use crate::recovery::recover;
use crate::rows::memory::MemoryRows;
use crate::rows::{Change, Rows, RowsError, Snapshot};
use crate::writer::{self, Batch, Job, Progress, Shared};
use crate::{Clock, Embedded, OpenError, Options, opening, verify};

/// What outlasts a crash of the store.
#[derive(Debug)]
pub struct Disk {
    folder: Option<PathBuf>,
    memory: MemoryRows,
}

impl Disk {
    /// Rows in a folder, or without one in memory.
    pub fn new(folder: Option<PathBuf>) -> Self {
        Self { folder, memory: MemoryRows::default() }
    }

    /// Opens the store. All handles of an earlier one must be gone, and its writer.
    pub fn open(&self, clock: Clock, options: Options) -> Result<(Embedded, Writer), OpenError> {
        let rows: Box<dyn Rows> = match &self.folder {
            Some(folder) => Box::new(opening::open(folder, options.cache_bytes, STEPS)?),
            None => Box::new(self.memory.clone()),
        };
        let crash = Arc::default();
        let rows = Box::new(CrashingRows { rows, crash: Arc::clone(&crash) });
        let (shared, progress) = recover(rows, clock, options).map_err(OpenError::Content)?;
        let (sender, jobs) = mpsc::channel(JOBS_MAX);
        let store = Embedded::of(Arc::clone(&shared), sender, None);
        Ok((store, Writer { shared, progress, jobs, waiting: VecDeque::new(), crash }))
    }
}

/// Where a commit breaks off. Its callers get an error either way, and the store stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Crash {
    BeforeWrite,
    AfterWrite,
}

pub struct Writer {
    shared: Arc<Shared>,
    progress: Progress,
    jobs: mpsc::Receiver<Job>,
    waiting: VecDeque<Job>,
    crash: Arc<Mutex<Option<Crash>>>,
}

impl std::fmt::Debug for Writer {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Writer").finish_non_exhaustive()
    }
}

impl Writer {
    /// Waits until there is a job.
    pub async fn wait(&mut self) {
        if self.waiting.is_empty() {
            self.waiting.extend(self.jobs.recv().await);
        }
    }

    /// Makes one commit of at most `jobs_max` jobs. It cannot crash if they change nothing.
    pub fn step(&mut self, jobs_max: usize, crash: Option<Crash>) -> PortResult<()> {
        *self.crash.lock() = crash;
        let jobs = std::iter::from_fn(|| self.waiting.pop_front().or_else(|| self.jobs.try_recv().ok()));
        writer::step(&self.shared, &mut self.progress, jobs.take(jobs_max))
    }

    /// As [`Embedded::verify`].
    pub fn verify(&mut self) -> PortResult<()> {
        verify::verify(&Batch::new(&self.shared, &mut self.progress))
    }
}

struct CrashingRows {
    rows: Box<dyn Rows>,
    crash: Arc<Mutex<Option<Crash>>>,
}

impl Rows for CrashingRows {
    fn snapshot(&self) -> Box<dyn Snapshot + '_> {
        self.rows.snapshot()
    }

    fn get(&self, row: &[u8]) -> Result<Option<fjall::UserValue>, RowsError> {
        self.rows.get(row)
    }

    fn commit(&self, changes: Vec<Change>) -> Result<(), RowsError> {
        let crash = *self.crash.lock();
        if crash != Some(Crash::BeforeWrite) {
            self.rows.commit(changes)?;
        }
        crash.map_or(Ok(()), |_| Err(fjall::Error::Io(std::io::Error::other("a simulated crash")).into()))
    }

    fn purge(&self) -> Result<(), RowsError> {
        self.rows.purge()
    }
}
