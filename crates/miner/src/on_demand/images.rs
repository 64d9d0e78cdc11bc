//! Loads a task's further views before an attempt, and stores the generated image after it.

use std::time::Duration;

use sn17_core::TaskId;
use sn17_generator::{Inputs, Order, invalid_task, not_started};
use sn17_teams::model::category::Category;
use sn17_wire::inputs::TaskInputs;

use super::network::Network;
use super::shift::Shift;
use crate::requests::may_pass;

/// The object waits for the upload of the image, so the upload is not retried for long.
const UPLOAD_ATTEMPTS_MAX: u32 = 3;
const UPLOAD_RETRY_AFTER: Duration = Duration::from_secs(1);

impl<N: Network> Shift<'_, N> {
    pub(super) async fn load_inputs(&self, id: TaskId, described: &TaskInputs) -> anyhow::Result<Inputs> {
        let mut inputs = Inputs { options: described.options.clone(), ..Inputs::default() };
        for view in described.views.keys().copied() {
            let image = self.link.pull_view(id, view).await.map_err(|error| {
                not_started(Category::Unreachable, format!("the {view} view cannot be downloaded: {error}"))
            })?;
            // A job that is paid for already has its images. Only the names of the views still select its steps.
            let image = image.or_else(|| self.has_paid_job(id).then(Vec::new)).ok_or_else(|| {
                invalid_task(format!(
                    "the network has lost the {view} view; send the images again in a new task"
                ))
            })?;
            inputs.views.insert(view, image);
        }
        Ok(inputs)
    }

    /// A failure is only logged, because the object matters more than its image.
    pub(super) async fn submit_generated_image(&self, id: TaskId, order: &Order<'_>) {
        let Some(image) = order.take_generated_image().await else { return };
        for attempt in 1..=UPLOAD_ATTEMPTS_MAX {
            let Err(error) = self.link.submit_image(id, &image).await else { return };
            if attempt == UPLOAD_ATTEMPTS_MAX || !may_pass(&error) {
                tracing::warn!(task.id = %id, "the generated image is not stored with the result: {error}");
                return;
            }
            tokio::time::sleep(UPLOAD_RETRY_AFTER).await;
        }
    }
}
