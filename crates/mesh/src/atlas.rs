//! Unfolds a surface into a texture.
//!
//! Adjoining triangles that face the same side of the grid form a *chart*, which is their picture from that side.

use glam::{IVec2, Vec2, Vec3};

use crate::manifold;
use crate::surface::Surface;

/// Texels on the whole surface, about.
const TEXELS: f32 = 900_000.0;
/// Texels along a cell, at most.
const DENSITY_MAX: f32 = 4.0;
/// Texels around each chart that repeat its rim, so that filters take no colour from another chart.
const PADDING: i32 = 2;
/// A triangle is not seen from a side if the cosine of its angle to it is below this.
const COSINE_MIN: f32 = 0.2;
const NONE: u32 = u32::MAX;

/// A vertex in one chart.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Corner {
    pub(crate) vertex: u32,
    /// From 0 to 1, from the texture's upper left corner.
    pub(crate) uv: Vec2,
}

/// One of the six sides of the grid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct View {
    /// The axes across its picture, down it, and along the line of sight.
    pub(crate) axes: [usize; 3],
    /// 1 if it looks along that axis, -1 if against it.
    pub(crate) sign: i8,
}

/// A texel, and the point of the surface that it shows.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sample {
    /// In the picture of its view.
    pub(crate) pixel: [u16; 2],
    /// In cells along the line of sight.
    pub(crate) depth: f32,
    /// Of the angle between that line and the surface's normal.
    pub(crate) cosine: f32,
    /// In the texture.
    pub(crate) texel: [u16; 2],
}

#[derive(Debug)]
pub(crate) struct Atlas {
    /// Of the texture.
    pub(crate) size: [u32; 2],
    /// Texels along a cell.
    pub(crate) density: f32,
    pub(crate) corners: Vec<Corner>,
    /// The surface's triangles, as indexes of `corners`.
    pub(crate) triangles: Vec<[u32; 3]>,
    /// For each of [`View::ALL`].
    pub(crate) samples: [Vec<Sample>; 6],
}

struct Chart {
    /// Its index in [`View::ALL`].
    view: usize,
    triangles: Vec<usize>,
    /// Its samples among those of the view.
    samples: std::ops::Range<usize>,
    /// The first pixel and the size of its rectangle in the view's picture, with the padding.
    low: IVec2,
    size: IVec2,
}

impl View {
    pub(crate) const ALL: [Self; 6] = [
        Self { axes: [2, 1, 0], sign: 1 },
        Self { axes: [2, 1, 0], sign: -1 },
        Self { axes: [0, 2, 1], sign: 1 },
        Self { axes: [0, 2, 1], sign: -1 },
        Self { axes: [0, 1, 2], sign: 1 },
        Self { axes: [0, 1, 2], sign: -1 },
    ];

    /// A point's place across, down and in depth, in cells.
    pub(crate) fn turn(self, point: Vec3) -> Vec3 {
        let [across, down, along] = self.axes;
        Vec3::new(point[across], point[down], f32::from(self.sign) * point[along])
    }

    /// The size of its picture of a grid.
    pub(crate) fn pixels(self, shape: [usize; 3], density: f32) -> [usize; 2] {
        [self.axes[0], self.axes[1]].map(|axis| (shape[axis] as f32 * density) as usize + 1)
    }

    fn facing(normal: Vec3) -> usize {
        let axis = normal.abs().max_position();
        2 * axis + usize::from(normal[axis] > 0.0)
    }
}

impl Atlas {
    /// The surface is a manifold within a grid of this shape.
    pub(crate) fn of(surface: &Surface, shape: [usize; 3]) -> Self {
        let area: f32 =
            surface.triangles.iter().map(|triangle| surface.facing(*triangle).length() / 2.0).sum();
        let density = (TEXELS / area).sqrt().min(DENSITY_MAX);
        let mut unfolding = Unfolding::new(surface, shape, density);
        let charts: Vec<Chart> =
            (0..surface.triangles.len()).filter_map(|seed| unfolding.chart(seed)).collect();
        let (size, places) = pack(&charts);
        let (mut samples, mut corners) = (unfolding.samples, Vec::new());
        let mut triangles = vec![[0; 3]; surface.triangles.len()];
        // The last corner that was made of each vertex.
        let mut last = vec![NONE; surface.vertices.len()];
        for (chart, place) in charts.iter().zip(places) {
            let (first, shift) = (corners.len() as u32, place - chart.low);
            for sample in &mut samples[chart.view][chart.samples.clone()] {
                sample.texel = [0, 1].map(|axis| (i32::from(sample.pixel[axis]) + shift[axis]) as u16);
            }
            for &triangle in &chart.triangles {
                triangles[triangle] = surface.triangles[triangle].map(|vertex| {
                    let corner = &mut last[vertex as usize];
                    if *corner == NONE || *corner < first {
                        *corner = corners.len() as u32;
                        let pixel = View::ALL[chart.view].turn(surface.vertices[vertex as usize]).truncate()
                            * density;
                        corners.push(Corner { vertex, uv: (pixel + shift.as_vec2() + 0.5) / size.as_vec2() });
                    }
                    *corner
                });
            }
        }
        Self { size: size.to_array().map(i32::cast_unsigned), density, corners, triangles, samples }
    }
}

/// The state of cutting a surface into charts.
struct Unfolding<'a> {
    surface: &'a Surface,
    density: f32,
    twins: Vec<u32>,
    /// The view of each triangle that is in no chart yet.
    views: Vec<Option<usize>>,
    /// For each pixel of any view's picture, the seed of the last chart that has covered it.
    covered: Vec<u32>,
    /// The size of a picture in which those of all views fit.
    picture: IVec2,
    samples: [Vec<Sample>; 6],
}

