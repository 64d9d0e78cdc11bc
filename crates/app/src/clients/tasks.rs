//! What clients can see and do with a task of theirs besides fetching its best result: every result with its score, the
//! place in line, waiting for a change, cancelling, deleting.

use std::collections::BTreeMap;

use futures_util::future;
use sn17_core::index::OpenPosition;
use sn17_core::ledger::{LoadSpec, Step, Stored, View};
use sn17_core::state::{Item, Key, Prompt, Task, TaskResult, TaskState, Verdict};
use sn17_core::{Hotkey, TaskId, UnixMs, index, task};
use sn17_wire::v1::Waiting;

use crate::clients::keeping::blobs_of;
use crate::clients::requests::prompt_key;
use crate::files::originals::OriginalOffer;
use crate::files::pictures::preview_keys;
use crate::on_demand::Refused;
use crate::ports::{BlobKey, BlobRead, PortError, PortErrorKind, PortResult};
use crate::{App, Caller};

/// A task as its client sees it.
#[derive(Clone, Debug)]
pub struct TaskDetails {
    pub id: TaskId,
    /// Its revision, which each change increments.
    pub rev: u64,
    /// When its record and its files are deleted; none while it is open.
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
    pub refused: Vec<Refused>,
    /// The same.
    pub miner_names: BTreeMap<Hotkey, String>,
    /// Empty in lists.
    pub originals: BTreeMap<Hotkey, OriginalOffer>,
    /// What it waits for, while it is open on demand.
    pub waiting: Option<Waiting>,
}

