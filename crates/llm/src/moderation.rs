//! Asks a service of the operator's whether a prompt is acceptable: `POST /moderations`, as OpenAI-compatible servers have
//! it.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use clap::Args;
use reqwest::{Client, StatusCode, Url};
use secrecy::SecretString;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sn17_app::{LoadedPrompt, PromptRefusal};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use crate::api_key::is_in_answer;
use crate::client::{self, with_sources, without_mark};
use crate::endpoint::{EndpointError, url_below};
use crate::extra_body::{self, ExtraBody};
use crate::request::{Content, Part};
use crate::server_message;

/// Maximum size of an answer in bytes; OpenAI's have 2 KB.
const REPLY_BYTES_MAX: usize = 256 << 10;
/// Maximum number of questions at a time. Each may hold a picture of 2 MiB in base64.
const QUESTIONS_MAX: usize = 32;
/// Seconds after which clients are told to try again if the service fails.
const RETRY_SECS: u64 = 10;
/// Maximum number of categories that a client is told, and of characters of each.
const CATEGORIES_MAX: usize = 10;
const CATEGORY_CHARS_MAX: usize = 100;
const FLAGGED: &str = "it is flagged";

/// Options of the service that is asked about prompts. Without a URL, which is the default, none is asked.
#[derive(Args, Clone, Debug)]
pub struct ModerationArgs {
    /// The base URL of an OpenAI-compatible moderation API, including /v1. The API checks every prompt that a client
    /// submits.
    #[arg(long, env = "SN17_MODERATION_URL", value_name = "URL")]
    pub moderation_url: Option<String>,
    /// The moderation model to request [default: the API's default model].
    #[arg(long, env = "SN17_MODERATION_MODEL", value_name = "MODEL")]
    pub moderation_model: Option<String>,
    /// A JSON object with extra fields for every request to the moderation API. A `null` value removes a field.
    #[arg(long, env = "SN17_MODERATION_EXTRA_BODY", value_name = "JSON")]
    pub moderation_extra_body: Option<ExtraBody>,
    /// The API key for --moderation-url.
    #[arg(long, env = "SN17_MODERATION_API_KEY", value_name = "KEY", hide_env_values = true)]
    pub moderation_api_key: Option<SecretString>,
    /// Allow unencrypted HTTP to a moderation API on another machine, for example in a private network.
    #[arg(long, env = "SN17_MODERATION_PLAIN_HTTP")]
    pub moderation_plain_http: bool,
    /// The timeout for each moderation request, from 1 to 60 seconds.
    #[arg(long, env = "SN17_MODERATION_TIMEOUT_SECS", value_name = "SECS", default_value_t = Self::TIMEOUT_SECS)]
    pub moderation_timeout_secs: u64,
    /// Moderate only text prompts and accept all images unchecked. Use this option if the moderation API does not
    /// support images.
    #[arg(long, env = "SN17_MODERATION_TEXT_ONLY")]
    pub moderation_text_only: bool,
    /// Accept prompts unchecked while the moderation API is failing. By default, prompts are rejected until the API
    /// recovers.
    #[arg(long, env = "SN17_MODERATION_OPTIONAL")]
    pub moderation_optional: bool,
}

/// A client of a moderation API. Its connections are kept for further questions.
#[derive(Debug)]
pub struct Moderation {
    url: Url,
    client: Client,
    api_key: Option<SecretString>,
    model: Option<String>,
    extra_body: Option<ExtraBody>,
    timeout: Duration,
    is_text_only: bool,
    is_optional: bool,
    questions: Semaphore,
}

#[derive(Serialize)]
struct Question<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    model: Option<&'a str>,
    input: Content,
}

/// The members of an answer that are used.
#[derive(Deserialize)]
struct Reply {
    results: Vec<Finding>,
}

#[derive(Deserialize)]
struct Finding {
    flagged: bool,
    /// Some servers have `null` for categories that do not apply.
    #[serde(default)]
    categories: BTreeMap<String, Value>,
}

