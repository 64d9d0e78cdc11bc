//! The judge's options on the command line and in the environment.

use std::sync::Arc;
use std::time::Duration;

use clap::{Args, ValueEnum};
use secrecy::SecretString;
use sn17_app::Host;
use sn17_app::ports::Ledger;
use sn17_core::policy::JudgeRules;

use super::OpenAiJudge;
use crate::chat::Chat;
use crate::daily_budget::{DailyBudget, TOKENS_PER_DAY_MIN};
use crate::endpoint::{Endpoint, EndpointError};
use crate::extra_body::ExtraBody;
use crate::parameters::Parameter;
use crate::transport::Transport;

/// The model that the original's judge uses.
const DEFAULT_MODEL: &str = "zai-org/GLM-4.1V-9B-Thinking";

/// Options of a vision model as the judge that compares miners' results.
#[derive(Args, Clone, Debug)]
pub struct JudgeArgs {
    /// The base URL of an OpenAI-compatible API whose vision model acts as the judge. Include /v1 in the URL.
    #[arg(long, env = "SN17_JUDGE_URL", value_name = "URL")]
    pub judge_url: Option<String>,
    /// The name of the vision model to request from --judge-url.
    #[arg(long, env = "SN17_JUDGE_MODEL", value_name = "MODEL", default_value = DEFAULT_MODEL)]
    pub judge_model: String,
    /// How the vision model judges two results. `pair` compares both results in one request. `single` rates each result
    /// separately.
    #[arg(long, env = "SN17_JUDGE_QUESTION", value_name = "FORM", value_enum, default_value_t)]
    #[arg(hide_short_help = true, help_heading = "Judge")]
    pub judge_question: QuestionForm,
    /// The API key for --judge-url.
    #[arg(long, env = "SN17_JUDGE_API_KEY", value_name = "KEY", hide_env_values = true)]
    pub judge_api_key: Option<SecretString>,
    /// Allow unencrypted HTTP to a --judge-url on another machine, for example in a private network.
    #[arg(long, env = "SN17_JUDGE_PLAIN_HTTP")]
    #[arg(hide_short_help = true, help_heading = "Judge")]
    pub judge_plain_http: bool,
    /// The timeout for each request to the judge, in seconds. A model that runs on a CPU can take minutes.
    #[arg(long, env = "SN17_JUDGE_TIMEOUT_SECS", value_name = "SECS", default_value_t = Self::TIMEOUT_SECS)]
    #[arg(hide_short_help = true, help_heading = "Judge")]
    pub judge_timeout_secs: u64,
    /// The maximum number of requests per minute that this process sends to the judge.
    #[arg(long, env = "SN17_JUDGE_CALLS_PER_MINUTE", value_name = "CALLS")]
    #[arg(hide_short_help = true, help_heading = "Judge")]
    pub judge_calls_per_minute: Option<u32>,
    /// Request parameters to omit because the judge's API does not support them. You need this option only if the API's
    /// error response does not name the unsupported parameter.
    #[arg(long, env = "SN17_JUDGE_OMIT", value_name = "PARAMETER", value_delimiter = ',')]
    #[arg(hide_short_help = true, help_heading = "Judge")]
    pub judge_omit: Vec<Parameter>,
    /// A JSON object with extra fields for every request to the judge. A `null` value removes a field.
    #[arg(long, env = "SN17_JUDGE_EXTRA_BODY", value_name = "JSON")]
    #[arg(hide_short_help = true, help_heading = "Judge")]
    pub judge_extra_body: Option<ExtraBody>,
    /// The maximum number of tokens that the judge may use per UTC day, across the whole network. Must be at least
    /// 10,000.
    ///
    /// The token count is stored in the network's database and survives restarts. The limit is not part of the policy,
    /// so set the same value for every process that calls the judge.
    #[arg(long, env = "SN17_JUDGE_TOKENS_PER_DAY", value_name = "TOKENS")]
    #[arg(hide_short_help = true, help_heading = "Judge")]
    pub judge_tokens_per_day: Option<u64>,
    /// The adapter of a provider that does not offer OpenAI's API at `judge_url`.
    #[arg(skip)]
    pub transport: Option<Arc<dyn Transport>>,
}

