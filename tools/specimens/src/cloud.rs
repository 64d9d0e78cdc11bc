//! Splats in a form that is easy to move, join and colour.

use std::ops::RangeInclusive;

use glam::{Quat, Vec3};
use sn17_render::{Gaussian, Scene};
use sn17_splat::procedural::{self, Quality};
use sn17_splat::{SH_C0, Splats};

use crate::random::Random;

/// The longest edge of a specimen's bounding box.
pub const SIZE: f32 = sn17_render::BBOX_DEFAULT;
/// How many splats a specimen has.
pub const SPLATS: RangeInclusive<usize> = 20_000..=80_000;

#[derive(Clone, Copy)]
pub(crate) struct Splat {
    pub(crate) position: Vec3,
    /// Standard deviations.
    pub(crate) scale: Vec3,
    pub(crate) rotation: Quat,
    pub(crate) opacity: f32,
    pub(crate) color: Vec3,
}

impl Splat {
    /// An opaque disc that closes a surface whose discs are `spacing` apart.
    pub(crate) fn disc(position: Vec3, normal: Vec3, spacing: f32, color: Vec3) -> Self {
        let rotation = Quat::from_rotation_arc(Vec3::Z, normal.normalize_or(Vec3::Z));
        Self { position, scale: Vec3::new(0.68, 0.68, 0.1) * spacing, rotation, opacity: 0.99, color }
    }
}

#[derive(Clone, Default)]
pub(crate) struct Cloud(pub(crate) Vec<Splat>);

/// Turns what faces +Z towards a camera at this azimuth.
pub(crate) fn yaw(degrees: f32) -> Quat {
    Quat::from_rotation_y(degrees.to_radians())
}

/// Turns what faces +Z upwards.
pub(crate) fn pitch(degrees: f32) -> Quat {
    Quat::from_rotation_x(-degrees.to_radians())
}

/// Turns what faces +Z counterclockwise.
pub(crate) fn roll(degrees: f32) -> Quat {
    Quat::from_rotation_z(degrees.to_radians())
}

/// Turns an object about the vertical axis through its middle: what faced azimuth 0 then faces `degrees`.
///
/// Sizes, opacities and the number of splats stay. Harmonics above degree 0, which the scoring does not draw, are left out.
pub fn turned(splats: &Splats, degrees: f32) -> Splats {
    let (low, high) = bounds(splats.positions.iter().copied().map(Vec3::from));
    let (middle, turn) = (low.midpoint(high), yaw(degrees));
    let mut turned = Splats { sh: Vec::new(), sh_degree: 0, ..splats.clone() };
    for position in &mut turned.positions {
        *position = (middle + turn * (Vec3::from(*position) - middle)).into();
    }
    for rotation in &mut turned.rotations {
        *rotation = stored(turn * quaternion(*rotation));
    }
    turned
}

/// Turns an object about a random axis, and scales it to [`SIZE`]. The number of splats stays.
pub fn tilted(splats: &Splats, seed: u64) -> Splats {
    let turn = Quat::from_scaled_axis(Random::new(seed, "tilted").offset(2.0));
    Cloud::of(splats).turned(turn).fitted(SIZE).splats()
}

fn quaternion([w, x, y, z]: [f32; 4]) -> Quat {
    Quat::from_vec4(glam::Vec4::new(x, y, z, w).normalize_or(glam::Vec4::W))
}

fn stored(rotation: Quat) -> [f32; 4] {
    [rotation.w, rotation.x, rotation.y, rotation.z]
}

fn bounds(points: impl Iterator<Item = Vec3>) -> (Vec3, Vec3) {
    points.fold((Vec3::MAX, Vec3::MIN), |(low, high), point| (low.min(point), high.max(point)))
}

impl Cloud {
    /// The splats around the origin, [`SIZE`] large.
    pub(crate) fn of(splats: &Splats) -> Self {
        let splat = |index: usize| Splat {
            position: splats.positions[index].into(),
            scale: splats.scales[index].map(f32::exp).into(),
            rotation: quaternion(splats.rotations[index]),
            opacity: 1.0 / (1.0 + (-splats.opacities[index]).exp()),
            color: 0.5 + SH_C0 * Vec3::from(splats.colors[index]),
        };
        Self((0..splats.len()).map(splat).collect()).fitted(SIZE)
    }

    pub(crate) fn procedural(prompt: &str, random: &mut Random) -> Self {
        Self::of(&procedural::object(prompt, Quality::Intact, random.seed()))
    }

