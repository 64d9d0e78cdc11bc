//! The entries of tasks as records. Those of one team lie together, the latest first.

use std::collections::BTreeMap;

use futures_util::future::try_join_all;
use sn17_core::TaskId;
use sn17_core::state::{KeyHash, Task};
use sn17_domain::library::labels::{self, LabelChange};
use sn17_domain::record;
use sn17_domain::stored::{self, keys};
use sn17_domain::task::metadata::TaskMetadata;

use crate::ports::PortResult;
use crate::records::{Record, RecordRange};
use crate::transaction::transact;
use crate::{App, Caller};

/// The entries of a page of tasks lie side by side, unless some have outlived their tasks. So many of those are read over.
const STRANGERS_MAX: usize = 16;

/// A value as it stands in an entry's JSON.
pub(crate) fn as_stored(value: &impl serde::Serialize) -> String {
    serde_json::to_string(value).expect("the parts of an entry have no maps")
}

impl App {
    /// Whether a task can have a name and tags. One in the library keeps them if the network becomes a competition.
    pub fn takes_labels(&self, task: &Task) -> bool {
        stored::has_labels(task, &self.regime)
    }

    /// Changes the name or the tags of a task that [takes them](Self::takes_labels), if the caller has it.
    pub async fn relabel(&self, caller: &Caller, id: TaskId, change: &LabelChange) -> PortResult<()> {
        let caller = caller.clone();
        let change = change.clone();
        transact(self, move |tx| labels::relabel(tx, &caller, id, &change)).await
    }
}

/// An empty one if the task has none.
pub(crate) async fn metadata_of(app: &App, id: TaskId, task: &Task) -> PortResult<TaskMetadata> {
    if !stored::may_have_metadata(task, &app.regime) {
        return Ok(TaskMetadata::default());
    }
    Ok(app.record(&keys::metadata(task.owner, id).id).await?.unwrap_or_default())
}

/// The entries of tasks that follow each other in a library, mostly with one call.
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
