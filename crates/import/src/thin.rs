//! Reduces the number of splats by merging neighbours that look alike. Leaving splats out would open holes.

use glam::{Mat3, Quat, Vec3};
use rayon::prelude::*;
use sn17_splat::{SH_C0, Splats};

use crate::gltf::transform::{narrow, principal_axes, quaternion};

/// A splat's partner is looked for among at most so many neighbours.
const NEIGHBOURS: usize = 32;
/// A round merges at most one pair for so many splats, so that only the cheapest are taken.
const SPLATS_PER_MERGE: usize = 6;
/// How much a difference in colour costs, beside one in place or shape.
const COLOUR_COST: f32 = 30.0;
/// Fainter splats change no pixel.
const OPACITY_MIN: f32 = 1.0 / 255.0;

#[derive(Clone, Copy)]
struct Gaussian {
    centre: Vec3,
    covariance: Mat3,
    colour: Vec3,
    opacity: f32,
    /// Its index among the given splats, until it is merged.
    original: Option<usize>,
}

/// At most `count` splats that look like the given ones, without harmonics above degree 0.
pub(crate) fn thin(splats: &Splats, count: usize) -> Splats {
    let all = (0..splats.len()).map(|index| Gaussian::of(splats, index));
    let mut gaussians: Vec<Gaussian> = all.filter(|gaussian| gaussian.opacity >= OPACITY_MIN).collect();
    while gaussians.len() > count.max(1) {
        let merges = (gaussians.len() - count).min(gaussians.len().div_ceil(SPLATS_PER_MERGE));
        merge_cheapest(&mut gaussians, merges);
    }
    let shape = |gaussian: &Gaussian| match gaussian.original {
        Some(index) => (splats.scales[index], splats.rotations[index]),
        None => gaussian.shape(),
    };
    let (scales, rotations) = gaussians.iter().map(shape).unzip();
    Splats {
        positions: gaussians.iter().map(|gaussian| gaussian.centre.into()).collect(),
        scales,
        rotations,
        opacities: gaussians
            .iter()
            .map(|gaussian| (gaussian.opacity / (1.0 - gaussian.opacity)).ln())
            .collect(),
        colors: gaussians.iter().map(|gaussian| (gaussian.colour / SH_C0).into()).collect(),
        antialiased: splats.antialiased,
        ..Splats::default()
    }
}

fn merge_cheapest(gaussians: &mut Vec<Gaussian>, merges: usize) {
    sort_by_place(gaussians);
    let of_group = |(group, members): (usize, &[Gaussian])| -> Vec<(f32, usize, usize)> {
        let areas: Vec<f32> = members.iter().map(Gaussian::area).collect();
        let best = |one: usize| {
            let cost = |other: usize| members[one].cost(&members[other], [areas[one], areas[other]]);
            let costs = (one + 1..members.len()).map(|other| (cost(other), other));
            let (cost, other) = costs.min_by(|a, b| a.0.total_cmp(&b.0))?;
            Some((cost, group * NEIGHBOURS + one, group * NEIGHBOURS + other))
        };
        (0..members.len()).filter_map(best).collect()
    };
    let mut pairs = gaussians.par_chunks(NEIGHBOURS).enumerate().map(of_group).collect::<Vec<_>>().concat();
    pairs.sort_unstable_by(|a, b| a.0.total_cmp(&b.0));
    let (mut is_merged, mut left) = (vec![false; gaussians.len()], merges);
    for (_, one, other) in pairs {
        if left > 0 && !is_merged[one] && !is_merged[other] {
            gaussians[one] = gaussians[one].merged(&gaussians[other]);
            gaussians[other].opacity = 0.0;
            (is_merged[one], is_merged[other], left) = (true, true, left - 1);
        }
    }
    gaussians.retain(|gaussian| gaussian.opacity > 0.0);
}

