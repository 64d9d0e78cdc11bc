//! The look of a generated object for a plain one.

use glam::{Quat, Vec3, vec3};
use sn17_splat::Splats;

use crate::cloud::{Cloud, SIZE, Splat};
use crate::light::LAMP;
use crate::random::Random;

/// Gives an object grain, veins, spots, bumps, dark crevices and irregular splats. It stays whole and keeps its colours.
pub fn detailed(splats: &Splats, seed: u64) -> Splats {
    let mut random = Random::new(seed, "detailed");
    let count = random.count(45_000, 75_000);
    let cloud = Cloud::of(splats).with_dark_crevices(random.between(0.15, 0.45)).at_least(count, &mut random);
    let [grain, veins, spots, bumps, tint] = [(); 5].map(|()| random.noise());
    let mut strength =
        |share: f32, low: f32, high: f32| if random.chance(share) { random.between(low, high) } else { 0.0 };
    let (grain_depth, tint_depth) = (strength(1.0, 0.1, 0.3), strength(0.8, 0.02, 0.08));
    let (vein_depth, spot_depth) = (strength(0.45, 0.15, 0.4), strength(0.5, -0.35, 0.35));
    let (bump_height, warp) = (strength(0.8, 0.002, 0.007), strength(0.8, 0.005, 0.022));
    let mut fibres = Vec3::splat(random.magnitude(7.0, 22.0));
    fibres[random.count(0, 2)] *= random.pick(&[1.0, 1.0, 0.2]);
    let (vein_scale, spot_scale) = (random.magnitude(3.0, 9.0), random.magnitude(14.0, 45.0));
    let bump_scale = random.magnitude(12.0, 32.0);
    let cloud = cloud.each(|splat| {
        let at = splat.position;
        let field = |noise: crate::random::Noise, at: Vec3| {
            vec3(noise.at(at), noise.at(at + 40.0), noise.at(at - 40.0))
        };
        let vein = (1.0 - 12.0 * veins.layered(at * vein_scale).abs()).max(0.0);
        let spot = (6.0 * (spots.at(at * spot_scale) - 0.45)).clamp(0.0, 1.0);
        let (bump, slow) = (field(bumps, at * bump_scale), field(tint, at * 4.0));
        let slope = bump.x - bumps.at(at * bump_scale + LAMP * 0.4);
        let light = 1.0 + grain_depth * grain.layered(at * fibres) - vein_depth * vein + spot_depth * spot;
        splat.color *= (light + 40.0 * bump_height * slope) * (1.0 + 2.0 * tint_depth * slow);
        splat.position += bump * bump_height + slow * warp;
    });
    irregular(cloud, &mut random).finished(SIZE, &mut random)
}

/// Splats of varied size, slant and opacity, as training leaves them. The fainter ones are larger, so the surface stays closed.
pub(crate) fn irregular(cloud: Cloud, random: &mut Random) -> Cloud {
    let (amount, faintest) = (random.between(0.4, 1.0), random.between(0.4, 0.85));
    cloud.each(|Splat { position, scale, rotation, opacity, color }| {
        let (share, length) = (random.between(faintest, 1.0), 1.0 + amount * random.between(0.0, 0.45));
        let thinnest = scale.min_position();
        let size = scale.max_element();
        *position += random.offset(0.25 * amount * size.min(0.01));
        scale[(thinnest + 1) % 3] *= length;
        scale[(thinnest + 2) % 3] /= length.sqrt();
        scale[thinnest] *= 1.0 + amount * random.between(0.0, 1.0);
        *scale /= share.powf(0.35);
        let is_round = scale[(thinnest + 1) % 3] < 2.5 * scale[(thinnest + 2) % 3];
        let spin = Vec3::AXES[thinnest] * if is_round { random.around(1.6) } else { 0.0 };
        *rotation *= Quat::from_scaled_axis(spin + random.offset(0.2 * amount));
        *opacity *= share;
        *color *= 1.0 + random.around(0.04 * amount);
    })
}
