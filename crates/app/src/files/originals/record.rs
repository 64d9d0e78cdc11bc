//! The record and the blobs of a task's originals.

use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_domain::stored::keys;
use sn17_domain::task::source_mesh::SourceMesh;
use sn17_wire::ss58;

use crate::files::blobs::beside_kept;
use crate::ports::{BlobKey, PortResult};
use crate::{App, records};

/// Where a miner writes. Nothing is served from here, since the miner could replace it after its check.
pub(super) fn upload_key(task: TaskId, hotkey: Hotkey) -> BlobKey {
    BlobKey(format!("submissions/{task}.{}.glb", ss58::encode(&hotkey)))
}

pub(super) fn checked_key(task: TaskId, hotkey: Hotkey) -> BlobKey {
    BlobKey(format!("previews/{task}/{}.original.glb", ss58::encode(&hotkey)))
}

/// None unless the splat is kept or filed.
pub(crate) fn kept_original_key(splat: &str) -> Option<BlobKey> {
    beside_kept(splat, "original.glb")
}

pub(crate) async fn stored_originals(app: &App, task: TaskId) -> PortResult<Vec<SourceMesh>> {
    let now = app.now();
    let mut meshes = originals_as_of(app, task, now).await?;
    meshes.retain(|mesh| !mesh.is_expired(now));
    Ok(meshes)
}

/// All source meshes in the task's record, unless the whole record had expired by `as_of`.
pub(crate) async fn originals_as_of(app: &App, task: TaskId, as_of: UnixMs) -> PortResult<Vec<SourceMesh>> {
    let found = records::read(&*app.ports.ledger, as_of, &keys::source_meshes(task).id).await?;
    Ok(found.map(|found| found.value).unwrap_or_default())
}
