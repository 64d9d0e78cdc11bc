//! Remembers what earlier runs have written into an export folder. Each change is one appended line of JSON.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{File, TryLockError};
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::{Component, Path};

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use sn17_teams::model::file_name::folded;

use super::manifest::TaskRecord;

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Entry {
    /// The file or folder that holds something, relative to the export folder.
    Path {
        key: String,
        path: String,
    },
    Task(Box<TaskRecord>),
    /// The hash of a manifest. A manifest with another hash was edited, and is not replaced.
    Manifest(String),
}

#[derive(Debug)]
pub(super) struct Journal {
    /// Holds the folder's lock, which the system releases however the process ends.
    file: File,
    pub(super) paths: BTreeMap<String, String>,
    /// The same paths, as a file system that ignores case compares them.
    pub(super) folded_paths: BTreeSet<String>,
    pub(super) tasks: BTreeMap<String, TaskRecord>,
    pub(super) manifest_hashes: BTreeSet<String>,
}

impl Journal {
    pub(super) fn open(path: &Path) -> anyhow::Result<Self> {
        let file = File::options().read(true).append(true).create(true).open(path)?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                anyhow::bail!("another export is running in that folder: wait for it, or stop it")
            }
            // Some network drives have no locks.
            Err(TryLockError::Error(error)) => {
                eprintln!(
                    "warning: cannot lock {} ({error}): do not start a second export there",
                    path.display()
                );
            }
        }
        let lines = BufReader::new(file.try_clone()?).split(b'\n');
        let mut journal = Self {
            file,
            paths: BTreeMap::new(),
            folded_paths: BTreeSet::new(),
            tasks: BTreeMap::new(),
            manifest_hashes: BTreeSet::new(),
        };
        for line in lines {
            // A crash may have cut a line short. The work that the line recorded is done again.
            if let Ok(entry) = serde_json::from_slice(&line?) {
                journal.apply(entry);
            }
        }
        Ok(journal)
    }

    pub(super) fn append(&mut self, entry: Entry) -> anyhow::Result<()> {
        // The line break comes first, so that it also ends a line that was cut short.
        let line = [b"\n".as_slice(), &serde_json::to_vec(&entry)?].concat();
        self.file.write_all(&line).context("cannot write the export's journal")?;
        self.apply(entry);
        Ok(())
    }

    fn apply(&mut self, entry: Entry) {
        match entry {
            Entry::Path { key, path } if stays_inside(&path) => {
                self.folded_paths.insert(folded(&path));
                self.paths.insert(key, path);
            }
            Entry::Path { .. } => {}
            Entry::Task(record) => {
                self.tasks.insert(record.id.clone(), *record);
            }
            Entry::Manifest(hash) => {
                self.manifest_hashes.insert(hash);
            }
        }
    }
}

/// The folder may have come from somebody else, so its journal must not direct a write elsewhere.
fn stays_inside(path: &str) -> bool {
    !path.is_empty() && Path::new(path).components().all(|part| matches!(part, Component::Normal(_)))
}
