//! Exports a generator's source mesh at another size, triangle budget, texture size or file format.
//!
//! ```text
//! source GLB ─▶ decompress ─▶ simplify ─▶ place ─▶ textures ─▶ GLB, OBJ, USDZ, STL, 3MF
//! ```
//!
//! The pipeline edits the glTF document in place, so whatever an option does not affect reaches a GLB export unchanged. If the source
//! cannot meet a request, [`from_source`] asks the caller for the result's splats, and [`from_splats`] rebuilds a mesh from them.

#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the limits keep all counts far below 2^32, and colours, coordinates and indexes of cells are meant to saturate"
)]

mod disjoint_sets;
mod format;
mod geometry;
mod material;
pub mod mesh;
mod parts;
mod placement;
mod reason;
mod rebuild;
mod scene;
mod simplify;
mod splats;
pub mod stored;
mod textures;

use anyhow::Context as _;
use sn17_glb::Document;
use sn17_glb::source_mesh::open;
use sn17_splat::{MeshFormat, Splats};
use sn17_teams::model::mesh_export::{ExportOptions, MESH_INCOMPLETE, TEXTURES_STRETCHED, TextureFormat};
use sn17_wire::v1::Warning;

use format::printing::is_printed;
pub use placement::HasNoHeight;
use placement::Placement;
use reason::Reason;
pub use rebuild::Rebuild;
use rebuild::Rebuilt;
use scene::Scene;
use simplify::Simplified;
pub use splats::place_splats;

/// A browser draws this many triangles smoothly, even on a phone.
const PREVIEW_TRIANGLES: u32 = 300_000;
const PREVIEW_TEXTURE_PX: u32 = 2048;

#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    pub format: MeshFormat,
    pub options: ExportOptions,
    /// The file name of an OBJ, after which its material and textures are named. Without a name, an OBJ has vertex colours instead.
    pub obj_name: Option<&'a str>,
}

#[derive(Debug, Default)]
pub struct Export {
    pub file: Vec<u8>,
    /// The names and contents of an OBJ's material and textures.
    pub companions: Vec<(String, Vec<u8>)>,
    pub warnings: Vec<Warning>,
    /// Each instance of a repeated part counts.
    pub triangles: usize,
}

#[derive(Debug)]
pub enum Outcome {
    /// The source file already meets the request.
    Unchanged,
    Exported(Export),
    /// The source cannot meet the request. Pass this value to [`from_splats`].
    NeedsRebuild(Rebuild),
}

/// Exports a self-contained GLB file.
///
/// # Errors
/// If the file is damaged, requires an unknown extension, or exceeds a limit. The error names the cause.
pub fn from_source(glb: &[u8], request: Request<'_>) -> anyhow::Result<Outcome> {
    let (mut document, mut is_changed) = open(glb)?;
    let mut warnings = Vec::new();
    if request.format == MeshFormat::Glb && request.options.is_plain() {
        // A plain download must not depend on the limits for reading geometry.
        is_changed |=
            textures::convert_all(&mut document, None, request.options.texture_format, &mut warnings)?;
        if !is_changed {
            return Ok(Outcome::Unchanged);
        }
    }
    let scene = Scene::of(&document)?;
    let source_bounds = scene.bounds(&document)?;
    let needs_rebuild = |reason| Ok(Outcome::NeedsRebuild(Rebuild { reason, source_bounds }));
    if request.options.rebuild {
        return needs_rebuild(Reason::Requested);
    }
    if is_printed(request.format) {
        let exported = format::printing::export(&document, &scene, source_bounds, request)?;
        return exported.map_or_else(needs_rebuild, |export| Ok(Outcome::Exported(export)));
    }
    if let Some(budget) = request.options.triangles {
        match simplify::to_budget(&mut document, &scene, budget)? {
            Simplified::AlreadyWithinBudget => {}
            Simplified::Done { stretches_textures } => {
                is_changed = true;
                warnings.extend(stretches_textures.then(|| stretch_warning(budget)));
            }
            Simplified::Unreachable(reason) => return needs_rebuild(reason),
        }
    }
    // Simplification changes the bounds, and all levels of detail must line up.
    let placement = Placement::of(source_bounds, request.format, request.options)?;
    if request.format != MeshFormat::Glb {
        let mut export = format::with_materials(&document, &scene, placement, request)?;
        export.warnings.extend(warnings);
        return Ok(Outcome::Exported(export));
    }
    is_changed |= edit_glb(&mut document, placement, request.options, &mut warnings)?;
    finish_glb(&document, &scene, is_changed, warnings)
}

