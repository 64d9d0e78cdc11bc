//! Carries the files of the `--paid-jobs` folder through a backup, without reading them.
//!
//! A restore may run as root or on another machine, so it leaves the files in the data folder. The next start knows its
//! `--paid-jobs` folder, and moves them there. A file is saved as `saved-paid-jobs/MILLISECONDS/PATH`, because a copy of a backup
//! may lose the files' own times.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use anyhow::Context as _;
use sn17_program::whole_file::write_whole;

use super::{DataFolder, inside};

pub(super) const SAVED_PAID_JOBS: &str = "saved-paid-jobs";
/// The path of the last start's `--paid-jobs` folder. A backup omits this file.
const PAID_JOBS_AT: &str = "paid-jobs-at";
/// The folder of the meshes that wait for their upload.
const MESHES: &str = "originals";
/// A journal's folder is named `HOST-HASH`.
const HASH_DIGITS: usize = 24;
/// Files that no task waits for, and locks.
const NOT_OPEN: [&str; 2] = ["refused", "lock"];

/// A file of the `--paid-jobs` folder.
#[derive(Debug)]
pub struct PaidFile {
    /// Its path within that folder.
    pub path: PathBuf,
    /// The folder of a backup below which it has the same path.
    pub saved_in: PathBuf,
}

impl PaidFile {
    /// Lists the journals, the counts of calls and the meshes that wait for their upload.
    pub fn list(folder: &Path) -> io::Result<Vec<Self>> {
        let mut files = Vec::new();
        for (path, metadata) in files_below(folder)? {
            // A `.new` file is unfinished.
            if path.extension().is_none_or(|extension| extension != "new") {
                let written = metadata.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
                files.push(Self {
                    path,
                    saved_in: Path::new(SAVED_PAID_JOBS).join(written.as_millis().to_string()),
                });
            }
        }
        Ok(files)
    }
}

impl DataFolder {
    /// The `--paid-jobs` folder of the last start that ran a generator.
    pub fn paid_jobs(&self) -> Option<PathBuf> {
        self.read(PAID_JOBS_AT).ok().map(PathBuf::from).filter(|folder| folder.is_absolute())
    }

    /// Notes the folder for backups, and moves the files of a restored backup there. A newer file there stays as it is.
    pub fn use_paid_jobs(&self, folder: &Path) -> anyhow::Result<()> {
        // A generator that needs the folder reports why it cannot be created.
        if create_folders(folder).is_ok() {
            write_whole(&self.root.join(PAID_JOBS_AT), folder.as_os_str().as_encoded_bytes())?;
        }
        let saved = self.root.join(SAVED_PAID_JOBS);
        if !saved.exists() {
            return Ok(());
        }
        put_back(&saved, folder).and_then(|()| fs::remove_dir_all(&saved)).with_context(|| {
            format!(
                "cannot move the restored paid jobs from {} to {}: name a writable folder with --paid-jobs",
                saved.display(),
                folder.display()
            )
        })
    }
}

fn put_back(saved: &Path, folder: &Path) -> io::Result<()> {
    for moment in inside(saved) {
        let Some(millis) = moment.file_name().and_then(|name| name.to_str()?.parse().ok()) else { continue };
        let written = UNIX_EPOCH + Duration::from_millis(millis);
        for (path, _) in files_below(&moment)? {
            let target = folder.join(&path);
            if target
                .metadata()
                .and_then(|present| present.modified())
                .is_ok_and(|present| present >= written)
            {
                continue;
            }
            let parent = target.parent().unwrap_or(folder);
            create_folders(parent)?;
            let mut draft = tempfile::NamedTempFile::new_in(parent)?;
            io::copy(&mut File::open(moment.join(&path))?, &mut draft)?;
            draft.as_file().set_modified(written)?;
            draft.as_file().sync_all()?;
            draft.persist(&target)?;
            File::open(parent)?.sync_all()?;
        }
    }
    Ok(())
}

/// Follows no links, and enters only the miners' own subfolders, because `root` may hold the operator's files too.
fn files_below(root: &Path) -> io::Result<Vec<(PathBuf, fs::Metadata)>> {
    let (mut files, mut folders) = (Vec::new(), vec![PathBuf::new()]);
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root.join(&folder))? {
            let entry = entry?;
            let name = entry.file_name();
            let is_wanted = if folder.as_os_str().is_empty() { is_miners_folder } else { is_open_work };
            if !name.to_str().is_some_and(is_wanted) {
                continue;
            }
            match entry.metadata() {
                // The job has just ended.
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(error),
                Ok(found) if found.is_file() => files.push((folder.join(name), found)),
                Ok(found) => folders.extend(found.is_dir().then(|| folder.join(name))),
            }
        }
    }
    Ok(files)
}

fn is_miners_folder(name: &str) -> bool {
    let is_hash =
        |hash: &str| hash.len() == HASH_DIGITS && hash.bytes().all(|digit| digit.is_ascii_hexdigit());
    name == MESHES || name.rsplit_once('-').is_some_and(|(_, hash)| is_hash(hash))
}

fn is_open_work(name: &str) -> bool {
    !name.starts_with('.') && !name.contains(char::is_control) && !NOT_OPEN.contains(&name)
}

fn create_folders(folder: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(folder)
}

#[cfg(test)]
mod tests {
    use super::*;

    const JOURNAL: &str = "example.com-0123456789abcdef01234567";

    fn write(file: &Path, text: &str, secs: u64) {
        create_folders(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
        File::open(file).unwrap().set_modified(UNIX_EPOCH + Duration::from_secs(secs)).unwrap();
    }

    #[test]
    fn only_open_work_is_listed() {
        let jobs = tempfile::tempdir().unwrap();
        let open = [&format!("{JOURNAL}/1.job"), &format!("{JOURNAL}/calls.json"), "originals/b/1.glb"];
        let others = [
            &format!("{JOURNAL}/lock"),
            &format!("{JOURNAL}/2.new"),
            "private/notes.txt",
            "build-2027/notes.txt",
            "kept/1.glb",
            "originals/b/refused/1.glb",
            "data/ledger/0.jnl",
            "blobs/a/1",
            "notes",
        ];
        open.iter().chain(&others).for_each(|name| write(&jobs.path().join(name), "", 1));
        let mut listed: Vec<_> =
            PaidFile::list(jobs.path()).unwrap().into_iter().map(|file| file.path).collect();
        listed.sort();
        assert_eq!(listed, open.map(PathBuf::from));
    }

    #[test]
    fn the_newest_version_of_each_file_wins() {
        let (data, jobs) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        for name in ["lost", "older", "newer"] {
            // The copies' own times must not count.
            write(&data.path().join("saved-paid-jobs/20000").join(JOURNAL).join(name), "saved", 99);
            write(&data.path().join("saved-paid-jobs/15000").join(JOURNAL).join(name), "saved earlier", 100);
        }
        write(&jobs.path().join(JOURNAL).join("older"), "present", 10);
        write(&jobs.path().join(JOURNAL).join("newer"), "present", 30);
        let folder = DataFolder::at(data.path());
        folder.use_paid_jobs(jobs.path()).unwrap();
        let read = |name| fs::read_to_string(jobs.path().join(JOURNAL).join(name)).unwrap();
        assert_eq!(["lost", "older", "newer"].map(read), ["saved", "saved", "present"]);
        assert_eq!(folder.paid_jobs().as_deref(), Some(jobs.path()));
        assert!(
            !data.path().join(SAVED_PAID_JOBS).exists(),
            "an ended job must not return at the next start"
        );
    }
}
