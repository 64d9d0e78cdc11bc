//! What clients can see and do with a task of theirs besides fetching its best result: every result with its score, the
//! place in line, waiting for a change, cancelling, deleting.

use std::collections::BTreeMap;

use futures_util::future;
use sn17_core::choices::is_too_close;
use sn17_core::ledger::{LoadSpec, Stored};
use sn17_core::library::filing;
use sn17_core::state::{Item, Key, KeyHash, Prompt, Task, TaskResult, TaskState, Verdict};
use sn17_core::{Hotkey, TaskId, UnixMs, index, task};
use sn17_domain::lifecycle::deletion;
use sn17_domain::results::{self, RejectedResult};
use sn17_domain::task::Retention;
use sn17_domain::task::metadata::TaskMetadata;
use sn17_domain::warnings::used_seed;
use sn17_wire::v1::{Waiting, Warning};

use crate::clients::keeping::blobs_of;
use crate::clients::requests::prompt_key;
use crate::clients::warnings::warnings_of;
use crate::files::meshes::choices::mesh_blobs;
use crate::files::originals::{OriginalOffer, original_blobs, originals_updating};
use crate::files::pictures::preview_keys;
use crate::library::entries::entry_of;
use crate::library::filed_blobs;
use crate::on_demand::miners::waiting_of;
use crate::operations::upkeep::finalise;
use crate::ports::{BlobKey, BlobRead, PortError, PortErrorKind, PortResult};
use crate::transaction::{apply_rule, transact};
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
    pub refused: Vec<RejectedResult>,
    /// Only on demand.
    pub miner_names: BTreeMap<Hotkey, String>,
    /// Empty in lists.
    pub originals: BTreeMap<Hotkey, OriginalOffer>,
    /// What it waits for, while it is open on demand.
    pub waiting: Option<Waiting>,
    /// In a competition it has nothing but choices.
    pub entry: TaskMetadata,
    /// The account of the key that looks at it.
    pub viewer: KeyHash,
    /// Whether the judge cannot tell its best result from another.
    pub is_too_close: bool,
    pub warnings: Vec<Warning>,
}