/// Orders them as the leaves of a k-d tree, each of [`NEIGHBOURS`].
fn sort_by_place(gaussians: &mut [Gaussian]) {
    if gaussians.len() <= NEIGHBOURS {
        return;
    }
    let centres = gaussians.iter().map(|gaussian| gaussian.centre);
    let (low, high) = centres.fold((Vec3::MAX, Vec3::MIN), |(low, high), at| (low.min(at), high.max(at)));
    let (axis, middle) = ((high - low).max_position(), (gaussians.len() / 2).next_multiple_of(NEIGHBOURS));
    gaussians.select_nth_unstable_by(middle, |a, b| a.centre[axis].total_cmp(&b.centre[axis]));
    let (lower, upper) = gaussians.split_at_mut(middle);
    rayon::join(|| sort_by_place(lower), || sort_by_place(upper));
}

impl Gaussian {
    fn of(splats: &Splats, index: usize) -> Self {
        let [w, x, y, z] = splats.rotations[index];
        let axes = Mat3::from_quat(Quat::from_xyzw(x, y, z, w).normalize())
            * Mat3::from_diagonal(Vec3::from(splats.scales[index]).exp());
        Self {
            centre: splats.positions[index].into(),
            covariance: axes * axes.transpose(),
            colour: Vec3::from(splats.colors[index]) * SH_C0,
            opacity: (1.0 + (-splats.opacities[index]).exp()).recip(),
            original: Some(index),
        }
    }

    /// Proportional to the area that it covers, as a root mean square over all views.
    fn area(&self) -> f32 {
        let Mat3 { x_axis: x, y_axis: y, z_axis: z } = self.covariance;
        (x.x * y.y + y.y * z.z + z.z * x.x - x.y * x.y - y.z * y.z - z.x * z.x).max(1e-24).sqrt()
    }

    /// Ward's criterion: how much of the picture moves, times the square of how far.
    fn cost(&self, other: &Self, areas: [f32; 2]) -> f32 {
        let (mass, other_mass) = (self.opacity * areas[0], other.opacity * areas[1]);
        let unlike = self.covariance - other.covariance;
        let unlike =
            unlike.x_axis.length_squared() + unlike.y_axis.length_squared() + unlike.z_axis.length_squared();
        let apart = self.centre.distance_squared(other.centre) + unlike.sqrt();
        let recoloured =
            COLOUR_COST * self.colour.distance_squared(other.colour) * (apart + areas[0] + areas[1]);
        mass * other_mass / (mass + other_mass) * (apart + recoloured)
    }

    /// Has the mean and the covariance of both, and covers as much.
    fn merged(&self, other: &Self) -> Self {
        let (mass, other_mass) = (self.opacity * self.area(), other.opacity * other.area());
        let (share, apart) = (other_mass / (mass + other_mass), other.centre - self.centre);
        let spread =
            Mat3::from_cols(apart * apart.x, apart * apart.y, apart * apart.z) * (share * (1.0 - share));
        let mut merged = Self {
            centre: self.centre + apart * share,
            covariance: self.covariance * (1.0 - share) + other.covariance * share + spread,
            colour: self.colour.lerp(other.colour, share),
            opacity: 0.0,
            original: None,
        };
        let needed = (mass + other_mass) / merged.area();
        merged.opacity = needed.min(1.0 - (1.0 - self.opacity) * (1.0 - other.opacity));
        // What it cannot cover by opacity, it covers by growing along the line between the two.
        merged.covariance += spread * (3.0 * (needed / merged.opacity - 1.0)).min(1.5);
        merged
    }

    /// The logarithms of its sizes, and its rotation.
    fn shape(&self) -> ([f32; 3], [f32; 4]) {
        // The columns of a covariance are conjugate half axes of an ellipsoid whose sizes are the variances.
        let solid = self.covariance + Mat3::IDENTITY * (1e-6 * self.area());
        let (axes, variances) = principal_axes(solid.as_dmat3().to_cols_array_2d());
        (variances.map(|variance| narrow(variance.ln() / 2.0)), quaternion(axes).map(narrow))
    }
}
