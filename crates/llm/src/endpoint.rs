//! The address of a model and the limits on calls to it.

use std::net::IpAddr;
use std::time::Duration;

use reqwest::Url;
use secrecy::SecretString;

use crate::extra_body::ExtraBody;
use crate::parameters::Parameter;

/// Maximum length of a model's name in characters.
const MODEL_CHARS_MAX: usize = 200;
/// Maximum number of tries per call.
const TRIES_MAX: u32 = 10;
/// Maximum number of calls in flight that can be configured.
const IN_FLIGHT_MAX: usize = 1_024;
/// Maximum time limit for one try.
const TIMEOUT_MAX: Duration = Duration::from_secs(3_600);

/// An OpenAI-compatible endpoint and the limits on calls to it. [`Endpoint::new`] sets the defaults, several of which
/// are those of the network's original validator.
#[derive(Clone, Debug)]
pub struct Endpoint {
    /// The base URL, to which `/chat/completions` is appended, such as `https://api.openai.com/v1`. Must be https, or
    /// http to this machine.
    pub base_url: String,
    /// Whether http to other machines is allowed too, such as to a model server in the same private network. The key
    /// and the pictures are then sent unencrypted.
    pub plain_http: bool,
    /// Sent as a bearer token; `None` for servers that need no key.
    pub api_key: Option<SecretString>,
    /// The model to use if a request names none; at most 200 characters.
    pub model: String,
    /// Time limit for one try, from connecting to the last byte. Default 20 s, like the original's judge; at most an
    /// hour.
    pub timeout: Duration,
    /// Maximum number of tokens of an answer, unless a request sets its own. Default 1,024, like the original's judge.
    pub max_tokens: u32,
    /// Sampling temperature from 0 to 2, unless a request sets its own. Default 0.1, like the original's judge.
    pub temperature: f32,
    /// Maximum number of calls in flight, 1 to 1,024. Default 12, the number of sequences that the original's model
    /// server processes at a time.
    pub max_in_flight: usize,
    /// Maximum number of tries per minute, evenly spaced. No limit by default.
    pub calls_per_minute: Option<u32>,
    /// Maximum number of tries per call, 1 to 10. Default 3.
    pub tries: u32,
    /// Parameters that are never sent, in addition to those that the provider is known to refuse and those that it has
    /// refused.
    pub omitted: Vec<Parameter>,
    pub extra_body: Option<ExtraBody>,
}

/// Why an [`Endpoint`] is invalid. No message repeats the key or the URL, since the URL may contain a key by mistake.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EndpointError {
    /// The base URL is not a URL.
    #[error("the base URL is not a valid URL: {0}")]
    NotAUrl(String),
    /// The base URL uses http, so the key would be sent unencrypted.
    #[error(
        "the base URL must be https; http is for this machine, or where plain http is allowed explicitly"
    )]
    NotEncrypted,
    /// The base URL contains a user or a password, which would end up in logs.
    #[error("the base URL must not contain a user or a password: give a key as the API key")]
    HasUser,
    /// The base URL has a query or a fragment, so the API's path cannot be appended.
    #[error("the base URL must not contain a query or a fragment: give a key as the API key")]
    HasQuery,
    /// The key has characters that cannot be sent in a header.
    #[error("the API key must be visible ASCII characters")]
    ApiKey,
    /// A setting is out of range.
    #[error("{name} must be {range}")]
    OutOfRange { name: &'static str, range: &'static str },
    /// The client could not be set up.
    #[error("cannot set up an HTTP client: {0}")]
    Client(String),
}

impl Endpoint {
    /// An endpoint without a key, with the default limits.
    pub fn new(base_url: impl Into<String>, model: impl Into<String>) -> Self {
        Self {
            base_url: base_url.into(),
            plain_http: false,
            api_key: None,
            model: model.into(),
            timeout: Duration::from_secs(20),
            max_tokens: 1_024,
            temperature: 0.1,
            max_in_flight: 12,
            calls_per_minute: None,
            tries: 3,
            omitted: Vec::new(),
            extra_body: None,
        }
    }

    /// The URL for chat completions, after checks on the base URL.
    pub(crate) fn completions_url(&self) -> Result<Url, EndpointError> {
        url_below(&self.base_url, "chat/completions", self.plain_http)
    }

    /// Checks all settings except the URL and the key.
    pub(crate) fn check_figures(&self) -> Result<(), EndpointError> {
        let is_name = !self.model.trim().is_empty() && !self.model.chars().any(char::is_control);
        let checks = [
            (
                "the model",
                "a name of at most 200 characters",
                is_name && self.model.chars().count() <= MODEL_CHARS_MAX,
            ),
            (
                "the timeout",
                "above 0 and at most an hour",
                !self.timeout.is_zero() && self.timeout <= TIMEOUT_MAX,
            ),
            ("the token limit", "at least 1", self.max_tokens >= 1),
            ("the temperature", "0 to 2", (0.0..=2.0).contains(&self.temperature)),
            ("the calls in flight", "1 to 1,024", (1..=IN_FLIGHT_MAX).contains(&self.max_in_flight)),
            ("the calls per minute", "at least 1", self.calls_per_minute != Some(0)),
            ("the tries", "1 to 10", (1..=TRIES_MAX).contains(&self.tries)),
        ];
        match checks.into_iter().find(|(_, _, holds)| !holds) {
            Some((name, range, _)) => Err(EndpointError::OutOfRange { name, range }),
            None => Ok(()),
        }
    }
}

