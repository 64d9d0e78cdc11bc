//! Why a store cannot be opened.

use std::path::PathBuf;

use sn17_app::ports::PortError;

use crate::rows::damage::Damage;
use crate::rows::{in_words, system_error};

/// The embedded store cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The folder cannot be opened as a database, or another process has it open.
    #[error("{}: {}", path.display(), in_words(cause))]
    Folder { path: PathBuf, cause: fjall::Error },
    #[error(transparent)]
    Damaged(#[from] Damage),
    /// The store has a format that this program does not know, or could not be upgraded to the current format.
    #[error("nothing in {} was changed", path.display())]
    Format {
        path: PathBuf,
        /// The reason, and what the operator can do.
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    /// The stored data cannot be read.
    #[error("cannot read the store")]
    Content(#[source] PortError),
    /// The operating system cannot start a thread.
    #[error("cannot start the writer")]
    Thread(#[source] std::io::Error),
}

impl OpenError {
    /// The operating system's error, if that is what has failed.
    pub fn system_error(&self) -> Option<&std::io::Error> {
        match self {
            Self::Folder { cause, .. } => system_error(cause),
            Self::Format { source, .. } => {
                source.downcast_ref().or_else(|| system_error(source.downcast_ref()?))
            }
            Self::Thread(error) => Some(error),
            Self::Damaged(_) | Self::Content(_) => None,
        }
    }
}
