//! Rows in a folder, kept by fjall.
//!
//! One keyspace holds every table: a second one that is written less often would keep sealed journals alive
//! (fjall issue 288). Commits are durable by `fdatasync` of the journal.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode, Readable, UserValue};
use parking_lot::Mutex;

use crate::codec::{FORMAT, Table};
use crate::disk::free_bytes;

use super::commits::{self, Commits, Lost};
use super::damage::{self, Damage};
use super::{Change, Rows, RowsError, Snapshot, Visit, system_error};

/// Threads that flush and compact: one is always free for flushing, so that writers do not wait for a compaction.
const WORKER_THREADS: usize = 2;

/// At a flush fjall begins a new journal if the old one has more bytes than this, and only then deletes the old one.
const JOURNAL_BYTES: usize = 64_000_000;
/// Size of one piece of what fills a journal.
const FILLER_BYTES: usize = 1 << 20;
/// The row that fills journals. It exists only while [`DurableRows::purge`] runs.
const FILLER_ROW: [u8; 1] = [Table::Filler as u8];

/// Rows in a fjall database.
pub(crate) struct DurableRows {
    database: Database,
    keyspace: Keyspace,
    folder: PathBuf,
    commits: Mutex<Commits>,
    lost: Option<Lost>,
    /// What was found after the first error that may come from a damaged table.
    damage: OnceLock<Option<Damage>>,
}

impl DurableRows {
    /// Opens the database in `folder`, or makes it there.
    pub(crate) fn open(folder: &Path, cache_bytes: u64) -> Result<Self, fjall::Error> {
        commits::begin_note(folder)?;
        let database =
            Database::builder(folder).cache_size(cache_bytes).worker_threads(WORKER_THREADS).open()?;
        let keyspace = database.keyspace("rows", KeyspaceCreateOptions::default)?;
        let (commits, lost) = Commits::read(folder, &keyspace)?;
        let (folder, commits) = (folder.to_owned(), Mutex::new(commits));
        Ok(Self { database, keyspace, folder, commits, lost, damage: OnceLock::new() })
    }

    /// Fails if commits are gone, and names the journal in `store`, which is this folder or what it is a copy of. After that
    /// nothing may be committed.
    pub(crate) fn check_commits(&self, store: &Path) -> Result<(), Damage> {
        self.lost.map_or(Ok(()), |lost| Err(damage::of_lost(store, lost)))
    }

    /// Names the damaged file behind an error, if there is one.
    fn explained(&self, error: fjall::Error) -> RowsError {
        if system_error(&error).is_some_and(|error| error.raw_os_error().is_some()) {
            return error.into();
        }
        let damage = self.damage.get_or_init(|| damage::in_tables(&self.folder));
        damage.clone().map_or_else(|| error.into(), RowsError::Damaged)
    }
}

impl Rows for DurableRows {
    fn snapshot(&self) -> Box<dyn Snapshot + '_> {
        Box::new(DurableSnapshot { snapshot: self.database.snapshot(), rows: self })
    }

    fn get(&self, row: &[u8]) -> Result<Option<UserValue>, RowsError> {
        // fjall syncs the journal before it changes the table that is read here.
        self.keyspace.get(row).map_err(|error| self.explained(error))
    }

    fn commit(&self, changes: Vec<Change>) -> Result<(), RowsError> {
        let mut batch = self.database.batch().durability(Some(PersistMode::SyncData));
        for (row, value) in changes {
            match value {
                Some(value) => batch.insert(&self.keyspace, row, value),
                None => batch.remove(&self.keyspace, row),
            }
        }
        self.commits.lock().commit(batch, &self.keyspace).map_err(|error| self.explained(error))
    }

    /// The calls to rotate and to compact are hidden in fjall's documentation, but it has no others.
    fn purge(&self) -> Result<(), RowsError> {
        // A commit that finds the disk full would stop the store.
        let needed = self.database.disk_space()? + 2 * JOURNAL_BYTES as u64;
        if free_bytes(self.keyspace.path()).is_some_and(|free| free < needed) {
            return Err(fjall::Error::Io(ErrorKind::StorageFull.into()).into());
        }
        self.fill_journal()?;
        self.keyspace.rotate_memtable_and_wait()?;
        self.keyspace.major_compact().map_err(|error| self.explained(error))?;
        // The next flush deletes the tables that were compacted, and the old journal if others have written meanwhile.
        self.keyspace.remove(FILLER_ROW)?;
        Ok(self.keyspace.rotate_memtable_and_wait()?)
    }
}

impl DurableRows {
    /// Writes so much that the next flush begins a new journal.
    fn fill_journal(&self) -> Result<(), fjall::Error> {
        let mut filler = vec![0; FILLER_BYTES];
        // Anything else is compressed.
        getrandom::fill(&mut filler).map_err(|error| io::Error::other(error.to_string()))?;
        filler[0] = FORMAT;
        let filler = UserValue::from(filler);
        (0..=JOURNAL_BYTES / FILLER_BYTES).try_for_each(|_| self.keyspace.insert(FILLER_ROW, filler.clone()))
    }
}

struct DurableSnapshot<'a> {
    snapshot: fjall::Snapshot,
    rows: &'a DurableRows,
}

impl Snapshot for DurableSnapshot<'_> {
    fn get(&self, row: &[u8]) -> Result<Option<UserValue>, RowsError> {
        self.snapshot.get(&self.rows.keyspace, row).map_err(|error| self.rows.explained(error))
    }

    fn scan(&self, from: &[u8], to: &[u8], visit: Visit<'_>) -> Result<(), RowsError> {
        for entry in self.snapshot.range(&self.rows.keyspace, from..to) {
            let (row, value) = entry.into_inner().map_err(|error| self.rows.explained(error))?;
            if visit(&row, &value).is_break() {
                break;
            }
        }
        Ok(())
    }
}
