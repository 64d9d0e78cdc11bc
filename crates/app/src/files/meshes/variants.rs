//! The blob keys of converted meshes, and the limit on mesh variants. A variant has a custom triangle count, size or origin.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_domain::record::RecordKey;
use sn17_splat::{MeshFormat, MeshOptions};
use sn17_wire::ss58;

use crate::App;
use crate::ports::{BlobKey, PortResult};
use crate::records::{self, Record};
use crate::transaction::transact;

/// Maximum number of variants per task: first for the task's client, then for all visitors of its public link together.
const FILES_MAX: [usize; 2] = [48, 12];
/// The lifetime of the `Variants` record, which is longer than any store keeps a mesh.
const NOTED_SECS: u64 = 4 * 24 * 3600;

#[derive(Clone, Copy, Debug)]
pub struct MeshRequest {
    pub format: MeshFormat,
    pub options: MeshOptions,
    /// Whether the request comes through a public link.
    pub is_public: bool,
}

/// The blob names of a task's mesh variants.
#[derive(Default, Serialize, Deserialize)]
struct Variants {
    /// Indexed like [`FILES_MAX`].
    files: [BTreeSet<String>; 2],
    surfaces: BTreeSet<String>,
    until: Option<UnixMs>,
}

impl Record for Variants {
    const KIND: &'static str = "mesh-choices";

    fn expires(&self) -> Option<UnixMs> {
        self.until
    }
}

fn key(task: TaskId, hotkey: Hotkey, rest: &str) -> BlobKey {
    BlobKey(format!("previews/meshes/{task}.{}.{rest}", ss58::encode(&hotkey)))
}

impl MeshRequest {
    pub const fn default_as(format: MeshFormat) -> Self {
        Self { format, options: MeshOptions::DEFAULT, is_public: false }
    }

    /// An empty blob records that the result has no surface, so that the conversion is not repeated.
    pub fn file_key(self, task: TaskId, hotkey: Hotkey) -> BlobKey {
        let MeshOptions { triangles, size_mm, on_base, .. } = self.options;
        let extension = self.format.ending();
        if self.options == MeshOptions::DEFAULT {
            return key(task, hotkey, extension);
        }
        key(task, hotkey, &format!("{triangles}-{}-{on_base}.{extension}", size_mm.unwrap_or(0.0)))
    }

    pub(super) fn surface_key(self, task: TaskId, hotkey: Hotkey) -> BlobKey {
        key(task, hotkey, &format!("{}.surface", self.options.triangles))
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
    let key = RecordKey::<Variants>::new(task.to_string());
    let audience = usize::from(request.is_public);
    transact(app, move |tx| {
        let mut variants = tx.get(&key)?.unwrap_or_default();
        variants.until = Some(tx.now.plus_secs(NOTED_SECS));
        variants.files[audience].insert(request.file_key(task, hotkey).0);
        variants.surfaces.insert(request.surface_key(task, hotkey).0);
        let is_allowed = variants.files[audience].len() <= FILES_MAX[audience];
        if is_allowed {
            tx.put(&key, &variants)?;
        }
        Ok(is_allowed)
    })
    .await
}

/// All possible blobs of the meshes that were converted from these miners' results.
pub(crate) async fn mesh_blobs(app: &App, task: TaskId, miners: &[Hotkey]) -> PortResult<Vec<BlobKey>> {
    let found = records::read::<Variants>(&*app.ports.ledger, app.now(), &task.to_string()).await?;
    let Variants { files, surfaces, .. } = found.map(|found| found.value).unwrap_or_default();
    let mut blobs: Vec<BlobKey> = files.into_iter().flatten().chain(surfaces).map(BlobKey).collect();
    for &hotkey in miners {
        blobs.push(MeshRequest::default_as(MeshFormat::Glb).surface_key(task, hotkey));
        blobs.extend(
            MeshFormat::ALL.iter().map(|format| MeshRequest::default_as(*format).file_key(task, hotkey)),
        );
    }
    Ok(blobs)
}
