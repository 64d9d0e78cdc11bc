//! Joins a scene's primitives into the single vertex and index buffer that meshoptimizer simplifies.

use std::ops::Range;

use glam::{DVec3, Vec2, Vec3};
use optimesh::indexgenerator::generate_position_remap;
use optimesh::simplifier::SIMPLIFY_VERTEX_PROTECT;
use sn17_glb::{Accessor, Document};

use super::weld::{Welded, welded_primitives};
use crate::material::Material;
use crate::scene::Scene;

/// Beyond this number of vertices, only positions are weighed, because attributes triple the memory.
const WEIGHED_VERTICES_MAX: usize = 1_500_000;
/// How much an error in each attribute counts, compared with moving the surface by the object's longest side.
const NORMAL_WEIGHT: f32 = 0.5;
const COLOR_WEIGHT: f32 = 1.0;

#[derive(Default)]
pub(super) struct Surface {
    /// Centred, with a longest side of 1.
    pub(super) positions: Vec<[f32; 3]>,
    /// For each vertex, one value per channel.
    pub(super) attributes: Vec<f32>,
    pub(super) channels: Channels,
    /// Zero for a primitive without textures.
    pub(super) uvs: Vec<Vec2>,
    pub(super) sources: Vec<Source>,
    pub(super) triangles: Vec<[u32; 3]>,
    pub(super) pieces: Vec<Piece>,
    /// Whether any primitive has a skin or morph targets.
    pub(super) is_deformed: bool,
}

/// Where a vertex comes from.
#[derive(Clone, Copy)]
pub(super) struct Source {
    pub(super) piece: u32,
    pub(super) vertex: u32,
}

/// A primitive of the document.
pub(super) struct Piece {
    pub(super) mesh: usize,
    pub(super) primitive: usize,
    pub(super) triangles: Range<usize>,
    /// How often the scene shows the primitive.
    copies: usize,
}

/// The places where vertices share a position but differ otherwise.
pub(super) struct Seams {
    /// For each vertex, the first vertex with the same position.
    pub(super) first_at_position: Vec<u32>,
    /// meshoptimizer's flags that protect the borders between primitives.
    pub(super) of_pieces: Vec<u8>,
    /// The flags that protect the borders between UV islands too.
    pub(super) of_uvs: Vec<u8>,
}

/// The attributes that the simplifier weighs.
#[derive(Clone, Copy, Default)]
pub(super) struct Channels {
    has_normals: bool,
    has_uvs: bool,
    has_colors: bool,
}

impl Surface {
    /// Returns `None` if the scene exceeds the limits.
    pub(super) fn of(document: &Document<'_>, scene: &Scene) -> anyhow::Result<Option<Self>> {
        let Some(all) = welded_primitives(document, scene)? else { return Ok(None) };
        let is_weighed =
            all.iter().map(|welded| welded.vertices.len()).sum::<usize>() <= WEIGHED_VERTICES_MAX;
        let any_has =
            |name: &str| all.iter().any(|welded| !welded.primitive.json["attributes"][name].is_null());
        let channels = Channels {
            has_normals: is_weighed && any_has("NORMAL"),
            has_uvs: is_weighed && any_has("TEXCOORD_0"),
            has_colors: is_weighed && any_has("COLOR_0"),
        };
        let has_morphs = all.iter().any(|welded| !welded.primitive.json["targets"].is_null());
        let is_deformed = has_morphs || any_has("JOINTS_0");
        let mut surface = Self { channels, is_deformed, ..Self::default() };
        let bounds = scene.bounds(document)?;
        let scale = 1.0 / bounds.extent().max_element();
        for welded in all {
            surface.add(document, &welded, |point| (point - bounds.center()) * scale)?;
        }
        Ok(Some(surface))
    }

