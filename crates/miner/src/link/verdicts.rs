//! Fetches late verdicts and duels.

use sn17_wire::duels::DuelRecord;
use sn17_wire::feedback::{Feedback, PULL_VERDICTS_PATH};
use sn17_wire::inputs::TASK_ID_HEADER;
use sn17_wire::synapse::{self, AnswerError, DendriteRequest, Signing};

use super::connection::{Link, PULL_TIMEOUT};
use super::error::LinkError;
use super::images::refused;

impl Link {
    /// The public record of a judged duel. `None` if it cannot be fetched.
    pub(crate) async fn duel_record(&self, nonce: u64) -> Option<DuelRecord> {
        let request = self.client.get(format!("{}/duels/{nonce}", self.base)).timeout(PULL_TIMEOUT);
        let (_, _, body) = self.read_response(&mut request.send().await.ok()?).await.ok()?;
        serde_json::from_slice(&body).ok()
    }

    /// `None` if the validator has no such route, like upstream's validators.
    pub(crate) async fn pull_verdicts(&self, tasks: &[String]) -> Result<Option<Feedback>, LinkError> {
        let build = |signing: &Signing<'_>| {
            let mut request =
                DendriteRequest { path: PULL_VERDICTS_PATH, ..synapse::pull_task(&self.axon, signing) };
            request.headers.extend((!tasks.is_empty()).then(|| (TASK_ID_HEADER, tasks.join(","))));
            request
        };
        match self.send_signed(build, PULL_TIMEOUT).await {
            Ok((200, _, body)) => match serde_json::from_slice(&body) {
                Ok(feedback) => Ok(Some(feedback)),
                Err(error) => Err(AnswerError::Malformed(error.to_string()).into()),
            },
            Ok((404, ..)) | Err(LinkError::Foreign { status: 404, .. }) => Ok(None),
            Ok((status, _, body)) => Err(refused(status, &body)),
            Err(error) => Err(error),
        }
    }
}
