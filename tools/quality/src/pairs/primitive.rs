//! Simple shaded shapes, of which parts such as hats, handles and chimneys are composed.

use std::f32::consts::{PI, TAU};

use glam::{Quat, Vec3};
use serde::Deserialize;

use super::material::{LIGHT, noise};
use super::splat::Splat;

/// The distance between splats, as a share of the object's longest edge.
const SPACING: f32 = 0.004;
const OPACITY_LOGIT: f32 = 4.0;

/// Each is swept around the vertical axis and fills a box of the given size.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Primitive {
    Ball,
    Box,
    Cone,
    Cylinder,
    /// Lies flat. Its tube is as thick as the box is high.
    Ring,
}

impl Primitive {
    /// Discs on the surface, around the origin.
    pub(super) fn splats(self, size: Vec3, turn: Quat, colour: Vec3) -> Vec<Splat> {
        const STEP: f32 = 0.0005;
        let width = size.x.max(size.z);
        let outline = if matches!(self, Self::Ring) { PI * size.y } else { 1.5 * (width + size.y) };
        let mut splats = Vec::new();
        for along in steps(outline) {
            for around in steps(4.0 * width) {
                let [position, ahead, beside] =
                    [(along, around), (along + STEP, around), (along, around + STEP)]
                        .map(|(along, around)| turn * self.point(along, around, size));
                let normal = (ahead - position).cross(beside - position).normalize_or(Vec3::Y);
                let shade = 0.72 + 0.28 * normal.dot(LIGHT) + 0.12 * noise(position * 25.0);
                splats.push(Splat {
                    position,
                    log_scale: Vec3::new(0.7 * SPACING, 0.7 * SPACING, 0.15 * SPACING).map(f32::ln),
                    rotation: Quat::from_rotation_arc(Vec3::Z, normal),
                    opacity_logit: OPACITY_LOGIT,
                    colour: (colour * shade).min(Vec3::ONE),
                });
            }
        }
        splats
    }

    /// `along` runs over the outline from the bottom to the top, and `around` about the axis, both from 0 to 1.
    fn point(self, along: f32, around: f32, size: Vec3) -> Vec3 {
        let (sin, cos) = (TAU * around).sin_cos();
        let width = size.x.max(size.z);
        let (radius, height) = match self {
            Self::Ball => ((PI * along).sin(), -(PI * along).cos()),
            Self::Box | Self::Cylinder => {
                let cap = width / 2.0 / (width + size.y);
                let radius = (along.min(1.0 - along) / cap).min(1.0);
                let corner = if matches!(self, Self::Box) { sin.abs().max(cos.abs()) } else { 1.0 };
                (radius / corner, ((2.0 * along - 1.0) / (1.0 - 2.0 * cap)).clamp(-1.0, 1.0))
            }
            Self::Cone => {
                let base = width / 2.0 / (width / 2.0 + size.y.hypot(width / 2.0));
                let rise = ((along - base) / (1.0 - base)).max(0.0);
                ((along / base).min(1.0 - rise), 2.0 * rise - 1.0)
            }
            Self::Ring => (1.0 - size.y / width * (1.0 - (TAU * along).sin()), -(TAU * along).cos()),
        };
        Vec3::new(radius * cos, height, radius * sin) * size / 2.0
    }
}

/// Evenly spread numbers between 0 and 1, enough for a line of this length.
fn steps(length: f32) -> impl Iterator<Item = f32> {
    let count = (length / SPACING).ceil();
    (0_u16..).map(move |index| (f32::from(index) + 0.5) / count).take_while(|share| *share < 1.0)
}
