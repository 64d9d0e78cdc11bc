//! Finds the tasks whose archiving message was lost or failed too often, and archives them before their files expire.

use sn17_core::TaskId;
use sn17_core::ledger::LoadSpec;
use sn17_core::state::{Key, TaskState};
use sn17_teams::model::keys;
use sn17_teams::model::library::catalogue::Shelving;
use sn17_teams::model::library::filing::Round;
use sn17_teams::model::task::metadata::TaskMetadata;

use crate::App;
use crate::files::renewal::renew_late_results;
use crate::library::archive::archive_task;
use crate::library::metadata::as_stored;
use crate::ports::PortResult;
use crate::records::{self, ONLY, Record, RecordRange};

/// The ids of all metadata records sort between these two bounds.
const BEFORE_ALL: &str = "!";
const BEHIND_ALL: &str = "~";
/// Maximum number of metadata records that one sweep examines. The sweep reads up to `TASKS_MAX` of the unarchived tasks.
const RECORDS_MAX: usize = 2000;
const TASKS_MAX: usize = 100;
/// Maximum number of tasks that one sweep archives, because an edge platform limits the number of calls.
const ARCHIVED_MAX: usize = 4;

/// Runs a complete round. A single-process network calls this at startup, before it deletes old files.
pub(crate) async fn archive_all(app: &App) -> PortResult<()> {
    let mut after = Some(BEFORE_ALL.to_owned());
    while let Some(position) = after {
        after = archive_page(app, position).await?;
    }
    Ok(())
}

/// Continues the current round, or starts a new round if one is due.
pub(crate) async fn advance_archive_round(app: &App) -> PortResult<()> {
    let stored = records::read::<Round>(&*app.ports.ledger, app.now(), ONLY).await?;
    let revision = stored.as_ref().map(|stored| stored.rev);
    let mut round = stored.map(|stored| stored.value).unwrap_or_default();
    if round.is_due(app.now()) {
        round = Round { began: app.now(), after: Some(BEFORE_ALL.to_owned()) };
    }
    let Some(after) = round.after else { return Ok(()) };
    round.after = archive_page(app, after).await?;
    // A write conflict is harmless: the other sweep has done the same work.
    records::write(&*app.ports.ledger, app.now(), ONLY, revision, Some(&round)).await.map(drop)
}

/// Returns the id of the last visited metadata record, or `None` at the end of the round.
async fn archive_page(app: &App, after: String) -> PortResult<Option<String>> {
    let range = RecordRange {
        kind: TaskMetadata::KIND,
        after,
        last: BEHIND_ALL.to_owned(),
        containing: vec![vec![as_stored(&Shelving::Unfiled)]],
        examined_max: RECORDS_MAX,
    };
    let page = app.ports.ledger.page_of_records(app.now(), &range).await?;
    let record_ids: Vec<&String> = page.found.keys().take(TASKS_MAX).collect();
    if record_ids.is_empty() {
        return Ok(page.resume);
    }
    let keys = record_ids.iter().filter_map(|record_id| keys::task_of_metadata(record_id)).map(Key::Task);
    let view = app.ports.ledger.read(app.now(), LoadSpec::keys(keys)).await?;
    let has_ended = |id: &TaskId| view.task(*id).is_some_and(|(_, task)| task.state != TaskState::Open);
    let mut archived = 0;
    for (visited, record_id) in (1..).zip(record_ids) {
        if let Some(id) = keys::task_of_metadata(record_id).filter(has_ended) {
            archived += 1;
            if let Some((_, task)) = view.task(id)
                && let Err(error) = renew_late_results(app, id, task).await
            {
                tracing::error!(task.id = %id, %error, "a late result cannot be renewed, and may expire before it is scored");
            }
            // One damaged file must not block the other tasks.
            if let Err(error) = archive_task(app, id).await {
                tracing::error!(task.id = %id, %error, "a task cannot be copied into the library; its files expire two days after its end");
            }
        }
        if archived == ARCHIVED_MAX || visited == TASKS_MAX {
            return Ok(Some(record_id.clone()));
        }
    }
    Ok(page.resume)
}
