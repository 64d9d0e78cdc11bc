//! Integers from a seed, and floats made of them, alike on every host.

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

    /// A number in `low..=high`.
    pub const fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.next() % (high - low + 1)
    }

    /// An index below `length`, which is not zero.
    pub fn index(&mut self, length: usize) -> usize {
        let length = length as u64;
        usize::try_from(self.next() % length).unwrap_or_default()
    }

    /// True in so many of a thousand cases.
    pub const fn per_mille(&mut self, chance: u64) -> bool {
        self.next() % 1000 < chance
    }

    pub const fn wide(&mut self) -> u128 {
        (self.next() as u128) << 64 | self.next() as u128
    }

    pub fn bytes(&mut self) -> [u8; 32] {
        let mut bytes = [0; 32];
        for chunk in bytes.as_chunks_mut::<8>().0 {
            *chunk = self.next().to_le_bytes();
        }
        bytes
    }

    /// `middle_micro` give or take `spread_micro`, in millionths: a whole number divided once, as IEEE 754 rounds it
    /// everywhere.
    #[expect(clippy::cast_precision_loss, reason = "millionths of small numbers are exact")]
    pub const fn around(&mut self, middle_micro: i64, spread_micro: u64) -> f64 {
        let offset = self.between(0, 2 * spread_micro).cast_signed() - spread_micro.cast_signed();
        (middle_micro + offset) as f64 / 1e6
    }

    /// A standard normal number (Box and Muller 1958).
    pub fn normal(&mut self) -> f64 {
        let radius = libm::sqrt(-2.0 * libm::log(1.0 - self.unit()));
        radius * libm::cos(core::f64::consts::TAU * self.unit())
    }

    /// A number in [0, 1): 53 bits, exact in any float unit that follows IEEE 754.
    #[expect(clippy::cast_precision_loss, reason = "53 bits are exact")]
    pub const fn unit(&mut self) -> f64 {
        (self.next() >> 11) as f64 / (1_u64 << 53) as f64
    }
}
