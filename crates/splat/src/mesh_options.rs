//! What a client may choose of a mesh.

use std::ops::RangeInclusive;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// The detail and the placement of a mesh.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct MeshOptions {
    /// The most triangles that it may have.
    pub triangles: u32,
    /// Without a scale, only the formats that need a size are scaled.
    pub scale: Option<Scale>,
    /// Defaults to [`Origin::default_for`]. A mesh for printing always stands on the bed.
    pub origin: Option<Origin>,
}

/// The length in millimetres to which a mesh is scaled uniformly.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Scale {
    /// The longest side of the bounding box.
    LongestSide(f32),
    /// The vertical side of the bounding box.
    Height(f32),
}

/// The position of a mesh's origin (pivot point).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// The bottom centre of the bounding box.
    Base,
    /// The centre of the bounding box.
    Center,
    /// Wherever the generator has put the origin.
    Source,
}

impl MeshOptions {
    /// 50,000 triangles, where the splats are.
    pub const DEFAULT: Self = Self { triangles: 50_000, scale: None, origin: None };
    /// The size in formats that need one.
    pub const SIZE_DEFAULT_MM: f32 = 100.0;
    /// The numbers of triangles that a network makes.
    pub const TRIANGLES: RangeInclusive<u32> = 100..=200_000;
    /// The sizes that a network makes.
    pub const SIZES_MM: RangeInclusive<f32> = 1.0..=1e6;

    /// With at most so many triangles, but not below the least of [`Self::TRIANGLES`].
    #[must_use]
    pub fn with_triangles_max(self, triangles: u32) -> Self {
        Self { triangles: triangles.max(*Self::TRIANGLES.start()), ..self }
    }

    /// With this longest side.
    #[must_use]
    pub const fn with_size_mm(self, size_mm: f32) -> Self {
        Self { scale: Some(Scale::LongestSide(size_mm)), ..self }
    }
}

impl Default for MeshOptions {
    fn default() -> Self {
        Self::DEFAULT
    }
}

impl Origin {
    /// A scaled mesh stands on the origin, and any other mesh keeps its origin.
    #[must_use]
    pub const fn default_for(scale: Option<Scale>) -> Self {
        if scale.is_some() { Self::Base } else { Self::Source }
    }

    /// The name in options and in query parameters.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Base => "base",
            Self::Center => "center",
            Self::Source => "source",
        }
    }
}

impl FromStr for Origin {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "base" => Ok(Self::Base),
            "center" | "centre" => Ok(Self::Center),
            "source" => Ok(Self::Source),
            _ => Err("origin must be `base`, `center` or `source`"),
        }
    }
}
