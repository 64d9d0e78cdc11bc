//! Which results a client may download.

use sn17_core::ledger::{LoadSpec, View};
use sn17_core::policy::Policy;
use sn17_core::state::{Holder, Key, SubmissionState, Task, TaskResult, Verdict};
use sn17_core::{Hotkey, TaskId};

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
        self.verdict.map(|_| TaskResult { is_accepted_by_vote: true, ..self.result.clone() })
    }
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
        SubmissionState::Rejected { reason, verdict, .. } => (reason, verdict),
        // Only the log has the cause of a scoring failure.
        SubmissionState::Failed { .. } => ("it could not be scored".to_owned(), None),
        SubmissionState::Submitted { .. } | SubmissionState::Accepted(_) | SubmissionState::Empty => {
            return None;
        }
    };
    let score = verdict.map_or(0.0, |verdict| verdict.score);
    let result = TaskResult {
        contends: false,
        submit_time: submission.submit_time,
        synthetic: verdict.is_some_and(|verdict| verdict.synthetic),
        models: verdict.map(|verdict| verdict.models).unwrap_or_default(),
        ..TaskResult::new(holder.hotkey, score, submission.blob.clone()?, submission.bytes)
    };
    Some(RejectedResult { number, reason, verdict, result })
}

fn is_accepted(task: &Task, hotkey: Hotkey) -> bool {
    task.results.iter().any(|result| result.hotkey == hotkey)
}

fn delivers_rejected(task: &Task, policy: &Policy) -> bool {
    policy.delivers_refused_results() || task.retention.is_library()
}
