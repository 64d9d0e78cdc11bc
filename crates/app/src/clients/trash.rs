//! Moves tasks into and out of the trash, and deletes them from it. `sn17_teams::decisions::library::trash` has the decisions.

use futures_util::{StreamExt as _, stream};
use sn17_core::{TaskId, record};
use sn17_teams::decisions::asset::wishes;
use sn17_teams::decisions::library::trash::{self, TrashEntry, TrashRejection};

use crate::assets::update_assets;
use crate::clients::deletion::{delete_any_task, log_change};
use crate::files::removal_limit::removal_time;
use crate::ports::PortResult;
use crate::queue::follow_up::transact_and_follow_up;
use crate::records::{Record as _, RecordRange};
use crate::transaction::transact;
use crate::{App, Caller};

/// Maximum number of tasks that one sweep deletes. A task has some dozen blobs.
const PURGED_MAX: usize = 20;
/// The number of tasks that are deleted concurrently. Each deletion writes the library's size.
const PARALLEL_PURGES: usize = 4;
/// Sorts before the id of every entry.
const BEFORE_ALL: &str = "!";

impl App {
    /// Moves a task to the trash, and cancels the task if it only waits. Safe to repeat.
    pub async fn trash_task(&self, caller: &Caller, id: TaskId) -> PortResult<Result<(), TrashRejection>> {
        let owner = caller.clone();
        match transact(self, move |tx| trash::trash(tx, &owner, id)).await? {
            Ok(true) => log_change(caller, id, "a task was moved to the trash"),
            Ok(false) => {}
            Err(rejection) => return Ok(Err(rejection)),
        }
        transact_and_follow_up(self, move |tx| wishes::stop_unless_wanted(tx, id, false).map(drop)).await?;
        update_assets(self, id).await.map(Ok)
    }

    /// Takes a task out of the trash. Safe to repeat.
    pub async fn restore_task(&self, caller: &Caller, id: TaskId) -> PortResult<Result<(), TrashRejection>> {
        let owner = caller.clone();
        match transact(self, move |tx| trash::restore(tx, &owner, id)).await? {
            Ok(true) => log_change(caller, id, "a task was restored from the trash"),
            Ok(false) => {}
            Err(rejection) => return Ok(Err(rejection)),
        }
        update_assets(self, id).await.map(Ok)
    }

    /// Deletes a task only if the task is still in the trash.
    pub async fn purge_task(&self, caller: &Caller, id: TaskId) -> PortResult<Result<(), TrashRejection>> {
        let owner = caller.clone();
        let entry = match transact(self, move |tx| trash::entry_of(tx, &owner, id)).await? {
            Ok(entry) => entry,
            Err(rejection) => return Ok(Err(rejection)),
        };
        if !purge(self, entry).await? {
            let exists = self.task_of(caller, id).await?.is_some();
            return Ok(Err(if exists { TrashRejection::NotInTrash } else { TrashRejection::UnknownTask }));
        }
        log_change(caller, id, "a task was deleted from the trash");
        Ok(Ok(()))
    }
}

/// Deletes the tasks that have been in the trash the longest, if their time is up. The next sweep repeats a failed deletion.
pub(crate) async fn purge_due_tasks(app: &App) -> PortResult<()> {
    let range = RecordRange {
        kind: TrashEntry::KIND,
        after: BEFORE_ALL.to_owned(),
        last: TrashEntry::last_due_id(removal_time(app)),
        containing: Vec::new(),
        examined_max: PURGED_MAX,
    };
    let mut purges = Vec::new();
    for (id, json) in &app.ports.ledger.page_of_records(app.now(), &range).await?.found {
        purges.push(purge_and_log(app, record::parse(id, json)?));
    }
    stream::iter(purges).buffer_unordered(PARALLEL_PURGES).collect::<()>().await;
    Ok(())
}

async fn purge_and_log(app: &App, entry: TrashEntry) {
    match purge(app, entry).await {
        Ok(true) => tracing::info!(task.id = %entry.task, "a task was deleted after 30 days in the trash"),
        Ok(false) => {}
        Err(error) => {
            tracing::error!(task.id = %entry.task, %error, "a task could not be deleted from the trash");
        }
    }
}

/// Returns false if the task has been restored or was already gone. The entry goes last, so that an interrupted deletion is resumed.
async fn purge(app: &App, entry: TrashEntry) -> PortResult<bool> {
    if !transact(app, move |tx| trash::claim(tx, &entry)).await? {
        return Ok(false);
    }
    let was_there = Box::pin(delete_any_task(app, entry.task)).await?;
    transact(app, move |tx| tx.delete(&entry.key())).await?;
    Ok(was_there)
}
