//! The sets of models in the user's cache, and the choice between them and a folder of one's own.

mod migrate;
pub mod open_set;

use std::ffi::OsString;
use std::fmt::{self, Display};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use sn17_core::state::ModelSet;
use sn17_score::advice::{BrokenLink, for_unwritable};
pub use sn17_score::manifest::migrate::RETIRED_VERSIONS;
use sn17_score::manifest::{FILE_NAME, Manifest, ManifestError};
use sn17_score::runtime::RuntimeError;

use crate::download::{DownloadError, Progress, Stored};
use crate::files::WriteError;
use crate::open::{self, OpenError, PUBLISHED};
pub use crate::place::set_folder as folder;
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
        let named = text.to_str().and_then(Self::named);
        let is_folder = Path::new(&text).join(FILE_NAME).exists();
        named.filter(|_| !is_folder).unwrap_or_else(|| Self::Folder(text.into()))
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
    /// The names of all sets. The open set also goes by its version.
    pub fn names() -> impl Iterator<Item = &'static str> {
        SETS.map(ModelSet::name).into_iter().chain([open::VERSION])
    }

    /// The set of this name.
    pub fn named(name: &str) -> Option<Self> {
        let set = SETS.into_iter().find(|set| set.name() == name);
        set.or_else(|| (name == open::VERSION).then_some(ModelSet::Open)).map(Self::Set)
    }

    /// Returns the folder of these models. Downloads the open set if need be, and writes the synthetic one.
    ///
    /// # Errors
    /// If the set cannot be made ready. A folder is not looked at: the scorer says what is wrong with it.
    pub async fn ready(&self, progress: &(dyn Fn(Progress) + Send + Sync)) -> Result<PathBuf, SetError> {
        match self {
            Self::Folder(folder) => Ok(folder.clone()),
            Self::Set(ModelSet::Synthetic) => synthetic_folder(),
            Self::Set(ModelSet::Open) => {
                let folder = folder(ModelSet::Open)?;
                if state(ModelSet::Open, &folder) != State::Ready {
                    open_set::get(&folder, progress).await?;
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
        self.bytes_to_download() == 0
    }

    /// Whether these are test models, whose scores mean nothing.
    pub fn is_synthetic(&self) -> bool {
        match self {
            Self::Set(set) => *set == ModelSet::Synthetic,
            Self::Folder(folder) => Manifest::read(folder).is_ok_and(|manifest| manifest.synthetic),
        }
    }

    /// How much [`Choice::ready`] downloads.
    pub fn bytes_to_download(&self) -> u64 {
        let is_ready = |set| folder(set).is_ok_and(|folder| state(set, &folder) == State::Ready);
        if *self != Self::Set(ModelSet::Open) || is_ready(ModelSet::Open) {
            return 0;
        }
        match open_set::cached_published() {
            Stored::Complete => 0,
            // A partial file may have its full length, and is not ready all the same.
            Stored::Partial(there) => (PUBLISHED.iter().map(|file| file.bytes).sum::<u64>() - there).max(1),
        }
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
    /// The user has named no models, and the default ones are out of reach.
    #[error(
        "the scoring models are not on this machine: {0}. To try sn17 with meaningless scores, set SN17_MODELS=synthetic \
         (`--models synthetic`)"
    )]
    Offline(DownloadError),
    /// The set could not be made of its files.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// A folder or a file could not be written.
    #[error(transparent)]
    Write(#[from] WriteError),
    /// Nobody has exported the original's models on this machine.
    #[error("404-GEN's models are not on this machine; `sn17 models get original` creates them")]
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
}

/// Makes the named models ready, or else the open set. No other models take their place.
pub async fn ready(
    named: Option<&Choice>,
    progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<Ready, SetError> {
    let models = named.cloned().unwrap_or(Choice::Set(ModelSet::Open));
    match models.ready(progress).await {
        Err(SetError::Download(error)) if named.is_none() && error.is_without_network() => {
            Err(SetError::Offline(error))
        }
        made => made.map(|folder| Ready { models, folder }),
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

/// Finds out whether a set is in its folder. It looks at the files' lengths; a scorer checks what is in them.
pub fn state(set: ModelSet, folder: &Path) -> State {
    let is_described = Manifest::read(folder).is_ok_and(|manifest| {
        manifest.set() == set && manifest.files().iter().all(|file| folder.join(&file.name).is_file())
    });
    if is_described {
        return State::Ready;
    }
    match (set == ModelSet::Open).then(open_set::cached_published) {
        Some(Stored::Partial(bytes)) if bytes > 0 => State::Partial(bytes),
        Some(_) | None => State::Absent,
    }
}

/// The version of a retired open set that a folder has, if any.
pub fn retired_in(folder: &Path) -> Option<&'static str> {
    if let Err(ManifestError::Retired { version, .. }) = Manifest::read(folder) {
        Some(version)
    } else {
        None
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
    if !folder.is_symlink() {
        place::check(set, folder)?;
    }
    delete(folder)
}

fn delete(folder: &Path) -> Result<Removed, SetError> {
    let target = folder.read_link().ok();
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
        assert_eq!(choice("open-7"), Choice::Set(ModelSet::Open));
        assert!(Choice::names().all(|name| Choice::named(name).is_some()));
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
}
