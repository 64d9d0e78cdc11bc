//! Storage for rows, in memory or in a durable folder.

mod commits;
pub(crate) mod damage;
pub(crate) mod durable;
pub(crate) mod memory;

use std::ops::ControlFlow;

use sn17_app::ports::{PortError, PortErrorKind};

/// A change of one row: its key, and its new value or `None` to delete it.
pub(crate) type Change = (Vec<u8>, Option<fjall::UserValue>);

/// The callback of a scan, called with each row's key and value.
pub(crate) type Visit<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>;

/// An ordered set of rows that changes by atomic, durable commits.
pub(crate) trait Rows: Send + Sync {
    /// The rows as of the last commit. Hold it only briefly: it may block the next commit.
    fn snapshot(&self) -> Box<dyn Snapshot + '_>;

    /// One row's durable value. It costs half as much as a snapshot that is read only once. A commit in progress may
    /// be visible here before it is visible in snapshots.
    fn get(&self, row: &[u8]) -> Result<Option<fjall::UserValue>, RowsError>;

    /// Applies all changes or none, durably. After an error the caller must not commit anything more.
    fn commit(&self, changes: Vec<Change>) -> Result<(), RowsError>;

    /// Removes from the disk what was deleted or replaced before this call. Commits go on meanwhile. It blocks for as long as
    /// it takes to write all rows anew.
    fn purge(&self) -> Result<(), RowsError>;
}

/// The rows at one instant.
pub(crate) trait Snapshot {
    fn get(&self, row: &[u8]) -> Result<Option<fjall::UserValue>, RowsError>;

    /// Visits the rows from `from` up to but excluding `to`, in key order, until `visit` returns `Break`.
    fn scan(&self, from: &[u8], to: &[u8], visit: Visit<'_>) -> Result<(), RowsError>;
}

/// The rows cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RowsError {
    #[error("cannot access the rows: {}", in_words(.0))]
    Engine(#[from] fjall::Error),
    #[error(transparent)]
    Damaged(damage::Damage),
}

/// The operating system's error, if that is what has failed.
pub(crate) const fn system_error(error: &fjall::Error) -> Option<&std::io::Error> {
    if let fjall::Error::Io(error) | fjall::Error::Storage(fjall::LsmError::Io(error)) = error {
        Some(error)
    } else {
        None
    }
}

pub(crate) fn in_words(error: &fjall::Error) -> String {
    match (system_error(error), error) {
        (Some(error), _) => error.to_string(),
        (_, fjall::Error::Locked) => "another process has the store open".to_owned(),
        (_, fjall::Error::Poisoned) => "a write has failed, perhaps because the disk is full".to_owned(),
        _ => error.to_string(),
    }
}

impl From<RowsError> for PortError {
    fn from(error: RowsError) -> Self {
        Self::new(PortErrorKind::Unavailable, error.to_string())
    }
}

/// Scans with a visitor that may fail, and that returns whether the scan should continue.
pub(crate) fn try_scan(
    rows: &dyn Snapshot,
    from: &[u8],
    to: &[u8],
    mut visit: impl FnMut(&[u8], &[u8]) -> Result<bool, PortError>,
) -> Result<(), PortError> {
    let mut outcome = Ok(());
    rows.scan(from, to, &mut |row, value| match visit(row, value) {
        Ok(true) => ControlFlow::Continue(()),
        Ok(false) => ControlFlow::Break(()),
        Err(error) => {
            outcome = Err(error);
            ControlFlow::Break(())
        }
    })?;
    outcome
}
