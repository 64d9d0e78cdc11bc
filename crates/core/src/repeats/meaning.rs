//! What a text asks for, as the scoring models understand it, in a few bytes.

use serde::{Deserialize, Serialize};

use crate::random::SplitMix;

/// With more, a miner's results would not fit into one record.
const SIGN_BYTES: usize = 26;

/// The signs of random projections of an embedding (Charikar 2002). The share of signs in which two meanings differ
/// estimates the angle between their embeddings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Meaning {
    /// A related meaning differs in fewer signs. Never 0, which is stored for no meaning.
    unrelated_from: u8,
    signs: [u8; SIGN_BYTES],
}

impl Meaning {
    pub(super) const BYTES: usize = 1 + SIGN_BYTES;

    /// The meaning of an embedding, which is related to those that have about `cosine_min` with it, or more.
    pub fn new(embedding: &[f32], cosine_min: f64) -> Self {
        let mut random = SplitMix(0);
        let mut sign = || {
            let projected =
                embedding.iter().map(|figure| if random.bits() & 1 == 0 { *figure } else { -figure });
            u8::from(projected.sum::<f32>() > 0.0)
        };
        let signs = [(); SIGN_BYTES].map(|()| (0..8).fold(0, |byte, _| byte << 1 | sign()));
        let share = libm::acos(cosine_min.clamp(-1.0, 1.0)) / std::f64::consts::PI;
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            clippy::cast_precision_loss,
            reason = "a number of signs, below 255"
        )]
        Self { unrelated_from: 1 + (share * (8 * SIGN_BYTES) as f64) as u8, signs }
    }

    /// Whether one object may answer both texts. The more lenient of the two limits holds.
    pub fn is_related(&self, other: &Self) -> bool {
        let differing: u32 =
            self.signs.iter().zip(other.signs).map(|(one, other)| (one ^ other).count_ones()).sum();
        differing < self.unrelated_from.max(other.unrelated_from).into()
    }

    pub(super) fn bytes(meaning: Option<Self>) -> impl Iterator<Item = u8> {
        let (first, signs) = meaning.map(|it| (it.unrelated_from, it.signs)).unwrap_or_default();
        [first].into_iter().chain(signs)
    }

    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (&unrelated_from, signs) = bytes.split_first().filter(|(first, _)| **first > 0)?;
        Some(Self { unrelated_from, signs: signs.try_into().ok()? })
    }
}
