//! Scores queued submissions and settles them.

use std::sync::atomic::Ordering;

use async_trait::async_trait;
use bytes::Bytes;
use sn17_core::ledger::{Effect, LoadSpec};
use sn17_core::scoring::MetricRules;
use sn17_core::settle::{Finding, Remarks};
use sn17_core::state::{Key, Prompt, SubmissionState, TaskKind};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_domain::submissions::{self, Settlement};

use crate::competition::repeats::{Received, note_profile};
use crate::files::blobs::fetch;
use crate::files::input_images::input_image;
use crate::files::originals::receiving::check_original;
use crate::files::pictures::{Previews, keep_previews};
use crate::miners::verdicts::verdict_note;
use crate::on_demand::follow_up::transact_and_follow_up;
use crate::ports::{BlobKey, Delivery, Disposition, PortErrorKind, PortResult};
use crate::{App, LoadedPrompt};

/// The assumed time to score a submission before this process has scored any, in milliseconds: what a CPU needs
/// without an accelerator. If no scorer runs at all, it lets at most five submissions wait for a verdict.
pub(crate) const PACE_UNKNOWN_MS: u64 = 5_000;
/// Limits the weight of one job in the average: it counts as at most this many times the average.
const PACE_JUMP: u64 = 4;

/// The input of a scorer.
#[derive(Clone, Debug, PartialEq)]
pub struct ScoringJob {
    /// The task, for logs.
    pub task: TaskId,
    /// The miner, for logs.
    pub hotkey: Hotkey,
    /// The SPZ file as it was submitted.
    pub splat: Bytes,
    /// What the splat should show.
    pub prompt: LoadedPrompt,
    /// How metrics are computed from what the models say of each view.
    pub rules: MetricRules,
    /// Whether a judge will compare the result, which takes its pictures.
    pub wants_pictures: bool,
    /// Whether its depth, and the fingerprints by which a copy is known, come with the pictures.
    pub wants_likeness: bool,
    /// As [`sn17_core::regime::Regime::looks_for_tricks`] says.
    pub looks_for_tricks: bool,
}

/// The output of a scorer.
#[derive(Clone, Debug, PartialEq)]
pub struct Scored {
    pub finding: Finding,
    pub remarks: Remarks,
    /// Pictures of the splat, if it was measured and the job asks for them.
    pub previews: Option<Previews>,
    /// A small WebP picture for the miner's history, if the splat was measured.
    pub thumbnail: Option<Bytes>,
}

impl From<Finding> for Scored {
    /// A finding without pictures.
    fn from(finding: Finding) -> Self {
        Self { finding, remarks: Remarks::default(), previews: None, thumbnail: None }
    }
}

/// Renders and measures one splat.
#[async_trait]
pub trait Scorer: Send + Sync {
    /// Measures a splat. Whatever the job contains, the scorer MUST return. It MUST tell a bad splat
    /// ([`Finding::Invalid`]) from a failure that the miner did not cause ([`Finding::Failed`]).
    async fn score(&self, job: ScoringJob) -> Scored;

    /// Whether a miner's file is a self-contained GLB that looks like its splat. The error is for the miner.
    async fn check_original(&self, _glb: &[u8], _splat: &[u8]) -> Result<(), String> {
        Err("this network's scorer checks no meshes".to_owned())
    }

