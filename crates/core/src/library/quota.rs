//! Counts the library's bytes against the storage quota. A competition can delete a task that an on-demand network has stored.

use crate::library::Library;
use crate::record::keys;
use crate::transaction::{Decision, Transaction};

pub fn resize(tx: &mut Transaction<'_>, added_bytes: u64, freed_bytes: u64) -> Decision<()> {
    // All teams share this record, so tasks without files must not contend for it.
    if added_bytes == freed_bytes {
        return Ok(());
    }
    let mut library = tx.get(&keys::library())?.unwrap_or(Library::new(true));
    library.used_bytes = (library.used_bytes + added_bytes).saturating_sub(freed_bytes);
    tx.put(&keys::library(), &library)
}
