//! Closed, textured meshes from Gaussian splats, without a renderer or a model.
//!
//! | step | module |
//! | --- | --- |
//! | finds the object among the splats, and lays a grid over it | `bounds`, `cloud` |
//! | sums the splats' opacities in that grid | `field` |
//! | fills what cannot be reached or seen from outside | `solid`, `sight`, `gaps` |
//! | takes the surface of that | `surface` |
//! | simplifies it, and keeps it closed and connected | `simplify`, `collapse`, `manifold`, `parts` |
//! | unwraps it into a texture, and paints that with the splats | `normals`, `charts`, `atlas`, `paint` |
//!
//! The same splats give the same mesh with any number of threads.
//!
//! # Example
//!
//! ```
//! use sn17_export::mesh::{Mesh, Options};
//! use sn17_splat::MeshFormat;
//! use sn17_splat::procedural::{self, Quality};
//!
//! let teapot = procedural::object("a blue teapot", Quality::Intact, 1);
//! let mesh = Mesh::of(teapot, Options::default().with_triangles_max(2_000))?;
//! assert!(mesh.triangle_count() <= 2_000);
//! assert!(mesh.encode(MeshFormat::Glb)?.starts_with(b"glTF"));
//! # Ok::<(), sn17_export::mesh::MeshError>(())
//! ```

mod atlas;
mod bounds;
mod charts;
mod cloud;
mod collapse;
mod field;
mod format;
mod gaps;
mod manifold;
mod normals;
mod paint;
mod parts;
mod sight;
mod simplify;
mod solid;
pub mod stored;
mod surface;

pub(crate) use format::printing::{write_3mf, write_stl};
pub(crate) use format::usdz::write_usdz;
pub(crate) use format::write_zip;
use glam::Vec3;
pub(crate) use simplify::simplify_solid;
pub use sn17_splat::MeshOptions as Options;
use sn17_splat::{MeshFormat, Scale, SplatError, Splats};

use atlas::Atlas;
use cloud::Cloud;
use field::Field;
use surface::Surface;

/// How often a coarser grid is tried if a surface is too tangled. The last one has a tenth of the cells along each side.
const COARSER_MAX: usize = 7;
/// From this share of the splats' area on, what a mesh lacks is worth a warning.
const LOSS_TOLD: f32 = 0.15;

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
    /// The share of the splats' area that is not part of it.
    loss: f32,
    options: Options,
    /// Both are empty in a mesh for STL.
    atlas: Atlas,
    jpeg: Vec<u8>,
}

impl Mesh {
    /// The mesh of these splats. It takes them to free their memory early, and uses the threads of rayon's pool.
    ///
    /// # Errors
    /// If they have no surface, or it needs more triangles.
    pub fn of(splats: Splats, options: Options) -> Result<Self, MeshError> {
        Self::for_format(splats, options, MeshFormat::Glb)
    }

    /// The same for one format only: STL needs no texture.
    pub(crate) fn for_format(
        splats: Splats,
        options: Options,
        format: MeshFormat,
    ) -> Result<Self, MeshError> {
        splats.check()?;
        let mut cloud = Cloud::of(splats, options.triangles).ok_or(MeshError::NoSurface)?;
        let (surface, loss) = closed_surface(&mut cloud, options.triangles)?;
        let (mut atlas, mut jpeg) = (Atlas::default(), Vec::new());
        if format != MeshFormat::Stl {
            atlas = Atlas::of(&surface)?;
            jpeg = paint::jpeg(&cloud, &surface, &atlas)?;
        }
        Ok(Self { surface, origin: cloud.origin, cell: cloud.cell, loss, options, atlas, jpeg })
    }

    #[must_use]
    pub fn triangle_count(&self) -> usize {
        self.surface.triangles.len()
    }

    /// Sets the scale of the files that are encoded later.
    pub(crate) const fn set_scale(&mut self, scale: Option<Scale>) {
        self.options.scale = scale;
    }

    /// What its user should know.
    #[must_use]
    pub fn warning(&self) -> Option<String> {
        (self.loss >= LOSS_TOLD).then(|| {
            format!("{:.0} % of the object is translucent, like glass or smoke, and is missing from the mesh; the splat has it", 100.0 * self.loss)
        })
    }

    /// The mesh as a file.
    ///
    /// # Errors
    /// If an encoder fails.
    pub fn encode(&self, format: MeshFormat) -> Result<Vec<u8>, MeshError> {
        Ok(format::encode(self, format)?)
    }

    /// An OBJ, its material and its texture, each with its extension. They refer to each other by `stem`, which has no spaces.
    pub fn obj_files(&self, stem: &str) -> Result<[(&'static str, Vec<u8>); 3], MeshError> {
        Ok(format::obj::files(self, stem)?)
    }
}

/// The cloud's surface within so many triangles, and the share of the cloud that it lacks. A coarser grid closes the holes and gaps
/// that keep it from getting there.
fn closed_surface(cloud: &mut Cloud, triangles_max: u32) -> Result<(Surface, f32), MeshError> {
    for _ in 0..=COARSER_MAX {
        let mut field = Field::of(cloud);
        solid::fill(&mut field);
        let (fine, loss) = rayon::join(|| Surface::of(&field, triangles_max), || field.loss(cloud));
        drop(field);
        if let Some(mut fine) = fine {
            let parts = parts::drop_crumbs(&mut fine);
            if parts == 0 {
                return Err(MeshError::NoSurface);
            }
            if let Some(surface) = simplify::within(fine, parts, triangles_max as usize) {
                return Ok((surface, loss));
            }
        }
        cloud.coarsen(std::f32::consts::SQRT_2);
    }
    Err(MeshError::TooFewTriangles(triangles_max))
}
