//! Procedural solid textures.

use std::f32::consts::{PI, TAU};

use glam::Vec3;
use serde::Deserialize;

/// The direction towards the light that is baked into textures and primitives.
pub(super) const LIGHT: Vec3 = Vec3::new(0.36, 0.8, 0.48);

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Material {
    Brick,
    Denim,
    Gold,
    Marble,
    Rust,
    Steel,
    Stone,
    Wicker,
    Wood,
}

impl Material {
    /// `point` is in shares of the object's longest edge. The sign of `normal` does not matter.
    pub(super) fn colour(self, point: Vec3, normal: Vec3) -> Vec3 {
        let matte = 0.72 + 0.33 * normal.dot(LIGHT).abs();
        match self {
            Self::Brick => brick(point, normal) * matte,
            Self::Denim => denim(point) * matte,
            Self::Gold => metal(point, normal, [[0.42, 0.26, 0.03], [0.88, 0.66, 0.16], [1.0, 0.95, 0.65]]),
            Self::Marble => marble(point) * matte,
            Self::Rust => rust(point) * matte,
            Self::Steel => metal(point, normal, [[0.2, 0.22, 0.25], [0.62, 0.65, 0.69], [0.95, 0.97, 1.0]]),
            Self::Stone => stone(point) * matte,
            Self::Wicker => wicker(point, normal) * matte,
            Self::Wood => wood(point) * matte,
        }
    }
}

fn brick(point: Vec3, normal: Vec3) -> Vec3 {
    let (across, up) = on_wall(point, normal);
    let row = up * 22.0;
    let column = across * 10.0 + row.floor() / 2.0;
    if row.rem_euclid(1.0) < 0.17 || column.rem_euclid(1.0) < 0.08 {
        return Vec3::new(0.8, 0.76, 0.7);
    }
    let tone = noise(Vec3::new(column.floor(), row.floor(), 0.0));
    Vec3::new(0.52, 0.18, 0.12).lerp(Vec3::new(0.76, 0.36, 0.23), tone) * (0.9 + 0.2 * noise(point * 90.0))
}

fn denim(point: Vec3) -> Vec3 {
    let twill = (point.element_sum() * 70.0 * TAU).sin();
    let wear = 0.6 * clouds(point * 7.0) + 0.3 * noise(point * Vec3::new(200.0, 40.0, 200.0)) + 0.1 * twill;
    Vec3::new(0.07, 0.15, 0.32).lerp(Vec3::new(0.42, 0.56, 0.74), wear)
}

/// Bright and dark bands that follow the surface's direction look like reflections.
fn metal(point: Vec3, normal: Vec3, ramp: [[f32; 3]; 3]) -> Vec3 {
    let phase = 7.0 * normal.dot(LIGHT).abs() + 2.0 * normal.x.abs() + 3.5 * noise(point * 4.0);
    blend(ramp, 0.52 + 0.42 * phase.sin())
}

fn marble(point: Vec3) -> Vec3 {
    let wave = (point.dot(Vec3::new(9.0, 12.0, 7.0)) + 11.0 * clouds(point * 4.5)).sin().abs();
    blend([[0.3, 0.31, 0.34], [0.8, 0.8, 0.81], [0.93, 0.92, 0.9]], wave.powf(0.6))
}

fn rust(point: Vec3) -> Vec3 {
    let grain = 0.6 * clouds(point * 22.0) + 0.4 * noise(point * 110.0);
    let rust = blend([[0.18, 0.08, 0.05], [0.5, 0.22, 0.09], [0.78, 0.42, 0.15]], 2.0 * grain - 0.5);
    let bare = ((clouds(point * 8.0) - 0.56) * 14.0).clamp(0.0, 1.0);
    rust.lerp(Vec3::new(0.4, 0.41, 0.42), bare)
}

fn stone(point: Vec3) -> Vec3 {
    let grain = 0.6 * clouds(point * 12.0) + 0.4 * noise(point * 120.0);
    let crack = ((clouds(point * 4.0) - 0.5).abs() * 110.0).clamp(0.55, 1.0);
    blend([[0.3, 0.3, 0.29], [0.55, 0.54, 0.51], [0.76, 0.75, 0.71]], 1.8 * grain - 0.4) * crack
}

fn wicker(point: Vec3, normal: Vec3) -> Vec3 {
    let (across, up) = on_wall(point, normal);
    let row = up * 40.0;
    let over = (PI * (across * 10.0 + row.floor() / 2.0)).sin().abs();
    let relief = (over * (PI * row).sin().abs()).sqrt();
    blend([[0.22, 0.13, 0.05], [0.62, 0.44, 0.22], [0.88, 0.72, 0.45]], relief)
}

fn wood(point: Vec3) -> Vec3 {
    let rings = 17.0 * point.x.hypot(point.z + 0.3) + 4.0 * noise(point * Vec3::new(6.0, 1.8, 6.0));
    let fibres = noise(point * Vec3::new(130.0, 7.0, 130.0));
    blend(
        [[0.33, 0.18, 0.08], [0.6, 0.39, 0.2], [0.77, 0.57, 0.34]],
        0.6 * rings.rem_euclid(1.0).sqrt() + 0.4 * fibres,
    )
}

/// The coordinates of a point on the side of a box that its surface faces most.
fn on_wall(point: Vec3, normal: Vec3) -> (f32, f32) {
    if normal.y.abs() > 0.85 {
        (point.x, point.z)
    } else if normal.x.abs() > normal.z.abs() {
        (point.z, point.y)
    } else {
        (point.x, point.y)
    }
}

fn blend(ramp: [[f32; 3]; 3], share: f32) -> Vec3 {
    let [dark, middle, bright] = ramp.map(Vec3::from);
    let share = 2.0 * share.clamp(0.0, 1.0);
    if share < 1.0 { dark.lerp(middle, share) } else { middle.lerp(bright, share - 1.0) }
}

fn clouds(point: Vec3) -> f32 {
    (4.0 * noise(point) + 2.0 * noise(point * 2.1) + noise(point * 4.3)) / 7.0
}

/// Value noise from 0 to 1, with features of about one unit.
#[expect(clippy::cast_possible_truncation, reason = "whole, small numbers")]
pub(super) fn noise(point: Vec3) -> f32 {
    let (x, y, z) = (point.x.floor(), point.y.floor(), point.z.floor());
    let cell = x as i64 + (y as i64) * ROW + (z as i64) * LAYER;
    let (x, y, z) = (point.x - x, point.y - y, point.z - z);
    let line = |start: i64| ease(hash(start), hash(start + 1), x);
    let layer = |start: i64| ease(line(start), line(start + ROW), y);
    ease(layer(cell), layer(cell + LAYER), z)
}

/// The strides by which the cells of the noise are numbered.
const ROW: i64 = 1 << 12;
const LAYER: i64 = 1 << 24;

fn ease(from: f32, to: f32, share: f32) -> f32 {
    from + (to - from) * share * share * (3.0 - 2.0 * share)
}

fn hash(cell: i64) -> f32 {
    const MULTIPLIER: i64 = 0x2545_F491_4F6C_DD1D;
    let mixed = cell.wrapping_mul(MULTIPLIER);
    let mixed = (mixed ^ (mixed >> 29)).wrapping_mul(MULTIPLIER);
    ((mixed >> 40) & 0xFFFF) as f32 / 65_535.0
}
