//! Which results a client may download.

use std::borrow::Cow;

use crate::ledger::{LoadSpec, View};
use crate::policy::Policy;
use crate::state::{Holder, Key, SubmissionState, Task, TaskRank, TaskResult, TaskState, Verdict};
use crate::task::model::Retention;
use crate::{Hotkey, TaskId, UnixMs};

/// Marks a result that a vote has accepted after the scorer rejected it, because the frozen [`TaskResult`] has no field for that.
/// Clients never see the rating of a result without a uid.
const OVERRULED_RATING: f64 = -1.0;

/// A result that was rejected or could not be scored. On demand, the client gets the files anyway: somebody paid for them.
#[derive(Clone, Debug)]
pub struct RejectedResult {
    /// The miner's position among the task's holders, from 1.
    pub number: usize,
    pub reason: String,
    /// `None` if the splat could not be rendered.
    pub verdict: Option<Verdict>,
    /// The form that the download functions take.
    pub result: TaskResult,
}

impl RejectedResult {
    /// The result that a vote adds to the task. `None` if the splat could not be rendered, because only the scorer may open such a file.
    pub fn overruled(&self) -> Option<TaskResult> {
        self.verdict.map(|_| TaskResult { rating: OVERRULED_RATING, ..self.result.clone() })
    }
}

/// Whether a result is among its task's results only because of a vote.
pub fn is_overruled(result: &TaskResult) -> bool {
    result.uid == TaskResult::NO_UID && result.rating.total_cmp(&OVERRULED_RATING).is_eq()
}

/// The task with only the results that the scorer accepted. All ratings are computed from this task (CH-2).
pub fn as_judged(task: &Task) -> Cow<'_, Task> {
    if !task.results.iter().any(is_overruled) {
        return Cow::Borrowed(task);
    }
    let mut judged = task.clone();
    judged.results.retain(|result| !is_overruled(result));
    Cow::Owned(judged)
}

/// A competition withholds the files of an open task, so that no miner can submit a copy.
pub fn are_withheld(task: &Task, now: UnixMs, policy: &Policy) -> bool {
    policy.withholds_open_results() && task.state_at(now) == TaskState::Open
}

/// Whether the client gets what this miner has submitted.
pub fn is_delivered(task: &Task, hotkey: Hotkey, policy: &Policy) -> bool {
    let is_settled = task.holders.iter().any(|holder| holder.hotkey == hotkey && holder.finished);
    is_accepted(task, hotkey) || (is_settled && delivers_rejected(task, policy))
}

/// The submissions that [`rejected`] needs.
pub fn load_rejected(id: TaskId, task: &Task, policy: &Policy) -> LoadSpec {
    if !delivers_rejected(task, policy) {
        return LoadSpec::default();
    }
    let failed = task.holders.iter().filter(|holder| holder.finished && !is_accepted(task, holder.hotkey));
    LoadSpec::keys(failed.map(|holder| Key::Submission(id, holder.hotkey)))
}

pub fn rejected(view: &View, id: TaskId, task: &Task) -> Vec<RejectedResult> {
    (1..)
        .zip(&task.holders)
        .filter_map(|(number, holder)| rejected_result(view, id, number, holder))
        .collect()
}

fn rejected_result(view: &View, id: TaskId, number: usize, holder: &Holder) -> Option<RejectedResult> {
    let (_, submission) = view.submission(id, &holder.hotkey)?;
    let (reason, verdict) = match submission.state.clone() {
        SubmissionState::Rejected { reason, verdict } => (reason, verdict),
        // Only the log has the cause of a scoring failure.
        SubmissionState::Failed { .. } => ("it could not be scored".to_owned(), None),
        SubmissionState::Submitted { .. } | SubmissionState::Accepted(_) | SubmissionState::Empty => {
            return None;
        }
    };
    let result = TaskResult {
        hotkey: holder.hotkey,
        uid: TaskResult::NO_UID,
        rating: 0.0,
        score: verdict.map_or(0.0, |verdict| verdict.score),
        standing: TaskRank::NotJudged,
        contends: false,
        submit_time: submission.submit_time,
        blob: submission.blob.clone()?,
        bytes: submission.bytes,
        synthetic: verdict.is_some_and(|verdict| verdict.synthetic),
        models: verdict.map(|verdict| verdict.models).unwrap_or_default(),
    };
    Some(RejectedResult { number, reason, verdict, result })
}

fn is_accepted(task: &Task, hotkey: Hotkey) -> bool {
    task.results.iter().any(|result| result.hotkey == hotkey)
}

fn delivers_rejected(task: &Task, policy: &Policy) -> bool {
    policy.delivers_refused_results() || Retention::of(task).is_library()
}