/// Rebuilds a closed mesh from a result's splats. `rebuild` is `None` for a result that has no source mesh.
///
/// # Errors
/// If the splats have no surface within the triangle budget.
pub fn from_splats(
    splats: Splats,
    request: Request<'_>,
    rebuild: Option<&Rebuild>,
) -> anyhow::Result<Export> {
    let mut rebuilt = Rebuilt::of(splats, request).context("cannot create a mesh")?;
    let mut export = match rebuilt.write_directly(request, rebuild)? {
        Some(export) => export,
        None => export_rebuilt(&rebuilt, request, rebuild)?,
    };
    export.warnings.extend(rebuild.map(Rebuild::warning));
    export.warnings.extend(rebuilt.mesh.warning().map(|message| Warning::new(MESH_INCOMPLETE, message)));
    Ok(export)
}

/// A light copy for a browser. Unlike an export, a preview may exceed its triangle budget, and is never rebuilt.
///
/// # Errors
/// As [`from_source`].
pub fn preview(glb: &[u8]) -> anyhow::Result<Outcome> {
    let (mut document, mut is_changed) = open(glb)?;
    let scene = Scene::of(&document)?;
    is_changed |=
        matches!(simplify::to_budget(&mut document, &scene, PREVIEW_TRIANGLES)?, Simplified::Done { .. });
    let mut warnings = Vec::new();
    is_changed |=
        textures::convert_all(&mut document, Some(PREVIEW_TEXTURE_PX), TextureFormat::Jpeg, &mut warnings)?;
    finish_glb(&document, &scene, is_changed, warnings)
}

/// The triangles of a GLB's scene. Each instance of a repeated part counts.
///
/// # Errors
/// As [`from_source`].
pub fn triangle_count(glb: &[u8]) -> anyhow::Result<usize> {
    let (document, _) = open(glb)?;
    Scene::of(&document)?.triangle_count(&document)
}

fn stretch_warning(budget: u32) -> Warning {
    let message = format!(
        "at {budget} triangles, some triangles cross UV seams, which stretches the textures there; allow more triangles, or bake a new texture with a rebuild (`--rebuild`)"
    );
    Warning::new(TEXTURES_STRETCHED, message)
}

/// Returns whether anything has changed.
fn edit_glb(
    document: &mut Document<'_>,
    placement: Placement,
    options: ExportOptions,
    warnings: &mut Vec<Warning>,
) -> anyhow::Result<bool> {
    let is_moved = placement.apply(document)?;
    let has_new_textures =
        textures::convert_all(document, options.texture_size, options.texture_format, warnings)?;
    Ok(is_moved || has_new_textures)
}

fn finish_glb(
    document: &Document<'_>,
    scene: &Scene,
    is_changed: bool,
    warnings: Vec<Warning>,
) -> anyhow::Result<Outcome> {
    if !is_changed {
        return Ok(Outcome::Unchanged);
    }
    let triangles = scene.triangle_count(document)?;
    Ok(Outcome::Exported(Export { file: document.to_glb()?, triangles, warnings, ..Export::default() }))
}

/// Passes a rebuilt mesh through the pipeline, for the options that [`mesh`]'s own writers lack.
fn export_rebuilt(
    rebuilt: &Rebuilt,
    request: Request<'_>,
    rebuild: Option<&Rebuild>,
) -> anyhow::Result<Export> {
    let glb = rebuilt.mesh.encode(MeshFormat::Glb)?;
    let mut document = Document::parse(&glb)?;
    let scene = Scene::of(&document)?;
    let bounds = scene.bounds(&document)?;
    let to_source = rebuild.map_or(Placement::IDENTITY, |rebuild| rebuilt.to_source(bounds, rebuild));
    let placement =
        to_source.then(Placement::of(to_source.of_bounds(bounds), request.format, request.options)?);
    if request.format != MeshFormat::Glb {
        return format::with_materials(&document, &scene, placement, request);
    }
    let mut warnings = Vec::new();
    edit_glb(&mut document, placement, request.options, &mut warnings)?;
    Ok(Export {
        file: document.to_glb()?,
        triangles: rebuilt.mesh.triangle_count(),
        warnings,
        ..Export::default()
    })
}
