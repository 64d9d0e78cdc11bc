//! A scene as a flat list of posed parts, for the formats that have no node hierarchy or skins.

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use glam::{Vec2, Vec3};
use sn17_glb::{Document, index_of};
use sn17_teams::model::mesh_export::{MESH_INCOMPLETE, TextureFormat};
use sn17_wire::v1::Warning;

use crate::geometry::{Primitive, primitives};
use crate::material::{Map, Material, to_linear, to_srgb};
use crate::placement::Placement;
use crate::scene::{Instance, Scene};
use crate::textures::{Converter, unusable};

/// An OBJ of this size is about 400 MB of text.
pub(crate) const TRIANGLES_MAX: usize = 3_000_000;
const VERTICES_MAX: usize = 3_000_000;
/// Vertex colours need no more detail than this.
const SAMPLED_TEXTURE_PX: u32 = 2048;
/// How far a sample moves from a corner towards the middle of its triangle, away from the padding between UV islands.
const SAMPLE_INSET: f32 = 0.3;

pub(crate) struct Parts {
    pub(crate) parts: Vec<Part>,
    pub(crate) materials: Vec<Material>,
}

/// One instance of a primitive. Each attribute is empty, or has a value for every position.
#[derive(Default)]
pub(crate) struct Part {
    /// The name of the node or the mesh, which may be empty.
    pub(crate) name: String,
    /// Parts of one instance of a mesh share this number.
    pub(crate) instance: usize,
    pub(crate) material: usize,
    pub(crate) positions: Vec<Vec3>,
    pub(crate) normals: Vec<Vec3>,
    /// With glTF's convention: the origin is the top left corner of the image.
    pub(crate) uvs: Vec<Vec2>,
    /// Linear.
    pub(crate) colors: Vec<Vec3>,
    /// Counter-clockwise from the front.
    pub(crate) triangles: Vec<[u32; 3]>,
}

impl Parts {
    pub(crate) fn of(document: &Document<'_>, scene: &Scene, placement: Placement) -> anyhow::Result<Self> {
        ensure!(
            scene.triangle_count(document)? <= TRIANGLES_MAX,
            "it has over {TRIANGLES_MAX} triangles, which is the limit for this format; set a triangle budget, or use GLB"
        );
        let mut parts = Vec::new();
        let mut materials = Vec::new();
        let mut numbers = BTreeMap::new();
        let mut vertices_left = VERTICES_MAX;
        for (number, instance) in scene.instances.iter().enumerate() {
            for primitive in primitives(document, instance.mesh)? {
                let material = *numbers.entry(index_of(primitive.material())).or_insert_with(|| {
                    materials.push(Material::of(document, primitive.material()));
                    materials.len() - 1
                });
                let mut part =
                    Part { name: name_of(document, instance), instance: number, material, ..Part::default() };
                let source = Source { document, scene, instance, primitive };
                source.fill(&mut part, &materials[material], placement, &mut vertices_left)?;
                parts.extend(Some(part).filter(|part| !part.triangles.is_empty()));
            }
        }
        Ok(Self { parts, materials })
    }

    pub(crate) fn triangle_count(&self) -> usize {
        self.parts.iter().map(|part| part.triangles.len()).sum()
    }

    /// For each vertex of each part, the colour in sRGB. Adds a warning if an emission texture is left out.
    pub(crate) fn vertex_colors(
        &self,
        document: &Document<'_>,
        warnings: &mut Vec<Warning>,
    ) -> anyhow::Result<Vec<Vec<Vec3>>> {
        let base_texels = self.texels(document, color_map)?;
        // The base colours are still worth exporting if an emission texture is damaged.
        let emission_texels =
            self.texels(document, emission_map).unwrap_or_else(|_| vec![Vec::new(); self.parts.len()]);
        let mut lacks_emission = false;
        let mut all = Vec::new();
        for ((part, base), emitted) in self.parts.iter().zip(base_texels).zip(emission_texels) {
            let material = &self.materials[part.material];
            lacks_emission |=
                material.has_emission_texture && material.emission != Vec3::ZERO && emitted.is_empty();
            all.push(part.srgb_colors(material, &base, &emitted));
        }
        if lacks_emission {
            let message = "an emission texture is left out of the vertex colours; use GLB to keep it";
            warnings.push(Warning::new(MESH_INCOMPLETE, message));
        }
        Ok(all)
    }

    /// For each vertex of each part, the linear colour of a map. A part without that map has no values.
    fn texels(
        &self,
        document: &Document<'_>,
        map_of: fn(&Material) -> Option<Map>,
    ) -> anyhow::Result<Vec<Vec<Vec3>>> {
        // Parts are grouped by image, so that each image is decoded once and only one image is in memory.
        let mut groups: BTreeMap<usize, Vec<(usize, Map)>> = BTreeMap::new();
        for (number, part) in self.parts.iter().enumerate().filter(|(_, part)| !part.uvs.is_empty()) {
            if let Some(map) = map_of(&self.materials[part.material]) {
                groups.entry(map.image).or_default().push((number, map));
            }
        }
        let mut converter = Converter::new(Some(SAMPLED_TEXTURE_PX), TextureFormat::Auto);
        let mut all = vec![Vec::new(); self.parts.len()];
        for (index, group) in groups {
            let file = document.image_file(document.item("images", &index.into())?)?;
            let texture = converter.decode(&file).with_context(|| unusable(index))?.into_rgb8();
            for (number, map) in group {
                all[number] = self.parts[number].texels(map, &texture);
            }
        }
        Ok(all)
    }
}

