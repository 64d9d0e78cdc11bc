//! Makes a picture of a text, by any server with OpenAI's route for images.

use std::time::Duration;

use reqwest::Url;
use serde_json::json;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::args::GeneratorArgs;
use crate::job::{Job, JobOptions};
use crate::key::Environment;
use crate::order::Order;
use crate::placeholders::Values;
use crate::preset::Preset;
use crate::prompt::random_seed;
use crate::service::{Service, host_of, parse_url};

/// Generators cut the object out of the picture, and invent whatever is hidden or cropped.
const PROMPT: &str = "{prompt}. One single whole object, centred and fully visible, in a three-quarter view, on a plain white \
                      background, in soft even light.";
const NAME: &str = "the image server";
const KEY_VARIABLE: &str = "SN17_PICTURE_KEY";
/// Many have OpenAI's key in their environment, so no other host gets it.
const OPENAI: (&str, &str) = ("api.openai.com", "OPENAI_API_KEY");

/// A text-to-image server for a caller that limits the paid requests itself.
#[derive(Debug)]
pub(crate) struct ImageServer(Job);

impl ImageServer {
    pub(crate) fn new(
        url: &str,
        model: &str,
        timeout: Duration,
        environment: Environment<'_>,
    ) -> anyhow::Result<Self> {
        let args = GeneratorArgs { picture_model: Some(model.to_owned()), ..GeneratorArgs::default() };
        let options = JobOptions::new(&args, environment, timeout);
        job(url, &args, &options, environment, Accounting::Caller).map(Self)
    }

    /// Requests one image of `subject` with a random seed. A failed request is not repeated.
    pub(crate) async fn draw(&self, subject: &str) -> anyhow::Result<Vec<u8>> {
        let seed = random_seed();
        let task = ProtocolTask {
            kind: PromptKind::Text,
            id: seed.to_string(),
            prompt: subject.to_owned(),
            seed: Some(seed),
        };
        let drawn = draw(&self.0, &task, &Order { is_stepwise: true, ..Order::default() }).await;
        drawn.map_err(|error| self.0.service.redactor.redact_error(error))
    }
}

/// The text that a text-to-image model gets for an object.
pub fn image_prompt(subject: &str) -> String {
    PROMPT.replace("{prompt}", subject)
}

/// Who counts the requests to a server that has a key, and so counts as rented.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Accounting {
    Journal,
    Caller,
}

pub(crate) fn server(
    url: &str,
    args: &GeneratorArgs,
    options: &JobOptions,
    environment: Environment<'_>,
) -> anyhow::Result<Job> {
    job(url, args, options, environment, Accounting::Journal)
}

fn job(
    url: &str,
    args: &GeneratorArgs,
    options: &JobOptions,
    environment: Environment<'_>,
    accounting: Accounting,
) -> anyhow::Result<Job> {
    let url = parse_url(url)?;
    // As in OpenAI's clients, a base URL with a path has the version in it.
    let route = if url.path() == "/" { "POST /v1/images/generations" } else { "POST /images/generations" };
    let key = key_variable(&url, args, environment)?
        .map(|name| json!({ "variable": name, "header": "Authorization", "prefix": "Bearer " }));
    let mut body = json!({ "prompt": PROMPT, "size": args.picture_size, "n": 1 });
    if host_of(&url) != OPENAI.0 {
        body["seed"] = "{seed}".into();
    }
    if let Some(model) = &args.picture_model {
        body["model"] = model.as_str().into();
    }
    let file = ["/data/0/b64_json", "/data/0/url"];
    let is_paid = key.is_some() && accounting == Accounting::Journal;
    let step =
        json!({ "request": route, "json": body, "optional": ["/seed"], "paid": is_paid, "file": file });
    let task_refusals = ["moderation_blocked", "content_policy_violation"];
    let source =
        json!({ "url": url.as_str(), "key": key, "task_refusals": task_refusals, "job": { "text": [step] } });
    let preset: Preset = serde_json::from_value(source.clone())?;
    let service = Service::new(NAME, &preset, environment)?;
    let mut job = Job::new(service, preset.job.expect("it is set above"), Values::default(), options)?;
    job.is_intermediate = true;
    job.record_setup(NAME, source, options);
    Ok(job)
}

/// The variable that holds the server's key. `None` if the server needs no key.
pub(crate) fn key_variable(
    url: &Url,
    args: &GeneratorArgs,
    environment: Environment<'_>,
) -> anyhow::Result<Option<&'static str>> {
    anyhow::ensure!(
        host_of(url) != OPENAI.0 || args.picture_model.is_some(),
        "OpenAI has no default model for images: name one with --image-model, such as gpt-image-2.6-flare"
    );
    let own = environment(KEY_VARIABLE).filter(|key| !key.trim().is_empty()).map(|_| KEY_VARIABLE);
    Ok(own.or((host_of(url) == OPENAI.0).then_some(OPENAI.1)))
}

/// The picture for a task's text.
pub(crate) async fn draw(server: &Job, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Vec<u8>> {
    let picture = server.generate(task, order).await?;
    if sn17_picture::Picture::new(&picture).and_then(|picture| picture.decode()).is_err() {
        let found = server.service.describe(&picture);
        let error = server.service.failure(&format!("did not return a PNG, JPEG or WebP image, but {found}"));
        return Err(server.reject_file(task, &picture, order, error));
    }
    server.accept_file(task);
    Ok(picture)
}
