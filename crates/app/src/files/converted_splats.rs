//! Caches large splat conversions beside the converted meshes, so that clients can download them from the blob store.

use sn17_core::TaskId;
use sn17_core::state::TaskResult;
use sn17_splat::Export;

use crate::App;
use crate::files::blobs::{blob_if_any, copy};
use crate::files::meshes::delete_if_task_is_gone;
use crate::files::meshes::variants::mesh_key;
use crate::files::names::FileKind;
use crate::ports::{BlobKey, BlobRead, PortResult};

impl App {
    /// The key and the size in bytes of a cached conversion.
    pub async fn converted_splat(
        &self,
        id: TaskId,
        result: &TaskResult,
        format: Export,
    ) -> PortResult<Option<(BlobKey, u64)>> {
        let Some(key) = key_of(id, result, format) else { return Ok(None) };
        Ok(blob_if_any(self, &key).await?.map(|blob| (key, blob.bytes)))
    }

    /// Caches a conversion. Returns `None` if the task was deleted meanwhile, or the format is not cached.
    pub async fn store_converted_splat(
        &self,
        id: TaskId,
        result: &TaskResult,
        format: Export,
        file: BlobRead,
    ) -> PortResult<Option<BlobKey>> {
        let Some(key) = key_of(id, result, format) else { return Ok(None) };
        copy(&*self.ports.blobs, file, &key).await?;
        let kept = delete_if_task_is_gone(&self.ports, id, self.now(), std::slice::from_ref(&key)).await?;
        Ok(kept.ok().map(|()| key))
    }
}

fn key_of(id: TaskId, result: &TaskResult, format: Export) -> Option<BlobKey> {
    let (name, _) = FileKind::converted_splats().find(|(_, known)| *known == format)?;
    Some(mesh_key(id, result.hotkey, name))
}
