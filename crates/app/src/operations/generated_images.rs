//! Generates the images of synthetic tasks with a text-to-image model that the host provides.

use bytes::Bytes;
use sn17_core::prompts::generated_images::{GeneratedImages, LiveImage};
use sn17_core::record::RecordKey;

use crate::App;
use crate::files::blobs::put;
use crate::operations::generated_texts::count_active_miners;
use crate::ports::{BlobKey, PortResult};
use crate::prompts::collector::turn_page;
use crate::prompts::loaded_prompt::LoadedPrompt;
use crate::prompts::prompt_check::PromptRefusal;
use crate::prompts::synthetic::{generated_image_blob, sha256};
use crate::records::ONLY;
use crate::transaction::transact;

/// Why a host asks for an image. The daily budget applies in both cases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ImageOccasion {
    /// The image is generated only if miners need it, and the budget's pace allows it.
    Scheduled,
    /// The operator wants to know whether the model works.
    Check,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImageOutcome {
    Added,
    /// The model was not called, because no image is due, the budget is used up, or the network gives no synthetic tasks.
    Skipped,
    Failed(String),
}

impl App {
    /// Generates at most one image. `draw` gets the subject, and returns an image that is valid as a prompt.
    pub async fn generate_image<F>(
        &self,
        per_day: u32,
        occasion: ImageOccasion,
        draw: impl FnOnce(String) -> F + Send,
    ) -> PortResult<ImageOutcome>
    where
        F: Future<Output = Result<Vec<u8>, String>> + Send,
    {
        let is_scheduled = occasion == ImageOccasion::Scheduled;
        let images: GeneratedImages = self.record(ONLY).await?.unwrap_or_default();
        let has_budget = images.requests_today(self.now()) < per_day;
        let is_wanted = !is_scheduled || images.is_due(self.now(), &self.policy);
        if !has_budget || !is_wanted || !self.gives_synthetic_tasks().await? {
            return Ok(ImageOutcome::Skipped);
        }
        let miners = count_active_miners(self, usize::MAX).await?;
        if is_scheduled && miners == 0 {
            return Ok(ImageOutcome::Skipped);
        }
        // Before the request is counted, so that an outage of the moderation service costs nothing.
        let subject = match moderated_subject(self).await {
            Ok(subject) => subject,
            Err(problem) => return self.note_image_problem(problem, per_day).await,
        };
        if !count_request(self, per_day, occasion).await? {
            return Ok(ImageOutcome::Skipped);
        }
        let image = match draw(subject).await {
            Ok(image) => Bytes::from(image),
            Err(problem) => return self.note_image_problem(problem, per_day).await,
        };
        let hash = sha256(&image);
        if images.has_had(&hash) {
            return self
                .note_image_problem("the model returned the same image again".to_owned(), per_day)
                .await;
        }
        if let Err(refusal) = self.prompt_check.check(&LoadedPrompt::Image(image.clone())).await {
            return self.note_image_problem(moderation_problem("image", &refusal), per_day).await;
        }
        add_image(self, image, hash, miners).await.map(|()| ImageOutcome::Added)
    }

    /// Records for the status why no image was generated.
    pub async fn note_image_problem(&self, problem: String, per_day: u32) -> PortResult<ImageOutcome> {
        tracing::warn!(problem, "no image was generated");
        let now = self.now();
        let noted = problem.clone();
        let note = move |images: Option<GeneratedImages>| {
            Some(images.unwrap_or_default().with_problem(noted.clone(), now, per_day))
        };
        self.update_record(ONLY, note).await?;
        Ok(ImageOutcome::Failed(problem))
    }
}

async fn moderated_subject(app: &App) -> Result<String, String> {
    turn_page(app).await;
    let subject = app.prompts.draw_text(app.random(), &app.prompt_check, |_| true);
    let checked = app.prompt_check.check(&LoadedPrompt::Text(subject.clone())).await;
    checked.map(|()| subject).map_err(|refusal| moderation_problem("subject", &refusal))
}

fn moderation_problem(what: &str, refusal: &PromptRefusal) -> String {
    match refusal {
        PromptRefusal::Refused(reason) => format!("moderation rejected the last {what}: {reason}"),
        PromptRefusal::Unchecked { .. } => "the moderation service is unavailable".to_owned(),
    }
}

/// Returns `false` if another process has taken the request that was due.
async fn count_request(app: &App, per_day: u32, occasion: ImageOccasion) -> PortResult<bool> {
    let now = app.now();
    let policy = *app.policy;
    let random = app.random();
    let key = RecordKey::new(ONLY);
    transact(app, move |tx| {
        let images: GeneratedImages = tx.get(&key)?.unwrap_or_default();
        if occasion == ImageOccasion::Scheduled && !images.is_due(now, &policy) {
            return Ok(false);
        }
        let Some(counted) = images.with_request(now, per_day, random) else { return Ok(false) };
        tx.put(&key, &counted)?;
        Ok(true)
    })
    .await
}

async fn add_image(app: &App, image: Bytes, hash: [u8; 32], miners: u64) -> PortResult<()> {
    put(&*app.ports.blobs, &BlobKey(generated_image_blob(&hash)), image).await?;
    let now = app.now();
    let live = LiveImage::new(hash, now, miners, &app.policy, app.random());
    let add = move |images: Option<GeneratedImages>| Some(images.unwrap_or_default().with_image(live, now));
    app.update_record(ONLY, add).await?;
    tracing::info!(share = live.share, "generated an image for synthetic tasks");
    Ok(())
}
