//! The file formats other than GLB.

mod baked_colors;
mod maps;
mod names;
pub(crate) mod obj;
pub(crate) mod printing;
mod usdz;

use anyhow::bail;
use glam::Vec3;
use sn17_glb::Document;
use sn17_splat::MeshFormat;
use sn17_teams::model::mesh_export::MESH_INCOMPLETE;
use sn17_wire::v1::Warning;

use crate::parts::Parts;
use crate::placement::Placement;
use crate::scene::Scene;
use crate::{Export, Request};
use baked_colors::BakedColors;
use maps::Maps;

/// The name of the files in an OBJ's ZIP archive.
const ZIP_STEM: &str = "object";

/// Writes OBJ or USDZ.
pub(crate) fn with_materials(
    document: &Document<'_>,
    scene: &Scene,
    placement: Placement,
    request: Request<'_>,
) -> anyhow::Result<Export> {
    let parts = Parts::of(document, scene, placement)?;
    let maps_named = |stem: &str| Maps::new(document, request.options, stem);
    let mut export = Export { triangles: parts.triangle_count(), ..Export::default() };
    match (request.format, request.obj_name) {
        (MeshFormat::Obj, None) => {
            export.file =
                obj::with_vertex_colors(&parts, &parts.vertex_colors(document, &mut export.warnings)?)?;
        }
        (MeshFormat::Obj, Some(name)) => {
            (export.file, export.companions) =
                obj::with_materials(&parts, maps_named(&obj::stem_of(name)), &mut export.warnings)?;
        }
        (MeshFormat::ObjZip, _) => {
            let (obj, companions) = obj::with_materials(&parts, maps_named(ZIP_STEM), &mut export.warnings)?;
            export.file =
                crate::mesh::write_zip([(format!("{ZIP_STEM}.obj"), obj)].into_iter().chain(companions))?;
        }
        (MeshFormat::Usdz, _) => {
            let baked = BakedColors::of(&parts, request.options.texture_size)?;
            export.warnings.extend(unbaked_colors_warning(&parts, baked.as_ref()));
            export.file = usdz::write(&parts, baked.as_ref(), maps_named("texture"), &mut export.warnings)?;
        }
        (format, _) => bail!("the format {} is not supported", format.ending()),
    }
    export.warnings.extend(losses(document, &parts));
    Ok(export)
}

fn unbaked_colors_warning(parts: &Parts, baked: Option<&BakedColors>) -> Option<Warning> {
    // White vertex colours change nothing, and many exporters write them.
    let mut colored = parts.parts.iter().filter(|part| part.colors.iter().any(|color| *color != Vec3::ONE));
    let has_unbaked_part = colored.any(|part| baked.is_none_or(|baked| !baked.is_baked[part.material]));
    let message = "some vertex colours are not baked into a texture, so AR viewers may not show them; a rebuild (`--rebuild`) bakes all colours";
    has_unbaked_part.then(|| Warning::new(MESH_INCOMPLETE, message))
}

fn losses(document: &Document<'_>, parts: &Parts) -> Vec<Warning> {
    let mut messages = Vec::new();
    if !document.list("skins").is_empty() || !document.list("animations").is_empty() {
        messages
            .push("this format is exported without the source's rig and animations; use GLB to keep them");
    }
    if parts.materials.iter().any(|material| material.lacks_map) {
        messages.push("a texture that has its own UV mapping is left out; use GLB to keep it");
    }
    messages.into_iter().map(|message| Warning::new(MESH_INCOMPLETE, message)).collect()
}