    /// Gets ready for a job. If it cannot, such as for lack of models, it returns the seconds after which to ask again. The
    /// submission then keeps all its attempts.
    async fn get_ready(&self) -> Result<(), u64> {
        Ok(())
    }
}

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
        let began = self.now();
        let Some((job, received)) = scoring_job(self, task, hotkey).await? else {
            return Ok(Examined::Over(check_original(self, task, hotkey, scorer).await?));
        };
        if let Err(secs) = scorer.get_ready().await {
            return Ok(Examined::Over(Disposition::PutOff(secs)));
        }
        let started = self.now();
        let scored = scorer.score(job).await;
        note_pace(self, self.now().ms_since(started));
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
        let Scored { finding, remarks, previews, thumbnail } = scored;
        // The verdict is committed even if its pictures cannot be stored.
        if let Some(previews) = previews
            && let Err(error) = keep_previews(self, *task, *hotkey, previews).await
        {
            tracing::warn!(task.id = %task, %error, "the pictures of a submission are lost");
        }
        let mut remarks = remarks.clone();
        if let Some(received) = received.as_ref().filter(|_| self.regime.searches_for_repeats()) {
            remarks.repeated_secs = note_profile(self, *task, *hotkey, received, scored).await;
        }
        let note = verdict_note(self, thumbnail.as_deref());
        let settlement = Settlement {
            task: *task,
            hotkey: *hotkey,
            began: *began,
            finding: finding.clone(),
            remarks,
            note,
        };
        transact_and_follow_up(self, move |tx| submissions::settle(tx, &settlement)).await?;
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
            finding,
            remarks: Remarks::default(),
            note: verdict_note(self, thumbnail),
        };
        transact_and_follow_up(self, move |tx| submissions::settle(tx, &settlement)).await
    }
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
            let looks_for_tricks = app.regime.looks_for_tricks();
            let job = ScoringJob {
                task,
                hotkey,
                splat,
                prompt,
                rules,
                wants_pictures,
                wants_likeness: looks_for_tricks,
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

/// The expected delay of a verdict per submission ahead of it, in milliseconds. Measured on the scoring in this
/// process or, if other processes score, on the requests that waited for verdicts. [`PACE_UNKNOWN_MS`] before the
/// first.
pub(crate) fn pace_ms(app: &App) -> u64 {
    match app.pace_ms.load(Ordering::Relaxed) {
        0 => app.wait_pace_ms.load(Ordering::Relaxed),
        known => known,
    }
}

/// Updates the expected delay after a wait that began behind `ahead` other submissions.
pub(crate) fn note_wait(app: &App, ahead: u64, waited_ms: u64, is_settled: bool) {
    let known = app.wait_pace_ms.load(Ordering::Relaxed);
    app.wait_pace_ms.store(wait_pace_ms(known, ahead, waited_ms, is_settled), Ordering::Relaxed);
}

/// Lowers the expected delay a little after a wait was skipped as hopeless. A process that never waits would
/// otherwise never learn that scoring has become faster.
pub(crate) fn note_hopeless(app: &App) {
    let known = app.wait_pace_ms.load(Ordering::Relaxed);
    app.wait_pace_ms.store(known - known / 8, Ordering::Relaxed);
}

fn note_pace(app: &App, took_ms: u64) {
    // Concurrent updates may lose one measurement, which does no harm.
    let pace_ms = app.pace_ms.load(Ordering::Relaxed);
    app.pace_ms.store(next_pace_ms(pace_ms, took_ms), Ordering::Relaxed);
}

/// A moving average of weight 1/4 that begins with the first job. A job counts as at most [`PACE_JUMP`] times the
/// average plus one second: the host's clock may be moved during a job, and that must not make every wait look
/// hopeless.
fn next_pace_ms(pace_ms: u64, took_ms: u64) -> u64 {
    let usual_ms = if pace_ms == 0 { PACE_UNKNOWN_MS } else { pace_ms };
    let counted_ms = took_ms.min(usual_ms.saturating_mul(PACE_JUMP).saturating_add(1000));
    let average_ms =
        if pace_ms == 0 { counted_ms } else { pace_ms.saturating_mul(3).saturating_add(counted_ms) / 4 };
    average_ms.max(1)
}

/// Updates the average delay per submission with one wait. A wait that ended without a verdict cannot lower it, since
/// the verdict would have taken at least as long.
fn wait_pace_ms(known: u64, ahead: u64, waited_ms: u64, is_settled: bool) -> u64 {
    let pace = waited_ms / ahead.saturating_add(1);
    let pace = if is_settled { pace } else { pace.max(known) };
    (known.saturating_mul(3).saturating_add(pace) / 4).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_teach_the_pace_of_workers_elsewhere() {
        let quick = (0..20).fold(5_000, |known, _| wait_pace_ms(known, 9, 2_000, true));
        assert!(quick < 250, "ten submissions in two seconds, but {quick} ms each");
        assert_eq!(wait_pace_ms(400, 0, 25_000, false), (3 * 400 + 25_000) / 4, "nobody scores");
        assert_eq!(wait_pace_ms(400, 99, 25_000, false), 400, "a wait cut short is no good news");
    }

    #[test]
    fn the_pace_follows_jobs_and_not_a_clock_that_is_moved() {
        let after = |jobs: &[u64]| jobs.iter().fold(0, |pace, took| next_pace_ms(pace, *took));
        assert_eq!([after(&[200]), after(&[0])], [200, 1], "the first job says it");
        assert!(after(&[60_000; 20]) > 55_000, "a slow host is known soon");
        assert!(after(&[3 * 24 * 3_600_000]) < 5 * PACE_UNKNOWN_MS);
        let usual = after(&[2_000; 20]);
        let jumped = next_pace_ms(usual, 3 * 24 * 3_600_000);
        assert!(jumped < 2 * usual + 1_000, "{jumped} after {usual}");
        assert_eq!(next_pace_ms(u64::MAX, u64::MAX), u64::MAX / 4, "no overflow");
    }
}
