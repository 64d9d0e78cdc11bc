//! Results that were refused or could not be scored, which their client may fetch on demand: somebody has paid for them.

use sn17_core::TaskId;
use sn17_core::state::{Task, TaskResult};
use sn17_domain::results::{self, RejectedResult};
use sn17_splat::Limits;

use crate::App;
use crate::files::blobs::blob_if_any;
use crate::ports::{BlobKey, BlobRead, PortResult};

impl App {
    /// None under other policies.
    pub async fn rejected_results(&self, id: TaskId, task: &Task) -> PortResult<Vec<RejectedResult>> {
        let load = results::load_rejected(id, task, &self.regime);
        if load.keys.is_empty() {
            return Ok(Vec::new());
        }
        Ok(results::rejected(&self.ports.ledger.read(self.now(), load).await?, id, task))
    }

    /// The splat of one of the task's results, as the miner sent it. None while it is withheld.
    pub async fn result_splat(&self, task: &Task, result: &TaskResult) -> PortResult<Option<BlobRead>> {
        if withholds_files(self, task) {
            return Ok(None);
        }
        blob_if_any(self, &BlobKey(result.blob.clone())).await
    }

    /// The limits that accepted results are within.
    pub fn splat_limits(&self) -> Limits {
        Limits::default()
            .with_splats_max(u32::try_from(self.policy.submissions.splats_max).unwrap_or(u32::MAX))
    }
}

/// While a task is open, so that nobody submits a copy of a result.
pub(crate) fn withholds_files(app: &App, task: &Task) -> bool {
    results::are_withheld(task, app.now(), &app.regime)
}
