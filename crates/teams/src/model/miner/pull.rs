//! What a miner of an on-demand network says in a request for a task.

use sn17_core::TaskId;

use crate::model::concurrency::OPEN_JOBS_MAX;
use crate::model::miner::capabilities::Capabilities;
use crate::model::queue::presence::Abilities;
use crate::model::report::Report;

/// What a miner sends with a pull.
#[derive(Clone, Debug, Default)]
pub struct PullOptions {
    pub abilities: Abilities,
    /// `None` keeps what the miner has reported before.
    pub capabilities: Option<Capabilities>,
    /// A heartbeat gets no new task. The response repeats the held task without its prompt.
    pub is_heartbeat: bool,
    pub report: Report,
    /// How long the miner waits for the response.
    pub timeout_secs: u64,
    /// Whether the platform rejects large results before this host sees them, so that a submission may never arrive.
    pub may_lose_results: bool,
}

impl PullOptions {
    pub fn parked(&self) -> impl Iterator<Item = TaskId> {
        self.report.parked.iter().copied().take(OPEN_JOBS_MAX).filter(|id| Some(*id) != self.report.resumes)
    }

    /// The tasks that the report names as running.
    pub fn running(&self) -> impl Iterator<Item = TaskId> {
        self.report.running.iter().flatten().copied().take(OPEN_JOBS_MAX)
    }

    pub fn parks(&self, id: TaskId) -> bool {
        self.parked().any(|parked| parked == id)
    }

    /// Whether the miner still has a job for a task that it had parked.
    pub fn has_job(&self, id: TaskId) -> bool {
        self.parks(id) || self.report.resumes == Some(id)
    }

    pub fn keeps(&self, id: TaskId) -> bool {
        self.report.keeps == Some(id) || self.has_job(id)
    }
}
