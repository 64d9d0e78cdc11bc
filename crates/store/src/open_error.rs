//! Why a store cannot be opened.

use std::path::PathBuf;

use sn17_app::ports::PortError;

use crate::rows::damage::Damage;
use crate::rows::in_words;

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
