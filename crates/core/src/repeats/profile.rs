//! The shape and the colours of an object in a few bytes, by which it is recognised.

use serde::{Deserialize, Serialize};

/// One kind of measure in a profile.
struct Part {
    values: usize,
    /// Steps of a byte for a value of 1.
    steps: f64,
    /// Maximum Euclidean distance between the values of an object and of its copy.
    limit: f64,
}

/// In the order of the arguments of [`Profile::new`]. `docs/reference/measurements.md` says on which objects the limits were tried.
const PARTS: [Part; 5] = [
    Part { values: Profile::HEIGHTS * Profile::RADII, steps: 255.0, limit: 0.2 },
    Part { values: Profile::BANDS * Profile::HARMONICS, steps: 400.0, limit: 0.09 },
    Part { values: 1, steps: 255.0, limit: 0.03 },
    Part { values: Profile::BANDS * 3, steps: 255.0, limit: 0.17 },
    Part { values: Profile::BANDS, steps: 510.0, limit: 0.08 },
];

/// What stays the same when an object is turned about the vertical, mirrored, moved, scaled, thinned or shaken.
///
/// Unlike a [`Likeness`](crate::likeness::Likeness) it has no salt, so it can be compared with that of any other result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "Vec<u8>", try_from = "Vec<u8>")]
pub struct Profile(pub(super) [u8; Self::BYTES]);

impl Profile {
    /// Number of heights at which the surface is counted.
    pub const HEIGHTS: usize = 10;
    /// Number of distances from the vertical axis at which it is counted.
    pub const RADII: usize = 8;
    /// Number of heights for harmonics and colours.
    pub const BANDS: usize = 6;
    /// Number of harmonics around the vertical axis, from the first on.
    pub const HARMONICS: usize = 6;
    pub(super) const BYTES: usize = Self::HEIGHTS * Self::RADII + Self::BANDS * (Self::HARMONICS + 4) + 1;

    /// Rounds these measures, which lie between 0 and 1.
    ///
    /// * `cells`: the square root of the share of the surface at each height and distance from the axis.
    /// * `harmonics`: in each band, the amplitudes of the surface's distribution around the axis.
    /// * `height`: the spread of the heights, as a share of that of all coordinates.
    /// * `colours` and `contrasts`: in each band, the mean of red, green and blue, and their standard deviation.
    pub fn new(
        cells: &[[f64; Self::RADII]; Self::HEIGHTS],
        harmonics: &[[f64; Self::HARMONICS]; Self::BANDS],
        height: f64,
        colours: &[[f64; 3]; Self::BANDS],
        contrasts: &[f64; Self::BANDS],
    ) -> Self {
        let measures: [&[f64]; 5] =
            [cells.as_flattened(), harmonics.as_flattened(), &[height], colours.as_flattened(), contrasts];
        let steps = measures
            .into_iter()
            .zip(&PARTS)
            .flat_map(|(values, part)| values.iter().map(|value| value * part.steps));
        let mut bytes = [0; Self::BYTES];
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "the cast clips to a byte"
        )]
        for (byte, steps) in bytes.iter_mut().zip(steps) {
            *byte = (steps + 0.5) as u8;
        }
        Self(bytes)
    }

    /// How far two objects are apart in the measure in which they differ most, in units of its limit.
    pub fn distance(&self, other: &Self) -> f64 {
        let mut squares =
            self.0.iter().zip(&other.0).map(|(one, other)| u32::from(one.abs_diff(*other)).pow(2));
        let of_part = |part: &Part| {
            libm::sqrt(f64::from(squares.by_ref().take(part.values).sum::<u32>())) / (part.steps * part.limit)
        };
        PARTS.iter().map(of_part).fold(0.0, f64::max)
    }

    /// Whether both are of one object: they agree in shape and in colours.
    pub fn is_same(&self, other: &Self) -> bool {
        self.distance(other) <= 1.0
    }
}

impl From<Profile> for Vec<u8> {
    fn from(profile: Profile) -> Self {
        profile.0.to_vec()
    }
}

impl TryFrom<Vec<u8>> for Profile {
    type Error = &'static str;

    fn try_from(bytes: Vec<u8>) -> Result<Self, Self::Error> {
        bytes.try_into().map(Self).map_err(|_| "a profile has another length")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_measure_tells_objects_apart_beyond_its_limit() {
        let (plain, mut first) = (Profile([0; Profile::BYTES]), 0);
        for part in &PARTS {
            let within = (0..=u8::MAX).rfind(|steps| f64::from(*steps) <= part.steps * part.limit).unwrap();
            for (steps, is_same) in [(within, true), (within + 1, false)] {
                let mut other = plain;
                other.0[first + part.values - 1] = steps;
                assert_eq!(plain.is_same(&other), is_same, "{first} {steps}");
            }
            first += part.values;
        }
        assert_eq!(first, Profile::BYTES);
    }
}
