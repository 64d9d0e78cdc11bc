//! STL and 3MF. Slicers need a watertight solid, so the parts are welded first, and small holes are closed.

mod cavities;
mod enclosure;
mod holes;
mod probes;
mod shells;

use std::collections::HashMap;

use glam::Vec3;
use sn17_glb::Document;
use sn17_splat::MeshFormat;
use sn17_teams::model::mesh_export::{MESH_HOLLOW, MESH_REPAIRED};
use sn17_wire::v1::Warning;

use crate::geometry::is_too_tangled;
use crate::parts::{Parts, TRIANGLES_MAX};
use crate::placement::Placement;
use crate::reason::Reason;
use crate::scene::{Bounds, Scene};
use crate::{Export, Request};
use cavities::Cavities;

/// Vertices are welded on a grid with this many cells along the longest side. The two sides of a seam may differ by rounding.
const WELD_CELLS: f64 = 1e6;
/// A closed surface with less than this share of its bounding cube's volume is a double-sided sheet.
const VOLUME_SHARE_MIN: f64 = 1e-7;

/// Until it is scaled, a solid is centred, and its longest side is 1.
struct Solid {
    vertices: Vec<Vec3>,
    triangles: Vec<[u32; 3]>,
    /// For each vertex, the number of its part and its index in that part.
    sources: Vec<(usize, usize)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Weld {
    /// For a surface that is split among several meshes.
    AllParts,
    /// For closed meshes that touch each other.
    EachInstance,
}

pub(crate) const fn is_printed(format: MeshFormat) -> bool {
    matches!(format, MeshFormat::Stl | MeshFormat::ThreeMf)
}

/// The inner error says why the mesh must be rebuilt instead.
pub(crate) fn export(
    document: &Document<'_>,
    scene: &Scene,
    bounds: Bounds,
    request: Request<'_>,
) -> anyhow::Result<Result<Export, Reason>> {
    if scene.triangle_count(document)? > TRIANGLES_MAX {
        return Ok(Err(Reason::TooLarge));
    }
    let scale = 1.0 / bounds.extent().max_element();
    let parts = Parts::of(document, scene, Placement { scale, offset: -bounds.center() * scale })?;
    let mut warnings = Vec::new();
    let Some(mut solid) = closed_solid(&parts, &mut warnings) else { return Ok(Err(Reason::Open)) };
    let Some(cavities) = solid.fill_cavities() else { return Ok(Err(Reason::TooLarge)) };
    warnings.extend(cavity_warnings(&cavities));
    // The simplifier for textured meshes would pinch thin parts together, and slicers reject such edges.
    if let Some(budget) = request.options.triangles.filter(|budget| solid.triangles.len() > *budget as usize)
    {
        let Some(simplified) = solid.simplified(budget as usize) else {
            return Ok(Err(Reason::Budget(budget)));
        };
        solid = simplified;
    }
    solid.scale_to_millimetres(request)?;
    let file = if request.format == MeshFormat::Stl {
        crate::mesh::write_stl(&solid.vertices, &solid.triangles)?
    } else {
        let colors = parts.vertex_colors(document, &mut warnings)?;
        let colors: Vec<Vec3> = solid.sources.iter().map(|(part, vertex)| colors[*part][*vertex]).collect();
        crate::mesh::write_3mf(&solid.vertices, &solid.triangles, &colors)?
    };
    Ok(Ok(Export { file, triangles: solid.triangles.len(), warnings, ..Export::default() }))
}

/// Patches are the last resort, because the other weld may close the mesh without a change.
fn closed_solid(parts: &Parts, warnings: &mut Vec<Warning>) -> Option<Solid> {
    const WELDS: [Weld; 2] = [Weld::AllParts, Weld::EachInstance];
    if let Some(solid) = WELDS.into_iter().find_map(|weld| Solid::welded(parts, weld).into_closed()) {
        return Some(solid);
    }
    let solid = WELDS.into_iter().find_map(|weld| Solid::welded(parts, weld).patched()?.into_closed())?;
    warnings.push(Warning::new(MESH_REPAIRED, "small holes in the source mesh are closed for printing"));
    Some(solid)
}

fn cavity_warnings(cavities: &Cavities) -> Vec<Warning> {
    let mut warnings = Vec::new();
    if cavities.filled > 0 {
        let message = "the source mesh is hollow with very thin walls, so its inside is filled for printing";
        warnings.push(Warning::new(MESH_REPAIRED, message));
    }
    if cavities.kept > 0 {
        let message =
            "the mesh has a sealed cavity, as its source has; a rebuild (`--rebuild`) fills the cavity";
        warnings.push(Warning::new(MESH_HOLLOW, message));
    }
    warnings
}

impl Solid {
    fn welded(parts: &Parts, weld: Weld) -> Self {
        let mut solid = Self { vertices: Vec::new(), triangles: Vec::new(), sources: Vec::new() };
        let mut indices = HashMap::new();
        for (number, part) in parts.parts.iter().enumerate() {
            let group = if weld == Weld::EachInstance { part.instance } else { 0 };
            let mut welded = Vec::with_capacity(part.positions.len());
            for (vertex, position) in part.positions.iter().enumerate() {
                let grid_point =
                    (position.as_dvec3() * WELD_CELLS).round().to_array().map(|cells| cells as i32);
                welded.push(*indices.entry((group, grid_point)).or_insert_with(|| {
                    solid.vertices.push(*position);
                    solid.sources.push((number, vertex));
                    solid.vertices.len() as u32 - 1
                }));
            }
            let triangles =
                part.triangles.iter().map(|triangle| triangle.map(|vertex| welded[vertex as usize]));
            solid.triangles.extend(triangles.filter(|[a, b, c]| a != b && b != c && c != a));
        }
        solid
    }

