//! Finds where the lines of a cubic lattice cross triangles.
//!
//! A triangle is sampled by the lines along the axis nearest to its normal. Such points cover a surface evenly whatever its
//! triangles are like, and compress a third better than random ones.

use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::ensure;
use glam::{DVec2, DVec3, Vec3};
use rayon::prelude::*;

use super::material::Alpha;
use super::triangles::{Mesh, Triangle};

/// The object's centre in the lattice. All coordinates are then positive, and no line meets the edges of a regular mesh.
const CENTRE: DVec3 = DVec3::new(1_024.371_3, 1_024.618_1, 1_024.137_7);
/// Three axes and hidden shells explain 12. Only slivers that lie exactly on the lines give more.
const CROSSINGS_PER_SPLAT_MAX: usize = 32;
const TRIANGLES_PER_BATCH: usize = 4096;

#[derive(Clone, Copy)]
pub(super) struct Crossing {
    /// The axis along which its line runs.
    pub(super) axis: u8,
    /// The line's coordinates on the two following axes.
    pub(super) line: [u16; 2],
    /// Its coordinate along the line.
    pub(super) depth: f32,
    pub(super) triangle: u32,
    /// Whether the axis is the nearest to the triangle's normal. Other crossings only hide what is behind them.
    pub(super) is_sample: bool,
    pub(super) is_opaque: bool,
}

/// A point of the surface that becomes a splat.
#[derive(Clone, Copy)]
pub(super) struct Sample {
    pub(super) position: Vec3,
    pub(super) triangle: u32,
    /// A direction on the side from which it is seen. `None` on a part that is thinner than a step.
    pub(super) outside: Option<Vec3>,
}

impl Crossing {
    pub(super) fn in_lattice(&self) -> Vec3 {
        let [u, v] = self.line.map(f32::from);
        match self.axis {
            0 => Vec3::new(self.depth, u, v),
            1 => Vec3::new(v, self.depth, u),
            _ => Vec3::new(u, v, self.depth),
        }
    }

    /// In steps from the object's centre.
    pub(super) fn centred(&self) -> Vec3 {
        self.in_lattice() - CENTRE.as_vec3()
    }

    pub(super) fn line_id(&self) -> u32 {
        u32::from(self.axis) << 24 | u32::from(self.line[0]) << 12 | u32::from(self.line[1])
    }
}

pub(super) fn to_lattice(position: Vec3, step: f32) -> DVec3 {
    position.as_dvec3() * f64::from(step.recip()) + CENTRE
}

/// The area of all triangles, each seen along its nearest axis.
pub(super) fn projected_area(mesh: &Mesh<'_>) -> f32 {
    let area = |triangle| {
        let [a, b, c] = mesh.positions(triangle);
        (b - a).cross(c - a).abs().max_element() / 2.0
    };
    // Summed in batches, or the last of millions would be lost to rounding.
    mesh.triangles.chunks(TRIANGLES_PER_BATCH).map(|batch| batch.iter().map(area).sum::<f32>()).sum()
}

/// All crossings, line after line and by depth. `splats` is the number that the step was chosen for.
pub(super) fn crossings(mesh: &Mesh<'_>, step: f32, splats: usize) -> anyhow::Result<Vec<Crossing>> {
    let count = AtomicUsize::new(0);
    let of_batch = |(batch, triangles): (usize, &[Triangle])| {
        let mut found = Vec::new();
        for (number, triangle) in (u32::try_from(batch * TRIANGLES_PER_BATCH)?..).zip(triangles) {
            let corners = mesh.positions(triangle).map(|position| to_lattice(position, step));
            cross(corners, number, mesh.material(triangle).alpha == Alpha::Opaque, &mut found);
        }
        ensure!(
            count.fetch_add(found.len(), Ordering::Relaxed) + found.len() <= CROSSINGS_PER_SPLAT_MAX * splats,
            "too many of its triangles lie on top of each other: remove duplicate faces"
        );
        Ok(found)
    };
    let batches = mesh.triangles.par_chunks(TRIANGLES_PER_BATCH).enumerate().map(of_batch);
    let mut crossings = batches.collect::<anyhow::Result<Vec<_>>>()?.concat();
    // The bits of positive floats are in their order.
    crossings.sort_unstable_by_key(|one| u64::from(one.line_id()) << 32 | u64::from(one.depth.to_bits()));
    Ok(crossings)
}

/// Rasterises row by row, so that a long thin triangle does not cost its whole bounding box.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "coordinates are from 0 to 2048")]
fn cross([a, b, c]: [DVec3; 3], triangle: u32, is_opaque: bool, found: &mut Vec<Crossing>) {
    let normal = (b - a).cross(c - a);
    // The weights break ties in the same way for all triangles of a plane at 45°.
    let nearest = (normal.abs() * DVec3::new(1.0, 1.002, 1.001)).max_position();
    let (low, high) = (a.min(b).min(c).as_u16vec3(), a.max(b).max(c).as_u16vec3());
    for axis in 0..3_u8 {
        let [w, u, v] = [axis, axis + 1, axis + 2].map(|axis| usize::from(axis % 3));
        if low[u] == high[u] || low[v] == high[v] || normal[w] == 0.0 {
            continue;
        }
        let mut flat = [a, b, c].map(|corner| DVec2::new(corner[u], corner[v]));
        flat.sort_unstable_by(|one, other| one.x.total_cmp(&other.x));
        let [first, middle, last] = flat;
        for row in low[u] + 1..=high[u] {
            let x = f64::from(row);
            // Neighbours compute their common edge from the same numbers, so no point is lost or doubled there.
            let on =
                |from: DVec2, to: DVec2| (from.y + (x - from.x) / (to.x - from.x) * (to.y - from.y)) as u16;
            let (long, short) =
                (on(first, last), if x <= middle.x { on(first, middle) } else { on(middle, last) });
            for column in long.min(short) + 1..=long.max(short) {
                let rise = normal[u] * (x - a[u]) + normal[v] * (f64::from(column) - a[v]);
                let depth = (a[w] - rise / normal[w]).clamp(low[w].into(), f64::from(high[w]) + 1.0) as f32;
                found.push(Crossing {
                    axis,
                    line: [row, column],
                    depth,
                    triangle,
                    is_sample: w == nearest,
                    is_opaque,
                });
            }
        }
    }
}
