//! The material libraries of an OBJ.

use std::collections::BTreeMap;

use glam::{Affine2, Vec2, Vec3};

use super::statements;
use crate::mesh::details::Surface;
use crate::mesh::material::{Alpha, Material};
use crate::mesh::triangles::Mesh;

/// What exporters write after `usemtl` for faces without a material.
const NO_MATERIAL: [&str; 3] = ["(null)", "none", "default"];

#[derive(Default)]
pub(super) struct Library {
    definitions: Vec<Definition>,
    /// Their places by name, and by [`loosely`] written name. Of equal names the last counts.
    exact: BTreeMap<String, usize>,
    loose: BTreeMap<String, usize>,
    /// The user has been told of a file that is missing, and need not hear of each material in it.
    is_incomplete: bool,
}

/// A material of the mesh, and how it moves texture coordinates.
#[derive(Clone, Copy)]
pub(super) struct Added {
    pub(super) index: usize,
    pub(super) uv_transform: Affine2,
}

#[derive(Default)]
struct Definition {
    colour: Option<Vec3>,
    opacity: Option<f32>,
    colour_map: Option<Map>,
    opacity_map: Option<Map>,
    surface: Surface,
}

struct Map {
    file: String,
    uv_transform: Affine2,
    bump_multiplier: Option<f32>,
}

impl Added {
    pub(super) const NONE: Self = Self { index: 0, uv_transform: Affine2::IDENTITY };
}

impl Library {
    pub(super) fn read(files: &[&str], mesh: &mut Mesh<'_>) -> anyhow::Result<Self> {
        let mut library = Self::default();
        for name in files {
            let Some(file) = mesh.read_optional(name)? else {
                library.is_incomplete = true;
                continue;
            };
            let text = sn17_wire::text::decode(&file).unwrap_or_else(|_| String::from_utf8_lossy(&file));
            for (keyword, rest) in statements(text.trim_start_matches('\u{feff}')) {
                library.note(&keyword.to_lowercase(), rest);
            }
        }
        Ok(library)
    }

    fn note(&mut self, keyword: &str, rest: &str) {
        if keyword == "newmtl" {
            self.exact.insert(rest.to_owned(), self.definitions.len());
            self.loose.insert(loosely(rest), self.definitions.len());
            let surface = Surface { name: rest.to_owned(), ..Surface::default() };
            self.definitions.push(Definition { surface, ..Definition::default() });
        }
        let Some(definition) = self.definitions.last_mut() else { return };
        let numbers: Vec<f32> = rest.split_whitespace().map_while(number).take(3).collect();
        match (keyword, &numbers[..]) {
            ("kd", &[red, green, blue]) => definition.colour = Some(Vec3::new(red, green, blue)),
            ("kd", &[grey, ..]) => definition.colour = Some(Vec3::splat(grey)),
            ("d", &[opacity, ..]) => definition.opacity = Some(opacity),
            ("map_kd", _) => definition.colour_map = Some(Map::parse(rest)),
            ("map_d", _) => definition.opacity_map = Some(Map::parse(rest)),
            _ => note_surface(&mut definition.surface, keyword, &numbers, rest),
        }
    }

    /// Adds the material that a `usemtl` names, with its texture. None if no library has it.
    pub(super) fn add(&self, name: &str, mesh: &mut Mesh<'_>) -> anyhow::Result<Option<Added>> {
        let Some(definition) = self.find(name) else { return Ok(None) };
        let map = definition.colour_map.as_ref();
        let image = map.map(|map| mesh.optional_image(&map.file)).transpose()?.flatten();
        // Beside a texture, exporters write a grey or black that they do not mean.
        let colour = definition.colour.filter(|_| image.is_none()).unwrap_or(Vec3::ONE);
        // Some write 0 for opaque.
        let opacity = definition.opacity.filter(|opacity| *opacity > 0.0).unwrap_or(1.0);
        let opacity_file = definition.opacity_map.as_ref().map(|map| &map.file);
        let texture_has_alpha = image.is_some() && opacity_file == map.map(|map| &map.file);
        let alpha = if opacity < 1.0 || texture_has_alpha { Alpha::Blend } else { Alpha::Opaque };

        let index = mesh.materials.len();
        let opacity_map = opacity_file.filter(|file| Some(*file) != map.map(|map| &map.file)).cloned();
        mesh.details.surfaces.insert(index, Surface { opacity_map, ..definition.surface.clone() });
        mesh.materials.push(Material { factor: colour.extend(opacity), image, alpha, ..Material::WHITE });
        Ok(Some(Added { index, uv_transform: map.map_or(Affine2::IDENTITY, |map| map.uv_transform) }))
    }

