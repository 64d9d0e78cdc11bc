//! Edits that cost a miner one line of code.

use std::f32::consts::TAU;

use glam::Vec3;
use sn17_splat::{Damage, SH_C0, Splats};

/// A name, and the copy for a seed.
pub(super) type Edit = (&'static str, fn(&Splats, u64) -> Splats);

pub(super) const EDITS: [Edit; 20] = [
    ("jitter 0.1 %", |splats, seed| Damage::Noise.of(splats, 0.02, seed)),
    ("jitter 0.3 %", |splats, seed| Damage::Noise.of(splats, 0.06, seed)),
    ("jitter 0.6 %", |splats, seed| Damage::Noise.of(splats, 0.12, seed)),
    ("jitter 1.5 %", |splats, seed| Damage::Noise.of(splats, 0.3, seed)),
    ("faint grain", |splats, seed| grainy(splats, 0.05, seed)),
    ("grain", |splats, seed| grainy(splats, 0.12, seed)),
    ("strong grain", |splats, seed| grainy(splats, 0.3, seed)),
    ("faint blotches", |splats, seed| Damage::Colours.of(splats, 0.1, seed)),
    ("a few needles", |splats, seed| Damage::Needles.of(splats, 0.1, seed)),
    ("mottling", mottled),
    ("brighter", |splats, _| recoloured(splats, |colour| colour.map(|channel| 1.15 * channel))),
    ("darker", |splats, _| recoloured(splats, |colour| colour.map(|channel| 0.85 * channel))),
    ("more contrast", |splats, _| recoloured(splats, |colour| colour.map(|channel| 1.25 * channel - 0.125))),
    ("more saturation", |splats, _| recoloured(splats, saturated)),
    ("3 % taller", |splats, _| taller(splats, 1.03)),
    ("10 % taller", |splats, _| taller(splats, 1.1)),
    ("lumps", lumpy),
    ("smaller splats", |splats, _| resized(splats, 0.7)),
    ("larger splats", |splats, _| resized(splats, 1.3)),
    ("fewer splats", |splats, seed| Damage::Coarse.of(splats, 0.1, seed)),
];

/// Changes each splat's brightness at random, with this standard deviation.
pub(super) fn grainy(splats: &Splats, deviation: f32, seed: u64) -> Splats {
    let mut random = fastrand::Rng::with_seed(seed);
    recoloured(splats, |colour| {
        // The sum of three uniform numbers from -1 to 1 is nearly normal, and its variance is 1.
        let normal: f32 = (0..3).map(|_| 2.0 * random.f32() - 1.0).sum();
        colour.map(|channel| channel + deviation * normal)
    })
}

/// Changes the brightness in smooth blotches.
fn mottled(splats: &Splats, seed: u64) -> Splats {
    let mut waves = smooth_noise(splats, 60.0, seed).into_iter();
    recoloured(splats, |colour| {
        let factor = 1.0 + 0.3 * waves.next().unwrap_or_default();
        colour.map(|channel| factor * channel)
    })
}

/// Moves neighbouring splats together, so that the surface stays closed.
fn lumpy(splats: &Splats, seed: u64) -> Splats {
    let (mut copy, height) = (splats.clone(), 0.006 * size(splats));
    for (axis, seed) in (0..3).zip([1, 2, 3].map(|offset| seed.wrapping_add(offset))) {
        let shifts = smooth_noise(splats, 40.0, seed);
        copy.positions.iter_mut().zip(shifts).for_each(|(position, shift)| position[axis] += height * shift);
    }
    copy
}

/// A value for each splat with a variance of 1: the sum of 16 waves, with about so many radians across the object.
fn smooth_noise(splats: &Splats, radians: f32, seed: u64) -> Vec<f32> {
    let (mut random, scale) = (fastrand::Rng::with_seed(seed), radians / size(splats));
    let waves = [(); 16]
        .map(|()| (scale * Vec3::from([(); 3].map(|()| 2.0 * random.f32() - 1.0)), TAU * random.f32()));
    let sum =
        |at: Vec3| waves.iter().map(|(direction, phase)| (direction.dot(at) + phase).sin()).sum::<f32>();
    splats.positions.iter().map(|&position| sum(position.into()) / 8.0_f32.sqrt()).collect()
}

/// The longest side of the object's box.
fn size(splats: &Splats) -> f32 {
    let positions = || splats.positions.iter().copied().map(Vec3::from);
    (positions().fold(Vec3::MIN, Vec3::max) - positions().fold(Vec3::MAX, Vec3::min)).max_element()
}

fn saturated(colour: [f32; 3]) -> [f32; 3] {
    let grey = colour.iter().sum::<f32>() / 3.0;
    colour.map(|channel| grey + 1.3 * (channel - grey))
}

/// `change` takes and returns colours from 0 to 1.
fn recoloured(splats: &Splats, mut change: impl FnMut([f32; 3]) -> [f32; 3]) -> Splats {
    let mut copy = splats.clone();
    for colour in &mut copy.colors {
        let changed = change(colour.map(|coefficient| 0.5 + SH_C0 * coefficient));
        *colour = changed.map(|channel| (channel.clamp(0.0, 1.0) - 0.5) / SH_C0);
    }
    copy
}

fn taller(splats: &Splats, factor: f32) -> Splats {
    let mut copy = splats.clone();
    copy.positions.iter_mut().for_each(|position| position[1] *= factor);
    copy
}

fn resized(splats: &Splats, factor: f32) -> Splats {
    let mut copy = splats.clone();
    copy.scales.iter_mut().flatten().for_each(|scale| *scale += factor.ln());
    copy
}
