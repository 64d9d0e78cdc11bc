//! Receives one submission: streams its payload into a blob that is not visible yet, then decides on it.

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _};
use sha2::{Digest as _, Sha256};
use sn17_core::state::Prompt;
use sn17_core::submit::staged_splat::StagedSplat;
use sn17_core::submit::{self, Payload, Submit, SubmitReply};
use sn17_core::{Hotkey, TaskId};
use sn17_wire::consent;
use sn17_wire::dendrite::VerifiedDendrite;
use sn17_wire::submission::{ScanLimits, SubmissionFields, SubmissionScanner};

use super::staging::Stage;
use super::{CONVERSION_ADVICE, SubmitError, staggering};
use crate::App;
use crate::files::input_images::prompt_text;
use crate::files::upload::SplatUpload;
use crate::miners::submissions::committing::{SubmitNotes, commit_submission};
use crate::ports::{PortErrorKind, PortResult};

/// The only supported compression: SPZ, one zstd frame around a v2 header.
const COMPRESSION: i64 = 2;
/// The only supported data format.
const DATA_FORMAT: &str = "ply";

pub(super) struct Received {
    pub(super) fields: SubmissionFields,
    pub(super) reply: SubmitReply,
    /// Set if a staged splat must be uploaded first.
    pub(super) upload_url: Option<String>,
}

pub(super) struct Intake<'a> {
    app: &'a App,
    caller: &'a VerifiedDendrite,
    /// The sender's identity.
    hotkey: Hotkey,
    notes: &'a SubmitNotes,
    staged: Option<StagedSplat>,
    scanner: SubmissionScanner,
    decoded: Vec<u8>,
    upload: Option<SplatUpload>,
}

impl<'a> Intake<'a> {
    pub(super) fn new(
        app: &'a App,
        caller: &'a VerifiedDendrite,
        hotkey: Hotkey,
        notes: &'a SubmitNotes,
        staged: Option<StagedSplat>,
    ) -> Self {
        let rules = &app.policy.submissions;
        let limits =
            ScanLimits { body_bytes_max: rules.body_bytes_max, results_bytes_max: rules.splat_bytes_max };
        Self {
            app,
            caller,
            hotkey,
            notes,
            staged,
            scanner: SubmissionScanner::new(limits),
            decoded: Vec::new(),
            upload: None,
        }
    }

    /// Receives the body, decides on the submission and commits the decision, which is durable when this returns. After
    /// an error, the upload has been discarded.
    pub(super) async fn run<E>(
        mut self,
        mut body: impl Stream<Item = Result<Bytes, E>> + Unpin,
    ) -> Result<Received, SubmitError> {
        let taken = async {
            while let Some(chunk) = body.next().await {
                self.push(&chunk.map_err(|_| SubmitError::BodyBroken)?).await?;
            }
            self.take().await
        };
        let taken = taken.await;
        if let (Err(_), Some(upload)) = (&taken, self.upload) {
            upload.abort().await;
        }
        taken
    }

    /// Takes the next piece of the body.
    async fn push(&mut self, chunk: &[u8]) -> Result<(), SubmitError> {
        self.scanner.push(chunk, &mut self.decoded)?;
        if self.decoded.is_empty() {
            return Ok(());
        }
        if self.staged.is_some() {
            return Err(SubmitError::TwoSplats);
        }
        if self.upload.is_none() {
            self.upload = Some(SplatUpload::begin(self.app).await?);
        }
        if let Some(upload) = &mut self.upload {
            upload.push(Bytes::from(std::mem::take(&mut self.decoded))).await?;
        }
        Ok(())
    }

