//! The points of the surface that the texels show, as each side of the grid sees them.

use glam::{Mat3, Vec2, Vec3};

use crate::mesh::atlas::{Atlas, SIDE};
use crate::mesh::surface::Surface;

/// A point is not painted from a side if the cosine of its normal's angle to that is below this.
const COSINE_MIN: f32 = 0.42;
/// A texel this near a triangle shows the triangle's edge, so that filters find the same colour on both sides of a seam.
const RIM_TEXELS: f32 = 1.0;

/// One of the six sides of the grid.
#[derive(Clone, Copy, Debug)]
pub(super) struct View {
    /// The axes across its picture, down it, and along the line of sight.
    pub(super) axes: [usize; 3],
    /// 1 if it looks along that axis, -1 if against it.
    pub(super) sign: i8,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Sample {
    /// Across, down and in depth, in cells.
    pub(super) place: Vec3,
    /// Of the angle between the line of sight and the surface's normal.
    pub(super) cosine: f32,
    pub(super) texel: u32,
}

impl View {
    pub(super) const ALL: [Self; 6] = [
        Self { axes: [2, 1, 0], sign: 1 },
        Self { axes: [2, 1, 0], sign: -1 },
        Self { axes: [0, 2, 1], sign: 1 },
        Self { axes: [0, 2, 1], sign: -1 },
        Self { axes: [0, 1, 2], sign: 1 },
        Self { axes: [0, 1, 2], sign: -1 },
    ];

    pub(super) fn turn(self, point: Vec3) -> Vec3 {
        let [across, down, along] = self.axes;
        Vec3::new(point[across], point[down], f32::from(self.sign) * point[along])
    }
}

impl Sample {
    /// It fades to nothing, so that no border shows between two views.
    pub(super) fn weight(&self) -> f32 {
        (self.cosine - COSINE_MIN).powi(2)
    }
}

/// For each of [`View::ALL`].
pub(super) fn of(surface: &Surface, atlas: &Atlas) -> [Vec<Sample>; 6] {
    let mut samples: [Vec<Sample>; 6] = Default::default();
    let (mut is_taken, smooth) = (vec![false; (SIDE * SIDE) as usize], surface.normals());
    for rim in [0.0, RIM_TEXELS] {
        for triangle in &atlas.triangles {
            let corners = triangle.map(|corner| atlas.corners[corner as usize]);
            let matrix = |[a, b, c]: [Vec3; 3]| Mat3::from_cols(a, b, c);
            let [places, shared] = [&surface.vertices, &smooth]
                .map(|all| matrix(corners.map(|corner| all[corner.vertex as usize])));
            let own = matrix(corners.map(|corner| corner.normal.into()));
            cover(
                corners.map(|corner| Vec2::from(corner.uv) * SIDE as f32 - 0.5),
                rim,
                &mut is_taken,
                |texel, shares| {
                    // At an edge both triangles take the same normal, unless it is as sharp as a sheet's.
                    let (own, shared) = (own * shares, shared * shares);
                    let is_alike = shared.dot(own) > 0.3;
                    let normal =
                        if is_alike { shared.lerp(own, (6.0 * shares.min_element()).min(1.0)) } else { own }
                            .normalize_or(Vec3::Y);
                    for axis in (0..3).filter(|axis| normal[*axis].abs() > COSINE_MIN) {
                        let view = 2 * axis + usize::from(normal[axis] > 0.0);
                        samples[view].push(Sample {
                            place: View::ALL[view].turn(places * shares),
                            cosine: normal[axis].abs(),
                            texel,
                        });
                    }
                },
            );
        }
    }
    samples
}

/// Takes the free texels within `rim` of a triangle, and visits each with the corners' shares of its nearest point.
fn cover([a, b, c]: [Vec2; 3], rim: f32, is_taken: &mut [bool], mut visit: impl FnMut(u32, Vec3)) {
    let (low, high) =
        ((a.min(b).min(c) - rim).ceil(), (a.max(b).max(c) + rim).min(Vec2::splat((SIDE - 1) as f32)));
    let area = (b - a).perp_dot(c - a);
    let edges = [(a, b, Vec3::X, Vec3::Y), (b, c, Vec3::Y, Vec3::Z), (c, a, Vec3::Z, Vec3::X)];
    for (x, y) in
        (low.y as u32..=high.y as u32).flat_map(|y| (low.x as u32..=high.x as u32).map(move |x| (x, y)))
    {
        let (texel, point) = (y * SIDE + x, Vec2::new(x as f32, y as f32));
        if is_taken[texel as usize] {
            continue;
        }
        let shares = if rim > 0.0 {
            let nearest = edges.map(|(from, to, first, second)| {
                let share =
                    ((point - from).dot(to - from) / from.distance_squared(to).max(1e-9)).clamp(0.0, 1.0);
                (point.distance_squared(from.lerp(to, share)), first.lerp(second, share))
            });
            nearest
                .into_iter()
                .filter(|(squared, _)| *squared <= rim * rim)
                .min_by(|one, other| one.0.total_cmp(&other.0))
                .map(|found| found.1)
        } else {
            let (to_b, to_c) = ((point - a).perp_dot(c - a) / area, (b - a).perp_dot(point - a) / area);
            Some(Vec3::new(1.0 - to_b - to_c, to_b, to_c)).filter(|shares| shares.cmpge(Vec3::ZERO).all())
        };
        if let Some(shares) = shares {
            is_taken[texel as usize] = true;
            visit(texel, shares);
        }
    }
}
