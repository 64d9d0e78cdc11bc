//! Splats of known shapes.

use glam::Vec3;
use sn17_splat::{SH_C0, Splats};

pub(crate) const OPAQUE: f32 = 4.0;

/// Adds a round splat. Its colour is its place, from black at -1 to white at 1.
pub(crate) fn add(splats: &mut Splats, place: Vec3, size: f32, opacity_logit: f32) {
    splats.positions.push(place.into());
    splats.scales.push([size.ln(); 3]);
    splats.rotations.push([1.0, 0.0, 0.0, 0.0]);
    splats.opacities.push(opacity_logit);
    splats.colors.push((place.clamp(Vec3::NEG_ONE, Vec3::ONE) / 2.0 / SH_C0).into());
}

/// Points spread evenly over the sphere of radius 1.
pub(crate) fn directions(count: u32) -> impl Iterator<Item = Vec3> {
    (0..count).map(move |index| {
        let (y, angle) = (1.0 - (2 * index + 1) as f32 / count as f32, index as f32 * 2.399_963);
        Vec3::new(angle.cos(), 0.0, angle.sin()) * (1.0 - y * y).sqrt() + Vec3::Y * y
    })
}

/// Adds a hollow sphere, but only the splats in the directions that `keeps` likes.
pub(crate) fn add_ball(splats: &mut Splats, centre: Vec3, radius: f32, keeps: impl Fn(Vec3) -> bool) {
    for direction in directions(20_000).filter(|direction| keeps(*direction)) {
        add(splats, centre + direction * radius, 0.012 * radius, OPAQUE);
    }
}

pub(crate) fn ball() -> Splats {
    let mut splats = Splats::default();
    add_ball(&mut splats, Vec3::ZERO, 1.0, |_| true);
    splats
}

/// Adds a box full of splats that are 0.004 apart. A side of 0 makes it a sheet, two a line.
pub(crate) fn add_box(splats: &mut Splats, low: Vec3, steps: [u16; 3]) {
    for x in 0..=steps[0] {
        for y in 0..=steps[1] {
            for z in 0..=steps[2] {
                add(splats, low + 0.004 * Vec3::from([x, y, z].map(f32::from)), 0.002_5, OPAQUE);
            }
        }
    }
}

/// Splats at random places in the cube from -1 to 1.
pub(crate) fn dust(count: usize, size: f32, opacity_logit: f32, seed: u64) -> Splats {
    let (mut splats, mut random) = (Splats::default(), fastrand::Rng::with_seed(seed));
    for _ in 0..count {
        add(&mut splats, Vec3::from([(); 3].map(|()| 2.0 * random.f32() - 1.0)), size, opacity_logit);
    }
    splats
}
