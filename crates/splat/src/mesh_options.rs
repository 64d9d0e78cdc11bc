//! What a client may choose of a mesh.

use std::ops::RangeInclusive;

/// The detail and the placement of a mesh.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct MeshOptions {
    /// The most triangles that it may have.
    pub triangles: u32,
    /// Its longest side in millimetres. With one, it stands on the origin in every format.
    pub size_mm: Option<f32>,
    /// Whether it stands on the origin even without a size.
    pub on_base: bool,
}

impl MeshOptions {
    /// 50,000 triangles, where the splats are.
    pub const DEFAULT: Self = Self { triangles: 50_000, size_mm: None, on_base: false };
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
        Self { size_mm: Some(size_mm), ..self }
    }
}

impl Default for MeshOptions {
    fn default() -> Self {
        Self::DEFAULT
    }
}
