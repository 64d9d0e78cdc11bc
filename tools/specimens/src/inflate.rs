//! A rounded body from a cut-out photograph.

use glam::{Vec2, Vec3, Vec4, vec2};
use sn17_splat::Splats;

use crate::cloud::{Cloud, SIZE, Splat};
use crate::detail::irregular;
use crate::picture::Picture;
use crate::random::Random;

/// Cells along the longer side of the picture, in which the thickness is found. They are the unit of length here.
const CELLS: f32 = 110.0;
const MARGIN: f32 = 2.0;

/// Makes a closed body with the outline of a picture and the picture on both sides. It faces +Z, and is the thicker the
/// farther the outline is: a disc becomes nearly a ball.
pub fn inflated(picture: &Picture, seed: u64) -> Splats {
    let mut random = Random::new(seed, "inflated");
    let (roundness, power) = (random.between(0.35, 1.05), random.pick(&[1.0, 1.0, 0.7, 1.6]));
    let body = Body::of(picture, roundness, power);
    let count = random.between(48_000.0, 72_000.0);
    let spacing = (body.covered(1.0).0.len() as f32 / count).sqrt().max(0.2);
    if random.chance(0.6) {
        return body.covered(spacing).finished(SIZE, &mut random);
    }
    // A photograph has its own light; a little more shows the form.
    let (noise, light) = (random.noise(), random.between(0.1, 0.3));
    let cloud = body.covered(spacing).fitted(SIZE).each(|splat| {
        splat.color *= 1.0 + light * ((splat.rotation * Vec3::Z).dot(crate::light::LAMP) - 0.3);
        splat.position.z += 0.02 * noise.layered(splat.position * 4.0);
    });
    irregular(cloud, &mut random).finished(SIZE, &mut random)
}

struct Body<'a> {
    picture: &'a Picture,
    size: Vec2,
    /// The square of half the thickness, in the first channel; it has a margin.
    squares: Picture,
}

impl<'a> Body<'a> {
    /// Solves Poisson's equation within the outline, whose root is smooth where the distance to the outline has ridges.
    /// A `power` above 1 makes the rim sharper.
    fn of(picture: &'a Picture, roundness: f32, power: f32) -> Self {
        let size = picture.size_within(Vec2::splat(CELLS)).ceil();
        let whole = size + 2.0 * MARGIN;
        let (width, height) = (whole.x as usize, whole.y as usize);
        let mut squares = Picture::drawn(width, height, |place| picture.at((place * whole - MARGIN) / size));
        let inside: Vec<usize> = (0..width * height).filter(|&at| squares.pixels[at].w >= 0.5).collect();
        let mut values = vec![0.0_f32; width * height];
        for _ in 0..160 {
            for &at in &inside {
                let around = values[at - 1] + values[at + 1] + values[at - width] + values[at + width];
                values[at] += 1.9 * (around / 4.0 + roundness * roundness - values[at]);
            }
        }
        let most = values.iter().copied().fold(1e-6, f32::max);
        let values = values.into_iter().map(|value| most * (value.max(0.0) / most).powf(power));
        // The outline lies between the last cell inside and the first outside.
        squares.pixels = values.map(|value| Vec4::splat(value - 0.3 * roundness * roundness)).collect();
        Self { picture, size, squares }
    }

    fn square(&self, point: Vec2) -> f32 {
        let place = (point + MARGIN) / (self.size + 2.0 * MARGIN);
        self.squares.at(place.clamp(Vec2::ZERO, Vec2::ONE)).x
    }

    /// One splat wherever a line of a cubic grid passes through the surface steeply enough.
    fn covered(&self, spacing: f32) -> Cloud {
        let mut splats = Vec::new();
        let mut add = |point: Vec2, z: f32, axis: usize| {
            let slope = |way: Vec2| (self.square(point - way) - self.square(point + way)) / 2.0;
            let normal = vec2(slope(Vec2::X), slope(Vec2::Y)).extend(2.0 * z).normalize_or(Vec3::Z);
            if normal[axis].abs() < 0.85 * normal.abs().max_element() {
                return;
            }
            // From a little farther in, because the edge of a cut-out has some of its former background.
            let inwards = |cells: f32| self.picture.cut_out((point - normal.truncate() * cells) / self.size);
            let Some(color) = [1.2, 0.0, 2.5].into_iter().find_map(inwards) else { return };
            for side in [Vec3::ONE, Vec3::ONE.with_z(-1.0)] {
                splats.push(Splat::disc(point.extend(z) * side, normal * side, 1.2 * spacing, color));
            }
        };
        let [columns, rows] = ((self.size + 2.0) / spacing).to_array().map(|cells| cells as usize);
        for cell in 0..columns * rows {
            let point = vec2((cell % columns) as f32, (cell / columns) as f32) * spacing - 1.0;
            let here = self.square(point);
            if here > 0.0 {
                add(point, here.sqrt(), 2);
            }
            for (axis, way) in Vec2::AXES.into_iter().enumerate() {
                let next = self.square(point + way * spacing);
                let layer = |square: f32| (square.max(0.0).sqrt() / spacing + 0.5) as usize;
                for z in
                    (layer(here.min(next))..layer(here.max(next))).map(|layer| (layer as f32 + 0.5) * spacing)
                {
                    add(point + way * spacing * (z * z - here) / (next - here), z, axis);
                }
            }
        }
        Cloud(splats)
    }
}
