//! Gets the editions of the open set.
//!
//! The published files are in the cache once, in the folder of `open-1`, which scores with them as they are. Later editions are
//! converted from there into folders that need nothing else. `open-4` has the files of `open-3`, and takes them from there if it can.
//! The part of VGG-16 that `open-5` and `open-6` need is kept beside the published files, and `open-1` is complete without it.

use std::fs::{self, File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use sn17_core::state::ModelSet;
use sn17_score::manifest::Manifest;

use super::{Removed, SetError, State, delete, whole};
use crate::download::{DownloadError, Progress, Remote, Stored, download, stored};
use crate::files::{WriteError, link_or_copy};
use crate::open::{self, Edition, OpenError, PUBLISHED, VGG};
pub use crate::place::edition_folder as folder;
use crate::place::{self, CONVERSION_LOCK};

/// What `open-1` pays for, for those who still score by it.
pub const FIRST_ACCEPTS: &str = "open-1 accepts cards, crosses and boxes with images on them, painted words, ghosts, piles and \
                                 wrong colours, which open-6 rejects";

/// Where an edition's files are written, below its folder, until all are whole.
const UNFINISHED: &str = ".unfinished";
/// Where the published files are downloaded to, below a folder outside the cache, until they are converted.
const DOWNLOADED: &str = ".published";
const LOCK_TRIED_EVERY: Duration = Duration::from_millis(250);

/// The edition that a folder holds, or a part of.
pub fn in_folder(folder: &Path) -> Option<Edition> {
    place::edition_in(folder)
}

/// Finds out whether an edition is in its folder of the cache, or how far its download is. Reads no weights.
pub fn state(edition: Edition, folder: &Path) -> State {
    let is_described = in_folder(folder) == Some(edition)
        && Manifest::read(folder)
            .is_ok_and(|manifest| manifest.files().iter().all(|file| folder.join(&file.name).is_file()));
    let published = match edition {
        Edition::One => stored(&PUBLISHED, folder),
        Edition::Two | Edition::Three | Edition::Four | Edition::Five | Edition::Six if is_described => {
            Stored::Complete
        }
        Edition::Two | Edition::Three | Edition::Four | Edition::Five | Edition::Six => {
            self::folder(Edition::One).map_or(Stored::Partial(0), |first| stored(&PUBLISHED, &first))
        }
    };
    match published {
        Stored::Complete if is_described => State::Ready,
        Stored::Partial(bytes) if bytes > 0 => State::Partial(bytes),
        Stored::Complete | Stored::Partial(_) => State::Absent,
    }
}

/// Whether the cache has an edition, or all that it is made of.
pub fn is_here(edition: Edition) -> bool {
    in_cache(edition).is_some()
        || with_same_files(edition).is_some()
        || cached_sources(edition) == Stored::Complete
}

/// How much must be downloaded before the cache has an edition.
pub fn bytes_to_download(edition: Edition) -> u64 {
    match cached_sources(edition) {
        Stored::Partial(there) if !is_here(edition) => {
            edition.sources().iter().map(|file| file.bytes).sum::<u64>() - there
        }
        Stored::Partial(_) | Stored::Complete => 0,
    }
}

fn cached_sources(edition: Edition) -> Stored {
    folder(Edition::One).map_or(Stored::Partial(0), |first| stored(&edition.sources(), &first))
}

/// The folder of the cache with an earlier edition that differs from this one only in its manifest.
fn with_same_files(edition: Edition) -> Option<PathBuf> {
    if edition == Edition::Four { in_cache(Edition::Three) } else { None }
}

fn in_cache(edition: Edition) -> Option<PathBuf> {
    folder(edition).ok().filter(|folder| state(edition, folder) == State::Ready)
}

/// The folder of the cache with the published files, if it has them all.
fn cached_published() -> Option<PathBuf> {
    folder(Edition::One).ok().filter(|first| stored(&PUBLISHED, first) == Stored::Complete)
}

/// Returns an edition's folder in the cache, and gets it if need be.
pub(super) async fn ready(
    edition: Edition,
    progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<PathBuf, SetError> {
    let folder = folder(edition)?;
    if state(edition, &folder) != State::Ready {
        get(edition, &folder, progress).await?;
    }
    Ok(folder)
}

/// The same for the newest edition, or else for [`earlier_instead`].
pub(super) async fn newest(
    progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<(Edition, PathBuf), SetError> {
    match ready(Edition::NEWEST, progress).await {
        Ok(folder) => Ok((Edition::NEWEST, folder)),
        Err(error) => earlier_instead(error, progress).await,
    }
}

/// Where the newest edition cannot be made, returns an earlier one and says so: a cache that an earlier release has filled is
/// still good for scoring if it is read-only, or if the machine is offline.
///
/// # Errors
/// `error`, if it is of another kind or the cache has no earlier edition.
pub async fn earlier_instead(
    error: SetError,
    progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<(Edition, PathBuf), SetError> {
    let newest = Edition::NEWEST.name();
    let is_unwritable = matches!(error, SetError::Write(_) | SetError::Open(OpenError::Write(_)));
    let is_undownloadable = matches!(error, SetError::Download(_));
    // The cache may have all that the fourth edition is made of, and lack only VGG-16.
    if is_undownloadable
        && in_cache(Edition::Five).is_none()
        && is_here(Edition::Four)
        && let Err(error) = ready(Edition::Four, progress).await
    {
        tracing::warn!("{} cannot be made: {error}", Edition::Four.name());
    }
    if is_unwritable || is_undownloadable {
        for edition in [Edition::Five, Edition::Four, Edition::Three, Edition::Two] {
            if let Some(folder) = in_cache(edition) {
                tracing::warn!("{} is used, since {newest} cannot be made: {error}", edition.name());
                return Ok((edition, folder));
            }
        }
    }
    let Some(first) = in_cache(Edition::One).filter(|_| is_unwritable) else { return Err(error) };
    tracing::warn!(
        "open-1 is used, since {newest} cannot be made: {error}; or run `sn17 models get` as a user who may write there. \
         {FIRST_ACCEPTS}"
    );
    Ok((Edition::One, first))
}

/// Makes an edition ready in a folder: reads all that is there, and downloads or writes anew what is missing or damaged. A
/// folder with the whole edition is not written to, and what the cache has is not downloaded again.
///
/// # Errors
/// If the folder holds something else, such as another edition, and those of [`download`] and of [`open::write`].
pub async fn get(
    edition: Edition,
    folder: &Path,
    progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<(), SetError> {
    place::check(ModelSet::Open, Some(edition), folder)?;
    if whole(folder).is_ok() {
        return Ok(());
    }
    match edition {
        Edition::One => get_first(&PUBLISHED, folder, progress).await,
        Edition::Two | Edition::Three | Edition::Four | Edition::Five | Edition::Six => {
            get_converted(edition, folder, progress).await
        }
    }
}

/// `sources` are the first edition's files, and any others that are to be downloaded with them.
async fn get_first(
    sources: &[Remote],
    folder: &Path,
    progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<(), SetError> {
    if let Some(cached) = cached_published() {
        for file in PUBLISHED.iter().filter(|file| !folder.join(&*file.name).exists()) {
            fs::create_dir_all(folder).map_err(at(folder))?;
            link_or_copy(&cached, folder, &file.name)?;
        }
    }
    download(sources, folder, progress).await?;
    open::write(Edition::One, folder, folder)?;
    Ok(())
}

async fn get_converted(
    edition: Edition,
    folder: &Path,
    progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<(), SetError> {
    let mut cached = cached_published();
    let third = with_same_files(edition).filter(|third| whole(third).is_ok());
    let needs_download = cached.is_none() && third.is_none();
    let is_for_cache = self::folder(edition).is_ok_and(|own| own == folder);
    if needs_download && is_for_cache {
        // Before the lock, so that a program that waits sees how far the download is.
        let first = self::folder(Edition::One)?;
        place::check(ModelSet::Open, Some(Edition::One), &first)?;
        get_first(&edition.sources(), &first, progress).await?;
        cached = Some(first);
    }
    let lock = lock(folder).await?;
    // Another program may have made it in the meantime.
    if whole(folder).is_ok() {
        return Ok(());
    }
    lock.set_len(0).and_then(|()| (&lock).write_all(edition.name().as_bytes())).map_err(at(folder))?;
    if let Some(third) = third {
        open::write_from_third(&third, folder)?;
        return Ok(());
    }
    let apart = folder.join(DOWNLOADED);
    let sources = if cached.is_some() { PUBLISHED.to_vec() } else { edition.sources() };
    let published = cached.unwrap_or_else(|| apart.clone());
    download(&sources, &published, progress).await?;
    let vgg =
        if edition.has_lpips() { get_vgg(&published, &apart, is_for_cache, progress).await? } else { apart };
    tracing::info!(
        "making {} of the downloaded models: {} MB in {}, which takes a few seconds",
        edition.name(),
        edition.bytes().div_ceil(1_000_000),
        folder.display()
    );
    let own = folder.to_owned();
    let converted = tokio::task::spawn_blocking(move || {
        // The thread goes on when this future is dropped.
        let _lock = lock;
        convert(edition, &published, &vgg, &own)
    });
    converted.await.map_err(|error| at(folder)(io::Error::other(error)))?
}

/// Returns a folder with [`VGG`]: `published`, or else `apart`. Only an edition of the cache adds the file to the cache, and only
/// if the published files are not read-only.
async fn get_vgg(
    published: &Path,
    apart: &Path,
    is_for_cache: bool,
    progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<PathBuf, DownloadError> {
    let files = [VGG];
    if is_for_cache || stored(&files, published) == Stored::Complete {
        let downloaded = download(&files, published, progress).await;
        if !matches!(downloaded, Err(DownloadError::File { .. })) {
            return downloaded.map(|()| published.to_owned());
        }
    }
    download(&files, apart, progress).await.map(|()| apart.to_owned())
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
fn convert(edition: Edition, published: &Path, vgg: &Path, folder: &Path) -> Result<(), SetError> {
    let unfinished = folder.join(UNFINISHED);
    delete(&unfinished)?;
    fs::create_dir(&unfinished).map_err(at(folder))?;
    let written = open::write_with_vgg_from(edition, published, vgg, &unfinished)
        .map_err(SetError::from)
        .and_then(|_| {
            for name in edition.file_names() {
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

/// Deletes an edition's folder.
///
/// # Errors
/// If the folder holds something else, or cannot be deleted.
pub fn remove(edition: Edition, folder: &Path) -> Result<Removed, SetError> {
    if !folder.is_symlink() {
        place::check(ModelSet::Open, Some(edition), folder)?;
    }
    delete(folder)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edition_is_deleted_with_what_a_broken_download_left() {
        let folder = tempfile::tempdir().unwrap();
        let set = folder.path().join("open-1");
        assert_eq!(remove(Edition::One, &set).unwrap(), Removed::Nothing);
        fs::create_dir(&set).unwrap();
        fs::write(set.join(format!("{}.part", PUBLISHED[0].name)), "half").unwrap();
        assert_eq!((state(Edition::One, &set), in_folder(&set)), (State::Partial(4), Some(Edition::One)));
        assert!(remove(Edition::Two, &set).is_err());
        assert_eq!(remove(Edition::One, &set).unwrap(), Removed::Folder);
        assert_eq!(state(Edition::One, &set), State::Absent);
    }

    #[tokio::test]
    async fn one_program_at_a_time_converts_into_a_folder() {
        let folder = tempfile::tempdir().unwrap();
        let first = lock(folder.path()).await.unwrap();
        assert_eq!(in_folder(folder.path()), Some(Edition::Two));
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
        let error = convert(Edition::Two, &nowhere, &nowhere, folder.path()).unwrap_err();
        assert!(matches!(error, SetError::Open(_)), "{error}");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
    }
}
