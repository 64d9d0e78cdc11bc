//! Writes a mesh from an OBJ or PLY file as a GLB, with its scale and origin.

mod maps;
mod materials;

use std::collections::BTreeMap;

use anyhow::ensure;
use glam::{Mat3, Vec2, Vec3};
use rustc_hash::FxHashMap;
use serde_json::{Value, json};
use sn17_glb::{ComponentType, Document, Layout};

use super::triangles::{Mesh, NO_FACES, Triangle};
use crate::srgb::to_linear;
use materials::Materials;

/// Keeps the JSON within the limit of a source mesh. Beyond this, the parts are joined.
const PRIMITIVES_MAX: usize = 4096;
/// Eight bits are too few for dark colours in linear light.
const COLOUR_LAYOUT: Layout = Layout { component_type: ComponentType::U16, components: 4, normalized: true };

/// Triangle indices by part and material.
type Groups = BTreeMap<u32, BTreeMap<usize, Vec<u32>>>;

/// The vertices of one primitive, without duplicates.
#[derive(Default)]
struct Primitive {
    positions: Vec<[f32; 3]>,
    normals: Vec<[f32; 3]>,
    uvs: Vec<[f32; 2]>,
    /// In sRGB.
    colours: Vec<[f32; 3]>,
    indices: Vec<u32>,
}

pub(super) fn to_glb(mesh: &mut Mesh<'_>, upright: Mat3) -> anyhow::Result<Vec<u8>> {
    ensure!(!mesh.triangles.is_empty(), NO_FACES);
    let mut groups = groups_of(mesh);
    if groups.values().map(BTreeMap::len).sum::<usize>() > PRIMITIVES_MAX && groups.len() > 1 {
        mesh.notes.push(format!("it has more than {PRIMITIVES_MAX} parts, so they are joined"));
        mesh.details.parts.clear();
        mesh.details.part_names.clear();
        groups = groups_of(mesh);
    }
    ensure!(
        !groups.is_empty(),
        "each of its triangles has a coordinate that is NaN or infinite: generate it again"
    );
    ensure!(
        groups.values().all(|materials| materials.len() <= PRIMITIVES_MAX),
        "it has more than {PRIMITIVES_MAX} materials: bake them into one"
    );

    let mut document = Document::default();
    let mut materials = Materials::default();
    let mut nodes = Vec::new();
    let origin = upright.as_dmat3() * mesh.origin();
    for (part, by_material) in groups {
        let mut primitives = Vec::new();
        for (material, triangles) in by_material {
            let written = materials.add(material, mesh, &mut document)?;
            let primitive = Primitive::of(mesh, &triangles, upright)?;
            let mut primitive = primitive.add_to(&mut document, written.has_maps);
            primitive["material"] = written.index.into();
            primitives.push(primitive);
        }
        let mut shape = json!({ "primitives": primitives });
        let mut node = json!({});
        if let Some(name) = mesh.details.part_names.get(part as usize).filter(|name| !name.is_empty()) {
            shape["name"] = name.as_str().into();
            node["name"] = name.as_str().into();
        }
        if mesh.is_moved() {
            node["translation"] = json!(origin.to_array());
        }
        node["mesh"] = document.push("meshes", shape).into();
        nodes.push(document.push("nodes", node));
    }
    document.json["scene"] = document.push("scenes", json!({ "nodes": nodes })).into();
    document.to_glb()
}

/// Leaves out the triangles with a coordinate that glTF forbids.
fn groups_of(mesh: &Mesh<'_>) -> Groups {
    let mut groups = Groups::new();
    for (index, triangle) in (0_u32..).zip(&mesh.triangles) {
        if mesh.positions(triangle).iter().all(|position| position.is_finite()) {
            let part = mesh.details.parts.get(index as usize).copied().unwrap_or(0);
            groups.entry(part).or_default().entry(triangle.material as usize).or_default().push(index);
        }
    }
    groups
}

impl Primitive {
    fn of(mesh: &Mesh<'_>, triangles: &[u32], upright: Mat3) -> anyhow::Result<Self> {
        let mut primitive = Self::default();
        let mut known = FxHashMap::default();
        for triangle in triangles.iter().map(|index| &mesh.triangles[*index as usize]) {
            for corner in triangle.corners {
                let vertex = &mesh.vertices[corner as usize];
                let position = (upright * vertex.position).to_array();
                let normal = normal_at(mesh, triangle, corner).map(|normal| (upright * normal).to_array());
                let uv = if vertex.uv.is_finite() { vertex.uv } else { Vec2::ZERO }.to_array();
                let colour = Vec3::from_slice(&vertex.colour).to_array();
                let key = (bits(position), normal.map(bits), bits(uv), bits(colour));
                let next = u32::try_from(primitive.positions.len())?;
                let index = *known.entry(key).or_insert(next);
                if index == next {
                    primitive.positions.push(position);
                    primitive.normals.extend(normal);
                    primitive.uvs.push(uv);
                    primitive.colours.push(colour);
                }
                primitive.indices.push(index);
            }
        }
        Ok(primitive)
    }

    /// Returns the primitive's JSON. Attributes that carry no information are left out.
    fn add_to(self, document: &mut Document<'_>, has_maps: bool) -> Value {
        let mut attributes = json!({ "POSITION": document.add_floats(&self.positions) });
        if !self.normals.is_empty() {
            attributes["NORMAL"] = document.add_floats(&self.normals).into();
        }
        if has_maps || self.uvs.as_flattened().iter().any(|coordinate| *coordinate != 0.0) {
            attributes["TEXCOORD_0"] = document.add_floats(&self.uvs).into();
        }
        if self.colours.as_flattened().iter().any(|channel| *channel < 1.0) {
            let channels = self.colours.iter().flat_map(|&[red, green, blue]| [red, green, blue, 1.0]);
            let bytes = channels.flat_map(|channel| linear_channel(channel).to_le_bytes()).collect();
            attributes["COLOR_0"] = document.add_attribute(COLOUR_LAYOUT, bytes).into();
        }
        json!({ "attributes": attributes, "indices": document.add_indices(&self.indices) })
    }
}

/// A unit normal, if the mesh has normals. The triangle's normal replaces one without a direction.
fn normal_at(mesh: &Mesh<'_>, triangle: &Triangle, corner: u32) -> Option<Vec3> {
    let given = mesh.details.normals.get(corner as usize)?;
    given.try_normalize().or_else(|| {
        let [a, b, c] = mesh.positions(triangle);
        Some((b - a).cross(c - a).normalize_or(Vec3::Y))
    })
}

fn bits<const N: usize>(values: [f32; N]) -> [u32; N] {
    values.map(f32::to_bits)
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn linear_channel(srgb: f32) -> u16 {
    (to_linear(srgb) * f32::from(u16::MAX)).round() as u16
}
