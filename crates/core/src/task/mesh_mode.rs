//! The mesh modes of the upstream plug-ins.

use serde::{Deserialize, Serialize};

use crate::UnixMs;

/// Marks a task that an upstream plug-in requested in a mesh mode. The plug-ins fetch a result by the task id alone.
#[derive(Debug, Serialize, Deserialize)]
pub struct MeshMode {
    pub until: UnixMs,
}
