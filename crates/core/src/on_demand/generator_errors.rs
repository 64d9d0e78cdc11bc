//! Why the generators of a task's miners have made nothing.

use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::{Hotkey, UnixMs};

/// What the generators of a task's miners have said of their failures. Only the task's client sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GeneratorErrors {
    errors: Vec<(Hotkey, String)>,
    /// The miners that have given the task up without a submission, though their generators are not broken.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    blamed: Vec<Hotkey>,
    /// When the record expires.
    pub until: UnixMs,
}

impl GeneratorErrors {
    /// They are copied into the task when it fails, and needed until then, however long the network is stopped.
    const KEPT_SECS: u64 = 90 * 24 * 3600;

    /// With this miner's error in place of its earlier one.
    #[must_use]
    pub fn with(mut self, hotkey: Hotkey, error: String, now: UnixMs) -> Self {
        self.errors.retain(|(other, _)| *other != hotkey);
        self.errors.push((hotkey, error));
        Self { until: now.plus_secs(Self::KEPT_SECS), ..self }
    }

    /// Notes that this miner's failure counts like an empty answer.
    pub fn blame(&mut self, hotkey: Hotkey) {
        self.blamed.push(hotkey);
    }

    pub(super) fn blames(&self, hotkey: Hotkey) -> bool {
        self.blamed.contains(&hotkey)
    }

    pub(super) fn of(&self, hotkey: Hotkey) -> Option<&str> {
        self.errors.iter().find(|(other, _)| *other == hotkey).map(|(_, error)| error.as_str())
    }
}
