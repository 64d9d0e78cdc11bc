//! The sets of models in the user's cache, and the choice between them and a folder of one's own.

use std::ffi::OsString;
use std::fmt::{self, Display};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use sn17_core::state::ModelSet;
use sn17_score::advice::{BrokenLink, for_unwritable};
use sn17_score::manifest::{FILE_NAME, Manifest, ManifestError};
use sn17_score::runtime::{RuntimeError, user_cache};

use crate::download::{DownloadError, Progress, Stored, download, stored};
use crate::files::WriteError;
use crate::open::{self, Edition, OpenError, PUBLISHED};
use crate::place::{self, PlaceError};
use crate::synthetic;

/// The sets that have a place in the user's cache.
pub const SETS: [ModelSet; 3] = [ModelSet::Open, ModelSet::Original, ModelSet::Synthetic];

/// The models that a user asks for: the name of a set, or a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Choice {
    Set(ModelSet),
    Folder(PathBuf),
}

impl From<OsString> for Choice {
    /// Reads the name of a set, or else a path. A folder of models that is called like a set is that folder.
    fn from(text: OsString) -> Self {
        let named = SETS.into_iter().find(|set| *set.name() == *text);
        let is_folder = Path::new(&text).join(FILE_NAME).exists();
        named.filter(|_| !is_folder).map_or_else(|| Self::Folder(text.into()), Self::Set)
    }
}

impl Display for Choice {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Set(set) => formatter.write_str(set.name()),
            Self::Folder(folder) => folder.display().fmt(formatter),
        }
    }
}

impl Choice {
    /// Returns the folder of these models. Downloads the open set if need be, and writes the synthetic one.
    ///
    /// # Errors
    /// If the set cannot be made ready. A folder is not looked at: the scorer says what is wrong with it.
    pub async fn ready(&self, progress: &(dyn Fn(Progress) + Send + Sync)) -> Result<PathBuf, SetError> {
        match self {
            Self::Folder(folder) => Ok(folder.clone()),
            Self::Set(ModelSet::Synthetic) => synthetic_folder(),
            Self::Set(set @ ModelSet::Open) => {
                let folder = folder(*set)?;
                if state(*set, &folder) != State::Ready {
                    get_open(&folder, progress).await?;
                }
                Ok(folder)
            }
            Self::Set(set @ (ModelSet::Original | ModelSet::Other)) => {
                let folder = folder(*set)?;
                if state(*set, &folder) == State::Ready {
                    return Ok(folder);
                }
                Err(BrokenLink::above(&folder)
                    .map_or(SetError::NotExported, |link| PlaceError::Link(link).into()))
            }
        }
    }

    /// Whether the models are on this machine, so that [`Choice::ready`] downloads nothing.
    pub fn is_here(&self) -> bool {
        let Self::Set(set @ ModelSet::Open) = self else { return true };
        folder(*set).is_ok_and(|folder| state(*set, &folder) == State::Ready)
    }
}

