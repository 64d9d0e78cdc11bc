//! The operators' summary of a network: the body of `GET /admin/status`.

use serde::{Deserialize, Serialize};
use sn17_core::state::SubmissionState;
use sn17_core::{Hotkey, UnixMs, ss58};

use crate::history::verdict_of;

/// The figures of a network. A host leaves out those that it cannot know.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Status {
    /// The program's version.
    pub version: String,
    /// Seconds since the process started.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uptime_secs: Option<u64>,
    /// Tasks that a miner can still take.
    pub open_tasks: u64,
    /// Submissions that wait to be scored, those being scored included.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scoring: Option<u64>,
    /// Comparisons that wait for the judge, those in its hands included.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub judging: Option<u64>,
    /// Submissions whose scoring was given up, at most 1,000.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dead_letters: Option<usize>,
    /// Registered miners.
    pub miners: usize,
    /// Those of them that got a task in the last hour.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub active_miners: Option<usize>,
    /// The last verdicts that the process remembers, latest first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verdicts: Option<Vec<SettledSubmission>>,
    /// How long this process's worker takes to score a result on average, in milliseconds. None if it has scored none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scoring_ms: Option<u64>,
    /// The refused and failed requests of the last hour, by kind, the latest first. None where the platform counts them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub errors: Option<Vec<RecentError>>,
    /// What is wrong with the judge. None if nothing is, or if another process asks it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub judge_trouble: Option<JudgeTrouble>,
}

/// What is wrong with a judge.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JudgeTrouble {
    /// `silent`, `malformed`, `constant` or `wrong`.
    pub kind: String,
    /// The same in words, with what to do.
    pub message: String,
}

/// Requests that were refused or have failed for the same reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecentError {
    /// The route, as in the metrics.
    pub route: String,
    /// The reason, as in the metrics.
    pub reason: String,
    /// The HTTP status; from 500 the fault is ours.
    pub status: u16,
    /// The number of requests.
    pub count: u64,
    /// When the last one was answered, in Unix seconds.
    pub last: u64,
}

/// The verdict on one submission.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SettledSubmission {
    /// When it took effect, Unix seconds.
    pub time: u64,
    /// The task's id.
    pub task: String,
    /// The ss58 address of the miner who made it, also if a validator has returned it.
    pub miner: String,
    /// `accepted`, `rejected`, `empty` or `failed`.
    pub verdict: String,
    /// The score, if the submission was scored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub score: Option<f64>,
    /// The models that made the score: `original`, `open`, `synthetic` or `other`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub models: Option<String>,
    /// Why it was rejected, or could not be scored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

impl SettledSubmission {
    /// `None` while the submission has no verdict.
    pub fn new(at: UnixMs, task: String, miner: &Hotkey, state: &SubmissionState) -> Option<Self> {
        let (verdict, reason) = verdict_of(state)?;
        let scored = state.verdict();
        Some(Self {
            time: at.secs(),
            task,
            miner: ss58::encode(miner),
            verdict: verdict.to_owned(),
            score: scored.map(|scored| scored.score),
            models: scored.map(|scored| scored.models.name().to_owned()),
            reason: reason.cloned(),
        })
    }
}
