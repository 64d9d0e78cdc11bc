//! Unwraps a surface into a square texture. `uvunwrap` checks and packs its charts.

use std::collections::BTreeMap;
use std::io;

use glam::{Vec2, Vec3};
use serde::{Deserialize, Serialize};
use uvunwrap::{Density, MeshInput};

use crate::mesh::surface::Surface;
use crate::mesh::{charts, normals};

/// Texels along the texture's sides: a power of two, for engines' mipmaps and compression.
pub(crate) const SIDE: u32 = 1024;
/// Texels around each chart that repeat its rim, so that filters take no colour from another chart.
const PADDING: u32 = 2;
/// If charts fill less of the texture, they are long or branched, as on a plant, and are cut smaller.
const USED_MIN: f32 = 0.52;
/// Their reach then, as a share of the root of the surface's area.
const SHORT_REACH: f32 = 0.1;

/// A vertex with one normal, in one chart.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Corner {
    pub(crate) vertex: u32,
    pub(crate) normal: [f32; 3],
    /// From 0 to 1, from the texture's upper left corner.
    pub(crate) uv: [f32; 2],
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Atlas {
    pub(crate) corners: Vec<Corner>,
    /// The surface's triangles, as indexes of `corners`.
    pub(crate) triangles: Vec<[u32; 3]>,
}

/// A copy to unwrap, in which no wrinkle needs a chart of its own. Vertices move by half a cell a round at most.
fn without_wrinkles(surface: &Surface) -> Surface {
    let mut smooth = Surface { vertices: surface.vertices.clone(), triangles: surface.triangles.clone() };
    for _ in 0..3 {
        let surroundings = smooth.surroundings();
        for (vertex, mean) in smooth.vertices.iter_mut().zip(surroundings) {
            *vertex += (0.4 * (mean - *vertex)).clamp_length_max(0.5);
        }
    }
    smooth
}

impl Atlas {
    pub(crate) fn of(surface: &Surface) -> io::Result<Self> {
        let whole = Self::within(surface, f32::MAX)?;
        if whole.used() >= USED_MIN {
            return Ok(whole);
        }
        let cut = Self::within(surface, SHORT_REACH * surface.area().sqrt())?;
        Ok(if cut.used() > whole.used() { cut } else { whole })
    }

    fn used(&self) -> f32 {
        let corners = self
            .triangles
            .iter()
            .map(|triangle| triangle.map(|corner| Vec2::from(self.corners[corner as usize].uv)));
        corners.map(|[a, b, c]| (b - a).perp_dot(c - a).abs() / 2.0).sum()
    }

    fn within(surface: &Surface, reach: f32) -> io::Result<Self> {
        let smooth = without_wrinkles(surface);
        let (mut vertices, mut positions, mut uvs) = (Vec::new(), Vec::new(), Vec::new());
        let (mut indices, mut known) = (Vec::new(), BTreeMap::new());
        for (triangle, (chart, projected)) in smooth.triangles.iter().zip(charts::of(&smooth, reach)) {
            indices.extend(triangle.iter().zip(projected).map(|(&vertex, uv)| {
                *known.entry((chart, vertex)).or_insert_with(|| {
                    positions.push(smooth.vertices[vertex as usize].to_array());
                    uvs.push(uv.to_array());
                    vertices.push(vertex);
                    vertices.len() as u32 - 1
                })
            }));
        }
        let options = uvunwrap::Options {
            density: Density::Auto { page_size: SIDE },
            padding: PADDING,
            packing: uvunwrap::Packing::Fast,
            max_area_distortion: 10.0,
            ..uvunwrap::Options::default()
        };
        let input = [MeshInput { existing_uvs: Some(&uvs), ..MeshInput::new(&positions, &indices) }];
        let (unwrapped, normals) =
            rayon::join(|| uvunwrap::generate(&input, &options), || normals::at_corners(surface));
        let unwrapped = unwrapped.map_err(io::Error::other)?;
        // It crops the page to the charts.
        let (mesh, scale) =
            (&unwrapped.meshes[0], Vec2::new(unwrapped.width as f32, unwrapped.height as f32) / SIDE as f32);
        let (mut corners, mut numbers) = (Vec::new(), BTreeMap::new());
        let mut number = |index: u32, normal: Vec3| {
            *numbers.entry((index, normal.to_array().map(f32::to_bits))).or_insert_with(|| {
                let vertex = &mesh.vertices[index as usize];
                let uv = Vec2::from(vertex.uv) * scale;
                corners.push(Corner {
                    vertex: vertices[vertex.xref as usize],
                    normal: normal.into(),
                    uv: [uv.x, 1.0 - uv.y],
                });
                corners.len() as u32 - 1
            })
        };
        let triangles = mesh.indices.as_chunks::<3>().0.iter().zip(normals);
        let triangles = triangles
            .map(|(indices, normals)| [0, 1, 2].map(|at| number(indices[at], normals[at])))
            .collect();
        Ok(Self { corners, triangles })
    }
}
