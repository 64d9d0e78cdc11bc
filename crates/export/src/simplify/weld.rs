//! Merges the identical vertices of each primitive. Some exporters write three vertices for every triangle.

use std::collections::{BTreeMap, HashMap};
use std::hash::{Hash, Hasher};

use glam::DMat4;
use serde_json::Value;
use sn17_glb::{Accessor, Document, items};

use crate::geometry::{Primitive, primitives};
use crate::scene::{Instance, Scene};

/// These limits keep simplification within about 1.2 GB of memory.
const TRIANGLES_MAX: usize = 5_000_000;
const VERTICES_MAX: usize = 3_000_000;
/// The number of vertices times the number of attributes and morph targets. This bounds what sparse accessors expand to.
const VALUES_MAX: usize = 40_000_000;

pub(super) struct Welded<'a> {
    pub(super) primitive: Primitive<'a>,
    pub(super) mesh: usize,
    /// Places the primitive at the size at which its errors are measured.
    pub(super) matrix: DMat4,
    /// How often the scene shows the primitive.
    pub(super) copies: usize,
    /// Indices into the primitive's attributes.
    pub(super) vertices: Vec<u32>,
    /// Indices into `vertices`.
    pub(super) triangles: Vec<[u32; 3]>,
}

/// Compares all attributes and morph targets of a vertex.
struct Vertex<'a> {
    streams: &'a [Accessor<'a>],
    index: usize,
}

/// Each primitive of the scene once. Returns `None` if the primitives exceed the limits.
pub(super) fn welded_primitives<'a>(
    document: &'a Document<'a>,
    scene: &Scene,
) -> anyhow::Result<Option<Vec<Welded<'a>>>> {
    let mut meshes: BTreeMap<usize, Vec<&Instance>> = BTreeMap::new();
    for instance in &scene.instances {
        meshes.entry(instance.mesh).or_default().push(instance);
    }
    let mut all = Vec::new();
    let mut triangle_count = 0;
    let mut vertex_count = 0;
    let mut value_count = 0;
    for (mesh, instances) in meshes {
        let matrix = largest_matrix(&instances);
        for primitive in primitives(document, mesh)? {
            triangle_count += primitive.triangle_count();
            value_count += primitive.vertex_count * stream_indices(primitive.json).len();
            if triangle_count > TRIANGLES_MAX || value_count > VALUES_MAX {
                return Ok(None);
            }
            let mut welded = Welded {
                primitive,
                mesh,
                matrix,
                copies: instances.len(),
                vertices: Vec::new(),
                triangles: Vec::new(),
            };
            if !welded.merge_vertices(VERTICES_MAX - vertex_count)? {
                return Ok(None);
            }
            vertex_count += welded.vertices.len();
            all.push(welded);
        }
    }
    Ok(Some(all))
}

/// Errors show most on the largest instance. A part that an animation scales up from zero is measured unscaled.
fn largest_matrix(instances: &[&Instance]) -> DMat4 {
    let visible = instances.iter().filter(|instance| instance.magnification().is_normal());
    let largest = visible.max_by(|one, other| one.magnification().total_cmp(&other.magnification()));
    largest.map_or(DMat4::IDENTITY, |instance| instance.matrix)
}

impl Welded<'_> {
    /// Returns false if the primitive has more than `vertices_max` distinct vertices.
    fn merge_vertices(&mut self, vertices_max: usize) -> anyhow::Result<bool> {
        let primitive = self.primitive;
        let streams = stream_indices(primitive.json).into_iter().map(|index| primitive.per_vertex(index));
        let streams = streams.collect::<anyhow::Result<Vec<_>>>()?;
        self.triangles = primitive.triangles()?;
        // meshoptimizer's own welding hashes only positions, and takes quadratic time if many vertices share a position.
        let mut known = HashMap::new();
        let mut new_indices = vec![u32::MAX; primitive.vertex_count];
        for corner in self.triangles.as_flattened_mut() {
            let index = *corner as usize;
            if new_indices[index] == u32::MAX {
                new_indices[index] = *known.entry(Vertex { streams: &streams, index }).or_insert_with(|| {
                    self.vertices.push(*corner);
                    self.vertices.len() as u32 - 1
                });
            }
            if self.vertices.len() > vertices_max {
                return Ok(false);
            }
            *corner = new_indices[index];
        }
        Ok(true)
    }
}

impl Vertex<'_> {
    fn elements(&self) -> impl Iterator<Item = &[u8]> {
        self.streams.iter().map(|stream| stream.element(self.index))
    }
}

impl PartialEq for Vertex<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.elements().eq(other.elements())
    }
}

impl Eq for Vertex<'_> {}

impl Hash for Vertex<'_> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.elements().for_each(|element| state.write(element));
    }
}

/// The accessors of a primitive's attributes and morph targets.
fn stream_indices(primitive: &Value) -> Vec<&Value> {
    let sets = [&primitive["attributes"]].into_iter().chain(items(&primitive["targets"]));
    sets.filter_map(Value::as_object).flat_map(serde_json::Map::values).collect()
}