impl TaskDetails {
    /// The seed that a miner was given, unless its generator ignored the seed.
    pub fn used_seed(&self, hotkey: &Hotkey) -> Option<u32> {
        used_seed(self.id, &self.task, &self.entry, hotkey)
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

    /// Ends an open task of this caller without a result. False if it has none with this id.
    pub async fn cancel_task(&self, caller: &Caller, id: TaskId) -> PortResult<bool> {
        if self.task_of(caller, id).await?.is_none() {
            return Ok(false);
        }
        cancel_any_task(self, id).await.map(|()| true)
    }

    /// Deletes a task of this caller with its prompt, its pictures, splats and meshes; an open one is cancelled first. The proof
    /// of the miners' consent stays (SB-5), without the prompt. A submission that waits for its score is left to expire.
    /// False if the caller has no such task.
    ///
    /// # Errors
    /// Those of the ports. The blobs are deleted before the record, so a failed call can be repeated.
    pub async fn delete_task(&self, caller: &Caller, id: TaskId) -> PortResult<bool> {
        Ok(self.task_of(caller, id).await?.is_some() && delete_any_task(self, id).await?)
    }

    /// Whether the caller has this task. If it has ended by the clock alone, that is written now, so that it can be changed.
    pub async fn owns(&self, caller: &Caller, id: TaskId) -> PortResult<bool> {
        let Some(task) = self.task_of(caller, id).await? else { return Ok(false) };
        if task.state != task.state_at(self.now()) {
            finalise(self, id).await?;
        }
        Ok(true)
    }

    /// The splat of one of the task's results, as the miner sent it. None while it is withheld.
    pub async fn result_splat(&self, task: &Task, result: &TaskResult) -> PortResult<Option<BlobRead>> {
        if withholds_files(self, task) {
            return Ok(None);
        }
        blob_if_any(self, &BlobKey(result.blob.clone())).await
    }

    /// The picture that a task was made from. None if its prompt is a text.
    pub async fn prompt_picture(&self, task: &Task) -> PortResult<Option<BlobRead>> {
        match &task.prompt {
            Prompt::Image { blob, .. } => blob_if_any(self, &BlobKey(blob.clone())).await,
            Prompt::Text(_) => Ok(None),
        }
    }
}

pub(crate) async fn details_of(
    app: &App,
    caller: &Caller,
    id: TaskId,
    stored: Stored,
    entry: TaskMetadata,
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
    let (withholds_files, (verdicts, refused, miner_names, originals)) =
        (withholds_files(app, &task), Default::default());
    let is_too_close = are_results_too_close(app, &task, &entry);
    let warnings = warnings_of(app, id, &task, &entry).await?;
    Ok(Some(TaskDetails {
        id,
        rev,
        expires,
        task,
        ahead,
        verdicts,
        withholds_files,
        refused,
        miner_names,
        originals,
        waiting: None,
        entry,
        viewer: caller.account,
        is_too_close,
        warnings,
    }))
}

fn are_results_too_close(app: &App, task: &Task, entry: &TaskMetadata) -> bool {
    is_too_close(task, entry.votes.as_ref(), app.regime.close_scores())
}

async fn with_verdicts(app: &App, details: Option<TaskDetails>) -> PortResult<Option<TaskDetails>> {
    let Some(details) = details else { return Ok(None) };
    let verdicts = load_verdicts(app, details.id, &details.task.results, app.now()).await?;
    let refused = app.refused_results(details.id, &details.task).await?;
    let mut entry = entry_of(app, details.id, &details.task).await?;
    let originals = originals_updating(app, details.id, &details.task, &mut entry).await?;
    let warnings = warnings_of(app, details.id, &details.task, &entry).await?;
    let waiting = waiting_of(app, &[(details.id, &details.task, &entry)]).await?.remove(&details.id);
    let is_too_close = are_results_too_close(app, &details.task, &entry);
    let mut details =
        TaskDetails { verdicts, refused, originals, waiting, entry, is_too_close, warnings, ..details };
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
        let former = details.entry.makers.iter().map(|maker| (maker.hotkey, maker.name.clone()));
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

async fn cancel_any_task(app: &App, id: TaskId) -> PortResult<()> {
    let (now, policy) = (app.now(), app.policy);
    let decide = move |view: &_| task::cancel(view, id, now, &policy);
    apply_rule(app, now, LoadSpec::keys([Key::Task(id)]), decide).await.map(drop)
}

pub(crate) async fn delete_any_task(app: &App, id: TaskId) -> PortResult<bool> {
    cancel_any_task(app, id).await?;
    let view = app.ports.ledger.read(app.now(), LoadSpec::keys([Key::Task(id)])).await?;
    let Some(task) = view.task(id).map(|(_, task)| task.clone()) else { return Ok(false) };
    let makers: Vec<Hotkey> = filing::makers(&task).collect();
    let mut blobs: Vec<BlobKey> = makers.iter().flat_map(|hotkey| preview_keys(id, *hotkey)).collect();
    let refused = app.refused_results(id, &task).await?;
    let results = task.results.iter().chain(refused.iter().map(|refused| &refused.result));
    let meshed: Vec<Hotkey> = results.map(|result| result.hotkey).collect();
    blobs.extend(mesh_blobs(app, id, &meshed).await?);
    blobs.extend(original_blobs(app, id).await?);
    for hotkey in makers {
        blobs
            .extend(transact(app, move |tx| deletion::forget_submission(tx, id, hotkey)).await?.map(BlobKey));
    }
    if Retention::of(&task).is_library() {
        // Read after the submissions, because a concurrent filing moves these names from the submissions to the entry.
        blobs.extend(entry_of(app, id, &task).await?.uploads.into_iter().map(BlobKey));
    }
    blobs.extend(blobs_of(&task));
    blobs.extend(filed_blobs(id, &task));
    blobs.push(prompt_key(id));
    blobs.sort_by(|one, other| one.0.cmp(&other.0));
    blobs.dedup();
    delete_blobs(app, &blobs).await?;
    forget_messages(app, id, &task).await?;
    let deleted = transact(app, move |tx| deletion::delete(tx, id)).await?;
    // It may have been kept or filed meanwhile.
    if let Some(kept) = deleted.filter(|deleted| Retention::of(deleted) != Retention::of(&task)) {
        delete_blobs(app, &[blobs_of(&kept), filed_blobs(id, &kept)].concat()).await?;
    }
    Ok(true)
}

pub(crate) async fn delete_blobs(app: &App, blobs: &[BlobKey]) -> PortResult<()> {
    future::try_join_all(blobs.iter().map(|blob| app.ports.blobs.delete(blob))).await.map(drop)
}

/// While a task is open, so that nobody submits a copy of a result.
pub(crate) fn withholds_files(app: &App, task: &Task) -> bool {
    results::are_withheld(task, app.now(), &app.regime)
}

pub(crate) async fn blob_if_any(app: &App, key: &BlobKey) -> PortResult<Option<BlobRead>> {
    match app.ports.blobs.get(key).await {
        Ok(read) => Ok(Some(read)),
        Err(PortError { kind: PortErrorKind::NotFound, .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

async fn forget_messages(app: &App, id: TaskId, task: &Task) -> PortResult<()> {
    let mut has_more = true;
    while has_more {
        let task = task.clone();
        has_more = transact(app, move |tx| deletion::forget_messages(tx, id, &task)).await?;
    }
    Ok(())
}
