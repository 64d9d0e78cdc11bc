//! Connects a text-to-image model to the use case that schedules, moderates and stores generated images.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use async_trait::async_trait;
use secrecy::SecretString;
use sn17_app::ports::PortResult;
use sn17_app::{App, ImageOccasion, ImageOutcome};
use sn17_core::policy::TaskRules;
use sn17_lists::prompt_set::pictures::fitted;
use sn17_llm::without_key;
use sn17_picture::Picture;

use crate::Environment;
use crate::pictures::ImageServer;
use crate::prompt_writer::args::{Model, RUN_TIME, WriterArgs};

/// The variables from which an image server may get its key.
const KEY_VARIABLES: [&str; 2] = ["SN17_PICTURE_KEY", "OPENAI_API_KEY"];
/// An error can quote a whole response.
const PROBLEM_CHARS_MAX: usize = 500;
/// An image is blank if no pixel of a thumbnail differs from its first pixel by more than this, of 255.
const BLANK_CONTRAST_MAX: u8 = 8;
const THUMBNAIL_SIDE: u32 = 32;

#[async_trait]
pub trait ImageModel: Debug + Send + Sync {
    /// Makes one request, which may cost money, for an image of a single object.
    async fn draw(&self, subject: &str) -> anyhow::Result<Vec<u8>>;
}

/// A server whose errors have no part of its key, because they are logged and stored for the status.
#[derive(Debug)]
struct RedactedServer {
    server: ImageServer,
    keys: Vec<SecretString>,
}

impl RedactedServer {
    fn new(url: &str, model: &str, timeout: Duration, environment: Environment<'_>) -> anyhow::Result<Self> {
        let keys = KEY_VARIABLES.into_iter().filter_map(environment).map(|key| key.trim().into()).collect();
        Ok(Self { server: ImageServer::new(url, model, timeout, environment)?, keys })
    }
}

#[async_trait]
impl ImageModel for RedactedServer {
    async fn draw(&self, subject: &str) -> anyhow::Result<Vec<u8>> {
        self.server.draw(subject).await.map_err(|error| {
            let message = format!("{error:#}");
            anyhow::Error::msg(self.keys.iter().fold(message, |message, key| without_key(&message, key)))
        })
    }
}

#[derive(Debug)]
pub struct ImageWriter {
    app: Arc<App>,
    name: String,
    model: Box<dyn ImageModel>,
    per_day: u32,
    timeout: Duration,
}

impl ImageWriter {
    pub fn new(app: Arc<App>, args: &WriterArgs, name: &str, model: Box<dyn ImageModel>) -> Self {
        Self {
            app,
            name: name.to_owned(),
            model,
            per_day: args.prompt_images_per_day,
            timeout: args.timeout(),
        }
    }

    /// A writer for a model behind OpenAI's route for images.
    pub fn of_server(
        app: Arc<App>,
        args: &WriterArgs,
        model: &Model,
        environment: Environment<'_>,
    ) -> anyhow::Result<Self> {
        let url = model.url.as_deref().with_context(|| model.missing_url())?;
        let server = RedactedServer::new(url, &model.name, args.timeout(), environment)?;
        Ok(Self::new(app, args, &model.name, Box::new(server)))
    }

    pub fn model_name(&self) -> &str {
        &self.name
    }

    /// Generates the images that are due. A failure ends the run, and is recorded for the status.
    pub async fn run(&self) -> PortResult<()> {
        let end = Instant::now() + RUN_TIME;
        while self.generate(ImageOccasion::Scheduled).await? == ImageOutcome::Added && Instant::now() < end {}
        Ok(())
    }

    pub async fn generate(&self, occasion: ImageOccasion) -> PortResult<ImageOutcome> {
        let draw = |subject: String| async move {
            let problem =
                |error| format!("{}: {error:#}", self.name).chars().take(PROBLEM_CHARS_MAX).collect();
            self.draw(&subject).await.map_err(problem)
        };
        self.app.generate_image(self.per_day, occasion, draw).await
    }

    async fn draw(&self, subject: &str) -> anyhow::Result<Vec<u8>> {
        let drawn = tokio::time::timeout(self.timeout, self.model.draw(subject)).await;
        let image = drawn.ok().with_context(|| format!("no response within {:?}", self.timeout))??;
        let rules = self.app.policy().tasks;
        tokio::task::spawn_blocking(move || as_prompt(&image, &rules)).await?
    }
}

/// Fits the image to the limits, and removes its metadata, in which many servers store the prompt.
fn as_prompt(image: &[u8], rules: &TaskRules) -> anyhow::Result<Vec<u8>> {
    let image = fitted(image, rules).context("the response is not a usable image")?.into_owned();
    let thumbnail = Picture::new(&image)?.decode()?.thumbnail_exact(THUMBNAIL_SIDE, THUMBNAIL_SIDE);
    anyhow::ensure!(
        !is_blank(&thumbnail.into_rgba8()),
        "the image is blank, as after a server's safety filter"
    );
    Ok(image)
}

fn is_blank(rgba: &[u8]) -> bool {
    let first_pixel = rgba.iter().take(4).cycle();
    rgba.iter().zip(first_pixel).all(|(own, first)| own.abs_diff(*first) <= BLANK_CONTRAST_MAX)
}

#[cfg(test)]
mod tests {
    use sn17_test_support::mock_server::{Mock, answer};

    use super::*;

    #[tokio::test]
    async fn an_error_has_no_part_of_the_key() {
        let body = br#"{"error": {"message": "no credit on made-up-ke..."}}"#;
        let mock = Mock::start(|_| answer(500, "content-type: application/json\r\n", body)).await;
        let environment = |name: &str| (name == "SN17_PICTURE_KEY").then(|| "made-up-key-1234".to_owned());
        let server =
            RedactedServer::new(&mock.url(), "flux", Duration::from_secs(300), &environment).unwrap();
        let error = server.draw("a hat").await.unwrap_err().to_string();
        assert!(error.contains("no credit on") && !error.contains("made-up"), "{error}");
    }
}