    /// Whether the user should hear that no library has this material.
    pub(super) fn is_missed(&self, name: &str) -> bool {
        !self.is_incomplete && !NO_MATERIAL.iter().any(|none| name.eq_ignore_ascii_case(none))
    }

    fn find(&self, name: &str) -> Option<&Definition> {
        let place = self.exact.get(name).or_else(|| self.loose.get(&loosely(name)))?;
        self.definitions.get(*place)
    }
}

fn note_surface(surface: &mut Surface, keyword: &str, numbers: &[f32], rest: &str) {
    match (keyword, numbers) {
        ("ke", &[red, green, blue]) => surface.emission = Vec3::new(red, green, blue).max(Vec3::ZERO),
        ("pm", &[metallic, ..]) => surface.metallic = metallic,
        ("pr", &[roughness, ..]) => surface.roughness = Some(roughness),
        // The specular exponent ranges from 0 to 1000. `Pr` takes precedence.
        ("ns", &[exponent, ..]) => {
            surface.roughness = surface.roughness.or(Some(1.0 - (exponent / 1000.0).sqrt()));
        }
        ("map_ke", _) => surface.emission_map = Some(Map::parse(rest).file),
        ("map_pm", _) => surface.metallic_map = Some(Map::parse(rest).file),
        ("map_pr", _) => surface.roughness_map = Some(Map::parse(rest).file),
        ("bump" | "map_bump", _) if surface.normal_map.is_some() => {}
        ("norm" | "map_kn" | "bump" | "map_bump", _) => {
            let map = Map::parse(rest);
            surface.normal_scale = map.bump_multiplier.filter(|scale| scale.is_finite());
            surface.normal_map = Some(map.file);
        }
        _ => {}
    }
}

impl Map {
    /// Reads `-s 4 4 1 -clamp on my wood.png`.
    fn parse(mut text: &str) -> Self {
        let mut scale = Vec::new();
        let mut offset = Vec::new();
        let mut bump_multiplier = None;
        let mut option = "";
        while let Some((word, rest)) = text.split_once([' ', '\t']) {
            match (number(word), option) {
                (None, _) if word.starts_with('-') => option = word,
                (_, "") => break,
                (Some(value), "-s") => scale.push(value),
                (Some(value), "-o") => offset.push(value),
                (Some(value), "-bm") => bump_multiplier = Some(value),
                (None, "-imfchan") if word.len() == 1 => {}
                (None, _) if !["on", "off"].contains(&word) => break,
                _ => {}
            }
            text = rest.trim_start();
        }
        let pair =
            |given: &[f32], usual| Vec2::from([0, 1].map(|at| given.get(at).copied().unwrap_or(usual)));
        let uv_transform = Affine2::from_scale_angle_translation(pair(&scale, 1.0), 0.0, pair(&offset, 0.0));
        Self { file: text.to_owned(), uv_transform, bump_multiplier }
    }
}

/// Exporters in many languages write a decimal comma.
fn number(word: &str) -> Option<f32> {
    word.trim_end_matches(',').replace(',', ".").parse().ok()
}

/// A name in lower case, without its comment. A `#` before a digit belongs to the name: 3ds Max numbers its materials so.
fn loosely(name: &str) -> String {
    let is_comment = |after: &str| !after.starts_with(|letter: char| letter.is_ascii_digit());
    let before_comment = name.split_once('#').filter(|(_, after)| is_comment(after));
    before_comment.map_or(name, |(before, _)| before.trim_end()).to_lowercase()
}
