//! Remembers the tasks that 404-GEN's plug-ins have made in a mesh mode, since they fetch a result by its id alone.

use serde::{Deserialize, Serialize};
use sn17_core::{TaskId, UnixMs};

use crate::App;
use crate::ports::PortResult;
use crate::records::{self, Record};

/// By task.
#[derive(Serialize, Deserialize)]
struct MeshMode {
    until: UnixMs,
}

impl Record for MeshMode {
    const KIND: &'static str = "mesh-mode";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.until)
    }
}

impl App {
    pub async fn set_mesh_mode(&self, task: TaskId) -> PortResult<()> {
        // Twice, for the time in which the task is open.
        let mode = MeshMode { until: self.now().plus_secs(2 * self.policy.submissions.lifetime_secs) };
        records::write(&*self.ports.ledger, self.now(), &task.to_string(), None, Some(&mode)).await.map(drop)
    }

    pub async fn has_mesh_mode(&self, task: TaskId) -> PortResult<bool> {
        Ok(records::read::<MeshMode>(&*self.ports.ledger, self.now(), &task.to_string()).await?.is_some())
    }
}
