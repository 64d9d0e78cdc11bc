//! The axis that points up in a file, and the rotation that makes it y.

use std::f32::consts::{FRAC_PI_2, PI};
use std::fmt;
use std::str::FromStr;

use glam::{Mat3, Quat, Vec3};
use serde::Deserialize;
use sn17_splat::Splats;

use crate::harmonics;
use crate::turn::Turn;

/// The axis that points up in a file's own coordinates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub enum Up {
    X,
    MinusX,
    Y,
    MinusY,
    Z,
    MinusZ,
}

/// Up axes by the kind of file, since generators write splats and meshes in different ones. `None` is the format's usual axis.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UpAxes {
    pub splats: Option<Up>,
    /// Also of splats in glTF, which has one axis for all.
    pub meshes: Option<Up>,
    /// Of either kind, once it is upright.
    #[serde(default)]
    pub turn: Turn,
}

impl UpAxes {
    pub(crate) fn rotation_of_meshes(self) -> Quat {
        self.turn.rotation() * self.meshes.unwrap_or(Up::Y).rotation()
    }

    pub(crate) fn apply_turn(self, upright: &mut Splats) {
        if self.turn != Turn::NONE {
            rotate(upright, self.turn.rotation());
        }
    }
}

impl From<Option<Up>> for UpAxes {
    fn from(up: Option<Up>) -> Self {
        Self { splats: up, meshes: up, turn: Turn::NONE }
    }
}

const NAMES: [(&str, Up); 6] =
    [("x", Up::X), ("-x", Up::MinusX), ("y", Up::Y), ("-y", Up::MinusY), ("z", Up::Z), ("-z", Up::MinusZ)];

impl FromStr for Up {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let typed = text.trim().trim_start_matches('+').replace('−', "-").to_lowercase();
        let known = NAMES.into_iter().find_map(|(name, up)| (name == typed).then_some(up));
        known.ok_or_else(|| format!("unknown up axis `{text}`; use y, -y, z, -z, x or -x"))
    }
}

impl fmt::Display for Up {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        NAMES.iter().filter(|(_, up)| up == self).try_for_each(|(name, _)| formatter.write_str(name))
    }
}

impl TryFrom<String> for Up {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl Up {
    fn rotation(self) -> Quat {
        match self {
            Self::X => Quat::from_rotation_z(FRAC_PI_2),
            Self::MinusX => Quat::from_rotation_z(-FRAC_PI_2),
            Self::Y => Quat::IDENTITY,
            Self::MinusY => Quat::from_rotation_x(PI),
            Self::Z => Quat::from_rotation_x(-FRAC_PI_2),
            Self::MinusZ => Quat::from_rotation_x(FRAC_PI_2),
        }
    }

    pub(crate) fn make_upright(self, splats: &mut Splats) {
        match self {
            Self::Y => {}
            Self::MinusY => splats.turn_upside_down(),
            Self::X | Self::MinusX | Self::Z | Self::MinusZ => rotate(splats, self.rotation()),
        }
    }
}

/// Rounded, so that coordinates are only swapped and negated.
pub(crate) fn rounded_matrix(turn: Quat) -> Mat3 {
    Mat3::from_cols_array(&Mat3::from_quat(turn).to_cols_array().map(f32::round))
}

fn rotate(splats: &mut Splats, turn: Quat) {
    let matrix = rounded_matrix(turn);
    for position in &mut splats.positions {
        *position = (matrix * Vec3::from(*position)).into();
    }
    for rotation in &mut splats.rotations {
        let [w, x, y, z] = *rotation;
        let turned = turn * Quat::from_xyzw(x, y, z, w);
        *rotation = [turned.w, turned.x, turned.y, turned.z];
    }
    harmonics::rotate(splats, matrix);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn splat() -> Splats {
        Splats {
            positions: vec![[1.0, 2.0, 3.0]],
            rotations: vec![[1.0, 0.0, 0.0, 0.0]],
            sh: (0..72_u8).map(|number| f32::from(number).sin()).collect(),
            sh_degree: 4,
            ..Splats::default()
        }
    }

    fn assert_close(found: &[f32], expected: &[f32]) {
        assert!(found.iter().zip(expected).all(|(a, b)| (a - b).abs() < 2e-3), "{found:?}\n{expected:?}");
    }

    #[test]
    fn each_axis_becomes_y_without_a_mirror() {
        for (name, axis) in [("x", Vec3::X), ("Y", Vec3::Y), ("z", Vec3::Z)] {
            for (sign, axis) in [("", axis), ("+", axis), ("-", -axis)] {
                let matrix = rounded_matrix(format!("{sign}{name}").parse::<Up>().unwrap().rotation());
                assert!(matrix * axis == Vec3::Y && matrix.determinant() > 0.0, "{sign}{name}");
            }
        }
        assert!("up".parse::<Up>().unwrap_err().contains("use y, -y, z"));
    }

    #[test]
    fn shapes_and_harmonics_are_rotated_with_the_positions() {
        let (before, mut turned) = (splat(), splat());
        Up::Z.make_upright(&mut turned);
        assert_close(&turned.positions[0], &[1.0, 3.0, -2.0]);
        let [w, x, y, z] = turned.rotations[0];
        assert_close(&(Quat::from_xyzw(x, y, z, w) * Vec3::Z).to_array(), &[0.0, 1.0, 0.0]);
        // The harmonics of degree 1 are -y, z and -x.
        assert_close(
            &[turned.sh[0], turned.sh[3], turned.sh[6]],
            &[-before.sh[3], before.sh[0], before.sh[6]],
        );

        Up::Z.make_upright(&mut turned);
        turned.turn_upside_down();
        assert_close(&turned.sh, &before.sh);
    }
}
