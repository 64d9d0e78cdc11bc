//! The library's settings, and its storage quota.

use serde::{Deserialize, Serialize};
use sn17_core::transaction::{Decision, Transaction};

use crate::model::keys;
use crate::model::library::room::Library;

/// The body of `PUT /admin/library`. An omitted field leaves its setting unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LibraryChange {
    pub keeps: Option<bool>,
    /// The storage quota.
    pub room_bytes: Option<u64>,
}

/// Applies the operator's change. `initial` holds the settings of a network that has stored none yet.
pub fn configure(tx: &mut Transaction<'_>, change: LibraryChange, initial: Library) -> Decision<Library> {
    let stored = tx.get(&keys::library())?;
    let mut library = stored.unwrap_or(initial);
    library.keeps = change.keeps.unwrap_or(library.keeps);
    library.room_bytes = change.room_bytes.unwrap_or(library.room_bytes);
    if stored != Some(library) {
        tx.put(&keys::library(), &library)?;
    }
    Ok(library)
}

/// Counts a change of a task's files against the storage quota.
pub fn resize(tx: &mut Transaction<'_>, added_bytes: u64, freed_bytes: u64) -> Decision<()> {
    // All teams share this record, so tasks without files must not contend for it.
    if added_bytes == freed_bytes {
        return Ok(());
    }
    let mut library = tx.get(&keys::library())?.unwrap_or(Library::new(true));
    library.used_bytes = (library.used_bytes + added_bytes).saturating_sub(freed_bytes);
    tx.put(&keys::library(), &library)
}
