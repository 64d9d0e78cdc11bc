//! Results that were refused or could not be scored, which their client may fetch on demand: somebody has paid for them.

use sn17_core::TaskId;
use sn17_core::state::Task;
use sn17_domain::results::{self, RejectedResult};

use crate::App;
use crate::ports::PortResult;

impl App {
    /// None under other policies.
    pub async fn refused_results(&self, id: TaskId, task: &Task) -> PortResult<Vec<RejectedResult>> {
        let load = results::load_rejected(id, task, &self.regime);
        if load.keys.is_empty() {
            return Ok(Vec::new());
        }
        Ok(results::rejected(&self.ports.ledger.read(self.now(), load).await?, id, task))
    }
}
