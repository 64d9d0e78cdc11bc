//! Loads a client's view of a task, including its results, scores and queue position, and waits for a task to change.

use std::collections::BTreeMap;

use sn17_core::ledger::{LoadSpec, Stored};
use sn17_core::state::{Item, Key, KeyHash, Task, TaskResult, TaskState, Verdict};
use sn17_core::task::order::Merits;
use sn17_core::{Hotkey, TaskId, UnixMs, index, ss58};
use sn17_teams::decisions::queue::allowed_miners::find_miner;
use sn17_teams::decisions::source_meshes::SourceMeshOffer;
use sn17_teams::decisions::warnings::used_seed;
use sn17_teams::model::library::catalogue::Maker;
use sn17_teams::model::task::complete_results;
use sn17_teams::model::task::metadata::TaskMetadata;
use sn17_teams::model::task::results::RejectedResult;
use sn17_teams::model::votes::closeness::is_too_close;
use sn17_wire::v1::{Waiting, Warning};

use crate::clients::warnings::warnings_of;
use crate::files::results::withholds_files;
use crate::files::source_meshes::offers_and_gaps;
use crate::library::metadata::metadata_of;
use crate::ports::PortResult;
use crate::queue::follow_up::finalise;
use crate::queue::miners::waiting_of;
use crate::{App, Caller};

/// A task as its client sees it.
#[derive(Clone, Debug)]
pub struct TaskDetails {
    pub id: TaskId,
    /// The revision, which each change increments.
    pub rev: u64,
    /// When the task and its files are deleted. `None` if the task is open or in the library.
    pub expires: Option<UnixMs>,
    /// The task with its state as of now. See [`Task::state_at`].
    pub task: Task,
    /// Number of tasks ahead in the queue. `None` once a miner has the task, or if this host cannot count the tasks.
    pub ahead: Option<u64>,
    /// The verdicts behind the results' scores, by [`TaskResult::hotkey`]. Empty in lists, to save one read per task.
    pub verdicts: BTreeMap<Hotkey, Verdict>,
    /// Whether the results' splats cannot be downloaded yet.
    pub withholds_files: bool,
    /// Only for tasks of an on-demand network or in the library. Empty in lists.
    pub rejected: Vec<RejectedResult>,
    /// Empty in a competition.
    pub miner_names: BTreeMap<Hotkey, String>,
    /// Empty in lists.
    pub source_meshes: BTreeMap<Hotkey, SourceMeshOffer>,
    /// What a queued task is waiting for.
    pub waiting: Option<Waiting>,
    /// A task that was created in a competition has only votes here.
    pub metadata: TaskMetadata,
    /// The caller's account.
    pub viewer: KeyHash,
    /// Whether the judge cannot separate the best result from another result.
    pub is_too_close: bool,
    /// The results' miners, best first. Empty if their [`Merits`] are their scores.
    pub result_order: Vec<Hotkey>,
    pub warnings: Vec<Warning>,
}

impl TaskDetails {
    /// The seed that a miner was given, unless its generator ignored the seed.
    pub fn used_seed(&self, hotkey: &Hotkey) -> Option<u32> {
        used_seed(self.id, &self.task, &self.metadata, hotkey)
    }
}

impl App {
    /// Returns `None` if the task does not exist or the caller cannot see it.
    pub async fn task_details(&self, caller: &Caller, id: TaskId) -> PortResult<Option<TaskDetails>> {
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Task(id)])).await?;
        match view.get(&Key::Task(id)) {
            Some(stored) => {
                with_verdicts(
                    self,
                    details_of(self, caller, id, stored.clone(), TaskMetadata::default()).await?,
                )
                .await
            }
            None => Ok(None),
        }
    }

    /// Waits for a revision after `rev`, and returns the changed task. Returns `None` at `until`, if the caller cannot
    /// see the task, or if the host is [about to stop](Self::leave).
    pub async fn task_after(
        &self,
        caller: &Caller,
        id: TaskId,
        rev: u64,
        until: UnixMs,
    ) -> PortResult<Option<TaskDetails>> {
        let key = Key::Task(id);
        match self.leaving.unless(self.ports.ledger.watch(&key, rev, until)).await.transpose()?.flatten() {
            Some(stored) => {
                with_verdicts(self, details_of(self, caller, id, stored, TaskMetadata::default()).await?)
                    .await
            }
            None => Ok(None),
        }
    }

    /// Whether the caller can see this task. An overdue task is finalised first, so that the caller can change the ended task.
    pub async fn owns(&self, caller: &Caller, id: TaskId) -> PortResult<bool> {
        let Some(task) = self.task_of(caller, id).await? else { return Ok(false) };
        if task.state != task.state_at(self.now()) {
            finalise(self, id).await?;
        }
        Ok(true)
    }
}

