//! Submits results.

use reqwest::header::HeaderValue;
use sn17_core::TaskId;
use sn17_core::state::ModelSet;
use sn17_core::submit::staged_splat::{NO_UPLOAD, STAGED_SPLAT_HEADER, UPLOAD_HEADER};
use sn17_program::host;
use sn17_teams::model::report::Report;
use sn17_teams::model::spending::Spent;
use sn17_wire::diagnosis::REMEDY_HEADER;
use sn17_wire::feedback::VERDICT_PENDING;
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
const MODELS_HEADER: &str = "x-sn17-models";
const SYNTHETIC_HEADER: &str = "x-sn17-synthetic";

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
    /// The set of models that made the score, if the validator says so.
    pub(crate) models: Option<String>,
    /// What to do about a rejection, if the validator says so.
    pub(crate) remedy: Option<String>,
    /// Authorises the upload of the source mesh, if the network requests the mesh.
    pub(crate) ticket: Option<String>,
}

impl MinerFeedback {
    pub(crate) fn is_pending(&self) -> bool {
        self.message == VERDICT_PENDING
    }

    /// `None` unless the result was scored. The protocol sends 0 then, which is a score only in upstream's plain success.
    pub(crate) fn score(&self) -> Option<f64> {
        let score = self.feedback?.task_fidelity_score;
        (score > 0.0 || self.message == synapse::SUCCESS).then_some(score)
    }

    /// Upstream's validators report a rejection only in the feedback.
    pub(crate) fn is_rejected(&self) -> bool {
        self.message.starts_with("Rejected")
            || self.feedback.is_some_and(|feedback| feedback.validation_failed)
    }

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
        if self.inline_bytes_max().is_some_and(|max| results.len() as u64 > max) {
            return Box::pin(self.submit_staged(submission, notes)).await;
        }
        Ok(self.send_submission(submission, None, notes).await?.0)
    }

    /// Submits a splat by its hash, and uploads the splat if the validator asks for it.
    async fn submit_staged(
        &self,
        full: Submission<'_>,
        notes: &SubmitNotes,
    ) -> Result<MinerFeedback, LinkError> {
        let Submission { task_id, results: splat, .. } = full;
        let header = format!("{task_id} {} {}", splat.len(), hex::encode(sn17_app::sha256(splat)));
        // A server that does not get or use the header must not take the empty result as skipping the task.
        let no_task = TaskId(0).to_string();
        let submission = Submission { task_id: &no_task, results: &[], ..full };
        let mut is_uploaded = false;
        loop {
            let (feedback, upload) = self.send_submission(submission, Some(&header), notes).await?;
            match upload.as_deref() {
                Some(NO_UPLOAD) => return Ok(feedback),
                Some(url) if !is_uploaded => self.stage(url, splat).await?,
                Some(_) => {
                    return Err(LinkError::Staging("the validator did not find the upload".to_owned()));
                }
                None => return Err(LinkError::Staging("the validator did not offer an upload".to_owned())),
            }
            is_uploaded = true;
        }
    }

    /// Returns the feedback, and the response's instruction for a staged splat.
    async fn send_submission(
        &self,
        submission: Submission<'_>,
        staged: Option<&str>,
        notes: &SubmitNotes,
    ) -> Result<(MinerFeedback, Option<String>), LinkError> {
        let has_splat = staged.is_some() || !submission.results.is_empty();
        let build = |signing: &Signing<'_>| {
            let mut request = synapse::submit_results(&self.axon, signing, &submission);
            request.headers.extend(staged.map(|staged| (STAGED_SPLAT_HEADER, staged.to_owned())));
            if let Some(source_mesh) = notes.source_mesh.as_ref().filter(|_| has_splat) {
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
        let [ticket, upload, models, remedy] = [TICKET_HEADER, UPLOAD_HEADER, MODELS_HEADER, REMEDY_HEADER]
            .map(|name| Some(headers.get(name)?.to_str().ok()?.to_owned()));
        let is_synthetic = headers.contains_key(SYNTHETIC_HEADER);
        let models = if is_synthetic { Some(ModelSet::Synthetic.name().to_owned()) } else { models };
        Ok((MinerFeedback { feedback, cooldown_until, message, models, remedy, ticket }, upload))
    }
}