const fn color_map(material: &Material) -> Option<Map> {
    material.color_map
}

fn emission_map(material: &Material) -> Option<Map> {
    material.emission_map.filter(|_| material.emission != Vec3::ZERO)
}

impl Part {
    fn texels(&self, map: Map, texture: &image::RgbImage) -> Vec<Vec3> {
        let mut sums = vec![(Vec3::ZERO, 0.0); self.positions.len()];
        for triangle in &self.triangles {
            let middle = triangle.iter().map(|vertex| self.uvs[*vertex as usize]).sum::<Vec2>() / 3.0;
            for vertex in triangle.map(|vertex| vertex as usize) {
                let uv = self.uvs[vertex].lerp(middle, SAMPLE_INSET);
                let x = ((map.wrap[0].apply(uv.x) * texture.width() as f32) as u32).min(texture.width() - 1);
                let y =
                    ((map.wrap[1].apply(uv.y) * texture.height() as f32) as u32).min(texture.height() - 1);
                sums[vertex].0 += Vec3::from(texture.get_pixel(x, y).0.map(f32::from)) / 255.0;
                sums[vertex].1 += 1.0;
            }
        }
        sums.into_iter()
            .map(|(sum, samples)| if samples > 0.0 { to_linear(sum / samples) } else { Vec3::ONE })
            .collect()
    }

    fn srgb_colors(&self, material: &Material, base_texels: &[Vec3], emission_texels: &[Vec3]) -> Vec<Vec3> {
        // Without its texture, an emission factor would turn the whole part white.
        let missing_emission = if material.has_emission_texture { Vec3::ZERO } else { Vec3::ONE };
        let mut colors = Vec::with_capacity(self.positions.len());
        for vertex in 0..self.positions.len() {
            let base = material.color.truncate()
                * base_texels.get(vertex).unwrap_or(&Vec3::ONE)
                * self.colors.get(vertex).unwrap_or(&Vec3::ONE);
            let emission = material.emission * emission_texels.get(vertex).unwrap_or(&missing_emission);
            // A sum would bleach a material that uses one texture for both.
            colors.push(to_srgb(base.max(emission)));
        }
        colors
    }
}

/// One instance of a primitive in its document.
struct Source<'a> {
    document: &'a Document<'a>,
    scene: &'a Scene,
    instance: &'a Instance,
    primitive: Primitive<'a>,
}

impl Source<'_> {
    /// Copies the vertices that triangles use, and leaves out triangles with a corner that is not finite.
    fn fill(
        &self,
        part: &mut Part,
        material: &Material,
        placement: Placement,
        vertices_left: &mut usize,
    ) -> anyhow::Result<()> {
        let pose = self.scene.pose(self.document, self.instance, self.primitive)?;
        let normals = self.primitive.attribute("NORMAL")?;
        let uvs = self.primitive.attribute(&material.coordinates.attribute())?;
        let colors = self.primitive.attribute("COLOR_0")?;
        // glTF defines vertex colours as linear, but generators that write no material write sRGB.
        let are_colors_srgb = self.primitive.material().is_null();
        let mut new_indices = vec![u32::MAX; self.primitive.vertex_count];
        for mut triangle in self.primitive.triangles()? {
            for corner in &mut triangle {
                let vertex = *corner as usize;
                if new_indices[vertex] == u32::MAX {
                    *vertices_left = vertices_left.checked_sub(1).with_context(too_many_vertices)?;
                    new_indices[vertex] = part.positions.len() as u32;
                    part.positions.push(placement.of_point(pose.position(vertex)).as_vec3());
                    part.normals
                        .extend(normals.as_ref().map(|all| pose.normal(vertex, all.get(vertex).into())));
                    let uv = uvs
                        .as_ref()
                        .map(|all| material.coordinates.transform.transform_point2(all.get(vertex).into()));
                    part.uvs.extend(uv.map(|uv| if uv.is_finite() { uv } else { Vec2::ZERO }));
                    let color =
                        colors.as_ref().map(|all| Vec3::from(all.get(vertex)).max(Vec3::ZERO).min(Vec3::ONE));
                    part.colors
                        .extend(color.map(|color| if are_colors_srgb { to_linear(color) } else { color }));
                }
                *corner = new_indices[vertex];
            }
            if pose.is_mirrored() {
                triangle.swap(1, 2);
            }
            if triangle.iter().all(|vertex| part.positions[*vertex as usize].is_finite()) {
                part.triangles.push(triangle);
            }
        }
        for position in part.positions.iter_mut().filter(|position| !position.is_finite()) {
            *position = Vec3::ZERO;
        }
        Ok(())
    }
}

fn too_many_vertices() -> String {
    format!(
        "it has over {VERTICES_MAX} vertices, which is the limit for this format; set a triangle budget, or use GLB"
    )
}

fn name_of(document: &Document<'_>, instance: &Instance) -> String {
    let candidates = [&document.list("nodes")[instance.node], &document.list("meshes")[instance.mesh]];
    let names = candidates.into_iter().filter_map(|item| item["name"].as_str());
    names.into_iter().find(|name| !name.is_empty()).unwrap_or_default().to_owned()
}
