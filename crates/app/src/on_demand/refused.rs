//! Results that were refused or could not be scored, which their client may fetch on demand: somebody has paid for them.

use sn17_core::TaskId;
use sn17_core::ledger::LoadSpec;
use sn17_core::state::{Holder, Key, SubmissionState, Task, TaskRank, TaskResult, Verdict};

use crate::App;
use crate::ports::PortResult;

#[derive(Clone, Debug)]
pub struct Refused {
    /// Its miner's place among those of the task, from 1.
    pub number: usize,
    pub reason: String,
    /// None if it could not be rendered.
    pub verdict: Option<Verdict>,
    /// The form in which the functions for files take it.
    pub result: TaskResult,
}

impl App {
    /// None under other policies.
    pub async fn refused_results(&self, id: TaskId, task: &Task) -> PortResult<Vec<Refused>> {
        let has_failed = |holder: &&Holder| {
            holder.finished && task.results.iter().all(|result| result.hotkey != holder.hotkey)
        };
        let load = LoadSpec::keys(
            task.holders.iter().filter(has_failed).map(|holder| Key::Submission(id, holder.hotkey)),
        );
        let is_delivered = self.regime.delivers_refused_results() || task.is_in_library();
        if !is_delivered || load.keys.is_empty() {
            return Ok(Vec::new());
        }
        let view = self.ports.ledger.read(self.now(), load).await?;
        let refused = |(number, holder): (usize, &Holder)| {
            let (_, submission) = view.submission(id, &holder.hotkey)?;
            let (reason, verdict) = match submission.state.clone() {
                SubmissionState::Rejected { reason, verdict } => (reason, verdict),
                // The cause of a failure of ours is only in our log.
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
            Some(Refused { number, reason, verdict, result })
        };
        Ok((1..).zip(&task.holders).filter_map(refused).collect())
    }
}
