//! Restarts the lifetime of the files and submissions that a task still needs.

use sn17_core::state::{Prompt, SubmissionState, Task};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_teams::decisions::queue::clockless;
use sn17_teams::model::uptime::RENEWED_FROM_SECS;

use crate::App;
use crate::files::attached_images::{uploaded_attachments, uploaded_image_key};
use crate::files::blobs::{blob_if_any, copy};
use crate::files::pictures::bundle_key;
use crate::files::source_meshes::renew_source_meshes;
use crate::ports::{BlobKey, PortResult};
use crate::transaction::transact_at;

/// Restarts the lifetime of an open task's files and submissions (BL-1).
pub(crate) async fn renew(app: &App, id: TaskId, task: &Task, as_of: UnixMs) -> PortResult<()> {
    let mut blobs = uploaded_attachments(id, task);
    if let Prompt::Image { blob, .. } = &task.prompt {
        blobs.push(BlobKey(blob.clone()));
    }
    if !task.holders.is_empty() {
        let now = app.now();
        let miners: Vec<Hotkey> = task.holders.iter().map(|holder| holder.hotkey).collect();
        let splats =
            transact_at(app, as_of, move |tx| clockless::renew_submissions(tx, id, &miners, now)).await?;
        blobs.extend(splats.into_iter().map(BlobKey));
        blobs.extend(task.holders.iter().map(|holder| bundle_key(id, holder.hotkey)));
        blobs.extend(renew_source_meshes(app, id, as_of).await?);
    }
    renew_blobs(app, blobs).await
}

/// Renews an ended task's late results that are not scored yet. A result can be archived only after it is scored.
pub(crate) async fn renew_late_results(app: &App, id: TaskId, task: &Task) -> PortResult<()> {
    let now = app.now();
    let Some(ended) = task.state.ended().filter(|ended| now >= ended.plus_secs(RENEWED_FROM_SECS)) else {
        return Ok(());
    };
    for hotkey in task.holders.iter().filter(|holder| !holder.finished).map(|holder| holder.hotkey) {
        let splats =
            transact_at(app, ended, move |tx| match tx.submission(id, hotkey)?.map(|late| &late.state) {
                Some(SubmissionState::Submitted { .. }) => {
                    clockless::renew_submissions(tx, id, &[hotkey], now)
                }
                Some(_) | None => Ok(Vec::new()),
            })
            .await?;
        let image = (!splats.is_empty()).then(|| uploaded_image_key(id, hotkey));
        renew_blobs(app, splats.into_iter().map(BlobKey).chain(image).collect()).await?;
    }
    Ok(())
}

async fn renew_blobs(app: &App, blobs: Vec<BlobKey>) -> PortResult<()> {
    // A store deletes files by age, and copying a file onto itself resets its age.
    for key in blobs {
        if let Some(blob) = blob_if_any(app, &key).await? {
            copy(&*app.ports.blobs, blob, &key).await?;
        }
    }
    Ok(())
}
