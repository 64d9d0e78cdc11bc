//! The splats of the object, in the coordinates of a grid whose cells have the edge 1.

use glam::{Mat3, Quat, Vec3};
use sn17_splat::{SH_C0, Splats};

use crate::mesh::bounds::Bounds;

/// Empty cells on each side of the object.
pub(crate) const MARGIN: usize = 5;
/// A splat ends at so many standard deviations.
pub(crate) const REACH: f32 = 3.0;
/// Cell faces on the object's box. This bounds the grid at 6 million cells, and gives flat objects a finer one.
const BOX_FACES_MAX: f32 = 170_000.0;
/// A mesh of few triangles gets a coarser grid, whose thicker walls survive being simplified. Thin parts fade in a very coarse one.
const BOX_FACES_PER_TRIANGLE: f32 = 10.0;
const BOX_FACES_MIN: f32 = 70_000.0;
/// Cells along the longest side.
const SIDE_MAX: f32 = 448.0;
/// Large splats have no detail that needs a fine grid, but they get at least this many.
const SIDE_MIN: f32 = 96.0;
/// Cells and texels that all splats together may touch, and so many more for each splat. Real objects stay far below.
const WORK_BASE: f64 = 1e9;
const WORK_PER_SPLAT: f64 = 700.0;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Gaussian {
    pub(crate) centre: Vec3,
    /// The covariance's diagonal.
    pub(crate) variance: Vec3,
    /// The rest of it. Each axis has the covariance of the other two.
    pub(crate) cross: Vec3,
    pub(crate) opacity: f32,
    /// In sRGB.
    pub(crate) colour: [u8; 3],
}

#[derive(Debug)]
pub(crate) struct Cloud {
    pub(crate) gaussians: Vec<Gaussian>,
    /// Cells along each axis, with the margins.
    pub(crate) shape: [usize; 3],
    /// The first cell and the edge of a cell, in the splats' own units.
    pub(crate) origin: Vec3,
    pub(crate) cell: f32,
}

/// A bell curve over the squared distance in standard deviations. It is within 0.04 of `exp(-squared / 2)`, and ends at
/// [`REACH`].
#[inline]
pub(crate) fn bell(squared: f32) -> f32 {
    let rest = (1.0 - squared * (1.0 / (REACH * REACH))).max(0.0);
    (rest * rest) * (rest * rest)
}

impl Cloud {
    /// None if nothing is visible.
    pub(crate) fn of(mut splats: Splats, triangles_max: u32) -> Option<Self> {
        splats.sh = Vec::new();
        let Bounds { low, high, usual_size } = Bounds::of(&splats)?;
        let (sides, longest) = (high - low, (high - low).max_element());
        let faces = (BOX_FACES_MIN + BOX_FACES_PER_TRIANGLE * triangles_max as f32).min(BOX_FACES_MAX);
        let cell = (longest * (2.0 * pairs(sides / longest) / faces).sqrt())
            .max(longest / SIDE_MAX)
            .max((usual_size / 1.5).min(longest / SIDE_MIN));
        let origin = low - MARGIN as f32 * cell;
        let is_inside = |gaussian: &Gaussian| {
            gaussian.centre.cmpge(Vec3::ZERO).all() && gaussian.centre.cmple(shape_of(sides / cell)).all()
        };
        let mut gaussians = Vec::with_capacity(splats.len());
        gaussians.extend(
            (0..splats.len()).filter_map(|index| place(&splats, index, origin, cell)).filter(is_inside),
        );
        let shape = shape_of(sides / cell).to_array().map(|side| side as usize);
        drop(splats);
        // Splats that follow each other then touch the same memory.
        gaussians.sort_unstable_by_key(|gaussian| {
            let block = gaussian.centre / 8.0;
            (block.z as u32) << 16 | (block.y as u32) << 8 | block.x as u32
        });
        let mut cloud = Self { gaussians, shape, origin, cell };
        cloud.bound_work();
        Some(cloud)
    }

