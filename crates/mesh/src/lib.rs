//! Closed, textured meshes from Gaussian splats, without a renderer or a model.
//!
//! | step | module |
//! | --- | --- |
//! | finds the object among the splats, and lays a grid over it | `bounds`, `cloud` |
//! | sums the splats' opacities in that grid | `field` |
//! | fills what cannot be reached or seen from outside | `solid`, `sight` |
//! | takes the surface of that | `surface` |
//! | simplifies it, and keeps it closed | `simplify`, `manifold`, `parts` |
//! | unfolds it into a texture, and paints that with the splats | `atlas`, `paint` |
//!
//! The same splats give the same mesh with any number of threads.
//!
//! # Example
//!
//! ```
//! use sn17_mesh::{Mesh, Options};
//! use sn17_splat::MeshFormat;
//! use sn17_splat::procedural::{self, Quality};
//!
//! let teapot = procedural::object("a blue teapot", Quality::Intact, 1);
//! let mesh = Mesh::of(teapot, Options::default().with_triangles_max(2_000))?;
//! assert!(mesh.triangle_count() <= 2_000);
//! assert!(mesh.encode(MeshFormat::Glb)?.starts_with(b"glTF"));
//! # Ok::<(), sn17_mesh::MeshError>(())
//! ```

#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "coordinates become indexes of cells and texels, where saturating is meant; all counts are far below 2^32"
)]

mod atlas;
mod bounds;
mod cloud;
mod field;
mod format;
mod manifold;
mod paint;
mod parts;
mod sight;
mod simplify;
mod solid;
mod surface;

use glam::Vec3;
use image::RgbImage;
use sn17_splat::{Limits, MeshFormat, SplatError, Splats};

use atlas::{Atlas, Corner};
use cloud::Cloud;
use field::Field;
use surface::Surface;

/// The triangles that a mesh has at most, unless another number is asked for.
pub const TRIANGLES_DEFAULT: u32 = 50_000;
/// The fewest triangles that can be asked for.
pub const TRIANGLES_MIN: u32 = 100;
/// The longest side of an object that is printed or put into a room, unless another size is asked for.
pub const SIZE_DEFAULT_MM: f32 = 100.0;
/// How often a coarser grid is tried if a surface is too tangled. The last one has a tenth of the cells along each side.
const COARSER_MAX: usize = 7;

/// What a mesh is to be like.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Options {
    triangles_max: u32,
    size_mm: f32,
}

impl Default for Options {
    fn default() -> Self {
        Self { triangles_max: TRIANGLES_DEFAULT, size_mm: SIZE_DEFAULT_MM }
    }
}

impl Options {
    /// With at most so many triangles. A number below [`TRIANGLES_MIN`] counts as that.
    #[must_use]
    pub fn with_triangles_max(self, triangles_max: u32) -> Self {
        Self { triangles_max: triangles_max.max(TRIANGLES_MIN), ..self }
    }

    /// With this longest side in the formats that [have a size](MeshFormat::has_size).
    #[must_use]
    pub fn with_size_mm(self, size_mm: f32) -> Self {
        Self { size_mm, ..self }
    }
}

/// Why there is no mesh.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum MeshError {
    /// Nothing in the splats is opaque enough.
    #[error(
        "the splats are too faint or too far apart to have a surface, so they can only be used as splats"
    )]
    NoSurface,
    /// The surface cannot be simplified that far.
    #[error("the object does not fit into {0} triangles: allow more")]
    TooFewTriangles(u32),
    /// The splats are damaged.
    #[error(transparent)]
    Splats(#[from] SplatError),
    /// An encoder has failed.
    #[error("cannot write the mesh: {0}")]
    Encoding(#[from] std::io::Error),
}

/// A closed surface whose triangles face outwards, with its colours.
#[derive(Debug)]
pub struct Mesh {
    /// In cells of the grid.
    surface: Surface,
    /// Where the grid begins among the splats, and the edge of a cell there.
    origin: Vec3,
    cell: f32,
    size_mm: f32,
    corners: Vec<Corner>,
    /// The surface's triangles again, as indexes of `corners`.
    textured: Vec<[u32; 3]>,
    texture: RgbImage,
}

impl Mesh {
    /// The mesh of these splats. It takes them to free their memory early, and uses the threads of rayon's pool.
    ///
    /// # Errors
    /// If they have no surface, or it needs more triangles.
    pub fn of(splats: Splats, options: Options) -> Result<Self, MeshError> {
        splats.check()?;
        let mut cloud = Cloud::of(splats, options.triangles_max).ok_or(MeshError::NoSurface)?;
        let surface = closed_surface(&mut cloud, options.triangles_max)?;
        let atlas = Atlas::of(&surface, cloud.shape);
        let texture = paint::texture(&cloud, &atlas);
        let (origin, cell, size_mm) = (cloud.origin, cloud.cell, options.size_mm);
        Ok(Self {
            surface,
            origin,
            cell,
            size_mm,
            corners: atlas.corners,
            textured: atlas.triangles,
            texture,
        })
    }

    #[must_use]
    pub fn triangle_count(&self) -> usize {
        self.textured.len()
    }

    /// The mesh as a file.
    ///
    /// # Errors
    /// If an encoder fails.
    pub fn encode(&self, format: MeshFormat) -> Result<Vec<u8>, MeshError> {
        Ok(format::encode(self, format)?)
    }
}

/// The usual mesh of a stored result, as a file. None if the result has no surface.
///
/// # Errors
/// If the result is damaged.
pub fn of_result(spz: &[u8], limits: &Limits, format: MeshFormat) -> Result<Option<Vec<u8>>, MeshError> {
    match Mesh::of(sn17_splat::decode(spz, limits)?, Options::default()) {
        Err(MeshError::NoSurface | MeshError::TooFewTriangles(_)) => Ok(None),
        mesh => mesh?.encode(format).map(Some),
    }
}

/// The cloud's surface within so many triangles. A coarser grid closes the holes and gaps that keep it from getting there.
fn closed_surface(cloud: &mut Cloud, triangles_max: u32) -> Result<Surface, MeshError> {
    for _ in 0..=COARSER_MAX {
        let mut field = Field::of(cloud);
        solid::fill(&mut field);
        let fine = Surface::of(&field);
        drop(field);
        if let Some(mut fine) = fine {
            parts::drop_crumbs(&mut fine);
            if fine.triangles.is_empty() {
                return Err(MeshError::NoSurface);
            }
            if let Some(surface) = simplify::within(fine, triangles_max as usize) {
                return Ok(surface);
            }
        }
        cloud.coarsen(std::f32::consts::SQRT_2);
    }
    Err(MeshError::TooFewTriangles(triangles_max))
}
