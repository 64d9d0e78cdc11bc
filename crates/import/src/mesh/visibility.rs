//! Drops the points that cannot be seen from outside, such as the inner shell of TRELLIS.2.
//!
//! They would take half of the splats, and their colour would show through. Depth maps alone cannot tell a shell from the
//! surface just above it, but the order of the crossings on a line can. So the maps are asked about a *probe* in the free space
//! beside a point, and a side without such space is hidden.

use glam::{Mat3A, Vec3, Vec3A};
use rayon::prelude::*;

use super::lattice::{Crossing, Sample};
use crate::sphere;

/// Each is also seen from behind.
const OBLIQUE_VIEWS: u16 = 21;
/// In steps, as all lengths here. Above √2 every pixel of a covered area gets a point.
const PIXEL: f32 = 1.5;
/// A narrower gap is covered by the splats at its rim.
const GAP_MIN: f32 = 1.0;
const PROBE_DISTANCE_MAX: f32 = 2.0;

struct Probe {
    position: Vec3,
    crossing: usize,
    /// 0 before its crossing on the line, 1 after it.
    side: u8,
}

pub(super) fn samples(crossings: &[Crossing], step: f32) -> Vec<Sample> {
    // For each side of a crossing, the number of views that see it.
    let mut seen = vec![[0_u8; 2]; crossings.len()];
    let mut probes = Vec::new();
    for (at, (crossing, gaps)) in crossings.iter().zip(gaps(crossings)).enumerate() {
        if !crossing.is_sample {
            continue;
        }
        if gaps.iter().any(|gap| gap.is_infinite()) {
            seen[at] = gaps.map(|gap| gap.is_infinite().into());
            continue;
        }
        for (side, gap) in (0..).zip(gaps).filter(|(_, gap)| *gap >= GAP_MIN) {
            let position = crossing.centred() + towards(crossing, side) * PROBE_DISTANCE_MAX.min(gap / 2.0);
            probes.push(Probe { position, crossing: at, side });
        }
    }
    for index in seen_probes(crossings, &probes) {
        seen[probes[index].crossing][usize::from(probes[index].side)] += 1;
    }
    let sample = |(crossing, [before, after]): (&Crossing, [u8; 2])| Sample {
        position: crossing.centred() * step,
        triangle: crossing.triangle,
        outside: Some(towards(crossing, (after >= before).into())),
    };
    crossings.iter().zip(seen).filter(|(_, seen)| *seen != [0; 2]).map(sample).collect()
}

fn towards(crossing: &Crossing, side: u8) -> Vec3 {
    Vec3::AXES[usize::from(crossing.axis)] * if side == 0 { -1.0 } else { 1.0 }
}

/// For each crossing, the distances to the opaque ones before and after it on its line.
fn gaps(crossings: &[Crossing]) -> Vec<[f32; 2]> {
    let mut gaps = vec![[f32::INFINITY; 2]; crossings.len()];
    for side in [0, 1] {
        let mut opaque: Option<&Crossing> = None;
        for number in 0..crossings.len() {
            let at = if side == 0 { number } else { crossings.len() - 1 - number };
            let crossing = &crossings[at];
            if let Some(opaque) = opaque.filter(|opaque| opaque.line_id() == crossing.line_id()) {
                gaps[at][side] = (opaque.depth - crossing.depth).abs();
            }
            if crossing.is_opaque {
                opaque = Some(crossing);
            }
        }
    }
    gaps
}

/// The index of a probe for each view in which nothing is in front of it, or nothing behind it.
fn seen_probes(crossings: &[Crossing], probes: &[Probe]) -> Vec<usize> {
    if probes.is_empty() {
        return Vec::new();
    }
    let opaque: Vec<Vec3> = crossings.iter().filter(|one| one.is_opaque).map(Crossing::centred).collect();
    // Every probe lies between two of them.
    let extent = Vec3A::from(opaque.iter().fold(Vec3::ZERO, |extent, point| extent.max(point.abs())));
    let in_view = |direction: &Vec3| -> Vec<usize> {
        let (right, up) = direction.any_orthonormal_pair();
        let view = Mat3A::from_cols(right.into(), up.into(), (*direction).into()).transpose() / PIXEL;
        let middle = view.abs() * extent + 1.0;
        let size = (2.0 * middle + 1.0).as_uvec3();
        let project = |point: Vec3| {
            let projected = view * Vec3A::from(point) + middle;
            let pixel = projected.as_uvec3();
            ((pixel.y * size.x + pixel.x) as usize, projected.z)
        };
        let mut depths = vec![[f32::INFINITY, f32::NEG_INFINITY]; (size.x * size.y) as usize];
        for (pixel, depth) in opaque.iter().copied().map(project) {
            let [front, back] = depths[pixel];
            depths[pixel] = [front.min(depth), back.max(depth)];
        }
        let is_seen = |index: &usize| {
            let (pixel, depth) = project(probes[*index].position);
            depth < depths[pixel][0] || depth > depths[pixel][1]
        };
        (0..probes.len()).filter(is_seen).collect()
    };
    let oblique = sphere::directions(2 * OBLIQUE_VIEWS).take(OBLIQUE_VIEWS.into());
    let views: Vec<Vec3> = Vec3::AXES.into_iter().chain(oblique).collect();
    views.par_iter().map(in_view).collect::<Vec<_>>().concat()
}
