//! Gets the open set: downloads the published files, and converts them into a folder that needs nothing else.

use std::fs::{self, File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use sn17_core::state::ModelSet;
use sn17_score::RuntimeError;

use super::{Removed, SetError, delete, migrate, whole};
use crate::download::{Progress, Stored, download, stored};
use crate::files::WriteError;
use crate::open::{self, PUBLISHED};
use crate::place::{self, CONVERSION_LOCK};

/// The name of the published files, and of their folder in the cache.
pub const PUBLISHED_NAME: &str = "published";
/// Where the set's files are written, below its folder, until all are whole.
const UNFINISHED: &str = ".unfinished";
/// Where the published files are downloaded to, below a folder outside the cache, until they are converted.
const DOWNLOADED: &str = ".published";
const LOCK_TRIED_EVERY: Duration = Duration::from_millis(250);

/// The cache's folder for the published files; it need not exist.
fn published_folder() -> Result<PathBuf, RuntimeError> {
    let models = place::cached_models()?;
    Ok(migrate::published_folder(&models).unwrap_or_else(|| models.join(PUBLISHED_NAME)))
}

/// How much of the published files the cache has.
pub(super) fn cached_published() -> Stored {
    published_folder().map_or(Stored::Partial(0), |folder| stored(&PUBLISHED, &folder))
}

/// Returns the cache's folder with the published files, and downloads those that are missing or damaged.
///
/// # Errors
/// If the folder holds something else, and those of [`download`].
pub async fn get_published(progress: &(dyn Fn(Progress) + Send + Sync)) -> Result<PathBuf, SetError> {
    let folder = published_folder()?;
    place::check_downloads(&folder)?;
    download(&PUBLISHED, &folder, progress).await?;
    Ok(folder)
}

/// The cache's folders that the finished set does not need: those of the published files, and of retired sets.
///
/// # Errors
/// If the environment does not name a cache folder.
pub fn spare_folders() -> Result<Vec<PathBuf>, RuntimeError> {
    let models = place::cached_models()?;
    Ok([models.join(PUBLISHED_NAME)].into_iter().chain(migrate::retired_folders(&models)).collect())
}

/// Deletes one of the [`spare_folders`].
///
/// # Errors
/// If the folder holds something else, or cannot be deleted.
pub fn remove_spare(folder: &Path) -> Result<Removed, SetError> {
    if !folder.is_symlink() {
        place::check_downloads(folder)?;
    }
    delete(folder)
}

/// Makes the set ready in a folder: reads all that is there, and writes the set anew if a file is missing or damaged. A folder with
/// the whole set is not written to, and what the cache has is not downloaded again.
///
/// # Errors
/// If the folder holds something else, and those of [`download`] and of [`open::write`].
pub async fn get(folder: &Path, progress: &(dyn Fn(Progress) + Send + Sync)) -> Result<(), SetError> {
    place::check(ModelSet::Open, folder)?;
    if whole(folder).is_ok() {
        return Ok(());
    }
    let is_for_cache = place::set_folder(ModelSet::Open).is_ok_and(|own| own == folder);
    let uses_cache = is_for_cache || cached_published() == Stored::Complete;
    // Before the lock, so that a program that waits sees how far the download is.
    let published = if uses_cache { get_published(progress).await? } else { folder.join(DOWNLOADED) };
    let lock = lock(folder).await?;
    // Another program may have made it in the meantime.
    if whole(folder).is_ok() {
        return Ok(());
    }
    lock.set_len(0).and_then(|()| (&lock).write_all(open::VERSION.as_bytes())).map_err(at(folder))?;
    if !uses_cache {
        download(&PUBLISHED, &published, progress).await?;
    }
    tracing::info!(
        "making {} of the downloaded models: {} MB in {}, which takes a few seconds",
        open::VERSION,
        open::BYTES.div_ceil(1_000_000),
        folder.display()
    );
    let own = folder.to_owned();
    let converted = tokio::task::spawn_blocking(move || {
        // The thread goes on when this future is dropped.
        let _lock = lock;
        convert(&published, &own)
    });
    converted.await.map_err(|error| at(folder)(io::Error::other(error)))?
}

/// Waits until no other program converts into this folder. The system unlocks it when a program ends, however it ends.
async fn lock(folder: &Path) -> Result<File, WriteError> {
    fs::create_dir_all(folder).map_err(at(folder))?;
    let path = folder.join(CONVERSION_LOCK);
    let lock = File::options().create(true).append(true).open(&path).map_err(at(folder))?;
    let mut is_told = false;
    loop {
        match lock.try_lock() {
            Ok(()) => return Ok(lock),
            Err(TryLockError::WouldBlock) => {}
            Err(TryLockError::Error(error)) => return Err(at(&path)(error)),
        }
        if !std::mem::replace(&mut is_told, true) {
            tracing::info!(
                "waiting for another program, which is preparing the models in {}",
                folder.display()
            );
        }
        tokio::time::sleep(LOCK_TRIED_EVERY).await;
    }
}

/// Each file gets its name when all are on the disk, and the manifest last: a program that is killed leaves no half set.
fn convert(published: &Path, folder: &Path) -> Result<(), SetError> {
    let unfinished = folder.join(UNFINISHED);
    delete(&unfinished)?;
    fs::create_dir(&unfinished).map_err(at(folder))?;
    let written = open::write(published, &unfinished).map_err(SetError::from).and_then(|_| {
        for name in open::file_names() {
            let (new, path) = (unfinished.join(&name), folder.join(&name));
            File::open(&new).and_then(|file| file.sync_all()).map_err(at(&new))?;
            fs::rename(&new, &path).map_err(at(&path))?;
        }
        Ok(())
    });
    // Also after a failure, which may have filled the disk.
    delete(&unfinished)?;
    written?;
    delete(&folder.join(DOWNLOADED)).map(drop)
}

fn at(path: &Path) -> impl FnOnce(io::Error) -> WriteError {
    let path = path.to_owned();
    move |cause| WriteError { path, cause }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_broken_download_left_is_deleted_and_a_networks_data_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let spare = folder.path().join(PUBLISHED_NAME);
        assert_eq!(remove_spare(&spare).unwrap(), Removed::Nothing);
        fs::create_dir(&spare).unwrap();
        fs::write(spare.join(format!("{}.part", PUBLISHED[0].name)), "half").unwrap();
        fs::write(spare.join("api-key-secret"), "a secret").unwrap();
        assert!(remove_spare(&spare).is_err());
        fs::remove_file(spare.join("api-key-secret")).unwrap();
        assert_eq!(remove_spare(&spare).unwrap(), Removed::Folder);
    }

    #[tokio::test]
    async fn one_program_at_a_time_converts_into_a_folder() {
        let folder = tempfile::tempdir().unwrap();
        let first = lock(folder.path()).await.unwrap();
        let mut second = Box::pin(lock(folder.path()));
        assert!(tokio::time::timeout(Duration::ZERO, &mut second).await.is_err());
        drop(first);
        second.await.unwrap();
    }

    #[test]
    fn a_conversion_that_fails_leaves_nothing_and_clears_away_one_that_was_killed() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join(UNFINISHED)).unwrap();
        fs::write(folder.path().join(UNFINISHED).join("half"), "half").unwrap();
        let nowhere = folder.path().join("nowhere");
        let error = convert(&nowhere, folder.path()).unwrap_err();
        assert!(matches!(error, SetError::Open(_)), "{error}");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
    }
}