    fn add(
        &mut self,
        document: &Document<'_>,
        welded: &Welded<'_>,
        normalize: impl Fn(DVec3) -> DVec3,
    ) -> anyhow::Result<()> {
        let primitive = welded.primitive;
        let positions = primitive.positions()?;
        let coordinates = Material::of(document, primitive.material()).coordinates;
        let uvs = primitive.attribute(&coordinates.attribute())?;
        let first_vertex = self.positions.len();
        for &vertex in &welded.vertices {
            let local = Vec3::from(positions.get(vertex as usize)).as_dvec3();
            let position = normalize(welded.matrix.transform_point3(local)).as_vec3();
            self.positions.push(finite_or_zero(position.into()));
            self.uvs
                .push(finite_or_zero(uvs.as_ref().map_or([0.0; 2], |all| all.get(vertex as usize))).into());
            self.sources.push(Source { piece: self.pieces.len() as u32, vertex });
        }
        let first_triangle = self.triangles.len();
        self.triangles.extend(
            welded.triangles.iter().map(|triangle| triangle.map(|vertex| vertex + first_vertex as u32)),
        );
        let triangles = first_triangle..self.triangles.len();

        let uv_scale = self.distance_per_uv(triangles.clone());
        let normals = primitive.attribute("NORMAL")?;
        let colors = primitive.attribute("COLOR_0")?;
        for (uv, vertex) in self.uvs[first_vertex..].iter().zip(&welded.vertices) {
            let read = |accessor: &Option<Accessor<'_>>| {
                accessor.as_ref().map_or([0.0; 3], |all| finite_or_zero(all.get(*vertex as usize)))
            };
            if self.channels.has_normals {
                self.attributes.extend(read(&normals));
            }
            if self.channels.has_uvs {
                self.attributes.extend((*uv * uv_scale).to_array());
            }
            if self.channels.has_colors {
                self.attributes.extend(read(&colors));
            }
        }
        let mesh = welded.mesh;
        self.pieces.push(Piece { mesh, primitive: primitive.number, triangles, copies: welded.copies });
        Ok(())
    }

    /// The mean distance on the surface that corresponds to one unit of texture coordinates.
    fn distance_per_uv(&self, triangles: Range<usize>) -> f32 {
        let mut area = 0.0;
        let mut uv_area = 0.0;
        for triangle in &self.triangles[triangles] {
            let [a, b, c] = triangle.map(|vertex| self.uvs[vertex as usize]);
            uv_area += f64::from((b - a).perp_dot(c - a).abs() / 2.0);
            area += f64::from(self.area(*triangle));
        }
        // A palette texture gives all corners of a triangle nearly the same coordinates.
        finite_or_zero([(area / uv_area).sqrt() as f32])[0].min(100.0)
    }

    pub(super) fn position(&self, vertex: u32) -> Vec3 {
        self.positions[vertex as usize].into()
    }

    pub(super) fn area(&self, triangle: [u32; 3]) -> f32 {
        let [a, b, c] = triangle.map(|vertex| self.position(vertex));
        (b - a).cross(c - a).length() / 2.0
    }

    pub(super) fn piece_of(&self, triangle: [u32; 3]) -> usize {
        self.sources[triangle[0] as usize].piece as usize
    }

    pub(super) fn is_within_one_piece(&self, triangle: [u32; 3]) -> bool {
        let [a, b, c] = triangle.map(|vertex| self.sources[vertex as usize].piece);
        a == b && b == c
    }

    /// The number of primitives that the scene draws.
    pub(super) fn part_count(&self) -> usize {
        self.pieces.iter().map(|piece| piece.copies).sum()
    }

    /// The number of triangles that the scene would draw.
    pub(super) fn drawn(&self, triangles: &[[u32; 3]]) -> usize {
        triangles.iter().map(|triangle| self.pieces[self.piece_of(*triangle)].copies).sum()
    }

    /// The area that the scene would draw, if all instances of a primitive had the same size.
    pub(super) fn drawn_area(&self, triangles: &[[u32; 3]]) -> f64 {
        let area = |triangle: &[u32; 3]| {
            f64::from(self.area(*triangle)) * self.pieces[self.piece_of(*triangle)].copies as f64
        };
        triangles.iter().map(area).sum()
    }

    pub(super) fn seams(&self) -> Seams {
        let count = self.positions.len();
        let mut first_at_position = vec![0; count];
        generate_position_remap(
            &mut first_at_position,
            self.positions.as_flattened(),
            count,
            size_of::<[f32; 3]>(),
        );
        let mut of_pieces = vec![0; count];
        let mut of_uvs = vec![0; count];
        for (vertex, first) in first_at_position.iter().map(|first| *first as usize).enumerate() {
            if self.sources[vertex].piece != self.sources[first].piece {
                of_pieces[vertex] = SIMPLIFY_VERTEX_PROTECT;
            }
            if of_pieces[vertex] != 0 || self.uvs[vertex] != self.uvs[first] {
                of_uvs[vertex] = SIMPLIFY_VERTEX_PROTECT;
            }
        }
        Seams { first_at_position, of_pieces, of_uvs }
    }
}

impl Channels {
    pub(super) fn weights(self, uv_weight: f32) -> Vec<f32> {
        let all = [
            (self.has_normals, &[NORMAL_WEIGHT; 3][..]),
            (self.has_uvs, &[uv_weight; 2][..]),
            (self.has_colors, &[COLOR_WEIGHT; 3][..]),
        ];
        all.into_iter()
            .filter(|(is_present, _)| *is_present)
            .flat_map(|(_, weights)| weights)
            .copied()
            .collect()
    }
}

fn finite_or_zero<const N: usize>(values: [f32; N]) -> [f32; N] {
    if values.iter().all(|value| value.is_finite()) { values } else { [0.0; N] }
}
