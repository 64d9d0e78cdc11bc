//! The options of a mesh export, which the API, the command line and the MCP server share.

use std::ops::RangeInclusive;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use sn17_splat::MeshOptions;
pub use sn17_splat::{Origin, Scale};

/// The allowed triangle budgets. A budget above a mesh's triangle count changes nothing.
pub const TRIANGLES: RangeInclusive<u32> = 100..=10_000_000;
/// The allowed sizes and heights, in millimetres.
pub const SIZES_MM: RangeInclusive<f32> = MeshOptions::SIZES_MM;
/// The allowed limits for a texture's longer side, in pixels.
pub const TEXTURE_SIZES: RangeInclusive<u32> = 16..=8192;

/// The warning code for a mesh that is rebuilt from splats although the result has a source mesh.
pub const MESH_REBUILT: &str = "mesh_rebuilt";
/// The warning code for a mesh that lacks something that its source has.
pub const MESH_INCOMPLETE: &str = "mesh_incomplete";
/// The warning code for a source mesh whose shape was changed to make it printable.
pub const MESH_REPAIRED: &str = "mesh_repaired";
/// The warning code for a printable mesh that has a sealed cavity.
pub const MESH_HOLLOW: &str = "mesh_hollow";
/// The warning code for textures that take far more bytes than in the source.
pub const TEXTURES_ENLARGED: &str = "textures_enlarged";
/// The warning code for a mesh that was simplified across its UV seams.
pub const TEXTURES_STRETCHED: &str = "textures_stretched";

/// The default keeps the source mesh's geometry, scale, origin and texture sizes.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ExportOptions {
    /// The maximum number of triangles. Each instance of a repeated part counts.
    pub triangles: Option<u32>,
    pub scale: Option<Scale>,
    /// By default, a scaled mesh stands on the origin, and any other mesh keeps its origin.
    pub origin: Option<Origin>,
    /// The maximum length of a texture's longer side, in pixels.
    pub texture_size: Option<u32>,
    pub texture_format: TextureFormat,
    /// Whether to rebuild a closed mesh from the splats, even if the source mesh could be used.
    pub rebuild: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TextureFormat {
    /// PNG and JPEG textures keep their format. Other textures become PNG.
    #[default]
    Auto,
    Png,
    /// A texture whose transparency is used stays PNG.
    Jpeg,
    /// Like `Auto`, but a GLB file also keeps the WebP textures that need no scaling.
    Keep,
}

impl ExportOptions {
    /// Whether the options ask for the source mesh as it is, apart from the conversion of WebP textures.
    pub fn is_plain(self) -> bool {
        self == Self::default() || self == Self { texture_format: TextureFormat::Keep, ..Self::default() }
    }

    /// The origin, with its default applied.
    pub fn effective_origin(self) -> Origin {
        self.origin.unwrap_or(Origin::default_for(self.scale))
    }

    /// The options that apply to a mesh that a server rebuilds from splats. A larger triangle budget would gain no detail.
    pub fn of_rebuilt_mesh(self) -> MeshOptions {
        let triangles = self.triangles.unwrap_or(MeshOptions::DEFAULT.triangles);
        MeshOptions {
            triangles: triangles.min(*MeshOptions::TRIANGLES.end()),
            scale: self.scale,
            origin: self.origin,
        }
    }
}

impl TextureFormat {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Auto => "auto",
            Self::Png => "png",
            Self::Jpeg => "jpeg",
            Self::Keep => "keep",
        }
    }
}

impl FromStr for TextureFormat {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "auto" => Ok(Self::Auto),
            "png" => Ok(Self::Png),
            "jpeg" | "jpg" => Ok(Self::Jpeg),
            "keep" => Ok(Self::Keep),
            _ => Err("the texture format must be `auto`, `png`, `jpeg` or `keep`"),
        }
    }
}
