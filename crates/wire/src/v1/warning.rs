//! A task's warnings.

use serde::{Deserialize, Serialize};

/// Something that was substituted, thinned or dropped between the request and the result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Warning {
    /// A stable identifier for programs, such as `source_mesh_missing`. Later versions may add codes.
    pub code: String,
    /// What happened, and what to do about it.
    pub message: String,
    /// The hotkey of the miner whose result is affected. Absent if the warning applies to the whole task.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hotkey: Option<String>,
}

impl Warning {
    /// Creates a warning that names no miner.
    pub fn new(code: &str, message: impl Into<String>) -> Self {
        Self { code: code.to_owned(), message: message.into(), hotkey: None }
    }
}
