//! The images that accompany other files: a task's further views lie beside its input image, and an image that a miner generated
//! from the text prompt lies beside that miner's splat.

use sn17_core::state::{Prompt, Task};
use sn17_core::{Hotkey, TaskId, library, ss58};
use sn17_teams::model::library::filing::Plan;
use sn17_teams::model::task::metadata::TaskMetadata;
use sn17_wire::inputs::View;

use crate::App;
use crate::files::blobs::{beside_kept, blob_if_any, copy_if_any};
use crate::files::input_images::prompt_key;
use crate::ports::{BlobKey, BlobRead, PortResult};

/// `front` is the blob of the task's input image.
pub(crate) fn view_key(front: &str, view: View) -> BlobKey {
    match view {
        View::Front => BlobKey(front.to_owned()),
        View::Left | View::Back | View::Right => BlobKey(format!("{front}.{view}")),
    }
}

/// The blobs of all further views that a task with this input image may have.
pub(crate) fn view_keys(front: &str) -> [BlobKey; 3] {
    View::EXTRA.map(|view| view_key(front, view))
}

/// Where a generated image is until its result is kept or archived.
pub(crate) fn uploaded_image_key(id: TaskId, hotkey: Hotkey) -> BlobKey {
    BlobKey(format!("submissions/{id}.{}.image", ss58::encode(&hotkey)))
}

/// `None` unless the splat is kept or archived.
pub(crate) fn kept_image_key(splat: &str) -> Option<BlobKey> {
    beside_kept(splat, "image")
}

/// The blobs to which a task's views or generated images may have been uploaded. These blobs expire unless they are renewed.
pub(crate) fn uploaded_attachments(id: TaskId, task: &Task) -> Vec<BlobKey> {
    match task.prompt {
        Prompt::Image { .. } => view_keys(&prompt_key(id).0).into(),
        Prompt::Text(_) => task.holders.iter().map(|holder| uploaded_image_key(id, holder.hotkey)).collect(),
    }
}

impl App {
    /// `None` if the task has no such view.
    pub async fn view_image(&self, task: &Task, view: View) -> PortResult<Option<BlobRead>> {
        match &task.prompt {
            Prompt::Image { blob, .. } => blob_if_any(self, &view_key(blob, view)).await,
            Prompt::Text(_) => Ok(None),
        }
    }

    /// The image that this miner has generated from the task's text prompt.
    pub async fn generated_image(
        &self,
        id: TaskId,
        task: &Task,
        hotkey: Hotkey,
    ) -> PortResult<Option<BlobRead>> {
        let archived = task.retention.is_library().then(|| library::splat_blob(id, &hotkey));
        let result = task.results.iter().find(|result| result.hotkey == hotkey);
        let kept = result.and_then(|result| kept_image_key(&result.blob));
        let kept = kept.or_else(|| kept_image_key(&archived?));
        for key in kept.into_iter().chain([uploaded_image_key(id, hotkey)]) {
            if let Some(image) = blob_if_any(self, &key).await? {
                return Ok(Some(image));
            }
        }
        Ok(None)
    }
}

/// Copies the images that belong to the files of an archiving plan. Returns the number of bytes.
pub(crate) async fn archive_attachments(app: &App, plan: &Plan, metadata: &TaskMetadata) -> PortResult<u64> {
    let mut bytes = 0;
    if plan.picture.is_some() {
        bytes += copy_views(app, &plan.task, metadata, &library::prompt_blob(plan.id)).await?;
    }
    for object in plan.objects.iter().filter(|object| metadata.generated_images.contains(&object.hotkey)) {
        let image = app.generated_image(plan.id, &plan.task, object.hotkey).await?;
        bytes +=
            copy_if_any(app, image, kept_image_key(&library::splat_blob(plan.id, &object.hotkey))).await?;
    }
    Ok(bytes)
}

/// Copies a task's images beside the blobs that `kept` names. Returns the number of bytes.
pub(crate) async fn keep_attachments(
    app: &App,
    id: TaskId,
    task: &Task,
    kept: &Task,
    metadata: &TaskMetadata,
) -> PortResult<u64> {
    let mut bytes = 0;
    if let Prompt::Image { blob, .. } = &kept.prompt {
        bytes += copy_views(app, task, metadata, blob).await?;
    }
    for result in kept.results.iter().filter(|result| metadata.generated_images.contains(&result.hotkey)) {
        let image = app.generated_image(id, task, result.hotkey).await?;
        bytes += copy_if_any(app, image, kept_image_key(&result.blob)).await?;
    }
    Ok(bytes)
}

async fn copy_views(app: &App, task: &Task, metadata: &TaskMetadata, new_front: &str) -> PortResult<u64> {
    let mut bytes = 0;
    for view in metadata.inputs.views.keys().copied() {
        bytes += copy_if_any(app, app.view_image(task, view).await?, Some(view_key(new_front, view))).await?;
    }
    Ok(bytes)
}
