//! The function `prompts`, which generates text and image prompts once a minute. The event `{"check": true}` calls each model once.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Context as _;
use async_trait::async_trait;
use clap::Parser;
use lambda_runtime::{Error, LambdaEvent, service_fn};
use secrecy::{ExposeSecret as _, SecretString};
use serde_json::{Value, json};
use sn17_app::records::ONLY;
use sn17_app::{App, ImageOccasion, ImageOutcome, PromptModelsNote};
use sn17_aws::native;
use sn17_aws::settings::Role;
use sn17_bedrock::Bedrock;
use sn17_functions::{ModerationSettings, Started};
use sn17_generator::prompt_writer::{ImageModel, ImageWriter, Model, Provider, TextWriter, WriterArgs};
use sn17_generator::{Environment, image_prompt};
use tokio::sync::Mutex;

/// The model that turns a writer off in a stack whose `Bedrock` would give it a default.
const NONE: &str = "none";
/// The only region that offers Stability's text-to-image models. The template's policy allows the model there.
const IMAGE_REGION: &str = "us-west-2";

/// The function's environment.
#[derive(Debug, Parser)]
struct Options {
    #[command(flatten)]
    writers: WriterArgs,
    /// Whether models without a URL are Bedrock's.
    #[arg(long, env = "SN17_BEDROCK")]
    bedrock: bool,
    #[arg(long, env = "SN17_PROMPT_KEYS_SECRET_ID")]
    keys_secret_id: Option<String>,
}

struct Function {
    started: Started,
    app: Arc<App>,
    /// Set up by the first invocation, so that the status can report a wrong setting.
    writers: Mutex<Option<Writers>>,
}

struct Writers {
    texts: Option<TextWriter>,
    images: Option<ImageWriter>,
}

#[derive(Debug)]
struct BedrockImages {
    bedrock: Bedrock,
    model: String,
}

#[async_trait]
impl ImageModel for BedrockImages {
    async fn draw(&self, subject: &str) -> anyhow::Result<Vec<u8>> {
        self.bedrock.image(&self.model, &image_prompt(subject)).await
    }
}

pub(crate) async fn run() -> Result<(), Error> {
    let started = Started::from_env(Role::Miner).await?;
    let check = started.prompt_check(ModerationSettings::from_lookup(|name| std::env::var(name).ok())?)?;
    let app = native::app(&started.settings, &started.clients, &started.host, None)?.with_prompt_check(check);
    let function = &Function { started, app: Arc::new(app), writers: Mutex::new(None) };
    lambda_runtime::run(service_fn(|event: LambdaEvent<Value>| {
        Box::pin(async move {
            function.handle(&event.payload).await.map_err(|error| Error::from(format!("{error:#}")))
        })
    }))
    .await
}

impl Function {
    async fn handle(&self, event: &Value) -> anyhow::Result<Value> {
        let mut cached = self.writers.lock().await;
        let writers = match cached.take() {
            Some(writers) => writers,
            None => self.set_up_or_report().await?,
        };
        let writers = cached.insert(writers);
        if event["check"] == true {
            return writers.check().await;
        }
        writers.run().await.map(|()| Value::Null)
    }

    async fn set_up_or_report(&self) -> anyhow::Result<Writers> {
        let error = match self.set_up().await {
            Ok(writers) => return Ok(writers),
            Err(error) => error,
        };
        let problems = BTreeMap::from([("the function `prompts`".to_owned(), format!("{error:#}"))]);
        let note = PromptModelsNote { at: self.app.now(), problems, ..PromptModelsNote::default() };
        self.app.update_record(ONLY, move |_| Some(note.clone())).await?;
        Err(error)
    }

