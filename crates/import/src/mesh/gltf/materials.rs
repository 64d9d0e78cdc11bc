//! Adds the materials and textures that a glTF scene uses to a mesh, each once.

use std::collections::BTreeMap;

use anyhow::Context as _;
use glam::{Affine2, Vec3};
use gltf::material::AlphaMode;
use gltf::texture::{Info, WrappingMode};
use gltf::{Document, Texture};
use sn17_glb::Reader;

use super::data::read_uri;
use crate::mesh::material::{Alpha, EmissiveMap, Material, UNREAD_EMISSIVE_MAP, UNREAD_METAL_MAP, to_srgb};
use crate::mesh::texture::{Image, Wrap};
use crate::mesh::triangles::Mesh;

/// `metallicFactor` and `roughnessFactor` are 1 by default, and generators leave them at or near that for fur and wood too.
/// So without a map, only a material that somebody has made this smooth counts as metal.
const METAL_ROUGHNESS_MAX: f32 = 0.7;
/// Keeps sums of emitted light finite. A splat's colour is saturated long before.
const EMISSION_MAX: f32 = 1e4;

pub(super) struct Materials<'a> {
    document: &'a Document,
    buffers: &'a Reader<'a>,
    /// All by their index in the document.
    added: BTreeMap<Option<usize>, Added>,
    images: BTreeMap<usize, usize>,
    /// `None` for one that cannot be read.
    metal_maps: BTreeMap<usize, Option<usize>>,
    emissive_maps: BTreeMap<usize, Option<usize>>,
}

/// A material of the mesh, and the texture coordinates that it takes.
#[derive(Clone, Copy)]
pub(super) struct Added {
    pub(super) index: usize,
    pub(super) uv_set: u32,
    pub(super) uv_transform: Affine2,
}

impl<'a> Materials<'a> {
    pub(super) const fn new(document: &'a Document, buffers: &'a Reader<'a>) -> Self {
        Self {
            document,
            buffers,
            added: BTreeMap::new(),
            images: BTreeMap::new(),
            metal_maps: BTreeMap::new(),
            emissive_maps: BTreeMap::new(),
        }
    }

    pub(super) fn get(&mut self, given: &gltf::Material<'_>, mesh: &mut Mesh<'_>) -> anyhow::Result<Added> {
        if let Some(added) = self.added.get(&given.index()) {
            return Ok(*added);
        }
        let (factor, texture) = base_colour(given);
        let alpha = match given.alpha_mode() {
            AlphaMode::Opaque => Alpha::Opaque,
            AlphaMode::Mask => Alpha::Mask { cutoff: given.alpha_cutoff().unwrap_or(0.5) },
            AlphaMode::Blend => Alpha::Blend,
        };
        let mut material = Material { factor: to_srgb(factor).into(), alpha, ..Material::WHITE };
        let mut added = Added { index: mesh.materials.len(), uv_set: 0, uv_transform: Affine2::IDENTITY };
        if let Some(info) = texture {
            material.image = Some(self.image(&info.texture(), mesh)?);
            use_coordinates_of(&info, &mut added, &mut material);
        }
        self.add_metal(given, added.uv_set, &mut material, mesh);
        self.add_emission(given, &mut added, &mut material, mesh);
        mesh.materials.push(material);
        self.added.insert(given.index(), added);
        Ok(added)
    }

    fn add_metal(
        &mut self,
        given: &gltf::Material<'_>,
        uv_set: u32,
        material: &mut Material,
        mesh: &mut Mesh<'_>,
    ) {
        let metallic = given.pbr_metallic_roughness();
        let factor = metallic.metallic_factor().clamp(0.0, 1.0);
        let is_unlit = given.extension_value("KHR_materials_unlit").is_some();
        if factor <= 0.0 || is_unlit || given.pbr_specular_glossiness().is_some() {
            return;
        }
        let Some(info) = metallic.metallic_roughness_texture() else {
            if metallic.roughness_factor() <= METAL_ROUGHNESS_MAX {
                material.metallic_factor = factor;
            }
            return;
        };
        // A vertex keeps only the base colour's texture coordinates.
        if info.tex_coord() == uv_set {
            material.metal_map = self.metal_map(&info.texture(), mesh);
        }
        if material.metal_map.is_some() {
            material.metallic_factor = factor;
        } else {
            mesh.note_once(UNREAD_METAL_MAP);
        }
    }

    fn add_emission(
        &mut self,
        given: &gltf::Material<'_>,
        added: &mut Added,
        material: &mut Material,
        mesh: &mut Mesh<'_>,
    ) {
        let factor = emissive_factor(given);
        let Some(info) = given.emissive_texture().filter(|_| factor != Vec3::ZERO) else {
            material.emissive_factor = factor;
            return;
        };
        if material.image.is_none() && material.metal_map.is_none() {
            use_coordinates_of(&info, added, material);
        }
        if uv_set_of(&info) == added.uv_set {
            material.emissive_map = self.emissive_map(&info.texture(), material.image, mesh);
        }
        if material.emissive_map.is_some() {
            material.emissive_factor = factor;
        } else {
            mesh.note_once(UNREAD_EMISSIVE_MAP);
        }
    }

