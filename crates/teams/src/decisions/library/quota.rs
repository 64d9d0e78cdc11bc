//! The library's settings, which include the storage quota.

use serde::{Deserialize, Serialize};
use sn17_core::library::Library;
use sn17_core::record::keys;
use sn17_core::transaction::{Decision, Transaction};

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
