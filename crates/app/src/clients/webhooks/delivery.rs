//! Uploads a file of a task's best result to its client's own storage.

use std::sync::atomic::{AtomicU64, Ordering};

use sn17_core::TaskId;
use sn17_core::state::{Delivery, Task, TaskResult};
use sn17_splat::{Export, MeshFormat};
use sn17_teams::model::mesh_export::ExportOptions;

use super::{WebhookOutcome, Webhooks};
use crate::files::blobs::{blob_if_any, whole};
use crate::files::exports::{ExportKind, ExportRequest, MeshExport, NoExport};
use crate::files::meshes::{MeshRequest, NoMesh, make_mesh};
use crate::ports::{BlobKey, BlobRead, PortErrorKind, PortResult};
use crate::{App, FileKind};

/// Memory for all deliveries of a process: enough to convert two million splats, within a function of 512 MB.
const MEMORY_BYTES: u64 = 288 << 20;

/// A part of that memory, which is free again when this is dropped.
struct Memory<'a> {
    all: &'a AtomicU64,
    own: u64,
}

impl Memory<'_> {
    /// Whether there is room for so many more bytes.
    fn grow(&mut self, bytes: u64) -> bool {
        self.own += bytes;
        self.all.fetch_add(bytes, Ordering::Relaxed) + bytes <= MEMORY_BYTES
    }
}

impl Drop for Memory<'_> {
    fn drop(&mut self) {
        self.all.fetch_sub(self.own, Ordering::Relaxed);
    }
}

/// Tries a delivery once. None if it has to wait: for memory, for an original, or after its mesh was made.
pub(super) async fn deliver(
    app: &App,
    sender: &dyn Webhooks,
    id: TaskId,
    task: &Task,
    delivery: &Delivery,
) -> PortResult<Option<WebhookOutcome>> {
    let failed = |reason: &str| Ok(Some(Err(reason.to_owned()).into()));
    let (opened, format) = match task.best().zip(FileKind::named(&delivery.file).ok()) {
        Some((best, FileKind::Picture(picture))) => (app.result_picture(id, best, picture).await, None),
        Some((best, FileKind::Splat(format))) => {
            let opened = blob_if_any(app, &BlobKey(best.blob.clone())).await;
            (opened, (format != Export::Network).then_some(format))
        }
        Some((best, kind @ (FileKind::SourceMesh(_) | FileKind::Preview))) => {
            match open_source_mesh(app, id, task, best, kind).await? {
                Ok(Some(blob)) => (Ok(Some(blob)), None),
                Ok(None) => return Ok(None),
                Err(NoExport::NoSource) => (Ok(None), None),
                Err(NoExport::Failed(reason)) => {
                    return failed(&format!("the source mesh cannot be exported: {reason}"));
                }
                Err(NoExport::Unavailable(reason)) => return failed(reason.words()),
            }
        }
        Some((best, FileKind::Mesh(format))) => {
            let request = MeshRequest::default_as(format);
            match blob_if_any(app, &request.file_key(id, best.hotkey)).await? {
                Some(mesh) if mesh.bytes == 0 => return failed(NoMesh::NoSurface.words()),
                Some(mesh) => (Ok(Some(mesh)), None),
                // The upload is left to the next message: both together could outlast this one's lease.
                None => match make_mesh(app, id, task.owner, best, request).await {
                    Ok(Ok(()) | Err(NoMesh::Busy)) => return Ok(None),
                    Ok(Err(reason)) => return failed(reason.words()),
                    Err(error) => {
                        tracing::error!(task.id = %id, %error, "a mesh cannot be made");
                        return failed("the mesh could not be made");
                    }
                },
            }
        }
        None => (Ok(None), None),
    };
    let mut memory = Memory { all: &app.outbox.held_bytes, own: 0 };
    let read = match opened {
        Ok(Some(read)) => whole(read, &delivery.file, MEMORY_BYTES, |bytes| memory.grow(bytes)).await,
        Ok(None) => return failed("the result has no such file"),
        Err(error) => Err(error),
    };
    let file = match read {
        Ok(file) => Vec::from(file),
        Err(error) if error.kind == PortErrorKind::Throttled => return Ok(None),
        Err(error) => return Err(error),
    };
    if !memory.grow(format.and_then(|format| format.memory_bytes(&file).ok()).unwrap_or(0)) {
        let is_too_large = memory.own > MEMORY_BYTES;
        return if is_too_large {
            failed("the result is too large to be converted: request splat.spz")
        } else {
            Ok(None)
        };
    }
    let limits = app.splat_limits();
    let make = move || match format {
        Some(format) => format.convert(file, &limits).map_err(|error| error.to_string()),
        None => Ok(file),
    };
    Ok(Some(sender.upload(&delivery.url, Box::new(make)).await))
}

/// Opens the stored source mesh, or an export with default options. Returns `None` if the delivery has to wait.
async fn open_source_mesh(
    app: &App,
    id: TaskId,
    task: &Task,
    result: &TaskResult,
    file: FileKind,
) -> PortResult<Result<Option<BlobRead>, NoExport>> {
    if app.source_meshes(id, task).await?.get(&result.hotkey).is_some_and(|offer| !offer.is_ready) {
        return Ok(Ok(None));
    }
    if file == FileKind::SourceMesh(MeshFormat::Glb) {
        let source = app.result_source_mesh(id, task, result).await?;
        return Ok(source.map(|(_, blob)| Some(blob)).ok_or(NoExport::NoSource));
    }
    let kind = if let FileKind::SourceMesh(format) = file {
        ExportKind::File(format, ExportOptions::default())
    } else {
        ExportKind::Preview
    };
    let export = MeshExport { id, task, result, request: ExportRequest { kind, is_public: false } };
    if let Some(cached) = export.cached(app).await? {
        return Ok(cached.map(|mesh| Some(mesh.blob)));
    }
    // As for a rebuilt mesh, the upload is left to the next message.
    Ok(match export.make(app).await? {
        Ok(()) | Err(NoExport::Unavailable(NoMesh::Busy)) => Ok(None),
        Err(reason) => Err(reason),
    })
}
