//! `sn17 spz mesh`: exports a mesh from the mesh itself, and rebuilds a mesh from splats.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use sn17_environment::file::{key_file, read_within};
use sn17_import::{Up, own_limits, read_upright_and_tell, source_glb_with_notes};
use sn17_splat::Dialect;
use sn17_teams::model::mesh_export::MESH_INCOMPLETE;
use sn17_wire::v1::Warning;

use crate::export::{Fallback, MeshFile};
use crate::mesh::Files;

/// Enough for the header of any splat format.
const START_BYTES: u64 = 256 << 10;

pub(super) fn export(
    input: &Path,
    mesh: MeshFile<'_>,
    is_upside_down: bool,
    up: Option<Up>,
) -> anyhow::Result<Files> {
    let fallback = match read_mesh(input, if is_upside_down { Some(Up::MinusY) } else { up }) {
        Ok((glb, notes)) => match mesh.export_source(glb)? {
            Ok(mut files) => {
                if files.is_source {
                    files.triangles = sn17_export::triangle_count(&files.main)?;
                }
                files.warnings.extend(notes.into_iter().map(|note| Warning::new(MESH_INCOMPLETE, note)));
                return Ok(files);
            }
            Err(fallback) => fallback,
        },
        Err(error) => Fallback::after_error(&error),
    };
    let mut imported = read_upright_and_tell(input, up)?;
    if is_upside_down {
        imported.splats.turn_upside_down();
    }
    let is_mesh = imported.dialect == Dialect::Mesh;
    mesh.rebuild(imported.splats, is_mesh.then_some(&fallback))
}

/// The file as GLB, and what the conversion has left out. Fails for splats.
fn read_mesh(input: &Path, up: Option<Up>) -> anyhow::Result<(Vec<u8>, Vec<String>)> {
    // A scan may have gigabytes, which are not read twice.
    let mut start = Vec::new();
    File::open(input)?.take(START_BYTES).read_to_end(&mut start)?;
    anyhow::ensure!(sn17_splat::inspect(&start).is_err(), "it has the header of a splat file");
    let file = read_within(input, own_limits().compressed_bytes_max)?;
    if is_other_json(&file) {
        key_file::refuse(&start, "a mesh")?;
    }
    source_glb_with_notes(&file, input.parent(), up.into())
}

/// Whether a file is a JSON object without glTF's member `asset`. The converter would take it for an empty scene.
fn is_other_json(file: &[u8]) -> bool {
    let text = str::from_utf8(file).unwrap_or_default().trim_start_matches('\u{feff}');
    text.trim_start().starts_with('{') && !text.contains("\"asset\"")
}