    async fn set_up(&self) -> anyhow::Result<Writers> {
        let Options { writers: mut args, bedrock: has_bedrock, keys_secret_id } =
            Options::try_parse_from(["prompts"])?;
        args.prompt_models.retain(is_model);
        let keys = self.keys(keys_secret_id.as_deref()).await?;
        let environment = |name: &str| keys.get(name).map(|key| key.expose_secret().to_owned());
        Ok(Writers {
            texts: self.text_writer(&args, has_bedrock, &environment).context("check PromptModels")?,
            images: self.image_writer(&args, has_bedrock, &environment).context("check PromptImageModel")?,
        })
    }

    fn text_writer(
        &self,
        args: &WriterArgs,
        has_bedrock: bool,
        keys: Environment<'_>,
    ) -> anyhow::Result<Option<TextWriter>> {
        if args.prompt_models.is_empty() {
            return Ok(None);
        }
        let bedrock = Bedrock::new(self.started.clients.config(), None)?;
        let of_bedrock = |model: &str| (bedrock.url().to_owned(), bedrock.chat(model));
        let provider: Option<Provider<'_>> = if has_bedrock { Some(&of_bedrock) } else { None };
        TextWriter::new(Arc::clone(&self.app), self.started.host.clone(), args, keys, provider).map(Some)
    }

    fn image_writer(
        &self,
        args: &WriterArgs,
        has_bedrock: bool,
        keys: Environment<'_>,
    ) -> anyhow::Result<Option<ImageWriter>> {
        let Some(model) = args.prompt_image_model.as_ref().filter(|model| is_model(model)) else {
            return Ok(None);
        };
        let app = Arc::clone(&self.app);
        if model.url.is_some() || !has_bedrock {
            return ImageWriter::of_server(app, args, model, keys).map(Some);
        }
        let bedrock = Bedrock::new(self.started.clients.config(), Some(IMAGE_REGION))?;
        let images = BedrockImages { bedrock, model: model.name.clone() };
        Ok(Some(ImageWriter::new(app, args, &model.name, Box::new(images))))
    }

    async fn keys(&self, secret_id: Option<&str>) -> anyhow::Result<BTreeMap<String, SecretString>> {
        let Some(id) = secret_id else { return Ok(BTreeMap::new()) };
        let text = self.started.clients.any_secret(id).await.context("check PromptKeysSecretArn")?;
        // The parser's own error would quote the secret.
        let keys: BTreeMap<String, String> = serde_json::from_str(&text)
            .ok()
            .context(r#"the secret PromptKeysSecretArn must be a JSON object of strings, such as {"SN17_LLM_API_KEY": "…"}"#)?;
        Ok(keys.into_iter().map(|(name, key)| (name, key.into())).collect())
    }
}

fn is_model(model: &Model) -> bool {
    model.name != NONE || model.url.is_some()
}

impl Writers {
    async fn run(&mut self) -> anyhow::Result<()> {
        let Self { texts, images } = self;
        let write_texts = async { if let Some(texts) = texts { texts.run().await } else { Ok(()) } };
        let write_images = async { if let Some(images) = images { images.run().await } else { Ok(()) } };
        let (texts, images) = tokio::join!(Box::pin(write_texts), Box::pin(write_images));
        Ok(texts.and(images)?)
    }

    /// The error of each model that was called, or `null`, by the model's name.
    async fn check(&self) -> anyhow::Result<Value> {
        let check_texts =
            async { if let Some(texts) = &self.texts { texts.check().await } else { Ok(BTreeMap::new()) } };
        let check_image =
            async { if let Some(images) = &self.images { check_image(images).await } else { Ok(None) } };
        // Together, so that several hanging models still fit into the function's time.
        let (texts, image) = tokio::join!(Box::pin(check_texts), Box::pin(check_image));
        let mut checked = texts?;
        checked.extend(image?);
        Ok(json!(checked))
    }
}

async fn check_image(images: &ImageWriter) -> anyhow::Result<Option<(String, Option<String>)>> {
    let model = images.model_name().to_owned();
    Ok(match images.generate(ImageOccasion::Check).await? {
        ImageOutcome::Added => Some((model, None)),
        ImageOutcome::Failed(problem) => Some((model, Some(problem))),
        ImageOutcome::Skipped => None,
    })
}