    /// Makes the cells so many times as large.
    pub(crate) fn coarsen(&mut self, factor: f32) {
        let margin = MARGIN as f32;
        for gaussian in &mut self.gaussians {
            gaussian.centre = (gaussian.centre - margin) / factor + margin;
            gaussian.variance /= factor * factor;
            gaussian.cross /= factor * factor;
        }
        let sides = Vec3::from(self.shape.map(|side| (side - 2 * MARGIN - 1) as f32));
        self.shape = shape_of(sides / factor).to_array().map(|side| side as usize);
        self.origin += margin * self.cell * (1.0 - factor);
        self.cell *= factor;
    }

    /// Thins out the largest splats if there are too many of them. They then cover each other hundreds of times.
    fn bound_work(&mut self) {
        let shape = Vec3::from(self.shape.map(|side| side as f32));
        let work = |gaussian: &Gaussian| {
            let sides = (2.0 * REACH * (gaussian.variance + 0.25).map(f32::sqrt)).min(shape);
            f64::from(sides.element_product() + 9.0 * pairs(sides))
        };
        let all: Vec<f64> = self.gaussians.iter().map(work).collect();
        let allowed = WORK_BASE + WORK_PER_SPLAT * all.len() as f64;
        let mut each_max = all.iter().copied().fold(0.0, f64::max);
        while all.iter().map(|work| work.min(each_max)).sum::<f64>() > allowed {
            each_max /= 2.0;
        }
        let mut due = 0.0;
        self.gaussians.retain(|gaussian| {
            let share = each_max / work(gaussian);
            if share < 1.0 {
                due += share;
                if due < 1.0 {
                    return false;
                }
                due -= 1.0;
            }
            true
        });
    }
}

/// The sum of the products of two sides each.
pub(crate) fn pairs(sides: Vec3) -> f32 {
    sides.x * sides.y + sides.y * sides.z + sides.z * sides.x
}

fn shape_of(sides: Vec3) -> Vec3 {
    sides.ceil() + (2 * MARGIN + 1) as f32
}

/// None for a splat that cannot be seen, or whose numbers make no sense.
fn place(splats: &Splats, index: usize, origin: Vec3, cell: f32) -> Option<Gaussian> {
    let opacity = 1.0 / (1.0 + (-splats.opacities[index]).exp());
    let [w, x, y, z] = splats.rotations[index];
    let turn = glam::Vec4::new(x, y, z, w).try_normalize().map_or(Quat::IDENTITY, Quat::from_vec4);
    // A splat that is much longer than the grid would lose its thickness to rounding.
    let sizes = (Vec3::from(splats.scales[index]).map(f32::exp) / cell).min(Vec3::splat(SIDE_MAX / 4.0));
    let axes = Mat3::from_quat(turn).mul_diagonal_scale(sizes);
    let covariance = axes * axes.transpose();
    (opacity >= 0.01 && covariance.is_finite()).then(|| Gaussian {
        centre: (Vec3::from(splats.positions[index]) - origin) / cell,
        variance: covariance.diagonal(),
        cross: Vec3::new(covariance.y_axis.z, covariance.z_axis.x, covariance.x_axis.y),
        opacity,
        colour: splats.colors[index].map(|coefficient| (128.0 + 255.0 * SH_C0 * coefficient) as u8),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How many are left of splats that each touch all of a grid of 100³ cells, which is 1,270,000 in work.
    fn left_of(count: usize) -> usize {
        let (centre, variance) = (Vec3::splat(50.0), Vec3::splat(10_000.0));
        let huge = Gaussian { centre, variance, cross: Vec3::ZERO, opacity: 1.0, colour: [0; 3] };
        let mut cloud =
            Cloud { gaussians: vec![huge; count], shape: [100; 3], origin: Vec3::ZERO, cell: 1.0 };
        cloud.bound_work();
        cloud.gaussians.len()
    }

    #[test]
    fn in_1_large_splats_are_thinned_out_only_beyond_the_allowed_work() {
        assert_eq!([787, 788].map(left_of), [787, 394]);
        assert!((400..=842).contains(&left_of(100_000)));
    }
}
