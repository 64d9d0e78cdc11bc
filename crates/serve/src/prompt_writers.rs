//! Runs the writers of the network's own text and image prompts.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use sn17_app::{App, Host};
use sn17_generator::prompt_writer::{ImageWriter, TextWriter, WriterArgs};
use tokio::task::JoinHandle;

/// The writers that the options ask for.
#[derive(Debug)]
pub(crate) struct PromptWriters {
    texts: Option<Box<TextWriter>>,
    images: Option<ImageWriter>,
    pause: Duration,
}

impl PromptWriters {
    /// Checks the options, and calls no model yet.
    pub(crate) fn new(args: &WriterArgs, app: &Arc<App>, host: Host) -> anyhow::Result<Self> {
        let environment = |name: &str| std::env::var(name).ok();
        let texts = (!args.prompt_models.is_empty())
            .then(|| TextWriter::new(Arc::clone(app), host, args, &environment, None).map(Box::new))
            .transpose()
            .context("--prompt-model (SN17_PROMPT_MODELS)")?;
        let images = (args.prompt_image_model.as_ref())
            .map(|model| ImageWriter::of_server(Arc::clone(app), args, model, &environment))
            .transpose()
            .context("--prompt-image-model (SN17_PROMPT_IMAGE_MODEL)")?;
        Ok(Self { texts, images, pause: Duration::from_secs(app.policy().collector.retry_secs.max(1)) })
    }

    pub(crate) fn start(self) -> Vec<JoinHandle<()>> {
        let texts = self.texts.map(|writer| tokio::spawn(write_texts(writer, self.pause)));
        let images = self.images.map(|writer| tokio::spawn(write_images(writer, self.pause)));
        texts.into_iter().chain(images).collect()
    }
}

/// The models and their budgets, as `serve` prints them at its start.
pub(crate) fn summary_lines(args: &WriterArgs, app: &App) -> Vec<String> {
    let names = Vec::from_iter(args.prompt_models.iter().map(|model| model.name.as_str())).join(", ");
    let texts = (!names.is_empty())
        .then(|| format!("texts by {names}, with at most {} tokens a day", args.prompt_tokens_per_day));
    let images = (args.prompt_image_model.as_ref())
        .map(|model| format!("images by {}, at most {} a day", model.name, args.prompt_images_per_day));
    let note = if app.on_demand().is_some() { "; unused, because the network is on demand" } else { "" };
    texts.into_iter().chain(images).map(|line| line + note).collect()
}

async fn write_texts(mut writer: Box<TextWriter>, pause: Duration) {
    loop {
        if let Err(error) = writer.run().await {
            tracing::warn!(%error, "cannot write text prompts");
        }
        tokio::time::sleep(pause).await;
    }
}

async fn write_images(writer: ImageWriter, pause: Duration) {
    loop {
        if let Err(error) = writer.run().await {
            tracing::warn!(%error, "cannot generate images");
        }
        tokio::time::sleep(pause).await;
    }
}
