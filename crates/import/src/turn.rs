//! The turn that brings an upright object's front to the front.

use std::fmt;
use std::str::FromStr;

use glam::Quat;
use serde::Deserialize;

const ALLOWED: &str = "use 0, 90, 180 or 270 degrees";

/// Quarter turns around the up axis, anticlockwise as seen from above.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "i16")]
pub struct Turn(i16);

impl Turn {
    pub const NONE: Self = Self(0);
    pub const QUARTER: Self = Self(90);
    pub const HALF: Self = Self(180);
    pub const THREE_QUARTERS: Self = Self(270);

    pub const fn followed_by(self, other: Self) -> Self {
        Self((self.0 + other.0) % 360)
    }

    pub(crate) fn rotation(self) -> Quat {
        Quat::from_rotation_y(f32::from(self.0).to_radians())
    }
}

impl TryFrom<i16> for Turn {
    type Error = String;

    fn try_from(degrees: i16) -> Result<Self, String> {
        if degrees % 90 != 0 {
            return Err(format!("unknown turn `{degrees}`; {ALLOWED}"));
        }
        Ok(Self(degrees.rem_euclid(360)))
    }
}

impl FromStr for Turn {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let degrees: i16 = text.trim().parse().map_err(|_| format!("unknown turn `{text}`; {ALLOWED}"))?;
        Self::try_from(degrees)
    }
}

impl fmt::Display for Turn {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_quarter_turns_are_taken() {
        assert_eq!("-90".parse::<Turn>(), Ok(Turn::THREE_QUARTERS));
        assert_eq!(serde_json::from_str::<Turn>("180").unwrap(), Turn::HALF);
        for wrong in ["45", "back", "90000"] {
            assert!(wrong.parse::<Turn>().unwrap_err().ends_with(ALLOWED), "{wrong}");
        }
    }
}
