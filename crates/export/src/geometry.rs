//! Reads the triangles and vertex attributes of a glTF primitive.

use anyhow::{Context as _, ensure};
use serde_json::Value;
use sn17_glb::{Accessor, Document, Layout, index_of};

/// Bounds the memory for one attribute, which a sparse accessor can declare in a few bytes.
const VERTICES_MAX: usize = 16_000_000;
const USUAL_VALENCE_MAX: u32 = 32;
/// Enough for a dozen fans of 2,000 triangles each.
const SQUARED_VALENCES_MAX: u64 = 50_000_000;
const TRIANGLES: u64 = 4;
const TRIANGLE_STRIP: u64 = 5;
const TRIANGLE_FAN: u64 = 6;

/// A primitive that consists of triangles.
#[derive(Clone, Copy)]
pub(crate) struct Primitive<'a> {
    document: &'a Document<'a>,
    pub(crate) json: &'a Value,
    /// The primitive's position in its mesh.
    pub(crate) number: usize,
    pub(crate) vertex_count: usize,
    corner_count: usize,
    mode: u64,
}

/// The primitives of a mesh that have at least one triangle. Points and lines are left out.
pub(crate) fn primitives<'a>(document: &'a Document<'a>, mesh: usize) -> anyhow::Result<Vec<Primitive<'a>>> {
    let mut all = Vec::new();
    let listed = sn17_glb::items(&document.item("meshes", &mesh.into())?["primitives"]);
    for (number, json) in listed.iter().enumerate() {
        let mode = json["mode"].as_u64().unwrap_or(TRIANGLES);
        let positions = &json["attributes"]["POSITION"];
        if positions.is_null() || !matches!(mode, TRIANGLES | TRIANGLE_STRIP | TRIANGLE_FAN) {
            continue;
        }
        let vertex_count = declared_count(document, positions)?;
        ensure!(vertex_count <= VERTICES_MAX, "one of its primitives has over {VERTICES_MAX} vertices");
        let indices = &json["indices"];
        let corner_count = if indices.is_null() { vertex_count } else { declared_count(document, indices)? };
        if corner_count >= 3 {
            all.push(Primitive { document, json, number, vertex_count, corner_count, mode });
        }
    }
    Ok(all)
}

/// Opening a sparse accessor takes time in proportion to its count, so callers check the count first.
pub(crate) fn declared_count(document: &Document<'_>, accessor: &Value) -> anyhow::Result<usize> {
    let count = index_of(&document.item("accessors", accessor)?["count"]);
    count.context("one of its accessors has no count; export it again")
}

impl<'a> Primitive<'a> {
    /// Reads no data, so callers can check their limits first.
    pub(crate) const fn triangle_count(self) -> usize {
        if self.mode == TRIANGLES { self.corner_count / 3 } else { self.corner_count - 2 }
    }

    /// Every index is below `vertex_count`.
    pub(crate) fn triangles(self) -> anyhow::Result<Vec<[u32; 3]>> {
        let indices = &self.json["indices"];
        let corners = if indices.is_null() {
            (0..self.vertex_count as u32).collect()
        } else {
            self.document.accessor(indices)?.indices()?
        };
        ensure!(
            corners.iter().all(|corner| (*corner as usize) < self.vertex_count),
            "one of its triangles refers to a vertex that does not exist; export it again"
        );
        let triangle = |first: usize| match self.mode {
            TRIANGLE_FAN => [corners[0], corners[first + 1], corners[first + 2]],
            TRIANGLE_STRIP if first % 2 == 1 => [corners[first], corners[first + 2], corners[first + 1]],
            TRIANGLE_STRIP => [corners[first], corners[first + 1], corners[first + 2]],
            _ => [corners[3 * first], corners[3 * first + 1], corners[3 * first + 2]],
        };
        Ok((0..self.triangle_count()).map(triangle).collect())
    }

    pub(crate) fn positions(self) -> anyhow::Result<Accessor<'a>> {
        self.per_vertex(&self.json["attributes"]["POSITION"])
    }

    pub(crate) fn attribute(self, name: &str) -> anyhow::Result<Option<Accessor<'a>>> {
        let index = &self.json["attributes"][name];
        (!index.is_null()).then(|| self.per_vertex(index)).transpose()
    }

    /// Opens an accessor that must have an element for each vertex.
    pub(crate) fn per_vertex(self, index: &Value) -> anyhow::Result<Accessor<'a>> {
        ensure!(
            declared_count(self.document, index)? == self.vertex_count,
            "one of its attributes does not have a value for each vertex; export it again"
        );
        let layout = Layout::of(self.document.item("accessors", index)?)?;
        ensure!(layout.components <= 4, "one of its vertex attributes is a matrix; export it again");
        self.document.accessor(index)
    }

    /// `Null` for glTF's default material.
    pub(crate) fn material(self) -> &'a Value {
        &self.json["material"]
    }
}

/// Whether too many triangles meet at single points. Both simplifiers take time in proportion to the square of that number.
/// `points` has a number below `point_count` for each corner of each triangle.
pub(crate) fn is_too_tangled(points: impl Iterator<Item = u32>, point_count: usize) -> bool {
    let mut valences = vec![0_u32; point_count];
    points.for_each(|point| valences[point as usize] += 1);
    let excess = valences.into_iter().filter(|valence| *valence > USUAL_VALENCE_MAX);
    excess.map(|valence| u64::from(valence).pow(2)).sum::<u64>() > SQUARED_VALENCES_MAX
}
