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
/// Maximum difference, in levels of 255, between the mean colours of two views that look the same. On three generated objects, noise of
/// 0.2 % of the size changed a channel by less than 1 level, and fading by at least 14.
pub const SAME_COLOUR_LEVELS: u8 = 3;
/// Maximum difference in sharpness between two views that look the same, which is 9 %. On the same objects, that noise took about 2 steps,
/// and splats that were 1.5 times as wide took at least 8.
pub const SAME_SHARPNESS_STEPS: u8 = 4;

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
    /// The other fingerprints ignore blur and colour, so that neither disguises a copy. A stored likeness may have no appearance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub appearance: Option<Appearance>,
}

/// For each of the judge's four views: the object's mean red, green and blue, and its sharpness, of which 32 steps are a factor of 2.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Appearance(pub [[u8; 4]; 4]);

impl Appearance {
    const LIMITS: [u8; 4] =
        [SAME_COLOUR_LEVELS, SAME_COLOUR_LEVELS, SAME_COLOUR_LEVELS, SAME_SHARPNESS_STEPS];

    fn is_close_to(&self, other: &Self) -> bool {
        let mut views = self.0.iter().zip(&other.0);
        views.all(|(own, others)| (0..4).all(|at| own[at].abs_diff(others[at]) <= Self::LIMITS[at]))
    }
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
    /// Whether one result is a copy of the other, even a blurred or recoloured one: their geometry hashes are equal, or both shape and
    /// picture are alike.
    ///
    /// Miners that run the same public model on the same prompt make similar objects, which are not detected as copies:
    /// their shapes differ by more than noise.
    pub fn is_same(&self, other: &Self) -> bool {
        let looks_alike = (self.picture ^ other.picture).count_ones() <= SAME_PICTURE_BITS;
        self.geometry == other.geometry
            || (looks_alike && self.sketch.similarity(&other.sketch) >= SAME_SHAPE)
    }

    /// Whether one result is a copy of the other, and a judge would have nothing to choose between them.
    pub fn looks_the_same(&self, other: &Self) -> bool {
        let appearances = self.appearance.zip(other.appearance);
        self.is_same(other) && appearances.is_some_and(|(own, others)| own.is_close_to(&others))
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

    const GREY: [[u8; 4]; 4] = [[128; 4]; 4];
    const ORIGINAL: Likeness = Likeness {
        geometry: [1; 32],
        sketch: Sketch([7; 64]),
        picture: 0xff00,
        sides: 0.8,
        appearance: Some(Appearance(GREY)),
    };
    const OTHER: Likeness =
        Likeness { geometry: [2; 32], sketch: Sketch([9; 64]), picture: 0x00ff, ..ORIGINAL };

    #[test]
    fn a_copy_looks_the_same_up_to_the_limits_in_every_view() {
        for view in 0..4 {
            for (value, limit) in Appearance::LIMITS.into_iter().enumerate() {
                for (difference, looks_the_same) in [(limit, true), (limit + 1, false)] {
                    let mut views = GREY;
                    views[view][value] += difference;
                    let copy = Likeness { appearance: Some(Appearance(views)), ..ORIGINAL };
                    let both_ways = [ORIGINAL.looks_the_same(&copy), copy.looks_the_same(&ORIGINAL)];
                    assert_eq!(both_ways, [looks_the_same; 2], "{views:?}");
                    assert!(ORIGINAL.is_same(&copy), "it stays a copy");
                }
            }
        }
        assert!(!ORIGINAL.looks_the_same(&OTHER), "another shape in the same colours");
    }

    #[test]
    fn a_stored_likeness_without_an_appearance_is_left_to_the_judge() {
        let mut stored = serde_json::to_value(ORIGINAL).unwrap();
        stored.as_object_mut().unwrap().remove("appearance").unwrap();
        let stored: Likeness = serde_json::from_value(stored).unwrap();
        assert!(stored.is_same(&ORIGINAL));
        assert!(!stored.looks_the_same(&ORIGINAL) && !stored.looks_the_same(&stored));
    }

    #[test]
    fn likeness_finds_copies_by_geometry_or_by_shape_and_picture() {
        let (original, other) = (ORIGINAL, OTHER);
        assert!(!original.is_same(&other));
        assert!(original.is_same(&Likeness { geometry: [1; 32], ..other }));
        let mut noisy = original.sketch;
        noisy.0[..6].fill(0);
        let noisy = Likeness { geometry: [3; 32], sketch: noisy, picture: 0xff01, ..original };
        assert!(original.is_same(&noisy));
        assert!(!original.is_same(&Likeness { picture: 0x0f00, ..noisy }), "alike in shape alone");
        assert!(!original.is_same(&Likeness { sketch: other.sketch, ..noisy }), "alike in looks alone");
    }
}
