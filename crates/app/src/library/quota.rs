//! Reads and changes the library's settings and storage quota.

use sn17_teams::decisions::library::quota::{self, LibraryChange};
use sn17_teams::model::access::SMOKE_OWNER;
use sn17_teams::model::library::room::Library;
use sn17_teams::model::queue::performance::Performance;

use crate::ports::PortResult;
use crate::records::{ONLY, Record};
use crate::teams::finding::task_owners;
use crate::transaction::transact;
use crate::{App, Caller};

/// A network with more API keys than this counts as used, even if the keys have no tasks.
const NEW_NETWORK_KEYS_MAX: usize = 32;

impl App {
    /// The library's stored settings and size, or the defaults that the first task would store.
    pub async fn library(&self) -> PortResult<Library> {
        match self.record(ONLY).await? {
            Some(library) => Ok(library),
            None => Ok(Library::new(is_unused(self).await?)),
        }
    }

    /// Returns `None` in a competition, where tasks expire regardless of the settings.
    pub async fn active_library(&self) -> PortResult<Option<Library>> {
        if self.policy.has_entries() { self.library().await.map(Some) } else { Ok(None) }
    }

    /// Whether the next task must first store the library's default settings.
    pub async fn lacks_library_settings(&self) -> PortResult<bool> {
        Ok(self.policy.has_entries() && self.record::<Library>(ONLY).await?.is_none())
    }

    pub async fn change_library(&self, change: LibraryChange) -> PortResult<Library> {
        let initial = self.library().await?;
        transact(self, move |tx| quota::configure(tx, change, initial)).await
    }
}

/// The library for the caller's next task, or `None` if that task will expire.
pub(crate) async fn library_for_new_task(app: &App, caller: &Caller) -> PortResult<Option<Library>> {
    if !app.policy.has_entries() || caller.key.owner == SMOKE_OWNER {
        return Ok(None);
    }
    let library = match app.record::<Library>(ONLY).await? {
        Some(library) => library,
        // Store the defaults now, because the network no longer looks unused after this task.
        None => Box::pin(app.change_library(LibraryChange::default())).await?,
    };
    Ok(library.keeps.then_some(library))
}

/// Only an unused network gets a library by default. Clients of an upgraded network may rely on their prompts being deleted.
async fn is_unused(app: &App) -> PortResult<bool> {
    let ledger = &app.ports.ledger;
    let has_had_results = !ledger.list_records(app.now(), Performance::KIND).await?.is_empty();
    let keys = ledger.api_keys().await?;
    if has_had_results || keys.len() > NEW_NETWORK_KEYS_MAX {
        return Ok(false);
    }
    for hash in task_owners(app).await? {
        if !ledger.tasks_of(app.now(), &hash, None, 1).await?.is_empty() {
            return Ok(false);
        }
    }
    Ok(true)
}
