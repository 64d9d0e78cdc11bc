//! Remembers the tasks that 404-GEN's plug-ins have made in a mesh mode, since they fetch a result by its id alone.

use serde::{Deserialize, Serialize};
use sn17_core::{TaskId, UnixMs};

use crate::App;
use crate::ports::PortResult;
use crate::records::{self, Record, RecordWrite, Slot};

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

/// The record that joins the commit of a new task in a mesh mode.
pub(super) fn record_of(task: TaskId, until: UnixMs) -> RecordWrite {
    Slot::vacant(task.to_string()).put(&MeshMode { until })
}

impl App {
    pub async fn has_mesh_mode(&self, task: TaskId) -> PortResult<bool> {
        Ok(records::read::<MeshMode>(&*self.ports.ledger, self.now(), &task.to_string()).await?.is_some())
    }
}
