//! Edits that cost a miner one line of code.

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
    ("warmer", |splats, _| recoloured(splats, |[red, green, blue]| [red + 0.04, green, blue - 0.04])),
    ("brighter", |splats, _| recoloured(splats, |colour| colour.map(|channel| 1.15 * channel))),
    ("darker", |splats, _| recoloured(splats, |colour| colour.map(|channel| 0.85 * channel))),
    ("more contrast", |splats, _| recoloured(splats, |colour| colour.map(|channel| 1.25 * channel - 0.125))),
    ("more saturation", |splats, _| recoloured(splats, saturated)),
    ("3 % taller", |splats, _| taller(splats, 1.03)),
    ("10 % taller", |splats, _| taller(splats, 1.1)),
    ("10 % lower", |splats, _| taller(splats, 0.9)),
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
