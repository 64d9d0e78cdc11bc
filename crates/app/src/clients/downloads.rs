//! A task's status and results, as the upstream gateway's routes return them.

use std::sync::Arc;

use sn17_core::ledger::LoadSpec;
use sn17_core::record::keys;
use sn17_core::state::{CANCELLED, Key, ModelSet, Origin, Task, TaskState};
use sn17_core::task::failure_reason;
use sn17_core::task::mesh_mode::MeshMode;
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_teams::model::access::Caller;

use crate::App;
use crate::files::blobs::later;
use crate::files::pictures::Picture;
use crate::library::metadata::completed;
use crate::ports::{BlobKey, BlobRead, PortResult};
use crate::slowdown::is_slowed;

/// A task's status as its client sees it.
#[derive(Clone, Debug, PartialEq)]
pub enum TaskStatus {
    /// The task is unknown to this caller, or has no result yet.
    NoResult,
    /// There are results, but a better one may still come. Nothing can be downloaded yet.
    Partial {
        /// Number of results, at least 1.
        results: u32,
    },
    /// A result can be downloaded.
    Success {
        /// The miner of the best result.
        hotkey: Hotkey,
        /// The miner's uid and rating at the time of the result. `None` if the miner is not registered in this network.
        registration: Option<(u16, f64)>,
        /// Whether the result was selected by scores from synthetic model weights.
        synthetic: bool,
        /// The models that scored the result.
        models: ModelSet,
    },
    /// The task ended without a result.
    Failure { reason: String },
}

#[derive(Debug)]
pub struct ResultFile {
    /// The SPZ file.
    pub splat: BlobRead,
    /// Whether the result's score comes from synthetic model weights.
    pub synthetic: bool,
}

/// A link to download a result directly from the blob store.
#[derive(Clone, PartialEq, Eq)]
pub struct ResultLink {
    /// A URL that needs no API key while it is valid.
    pub url: String,
    /// Whether the result's score comes from synthetic model weights.
    pub synthetic: bool,
}

impl std::fmt::Debug for ResultLink {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("ResultLink").field("synthetic", &self.synthetic).finish_non_exhaustive()
    }
}

impl App {
    /// A task that the caller cannot see has the same status as a task that does not exist.
    pub async fn status(&self, caller: &Caller, id: TaskId) -> PortResult<TaskStatus> {
        let now = self.now();
        let view = self.ports.ledger.read(now, LoadSpec::keys([Key::Task(id)])).await?;
        let Some((_, task)) = view.task(id).filter(|(_, task)| caller.sees(task)) else {
            return Ok(TaskStatus::NoResult);
        };
        Ok(match self.task_state(id, task, now).await? {
            TaskState::Open => open_status(self, task),
            TaskState::Failure { reason, .. } => TaskStatus::Failure { reason },
            TaskState::Cancelled { .. } => TaskStatus::Failure { reason: CANCELLED.to_owned() },
            TaskState::Success { .. } => match task.best() {
                Some(best) => TaskStatus::Success {
                    hotkey: task.maker(best),
                    registration: best.registration(),
                    synthetic: best.synthetic,
                    models: best.models,
                },
                None => TaskStatus::NoResult,
            },
        })
    }

    /// Like [`Task::state_at`], but an overdue task fails with the reason that its timer is about to store.
    pub async fn task_state(&self, id: TaskId, task: &Task, now: UnixMs) -> PortResult<TaskState> {
        let state = task.state_at(now);
        let (TaskState::Open, &TaskState::Failure { ended, reason: ref generic }) = (&task.state, &state)
        else {
            return Ok(state);
        };
        let keys = failure_reason::submission_keys(id, task);
        if keys.is_empty() {
            let reason = is_slowed(self).await.then(|| failure_reason::with_slowdown(generic));
            return Ok(reason.map_or(state, |reason| TaskState::Failure { ended, reason }));
        }
        let view = self.ports.ledger.read(now, LoadSpec::keys(keys)).await?;
        let reason = failure_reason::explain(task, ended, |hotkey| {
            view.submission(id, &hotkey).map(|(_, submission)| submission)
        });
        Ok(reason.map_or(state, |reason| TaskState::Failure { ended, reason }))
    }

    /// Returns `None` if the task does not exist or the caller cannot see it.
    pub async fn task_of(&self, caller: &Caller, id: TaskId) -> PortResult<Option<Task>> {
        let view = self.ports.ledger.read(self.now(), LoadSpec::keys([Key::Task(id)])).await?;
        Ok(view.task(id).map(|(_, task)| task).filter(|task| caller.sees(task)).cloned())
    }

    /// Up to `max` results of an ended task, best first. Results can be read repeatedly (BL-1). The best result's blob is
    /// opened now, and the other blobs are opened lazily.
    pub async fn results(&self, id: TaskId, task: &Task, max: usize) -> PortResult<Vec<ResultFile>> {
        let mut task = task.clone();
        // Depths order only the losers, so most downloads save the read.
        if max > 1 && task.results.len() > 2 {
            task = completed(self, id, task).await?;
        }
        let results = task.readable_results(self.now());
        let mut files = Vec::new();
        for result in results.into_iter().take(max) {
            let key = BlobKey(result.blob.clone());
            let splat = if files.is_empty() {
                self.ports.blobs.get(&key).await?
            } else {
                later(Arc::clone(&self.ports.blobs), key, result.bytes)
            };
            files.push(ResultFile { splat, synthetic: result.synthetic });
        }
        Ok(files)
    }

    /// A preview image of an ended task's best result. `None` if there is no result, or the image was not stored.
    pub async fn preview(&self, id: TaskId, task: &Task, picture: Picture) -> PortResult<Option<BlobRead>> {
        let results = task.readable_results(self.now());
        let Some(best) = results.first() else { return Ok(None) };
        self.result_picture(id, best, picture).await
    }

    /// A presigned URL for an ended task's best result. `None` if the result has at most `bytes_max` bytes, or the blob
    /// store cannot presign URLs.
    pub async fn result_link(
        &self,
        task: &Task,
        bytes_max: u64,
        valid_secs: u32,
        filename: &str,
    ) -> PortResult<Option<ResultLink>> {
        let results = task.readable_results(self.now());
        let Some(best) = results.first().filter(|best| best.bytes > bytes_max) else {
            return Ok(None);
        };
        let blob = BlobKey(best.blob.clone());
        let url = self.ports.blobs.presign(&blob, valid_secs, filename).await?;
        Ok(url.map(|url| ResultLink { url, synthetic: best.synthetic }))
    }

    pub async fn has_mesh_mode(&self, task: TaskId) -> PortResult<bool> {
        Ok(self.record::<MeshMode>(&keys::mesh_mode(task).id).await?.is_some())
    }
}

/// The status of an open task. Partial results are not reported to the Unity plug-in, which fails on them, nor to
/// the Blender add-on.
fn open_status(app: &App, task: &Task) -> TaskStatus {
    let is_told = app.policy.tasks.partial_results && !matches!(task.origin, Origin::Blender | Origin::Unity);
    match u32::try_from(task.results.len()) {
        Ok(results @ 1..) if is_told => TaskStatus::Partial { results },
        Ok(_) | Err(_) => TaskStatus::NoResult,
    }
}