/// How a vision model is asked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum QuestionForm {
    /// Ask which of two results is worse. Only large models do this reliably.
    #[default]
    Pair,
    /// Ask whether each result is good, and pick the result with the higher probability of "yes". Use this for models
    /// that cannot compare images.
    Single,
}

impl Default for JudgeArgs {
    fn default() -> Self {
        Self {
            judge_url: None,
            judge_model: DEFAULT_MODEL.to_owned(),
            judge_question: QuestionForm::default(),
            judge_api_key: None,
            judge_plain_http: false,
            judge_timeout_secs: Self::TIMEOUT_SECS,
            judge_calls_per_minute: None,
            judge_omit: Vec::new(),
            judge_extra_body: None,
            judge_tokens_per_day: None,
            transport: None,
        }
    }
}

impl JudgeArgs {
    const TIMEOUT_SECS: u64 = 600;

    /// Creates the judge that the options describe; `None` without a URL. Sends nothing yet. `ledger` counts the tokens
    /// spent. It asks `at_once` questions at a time at most.
    ///
    /// # Errors
    /// [`EndpointError`] if an option is invalid.
    pub fn judge(
        &self,
        host: Host,
        ledger: Arc<dyn Ledger>,
        rules: &JudgeRules,
        at_once: u16,
    ) -> Result<Option<OpenAiJudge>, EndpointError> {
        let Some(base_url) = &self.judge_url else { return Ok(None) };
        if self.judge_tokens_per_day.is_some_and(|tokens| tokens < TOKENS_PER_DAY_MIN) {
            return Err(EndpointError::OutOfRange { name: "the tokens per day", range: "at least 10,000" });
        }
        let endpoint = Endpoint {
            plain_http: self.judge_plain_http,
            api_key: self.judge_api_key.clone(),
            timeout: Duration::from_secs(self.judge_timeout_secs),
            calls_per_minute: self.judge_calls_per_minute,
            max_in_flight: at_once.into(),
            omitted: self.judge_omit.clone(),
            extra_body: self.judge_extra_body.clone(),
            ..Endpoint::new(base_url, &self.judge_model)
        };
        let mut chat = Chat::new(endpoint, host)?;
        if let Some(transport) = &self.transport {
            chat = chat.via(Arc::clone(transport));
        }
        let chat = match self.judge_tokens_per_day {
            Some(tokens) => chat.sharing(DailyBudget::new(ledger, tokens)),
            None => chat,
        };
        let judge = OpenAiJudge::new(Arc::new(chat));
        Ok(Some(match self.judge_question {
            QuestionForm::Pair => judge,
            QuestionForm::Single => judge.one_at_a_time(*rules),
        }))
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use sn17_core::UnixMs;
    use sn17_store::conformance::ManualClock;
    use sn17_store::{Embedded, Options};

    use super::*;

    #[derive(Parser)]
    struct Program {
        #[command(flatten)]
        judge: JudgeArgs,
    }

    fn judge(args: &[&str]) -> Result<Option<OpenAiJudge>, EndpointError> {
        let host = Host { now: Arc::new(|| UnixMs(0)), random: Arc::new(|| 4) };
        let ledger = Arc::new(Embedded::memory(ManualClock::default().clock(), Options::default()).unwrap());
        Program::parse_from([&["program"], args].concat()).judge.judge(
            host,
            ledger,
            &JudgeRules::default(),
            1,
        )
    }

    #[test]
    fn there_is_a_judge_where_a_url_says_so() {
        assert!(judge(&[]).unwrap().is_none());
        assert!(judge(&["--judge-url", "http://127.0.0.1:8095/v1"]).unwrap().is_some());
        let private = ["--judge-url", "http://judge.internal:8095/v1"];
        assert_eq!(judge(&private).map(|_| ()), Err(EndpointError::NotEncrypted));
        assert!(judge(&[&private[..], &["--judge-plain-http"]].concat()).unwrap().is_some());
    }

    #[test]
    fn a_budget_has_a_minimum() {
        let budget = |tokens| ["--judge-url", "http://[::1]/v1", "--judge-tokens-per-day", tokens];
        let range = "at least 10,000";
        let expected = EndpointError::OutOfRange { name: "the tokens per day", range };
        assert_eq!(judge(&budget("9999")).map(|_| ()), Err(expected));
        assert!(judge(&budget("10000")).unwrap().is_some());
    }
}