impl App {
    /// A task of this caller with all that there is to know about it. None if it does not exist or belongs to another key.
    pub async fn task_details(&self, caller: &Caller, id: TaskId) -> PortResult<Option<TaskDetails>> {
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Task(id)])).await?;
        match view.get(&Key::Task(id)) {
            Some(stored) => self.with_verdicts(self.details_of(caller, id, stored.clone()).await?).await,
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
            Some(stored) => self.with_verdicts(self.details_of(caller, id, stored).await?).await,
            None => Ok(None),
        }
    }

    async fn details_of(
        &self,
        caller: &Caller,
        id: TaskId,
        stored: Stored,
    ) -> PortResult<Option<TaskDetails>> {
        let Stored { rev, expires, item: Item::Task(mut task), .. } = stored else { return Ok(None) };
        if task.owner != caller.hash {
            return Ok(None);
        }
        let now = self.now();
        let ahead = match index::open_entry(id, &Item::Task(task.clone())) {
            Some((queue, position)) if task.holders.is_empty() && task.loans.is_empty() => {
                self.ports.ledger.tasks_ahead(queue, position).await?
            }
            Some(_) | None => None,
        };
        task.state = task.state_at(now);
        // A task that has ended by the clock alone says already what is about to be written.
        let has_ended = task.state != TaskState::Open;
        let expires = expires.or_else(|| has_ended.then(|| task.expires_after(now, &self.policy)));
        let (withholds_files, (verdicts, refused, miner_names, originals)) =
            (self.withholds_files(&task), Default::default());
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
        }))
    }

    async fn with_verdicts(&self, details: Option<TaskDetails>) -> PortResult<Option<TaskDetails>> {
        let Some(details) = details else { return Ok(None) };
        let verdicts = self.verdicts(details.id, &details.task.results, self.now()).await?;
        let (refused, mut miner_names) =
            (self.refused_results(details.id, &details.task).await?, BTreeMap::new());
        if self.regime.names_miners_to_clients() && details.task.holders.iter().any(|holder| holder.finished)
        {
            miner_names = self.miner_names().await?;
            miner_names.retain(|hotkey, _| details.task.has_holder(hotkey));
        }
        let originals = self.originals(details.id, &details.task).await?;
        let waiting = self.waiting_of(&[(details.id, &details.task)]).await?.remove(&details.id);
        Ok(Some(TaskDetails { verdicts, refused, miner_names, originals, waiting, ..details }))
    }

    pub(crate) async fn verdicts(
        &self,
        id: TaskId,
        results: &[TaskResult],
        now: UnixMs,
    ) -> PortResult<BTreeMap<Hotkey, Verdict>> {
        if results.is_empty() {
            return Ok(BTreeMap::new());
        }
        let load = LoadSpec::keys(results.iter().map(|result| Key::Submission(id, result.hotkey)));
        let view = self.ports.ledger.read(now, load).await?;
        let verdict = |result: &TaskResult| {
            let (_, submission) = view.submission(id, &result.hotkey)?;
            Some((result.hotkey, *submission.state.verdict()?))
        };
        Ok(results.iter().filter_map(verdict).collect())
    }

    /// The caller's tasks that are older than `before`, the latest first, and where the next page begins.
    pub async fn tasks(
        &self,
        caller: &Caller,
        before: Option<OpenPosition>,
        limit: usize,
    ) -> PortResult<(Vec<TaskDetails>, Option<OpenPosition>)> {
        let found = self.ports.ledger.tasks_of(self.now(), &caller.hash, before, limit).await?;
        let next = found.last().filter(|_| found.len() == limit).map(|(position, _)| *position);
        let details =
            found.into_iter().map(|(position, stored)| self.details_of(caller, position.task, stored));
        let mut all: Vec<TaskDetails> = future::try_join_all(details).await?.into_iter().flatten().collect();
        let mut waiting = self.waiting_of(&Vec::from_iter(all.iter().map(|one| (one.id, &one.task)))).await?;
        for details in &mut all {
            details.waiting = waiting.remove(&details.id);
        }
        Ok((all, next))
    }

    /// Ends an open task of this caller without a result. False if it has none with this id.
    pub async fn cancel_task(&self, caller: &Caller, id: TaskId) -> PortResult<bool> {
        if self.task_of(caller, id).await?.is_none() {
            return Ok(false);
        }
        self.cancel_any_task(id).await.map(|()| true)
    }

    async fn cancel_any_task(&self, id: TaskId) -> PortResult<()> {
        let (now, policy) = (self.now(), self.policy);
        let decide = move |view: &_| task::cancel(view, id, now, &policy);
        self.transact(now, LoadSpec::keys([Key::Task(id)]), decide).await.map(drop)
    }

    /// Deletes a task of this caller with its prompt, its pictures, splats and meshes; an open one is cancelled first. The proof
    /// of the miners' consent stays (SB-5), without the prompt. A submission that waits for its score is left to expire.
    /// False if the caller has no such task.
    ///
    /// # Errors
    /// Those of the ports. The blobs are deleted before the record, so a failed call can be repeated.
    pub async fn delete_task(&self, caller: &Caller, id: TaskId) -> PortResult<bool> {
        Ok(self.task_of(caller, id).await?.is_some() && self.delete_any_task(id).await?)
    }

    pub(crate) async fn delete_any_task(&self, id: TaskId) -> PortResult<bool> {
        self.cancel_any_task(id).await?;
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Task(id)])).await?;
        let Some(task) = view.task(id).map(|(_, task)| task.clone()) else { return Ok(false) };
        let makers = task.holders.iter().map(|holder| holder.hotkey);
        let makers: Vec<Hotkey> = makers.chain(task.loans.iter().map(|loan| loan.validator)).collect();
        let mut blobs: Vec<BlobKey> = makers.iter().flat_map(|hotkey| preview_keys(id, *hotkey)).collect();
        let refused = self.refused_results(id, &task).await?;
        let results = task.results.iter().chain(refused.iter().map(|refused| &refused.result));
        let meshed: Vec<Hotkey> = results.map(|result| result.hotkey).collect();
        blobs.extend(self.mesh_blobs(id, &meshed).await?);
        blobs.extend(self.original_blobs(id).await?);
        for hotkey in makers {
            blobs.extend(self.forget_submission(id, hotkey).await?.map(BlobKey));
        }
        blobs.extend(blobs_of(&task));
        blobs.push(prompt_key(id));
        blobs.sort_by(|one, other| one.0.cmp(&other.0));
        blobs.dedup();
        self.delete_blobs(&blobs).await?;
        let now = self.now();
        let decide = move |view: &_| task::delete(view, id, now);
        let deleted = self.change_task(id, decide).await?;
        // Another request may have kept it meanwhile.
        if let Some(kept) = deleted.filter(|deleted| deleted.extras().kept != task.extras().kept) {
            self.delete_blobs(&blobs_of(&kept)).await?;
        }
        Ok(true)
    }

    pub(crate) async fn delete_blobs(&self, blobs: &[BlobKey]) -> PortResult<()> {
        future::try_join_all(blobs.iter().map(|blob| self.ports.blobs.delete(blob))).await.map(drop)
    }

    /// Runs a decision on a task that has ended.
    pub(crate) async fn change_task<R: Send + 'static>(
        &self,
        id: TaskId,
        decide: impl FnMut(&View) -> Step<R> + Send + 'static,
    ) -> PortResult<R> {
        self.transact(self.now(), LoadSpec::keys([Key::Task(id)]), decide).await
    }

    /// Whether the caller has this task. If it has ended by the clock alone, that is written now, so that it can be changed.
    pub async fn owns(&self, caller: &Caller, id: TaskId) -> PortResult<bool> {
        let Some(task) = self.task_of(caller, id).await? else { return Ok(false) };
        if task.state != task.state_at(self.now()) {
            self.finalise(id).await?;
        }
        Ok(true)
    }

    /// Removes the prompt from the record of a submission. Returns its blob.
    async fn forget_submission(&self, id: TaskId, hotkey: Hotkey) -> PortResult<Option<String>> {
        let load = LoadSpec::keys([Key::Submission(id, hotkey)]);
        let decide = move |view: &_| task::forget_submission(view, id, hotkey);
        self.transact(self.now(), load, decide).await
    }

    /// While a task is open, so that nobody submits a copy of a result.
    pub(crate) fn withholds_files(&self, task: &Task) -> bool {
        self.regime.withholds_open_results() && task.state_at(self.now()) == TaskState::Open
    }

    /// The splat of one of the task's results, as the miner sent it. None while it is withheld.
    pub async fn result_splat(&self, task: &Task, result: &TaskResult) -> PortResult<Option<BlobRead>> {
        if self.withholds_files(task) {
            return Ok(None);
        }
        self.blob_if_any(&BlobKey(result.blob.clone())).await
    }

    /// The picture that a task was made from. None if its prompt is a text.
    pub async fn prompt_picture(&self, task: &Task) -> PortResult<Option<BlobRead>> {
        match &task.prompt {
            Prompt::Image { blob, .. } => self.blob_if_any(&BlobKey(blob.clone())).await,
            Prompt::Text(_) => Ok(None),
        }
    }

    pub(crate) async fn blob_if_any(&self, key: &BlobKey) -> PortResult<Option<BlobRead>> {
        match self.ports.blobs.get(key).await {
            Ok(read) => Ok(Some(read)),
            Err(PortError { kind: PortErrorKind::NotFound, .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }
}
