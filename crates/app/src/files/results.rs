//! Reads the splats and the rejected results of a task. `sn17_teams::model::task::results` decides what a client may download.

use sn17_core::state::{Task, TaskResult};
use sn17_core::{TaskId, task};
use sn17_splat::Limits;
use sn17_teams::model::task::results::{self, RejectedResult};

use crate::App;
use crate::files::blobs::blob_if_any;
use crate::ports::{BlobKey, BlobRead, PortResult};

impl App {
    /// The results that were rejected or could not be scored. On demand, the client gets them because somebody paid for
    /// them. Empty in a competition, unless the task is in the library.
    pub async fn rejected_results(&self, id: TaskId, task: &Task) -> PortResult<Vec<RejectedResult>> {
        let load = results::load_rejected(id, task, &self.policy);
        if load.keys.is_empty() {
            return Ok(Vec::new());
        }
        Ok(results::rejected(&self.ports.ledger.read(self.now(), load).await?, id, task))
    }

    /// A result's splat as the miner submitted it. `None` while the splat is withheld.
    pub async fn result_splat(&self, task: &Task, result: &TaskResult) -> PortResult<Option<BlobRead>> {
        if withholds_files(self, task) {
            return Ok(None);
        }
        blob_if_any(self, &BlobKey(result.blob.clone())).await
    }

    /// The limits that every accepted splat satisfies.
    pub fn splat_limits(&self) -> Limits {
        Limits::default()
            .with_splats_max(u32::try_from(self.policy.submissions.splats_max).unwrap_or(u32::MAX))
    }
}

/// A competition withholds the files of an open task, so that no miner can submit a copy.
pub(crate) fn withholds_files(app: &App, task: &Task) -> bool {
    task::are_withheld(task, app.now(), &app.policy)
}
