//! The surface of the filled field, by surface nets: a vertex in each cube that it passes through, and two triangles
//! around each edge of the grid that it cuts.

use glam::Vec3;
use rayon::prelude::*;

use crate::mesh::field::{Field, OPAQUE};

/// More would take too much memory. A coarser grid gives fewer.
const TRIANGLES_MAX: usize = 900_000;
/// How far a vertex looks inwards for the middle of its wall, in steps and cells.
const SINK_STEPS: usize = 6;
const SINK_STEP: f32 = 0.25;
/// The share of that way that it goes. The rest keeps the two sides of a thin wall apart.
const SINK_SHARE: f32 = 0.6;
/// With fewer triangles it goes less far, since large ones would cut through the other side.
const SINK_TRIANGLES: f32 = 8_000.0;

/// Triangles that are counter-clockwise from outside. Each edge is used equally often in both directions.
#[derive(Debug, Default)]
pub(crate) struct Surface {
    pub(crate) vertices: Vec<Vec3>,
    pub(crate) triangles: Vec<[u32; 3]>,
}

/// The triangles around each vertex.
pub(crate) struct Fans {
    starts: Vec<u32>,
    triangles: Vec<u32>,
}

impl Fans {
    pub(crate) fn of(&self, vertex: u32) -> impl Iterator<Item = usize> + Clone {
        let [start, end] = [vertex, vertex + 1].map(|at| self.starts[at as usize] as usize);
        self.triangles[start..end].iter().map(|triangle| *triangle as usize)
    }
}

impl Surface {
    /// None if it has too many triangles.
    pub(crate) fn of(field: &Field, triangles_max: u32) -> Option<Self> {
        let mut surface = nets(field)?;
        surface.smooth();
        surface.sink(field, SINK_SHARE * (triangles_max as f32 / SINK_TRIANGLES).min(1.0));
        surface.smooth();
        Some(surface)
    }

    pub(crate) fn corners(&self, triangle: [u32; 3]) -> [Vec3; 3] {
        let [a, b, c] = triangle;
        [self.vertices[a as usize], self.vertices[b as usize], self.vertices[c as usize]]
    }

    /// A triangle's normal, twice as long as its area is large.
    pub(crate) fn facing(&self, triangle: [u32; 3]) -> Vec3 {
        let [a, b, c] = self.corners(triangle);
        (b - a).cross(c - a)
    }

    /// The normal of each vertex, of length 1.
    pub(crate) fn normals(&self) -> Vec<Vec3> {
        let mut sums = vec![Vec3::ZERO; self.vertices.len()];
        for triangle in &self.triangles {
            let facing = self.facing(*triangle);
            triangle.iter().for_each(|vertex| sums[*vertex as usize] += facing);
        }
        sums.into_iter().map(|sum| sum.normalize_or(Vec3::Y)).collect()
    }

    pub(crate) fn area(&self) -> f32 {
        self.triangles.iter().map(|triangle| self.facing(*triangle).length() / 2.0).sum()
    }

    pub(crate) fn fans(&self) -> Fans {
        let corners = self.triangles.as_flattened();
        let mut starts = vec![0_u32; self.vertices.len() + 2];
        corners.iter().for_each(|vertex| starts[*vertex as usize + 2] += 1);
        (1..starts.len()).for_each(|at| starts[at] += starts[at - 1]);
        let mut triangles = vec![0; corners.len()];
        for (corner, vertex) in corners.iter().enumerate() {
            let next = &mut starts[*vertex as usize + 1];
            triangles[*next as usize] = corner as u32 / 3;
            *next += 1;
        }
        Fans { starts, triangles }
    }

    /// The mean of each vertex's neighbours.
    pub(crate) fn surroundings(&self) -> Vec<Vec3> {
        let mut sums = vec![(Vec3::ZERO, 0.0_f32); self.vertices.len()];
        for &[a, b, c] in &self.triangles {
            for (vertex, next) in [(a, b), (b, c), (c, a)] {
                let (sum, count) = &mut sums[vertex as usize];
                (*sum, *count) = (*sum + self.vertices[next as usize], *count + 1.0);
            }
        }
        sums.into_iter().map(|(sum, count)| sum / count.max(1.0)).collect()
    }

