//! Rotates spherical harmonics, the colours that change with the direction of view.

use glam::{Mat3, Vec3};
use sn17_splat::Splats;

use crate::sphere;

/// Gives errors of about 0.0001; SPZ keeps a coefficient to 0.03.
const DIRECTIONS: u16 = 4096;

pub(crate) fn rotate(splats: &mut Splats, rotation: Mat3) {
    let per_splat = (usize::from(splats.sh_degree) + 1).pow(2) - 1;
    let mut before = Vec::new();
    for degree in 1..=splats.sh_degree {
        let matrix = band_matrix(degree.into(), rotation);
        for splat in splats.sh.as_chunks_mut::<3>().0.chunks_exact_mut(per_splat) {
            let band = &mut splat[usize::from(degree).pow(2) - 1..][..matrix.len()];
            band.clone_into(&mut before);
            for (colour, row) in band.iter_mut().zip(&matrix) {
                let terms = before.iter().zip(row).map(|(colour, weight)| Vec3::from(*colour) * weight);
                *colour = terms.sum::<Vec3>().into();
            }
        }
    }
}

/// The harmonics of a degree are orthogonal, so a rotated one is the sum of its projections onto them.
fn band_matrix(degree: i16, rotation: Mat3) -> Vec<Vec<f32>> {
    let dot = |one: &[f32], other: &[f32]| one.iter().zip(other).map(|(a, b)| a * b).sum::<f32>();
    let [rotated, plain] = [rotation, Mat3::IDENTITY].map(|turn| {
        let sampled =
            |order| sphere::directions(DIRECTIONS).map(move |to| harmonic(degree, order, turn * to));
        (-degree..=degree).map(|order| sampled(order).collect()).collect::<Vec<Vec<f32>>>()
    });
    let cosine =
        |one: &[f32], other: &[f32]| dot(one, other) / dot(one, one).sqrt() / dot(other, other).sqrt();
    rotated.iter().map(|one| plain.iter().map(|other| cosine(one, other)).collect()).collect()
}

/// A real harmonic with the Condon-Shortley phase, up to a positive factor.
fn harmonic(degree: i16, order: i16, direction: Vec3) -> f32 {
    let m = order.abs();
    // The recurrence of the associated Legendre polynomials.
    let (mut lower, mut legendre) = (0.0, (-direction.truncate().length()).powi(m.into()));
    for l in m + 1..=degree {
        let next = f32::from(2 * l - 1) * direction.z * legendre - f32::from(l + m - 1) * lower;
        (lower, legendre) = (legendre, next / f32::from(l - m));
    }
    let angle = f32::from(m) * direction.y.atan2(direction.x);
    legendre * if order < 0 { angle.sin() } else { angle.cos() }
}