/// The URL of a path below a base URL, after checks on the latter.
pub(crate) fn url_below(base_url: &str, path: &str, plain_http: bool) -> Result<Url, EndpointError> {
    let base = base_url.trim_end_matches('/');
    let url = Url::parse(&format!("{base}/{path}"));
    let url = url.map_err(|error| EndpointError::NotAUrl(error.to_string()))?;
    if !url.username().is_empty() || url.password().is_some() {
        return Err(EndpointError::HasUser);
    }
    if url.query().is_some() || url.fragment().is_some() {
        return Err(EndpointError::HasQuery);
    }
    match url.scheme() {
        "https" => Ok(url),
        "http" if plain_http || is_loopback(&url) => Ok(url),
        _ => Err(EndpointError::NotEncrypted),
    }
}

/// Whether a URL's host is this machine, by name or address.
pub(crate) fn is_loopback(url: &Url) -> bool {
    let Some(host) = url.host_str() else {
        return false;
    };
    let address = host.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(base_url: &str) -> Result<String, EndpointError> {
        Endpoint::new(base_url, "m").completions_url().map(String::from)
    }

    #[test]
    fn the_path_is_appended_with_one_slash() {
        let expected = Ok("https://api.example/v1/chat/completions".to_owned());
        assert_eq!(url("https://api.example/v1"), expected);
        assert_eq!(url("https://api.example/v1/"), expected);
    }

    #[test]
    fn plain_http_is_for_this_machine_unless_allowed() {
        for loopback in ["http://127.0.0.1:8095/v1", "http://localhost/v1", "http://[::1]:1/v1"] {
            assert!(url(loopback).is_ok(), "{loopback}");
        }
        for elsewhere in
            ["http://judge.internal/v1", "http://10.0.0.1/v1", "http://localhost.evil/v1", "ftp://127.0.0.1"]
        {
            assert_eq!(url(elsewhere), Err(EndpointError::NotEncrypted), "{elsewhere}");
        }
        let allowed = Endpoint { plain_http: true, ..Endpoint::new("http://10.0.0.1:8095/v1", "m") };
        assert!(allowed.completions_url().is_ok());
        let no_http_at_all = Endpoint { plain_http: true, ..Endpoint::new("ftp://10.0.0.1/v1", "m") };
        assert_eq!(no_http_at_all.completions_url(), Err(EndpointError::NotEncrypted));
    }

    #[test]
    fn a_url_with_more_than_an_address_is_refused_without_repeating_it() {
        assert_eq!(url("https://user@api.example/v1"), Err(EndpointError::HasUser));
        assert_eq!(url("https://:hidden@api.example/v1"), Err(EndpointError::HasUser));
        assert_eq!(url("https://api.example/v1?key=hidden"), Err(EndpointError::HasQuery));
        assert_eq!(url("https://api.example/v1#hidden"), Err(EndpointError::HasQuery));
        let error = url("https//hidden").expect_err("it is not a valid URL");
        assert!(!error.to_string().contains("hidden"), "{error}");
    }

    #[test]
    fn a_key_is_shown_nowhere() {
        let endpoint =
            Endpoint { api_key: Some("hidden".into()), ..Endpoint::new("https://api.example", "m") };
        assert!(!format!("{endpoint:?}").contains("hidden"));
    }

    #[test]
    fn figures_outside_their_range_are_named() {
        type Change = fn(&mut Endpoint);
        let changes: [(&str, Change); 11] = [
            ("the model", |endpoint| endpoint.model = " ".to_owned()),
            ("the model", |endpoint| endpoint.model = "a\nb".to_owned()),
            ("the model", |endpoint| endpoint.model = "m".repeat(201)),
            ("the timeout", |endpoint| endpoint.timeout = Duration::ZERO),
            ("the timeout", |endpoint| endpoint.timeout = Duration::from_secs(3_601)),
            ("the token limit", |endpoint| endpoint.max_tokens = 0),
            ("the temperature", |endpoint| endpoint.temperature = f32::NAN),
            ("the temperature", |endpoint| endpoint.temperature = 2.1),
            ("the calls in flight", |endpoint| endpoint.max_in_flight = 0),
            ("the calls per minute", |endpoint| endpoint.calls_per_minute = Some(0)),
            ("the tries", |endpoint| endpoint.tries = 0),
        ];
        let defaults = Endpoint::new("https://api.example", "m");
        assert_eq!(defaults.check_figures(), Ok(()));
        for (expected, change) in changes {
            let mut endpoint = defaults.clone();
            change(&mut endpoint);
            let Err(EndpointError::OutOfRange { name, .. }) = endpoint.check_figures() else {
                panic!("{expected} was taken: {endpoint:?}");
            };
            assert_eq!(name, expected);
        }
    }
}
