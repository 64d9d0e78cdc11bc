//! `PullVerdicts`, with which a miner learns its late verdicts and its duels.

use serde::{Deserialize, Serialize};
use sn17_core::TaskId;
use sn17_core::state::SubmissionState;

use crate::history::verdict_of;
use crate::leaderboard::HistoryRow;

/// The route.
pub const PULL_VERDICTS_PATH: &str = "/PullVerdicts";
/// The status message of a submission whose verdict did not arrive in time for the response.
pub const VERDICT_PENDING: &str = "Success; verdict pending";
/// The maximum number of tasks in one request.
pub const TASKS_MAX: usize = 16;
/// The number of latest duels in a response. A miner fights about one duel between two requests at most.
pub const DUELS_MAX: usize = 16;
const PENDING: &str = "pending";

/// The response.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Feedback {
    /// In Unix seconds. A late rejection moves this time.
    pub cooldown_until: u64,
    /// The requested submissions that exist.
    pub submissions: Vec<SubmissionOutcome>,
    /// Oldest first.
    pub duels: Vec<HistoryRow>,
}

/// One submission's verdict. It omits the task's kind, which would reveal a duel before the opponent has submitted (DU-3).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SubmissionOutcome {
    /// The task.
    pub task_id: String,
    /// `pending`, `accepted`, `rejected`, `empty` or `failed`.
    pub verdict: String,
    /// At most 1. `None` if the submission was not scored.
    pub score: Option<f64>,
    /// The models that made the score.
    pub models: Option<String>,
    /// Why the submission was rejected, or could not be scored.
    pub reason: Option<String>,
    /// What the miner can do about a rejection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
}

impl SubmissionOutcome {
    /// The outcome of a submission in this state.
    pub fn of(task: TaskId, state: &SubmissionState) -> Self {
        let (verdict, reason) = verdict_of(state).unwrap_or((PENDING, None));
        let scored = state.verdict();
        Self {
            task_id: task.to_string(),
            verdict: verdict.to_owned(),
            score: scored.map(|scored| scored.score.min(1.0)),
            models: scored.map(|scored| scored.models.name().to_owned()),
            reason: reason.cloned(),
            remedy: state.diagnosis().map(|diagnosis| diagnosis.remedy().to_owned()),
        }
    }

    /// Whether the submission still waits for its verdict.
    pub fn is_pending(&self) -> bool {
        self.verdict == PENDING
    }
}
