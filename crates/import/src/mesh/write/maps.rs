//! Embeds the maps of an MTL file as glTF textures. glTF packs some of them into the channels of one image.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, ensure};
use image::imageops::FilterType;
use image::{DynamicImage, ImageFormat};
use serde_json::json;
use sn17_glb::{Document, Target, encode_png};

use crate::mesh::details::Surface;
use crate::mesh::texture::{ALL_PIXELS_MAX, Image};
use crate::mesh::triangles::Mesh;

/// The least difference between the mean blue and the mean red of a tangent-space normal map. A flat map has 127.
const NORMAL_MAP_BLUENESS_MIN: u64 = 32;

/// The source of a texture. Numbers are indices of the mesh's images, and strings are file names.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Map {
    BaseColour(usize),
    WithOpacity { colour: Option<usize>, opacity: String },
    Emission(String),
    Normal(String),
    MetallicRoughness { metallic: Option<String>, roughness: Option<String> },
}

#[derive(Default)]
pub(super) struct Maps {
    /// Indices of the document's textures.
    added: BTreeMap<Map, usize>,
    failed: BTreeSet<Map>,
    /// Materials can combine a few large files in many ways, and each combination decodes them again.
    decoded_pixels: u64,
}

impl Map {
    pub(super) fn metallic_roughness(surface: &Surface) -> Option<Self> {
        let metallic = surface.metallic_map.clone();
        let roughness = surface.roughness_map.clone();
        (metallic.is_some() || roughness.is_some()).then_some(Self::MetallicRoughness { metallic, roughness })
    }
}

impl Maps {
    /// Returns the texture's index.
    pub(super) fn add(
        &mut self,
        map: Map,
        mesh: &mut Mesh<'_>,
        document: &mut Document<'_>,
    ) -> anyhow::Result<usize> {
        if let Some(index) = self.added.get(&map) {
            return Ok(*index);
        }
        let file = self.file_of(&map, mesh)?;
        let media_type = image::guess_format(&file)?.to_mime_type();
        let view = document.add_view(file, Target::Other);
        let image = document.push("images", json!({ "bufferView": view, "mimeType": media_type }));
        let index = document.push("textures", json!({ "source": image }));
        self.added.insert(map, index);
        Ok(index)
    }

    /// Like [`Self::add`], but a failure only adds a note to the mesh.
    pub(super) fn add_optional(
        &mut self,
        map: Map,
        mesh: &mut Mesh<'_>,
        document: &mut Document<'_>,
    ) -> Option<usize> {
        if self.failed.contains(&map) {
            return None;
        }
        match self.add(map.clone(), mesh, document) {
            Ok(index) => Some(index),
            Err(error) => {
                mesh.note_once(&format!("a map is left out: {error:#}"));
                self.failed.insert(map);
                None
            }
        }
    }

    /// A PNG or JPEG file.
    fn file_of(&mut self, map: &Map, mesh: &mut Mesh<'_>) -> anyhow::Result<Vec<u8>> {
        let packed = match map {
            Map::BaseColour(index) => return self.as_png_or_jpeg(&mesh.images[*index]),
            Map::Emission(name) => return self.as_png_or_jpeg(&read(name, mesh)?),
            Map::Normal(name) => {
                let image = read(name, mesh)?;
                // Exporters write normal maps under the keywords for height maps, which glTF lacks.
                ensure!(is_normal_map(self.decode(&image)?), "`{}` is not a normal map", name.escape_debug());
                return self.as_png_or_jpeg(&image);
            }
            Map::WithOpacity { colour, opacity } => {
                let opacity = self.decode(&read(opacity, mesh)?)?;
                let colour = colour.map(|index| self.decode(&mesh.images[index])).transpose()?;
                with_opacity(colour, opacity)
            }
            Map::MetallicRoughness { metallic, roughness } => {
                let metallic = self.decode_named(metallic.as_deref(), mesh)?;
                metallic_roughness(metallic, self.decode_named(roughness.as_deref(), mesh)?)
            }
        };
        let file = to_png(&packed)?;
        mesh.count_bytes(file.len())?;
        Ok(file)
    }

