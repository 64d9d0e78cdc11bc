//! Scores queued submissions and settles them.

use sn17_core::ledger::{Effect, LoadSpec};
use sn17_core::settle::{self, Finding, Remarks, Settlement};
use sn17_core::state::{Key, Prompt, SubmissionState, TaskKind};
use sn17_core::task::judge_wait;
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_teams::decisions::queue::submissions as on_demand;

use crate::files::blobs::fetch;
use crate::files::input_images::input_image;
use crate::files::pictures::keep_previews;
use crate::miners::verdicts::verdict_note;
use crate::ports::{BlobKey, Delivery, Disposition, PortErrorKind, PortResult};
use crate::process::pace::note_pace;
use crate::queue::follow_up::transact_and_follow_up;
use crate::scoring::repeats::{Received, note_profile};
use crate::scoring::scorer::{Scored, Scorer, ScoringJob};
use crate::scoring::source_meshes::check_source_mesh;
use crate::scoring::triage::triage;
use crate::slowdown::current_slowdown;
use crate::{App, LoadedPrompt};

#[derive(Clone, Debug)]
pub enum Examined {
    /// There is nothing to commit. Says what to do with the delivery.
    Over(Disposition),
    /// A finding to commit with [`App::conclude`].
    Concluded(Box<Conclusion>),
}

/// What scoring found, not committed yet.
#[derive(Clone, Debug)]
pub struct Conclusion {
    task: TaskId,
    hotkey: Hotkey,
    /// When a worker took the submission up.
    began: UnixMs,
    received: Option<Received>,
    scored: Scored,
    disposition: Disposition,
}

impl App {
    /// Scores the submission that a delivery names. The finding is not committed yet, so that a failing store does
    /// not cause a second scoring.
    ///
    /// # Errors
    /// Those of the ports; nothing has been scored then.
    pub async fn examine(&self, delivery: &Delivery, scorer: &dyn Scorer) -> PortResult<Examined> {
        let Effect::Score { task, hotkey } = delivery.effect else {
            return Ok(Examined::Over(Disposition::Done));
        };
        if let Some(disposition) = Box::pin(triage(self, delivery, task)).await? {
            return Ok(Examined::Over(disposition));
        }
        let began = self.now();
        let Some((job, received)) = scoring_job(self, task, hotkey).await? else {
            return Ok(Examined::Over(check_source_mesh(self, task, hotkey, scorer).await?));
        };
        if let Err(secs) = scorer.get_ready().await {
            return Ok(Examined::Over(Disposition::PutOff(secs)));
        }
        let running = self.throughput.start_job(self.now());
        let scored = scorer.score(job).await;
        note_pace(self, running);
        if let (Finding::Failed { .. }, Some(secs)) = (&scored.finding, scorer.outage_secs()) {
            return Ok(Examined::Over(Disposition::PutOff(secs)));
        }
        let disposition = match &scored.finding {
            Finding::Measured { .. } | Finding::Invalid { .. } => Disposition::Done,
            Finding::Failed { reason } if delivery.receive_count < self.policy.submissions.attempts_max => {
                let attempt = delivery.receive_count;
                tracing::warn!(task.id = %task, error = reason, attempt, "scoring failed, trying again");
                return Ok(Examined::Over(Disposition::Retry));
            }
            Finding::Failed { reason } => {
                tracing::error!(task.id = %task, error = reason, "scoring failed for good");
                Disposition::GivenUp
            }
        };
        Ok(Examined::Concluded(Box::new(Conclusion { task, hotkey, began, received, scored, disposition })))
    }

    /// Commits what scoring found. Safe to repeat: a settled submission does not change (SB-1).
    pub async fn conclude(&self, conclusion: &Conclusion) -> PortResult<Disposition> {
        let Conclusion { task, hotkey, began, received, scored, disposition } = conclusion;
        let Scored { finding, remarks, ranking, for_judge, previews, thumbnail } = scored;
        // The verdict is committed even if its pictures cannot be stored.
        if let Some(previews) = previews
            && let Err(error) = keep_previews(self, *task, *hotkey, previews).await
        {
            tracing::warn!(task.id = %task, %error, "the images of a submission are lost");
        }
        let mut remarks = remarks.clone();
        if let Some(received) = received.as_ref().filter(|_| self.policy.searches_for_repeats()) {
            remarks.repeated_secs = note_profile(self, *task, *hotkey, received, scored).await;
        }
        let note = verdict_note(self, thumbnail.as_deref());
        let settlement = Settlement {
            task: *task,
            hotkey: *hotkey,
            began: *began,
            slowdown: current_slowdown(self).await,
            finding: finding.clone(),
            remarks,
            ranking: ranking.clone(),
            measurement: for_judge.clone(),
            note,
        };
        commit_settlement(self, settlement).await?;
        Ok(*disposition)
    }

