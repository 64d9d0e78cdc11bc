//! Downloads a task's further views, and uploads the image that was generated from a text prompt.

use sn17_core::TaskId;
use sn17_teams::decisions::generated_image::SUBMIT_IMAGE_PATH;
use sn17_wire::inputs::{PULL_VIEW_PATH, TASK_ID_HEADER, VIEW_HEADER, View};
use sn17_wire::synapse::{self, AnswerError, DendriteRequest, Signing};

use super::connection::{Link, PULL_TIMEOUT};
use super::error::{LinkError, excerpt};
use super::signing::BINARY;

impl Link {
    /// `None` if the network does not have the view.
    pub(crate) async fn pull_view(&self, task: TaskId, view: View) -> Result<Option<Vec<u8>>, LinkError> {
        let build = |signing: &Signing<'_>| {
            let mut request = self.request_about(task, PULL_VIEW_PATH, signing);
            request.headers.push((VIEW_HEADER, view.name().to_owned()));
            request
        };
        match self.send_signed(build, PULL_TIMEOUT).await? {
            (200, _, image) => Ok(Some(image)),
            (404, ..) => Ok(None),
            (status, _, body) => Err(refused(status, &body)),
        }
    }

    pub(crate) async fn submit_image(&self, task: TaskId, image: &[u8]) -> Result<(), LinkError> {
        let build = |signing: &Signing<'_>| {
            let mut request = self.request_about(task, SUBMIT_IMAGE_PATH, signing);
            request.headers.retain(|(name, _)| *name != "content-type");
            request.headers.push(("content-type", BINARY.to_owned()));
            DendriteRequest { body: image.to_vec(), ..request }
        };
        match self.send_signed(build, PULL_TIMEOUT).await? {
            (200, ..) => Ok(()),
            (status, _, body) => Err(refused(status, &body)),
        }
    }

    /// These routes take the signed headers of a pull.
    fn request_about(&self, task: TaskId, path: &'static str, signing: &Signing<'_>) -> DendriteRequest {
        let mut request = DendriteRequest { path, ..synapse::pull_task(&self.axon, signing) };
        request.headers.push((TASK_ID_HEADER, task.to_string()));
        request
    }
}

pub(super) fn refused(status: u16, body: &[u8]) -> LinkError {
    AnswerError::Refused { status, message: excerpt(body) }.into()
}
