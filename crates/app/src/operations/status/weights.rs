//! When the validator's weights were committed to the chain, and when the chain applied them.

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;
use sn17_core::reveals::{BLOCK_SECS, Reading, Watch};

use crate::App;
use crate::records::{ONLY, Record};

/// A network that no longer reads the chain stops showing the age after this.
const NOTE_SECS: u64 = 24 * 3600;

/// Times in Unix seconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChainWeights {
    /// When they were last set or committed.
    pub set_at: u64,
    /// From when on the chain ignores them.
    pub expire_at: u64,
    /// When the chain was read.
    pub seen_at: u64,
    /// When the chain last applied weights. None until the network has seen that happen.
    pub applied_at: Option<u64>,
    /// Why a commit that is due has not been applied.
    pub problem: Option<String>,
    #[serde(default)]
    pub alarm: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct WeightsNote {
    #[serde(flatten)]
    pub(super) shown: ChainWeights,
    /// A stored note may lack this field.
    watch: Option<Watch>,
}

impl Record for WeightsNote {
    const KIND: &'static str = "weights";

    fn expires(&self) -> Option<UnixMs> {
        Some(UnixMs(0).plus_secs(self.shown.seen_at + NOTE_SECS))
    }
}

impl WeightsNote {
    fn after(before: Option<Self>, reading: &Reading, now: UnixMs) -> Self {
        let watch = Watch::after(before.and_then(|note| note.watch), reading);
        let set_at = reading.time_of(reading.last_update);
        let shown = ChainWeights {
            set_at: set_at.secs(),
            expire_at: set_at.plus_secs(reading.activity_cutoff.saturating_mul(BLOCK_SECS)).secs(),
            seen_at: now.secs(),
            applied_at: watch.applied_block.map(|block| reading.time_of(block).secs()),
            problem: watch.problem.clone(),
            alarm: watch.is_alarming(reading),
        };
        Self { shown, watch: Some(watch) }
    }
}

impl App {
    /// Records for the status what has become of the validator's weights, and warns if the chain does not apply them. A failure is only
    /// logged.
    pub async fn note_weights(&self, reading: Option<Reading>) {
        let Some(reading) = reading else { return };
        let now = self.now();
        // If the record cannot be read, this reading alone decides on the alarm.
        let mut note = WeightsNote::after(None, &reading, now);
        match self.update_record(ONLY, move |before| Some(WeightsNote::after(before, &reading, now))).await {
            Ok(stored) => note = stored.unwrap_or(note),
            Err(error) => tracing::warn!(%error, "cannot record the age of the weights"),
        }
        let weights = note.shown;
        if let Some(problem) = &weights.problem {
            tracing::warn!("{problem}");
        }
        if weights.alarm {
            // The template's alarm matches this message.
            tracing::warn!(
                weights.set_at,
                weights.applied_at,
                weights.expire_at,
                "the weights on the chain are old"
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn weights_that_an_earlier_release_has_noted_are_read() {
        let note: WeightsNote = serde_json::from_str(r#"{"set_at":1,"expire_at":3,"seen_at":2}"#).unwrap();
        assert_eq!(
            note.shown,
            ChainWeights { set_at: 1, expire_at: 3, seen_at: 2, ..ChainWeights::default() }
        );
    }
}