impl Default for ModerationArgs {
    fn default() -> Self {
        Self {
            moderation_url: None,
            moderation_model: None,
            moderation_extra_body: None,
            moderation_api_key: None,
            moderation_plain_http: false,
            moderation_timeout_secs: Self::TIMEOUT_SECS,
            moderation_text_only: false,
            moderation_optional: false,
        }
    }
}

impl ModerationArgs {
    /// The default of `moderation_timeout_secs`.
    pub const TIMEOUT_SECS: u64 = 5;

    /// What becomes of a prompt while there is no client to ask with.
    ///
    /// # Errors
    /// Unless the service is optional.
    pub const fn without_service(&self) -> Result<(), PromptRefusal> {
        if self.moderation_optional {
            Ok(())
        } else {
            Err(PromptRefusal::Unchecked { retry_after_secs: RETRY_SECS })
        }
    }

    /// Creates the client that the options describe; `None` without a URL. Sends nothing yet.
    ///
    /// # Errors
    /// [`EndpointError`] if an option is invalid.
    pub fn moderation(&self) -> Result<Option<Moderation>, EndpointError> {
        let Some(base_url) = &self.moderation_url else { return Ok(None) };
        if !(1..=60).contains(&self.moderation_timeout_secs) {
            return Err(EndpointError::OutOfRange { name: "the timeout", range: "1 to 60 seconds" });
        }
        let url = url_below(base_url, "moderations", self.moderation_plain_http)?;
        let api_key = self.moderation_api_key.clone();
        Ok(Some(Moderation {
            client: client::of(&url, api_key.as_ref())?,
            url,
            api_key,
            model: self.moderation_model.clone(),
            extra_body: self.moderation_extra_body.clone(),
            timeout: Duration::from_secs(self.moderation_timeout_secs),
            is_text_only: self.moderation_text_only,
            is_optional: self.moderation_optional,
            questions: Semaphore::new(QUESTIONS_MAX),
        }))
    }
}

impl Moderation {
    /// Asks about a prompt.
    ///
    /// # Errors
    /// If the service flags the prompt, or does not answer and is not optional.
    pub async fn check(&self, prompt: LoadedPrompt) -> Result<(), PromptRefusal> {
        if self.is_text_only && matches!(prompt, LoadedPrompt::Image(_)) {
            return Ok(());
        }
        let asked = timeout(self.timeout, self.ask(prompt)).await;
        match asked.unwrap_or_else(|_elapsed| Err(format!("no response within {:?}", self.timeout))) {
            Ok(None) => Ok(()),
            Ok(Some(reason)) => Err(PromptRefusal::Refused(reason)),
            Err(error) if self.is_optional => {
                tracing::warn!(error, "the moderation API fails, so a prompt is accepted unchecked");
                Ok(())
            }
            Err(error) => {
                tracing::error!(error, "the moderation API fails, so a prompt is rejected");
                Err(PromptRefusal::Unchecked { retry_after_secs: RETRY_SECS })
            }
        }
    }

    /// Why the service does not accept a prompt; `None` if it does.
    async fn ask(&self, prompt: LoadedPrompt) -> Result<Option<String>, String> {
        let _turn = self.questions.acquire().await.map_err(|error| error.to_string())?;
        let input = match prompt {
            LoadedPrompt::Text(text) => Content::Text(text),
            LoadedPrompt::Image(picture) => {
                Content::Parts(vec![Part::picture(&picture).map_err(|error| error.to_string())?])
            }
        };
        let question = Question { model: self.model.as_deref(), input };
        let body = serde_json::to_vec(&question).map_err(|error| error.to_string())?;
        let body = Bytes::from(extra_body::merged(body, self.extra_body.as_ref()));
        let lost = |error: reqwest::Error| with_sources(&error.without_url());
        let send = || self.client.post(self.url.clone()).body(body.clone()).send();
        let mut response = match send().await {
            Ok(response) => response,
            // The service may just have closed the connection that was kept from the last question.
            Err(_) => send().await.map_err(lost)?,
        };
        let reply = sn17_outbound::read_within(&mut response, REPLY_BYTES_MAX).await;
        if response.status() != StatusCode::OK {
            let reply = reply.ok().flatten().unwrap_or_default();
            let message = server_message::redacted(&reply, self.api_key.as_ref(), &question.input.texts());
            let message = message.map(|message| format!(": {message}")).unwrap_or_default();
            return Err(format!("it responded with status {}{message}", response.status().as_u16()));
        }
        let reply = reply.map_err(lost)?;
        let reply = reply.ok_or_else(|| format!("its response is larger than {REPLY_BYTES_MAX} bytes"))?;
        // A client reads the reason.
        let has_key =
            self.api_key.as_ref().is_some_and(|key| is_in_answer(key, &String::from_utf8_lossy(&reply)));
        Ok(reason(&reply)?.map(|reason| if has_key { FLAGGED.to_owned() } else { reason }))
    }
}

