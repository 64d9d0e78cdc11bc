//! The decisions that bring a task into the library. The host copies the files that a [`Plan`] names before it [files](file) them.

use serde::{Deserialize, Serialize};

use crate::ledger::{Change, Effect, LoadSpec, Step, View, WRITES_MAX, Write};
use crate::state::{Item, Kept, Key, Prompt, Submission, SubmissionState, Task, TaskState};
use crate::{Hotkey, TaskId, UnixMs, keeping};

/// What the names of filed blobs begin with.
pub const FOLDER: &str = "objects/";
/// Number of objects in one commit, which also has their task.
const OBJECTS_MAX: usize = WRITES_MAX - 1;
/// For so long after a task's end, a miner that has vanished with it is still expected: 30 days.
pub const LATE_SECS_MAX: u64 = 30 * 24 * 3600;
/// Time between two rounds over the unfiled tasks. Their files last two days.
const ROUND_EVERY_SECS: u64 = 6 * 3600;

/// The blob of a miner's filed splat. Its pictures and its original have names that begin with it.
pub fn splat_blob(id: TaskId, hotkey: &Hotkey) -> String {
    let [a, b, c, d, e, f, g, h, ..] = hotkey.0;
    format!("{FOLDER}{id}/{:016x}", u64::from_be_bytes([a, b, c, d, e, f, g, h]))
}

/// The blob of a task's filed picture.
pub fn prompt_blob(id: TaskId) -> String {
    format!("{FOLDER}{id}/prompt")
}

/// Everybody who may have handed something in for a task.
pub fn makers(task: &Task) -> impl Iterator<Item = Hotkey> {
    let miners = task.holders.iter().map(|holder| holder.hotkey);
    miners.chain(task.loans.iter().map(|loan| loan.validator))
}

/// Admits a task that was created outside of the library. `view` has the task.
pub fn adopt(view: &View, id: TaskId, now: UnixMs) -> Step<()> {
    let Some((stored, before)) = view.task(id).filter(|(_, task)| !task.is_in_library()) else {
        return Step::Reply(());
    };
    if let Some(load) = keeping::load_beside(view, before) {
        return Step::Load(load);
    }
    let mut task = before.clone();
    task.extras_mut().kept = Some(Kept::ADOPTED_BY_LIBRARY);
    let mut write = lasting(Write::replace(Key::Task(id), stored, Item::Task(task)));
    if before.state != TaskState::Open {
        write = write.causing(Effect::Timer { task: id, at: now });
    }
    let mut writes = Vec::from([write]);
    if let Some(key) = before.share_key() {
        writes.extend(view.get(&key).map(|share| lasting(Write::replace(key, share, Item::Share(id)))));
    }
    if before.extras().kept.is_some() {
        writes.push(keeping::storage(view, before, None, now));
    }
    Step::Commit { writes, reply: () }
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
    rev: u64,
    /// The blob of its picture, unless that is filed.
    pub picture: Option<String>,
    /// As many objects as one commit takes.
    pub objects: Vec<LooseObject>,
    /// Whether there are more than these.
    pub has_more: bool,
}

impl Plan {
    /// None unless the task is in the library and has ended. `view` has the task.
    pub fn of(view: &View, id: TaskId) -> Step<Option<Self>> {
        let is_ready = |task: &Task| task.is_in_library() && task.state != TaskState::Open;
        let Some((stored, task)) = view.task(id).filter(|(_, task)| is_ready(task)) else {
            return Step::Reply(None);
        };
        let submissions = LoadSpec::keys(makers(task).map(|hotkey| Key::Submission(id, hotkey)));
        if !submissions.keys.iter().all(|key| view.has_loaded(key)) {
            return Step::Load(submissions);
        }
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
        Step::Reply(Some(Self { id, task: task.clone(), rev: stored.rev, picture, objects, has_more }))
    }

    /// What [`file`] needs.
    pub fn load(&self) -> LoadSpec {
        let submissions = self.objects.iter().map(|object| Key::Submission(self.id, object.hotkey));
        LoadSpec::keys(submissions.chain([Key::Task(self.id)]))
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

/// Lets a task name the copies of its files, which have added so many bytes. Its submissions stay with it, since they hold the
/// metrics of its results and the reasons of refusals.
pub fn file(view: &View, plan: &Plan, added_bytes: u64) -> Step<Filed> {
    let id = plan.id;
    let Some((stored, task)) = view.task(id) else { return Step::Reply(Filed::Gone) };
    if stored.rev != plan.rev {
        return Step::Reply(Filed::Outdated);
    }
    let mut task = task.clone();
    let mut writes = Vec::new();
    for LooseObject { hotkey, .. } in &plan.objects {
        let blob = splat_blob(id, hotkey);
        if let Some(result) = task.results.iter_mut().find(|result| result.hotkey == *hotkey) {
            result.blob.clone_from(&blob);
        }
        // One without a blob belongs to a task that is just being deleted.
        if let Some((row, submission)) = view.submission(id, hotkey).filter(|(_, one)| one.blob.is_some()) {
            let filed = Item::Submission(Submission { blob: Some(blob), ..submission.clone() });
            writes.push(lasting(Write::replace(Key::Submission(id, *hotkey), row, filed)));
        }
    }
    if let Prompt::Image { blob, .. } = &mut task.prompt {
        *blob = prompt_blob(id);
    }
    if let Some(kept) = &mut task.extras_mut().kept {
        kept.bytes += added_bytes;
    }
    writes.push(lasting(Write::replace(Key::Task(id), stored, Item::Task(task))));
    Step::Commit { writes, reply: Filed::Done }
}

/// Gives an expiry back to the filed items that a step writes.
pub fn released<R>(mut step: Step<R>, at: UnixMs) -> Step<R> {
    if let Step::Commit { writes, .. } = &mut step {
        for write in writes {
            if let Change::Put(_, expires) = &mut write.change {
                expires.get_or_insert(at);
            }
        }
    }
    step
}

const fn lasting(mut write: Write) -> Write {
    if let Change::Put(_, expires) = &mut write.change {
        *expires = None;
    }
    write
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
