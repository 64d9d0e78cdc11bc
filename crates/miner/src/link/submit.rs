//! Submits results.

use reqwest::header::HeaderValue;
use sn17_core::spending::Spent;
use sn17_program::host;
use sn17_wire::originals::{BYTES_HEADER, TICKET_HEADER};
use sn17_wire::report::{REPORT_HEADER, Report};
use sn17_wire::synapse::{self, Feedback, Signing, Submission};
use sn17_wire::v1::Warning;

use super::connection::{ANSWER_WITHIN, Link};
use super::error::LinkError;
use super::signing::nanoseconds;
use crate::outbox::Announcement;

/// Longest wait for a verdict, the same as the subnet's own miner's.
const SUBMIT_TIMEOUT_SECS: f64 = 300.0;

/// What a submission says besides its result. Validators that know nothing of it ignore it.
#[derive(Default)]
pub(crate) struct SubmitNotes {
    pub(crate) original: Option<Announcement>,
    /// Why the result is empty.
    pub(crate) error: Option<String>,
    pub(crate) spent: Option<Spent>,
    pub(crate) warnings: Vec<Warning>,
}

/// The answer to a submission.
#[derive(Clone, Debug)]
pub struct MinerFeedback {
    pub feedback: Option<Feedback>,
    /// When the next pull is allowed, in Unix seconds.
    pub cooldown_until: u64,
    pub message: String,
    /// Allows the upload of the generator's own mesh, if the network wants that.
    pub(crate) ticket: Option<String>,
}

impl MinerFeedback {
    /// Whether the validator has not taken the submission.
    pub(crate) fn is_ignored(&self) -> bool {
        self.message.starts_with("Unchanged")
    }
}

impl Link {
    /// Submits a result. An empty one means that the miner passes on the task.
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
            submit_time: i64::try_from(nanoseconds()).unwrap_or(i64::MAX),
            timeout_secs: SUBMIT_TIMEOUT_SECS,
            randomness: host::random_secret(),
        };
        let build = |signing: &Signing<'_>| {
            let mut request = synapse::submit_results(&self.axon, signing, &submission);
            if let Some(original) = notes.original.as_ref().filter(|_| !results.is_empty()) {
                request.headers.push((BYTES_HEADER, original.bytes.to_string()));
                request.headers.push((TICKET_HEADER, original.ticket.clone()));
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
        let (status, headers, body) = self.ask(build, ANSWER_WITHIN).await?;
        let lookup = |name: &str| headers.get(name).map(HeaderValue::as_bytes);
        let (feedback, cooldown_until, message) = synapse::parse_submit_results(status, lookup, &body)?;
        let ticket = headers.get(TICKET_HEADER).and_then(|ticket| ticket.to_str().ok()).map(str::to_owned);
        Ok(MinerFeedback { feedback, cooldown_until, message, ticket })
    }
}