    fn as_png_or_jpeg(&mut self, image: &Image) -> anyhow::Result<Vec<u8>> {
        if image::guess_format(&image.file)? == ImageFormat::WebP {
            return to_png(&self.decode(image)?);
        }
        Ok(image.file.clone())
    }

    fn decode_named(
        &mut self,
        name: Option<&str>,
        mesh: &mut Mesh<'_>,
    ) -> anyhow::Result<Option<DynamicImage>> {
        name.map(|name| self.decode(&read(name, mesh)?)).transpose()
    }

    fn decode(&mut self, image: &Image) -> anyhow::Result<DynamicImage> {
        self.decoded_pixels += image.pixels;
        ensure!(
            self.decoded_pixels <= ALL_PIXELS_MAX,
            "its maps have more than {ALL_PIXELS_MAX} pixels: bake them into one"
        );
        image.decode()
    }
}

fn read(name: &str, mesh: &mut Mesh<'_>) -> anyhow::Result<Image> {
    let found =
        mesh.find_beside(name).with_context(|| format!("`{}` is not beside the mesh", file_name(name)))?;
    Image::new(&found, mesh.read_beside(&found)?)
}

/// Without the folders of the exporter's machine, and without a URL's query.
fn file_name(path: &str) -> String {
    let path = path.split('?').next().unwrap_or_default();
    path.rsplit(['/', '\\']).next().unwrap_or_default().escape_debug().to_string()
}

fn to_png(image: &DynamicImage) -> anyhow::Result<Vec<u8>> {
    encode_png(image.as_bytes(), image.width(), image.height(), image.color().into())
}

fn is_normal_map(image: DynamicImage) -> bool {
    let pixels = image.into_rgb8().into_raw();
    let sum_of = |channel: usize| pixels.iter().skip(channel).step_by(3).copied().map(u64::from).sum::<u64>();
    sum_of(2) >= sum_of(0) + NORMAL_MAP_BLUENESS_MIN * (pixels.len() as u64 / 3)
}

/// Both images at the size of the larger one. A missing image is white.
fn at_one_size(images: [Option<DynamicImage>; 2]) -> [DynamicImage; 2] {
    let sizes = images.iter().flatten().map(|image| (image.width(), image.height()));
    let (width, height) =
        sizes.max_by_key(|(width, height)| u64::from(*width) * u64::from(*height)).unwrap_or((1, 1));
    images.map(|image| match image {
        Some(image) if (image.width(), image.height()) == (width, height) => image,
        Some(image) => image.resize_exact(width, height, FilterType::Triangle),
        None => image::GrayImage::from_pixel(width, height, image::Luma([u8::MAX])).into(),
    })
}

/// The opacity is the map's alpha channel if the map uses it, and otherwise the map's brightness.
fn with_opacity(colour: Option<DynamicImage>, opacity: DynamicImage) -> DynamicImage {
    let [colour, opacity] = at_one_size([colour, Some(opacity)]);
    let opacity = opacity.into_luma_alpha8().into_raw();
    let opacity = opacity.as_chunks::<2>().0;
    let channel = usize::from(opacity.iter().any(|[_, alpha]| *alpha < u8::MAX));
    let mut packed = colour.into_rgba8();
    for (pixel, opacity) in packed.pixels_mut().zip(opacity) {
        pixel[3] = opacity[channel];
    }
    packed.into()
}

/// glTF has roughness in the green channel, and metalness in the blue channel.
fn metallic_roughness(metallic: Option<DynamicImage>, roughness: Option<DynamicImage>) -> DynamicImage {
    let [metallic, roughness] = at_one_size([metallic, roughness]);
    let mut packed = roughness.into_rgb8();
    for (pixel, metallic) in packed.pixels_mut().zip(metallic.into_rgb8().pixels()) {
        // These channels are right both for grey maps and for a file that is packed already.
        pixel.0 = [u8::MAX, pixel[1], metallic[2]];
    }
    packed.into()
}
