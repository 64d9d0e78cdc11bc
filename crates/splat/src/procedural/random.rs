//! A small generator of random numbers, the same on every machine.

use sn17_core::random::SplitMix;

#[derive(Clone)]
pub(super) struct Random(SplitMix);

impl Random {
    pub(super) fn new(seed: u64) -> Self {
        Self(SplitMix(seed))
    }

    pub(super) fn bits(&mut self) -> u32 {
        u32::try_from(self.0.bits() >> 32).unwrap_or(0)
    }

    /// A whole number below `end`; the bias is below `end / 2^64`.
    pub(super) fn below(&mut self, end: u64) -> u64 {
        self.0.bits() % end
    }

    /// A number from 0 to 1, 1 excluded.
    pub(super) fn unit(&mut self) -> f32 {
        #[expect(clippy::cast_precision_loss, reason = "24 bits are exact in f32")]
        let value = (self.0.bits() >> 40) as f32;
        value / 16_777_216.0
    }

    /// A number from −1 to 1.
    pub(super) fn signed(&mut self) -> f32 {
        2.0 * self.unit() - 1.0
    }

    /// A direction, all equally likely (Marsaglia 1972).
    pub(super) fn direction(&mut self) -> [f32; 3] {
        loop {
            let (u, v) = (self.signed(), self.signed());
            let square = u * u + v * v;
            if square < 1.0 {
                let root = 2.0 * (1.0 - square).sqrt();
                return [u * root, v * root, 1.0 - 2.0 * square];
            }
        }
    }
}
