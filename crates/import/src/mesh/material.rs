//! The base colour of a surface, its emission, and where it is metal. Splats have no roughness or relief.

use glam::{Vec2, Vec3, Vec4, Vec4Swizzles as _};

use super::texture::{Image, Texture, Wrap, decode_all};
use crate::srgb::{from_linear, to_linear};

/// Beyond this, all textures are scaled down as they are decoded. It leaves 200 texels for a splat.
const KEPT_PIXELS_MAX: u64 = 32 << 20;
/// The same for metal maps and for emissive maps, which need less detail.
const KEPT_MAP_PIXELS_MAX: u64 = 16 << 20;
pub(super) const UNREAD_METAL_MAP: &str =
    "a metallic-roughness texture cannot be used, so its metal may look pale";
pub(super) const UNREAD_EMISSIVE_MAP: &str = "an emissive texture cannot be used, so its glow is left out";

#[derive(Clone, Copy)]
pub(super) struct Material {
    /// sRGB and alpha. sRGB is close to a power of linear light, so products can be taken in either.
    pub(super) factor: Vec4,
    pub(super) image: Option<usize>,
    pub(super) wrap: [Wrap; 2],
    pub(super) alpha: Alpha,
    /// From 0 to 1.
    pub(super) metallic_factor: f32,
    pub(super) metal_map: Option<usize>,
    /// Linear light, which may exceed 1.
    pub(super) emissive_factor: Vec3,
    pub(super) emissive_map: Option<EmissiveMap>,
}

#[derive(Clone, Copy)]
pub(super) enum EmissiveMap {
    /// The image of the base colour, which is decoded only once.
    BaseColour,
    Own(usize),
}

/// The decoded images of a mesh.
pub(super) struct Textures {
    colours: Vec<Texture>,
    metal_maps: Vec<Texture>,
    /// Whether the metal maps could not be decoded. A mesh can do without them.
    pub(super) lacks_metal_maps: bool,
    emissive_maps: Vec<Texture>,
    pub(super) lacks_emissive_maps: bool,
}

impl Textures {
    pub(super) fn decode(
        colours: &[Image],
        metal_maps: &[Image],
        emissive_maps: &[Image],
    ) -> anyhow::Result<Self> {
        let metal_maps = decode_all(metal_maps, KEPT_MAP_PIXELS_MAX);
        let emissive_maps = decode_all(emissive_maps, KEPT_MAP_PIXELS_MAX);
        Ok(Self {
            colours: decode_all(colours, KEPT_PIXELS_MAX)?,
            lacks_metal_maps: metal_maps.is_err(),
            metal_maps: metal_maps.unwrap_or_default(),
            lacks_emissive_maps: emissive_maps.is_err(),
            emissive_maps: emissive_maps.unwrap_or_default(),
        })
    }
}

/// As glTF's `alphaMode`.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Alpha {
    Opaque,
    Mask { cutoff: f32 },
    Blend,
}

impl Material {
    pub(super) const WHITE: Self = Self {
        factor: Vec4::ONE,
        image: None,
        wrap: [Wrap::Repeat; 2],
        alpha: Alpha::Opaque,
        metallic_factor: 0.0,
        metal_map: None,
        emissive_factor: Vec3::ZERO,
        emissive_map: None,
    };

    /// Linear light, which may exceed 1.
    pub(super) fn emission(&self, textures: &Textures, uv: Vec2) -> Vec3 {
        let map = match self.emissive_map {
            None => return self.emissive_factor,
            Some(EmissiveMap::BaseColour) => self.image.map(|image| &textures.colours[image]),
            Some(EmissiveMap::Own(map)) => textures.emissive_maps.get(map),
        };
        map.map_or(Vec3::ZERO, |map| self.emissive_factor * map.at(uv, self.wrap).xyz().map(to_linear))
    }

    /// From 0 to 1. glTF keeps it in the map's blue channel.
    pub(super) fn metalness(&self, textures: &Textures, uv: Vec2) -> f32 {
        let Some(map) = self.metal_map else { return self.metallic_factor };
        textures.metal_maps.get(map).map_or(0.0, |map| self.metallic_factor * map.at(uv, self.wrap).z)
    }

    /// sRGB and opacity, from 0 to 1.
    pub(super) fn colour(&self, textures: &Textures, uv: Vec2, of_vertices: Vec4) -> Vec4 {
        let texel = self.image.map_or(Vec4::ONE, |image| textures.colours[image].at(uv, self.wrap));
        let colour = self.factor * texel * of_vertices;
        let colour = Vec4::select(colour.is_nan_mask(), Vec4::ONE, colour).clamp(Vec4::ZERO, Vec4::ONE);
        colour.with_w(match self.alpha {
            Alpha::Opaque => 1.0,
            Alpha::Mask { cutoff } => f32::from(colour.w >= cutoff),
            Alpha::Blend => colour.w,
        })
    }
}

/// Converts from linear light, and keeps the alpha.
pub(super) fn to_srgb([red, green, blue, alpha]: [f32; 4]) -> [f32; 4] {
    [from_linear(red), from_linear(green), from_linear(blue), alpha]
}
