//! Fingerprints that recognise copies of a splat.

use std::fmt;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::text::{self, ascii, read_hex, write_hex};

/// Minimum similarity of the shapes of two results that count as copies, if their pictures agree too. Measured on 40
/// generated objects and two real ones: different objects reach at most 0.6; copies with noise of 0.2 % of their size
/// reach at least 0.84.
pub const SAME_SHAPE: f64 = 0.75;
/// Maximum number of differing bits, of 64, between the perceptual hashes of two pictures that look alike.
pub const SAME_PICTURE_BITS: u32 = 3;

/// Fingerprints of a splat, used to detect copies of it by any miner.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Likeness {
    /// Hash of the quantised positions, independent of their order, scale and offset.
    #[serde(with = "crate::text::bytes32")]
    pub geometry: [u8; 32],
    /// A sketch of the shape, which noise changes little.
    pub sketch: Sketch,
    /// Perceptual hash of the front view.
    pub picture: u64,
    /// The depth of the object between the surfaces seen from opposite sides, relative to its outline: near 0 for a
    /// flat card, 0.1 to 0.9 for whole objects.
    pub sides: f64,
}

/// `MinHash` of the grid cells that a splat's points occupy. The share of equal entries in two sketches estimates the
/// share of cells that two splats have in common (Broder 1997).
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Sketch(pub [u16; 64]);

impl Sketch {
    /// The estimated similarity of two shapes, from 0 to 1 in steps of 1/64.
    pub fn similarity(&self, other: &Self) -> f64 {
        let equal = self.0.iter().zip(&other.0).filter(|(a, b)| a == b).count();
        f64::from(u32::try_from(equal).unwrap_or(0)) / 64.0
    }
}

impl Likeness {
    /// Whether one result is a copy of the other: their geometry hashes are equal, or both shape and picture are alike.
    ///
    /// Miners that run the same public model on the same prompt make similar objects, which are not detected as copies:
    /// their shapes differ by more than noise.
    pub fn is_same(&self, other: &Self) -> bool {
        let looks_alike = (self.picture ^ other.picture).count_ones() <= SAME_PICTURE_BITS;
        self.geometry == other.geometry
            || (looks_alike && self.sketch.similarity(&other.sketch) >= SAME_SHAPE)
    }
}

impl fmt::Debug for Sketch {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Sketch({:04x}{:04x}…)", self.0[0], self.0[1])
    }
}

impl Serialize for Sketch {
    /// 256 hexadecimal digits in human-readable formats, a list of numbers in others.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if !serializer.is_human_readable() {
            return self.0.as_slice().serialize(serializer);
        }
        let mut digits = [0; 256];
        write_hex(self.0.map(u16::to_be_bytes).as_flattened(), &mut digits);
        serializer.serialize_str(ascii(&digits))
    }
}

impl<'de> Deserialize<'de> for Sketch {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        const INVALID: &str = "not a sketch of 64 entries";
        if !deserializer.is_human_readable() {
            let entries = Vec::<u16>::deserialize(deserializer)?;
            return entries.try_into().map(Self).map_err(|_| D::Error::custom(INVALID));
        }
        text::parse(deserializer, |digits| {
            let mut entries = [[0; 2]; 64];
            let is_valid = read_hex(digits.as_bytes(), entries.as_flattened_mut());
            is_valid.then(|| Self(entries.map(u16::from_be_bytes))).ok_or(INVALID)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn likeness_finds_copies_by_geometry_or_by_shape_and_picture() {
        let original = Likeness { geometry: [1; 32], sketch: Sketch([7; 64]), picture: 0xff00, sides: 0.8 };
        let other = Likeness { geometry: [2; 32], sketch: Sketch([9; 64]), picture: 0x00ff, sides: 0.8 };
        assert!(!original.is_same(&other));
        assert!(original.is_same(&Likeness { geometry: [1; 32], ..other }));
        let mut noisy = original.sketch;
        noisy.0[..6].fill(0);
        let noisy = Likeness { geometry: [3; 32], sketch: noisy, picture: 0xff01, sides: 0.8 };
        assert!(original.is_same(&noisy));
        assert!(!original.is_same(&Likeness { picture: 0x0f00, ..noisy }), "alike in shape alone");
        assert!(!original.is_same(&Likeness { sketch: other.sketch, ..noisy }), "alike in looks alone");
    }
}
