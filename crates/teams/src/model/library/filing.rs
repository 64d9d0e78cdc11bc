//! Plans how the files of an ended task are copied into the library. The host copies the files that a [`Plan`] names.

use serde::{Deserialize, Serialize};
use sn17_core::ledger::{View, WRITES_MAX};
use sn17_core::library::FOLDER;
use sn17_core::state::{Key, Prompt, SubmissionState, Task, TaskState};
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId, UnixMs};

/// Number of objects in one commit, which also has their task.
const OBJECTS_MAX: usize = WRITES_MAX - 1;
/// For so long after a task's end, a miner that has vanished with it is still expected: 30 days.
pub const LATE_SECS_MAX: u64 = 30 * 24 * 3600;
/// Time between two rounds over the unfiled tasks. Their files last two days.
const ROUND_EVERY_SECS: u64 = 6 * 3600;

/// Everybody who may have handed something in for a task.
pub fn makers(task: &Task) -> impl Iterator<Item = Hotkey> {
    let miners = task.holders.iter().map(|holder| holder.hotkey);
    miners.chain(task.loans.iter().map(|loan| loan.validator))
}

/// A splat that is not filed yet, accepted or refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LooseObject {
    /// Its miner.
    pub hotkey: Hotkey,
    /// Where it lies.
    pub blob: String,
}

/// What the next filing of an ended task copies.
#[derive(Clone, Debug, PartialEq)]
pub struct Plan {
    /// The task's id.
    pub id: TaskId,
    /// The task as the plan has seen it.
    pub task: Task,
    /// Its revision then.
    pub rev: u64,
    /// The blob of its picture, unless that is filed.
    pub picture: Option<String>,
    /// As many objects as one commit takes.
    pub objects: Vec<LooseObject>,
    /// Whether there are more than these.
    pub has_more: bool,
}

impl Plan {
    /// None unless the task is in the library and has ended.
    pub fn of(tx: &Transaction<'_>, id: TaskId) -> Decision<Option<Self>> {
        let view = tx.load_keys([Key::Task(id)])?;
        let is_ready = |task: &Task| task.retention.is_library() && task.state != TaskState::Open;
        let Some((stored, task)) = view.task(id).filter(|(_, task)| is_ready(task)) else {
            return Ok(None);
        };
        tx.load_keys(makers(task).map(|hotkey| Key::Submission(id, hotkey)))?;
        let mut objects = Vec::new();
        for hotkey in makers(task) {
            let result = task.results.iter().find(|result| result.hotkey == hotkey);
            let blob = result.map(|result| result.blob.clone()).or_else(|| refused_blob(view, id, &hotkey));
            let loose = blob.filter(|blob| !blob.starts_with(FOLDER));
            objects.extend(loose.map(|blob| LooseObject { hotkey, blob }));
        }
        let has_more = objects.len() > OBJECTS_MAX;
        objects.truncate(OBJECTS_MAX);
        let picture = match &task.prompt {
            Prompt::Image { blob, .. } if !blob.starts_with(FOLDER) => Some(blob.clone()),
            Prompt::Image { .. } | Prompt::Text(_) => None,
        };
        Ok(Some(Self { id, task: task.clone(), rev: stored.rev, picture, objects, has_more }))
    }

    /// Whether a miner may still add a late object to the task.
    pub fn expects_late_object(&self, now: UnixMs) -> bool {
        let is_recent = self.task.state.ended().is_some_and(|ended| now < ended.plus_secs(LATE_SECS_MAX));
        is_recent && self.task.holders.iter().any(|holder| !holder.finished)
    }
}

fn refused_blob(view: &View, id: TaskId, hotkey: &Hotkey) -> Option<String> {
    let (_, submission) = view.submission(id, hotkey)?;
    let is_refused =
        matches!(submission.state, SubmissionState::Rejected { .. } | SubmissionState::Failed { .. });
    submission.blob.clone().filter(|_| is_refused)
}

/// The sweep's visit of all unfiled tasks, which finds those whose message was lost. It may take several sweeps.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Round {
    /// When the last one began.
    pub began: UnixMs,
    /// The last entry that it has visited. None once it is over.
    pub after: Option<String>,
}

impl Round {
    /// Whether a new one must begin. That is also so after the clock was set back.
    pub const fn is_due(&self, now: UnixMs) -> bool {
        self.after.is_none() && now.secs().abs_diff(self.began.secs()) >= ROUND_EVERY_SECS
    }
}

/// What has come of a filing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Filed {
    /// The task names the copies.
    Done,
    /// The task has changed since the plan was made.
    Outdated,
    /// The task has been deleted, so nothing names the copies.
    Gone,
}