    /// Commits a verdict. Returns whether it was the submission's first.
    pub async fn settle(&self, task: TaskId, hotkey: Hotkey, finding: Finding) -> PortResult<bool> {
        self.settle_with(task, hotkey, finding, None).await
    }

    /// Like [`App::settle`], with a small WebP picture of the result for the miner's history.
    pub async fn settle_with(
        &self,
        task: TaskId,
        hotkey: Hotkey,
        finding: Finding,
        thumbnail: Option<&[u8]>,
    ) -> PortResult<bool> {
        let settlement = Settlement {
            task,
            hotkey,
            began: self.now(),
            slowdown: current_slowdown(self).await,
            finding,
            remarks: Remarks::default(),
            ranking: None,
            measurement: None,
            note: verdict_note(self, thumbnail),
        };
        commit_settlement(self, settlement).await
    }
}

/// Returns whether the verdict was the submission's first.
async fn commit_settlement(app: &App, settlement: Settlement) -> PortResult<bool> {
    let id = settlement.task;
    let (is_first, needs_judge) = transact_and_follow_up(app, move |tx| {
        let settled = match tx.policy.presence_rules() {
            Some(_) => on_demand::settle(tx, &settlement)?,
            None => settle::settle(tx, &settlement)?,
        };
        Ok((settled.is_some(), settled.is_some_and(|settled| settled.has_queued_comparison)))
    })
    .await?;
    if needs_judge
        && app.has_vision_judge
        && let Err(error) = transact_and_follow_up(app, move |tx| judge_wait::await_next(tx, id)).await
    {
        tracing::warn!(task.id = %id, %error, "a task could not be extended, and may end before the judge is free");
    }
    Ok(is_first)
}

/// The job of scoring a submission. None if the submission is settled or gone. If its payload or prompt is lost
/// or damaged, this settles it as a failure of ours.
async fn scoring_job(
    app: &App,
    task: TaskId,
    hotkey: Hotkey,
) -> PortResult<Option<(ScoringJob, Option<Received>)>> {
    let load = LoadSpec::keys([Key::Submission(task, hotkey)]);
    let view = app.ports.ledger.read(app.now(), load).await?;
    let Some((_, submission)) = view.submission(task, &hotkey) else {
        return Ok(None);
    };
    let (SubmissionState::Submitted { .. }, Some(blob)) = (&submission.state, &submission.blob) else {
        return Ok(None);
    };
    let blobs = &*app.ports.blobs;
    let splat = fetch(blobs, &BlobKey(blob.clone()), app.policy.submissions.splat_bytes_max).await;
    let prompt = match &submission.prompt {
        Prompt::Text(text) => Ok(LoadedPrompt::Text(text.clone())),
        Prompt::Image { blob, .. } => input_image(app, blob, |_| true).await.map(LoadedPrompt::Image),
    };
    let wants_pictures = submission.kind != TaskKind::Synthetic;
    match (splat, prompt) {
        (Ok(splat), Ok(prompt)) => {
            let rules = app.policy.metrics;
            let looks_for_tricks = app.policy.looks_for_tricks();
            let job = ScoringJob {
                task,
                hotkey,
                splat,
                prompt,
                rules,
                wants_pictures,
                wants_likeness: looks_for_tricks,
                wants_neutral: looks_for_tricks && !app.has_built_in_judge && app.policy.judge.neutral,
                looks_for_tricks,
            };
            Ok(Some((job, Received::of(submission))))
        }
        (Err(error), _) | (_, Err(error))
            if matches!(error.kind, PortErrorKind::NotFound | PortErrorKind::Corrupt) =>
        {
            app.settle(task, hotkey, Finding::Failed { reason: error.to_string() }).await?;
            Ok(None)
        }
        (Err(error), _) | (_, Err(error)) => Err(error),
    }
}

/// Loads the prompt for a scorer, with a picture's bytes.
pub(crate) async fn scoring_prompt(app: &App, prompt: &Prompt) -> PortResult<LoadedPrompt> {
    match prompt {
        Prompt::Text(text) => Ok(LoadedPrompt::Text(text.clone())),
        Prompt::Image { blob, .. } => {
            let bytes_max = app.policy.tasks.image_bytes_max as u64;
            let picture = fetch(&*app.ports.blobs, &BlobKey(blob.clone()), bytes_max).await;
            picture.map(LoadedPrompt::Image)
        }
    }
}