    async fn take(&mut self) -> Result<Received, SubmitError> {
        let used_up = SubmissionScanner::new(ScanLimits::default());
        let mut fields = std::mem::replace(&mut self.scanner, used_up).finish()?;
        fields.check_hotkey(self.caller)?;
        if let Some(staged) = self.staged {
            fields.task_id = staged.task.to_string();
        }
        let hotkey = self.hotkey;
        let now = self.app.now();
        // A malformed id is handled like an unknown one: no task has the id 0.
        let task = fields.task_id.parse().unwrap_or(TaskId(0));
        let view = self.app.ports.ledger.read(now, submit::load(hotkey, task)).await?;
        let held = view.session(&hotkey).and_then(|(_, session)| session.assignment.as_ref());
        let held = held.filter(|held| held.task == task);
        let (signature_is_valid, prompt_sha256) = match held {
            Some(held) => match self.check_signature(&fields, &held.prompt).await {
                Ok(checked) => checked,
                // The picture has expired. The miner's next pull assigns another task.
                Err(error) if error.kind == PortErrorKind::NotFound => {
                    let reply = SubmitReply::Ignored { reason: "the task's image has expired" };
                    self.discard_unless_kept(&reply).await;
                    return Ok(Received { fields, reply, upload_url: None });
                }
                Err(error) => return Err(error.into()),
            },
            None => (false, [0; 32]),
        };
        let is_needed = held.is_some() && signature_is_valid;
        let is_repeat = view.submission(task, &hotkey).is_some();
        let stage = self
            .staged
            .filter(|_| is_needed && !is_repeat)
            .map(|staged| Stage::new(self.app, hotkey, staged));
        if let Some(stage) = &stage {
            self.upload = Box::pin(stage.copy()).await?;
            if self.upload.is_none() {
                let url = stage.upload_url().await?.ok_or(SubmitError::NoBucket)?;
                let reply = SubmitReply::Ignored { reason: "upload the splat, and then submit again" };
                return Ok(Received { fields, reply, upload_url: Some(url) });
            }
        }
        let mut request = Submit {
            hotkey,
            task,
            signature_is_valid,
            signature: fields.signature.clone(),
            submit_time: fields.submit_time,
            prompt_sha256,
            refusal: refusal(&fields),
            payload: self.keep(is_needed).await?,
        };
        if let Some(StagedSplat { bytes, sha256, .. }) = self.staged.filter(|_| is_repeat || held.is_none()) {
            // The declared hash only identifies an earlier submission. Without a valid signature, nothing can be scored.
            request.payload = Some(Payload { blob: String::new(), bytes: bytes.get(), sha256 });
            request.signature_is_valid = false;
        }
        let session = view.session(&hotkey).map(|(_, session)| session).filter(|_| held.is_some());
        let shift_secs = Box::pin(staggering::shift_secs(self.app, hotkey, session)).await;
        let reply = commit_submission(self.app, request, self.notes, shift_secs, now).await?;
        self.discard_unless_kept(&reply).await;
        if let Some(stage) = stage {
            stage.clear().await;
        }
        Ok(Received { fields, reply, upload_url: None })
    }

    async fn check_signature(
        &self,
        fields: &SubmissionFields,
        prompt: &Prompt,
    ) -> PortResult<(bool, [u8; 32])> {
        let prompt = prompt_text(self.app, prompt).await?;
        // The consent names the key that signs it, which need not be the miner's identity.
        let (validator, miner) = (self.app.validator, self.caller.hotkey());
        let is_valid =
            consent::verify_submission(&prompt, fields.submit_time, &fields.signature, &validator, &miner);
        Ok((is_valid, Sha256::digest(prompt.as_bytes()).into()))
    }

    /// Completes the upload if the decision may need it. Returns its size and hash either way.
    async fn keep(&self, is_needed: bool) -> PortResult<Option<Payload>> {
        let Some(upload) = &self.upload else {
            return Ok(None);
        };
        if is_needed {
            upload.finish().await?;
        }
        Ok(Some(upload.payload()))
    }

    /// Removes the payload if the decision did not keep it.
    async fn discard_unless_kept(&mut self, reply: &SubmitReply) {
        let Some(upload) = self.upload.take() else {
            return;
        };
        let is_kept = matches!(reply, SubmitReply::Taken { submission, .. }
            if submission.blob.as_ref() == Some(&upload.payload().blob));
        if is_kept { upload.keep() } else { upload.discard().await }
    }
}

/// Why a payload is refused without being read: an unsupported format or compression. None if both are supported.
fn refusal(fields: &SubmissionFields) -> Option<String> {
    if fields.data_format != DATA_FORMAT {
        return Some(format!(
            "data_format must be {DATA_FORMAT}, although the file is SPZ; {CONVERSION_ADVICE}"
        ));
    }
    if fields.compression != COMPRESSION {
        return Some(format!("compression must be {COMPRESSION} (SPZ); {CONVERSION_ADVICE}"));
    }
    None
}