pub(crate) async fn details_of(
    app: &App,
    caller: &Caller,
    id: TaskId,
    stored: Stored,
    metadata: TaskMetadata,
) -> PortResult<Option<TaskDetails>> {
    let Stored { rev, expires, item: Item::Task(mut task), .. } = stored else { return Ok(None) };
    if !caller.sees(&task) {
        return Ok(None);
    }
    let now = app.now();
    complete_results(&mut task, &metadata);
    task.state = app.task_state(id, &task, now).await?;
    let ahead = match index::open_entry(id, &Item::Task(task.clone())) {
        Some((queue, position)) if task.holders.is_empty() && task.loans.is_empty() => {
            app.ports.ledger.tasks_ahead(queue, position).await?
        }
        Some(_) | None => None,
    };
    // An overdue task that is not finalised yet reports the expiry that it is about to get.
    let is_expiring = task.state != TaskState::Open && !task.retention.is_library();
    let expires = expires.or_else(|| is_expiring.then(|| task.expires_after(now, &app.policy)));
    let withholds_files = withholds_files(app, &task);
    let is_too_close = are_results_too_close(app, &task, &metadata);
    let result_order = result_order(app, &task);
    let warnings = warnings_of(app, id, &task, &metadata).await?;
    Ok(Some(TaskDetails {
        id,
        rev,
        expires,
        task,
        ahead,
        verdicts: BTreeMap::new(),
        withholds_files,
        rejected: Vec::new(),
        miner_names: BTreeMap::new(),
        source_meshes: BTreeMap::new(),
        waiting: None,
        metadata,
        viewer: caller.account,
        is_too_close,
        result_order,
        warnings,
    }))
}

fn are_results_too_close(app: &App, task: &Task, metadata: &TaskMetadata) -> bool {
    is_too_close(task, &Merits::of(task, &app.policy), metadata.votes.as_ref(), app.policy.close_scores())
}

fn result_order(app: &App, task: &Task) -> Vec<Hotkey> {
    let merits = Merits::of(task, &app.policy);
    if merits.are_scores() {
        return Vec::new();
    }
    task.best_first(&merits).into_iter().map(|result| task.maker(result)).collect()
}

async fn with_verdicts(app: &App, details: Option<TaskDetails>) -> PortResult<Option<TaskDetails>> {
    let Some(mut details) = details else { return Ok(None) };
    let verdicts = load_verdicts(app, details.id, &details.task.results, app.now()).await?;
    let rejected = app.rejected_results(details.id, &details.task).await?;
    let mut metadata = metadata_of(app, details.id, &details.task).await?;
    complete_results(&mut details.task, &metadata);
    let source_meshes = offers_and_gaps(app, details.id, &details.task, &mut metadata).await?;
    let warnings = warnings_of(app, details.id, &details.task, &metadata).await?;
    let waiting = waiting_of(app, &[(details.id, &details.task, &metadata)]).await?.remove(&details.id);
    let is_too_close = are_results_too_close(app, &details.task, &metadata);
    let result_order = result_order(app, &details.task);
    let mut details = TaskDetails {
        verdicts,
        rejected,
        source_meshes,
        waiting,
        metadata,
        is_too_close,
        result_order,
        warnings,
        ..details
    };
    name_miners(app, std::slice::from_mut(&mut details)).await?;
    Ok(Some(details))
}

/// Adds the current names of the tasks' miners, falling back to the names in the metadata.
pub(crate) async fn name_miners(app: &App, tasks: &mut [TaskDetails]) -> PortResult<()> {
    let has_answer = |details: &TaskDetails| details.task.holders.iter().any(|holder| holder.finished);
    if !app.policy.names_miners_to_clients() || !tasks.iter().any(has_answer) {
        return Ok(());
    }
    let names = app.miner_names().await?;
    for details in tasks {
        let former = details.metadata.makers.iter().map(|maker| (maker.hotkey, maker.name.clone()));
        let holders = details.task.holders.iter().map(|holder| holder.hotkey);
        // A warning can name a miner that never took the task.
        let hotkeys = holders.chain(details.metadata.warnings.iter().map(|warning| warning.hotkey));
        let present = hotkeys.filter_map(|hotkey| Some((hotkey, names.get(&hotkey)?.clone())));
        details.miner_names = former.chain(present).collect();
    }
    Ok(())
}

pub(crate) async fn load_verdicts(
    app: &App,
    id: TaskId,
    results: &[TaskResult],
    now: UnixMs,
) -> PortResult<BTreeMap<Hotkey, Verdict>> {
    if results.is_empty() {
        return Ok(BTreeMap::new());
    }
    let load = LoadSpec::keys(results.iter().map(|result| Key::Submission(id, result.hotkey)));
    let view = app.ports.ledger.read(now, load).await?;
    let verdict = |result: &TaskResult| {
        let (_, submission) = view.submission(id, &result.hotkey)?;
        Some((result.hotkey, *submission.state.verdict()?))
    };
    Ok(results.iter().filter_map(verdict).collect())
}

impl TaskDetails {
    /// Resolves an SS58 address, or a miner name that this task shows.
    pub fn miner_called(&self, name: &str) -> Option<Hotkey> {
        let as_maker = |(hotkey, name): (&Hotkey, &String)| Maker { hotkey: *hotkey, name: name.clone() };
        let named: Vec<Maker> = self.miner_names.iter().map(as_maker).collect();
        ss58::decode(name).ok().or_else(|| Some(find_miner(&named, name)?.hotkey))
    }
}