    fn simplified(mut self, budget: usize) -> Option<Self> {
        if is_too_tangled(self.triangles.as_flattened().iter().copied(), self.vertices.len()) {
            return None;
        }
        let ancestors = crate::mesh::simplify_solid(&mut self.vertices, &mut self.triangles, budget)?;
        self.drop_unused_vertices(|vertex| ancestors[vertex]);
        self.into_closed()
    }

    fn patched(mut self) -> Option<Self> {
        let first_patch = self.triangles.len();
        for rim in holes::small_holes(&self.vertices, &self.triangles)? {
            self.patch(&rim);
        }
        holes::are_patches_small(&self.vertices, &self.triangles, first_patch).then_some(self)
    }

    fn patch(&mut self, rim: &[u32]) {
        if let [a, b, c] = *rim {
            self.triangles.push([a, b, c]);
            return;
        }
        // A fan around a new vertex cannot repeat an edge that the mesh already has.
        let center = self.vertices.len() as u32;
        let sum: Vec3 = rim.iter().map(|vertex| self.vertices[*vertex as usize]).sum();
        self.vertices.push(sum / rim.len() as f32);
        self.sources.push(self.sources[rim[0] as usize]);
        let edges = rim.iter().zip(rim.iter().cycle().skip(1));
        self.triangles.extend(edges.map(|(from, to)| [*from, *to, center]));
    }

    fn fill_cavities(&mut self) -> Option<Cavities> {
        let cavities = cavities::fill(&self.vertices, &mut self.triangles)?;
        if cavities.filled > 0 {
            self.drop_unused_vertices(std::convert::identity);
        }
        Some(cavities)
    }

    /// `ancestor` maps a vertex to its index in `sources`.
    fn drop_unused_vertices(&mut self, ancestor: impl Fn(usize) -> usize) {
        let vertices = std::mem::take(&mut self.vertices);
        let sources = std::mem::take(&mut self.sources);
        let mut indices = HashMap::new();
        for corner in self.triangles.as_flattened_mut() {
            let vertex = *corner as usize;
            *corner = *indices.entry(vertex).or_insert_with(|| {
                self.vertices.push(vertices[vertex]);
                self.sources.push(sources[ancestor(vertex)]);
                self.vertices.len() as u32 - 1
            });
        }
    }

    fn scale_to_millimetres(&mut self, request: Request<'_>) -> anyhow::Result<()> {
        let bounds =
            self.vertices.iter().map(|vertex| vertex.as_dvec3()).fold(Bounds::EMPTY, Bounds::including);
        let scale = 1000.0 * Placement::of(bounds, request.format, request.options)?.scale;
        for vertex in &mut self.vertices {
            *vertex = (vertex.as_dvec3() * scale).as_vec3();
        }
        Ok(())
    }

    /// The solid with its triangles facing outwards, if it is watertight and has a volume.
    fn into_closed(mut self) -> Option<Self> {
        let volume = self.signed_volume();
        if !self.is_watertight() || volume.abs() < VOLUME_SHARE_MIN {
            return None;
        }
        if volume < 0.0 {
            self.triangles.iter_mut().for_each(|triangle| triangle.swap(1, 2));
        }
        Some(self)
    }

    /// Whether exactly two triangles meet at every edge, and run along the edge in opposite directions.
    fn is_watertight(&self) -> bool {
        let mut forward = Vec::new();
        let mut backward = Vec::new();
        for &[a, b, c] in &self.triangles {
            for (from, to) in [(a, b), (b, c), (c, a)] {
                if from < to { forward.push((from, to)) } else { backward.push((to, from)) }
            }
        }
        forward.sort_unstable();
        backward.sort_unstable();
        forward == backward && forward.windows(2).all(|pair| pair[0] != pair[1])
    }

    fn signed_volume(&self) -> f64 {
        let tetrahedron = |triangle: &[u32; 3]| {
            let [a, b, c] = triangle.map(|vertex| self.vertices[vertex as usize].as_dvec3());
            a.dot(b.cross(c)) / 6.0
        };
        self.triangles.iter().map(tetrahedron).sum()
    }
}
