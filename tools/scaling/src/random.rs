//! Numbers that look random and are the same in every run.

use sn17_core::random::SplitMix;

/// The numbers of a seed, in the ranges that the simulation needs.
#[derive(Clone, Debug)]
pub struct Random(SplitMix);

impl Random {
    /// The numbers of a seed.
    pub const fn new(seed: u64) -> Self {
        Self(SplitMix(seed))
    }

    pub const fn next(&mut self) -> u64 {
        self.0.bits()
    }

    /// A number below `bound`, which counts as at least 1.
    pub fn below(&mut self, bound: u64) -> u64 {
        let wide = u128::from(self.next()) * u128::from(bound.max(1));
        u64::try_from(wide >> 64).expect("the upper half of 128 bits")
    }

    pub fn index(&mut self, length: usize) -> usize {
        usize::try_from(self.below(length as u64)).unwrap_or_default()
    }
}
