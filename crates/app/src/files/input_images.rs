//! Finds the input image of a task for miners and scorers, and fails a task whose image is lost.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use sn17_core::state::{Prompt, Task};
use sn17_core::task::ending;
use sn17_core::{TaskId, library};

use crate::App;
use crate::files::blobs::{blob_if_any, whole};
use crate::ports::{BlobKey, BlobRead, PortErrorKind, PortResult};
use crate::transaction::transact;

const IMAGE_LOST: &str = "the network has lost the task's input image; send the image again in a new task";

/// Reads the image that an assignment or a submission names. A late result can outlive that blob, so the library's copy is
/// the fallback. `has_room` gets the size before the image is read.
pub(crate) async fn input_image(
    app: &App,
    blob: &str,
    has_room: impl FnOnce(u64) -> bool + Send,
) -> PortResult<Bytes> {
    let image = match app.ports.blobs.get(&BlobKey(blob.to_owned())).await {
        Err(error) if error.kind == PortErrorKind::NotFound && app.policy.has_entries() => {
            let id = blob.strip_prefix("prompts/").and_then(|id| id.parse().ok()).ok_or(error)?;
            app.ports.blobs.get(&BlobKey(library::prompt_blob(id))).await?
        }
        image => image?,
    };
    whole(image, blob, app.policy.tasks.image_bytes_max as u64, has_room).await
}

/// Fails a task whose input image is lost. Otherwise every miner would get the task in turn and be blamed for the failure.
pub(crate) async fn fail_for_lost_image(app: &App, id: TaskId) -> PortResult<()> {
    if app.policy.presence_rules().is_none() {
        return Ok(());
    }
    transact(app, move |tx| ending::fail(tx, id, IMAGE_LOST)).await
}

impl App {
    /// The task's input image. `None` for a text prompt.
    pub async fn prompt_picture(&self, task: &Task) -> PortResult<Option<BlobRead>> {
        match &task.prompt {
            Prompt::Image { blob, .. } => blob_if_any(self, &BlobKey(blob.clone())).await,
            Prompt::Text(_) => Ok(None),
        }
    }
}

/// The prompt as a string: the text, or the image in base64.
pub(crate) async fn prompt_text(app: &App, prompt: &Prompt) -> PortResult<String> {
    prompt_text_within(app, prompt, |_| true).await
}

pub(crate) async fn prompt_text_within(
    app: &App,
    prompt: &Prompt,
    has_room: impl FnOnce(u64) -> bool + Send,
) -> PortResult<String> {
    match prompt {
        Prompt::Text(text) => Ok(text.clone()),
        Prompt::Image { blob, .. } => Ok(STANDARD.encode(input_image(app, blob, has_room).await?)),
    }
}

/// The blob of a task's input image.
pub(crate) fn prompt_key(id: TaskId) -> BlobKey {
    BlobKey(format!("prompts/{id}"))
}
