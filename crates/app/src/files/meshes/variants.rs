//! The blob keys of converted meshes, and the limit on mesh variants. A variant has a custom triangle count, size or origin.

use sn17_core::{Hotkey, TaskId, ss58};
use sn17_splat::{MeshFormat, MeshOptions, Origin, Scale};
use sn17_teams::model::keys;
use sn17_teams::model::mesh_variants::MeshVariants;

use crate::App;
use crate::files::names::FileKind;
use crate::ports::{BlobKey, PortResult};
use crate::transaction::transact;

#[derive(Clone, Copy, Debug)]
pub struct MeshRequest {
    pub format: MeshFormat,
    pub options: MeshOptions,
    /// Whether the request comes through a public link.
    pub is_public: bool,
}

pub(crate) fn mesh_key(task: TaskId, hotkey: Hotkey, rest: &str) -> BlobKey {
    BlobKey(format!("previews/meshes/{task}.{}.{rest}", ss58::encode(&hotkey)))
}

impl MeshRequest {
    pub const fn default_as(format: MeshFormat) -> Self {
        Self { format, options: MeshOptions::DEFAULT, is_public: false }
    }

    /// An empty blob records that the result has no surface, so that the conversion is not repeated.
    pub fn file_key(self, task: TaskId, hotkey: Hotkey) -> BlobKey {
        let MeshOptions { triangles, scale, origin } = self.options;
        let extension = self.format.ending();
        if self.options == MeshOptions::DEFAULT {
            return mesh_key(task, hotkey, extension);
        }
        let length = match scale {
            None => "0".to_owned(),
            Some(Scale::LongestSide(millimetres)) => millimetres.to_string(),
            Some(Scale::Height(millimetres)) => format!("{millimetres}high"),
        };
        // Stored keys have `false` for the default origin, and `true` for the base.
        let origin = match origin {
            None => "false",
            Some(Origin::Base) => "true",
            Some(origin @ (Origin::Center | Origin::Source)) => origin.name(),
        };
        mesh_key(task, hotkey, &format!("{triangles}-{length}-{origin}.{extension}"))
    }

    pub(super) fn surface_key(self, task: TaskId, hotkey: Hotkey) -> BlobKey {
        mesh_key(task, hotkey, &format!("{}.surface", self.options.triangles))
    }
}

/// Counts a variant before it is created. Returns false if the variant would exceed the limit.
pub(super) async fn count_variant(
    app: &App,
    task: TaskId,
    hotkey: Hotkey,
    request: MeshRequest,
) -> PortResult<bool> {
    if request.options == MeshOptions::DEFAULT {
        return Ok(true);
    }
    transact(app, move |tx| {
        let stored = tx.get(&keys::mesh_variants(task))?.unwrap_or_default();
        let file = request.file_key(task, hotkey).0;
        let surface = request.surface_key(task, hotkey).0;
        let Some(variants) = stored.with(file, surface, request.is_public, tx.now) else { return Ok(false) };
        tx.put(&keys::mesh_variants(task), &variants)?;
        Ok(true)
    })
    .await
}

/// All possible blobs of the meshes and splats that were converted from these miners' results.
pub(crate) async fn mesh_blobs(app: &App, task: TaskId, miners: &[Hotkey]) -> PortResult<Vec<BlobKey>> {
    let variants: MeshVariants = app.record(&keys::mesh_variants(task).id).await?.unwrap_or_default();
    let mut blobs: Vec<BlobKey> = variants.into_blobs().map(BlobKey).collect();
    for &hotkey in miners {
        blobs.extend(FileKind::converted_splats().map(|(name, _)| mesh_key(task, hotkey, name)));
        blobs.push(MeshRequest::default_as(MeshFormat::Glb).surface_key(task, hotkey));
        blobs.extend(
            MeshFormat::ALL.iter().map(|format| MeshRequest::default_as(*format).file_key(task, hotkey)),
        );
    }
    Ok(blobs)
}
