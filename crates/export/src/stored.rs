//! The pipeline as a server calls it, on the stored files of a result.

use std::panic::{AssertUnwindSafe, catch_unwind};

use sn17_splat::{Limits, MeshFormat, MeshOptions};
use sn17_teams::model::mesh_export::ExportOptions;
use sn17_wire::v1::Warning;

use crate::{Outcome, Request, from_source, from_splats};

/// A file with its warnings, or `None` if the source already meets the request. The error is for the client.
type Exported = Result<Option<(Vec<u8>, Vec<Warning>)>, String>;

/// Exports a source mesh, or rebuilds the mesh from the result's SPZ file if the source cannot meet the request.
///
/// # Errors
/// As [`from_source`] and [`from_splats`].
pub fn export(
    glb: &[u8],
    spz: &[u8],
    limits: &Limits,
    format: MeshFormat,
    options: ExportOptions,
) -> Exported {
    let request = Request { format, options, obj_name: None };
    finish(|| match from_source(glb, request)? {
        Outcome::NeedsRebuild(rebuild) => {
            // A larger rebuild would take more memory than a server has for it, and gains no detail.
            let triangles = options.triangles.map(|budget| budget.min(*MeshOptions::TRIANGLES.end()));
            let request = Request { options: ExportOptions { triangles, ..options }, ..request };
            from_splats(sn17_splat::decode(spz, limits)?, request, Some(&rebuild)).map(Outcome::Exported)
        }
        outcome @ (Outcome::Unchanged | Outcome::Exported(_)) => Ok(outcome),
    })
}

/// # Errors
/// As [`crate::preview`].
pub fn preview(glb: &[u8]) -> Exported {
    finish(|| crate::preview(glb))
}

/// A panic in a library becomes an error, which the server caches instead of repeating the work for every retry.
fn finish(work: impl FnOnce() -> anyhow::Result<Outcome>) -> Exported {
    let outcome =
        catch_unwind(AssertUnwindSafe(work)).map_err(|_| "the exporter has crashed on this file")?;
    match outcome.map_err(|error| format!("{error:#}"))? {
        Outcome::Exported(export) => Ok(Some((export.file, export.warnings))),
        Outcome::Unchanged | Outcome::NeedsRebuild(_) => Ok(None),
    }
}
