//! Hosted generators that run in an AWS stack's function instead of in a miner process: their configuration and their
//! stored state.

mod definition;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sn17_core::record::Record;
use sn17_core::{Hotkey, TaskId, UnixMs};

pub use definition::{Definition, PRESETS_FOLDER};

/// The top folder of the blobs that hold a generator's paid files.
pub const FILES_FOLDER: &str = "generators";
/// A running invocation renews its lease long before this time has passed.
pub const LEASE_SECS: u64 = 60;

/// Everything that a generator remembers between two invocations. The record's id is the generator's name.
///
/// The lease and the journal share one record, so that an invocation that has lost its lease can no longer record a payment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct GeneratorState {
    /// The definition in use. The stack's parameter may already differ while paid jobs are open.
    pub definition: Option<Definition>,
    /// The identity of the generator's miner. `None` until the generator has taken the miner over, and after its removal.
    pub hotkey: Option<Hotkey>,
    /// Changes with the definition, the keys and the deployment. A change ends all backoffs, as a miner's restart does.
    pub setup: String,
    /// The number of steps that have started. Only the timer of the latest step is valid.
    pub turn: u64,
    pub phase: Phase,
    /// Why the generator does not run its miner, for `sn17-aws deploy` to print.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub notice: Option<String>,
    /// The number of steps in a row whose invocation has died.
    pub interruptions: u32,
    /// Whether the last step ended without room for another task.
    pub has_task: bool,
    /// The tasks that have an open paid job.
    pub open_jobs: Vec<TaskId>,
    /// The miner's backoffs and parked jobs, in the format of `sn17-miner`.
    pub memory: serde_json::Value,
    /// The journal and the outbox of source meshes, by path.
    pub files: BTreeMap<String, StoredFile>,
}

impl GeneratorState {
    /// The state after an invocation has taken the lease.
    #[must_use]
    pub fn claimed(self, now: UnixMs) -> Self {
        let was_interrupted = matches!(self.phase, Phase::Running { .. });
        Self {
            turn: self.turn + 1,
            phase: Phase::Running { lease_ends: now.plus_secs(LEASE_SECS) },
            interruptions: self.interruptions + u32::from(was_interrupted),
            ..self
        }
    }

    /// Ends the running step.
    pub const fn release(&mut self, next: Phase) {
        self.phase = next;
        self.interruptions = 0;
    }

    /// Whether the journal has any job. Unlike `open_jobs`, this is current even if the last step has died.
    pub fn has_jobs(&self) -> bool {
        self.files.keys().any(|path| path.ends_with(".job"))
    }
}

impl Record for GeneratorState {
    const KIND: &'static str = "generator";
}

/// What the generator does until its next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// An invocation holds the lease.
    Running { lease_ends: UnixMs },
    /// A delayed queue message starts the next step.
    Scheduled { at: UnixMs },
    /// The miner counts as online without pulling. A new task wakes the generator, and so does the sweep after `until`.
    Standby { until: Option<UnixMs> },
    /// The generator has been removed, or another machine runs its miner.
    Stopped,
}

impl Default for Phase {
    fn default() -> Self {
        Self::Standby { until: None }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredFile {
    pub written: UnixMs,
    /// `None` if the content is in a blob.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
}
