//! Reads task metadata. The metadata records of one owner are adjacent, latest first.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use sn17_core::state::{KeyHash, Task};
use sn17_core::{TaskId, record};
use sn17_teams::model::keys;
use sn17_teams::model::task::complete_results;
use sn17_teams::model::task::metadata::{TaskMetadata, has_labels, may_have_metadata};

use crate::App;
use crate::ports::PortResult;
use crate::records::{Record, RecordRange};

/// Number of extra records that a range read allows for. Records that outlived their tasks can lie between a page's records.
const STRANGERS_MAX: usize = 16;

/// A value as it appears in the JSON of a metadata record.
pub(crate) fn as_stored(value: &impl serde::Serialize) -> String {
    serde_json::to_string(value).expect("the metadata has no maps")
}

impl App {
    /// Whether a task can have a name and tags. A task in the library keeps both if the network becomes a competition.
    pub fn takes_labels(&self, task: &Task) -> bool {
        has_labels(task, &self.policy)
    }
}

/// Returns empty metadata if the task has no record.
pub(crate) async fn metadata_of(app: &App, id: TaskId, task: &Task) -> PortResult<TaskMetadata> {
    if !may_have_metadata(task, &app.policy) {
        return Ok(TaskMetadata::default());
    }
    Ok(app.record(&keys::metadata(task.owner, id).id).await?.unwrap_or_default())
}

/// The task, with what only its metadata may know about [the order of its results](complete_results).
pub(crate) async fn completed(app: &App, id: TaskId, mut task: Task) -> PortResult<Task> {
    let metadata = metadata_of(app, id, &task).await?;
    complete_results(&mut task, &metadata);
    Ok(task)
}

/// The metadata of consecutive tasks of one owner. Usually takes one call to the store.
pub(crate) async fn metadata_of_tasks(
    app: &App,
    owner: KeyHash,
    tasks: &[TaskId],
) -> PortResult<BTreeMap<TaskId, TaskMetadata>> {
    let mut by_task = BTreeMap::new();
    let Some((latest, oldest)) = tasks.iter().max().zip(tasks.iter().min()) else { return Ok(by_task) };
    let range = RecordRange {
        kind: TaskMetadata::KIND,
        after: keys::metadata(owner, TaskId(latest.0.saturating_add(1))).id,
        last: keys::metadata(owner, *oldest).id,
        containing: Vec::new(),
        examined_max: tasks.len() + STRANGERS_MAX,
    };
    let page = app.ports.ledger.page_of_records(app.now(), &range).await?;
    let mut unread = Vec::new();
    for task in tasks.iter().copied() {
        let name = keys::metadata(owner, task).id;
        if let Some(json) = page.found.get(&name) {
            by_task.insert(task, record::parse(&name, json)?);
        } else if page.resume.as_ref().is_some_and(|resume| name > *resume) {
            unread.push((task, name));
        }
    }
    let found = try_join_all(unread.iter().map(|(_, name)| app.record(name))).await?;
    by_task.extend(unread.into_iter().zip(found).filter_map(|((task, _), metadata)| Some((task, metadata?))));
    Ok(by_task)
}