/// Reads an answer: why the prompt is not acceptable, or `None` if it is.
fn reason(reply: &[u8]) -> Result<Option<String>, String> {
    // The error itself may quote the answer, and that the prompt.
    let Reply { results } = serde_json::from_slice(without_mark(reply))
        .map_err(|_| "its response is not that of a moderation API".to_owned())?;
    if results.is_empty() {
        return Err("its response has no results".to_owned());
    }
    if !results.iter().any(|finding| finding.flagged) {
        return Ok(None);
    }
    let categories = results.iter().flat_map(|finding| &finding.categories);
    let categories = categories.filter(|(_, applies)| **applies == Value::Bool(true));
    let categories = categories.take(CATEGORIES_MAX).map(|(name, _)| {
        name.chars().filter(|character| !character.is_control()).take(CATEGORY_CHARS_MAX).collect()
    });
    let categories: Vec<String> = categories.collect();
    Ok(Some(match categories.join(", ") {
        names if names.is_empty() => FLAGGED.to_owned(),
        names => format!("{FLAGGED} as {names}"),
    }))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Program {
        #[command(flatten)]
        moderation: ModerationArgs,
    }

    fn moderation(args: &[&str]) -> Result<Option<String>, EndpointError> {
        let args = Program::parse_from([&["program"], args].concat()).moderation;
        Ok(args.moderation()?.map(|moderation| moderation.url.to_string()))
    }

    #[test]
    fn a_service_is_asked_where_a_url_says_so() {
        assert_eq!(moderation(&[]), Ok(None));
        let url = Ok(Some("http://127.0.0.1:8095/v1/moderations".to_owned()));
        assert_eq!(moderation(&["--moderation-url", "http://127.0.0.1:8095/v1/"]), url);
        let private = ["--moderation-url", "http://moderation.internal/v1"];
        assert_eq!(moderation(&private), Err(EndpointError::NotEncrypted));
        assert!(moderation(&[&private[..], &["--moderation-plain-http"]].concat()).is_ok());
        let hasty = ["--moderation-url", "http://[::1]/v1", "--moderation-timeout-secs", "0"];
        assert!(matches!(moderation(&hasty), Err(EndpointError::OutOfRange { .. })));
    }

    #[test]
    fn the_categories_that_apply_are_the_reason() {
        for (reply, expected) in [
            (r#"{"results": [{"flagged": false, "categories": {"hate": false}}]}"#, Ok(None)),
            (
                r#"{"id": "1", "results": [{"flagged": true, "categories": {"hate": true, "self-harm": null, "violence": true}}]}"#,
                Ok(Some("it is flagged as hate, violence")),
            ),
            (r#"{"results": [{"flagged": false}, {"flagged": true}]}"#, Ok(Some("it is flagged"))),
            ("\u{feff}{\"results\": [{\"flagged\": false}]}", Ok(None)),
            (r#"{"results": []}"#, Err("its response has no results")),
            (r#"{"flagged": false}"#, Err("its response is not that of a moderation API")),
        ] {
            let found = reason(reply.as_bytes());
            let expected = expected.map(|reason| reason.map(str::to_owned)).map_err(str::to_owned);
            assert_eq!(found, expected, "{reply}");
        }
    }
}