    fn emissive_map(
        &mut self,
        texture: &Texture<'_>,
        base_image: Option<usize>,
        mesh: &mut Mesh<'_>,
    ) -> Option<EmissiveMap> {
        let index = self.source_of(texture);
        if base_image.is_some() && self.images.get(&index) == base_image.as_ref() {
            return Some(EmissiveMap::BaseColour);
        }
        if let Some(added) = self.emissive_maps.get(&index) {
            return added.map(EmissiveMap::Own);
        }
        let file = self.file_of(texture, mesh);
        let added =
            file.and_then(|file| Image::add(&mut mesh.emissive_maps, &format!("images[{index}]"), file)).ok();
        self.emissive_maps.insert(index, added);
        added.map(EmissiveMap::Own)
    }

    fn metal_map(&mut self, texture: &Texture<'_>, mesh: &mut Mesh<'_>) -> Option<usize> {
        let index = self.source_of(texture);
        if let Some(added) = self.metal_maps.get(&index) {
            return *added;
        }
        let file = self.file_of(texture, mesh);
        let added =
            file.and_then(|file| Image::add(&mut mesh.metal_maps, &format!("images[{index}]"), file)).ok();
        self.metal_maps.insert(index, added);
        added
    }

    fn image(&mut self, texture: &Texture<'_>, mesh: &mut Mesh<'_>) -> anyhow::Result<usize> {
        let index = self.source_of(texture);
        if let Some(added) = self.images.get(&index) {
            return Ok(*added);
        }
        let file = self.file_of(texture, mesh)?;
        let added = Image::add(&mut mesh.images, &format!("images[{index}]"), file)?;
        self.images.insert(index, added);
        Ok(added)
    }

    /// The index of a texture's image in the document.
    fn source_of(&self, texture: &Texture<'_>) -> usize {
        let webp = texture
            .extension_value("EXT_texture_webp")
            .and_then(|webp| webp["source"].as_u64()?.try_into().ok());
        webp.unwrap_or_else(|| self.document.as_json().textures[texture.index()].source.value())
    }

    fn file_of(&self, texture: &Texture<'_>, mesh: &mut Mesh<'_>) -> anyhow::Result<Vec<u8>> {
        let missing =
            || format!("its texture {} has no PNG, JPEG or WebP: export it with one", texture.index());
        let image = self.document.as_json().images.get(self.source_of(texture)).with_context(missing)?;
        match image.buffer_view.and_then(|view| self.document.views().nth(view.value())) {
            Some(view) => {
                mesh.count_bytes(view.length())?;
                Ok(self.buffers.view(view.index())?.to_vec())
            }
            None => read_uri(image.uri.as_ref().with_context(missing)?, mesh),
        }
    }
}

/// A vertex keeps only one pair of texture coordinates, so one texture decides them for all maps of a material.
fn use_coordinates_of(info: &Info<'_>, added: &mut Added, material: &mut Material) {
    let sampler = info.texture().sampler();
    material.wrap = [sampler.wrap_s(), sampler.wrap_t()].map(|mode| match mode {
        WrappingMode::Repeat => Wrap::Repeat,
        WrappingMode::MirroredRepeat => Wrap::Mirror,
        WrappingMode::ClampToEdge => Wrap::Clamp,
    });
    added.uv_set = uv_set_of(info);
    if let Some(transform) = info.texture_transform() {
        added.uv_transform = Affine2::from_scale_angle_translation(
            transform.scale().into(),
            -transform.rotation(),
            transform.offset().into(),
        );
    }
}

fn uv_set_of(info: &Info<'_>) -> u32 {
    info.texture_transform().and_then(|transform| transform.tex_coord()).unwrap_or_else(|| info.tex_coord())
}

/// The linear factor and the texture that give a material its colour.
fn base_colour<'a>(material: &gltf::Material<'a>) -> ([f32; 4], Option<Info<'a>>) {
    let (factor, texture) = diffuse_colour(material);
    if emits_its_colour(material) {
        return (
            Vec3::from(material.emissive_factor()).extend(factor[3]).into(),
            material.emissive_texture(),
        );
    }
    (factor, texture)
}

fn diffuse_colour<'a>(material: &gltf::Material<'a>) -> ([f32; 4], Option<Info<'a>>) {
    let metallic = material.pbr_metallic_roughness();
    match material.pbr_specular_glossiness() {
        Some(glossy) => (glossy.diffuse_factor(), glossy.diffuse_texture()),
        None => (metallic.base_color_factor(), metallic.base_color_texture()),
    }
}

/// Scans and baked models are often black, and emit their colours.
fn emits_its_colour(material: &gltf::Material<'_>) -> bool {
    Vec3::from_slice(&diffuse_colour(material).0) == Vec3::ZERO
        && Vec3::from(material.emissive_factor()) != Vec3::ZERO
}

/// The linear light that a material emits in addition to its [`base_colour`].
#[expect(clippy::cast_possible_truncation, reason = "the strength is clamped")]
fn emissive_factor(material: &gltf::Material<'_>) -> Vec3 {
    if material.extension_value("KHR_materials_unlit").is_some() {
        return Vec3::ZERO;
    }
    let extension = material.extension_value("KHR_materials_emissive_strength");
    let strength = extension.and_then(|extension| extension["emissiveStrength"].as_f64()).unwrap_or(1.0);
    let remaining = if emits_its_colour(material) { strength - 1.0 } else { strength };
    let factor = Vec3::from(material.emissive_factor()).clamp(Vec3::ZERO, Vec3::ONE);
    factor * (remaining as f32).clamp(0.0, EMISSION_MAX)
}