/// Why a set cannot be made ready.
#[derive(Debug, thiserror::Error)]
pub enum SetError {
    /// There is no cache folder.
    #[error(transparent)]
    Cache(#[from] RuntimeError),
    /// The folder holds something else, or is away.
    #[error(transparent)]
    Place(#[from] PlaceError),
    /// The published files could not be downloaded.
    #[error(transparent)]
    Download(#[from] DownloadError),
    /// The set could not be made of its files.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// The synthetic models could not be written.
    #[error(transparent)]
    Synthetic(#[from] WriteError),
    /// Nobody has exported the original's models on this machine.
    #[error("the original's models are not on this machine; `sn17 models get original` makes them")]
    NotExported,
    /// A set could not be deleted.
    #[error("cannot delete `{}`: {cause}; {}", path.display(), for_unwritable(path))]
    Delete {
        path: PathBuf,
        /// The error of the operating system.
        cause: io::Error,
    },
}

/// Models that are on this machine.
#[derive(Debug)]
pub struct Ready {
    pub models: Choice,
    pub folder: PathBuf,
    /// Why they are synthetic ones in place of the open set, if they are.
    pub unreachable: Option<DownloadError>,
}

/// Makes the named models ready, or else the open set. Without a network, synthetic ones take the place of the open set, unless
/// somebody has named it.
///
/// # Errors
/// Those of [`Choice::ready`].
pub async fn ready(
    named: Option<&Choice>,
    progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<Ready, SetError> {
    let models = named.cloned().unwrap_or(Choice::Set(ModelSet::Open));
    match models.ready(progress).await {
        Err(SetError::Download(error)) if named.is_none() && error.is_without_network() => Ok(Ready {
            models: Choice::Set(ModelSet::Synthetic),
            folder: synthetic_folder()?,
            unreachable: Some(error),
        }),
        folder => Ok(Ready { models, folder: folder?, unreachable: None }),
    }
}

/// Whether a set can score.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// It can.
    Ready,
    /// This many bytes of its files are there.
    Partial(u64),
    /// Nothing of it is there. Synthetic models are written when they are needed.
    Absent,
}

/// The folder of a set in the user's cache; it need not exist.
///
/// # Errors
/// If the environment does not name a cache folder.
pub fn folder(set: ModelSet) -> Result<PathBuf, RuntimeError> {
    let name = match set {
        ModelSet::Open => Edition::One.name(),
        ModelSet::Synthetic => synthetic::VERSION,
        ModelSet::Original | ModelSet::Other => set.name(),
    };
    Ok(user_cache()?.join("models").join(name))
}

/// Finds out whether a set is in its folder. It looks at the files' lengths; a scorer checks what is in them.
pub fn state(set: ModelSet, folder: &Path) -> State {
    let is_described = Manifest::read(folder).is_ok_and(|manifest| {
        manifest.set() == set && manifest.files().iter().all(|file| folder.join(&file.name).is_file())
    });
    let published = if set == ModelSet::Open { stored(&PUBLISHED, folder) } else { Stored::Complete };
    match published {
        Stored::Complete if is_described => State::Ready,
        Stored::Partial(bytes) if bytes > 0 => State::Partial(bytes),
        Stored::Complete | Stored::Partial(_) => State::Absent,
    }
}

/// Reads all files of a folder, and returns its manifest if they are as that says.
///
/// # Errors
/// They name the first file that is missing or damaged.
pub fn whole(folder: &Path) -> Result<Manifest, ManifestError> {
    let manifest = Manifest::read(folder)?;
    manifest.check_files(folder)?;
    Ok(manifest)
}

/// The bytes of the open set's published files.
pub fn published_bytes() -> u64 {
    PUBLISHED.iter().map(|file| file.bytes).sum()
}

/// Makes the open set ready in its folder: reads all that is there, downloads what is missing or damaged, and writes the
/// graphs. A folder with the whole set is not written to.
///
/// # Errors
/// If the folder holds something else, and those of [`download`] and of [`open::write`].
pub async fn get_open(folder: &Path, progress: &(dyn Fn(Progress) + Send + Sync)) -> Result<(), SetError> {
    place::check(ModelSet::Open, folder)?;
    if whole(folder).is_err() {
        download(&PUBLISHED, folder, progress).await?;
        open::write(Edition::One, folder, folder)?;
    }
    Ok(())
}

/// Returns the folder of the synthetic models, and writes them if need be.
///
/// # Errors
/// If there is no cache folder, or it cannot be written.
pub fn synthetic_folder() -> Result<PathBuf, SetError> {
    let folder = folder(ModelSet::Synthetic)?;
    get_synthetic(&folder)?;
    Ok(folder)
}

/// Writes the synthetic models to a folder, unless they are whole there.
///
/// # Errors
/// If the folder holds something else, or cannot be written.
pub fn get_synthetic(folder: &Path) -> Result<(), SetError> {
    place::check(ModelSet::Synthetic, folder)?;
    if !whole(folder).is_ok_and(|manifest| manifest.version == synthetic::VERSION) {
        synthetic::write(folder)?;
    }
    Ok(())
}

/// What [`remove`] has deleted.
#[derive(Debug, PartialEq, Eq)]
pub enum Removed {
    Nothing,
    Folder,
    /// The folder was a link to this one, which others may use, and which stays.
    Link(PathBuf),
}

/// Deletes a set's folder.
///
/// # Errors
/// If the folder holds something else, or cannot be deleted.
pub fn remove(set: ModelSet, folder: &Path) -> Result<Removed, SetError> {
    let target = folder.read_link().ok();
    if target.is_none() {
        place::check(set, folder)?;
    }
    match fs::remove_dir_all(folder) {
        Ok(()) => Ok(target.map_or(Removed::Folder, Removed::Link)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Removed::Nothing),
        Err(cause) => Err(SetError::Delete { path: folder.to_owned(), cause }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_is_a_set_unless_there_is_such_a_folder() {
        let choice = |text: &str| Choice::from(OsString::from(text));
        assert_eq!(choice("open"), Choice::Set(ModelSet::Open));
        assert_eq!(choice("./open"), Choice::Folder("./open".into()));
        assert_eq!(choice("other"), Choice::Folder("other".into()));
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(choice(folder.path().to_str().unwrap()), Choice::Folder(folder.path().to_owned()));
    }

    #[test]
    fn synthetic_models_are_written_once_and_repaired() {
        let folder = tempfile::tempdir().unwrap();
        let graph = folder.path().join("iqa.onnx");
        get_synthetic(folder.path()).unwrap();
        let written = fs::metadata(&graph).unwrap().modified().unwrap();
        get_synthetic(folder.path()).unwrap();
        assert_eq!(fs::metadata(&graph).unwrap().modified().unwrap(), written);
        let whole = fs::read(&graph).unwrap();
        fs::write(&graph, "damaged").unwrap();
        get_synthetic(folder.path()).unwrap();
        assert_eq!(fs::read(&graph).unwrap(), whole);
        assert_eq!(state(ModelSet::Synthetic, folder.path()), State::Ready);
        assert_eq!(state(ModelSet::Original, folder.path()), State::Absent);
    }

    #[test]
    fn a_set_is_deleted_with_what_a_broken_download_left() {
        let folder = tempfile::tempdir().unwrap();
        let set = folder.path().join("open-1");
        assert_eq!(remove(ModelSet::Open, &set).unwrap(), Removed::Nothing);
        fs::create_dir(&set).unwrap();
        fs::write(set.join(format!("{}.part", PUBLISHED[0].name)), "half").unwrap();
        assert_eq!(state(ModelSet::Open, &set), State::Partial(4));
        assert_eq!(remove(ModelSet::Open, &set).unwrap(), Removed::Folder);
        assert_eq!(state(ModelSet::Open, &set), State::Absent);
    }
}
