//! Locates, renews and serves source meshes. `miners::source_meshes` receives them from miners.

use std::collections::BTreeMap;

use sn17_core::state::{Key, Task, TaskResult};
use sn17_core::{Hotkey, TaskId, UnixMs, ss58};
use sn17_teams::decisions::source_meshes::{self, SourceMeshOffer};
use sn17_teams::model::keys;
use sn17_teams::model::task::metadata::{TaskMetadata, has_labels};
use sn17_teams::model::task::results;
use sn17_teams::model::task::source_mesh::{SourceMesh, SourceMeshes};

use crate::files::blobs::{beside_kept, blob_if_any};
use crate::files::results::withholds_files;
use crate::ports::{BlobKey, BlobRead, PortResult};
use crate::transaction::{transact, transact_at};
use crate::{App, records};

/// How long a request waits for a pending source mesh. The wait and the fallback conversion together fit a CDN's 30 s timeout.
const WAIT_SECS: u64 = 12;
const POLL_MS: u64 = 400;

impl App {
    /// The ready or pending source meshes of a task, by miner. Includes the source meshes of rejected results.
    pub async fn source_meshes(
        &self,
        id: TaskId,
        task: &Task,
    ) -> PortResult<BTreeMap<Hotkey, SourceMeshOffer>> {
        offers_and_gaps(self, id, task, &mut TaskMetadata::default()).await
    }

    /// Opens a result's source mesh. Waits briefly if the mesh is pending.
    pub async fn result_source_mesh(
        &self,
        id: TaskId,
        task: &Task,
        result: &TaskResult,
    ) -> PortResult<Option<(BlobKey, BlobRead)>> {
        let until = self.now().plus_secs(WAIT_SECS);
        while let Some(offer) = self.source_meshes(id, task).await?.remove(&result.hotkey) {
            if offer.is_ready {
                let key = kept_source_mesh_key(&result.blob)
                    .filter(|_| offer.is_kept)
                    .unwrap_or_else(|| checked_key(id, result.hotkey));
                return Ok(blob_if_any(self, &key).await?.map(|blob| (key, blob)));
            }
            if self.now() >= until {
                break;
            }
            // The ledger has this crate's only timer: a watch for a revision that never comes.
            self.ports.ledger.watch(&Key::Task(id), u64::MAX, UnixMs(self.now().0 + POLL_MS)).await?;
        }
        Ok(None)
    }
}

/// Like [`App::source_meshes`], but also updates the mesh gaps in `metadata` from the same read.
pub(crate) async fn offers_and_gaps(
    app: &App,
    id: TaskId,
    task: &Task,
    metadata: &mut TaskMetadata,
) -> PortResult<BTreeMap<Hotkey, SourceMeshOffer>> {
    let has_any = task.holders.iter().any(|holder| results::is_delivered(task, holder.hotkey, &app.policy));
    if !has_any || withholds_files(app, task) {
        return Ok(BTreeMap::new());
    }
    let all = stored_source_meshes(app, id).await?;
    source_meshes::show_gaps(metadata, &all, task, app.now(), &app.policy);
    Ok(source_meshes::offers(&all, task, app.now(), &app.policy))
}

/// Stores the mesh gaps in the task's metadata, which lists read and which lives as long as the task.
pub(crate) async fn store_mesh_gaps(app: &App, id: TaskId, task: &Task) -> PortResult<()> {
    if !has_labels(task, &app.policy) {
        return Ok(());
    }
    let owner = task.owner;
    transact(app, move |tx| source_meshes::store_gaps(tx, id, owner)).await
}

/// Restarts the lifetime of the source meshes that had not expired by `as_of`. Returns their possible blobs.
pub(crate) async fn renew_source_meshes(app: &App, id: TaskId, as_of: UnixMs) -> PortResult<Vec<BlobKey>> {
    let now = app.now();
    transact_at(app, as_of, move |tx| source_meshes::renew(tx, id, now)).await?;
    source_mesh_blobs(app, id).await
}

/// The possible blobs of a task's source meshes, excluding kept and archived copies.
pub(crate) async fn source_mesh_blobs(app: &App, id: TaskId) -> PortResult<Vec<BlobKey>> {
    let all = stored_source_meshes(app, id).await?;
    Ok(all.iter().flat_map(|one| [upload_key(id, one.hotkey), checked_key(id, one.hotkey)]).collect())
}

/// The blob to which a miner uploads. This blob is never served, because the miner could replace it after the check.
pub(crate) fn upload_key(task: TaskId, hotkey: Hotkey) -> BlobKey {
    BlobKey(format!("submissions/{task}.{}.glb", ss58::encode(&hotkey)))
}

pub(crate) fn checked_key(task: TaskId, hotkey: Hotkey) -> BlobKey {
    BlobKey(format!("previews/{task}/{}.original.glb", ss58::encode(&hotkey)))
}

/// Returns `None` unless the splat is kept or archived.
pub(crate) fn kept_source_mesh_key(splat: &str) -> Option<BlobKey> {
    beside_kept(splat, "original.glb")
}

pub(crate) async fn stored_source_meshes(app: &App, task: TaskId) -> PortResult<Vec<SourceMesh>> {
    let now = app.now();
    let mut meshes = source_meshes_as_of(app, task, now).await?;
    meshes.retain(|mesh| !mesh.is_expired(now));
    Ok(meshes)
}

/// All source meshes in the task's record, unless the whole record had expired by `as_of`.
pub(crate) async fn source_meshes_as_of(
    app: &App,
    task: TaskId,
    as_of: UnixMs,
) -> PortResult<Vec<SourceMesh>> {
    let found =
        records::read::<SourceMeshes>(&*app.ports.ledger, as_of, &keys::source_meshes(task).id).await?;
    Ok(found.map(|found| found.value.0).unwrap_or_default())
}