    fn smooth(&mut self) {
        let surroundings = self.surroundings();
        self.vertices
            .iter_mut()
            .zip(surroundings)
            .for_each(|(vertex, mean)| *vertex = vertex.lerp(mean, 0.5));
    }

    /// The field's walls are about two cells thick, however thin the splats are. This moves their surface towards the splats.
    fn sink(&mut self, field: &Field, share: f32) {
        let normals = self.normals();
        self.vertices.par_iter_mut().zip(normals).for_each(|(vertex, normal)| {
            let (mut depth, mut value) = (0.0, field.at(*vertex));
            for _ in 0..SINK_STEPS {
                let deeper = field.at(*vertex - normal * (depth + SINK_STEP));
                if deeper <= value {
                    break;
                }
                (depth, value) = (depth + SINK_STEP, deeper);
            }
            *vertex -= normal * (share * depth);
        });
    }
}

fn nets(field: &Field) -> Option<Surface> {
    let [width, height, depth] = field.shape;
    let layer = width * height;
    let offsets: [usize; 8] = std::array::from_fn(|at| (at & 1) + (at >> 1 & 1) * width + (at >> 2) * layer);
    let mut surface = Surface::default();
    // The vertex of each cube in this layer and the one before.
    let mut numbers = vec![0_u32; 2 * layer];
    for z in 0..depth - 1 {
        for y in 0..height - 1 {
            let start = z * layer + y * width;
            let row = |corner: usize| &field.values[start + offsets[corner]..][..width];
            let rows = [row(0), row(2), row(4), row(6)];
            // One bit for each corner of the cube that is inside.
            let mut inside = 0_u8;
            for x in 0..width - 1 {
                let bit = |row: usize| u8::from(rows[row][x + 1] >= OPAQUE) << (2 * row + 1);
                inside = inside >> 1 & 0x55 | bit(0) | bit(1) | bit(2) | bit(3);
                if inside == 0 || inside == u8::MAX {
                    continue;
                }
                let cube = |[dx, dy, dz]: [usize; 3]| (z - dz) % 2 * layer + (y - dy) * width + x - dx;
                numbers[cube([0; 3])] = surface.vertices.len() as u32;
                let place = crossing(offsets.map(|offset| field.values[start + x + offset]));
                surface.vertices.push(Vec3::new(x as f32, y as f32, z as f32) + place);
                // The three edges from the cube's first corner. The other cubes around them have their vertices already.
                for axis in (0..3).filter(|axis| inside & 1 != inside >> (1 << axis) & 1) {
                    let back = |u: usize, v: usize| {
                        let mut steps = [0; 3];
                        (steps[(axis + 1) % 3], steps[(axis + 2) % 3]) = (u, v);
                        numbers[cube(steps)]
                    };
                    let [a, b, c, d] = [back(0, 0), back(1, 0), back(1, 1), back(0, 1)];
                    let (b, d) = if inside & 1 == 1 { (b, d) } else { (d, b) };
                    surface.triangles.extend([[a, b, c], [a, c, d]]);
                }
            }
        }
        if surface.triangles.len() > TRIANGLES_MAX {
            return None;
        }
    }
    Some(surface)
}

/// The mean of the points where the surface cuts the edges of a cube with these values at its corners.
fn crossing(values: [f32; 8]) -> Vec3 {
    let (mut sum, mut count) = (Vec3::ZERO, 0.0);
    for axis in 0..3 {
        for from in (0..8).filter(|from| from >> axis & 1 == 0) {
            let (low, high) = (values[from], values[from | 1 << axis]);
            if (low >= OPAQUE) != (high >= OPAQUE) {
                let mut point = Vec3::new((from & 1) as f32, (from >> 1 & 1) as f32, (from >> 2) as f32);
                // The root of a bell's flank is nearly straight.
                let share = (OPAQUE.sqrt() - low.sqrt()) / (high.sqrt() - low.sqrt());
                point[axis] = if share.is_finite() { share } else { 0.5 };
                (sum, count) = (sum + point, count + 1.0);
            }
        }
    }
    sum / count
}