    /// As a specimen of this size, with a number of splats within [`SPLATS`].
    pub(crate) fn finished(self, size: f32, random: &mut Random) -> Splats {
        self.at_most(*SPLATS.end(), random).at_least(*SPLATS.start(), random).fitted(size).splats()
    }

    pub(crate) fn splats(self) -> Splats {
        let mut splats = Splats::default();
        for Splat { position, scale, rotation, opacity, color } in self.0 {
            let opacity = opacity.clamp(1e-5, 0.999);
            splats.positions.push(position.into());
            splats.scales.push(scale.to_array().map(|scale| scale.max(5e-5).ln()));
            splats.rotations.push(stored(rotation));
            splats.opacities.push((opacity / (1.0 - opacity)).ln());
            splats.colors.push(((color.clamp(Vec3::ZERO, Vec3::ONE) - 0.5) / SH_C0).into());
        }
        splats
    }

    pub(crate) fn scene(&self) -> Scene {
        let gaussian = |splat: &Splat| {
            let Splat { position, scale, rotation, opacity, color } = *splat;
            Gaussian::new(position.into(), scale.into(), stored(rotation), opacity, color.into())
        };
        Scene { gaussians: self.0.iter().map(gaussian).collect() }
    }

    pub(crate) fn bounds(&self) -> (Vec3, Vec3) {
        bounds(self.0.iter().map(|splat| splat.position))
    }

    pub(crate) fn extent(&self) -> Vec3 {
        let (low, high) = self.bounds();
        high - low
    }

    pub(crate) fn mean_color(&self) -> Vec3 {
        self.0.iter().map(|splat| splat.color).sum::<Vec3>() / self.0.len().max(1) as f32
    }

    pub(crate) fn each(mut self, change: impl FnMut(&mut Splat)) -> Self {
        self.0.iter_mut().for_each(change);
        self
    }

    pub(crate) fn and(mut self, other: Self) -> Self {
        self.0.extend(other.0);
        self
    }

    pub(crate) fn moved(self, by: Vec3) -> Self {
        self.each(|splat| splat.position += by)
    }

    /// With the middle of its underside at this point.
    pub(crate) fn standing(self, on: Vec3) -> Self {
        let (low, high) = self.bounds();
        self.moved(on - low.midpoint(high).with_y(low.y))
    }

    pub(crate) fn turned(self, turn: Quat) -> Self {
        self.each(|splat| (splat.position, splat.rotation) = (turn * splat.position, turn * splat.rotation))
    }

    /// Around the origin, with this longest edge.
    pub(crate) fn fitted(self, size: f32) -> Self {
        let (low, high) = self.bounds();
        let (middle, factor) = (low.midpoint(high), size / (high - low).max_element().max(1e-9));
        self.each(|splat| {
            (splat.position, splat.scale) = ((splat.position - middle) * factor, splat.scale * factor);
        })
    }

    /// Thinned evenly; the splats that stay grow to close the gaps.
    pub(crate) fn at_most(self, count: usize, random: &mut Random) -> Self {
        if self.0.len() <= count {
            return self;
        }
        let stride = self.0.len() as f64 / count as f64;
        let kept = (0..count).map(|number| {
            let index = (number as f64 + f64::from(random.between(0.0, 0.4))) * stride;
            let splat = self.0[index as usize];
            Splat { scale: splat.scale * stride.powf(0.55) as f32, ..splat }
        });
        Self(kept.collect())
    }

    /// With splats split in two along their longest axis until there are enough.
    pub(crate) fn at_least(mut self, count: usize, random: &mut Random) -> Self {
        while (1..count).contains(&self.0.len()) {
            let share = (count as f32 / self.0.len() as f32 - 1.0).max(0.02);
            for index in 0..self.0.len() {
                if random.chance(share) {
                    let splat = &mut self.0[index];
                    let longest = splat.scale.max_position();
                    let step = splat.rotation * Vec3::AXES[longest] * splat.scale[longest] * 0.5;
                    splat.scale[longest] *= 0.8;
                    let twin = Splat { position: splat.position - step, ..*splat };
                    splat.position += step;
                    self.0.push(twin);
                }
            }
        }
        self
    }
}

impl FromIterator<Self> for Cloud {
    fn from_iter<Parts: IntoIterator<Item = Self>>(parts: Parts) -> Self {
        parts.into_iter().fold(Self::default(), Self::and)
    }
}
