//! The age of the validator's weights on the chain.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;

use crate::App;
use crate::records::{ONLY, Record};

/// A network that no longer reads the chain stops showing the age after this.
const NOTE_SECS: u64 = 24 * 3600;

/// Times in Unix seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChainWeights {
    pub set_at: u64,
    /// From when on the chain ignores them.
    pub expire_at: u64,
    /// When the chain was read.
    pub seen_at: u64,
}

impl Record for ChainWeights {
    const KIND: &'static str = "weights";

    fn expires(&self) -> Option<UnixMs> {
        Some(UnixMs(0).plus_secs(self.seen_at + NOTE_SECS))
    }
}

impl App {
    /// Records for the status when the validator's weights count, and warns once half of that time is over. A failure is only logged.
    pub async fn note_weights(&self, validity: Option<Range<UnixMs>>) {
        let Some(Range { start, end }) = validity else { return };
        let weights =
            ChainWeights { set_at: start.secs(), expire_at: end.secs(), seen_at: self.now().secs() };
        if weights.seen_at >= weights.set_at.midpoint(weights.expire_at) {
            // The template's alarm matches this message.
            tracing::warn!(weights.set_at, weights.expire_at, "the weights on the chain are old");
        }
        if let Err(error) = self.update_record(ONLY, |_| Some(weights)).await {
            tracing::warn!(%error, "cannot record the age of the weights");
        }
    }
}
