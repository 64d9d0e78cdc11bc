//! The folder of an export. A file appears whole or not at all, and only an unedited manifest is ever replaced.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_environment::file::read_within;
use sn17_program::output::check_folder;
use sn17_teams::model::file_name::{folded, numbered};
use tempfile::TempPath;

use super::journal::{Entry, Journal};
use super::manifest::TaskRecord;

/// The subfolder for the journal, and for the file that is being written.
const STATE: &str = ".sn17-export";
/// A larger file is never taken for a file of the export.
const COMPARED_BYTES_MAX: u64 = 1 << 30;

/// All paths are relative to the folder, with forward slashes.
#[derive(Debug)]
pub(super) struct ExportFolder {
    root: PathBuf,
    journal: Journal,
}

impl ExportFolder {
    pub(super) fn open(root: &Path) -> anyhow::Result<Self> {
        check_folder(root)?;
        let journal = format!("{STATE}/journal");
        check_no_link(root, &journal)?;
        let cannot_use = || format!("cannot export to {}", root.display());
        fs::create_dir_all(root.join(STATE)).with_context(cannot_use)?;
        Ok(Self {
            root: root.to_owned(),
            journal: Journal::open(&root.join(journal)).with_context(cannot_use)?,
        })
    }

    /// The subfolder for `key`. A new subfolder gets a number if its name is taken, and later runs use the same subfolder.
    pub(super) fn subfolder(&mut self, key: &str, wanted: &str) -> anyhow::Result<String> {
        if let Some(path) = self.journal.paths.get(key) {
            return Ok(path.clone());
        }
        let is_free =
            |path: &String| !self.journal.folded_paths.contains(&folded(path)) && !self.exists(path);
        let path = numbered(wanted).find(is_free).unwrap_or_default();
        self.journal.append(Entry::Path { key: key.to_owned(), path: path.clone() })?;
        Ok(path)
    }

    /// The file that an earlier run saved for `key`, unless the file was deleted since.
    pub(super) fn saved_file(&self, key: &str) -> Option<String> {
        self.journal.paths.get(key).filter(|path| self.exists(path)).cloned()
    }

    /// Saves a file under the first name that is free, and returns its path.
    pub(super) fn save(
        &mut self,
        key: &str,
        stem: &str,
        extension: &str,
        bytes: &[u8],
    ) -> anyhow::Result<String> {
        let own = self.journal.paths.get(key);
        let is_for_another =
            |path: &String| Some(path) != own && self.journal.folded_paths.contains(&folded(path));
        // A run may have been killed after it wrote the file, but before it recorded the file.
        let is_usable = |path: &String| {
            !is_for_another(path) && (!self.exists(path) || self.hash_of(path) == Some(blake3::hash(bytes)))
        };
        let path = with_extension(stem, extension).find(is_usable).unwrap_or_default();
        if !self.exists(&path) {
            self.write_new(&path, bytes).with_context(|| self.cannot_write(&path))?;
        }
        self.journal.append(Entry::Path { key: key.to_owned(), path: path.clone() })?;
        Ok(path)
    }

    pub(super) fn record_task(&mut self, record: TaskRecord) -> anyhow::Result<()> {
        if self.journal.tasks.get(&record.id) == Some(&record) {
            return Ok(());
        }
        self.journal.append(Entry::Task(Box::new(record)))
    }

    /// The tasks of this run and of all earlier runs.
    pub(super) fn tasks(&self) -> impl Iterator<Item = &TaskRecord> {
        self.journal.tasks.values()
    }

    /// Replaces the last manifest. If the user has edited that file, the new manifest gets a number. Returns its path.
    pub(super) fn write_manifest(&mut self, extension: &str, bytes: &[u8]) -> anyhow::Result<String> {
        let is_ours = |path: &String| {
            self.hash_of(path)
                .is_some_and(|hash| self.journal.manifest_hashes.contains(hash.to_hex().as_str()))
        };
        let mut paths = with_extension("manifest", extension);
        let path = paths.find(|path| !self.exists(path) || is_ours(path)).unwrap_or_default();
        self.journal.append(Entry::Manifest(blake3::hash(bytes).to_hex().to_string()))?;
        let draft = self.draft(bytes).with_context(|| self.cannot_write(&path))?;
        draft.persist(self.root.join(&path)).with_context(|| self.cannot_write(&path))?;
        Ok(path)
    }

    fn write_new(&self, path: &str, bytes: &[u8]) -> anyhow::Result<()> {
        check_no_link(&self.root, path)?;
        let file = self.root.join(path);
        fs::create_dir_all(file.parent().unwrap_or(&self.root))?;
        Ok(self.draft(bytes)?.persist_noclobber(file)?)
    }

    fn draft(&self, bytes: &[u8]) -> anyhow::Result<TempPath> {
        let path = self.root.join(STATE).join("draft");
        // After a kill, the draft may still be a second name of a saved file.
        let _ = fs::remove_file(&path);
        let mut file = File::create_new(&path)?;
        let draft = TempPath::try_from_path(path)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        Ok(draft)
    }

    /// A broken link also counts.
    fn exists(&self, path: &str) -> bool {
        self.root.join(path).symlink_metadata().is_ok()
    }

    /// None if the path is not a plain file, or is too large.
    fn hash_of(&self, path: &str) -> Option<blake3::Hash> {
        let path = self.root.join(path);
        path.symlink_metadata().ok().filter(fs::Metadata::is_file)?;
        Some(blake3::hash(&read_within(&path, COMPARED_BYTES_MAX).ok()?))
    }

    fn cannot_write(&self, path: &str) -> String {
        format!("cannot write {}", self.root.join(path).display())
    }
}

fn with_extension(stem: &str, extension: &str) -> impl Iterator<Item = String> {
    numbered(stem).map(move |stem| format!("{stem}.{extension}"))
}

/// A link could lead a write out of the folder.
fn check_no_link(root: &Path, path: &str) -> anyhow::Result<()> {
    for part in Path::new(path).ancestors().filter(|part| !part.as_os_str().is_empty()) {
        let part = root.join(part);
        anyhow::ensure!(
            !part.is_symlink(),
            "{} is a link: remove it, or choose another folder",
            part.display()
        );
    }
    Ok(())
}
