//! The options of both writers, on the command line and in the environment.

use std::str::FromStr;
use std::time::Duration;

use clap::Args;
use sn17_llm::{ExtraBody, TOKENS_PER_DAY_MIN};

const HEADING: &str = "Generated prompts";
const TOKENS_PER_DAY: u64 = 500_000;
const IMAGES_PER_DAY: u32 = 100;
const TIMEOUT_SECS: u64 = 600;
/// A run starts no request after this time, so that it normally ends before the next minute's run.
pub(crate) const RUN_TIME: Duration = Duration::from_secs(45);

// A doc comment would become the command's help.
#[derive(Args, Clone, Debug)]
pub struct WriterArgs {
    /// A language model that writes the text prompts of synthetic tasks and duels, with the base URL of its OpenAI-compatible
    /// API, such as `qwen3@http://127.0.0.1:8000/v1`. Separate several models with commas to rotate between them. If the API
    /// needs a key, set `SN17_LLM_API_KEY`.
    #[arg(
        long = "prompt-model",
        env = "SN17_PROMPT_MODELS",
        value_name = "MODEL@URL",
        value_delimiter = ','
    )]
    #[arg(hide_short_help = true, help_heading = HEADING)]
    pub prompt_models: Vec<Model>,
    /// The maximum number of tokens that the models of --prompt-model may use per UTC day. Must be at least 10,000.
    #[arg(long, env = "SN17_PROMPT_TOKENS_PER_DAY", value_name = "TOKENS", default_value_t = TOKENS_PER_DAY)]
    #[arg(value_parser = clap::value_parser!(u64).range(TOKENS_PER_DAY_MIN..), hide_short_help = true, help_heading = HEADING)]
    pub prompt_tokens_per_day: u64,
    /// A JSON object with extra fields for every request to the models of --prompt-model. A `null` value removes a field.
    #[arg(long, env = "SN17_PROMPT_EXTRA_BODY", value_name = "JSON")]
    #[arg(hide_short_help = true, help_heading = HEADING)]
    pub prompt_extra_body: Option<ExtraBody>,
    /// Allow unencrypted HTTP to a --prompt-model on another machine, for example in a private network.
    #[arg(long, env = "SN17_PROMPT_PLAIN_HTTP")]
    #[arg(hide_short_help = true, help_heading = HEADING)]
    pub prompt_plain_http: bool,
    /// A text-to-image model that generates the image prompts of synthetic tasks and duels, with the base URL of its
    /// OpenAI-compatible API. If the API needs a key, set `SN17_PICTURE_KEY`.
    #[arg(long, env = "SN17_PROMPT_IMAGE_MODEL", value_name = "MODEL@URL")]
    #[arg(hide_short_help = true, help_heading = HEADING)]
    pub prompt_image_model: Option<Model>,
    /// The maximum number of requests to --prompt-image-model per UTC day.
    #[arg(long, env = "SN17_PROMPT_IMAGES_PER_DAY", value_name = "N", default_value_t = IMAGES_PER_DAY)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..), hide_short_help = true, help_heading = HEADING)]
    pub prompt_images_per_day: u32,
    /// The timeout for each request to --prompt-model or --prompt-image-model, in seconds.
    #[arg(long, env = "SN17_PROMPT_TIMEOUT_SECS", value_name = "SECS", default_value_t = TIMEOUT_SECS)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=3600), hide_short_help = true, help_heading = HEADING)]
    pub prompt_timeout_secs: u64,
}

impl Default for WriterArgs {
    fn default() -> Self {
        Self {
            prompt_models: Vec::new(),
            prompt_tokens_per_day: TOKENS_PER_DAY,
            prompt_extra_body: None,
            prompt_plain_http: false,
            prompt_image_model: None,
            prompt_images_per_day: IMAGES_PER_DAY,
            prompt_timeout_secs: TIMEOUT_SECS,
        }
    }
}

impl WriterArgs {
    pub const fn timeout(&self) -> Duration {
        Duration::from_secs(self.prompt_timeout_secs)
    }
}

/// `MODEL@URL`, or `MODEL` for a model of the host's own provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Model {
    pub name: String,
    pub url: Option<String>,
}

impl Model {
    pub(crate) fn missing_url(&self) -> String {
        format!("the model `{0}` needs the base URL of its API: write {0}@https://HOST/v1", self.name)
    }
}

impl FromStr for Model {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        // Some providers have an `@` in their models' names.
        let text = text.trim();
        let at = ["@https://", "@http://"].into_iter().filter_map(|start| text.find(start)).min();
        let (name, url) = at.map_or((text, None), |at| (&text[..at], Some(text[at + 1..].to_owned())));
        if name.is_empty() || name.contains("://") {
            return Err("write the model's name before the URL, as in qwen3@https://models.example/v1");
        }
        if url.as_ref().is_some_and(|url| url.contains("@http")) {
            return Err("name only one model here");
        }
        Ok(Self { name: name.to_owned(), url })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_model_is_a_name_with_an_optional_url() {
        let parsed = |text: &str| text.parse().ok().map(|Model { name, url }| format!("{name} {url:?}"));
        assert_eq!(parsed("amazon.nova-lite-v1:0").unwrap(), "amazon.nova-lite-v1:0 None");
        assert_eq!(parsed(" @cf/a@2@https://b/v1").unwrap(), r#"@cf/a@2 Some("https://b/v1")"#);
        assert_eq!(
            ["", "https://b/v1", "@http://b/v1", "a@http://b,c@http://d"].map(parsed),
            [None, None, None, None]
        );
    }
}
