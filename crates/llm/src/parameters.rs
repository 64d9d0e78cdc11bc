//! The optional parameters of a request, and which of them a server does not accept.
//!
//! Servers support different subsets of the API: reasoning models accept no temperature, some providers no seed. Known
//! restrictions are respected from the first request; other parameters are left out after a refusal that names them.

use clap::ValueEnum;

/// A parameter of the API that some servers reject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
#[value(rename_all = "snake_case")]
pub enum Parameter {
    /// The sampling temperature.
    Temperature,
    /// The maximum number of tokens in the response. If omitted, `max_completion_tokens` is sent instead.
    MaxTokens,
    /// The newer name of `max_tokens`, which also counts a reasoning model's chain of thought.
    MaxCompletionTokens,
    /// The seed for repeatable sampling.
    Seed,
    /// The threshold for nucleus sampling.
    TopP,
    /// The penalty for tokens that have already occurred.
    PresencePenalty,
    /// The penalty for each repetition of a token.
    FrequencyPenalty,
    /// The JSON schema of the response. If omitted, the prompt still describes the format.
    ResponseFormat,
    /// Token probabilities. If omitted, only the text of the response is used.
    Logprobs,
}

/// Parameters that providers refuse according to their own documentation, by the suffix of their host names. Sources:
/// OpenAI's and Azure's references of chat completions, Google's page on OpenAI compatibility, Mistral's reference (its
/// seed is called `random_seed`).
const KNOWN: [(&str, &[Parameter]); 4] = [
    ("openai.com", &[Parameter::MaxTokens]),
    ("openai.azure.com", &[Parameter::MaxTokens]),
    (
        "generativelanguage.googleapis.com",
        &[Parameter::Seed, Parameter::PresencePenalty, Parameter::FrequencyPenalty],
    ),
    ("mistral.ai", &[Parameter::Seed]),
];

/// Phrases that mark an error as being about a parameter: OpenAI's and Azure's (`unsupported_parameter`,
/// `unsupported_value`), Google's ("Unknown name"), and those of pydantic, which Mistral's and vLLM's servers use to
/// validate requests. Of `logprobs`, OpenAI's reasoning models say "not allowed" and Gemini says "not enabled".
const REFUSALS: [&str; 8] = [
    "unsupported",
    "not support",
    "unknown name",
    "unrecognized",
    "extra_forbidden",
    "not permitted",
    "not allowed",
    "not enabled",
];

/// Phrases with which Claude refuses `temperature` or `top_p`.
const SAMPLING_REFUSALS: [&str; 2] = ["deprecated", "may only be set"];
/// The phrase with which Claude refuses the combination of `temperature` and `top_p`.
const SAMPLING_CONFLICT: &str = "cannot both be specified";

impl Parameter {
    const ALL: [Self; 9] = [
        Self::Temperature,
        Self::MaxTokens,
        Self::MaxCompletionTokens,
        Self::Seed,
        Self::TopP,
        Self::PresencePenalty,
        Self::FrequencyPenalty,
        Self::ResponseFormat,
        Self::Logprobs,
    ];

    /// The parameter's name in the API.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Temperature => "temperature",
            Self::MaxTokens => "max_tokens",
            Self::MaxCompletionTokens => "max_completion_tokens",
            Self::Seed => "seed",
            Self::TopP => "top_p",
            Self::PresencePenalty => "presence_penalty",
            Self::FrequencyPenalty => "frequency_penalty",
            Self::ResponseFormat => "response_format",
            Self::Logprobs => "logprobs",
        }
    }
}

/// The parameters that the provider at this host is known to refuse.
pub(crate) fn known(host: &str) -> &'static [Parameter] {
    let is_of =
        |name: &str| host.strip_suffix(name).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'));
    KNOWN.iter().find(|(name, _)| is_of(name)).map_or(&[], |(_, refused)| refused)
}

