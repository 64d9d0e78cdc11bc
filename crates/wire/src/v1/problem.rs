//! Errors as RFC 9457 has them.

use serde::{Deserialize, Serialize};

/// An error: the body of a response with the media type `application/problem+json`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Problem {
    /// The problem's type, for programs to compare. The URL leads to an explanation.
    #[serde(rename = "type")]
    pub kind: String,
    /// A short description of the problem's type.
    pub title: String,
    /// The HTTP status.
    pub status: u16,
    /// What was wrong here, and what to do next.
    pub detail: String,
    /// The fields that are wrong.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub errors: Vec<WrongField>,
}

/// A field that is wrong.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct WrongField {
    /// The field's location in the body: a JSON pointer (RFC 6901) as a URI fragment.
    pub pointer: String,
    /// What is wrong with it.
    pub detail: String,
}

impl WrongField {
    /// A field of the body's outermost object.
    #[must_use]
    pub fn new(field: &str, detail: impl Into<String>) -> Self {
        let pointer = format!("#/{}", field.replace('~', "~0").replace('/', "~1"));
        Self { pointer, detail: detail.into() }
    }
}

/// The kinds of problems. Their names never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProblemKind {
    /// The request cannot be read.
    InvalidRequest,
    /// A field has a wrong value.
    InvalidField,
    /// The operator's rules do not allow the prompt.
    PromptRefused,
    /// The key is missing or wrong.
    Unauthorized,
    /// The caller may not do this.
    Forbidden,
    /// There is no such thing, or it belongs to another key.
    NotFound,
    /// The path has no such method.
    MethodNotAllowed,
    /// It is not there yet.
    NotReady,
    /// An earlier request with the same `Idempotency-Key` asked for something else.
    KeyReused,
    /// The request is too large.
    TooLarge,
    /// The body's format is not known.
    UnsupportedMediaType,
    /// The range lies outside of the file.
    RangeNotSatisfiable,
    /// The key's quota is used up.
    QuotaExceeded,
    /// There are too many requests of this sender.
    TooManyRequests,
    /// The fault is ours.
    Internal,
    /// The network cannot serve the request now.
    Unavailable,
}

impl ProblemKind {
    /// All kinds.
    pub const ALL: [Self; 16] = [
        Self::InvalidRequest,
        Self::InvalidField,
        Self::PromptRefused,
        Self::Unauthorized,
        Self::Forbidden,
        Self::NotFound,
        Self::MethodNotAllowed,
        Self::NotReady,
        Self::KeyReused,
        Self::TooLarge,
        Self::UnsupportedMediaType,
        Self::RangeNotSatisfiable,
        Self::QuotaExceeded,
        Self::TooManyRequests,
        Self::Internal,
        Self::Unavailable,
    ];

    /// The name, the title, and what a client does about it.
    #[must_use]
    pub const fn words(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::InvalidRequest => (
                "invalid-request",
                "The request is malformed",
                "Correct the request as `detail` says. Retrying it unchanged fails again.",
            ),
            Self::InvalidField => (
                "invalid-field",
                "A field is not valid",
                "`errors` names the fields and says what they need.",
            ),
            Self::PromptRefused => (
                "prompt-refused",
                "The prompt is not accepted here",
                "The prompt breaks a rule of this network's operator. Use a different prompt.",
            ),
            Self::Unauthorized => (
                "unauthorized",
                "The API key is missing or invalid",
                "Send `Authorization: Bearer KEY`. The operator of the network issues API keys.",
            ),
            Self::Forbidden => ("forbidden", "This is not allowed", "`detail` says why."),
            Self::NotFound => (
                "not-found",
                "The resource does not exist",
                "It has never existed, has been deleted or has expired, or belongs to another API key.",
            ),
            Self::MethodNotAllowed => (
                "method-not-allowed",
                "The method is not allowed",
                "`/openapi.json` lists the methods of each path.",
            ),
            Self::NotReady => {
                ("not-ready", "The resource is not ready", "Wait until the task has ended, then retry.")
            }
            Self::KeyReused => (
                "idempotency-key-reused",
                "The Idempotency-Key belongs to another request",
                "Use a new key for each new task, and the same one only to repeat a request.",
            ),
            Self::TooLarge => ("too-large", "The request is too large", "`detail` states the limit."),
            Self::UnsupportedMediaType => (
                "unsupported-media-type",
                "The media type is not supported",
                "Send JSON with `Content-Type: application/json`, or a form.",
            ),
            Self::RangeNotSatisfiable => (
                "range-not-satisfiable",
                "The range lies outside of the file",
                "`Content-Range` has the length of the file.",
            ),
            Self::QuotaExceeded => (
                "quota-exceeded",
                "The quota of the API key is used up",
                "Retry after the seconds in `Retry-After`. `GET /v1/usage` shows all quotas.",
            ),
            Self::TooManyRequests => (
                "too-many-requests",
                "There are too many requests",
                "Retry after the seconds in `Retry-After`.",
            ),
            Self::Internal => (
                "internal",
                "Internal server error",
                "Retry later. The operator can find the cause in the log by the response's `x-request-id`.",
            ),
            Self::Unavailable => (
                "unavailable",
                "The network cannot serve the request now",
                "Retry after the seconds in `Retry-After`.",
            ),
        }
    }

    /// The kind of this name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.words().0 == name)
    }

    /// A problem of this kind.
    #[must_use]
    pub fn problem(self, status: u16, detail: String, errors: Vec<WrongField>) -> Problem {
        let (name, title, _) = self.words();
        Problem { kind: format!("/problems/{name}"), title: title.to_owned(), status, detail, errors }
    }
}
