//! What clients can see and do with a task of theirs besides fetching its best result: every result with its score, the
//! place in line, waiting for a change, cancelling, deleting.

use std::collections::BTreeMap;

use sn17_core::choices::is_too_close;
use sn17_core::ledger::{LoadSpec, Stored};
use sn17_core::library::Maker;
use sn17_core::state::{Item, Key, KeyHash, Task, TaskResult, TaskState, Verdict};
use sn17_core::{Hotkey, TaskId, UnixMs, index};
use sn17_domain::queue::allowed_miners::find_miner;
use sn17_domain::results::RejectedResult;
use sn17_domain::task::Retention;
use sn17_domain::task::metadata::TaskMetadata;
use sn17_domain::warnings::used_seed;
use sn17_wire::ss58;
use sn17_wire::v1::{Waiting, Warning};

use crate::clients::warnings::warnings_of;
use crate::files::results::withholds_files;
use crate::files::source_meshes::{SourceMeshOffer, offers_and_gaps};
use crate::library::metadata::metadata_of;
use crate::ports::PortResult;
use crate::queue::follow_up::finalise;
use crate::queue::miners::waiting_of;
use crate::{App, Caller};

/// A task as its client sees it.
#[derive(Clone, Debug)]
pub struct TaskDetails {
    pub id: TaskId,
    /// Its revision, which each change increments.
    pub rev: u64,
    /// When its record and its files are deleted; none while it is open, and in the library.
    pub expires: Option<UnixMs>,
    /// The task. Its state is that of the present, see [`Task::state_at`].
    pub task: Task,
    /// How many tasks are ahead of it in line; none once a miner has it, or if this host cannot count them.
    pub ahead: Option<u64>,
    /// What the scores of its results were computed from, by [`TaskResult::hotkey`]. Empty in lists, which would need a read
    /// for each task.
    pub verdicts: BTreeMap<Hotkey, Verdict>,
    /// Whether the splats of its results cannot be fetched yet.
    pub withholds_files: bool,
    /// Only on demand, and empty in lists.
    pub rejected: Vec<RejectedResult>,
    /// Only on demand.
    pub miner_names: BTreeMap<Hotkey, String>,
    /// Empty in lists.
    pub source_meshes: BTreeMap<Hotkey, SourceMeshOffer>,
    /// What it waits for, while it is open on demand.
    pub waiting: Option<Waiting>,
    /// In a competition it has nothing but choices.
    pub metadata: TaskMetadata,
    /// The account of the key that looks at it.
    pub viewer: KeyHash,
    /// Whether the judge cannot tell its best result from another.
    pub is_too_close: bool,
    pub warnings: Vec<Warning>,
}

impl TaskDetails {
    /// The seed that a miner was given, unless its generator ignored the seed.
    pub fn used_seed(&self, hotkey: &Hotkey) -> Option<u32> {
        used_seed(self.id, &self.task, &self.metadata, hotkey)
    }
}

impl App {
    /// A task of this caller with all that there is to know about it. None if it does not exist or belongs to another key.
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

    /// Waits until the task has changed since revision `rev`, and returns it then. None once the clock reaches `until`, if the
    /// task belongs to another key, and when the host is [about to stop](Self::leave).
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

    /// Whether the caller has this task. If it has ended by the clock alone, that is written now, so that it can be changed.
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
    let ahead = match index::open_entry(id, &Item::Task(task.clone())) {
        Some((queue, position)) if task.holders.is_empty() && task.loans.is_empty() => {
            app.ports.ledger.tasks_ahead(queue, position).await?
        }
        Some(_) | None => None,
    };
    task.state = task.state_at(now);
    // A task that has ended by the clock alone says already what is about to be written.
    let is_expiring = task.state != TaskState::Open && !Retention::of(&task).is_library();
    let expires = expires.or_else(|| is_expiring.then(|| task.expires_after(now, &app.policy)));
    let (withholds_files, (verdicts, rejected, miner_names, source_meshes)) =
        (withholds_files(app, &task), Default::default());
    let is_too_close = are_results_too_close(app, &task, &metadata);
    let warnings = warnings_of(app, id, &task, &metadata).await?;
    Ok(Some(TaskDetails {
        id,
        rev,
        expires,
        task,
        ahead,
        verdicts,
        withholds_files,
        rejected,
        miner_names,
        source_meshes,
        waiting: None,
        metadata,
        viewer: caller.account,
        is_too_close,
        warnings,
    }))
}

fn are_results_too_close(app: &App, task: &Task, metadata: &TaskMetadata) -> bool {
    is_too_close(task, metadata.votes.as_ref(), app.regime.close_scores())
}

async fn with_verdicts(app: &App, details: Option<TaskDetails>) -> PortResult<Option<TaskDetails>> {
    let Some(details) = details else { return Ok(None) };
    let verdicts = load_verdicts(app, details.id, &details.task.results, app.now()).await?;
    let rejected = app.rejected_results(details.id, &details.task).await?;
    let mut metadata = metadata_of(app, details.id, &details.task).await?;
    let source_meshes = offers_and_gaps(app, details.id, &details.task, &mut metadata).await?;
    let warnings = warnings_of(app, details.id, &details.task, &metadata).await?;
    let waiting = waiting_of(app, &[(details.id, &details.task, &metadata)]).await?.remove(&details.id);
    let is_too_close = are_results_too_close(app, &details.task, &metadata);
    let mut details = TaskDetails {
        verdicts,
        rejected,
        source_meshes,
        waiting,
        metadata,
        is_too_close,
        warnings,
        ..details
    };
    name_miners(app, std::slice::from_mut(&mut details)).await?;
    Ok(Some(details))
}

/// Adds the names of the tasks' miners: those of today, or else those that they had.
pub(crate) async fn name_miners(app: &App, tasks: &mut [TaskDetails]) -> PortResult<()> {
    let has_answer = |details: &TaskDetails| details.task.holders.iter().any(|holder| holder.finished);
    if !app.regime.names_miners_to_clients() || !tasks.iter().any(has_answer) {
        return Ok(());
    }
    let names = app.miner_names().await?;
    for details in tasks {
        let former = details.metadata.makers.iter().map(|maker| (maker.hotkey, maker.name.clone()));
        let holders = details.task.holders.iter().map(|holder| holder.hotkey);
        let present = holders.filter_map(|hotkey| Some((hotkey, names.get(&hotkey)?.clone())));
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
    /// The miner that a client means by an address, or by a name that this task shows.
    pub fn miner_called(&self, name: &str) -> Option<Hotkey> {
        let as_maker = |(hotkey, name): (&Hotkey, &String)| Maker { hotkey: *hotkey, name: name.clone() };
        let named: Vec<Maker> = self.miner_names.iter().map(as_maker).collect();
        ss58::decode(name).ok().or_else(|| Some(find_miner(&named, name)?.hotkey))
    }
}
