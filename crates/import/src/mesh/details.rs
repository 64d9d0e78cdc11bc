//! What an OBJ or PLY file contains beyond the needs of splats. Its source mesh keeps these details.

use std::collections::BTreeMap;

use glam::Vec3;

#[derive(Default)]
pub(super) struct Details {
    /// Whether readers collect parts and normals, which take memory and split vertices.
    pub(super) is_for_source_mesh: bool,
    /// Empty, or one for each vertex.
    pub(super) normals: Vec<Vec3>,
    /// Empty, or one for each triangle: an index into `part_names`.
    pub(super) parts: Vec<u32>,
    pub(super) part_names: Vec<String>,
    /// By the index of the mesh's material.
    pub(super) surfaces: BTreeMap<usize, Surface>,
}

/// The properties of an MTL material besides its base colour. Maps are file names.
#[derive(Clone, Default)]
pub(super) struct Surface {
    pub(super) name: String,
    /// In sRGB.
    pub(super) emission: Vec3,
    pub(super) metallic: f32,
    pub(super) roughness: Option<f32>,
    pub(super) normal_scale: Option<f32>,
    pub(super) emission_map: Option<String>,
    pub(super) metallic_map: Option<String>,
    pub(super) normal_map: Option<String>,
    /// Only if it is another file than the base colour map.
    pub(super) opacity_map: Option<String>,
    pub(super) roughness_map: Option<String>,
}

impl Details {
    pub(super) fn change_splats(&self) -> bool {
        self.surfaces.values().any(Surface::changes_splats)
    }
}

impl Surface {
    fn changes_splats(&self) -> bool {
        let has_map =
            self.emission_map.is_some() || self.metallic_map.is_some() || self.opacity_map.is_some();
        has_map || self.emission != Vec3::ZERO || self.metallic > 0.0
    }
}
