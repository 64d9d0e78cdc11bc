//! Converts the materials of OBJ and PLY to glTF's metallic-roughness model.

use std::collections::BTreeMap;

use glam::{Vec3, Vec4Swizzles as _};
use serde_json::{Value, json};
use sn17_glb::Document;

use super::maps::{Map, Maps};
use crate::mesh::details::Surface;
use crate::mesh::material::Alpha;
use crate::mesh::triangles::Mesh;
use crate::srgb::to_linear;

#[derive(Default)]
pub(super) struct Materials {
    /// By the index of the mesh's material.
    written: BTreeMap<usize, Written>,
    maps: Maps,
}

#[derive(Clone, Copy)]
pub(super) struct Written {
    /// In the document.
    pub(super) index: usize,
    pub(super) has_maps: bool,
}

impl Materials {
    /// Adds a material of the mesh to the document, unless it is there already.
    pub(super) fn add(
        &mut self,
        index: usize,
        mesh: &mut Mesh<'_>,
        document: &mut Document<'_>,
    ) -> anyhow::Result<Written> {
        if let Some(written) = self.written.get(&index) {
            return Ok(*written);
        }
        let given = mesh.materials[index];
        let surface = mesh.details.surfaces.get(&index).cloned().unwrap_or_default();
        let mut add_optional = |map: Option<Map>| self.maps.add_optional(map?, mesh, document);
        let normal_map = surface.normal_map.clone().map(Map::Normal);
        let mut textures = Textures {
            base_colour: add_optional(
                surface.opacity_map.clone().map(|opacity| Map::WithOpacity { colour: given.image, opacity }),
            ),
            emission: add_optional(surface.emission_map.clone().map(Map::Emission)),
            metallic_roughness: add_optional(Map::metallic_roughness(&surface)),
            normal: None,
        };
        if mesh.details.is_for_source_mesh {
            textures.normal = normal_map.and_then(|map| self.maps.add_optional(map, mesh, document));
        }
        let is_blended = given.alpha != Alpha::Opaque || textures.base_colour.is_some();
        if let (None, Some(image)) = (textures.base_colour, given.image) {
            textures.base_colour = Some(self.maps.add(Map::BaseColour(image), mesh, document)?);
        }

        let mut material = material_json(&surface, &textures);
        let [red, green, blue] = linear(given.factor.xyz());
        material["pbrMetallicRoughness"]["baseColorFactor"] = json!([red, green, blue, unit(given.factor.w)]);
        if is_blended {
            material["alphaMode"] = "BLEND".into();
        }
        let written = Written { index: document.push("materials", material), has_maps: textures.any() };
        self.written.insert(index, written);
        Ok(written)
    }
}

/// Indices of the document's textures.
struct Textures {
    base_colour: Option<usize>,
    emission: Option<usize>,
    metallic_roughness: Option<usize>,
    normal: Option<usize>,
}

impl Textures {
    fn any(&self) -> bool {
        self.base_colour.or(self.emission).or(self.metallic_roughness).or(self.normal).is_some()
    }
}

/// Everything except the base colour's factor and the alpha mode.
fn material_json(surface: &Surface, textures: &Textures) -> Value {
    let mut pbr = json!({
        "metallicFactor": unit(surface.metallic),
        "roughnessFactor": unit(surface.roughness.unwrap_or(1.0)),
    });
    if let Some(index) = textures.base_colour {
        pbr["baseColorTexture"] = json!({ "index": index });
    }
    if let Some(index) = textures.metallic_roughness {
        pbr["metallicRoughnessTexture"] = json!({ "index": index });
        // In MTL a map replaces its number, and in glTF the two are multiplied.
        for (factor, map) in
            [("metallicFactor", &surface.metallic_map), ("roughnessFactor", &surface.roughness_map)]
        {
            if map.is_some() {
                pbr[factor] = 1.into();
            }
        }
    }

    // OBJ and PLY do not define which side of a face is visible.
    let mut material = json!({ "pbrMetallicRoughness": pbr, "doubleSided": true });
    if !surface.name.is_empty() {
        material["name"] = surface.name.as_str().into();
    }
    if let Some(index) = textures.normal {
        material["normalTexture"] = json!({ "index": index, "scale": surface.normal_scale.unwrap_or(1.0) });
    }
    let has_emission_colour = surface.emission != Vec3::ZERO;
    if let Some(index) = textures.emission {
        material["emissiveTexture"] = json!({ "index": index });
        material["emissiveFactor"] =
            json!(linear(if has_emission_colour { surface.emission } else { Vec3::ONE }));
    } else if has_emission_colour && surface.emission_map.is_none() {
        material["emissiveFactor"] = json!(linear(surface.emission));
    }
    material
}

fn linear(srgb: Vec3) -> [f32; 3] {
    srgb.to_array().map(|channel| unit(to_linear(channel)))
}

/// Clamps a number to glTF's range. JSON has no NaN.
fn unit(value: f32) -> f32 {
    if value.is_nan() { 1.0 } else { value.clamp(0.0, 1.0) }
}