impl<'a> Unfolding<'a> {
    fn new(surface: &'a Surface, shape: [usize; 3], density: f32) -> Self {
        let normals = surface.normals();
        let view = |triangle: &[u32; 3]| {
            let own = surface.facing(*triangle).normalize_or(Vec3::Y);
            // The neighbours' normals count too, or a rough surface would fall into thousands of charts.
            let smooth = View::facing(triangle.iter().map(|vertex| normals[*vertex as usize]).sum());
            Some(if -View::ALL[smooth].turn(own).z >= COSINE_MIN { smooth } else { View::facing(own) })
        };
        let pictures = View::ALL.map(|view| IVec2::from(view.pixels(shape, density).map(|side| side as i32)));
        let picture = pictures.into_iter().fold(IVec2::ONE, IVec2::max);
        Self {
            surface,
            density,
            twins: manifold::twins(&surface.triangles),
            views: surface.triangles.iter().map(view).collect(),
            covered: vec![NONE; picture.element_product() as usize],
            picture,
            samples: Default::default(),
        }
    }

    /// The chart that grows from this triangle, unless that is in one already.
    fn chart(&mut self, seed: usize) -> Option<Chart> {
        let view = self.views[seed]?;
        let first = self.samples[view].len();
        let (mut triangles, mut low, mut high) = (Vec::new(), Vec2::MAX, Vec2::MIN);
        let mut waiting = std::collections::VecDeque::from([seed]);
        while let Some(triangle) = waiting.pop_front() {
            if self.views[triangle] != Some(view) {
                continue;
            }
            let corners = self.seen(triangle, view);
            if self.cover(corners, view, seed as u32) {
                self.views[triangle] = None;
                triangles.push(triangle);
                for corner in corners {
                    (low, high) = (low.min(corner.truncate()), high.max(corner.truncate()));
                }
                waiting.extend(self.twins[3 * triangle..][..3].iter().map(|side| *side as usize / 3));
            }
        }
        if self.samples[view].len() == first {
            // It lies between the texels, and takes the nearest.
            let middle = self.seen(seed, view).iter().sum::<Vec3>() / 3.0;
            let pixel = middle.truncate().round().as_ivec2().clamp(IVec2::ZERO, self.picture - 1);
            let pixel = [pixel.x as u16, pixel.y as u16];
            self.samples[view].push(Sample { pixel, depth: middle.z, cosine: 1.0, texel: [0; 2] });
        }
        let low = low.floor().as_ivec2() - PADDING;
        let size = high.ceil().as_ivec2() + PADDING + 1 - low;
        Some(Chart { view, triangles, samples: first..self.samples[view].len(), low, size })
    }

    /// A triangle's corners in a view: across and down in pixels, the depth in cells.
    fn seen(&self, triangle: usize, view: usize) -> [Vec3; 3] {
        let scale = Vec3::new(self.density, self.density, 1.0);
        self.surface
            .corners(self.surface.triangles[triangle])
            .map(|corner| View::ALL[view].turn(corner) * scale)
    }

    /// Adds the samples of a triangle, unless another one of the chart has their pixels, as on a spiral.
    fn cover(&mut self, [a, b, c]: [Vec3; 3], view: usize, chart: u32) -> bool {
        let normal = (b - a).cross(c - a);
        let cosine = (normal * Vec3::new(self.density, self.density, 1.0)).normalize_or(Vec3::Z).z.abs();
        let low = a.min(b).min(c).truncate().ceil().as_ivec2().max(IVec2::ZERO);
        let high = a.max(b).max(c).truncate().floor().as_ivec2().min(self.picture - 1);
        let (along_b, along_c) = ((b - a).truncate() / normal.z, (c - a).truncate() / normal.z);
        let samples = &mut self.samples[view];
        let (first, width) = (samples.len(), self.picture.x as usize);
        for y in low.y..=high.y {
            for x in low.x..=high.x {
                let offset = Vec2::new(x as f32 - a.x, y as f32 - a.y);
                let (to_b, to_c) = (offset.perp_dot(along_c), along_b.perp_dot(offset));
                // A pixel on an edge belongs to neither triangle, and gets a neighbour's colour.
                if to_b > 1e-4 && to_c > 1e-4 && to_b + to_c < 1.0 - 1e-4 {
                    if self.covered[y as usize * width + x as usize] == chart {
                        samples.truncate(first);
                        return false;
                    }
                    let depth = a.z + to_b * (b.z - a.z) + to_c * (c.z - a.z);
                    samples.push(Sample { pixel: [x as u16, y as u16], depth, cosine, texel: [0; 2] });
                }
            }
        }
        for Sample { pixel: [x, y], .. } in &samples[first..] {
            self.covered[usize::from(*y) * width + usize::from(*x)] = chart;
        }
        true
    }
}

/// Lays the charts out in rows, the tallest first. Returns the texture's size and the place of each.
fn pack(charts: &[Chart]) -> (IVec2, Vec<IVec2>) {
    let area: i32 = charts.iter().map(|chart| chart.size.element_product()).sum();
    let width = charts.iter().map(|chart| chart.size.x).fold(area.isqrt() * 11 / 10, i32::max);
    let mut order: Vec<(i32, usize)> = charts.iter().map(|chart| -chart.size.y).zip(0..).collect();
    order.sort_unstable();
    let (mut places, mut next, mut bottom) = (vec![IVec2::ZERO; charts.len()], IVec2::ZERO, 0);
    for (_, index) in order {
        let size = charts[index].size;
        if next.x + size.x > width {
            next = IVec2::new(0, bottom);
        }
        places[index] = next;
        (next.x, bottom) = (next.x + size.x, bottom.max(next.y + size.y));
    }
    // Engines compress textures in blocks.
    ((IVec2::new(width, bottom) + 15) / 16 * 16, places)
}