/// The parameters that an error's body names as refused.
pub(crate) fn refused(body: &[u8]) -> Vec<Parameter> {
    let words = String::from_utf8_lossy(body).to_lowercase();
    let candidates: &[Parameter] = if words.contains(SAMPLING_CONFLICT) {
        // The temperature stays, because the prompt generators vary it.
        &[Parameter::TopP]
    } else if REFUSALS.iter().any(|refusal| words.contains(refusal)) {
        &Parameter::ALL
    } else if SAMPLING_REFUSALS.iter().any(|refusal| words.contains(refusal)) {
        &[Parameter::Temperature, Parameter::TopP]
    } else {
        &[]
    };
    // Match whole names only, so that one parameter's name is not found inside another's.
    let is_inside =
        |byte: Option<&u8>| byte.is_some_and(|byte| byte.is_ascii_alphanumeric() || *byte == b'_');
    let is_named = |name: &str| {
        words.match_indices(name).any(|(at, _)| {
            let (before, after) = (&words.as_bytes()[..at], &words.as_bytes()[at + name.len()..]);
            !is_inside(before.last()) && !is_inside(after.first())
        })
    };
    let is_refused = |&parameter: &Parameter| {
        if parameter == Parameter::ResponseFormat {
            // Servers refuse a schema in too many words to list. The answer is checked without it too.
            return is_named(parameter.name()) || is_named("json_schema");
        }
        candidates.contains(&parameter)
            && (is_named(parameter.name()) || (parameter == Parameter::Logprobs && is_named("top_logprobs")))
    };
    Parameter::ALL.into_iter().filter(is_refused).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_are_understood_in_every_providers_form() {
        let refused = |body: &str| refused(body.as_bytes());
        let openai = r#"{"error": {"message": "Unsupported value: 'temperature' must be 1 here.",
            "type": "invalid_request_error", "param": "temperature", "code": "unsupported_value"}}"#;
        assert_eq!(refused(openai), [Parameter::Temperature]);
        let google = r#"[{"error": {"code": 400, "status": "INVALID_ARGUMENT",
            "message": "Unknown name \"seed\": no such field. Unknown name \"frequency_penalty\": no such field."}}]"#;
        assert_eq!(refused(google), [Parameter::Seed, Parameter::FrequencyPenalty]);
        let mistral = r#"{"detail": [{"type": "extra_forbidden", "loc": ["body", "seed"], "input": 7}]}"#;
        assert_eq!(refused(mistral), [Parameter::Seed]);
        let schema = r#"{"error": {"message": "Invalid schema for response_format: 'x' is not permitted."}}"#;
        for words in [schema, "This response_format type is unavailable now", "unknown variant `json_schema`"]
        {
            assert_eq!(refused(words), [Parameter::ResponseFormat], "{words}");
        }
        for words in [
            "Logprobs is not enabled for this model",
            "You are not allowed to request logprobs from this model",
            "Unknown name \"top_logprobs\"",
            "This model does not support logprobs",
        ] {
            assert_eq!(refused(words), [Parameter::Logprobs], "{words}");
        }
    }

    #[test]
    fn claude_refuses_only_sampling_parameters() {
        assert_eq!(refused(b"`temperature` and `top_p` cannot both be specified"), [Parameter::TopP]);
        assert_eq!(refused(b"`temperature` is deprecated"), [Parameter::Temperature]);
        assert_eq!(refused(b"`temperature` may only be set to 1"), [Parameter::Temperature]);
        assert_eq!(refused(b"the model is deprecated (max_tokens: 4)"), []);
    }

    #[test]
    fn other_errors_refuse_no_parameter() {
        let too_long =
            r#"{"error": {"message": "max_tokens is too large: 1024 of 512 are left", "code": 400}}"#;
        assert_eq!(refused(too_long.as_bytes()), []);
        assert_eq!(refused(br#"{"error": {"message": "this model is not supported"}}"#), []);
        assert_eq!(refused(b"the proxy is down"), []);
    }

    #[test]
    fn providers_are_known_by_their_hosts() {
        assert_eq!(known("api.openai.com"), [Parameter::MaxTokens]);
        assert_eq!(known("mine.openai.azure.com"), [Parameter::MaxTokens]);
        assert_eq!(known("api.mistral.ai"), [Parameter::Seed]);
        assert_eq!(known("127.0.0.1"), []);
        assert_eq!(known("notopenai.com"), []);
    }
}
