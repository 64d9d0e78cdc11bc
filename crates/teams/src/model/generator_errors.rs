//! Why the generators of a task's miners have made nothing.

use serde::{Deserialize, Serialize};

use sn17_core::{Hotkey, UnixMs};

/// Number of miners whose messages are kept, so that the record stays within its size limit.
const MESSAGES_MAX: usize = 32;
/// Number of miners whose strikes are kept: as many as a network can have.
const MINERS_MAX: usize = 256;

/// What the generators of a task's miners have said of their failures. Only the task's client sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GeneratorErrors {
    errors: Vec<(Hotkey, String)>,
    /// The miners that have given the task up without a submission, though their generators are not broken.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    blamed: Vec<Hotkey>,
    /// The miners that have given the task back, with or without a failure.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    returned_by: Vec<(Hotkey, Strikes)>,
    /// Why miners have parked their paid jobs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    parked_because: Vec<(Hotkey, String)>,
    /// When the record expires.
    pub until: UnixMs,
}

/// The failures of one generator that count against one task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Strikes {
    /// The number of failures.
    pub count: u32,
    /// The run of the last failure.
    pub run: u64,
}

impl GeneratorErrors {
    /// They are copied into the task when it fails, and needed until then, however long the network is stopped.
    const KEPT_SECS: u64 = 90 * 24 * 3600;

    /// With this miner's error in place of its earlier one.
    #[must_use]
    pub fn with(mut self, hotkey: Hotkey, error: String, now: UnixMs) -> Self {
        set(&mut self.errors, hotkey, error, MESSAGES_MAX);
        Self { until: now.plus_secs(Self::KEPT_SECS), ..self }
    }

    /// Notes that this miner has given the task back.
    #[must_use]
    pub fn with_strikes(mut self, hotkey: Hotkey, strikes: Strikes, now: UnixMs) -> Self {
        set(&mut self.returned_by, hotkey, strikes, MINERS_MAX);
        Self { until: now.plus_secs(Self::KEPT_SECS), ..self }
    }

    /// Notes why this miner has parked its paid job.
    #[must_use]
    pub fn with_parking_reason(mut self, hotkey: Hotkey, reason: String, now: UnixMs) -> Self {
        set(&mut self.parked_because, hotkey, reason, MESSAGES_MAX);
        Self { until: now.plus_secs(Self::KEPT_SECS), ..self }
    }

    /// None unless this miner has given the task back.
    pub fn strikes(&self, hotkey: Hotkey) -> Option<Strikes> {
        get(&self.returned_by, hotkey).copied()
    }

    /// Notes that this miner's failure counts like an empty answer.
    pub fn blame(&mut self, hotkey: Hotkey) {
        self.blamed.push(hotkey);
    }

    pub(crate) fn blames(&self, hotkey: Hotkey) -> bool {
        self.blamed.contains(&hotkey)
    }

    /// The last error of this miner's generator.
    pub fn of(&self, hotkey: Hotkey) -> Option<&str> {
        get(&self.errors, hotkey).map(String::as_str)
    }

    /// Why this miner has parked its paid job.
    pub fn parking_reason(&self, hotkey: Hotkey) -> Option<&str> {
        get(&self.parked_because, hotkey).map(String::as_str)
    }

    pub(crate) fn latest_first(&self) -> impl Iterator<Item = &(Hotkey, String)> {
        self.errors.iter().rev()
    }
}

fn get<T>(entries: &[(Hotkey, T)], hotkey: Hotkey) -> Option<&T> {
    entries.iter().find(|(other, _)| *other == hotkey).map(|(_, value)| value)
}

/// Replaces a miner's entry, and drops the oldest entries beyond `limit`.
fn set<T>(entries: &mut Vec<(Hotkey, T)>, hotkey: Hotkey, value: T, limit: usize) {
    entries.retain(|(other, _)| *other != hotkey);
    entries.push((hotkey, value));
    entries.drain(..entries.len().saturating_sub(limit));
}
