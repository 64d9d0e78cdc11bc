//! How opaque the splats are at each point of the grid.

use std::ops::Range;

use glam::{Mat3, Vec3};
use rayon::prelude::*;

use crate::mesh::cloud::{Cloud, Gaussian, MARGIN, REACH, bell, pairs};

/// From this sum of opacities on, a point is part of the object.
pub(crate) const OPAQUE: f32 = 0.3;
/// The variance that is added to each splat, so that none falls between the points.
const BLUR: f32 = 0.25;
/// The variance of the smallest dot that a viewer draws, however small the splat is.
const DOT: f32 = 0.06;
/// Layers of the grid that a thread takes at once.
const LAYERS: usize = 24;

/// A value for each point, with x innermost. Those in the margins are 0.
#[derive(Debug)]
pub(crate) struct Field {
    pub(crate) shape: [usize; 3],
    pub(crate) values: Vec<f32>,
}

impl Field {
    pub(crate) fn of(cloud: &Cloud) -> Self {
        let [width, height, depth] = cloud.shape;
        let mut values = vec![0.0; width * height * depth];
        values.par_chunks_mut(LAYERS * width * height).enumerate().for_each(|(number, layers)| {
            let first = number * LAYERS;
            let own = first.max(MARGIN)..(first + LAYERS).min(depth - MARGIN);
            for gaussian in &cloud.gaussians {
                let touched = within(gaussian.centre.z, REACH * (gaussian.variance.z + BLUR).sqrt(), &own);
                if !touched.is_empty() {
                    add(gaussian, touched, first, [width, height], layers);
                }
            }
        });
        Self { shape: cloud.shape, values }
    }

    /// The share of the splats' area that is neither in the filled object nor close to it.
    pub(crate) fn loss(&self, cloud: &Cloud) -> f32 {
        let (mut lost, mut all) = (0.0, f32::MIN_POSITIVE);
        for gaussian in cloud.gaussians.iter().step_by(cloud.gaussians.len() / 20_000 + 1) {
            let area = (pairs(gaussian.variance) - gaussian.cross.length_squared()).max(0.0).sqrt();
            let steps =
                Vec3::AXES.into_iter().flat_map(|axis| [-2.0, -1.0, 0.0, 1.0, 2.0].map(|cells| axis * cells));
            let is_lost = steps.map(|step| self.at(gaussian.centre + step)).all(|value| value < OPAQUE);
            // Faint splats count for more than they hide, as they do for the eye.
            let weight = area * gaussian.opacity.sqrt();
            (lost, all) = (lost + if is_lost { weight } else { 0.0 }, all + weight);
        }
        lost / all
    }

    /// The value between the points.
    pub(crate) fn at(&self, place: Vec3) -> f32 {
        let [width, height, depth] = self.shape;
        let place = place.clamp(Vec3::ZERO, Vec3::new(width as f32, height as f32, depth as f32) - 1.001);
        let [x, y, z] = [place.x as usize, place.y as usize, place.z as usize];
        let share = place - Vec3::new(x as f32, y as f32, z as f32);
        let mix = |low: f32, high: f32, share: f32| low + (high - low) * share;
        let row = |index: usize| mix(self.values[index], self.values[index + 1], share.x);
        let layer = |index: usize| mix(row(index), row(index + width), share.y);
        let index = (z * height + y) * width + x;
        mix(layer(index), layer(index + width * height), share.z)
    }
}

/// The whole numbers within `reach` of `centre`, as far as `bounds` has them.
#[inline]
pub(crate) fn within(centre: f32, reach: f32, bounds: &Range<usize>) -> Range<usize> {
    ((centre - reach + 1.0) as usize).max(bounds.start)..((centre + reach + 1.0) as usize).min(bounds.end)
}

/// Adds a splat to some layers. `values` begins with the layer `first`.
fn add(
    gaussian: &Gaussian,
    layers: Range<usize>,
    first: usize,
    [width, height]: [usize; 2],
    values: &mut [f32],
) {
    let Gaussian { centre, variance, cross, opacity, .. } = *gaussian;
    // Blurring spreads what the splat hides over a larger area. `area` is the square of its broad side.
    let area = (pairs(variance + DOT) - cross.length_squared()).max(0.0);
    let peak = opacity * (area / (area + BLUR * (variance.element_sum() + BLUR))).sqrt();
    let blurred = variance + BLUR;
    let inverse = Mat3::from_cols(
        Vec3::new(blurred.x, cross.z, cross.y),
        Vec3::new(cross.z, blurred.y, cross.x),
        Vec3::new(cross.y, cross.x, blurred.z),
    )
    .inverse();
    let rows = within(centre.y, REACH * blurred.y.sqrt(), &(MARGIN..height - MARGIN));
    let columns = within(centre.x, REACH * blurred.x.sqrt(), &(MARGIN..width - MARGIN));
    if columns.is_empty() || !inverse.is_finite() {
        return;
    }
    for z in layers {
        let dz = z as f32 - centre.z;
        for y in rows.clone() {
            let dy = y as f32 - centre.y;
            let slope = 2.0 * (inverse.y_axis.x * dy + inverse.z_axis.x * dz);
            let rest =
                (inverse.y_axis.y * dy + 2.0 * inverse.z_axis.y * dz) * dy + inverse.z_axis.z * dz * dz;
            // The row passes the splat by.
            if 4.0 * inverse.x_axis.x * (rest - REACH * REACH) > slope * slope {
                continue;
            }
            let row = ((z - first) * height + y) * width;
            let mut dx = columns.start as f32 - centre.x;
            for value in &mut values[row + columns.start..row + columns.end] {
                *value += peak * bell(((inverse.x_axis.x * dx + slope) * dx + rest).max(0.0));
                dx += 1.0;
            }
        }
    }
}
