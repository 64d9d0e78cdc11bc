//! Pseudo-random signs that are the same on every machine.

use sn17_core::random::SplitMix;

/// An endless sequence of ±1.
#[derive(Debug)]
pub(super) struct SignSource(SplitMix);

impl SignSource {
    pub(super) fn new(seed: u64) -> Self {
        Self(SplitMix(seed))
    }

    pub(super) fn next_sign(&mut self) -> f32 {
        if self.0.bits() & 1 == 0 { 1.0 } else { -1.0 }
    }
}
