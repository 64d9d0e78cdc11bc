//! Submits results.

use reqwest::header::HeaderValue;
use sn17_core::spending::Spent;
use sn17_domain::report::Report;
use sn17_program::host;
use sn17_wire::originals::{BYTES_HEADER, TICKET_HEADER};
use sn17_wire::report::REPORT_HEADER;
use sn17_wire::synapse::{self, Feedback, Signing, Submission};
use sn17_wire::v1::Warning;

use super::connection::{Link, RESPONSE_TIMEOUT};
use super::error::LinkError;
use super::signing::now_nanos;
use crate::outbox::Announcement;

/// Timeout for a verdict, as in the upstream miner.
const SUBMIT_TIMEOUT_SECS: f64 = 300.0;

/// Metadata sent in a submission's headers. Validators ignore the headers that they do not support.
#[derive(Default)]
pub(crate) struct SubmitNotes {
    pub(crate) source_mesh: Option<Announcement>,
    /// Why the result is empty.
    pub(crate) error: Option<String>,
    pub(crate) spent: Option<Spent>,
    pub(crate) warnings: Vec<Warning>,
}

/// The response to a submission.
#[derive(Clone, Debug)]
pub struct MinerFeedback {
    pub feedback: Option<Feedback>,
    /// When the next pull is allowed, in Unix seconds.
    pub cooldown_until: u64,
    pub message: String,
    /// Authorises the upload of the source mesh, if the network requests the mesh.
    pub(crate) ticket: Option<String>,
}

impl MinerFeedback {
    /// Whether the validator ignored the submission.
    pub(crate) fn is_ignored(&self) -> bool {
        self.message.starts_with("Unchanged")
    }
}

impl Link {
    /// Submits a result. An empty result means that the miner declines the task.
    pub async fn submit(
        &self,
        task_id: &str,
        prompt: &str,
        results: &[u8],
    ) -> Result<MinerFeedback, LinkError> {
        self.submit_with(task_id, prompt, results, &SubmitNotes::default()).await
    }

    pub(crate) async fn submit_with(
        &self,
        task_id: &str,
        prompt: &str,
        results: &[u8],
        notes: &SubmitNotes,
    ) -> Result<MinerFeedback, LinkError> {
        let submission = Submission {
            task_id,
            prompt,
            results,
            submit_time: i64::try_from(now_nanos()).unwrap_or(i64::MAX),
            timeout_secs: SUBMIT_TIMEOUT_SECS,
            randomness: host::random_secret(),
        };
        let build = |signing: &Signing<'_>| {
            let mut request = synapse::submit_results(&self.axon, signing, &submission);
            if let Some(source_mesh) = notes.source_mesh.as_ref().filter(|_| !results.is_empty()) {
                request.headers.push((BYTES_HEADER, source_mesh.bytes.to_string()));
                request.headers.push((TICKET_HEADER, source_mesh.ticket.clone()));
            }
            let report = Report {
                error: notes.error.clone(),
                spent: notes.spent,
                warnings: notes.warnings.clone(),
                ..Report::default()
            };
            request.headers.extend(report.to_header().map(|report| (REPORT_HEADER, report)));
            request
        };
        let (status, headers, body) = self.send_signed(build, RESPONSE_TIMEOUT).await?;
        let lookup = |name: &str| headers.get(name).map(HeaderValue::as_bytes);
        let (feedback, cooldown_until, message) = synapse::parse_submit_results(status, lookup, &body)?;
        let ticket = headers.get(TICKET_HEADER).and_then(|ticket| ticket.to_str().ok()).map(str::to_owned);
        Ok(MinerFeedback { feedback, cooldown_until, message, ticket })
    }
}
