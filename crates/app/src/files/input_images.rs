//! Finds the input image of a task for miners and scorers, and fails a task whose image is lost.

use bytes::Bytes;
use sn17_core::library::filing;
use sn17_core::{TaskId, task};

use crate::App;
use crate::files::blobs::whole;
use crate::ports::{BlobKey, PortErrorKind, PortResult};
use crate::transaction::change_task;

const IMAGE_LOST: &str = "the network has lost the task's input image; send the image again in a new task";

/// Reads the image that an assignment or a submission names. A late result can outlive that blob, so the library's copy is
/// the fallback. `has_room` gets the size before the image is read.
pub(crate) async fn input_image(
    app: &App,
    blob: &str,
    has_room: impl FnOnce(u64) -> bool + Send,
) -> PortResult<Bytes> {
    let image = match app.ports.blobs.get(&BlobKey(blob.to_owned())).await {
        Err(error) if error.kind == PortErrorKind::NotFound && app.regime.has_entries() => {
            let id = blob.strip_prefix("prompts/").and_then(|id| id.parse().ok()).ok_or(error)?;
            app.ports.blobs.get(&BlobKey(filing::prompt_blob(id))).await?
        }
        image => image?,
    };
    whole(image, blob, app.policy.tasks.image_bytes_max as u64, has_room).await
}

/// Without this, every miner would be given the task in turn, and then be blamed for its failure.
pub(crate) async fn fail_for_lost_image(app: &App, id: TaskId) -> PortResult<()> {
    if app.regime.presence_rules().is_none() {
        return Ok(());
    }
    let (now, policy) = (app.now(), app.policy);
    change_task(app, id, move |view| task::fail(view, id, IMAGE_LOST, now, &policy)).await
}
