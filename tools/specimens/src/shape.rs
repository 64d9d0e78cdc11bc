//! Painted surfaces, and how they are covered with splats.

use std::rc::Rc;

use glam::{Mat3, Quat, Vec2, Vec3, vec2, vec3};

use crate::cloud::{Cloud, Splat};

/// A place on a surface, before the surface is turned and moved.
#[derive(Clone, Copy)]
pub(crate) struct Spot {
    /// From (0, 0) at the lower left to (1, 1).
    pub(crate) uv: Vec2,
    pub(crate) at: Vec3,
}

impl Spot {
    pub(crate) fn xy(self) -> Vec2 {
        self.at.truncate()
    }
}

#[derive(Clone)]
struct Patch {
    /// Seen from outside, u runs to the right and v upwards.
    form: Rc<dyn Fn(Vec2) -> Vec3>,
    /// `None` leaves a hole.
    paint: Rc<dyn Fn(Spot) -> Option<Vec3>>,
    turn: Quat,
    shift: Vec3,
    opacity: f32,
    /// Splats along a line, compared with other patches.
    fineness: f32,
}

#[derive(Clone, Default)]
pub(crate) struct Shape(Vec<Patch>);

impl Shape {
    pub(crate) fn surface(form: impl Fn(Vec2) -> Vec3 + 'static) -> Self {
        let (form, paint) = (Rc::new(form), Rc::new(|_| Some(Vec3::ONE)));
        Self(vec![Patch {
            form,
            paint,
            turn: Quat::IDENTITY,
            shift: Vec3::ZERO,
            opacity: 0.99,
            fineness: 1.0,
        }])
    }

    fn each(mut self, change: impl FnMut(&mut Patch)) -> Self {
        self.0.iter_mut().for_each(change);
        self
    }

    pub(crate) fn and(mut self, other: Self) -> Self {
        self.0.extend(other.0);
        self
    }

    pub(crate) fn cut_out(self, paint: impl Fn(Spot) -> Option<Vec3> + 'static) -> Self {
        let paint: Rc<dyn Fn(Spot) -> Option<Vec3>> = Rc::new(paint);
        self.each(|patch| patch.paint = Rc::clone(&paint))
    }

    pub(crate) fn painted(self, paint: impl Fn(Spot) -> Vec3 + 'static) -> Self {
        self.cut_out(move |spot| Some(paint(spot)))
    }

    pub(crate) fn colored(self, color: Vec3) -> Self {
        self.painted(move |_| color)
    }

    pub(crate) fn opacity(self, opacity: f32) -> Self {
        self.each(|patch| patch.opacity = opacity)
    }

    pub(crate) fn fineness(self, fineness: f32) -> Self {
        self.each(|patch| patch.fineness = fineness)
    }

    pub(crate) fn turned(self, turn: Quat) -> Self {
        self.each(|patch| (patch.turn, patch.shift) = (turn * patch.turn, turn * patch.shift))
    }

    pub(crate) fn moved(self, x: f32, y: f32, z: f32) -> Self {
        self.each(|patch| patch.shift += vec3(x, y, z))
    }

    /// The distance between splats at which about `count` of them cover the shape.
    pub(crate) fn spacing(&self, count: usize) -> f32 {
        let area: f32 = self.0.iter().map(|patch| patch.area() * patch.fineness.powi(2)).sum();
        (area / count as f32).sqrt().max(1e-3)
    }

    /// Covers the shape with about `count` discs, whose third axes point outwards.
    pub(crate) fn covered(&self, count: usize) -> Cloud {
        let (spacing, mut splats) = (self.spacing(count), Vec::with_capacity(count));
        for patch in &self.0 {
            patch.cover(spacing / patch.fineness, &mut splats);
        }
        Cloud(splats)
    }
}

impl FromIterator<Self> for Shape {
    fn from_iter<Parts: IntoIterator<Item = Self>>(parts: Parts) -> Self {
        parts.into_iter().fold(Self::default(), Self::and)
    }
}

impl Patch {
    /// The spot, and how fast it moves with u and with v.
    fn at(&self, uv: Vec2) -> (Spot, Vec3, Vec3) {
        const STEP: f32 = 5e-4;
        let at = (self.form)(uv);
        let slope = |along: Vec2| ((self.form)(uv + along * STEP) - at) / STEP;
        (Spot { uv, at }, slope(Vec2::X), slope(Vec2::Y))
    }

    fn area(&self) -> f32 {
        const CELLS: usize = 37;
        let cell = |index: usize| {
            let uv = (vec2((index % CELLS) as f32, (index / CELLS) as f32) + 0.5) / CELLS as f32;
            let (spot, across, up) = self.at(uv);
            (self.paint)(spot).map_or(0.0, |_| across.cross(up).length())
        };
        (0..CELLS * CELLS).map(cell).sum::<f32>() / (CELLS * CELLS) as f32
    }

    fn cover(&self, spacing: f32, splats: &mut Vec<Splat>) {
        let apart = |one: Vec2, other: Vec2| (self.form)(one).distance((self.form)(other));
        let widest = |from, to| {
            [0.0, 0.3, 0.5, 0.8, 1.0]
                .map(|u| apart(vec2(u, from), vec2(u, to)))
                .into_iter()
                .fold(0.0, f32::max)
        };
        let (rows, height) = evenly(256, spacing, widest);
        for v in rows {
            let (columns, width) = evenly(32, spacing, |from, to| apart(vec2(from, v), vec2(to, v)));
            for u in columns {
                let (spot, across, up) = self.at(vec2(u, v));
                let Some(color) = (self.paint)(spot) else { continue };
                let x = across.normalize_or(Vec3::X);
                let z = x.cross(up).normalize_or(x.any_orthonormal_vector());
                splats.push(Splat {
                    position: self.turn * spot.at + self.shift,
                    scale: vec3(0.68 * width, 0.68 * height, 0.1 * spacing),
                    rotation: self.turn * Quat::from_mat3(&Mat3::from_cols(x, z.cross(x), z)),
                    opacity: self.opacity,
                    color,
                });
            }
        }
    }
}

/// Parameters from 0 to 1 of points that lie evenly along a curve, about `spacing` apart, and their true distance.
fn evenly(pieces: usize, spacing: f32, length: impl Fn(f32, f32) -> f32) -> (Vec<f32>, f32) {
    let step = 1.0 / pieces as f32;
    let lengths: Vec<f32> =
        (0..pieces).map(|piece| length(piece as f32 * step, (piece + 1) as f32 * step)).collect();
    let whole: f32 = lengths.iter().sum();
    let distance = (whole / (whole / spacing).round().max(1.0)).max(1e-6);
    let (mut parameters, mut next) = (Vec::new(), distance / 2.0);
    for (piece, length) in lengths.into_iter().enumerate() {
        while next < length {
            parameters.push((piece as f32 + next / length) * step);
            next += distance;
        }
        next -= length;
    }
    (parameters, distance)
}
