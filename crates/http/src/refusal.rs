//! Errors, in the words and the format of each surface.

mod causes;

use std::borrow::Cow;

use axum::body::Body;
use axum::http::header::{CONTENT_RANGE, CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use sn17_core::bans::REFUSAL_PREFIX;
use sn17_wire::client::ClientError;
use sn17_wire::synapse;
use sn17_wire::v1::{Problem, ProblemKind, WrongField};

use crate::endpoint::Surface;
use crate::fair_use::Shortage;
use causes::own_kind;

pub(crate) const TEXT: HeaderValue = HeaderValue::from_static("text/plain; charset=utf-8");
/// A problem (RFC 9457).
const PROBLEM: HeaderValue = HeaderValue::from_static("application/problem+json");
pub(crate) const JSON: HeaderValue = HeaderValue::from_static("application/json");

/// Why a request is not served. Handlers return it; `hygiene` counts it and renders it for the surface.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Refusal {
    /// HTTP status, from 400.
    pub(crate) status: StatusCode,
    /// What `/v1` calls it.
    pub(crate) kind: ProblemKind,
    /// Its label in metrics.
    pub(crate) reason: &'static str,
    /// The id of the invariant that it enforces, such as `AU-1`; empty if there is none. The ids are listed in
    /// `docs/internals/invariants.md`.
    pub(crate) invariant: &'static str,
    /// What the sender is told.
    pub(crate) words: Words,
    /// Seconds after which the sender may try again.
    pub(crate) retry_after_secs: Option<u64>,
}

/// What the sender is told.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Words {
    /// A message for any surface.
    Plain(Cow<'static, str>),
    /// The complete message of the original gateway.
    Client(ClientError),
    /// What is wrong with a field of a request to `/v1`.
    Field(Box<WrongField>),
    /// The size in bytes of the file that has no such part as was asked for.
    FileBytes(u64),
    /// The size limit in bytes that the body exceeds.
    BodyLimit(u64),
}

impl Refusal {
    pub(crate) fn new(
        status: StatusCode,
        reason: &'static str,
        message: impl Into<Cow<'static, str>>,
    ) -> Self {
        let kind = match status.as_u16() {
            403 => ProblemKind::Forbidden,
            404 => ProblemKind::NotFound,
            405 => ProblemKind::MethodNotAllowed,
            409 => ProblemKind::NotReady,
            413 | 431 => ProblemKind::TooLarge,
            415 => ProblemKind::UnsupportedMediaType,
            416 => ProblemKind::RangeNotSatisfiable,
            422 => ProblemKind::InvalidField,
            429 => ProblemKind::TooManyRequests,
            503 => ProblemKind::Unavailable,
            500.. => ProblemKind::Internal,
            _ => ProblemKind::InvalidRequest,
        };
        Self {
            status,
            kind,
            reason,
            invariant: "",
            words: Words::Plain(message.into()),
            retry_after_secs: None,
        }
    }

    pub(crate) fn bad_request(reason: &'static str, message: impl Into<Cow<'static, str>>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, reason, message)
    }

    pub(crate) fn not_found(reason: &'static str, message: impl Into<Cow<'static, str>>) -> Self {
        Self::new(StatusCode::NOT_FOUND, reason, message)
    }

    pub(crate) fn unknown_task() -> Self {
        Self::not_found(
            "unknown_task",
            "there is no such task: it has expired or been deleted, or belongs to another key or team; `sn17 \
             objects list` or `GET /v1/tasks` lists your tasks",
        )
    }

    /// The operator has banned the sender, for this reason.
    pub(crate) fn banned(reason: &str) -> Self {
        Self::new(StatusCode::FORBIDDEN, "banned", format!("{REFUSAL_PREFIX}{reason}")).upholding("AU-8")
    }

    /// A field of a request to `/v1` is wrong.
    pub(crate) fn field(field: WrongField) -> Self {
        let words = Words::Field(Box::new(field));
        Self { words, ..Self::new(StatusCode::UNPROCESSABLE_ENTITY, "field", "") }
    }

    pub(crate) fn method_not_allowed() -> Self {
        Self::wrong_method("Method not allowed")
    }

    /// The same in words that say the right method.
    pub(crate) fn wrong_method(message: &'static str) -> Self {
        Self::new(StatusCode::METHOD_NOT_ALLOWED, "method", message)
    }

    pub(crate) fn too_large(message: impl Into<Cow<'static, str>>) -> Self {
        Self::new(StatusCode::PAYLOAD_TOO_LARGE, "body_too_large", message).upholding("IN-1")
    }

    pub(crate) fn too_many(
        reason: &'static str,
        message: impl Into<Cow<'static, str>>,
        retry_after_secs: u64,
    ) -> Self {
        Self::new(StatusCode::TOO_MANY_REQUESTS, reason, message).retry_after(retry_after_secs)
    }

    pub(crate) fn busy(
        reason: &'static str,
        message: impl Into<Cow<'static, str>>,
        retry_after_secs: u64,
    ) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, reason, message).retry_after(retry_after_secs)
    }

    /// A resource is used up: either for everybody, which `message` says, or for this sender, who already has a large
    /// part of it.
    pub(crate) fn short_of(
        shortage: Shortage,
        reason: &'static str,
        message: &'static str,
        retry_after_secs: u64,
    ) -> Self {
        match shortage {
            Shortage::Whole => Self::busy(reason, message, retry_after_secs),
            Shortage::Own => {
                let message = "too many of your requests are in progress: retry when some have finished";
                Self::too_many("own_share", message, retry_after_secs)
            }
        }
        .upholding("IN-1")
    }

    /// A part of a file was asked for that lies behind its end.
    pub(crate) fn range(file_bytes: u64) -> Self {
        let words = Words::FileBytes(file_bytes);
        Self { words, ..Self::new(StatusCode::RANGE_NOT_SATISFIABLE, "range", "") }
    }

    /// An internal error. Its cause is only in the log.
    pub(crate) fn internal(reason: &'static str) -> Self {
        Self::new(
            StatusCode::INTERNAL_SERVER_ERROR,
            reason,
            "internal server error: retry, or ask the operator to check the log",
        )
    }

    pub(crate) fn retry_after(mut self, secs: u64) -> Self {
        self.retry_after_secs = Some(secs);
        self
    }

    pub(crate) fn upholding(mut self, invariant: &'static str) -> Self {
        self.invariant = invariant;
        self
    }

    /// The complete response, in the format of the surface.
    pub(crate) fn render(&self, surface: Surface) -> Response {
        let mut status = self.status;
        let (headers, body) = match surface {
            Surface::Client => (HeaderMap::from_iter([(CONTENT_TYPE, TEXT)]), self.client_text().into()),
            Surface::Api => {
                let problem = self.problem();
                status = StatusCode::from_u16(problem.status).unwrap_or(status);
                let body = serde_json::to_vec(&problem).unwrap_or_default();
                (HeaderMap::from_iter([(CONTENT_TYPE, PROBLEM)]), body)
            }
            Surface::Operator | Surface::Public => {
                let body = serde_json::to_vec(&Message { message: &self.plain_text() });
                (HeaderMap::from_iter([(CONTENT_TYPE, JSON)]), body.unwrap_or_default())
            }
            Surface::Miner => {
                let answer = synapse::refuse(self.status.as_u16(), &self.miner_text());
                (header_map(answer.headers), answer.body)
            }
        };
        let mut response = Response::new(Body::from(body));
        *response.status_mut() = status;
        *response.headers_mut() = headers;
        if let Some(secs) = self.retry_after_secs {
            response.headers_mut().insert(RETRY_AFTER, HeaderValue::from(secs));
        }
        if let Words::FileBytes(bytes) = self.words
            && let Ok(range) = HeaderValue::try_from(format!("bytes */{bytes}"))
        {
            response.headers_mut().insert(CONTENT_RANGE, range);
        }
        if status == StatusCode::UNAUTHORIZED
            && let Some(scheme) = scheme(self.kind, surface)
        {
            response.headers_mut().insert(WWW_AUTHENTICATE, scheme);
        }
        response
    }

    /// The problem that `/v1` answers. Its status may differ from that of the original routes.
    pub(crate) fn problem(&self) -> Problem {
        let kind = self.kind;
        let status = if kind == ProblemKind::Unauthorized {
            401
        } else if matches!(kind, ProblemKind::InvalidField | ProblemKind::PromptRefused) {
            422
        } else {
            self.status.as_u16()
        };
        match &self.words {
            Words::Field(field) => {
                let detail = format!("`{}`: {}", field.pointer, field.detail);
                kind.problem(status, detail, vec![WrongField::clone(field)])
            }
            Words::Client(error) => {
                let detail = v1_detail(error);
                let field = own_kind(error).and_then(|(_, field)| field);
                let errors = field.map(|field| WrongField::new(field, detail.clone()));
                kind.problem(status, detail, errors.into_iter().collect())
            }
            Words::BodyLimit(bytes_max) => kind.problem(status, body_too_large(*bytes_max), Vec::new()),
            Words::Plain(_) | Words::FileBytes(_) => {
                kind.problem(status, self.plain_text().into_owned(), Vec::new())
            }
        }
    }

    /// The message in the original gateway's format: the kind of error, a colon, the error. A 404 has the error
    /// alone.
    fn client_text(&self) -> String {
        let message = self.plain_text();
        if matches!(self.words, Words::Client(_)) {
            return message.into_owned();
        }
        let kind = match self.status {
            StatusCode::BAD_REQUEST => "Bad request",
            StatusCode::UNAUTHORIZED => "Unauthorized request",
            StatusCode::PAYLOAD_TOO_LARGE => "Payload too large",
            StatusCode::UNSUPPORTED_MEDIA_TYPE => "Unsupported media type",
            StatusCode::TOO_MANY_REQUESTS => "Too many requests",
            StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE => "Request header fields too large",
            StatusCode::INTERNAL_SERVER_ERROR => "Internal Server Error",
            StatusCode::SERVICE_UNAVAILABLE => "Service unavailable",
            _ => return message.into_owned(),
        };
        format!("{kind}: {message}")
    }

    /// The message in the original axon's format: a 403 begins with a fixed phrase.
    fn miner_text(&self) -> Cow<'_, str> {
        match self.status {
            StatusCode::FORBIDDEN => format!("Forbidden. Key is blacklisted: {}", self.plain_text()).into(),
            _ => self.plain_text(),
        }
    }

    fn plain_text(&self) -> Cow<'_, str> {
        match &self.words {
            Words::Plain(message) => Cow::Borrowed(message),
            Words::Client(error) => error.to_string().into(),
            Words::Field(field) => Cow::Borrowed(&field.detail),
            Words::FileBytes(bytes) => format!("the file has {bytes} bytes").into(),
            Words::BodyLimit(bytes_max) => format!("body is larger than {bytes_max} bytes").into(),
        }
    }
}

/// An error's message on `/v1`, which adds a remedy where upstream's text has none.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other texts suit both APIs")]
fn v1_detail(error: &ClientError) -> String {
    const SEND_KEY: &str = "send the header `Authorization: Bearer KEY` or `x-api-key: KEY`";
    const SEND_TASK: &str =
        r#"send a task in the body, such as {"prompt": "a red robot"}, or a form with `-F image=@photo.jpg`"#;
    match error {
        ClientError::NoPrompt => format!("{}: {SEND_TASK}", error.detail()),
        // The body is empty, or not an object.
        ClientError::InvalidJson(cause) if cause.starts_with("the body ") => {
            format!("{}; {SEND_TASK}", error.detail())
        }
        ClientError::MissingContentType => {
            format!("{}: add `-H 'Content-Type: application/json'`, and {SEND_TASK}", error.detail())
        }
        ClientError::MissingBoundary => format!(
            "{}: omit the Content-Type header, and send the fields with `-F`, which sets it",
            error.detail()
        ),
        ClientError::Field(cause) if cause.ends_with("`model` and `seed`") => format!(
            "{}, and also `results`, `name`, `tags`, `miners`, `options`, `queue_secs`, `deliver`, `webhook` and the views",
            error.detail()
        ),
        ClientError::MissingApiKey => format!("Missing API key: {SEND_KEY}"),
        ClientError::MisplacedApiKey(name) => {
            format!("Missing API key: no key was recognised in `{name}`; {SEND_KEY}")
        }
        ClientError::MalformedApiKey => format!(
            "{}: a key has 36 characters, with four hyphens; copy the whole key again, or in a shell, put the variable in double quotes. The admin key is not an API key: the operator creates API keys with `sn17 keys add`",
            error.detail()
        ),
        ClientError::UnknownApiKey => format!(
            "{}: the key was revoked, or belongs to another network; check the URL, or ask the operator for a new key",
            error.detail()
        ),
        ClientError::BodyTooLarge { bytes_max } => body_too_large(*bytes_max),
        ClientError::ImageTooLarge { bytes_max, .. } => {
            format!("Image too large: the limit is {}; scale the image down", binary_size(*bytes_max))
        }
        _ => error.detail(),
    }
}

fn body_too_large(bytes_max: u64) -> String {
    format!(
        "the request is larger than the limit of {}: send less data, such as smaller images or fewer rows",
        binary_size(bytes_max)
    )
}

/// A limit such as `4 MiB` or `5.9 MiB`. It is rounded down, so that a request of the stated size is accepted.
pub(crate) fn binary_size(bytes: u64) -> String {
    const KIB: u64 = 1 << 10;
    const MIB: u64 = 1 << 20;
    let tenths = bytes % MIB * 10 / MIB;
    match bytes {
        0..KIB => format!("{bytes} bytes"),
        KIB..MIB => format!("{} KiB", bytes / KIB),
        _ if tenths == 0 => format!("{} MiB", bytes / MIB),
        _ => format!("{}.{tenths} MiB", bytes / MIB),
    }
}

/// How to show who one is, where a key does it.
fn scheme(kind: ProblemKind, surface: Surface) -> Option<HeaderValue> {
    Some(HeaderValue::from_static(match (kind, surface) {
        (ProblemKind::Unauthorized, Surface::Api) => "Bearer realm=\"sn17\"",
        (ProblemKind::Unauthorized, _) => "ApiKey realm=\"sn17\", header=\"x-api-key\"",
        (_, Surface::Operator) => "ApiKey realm=\"sn17\", header=\"x-admin-key\"",
        _ => return None,
    }))
}

#[derive(Serialize)]
struct Message<'a> {
    message: &'a str,
}

/// Headers of an answer that `wire` has rendered.
pub(crate) fn header_map(headers: Vec<(&'static str, String)>) -> HeaderMap {
    let mut map = HeaderMap::with_capacity(headers.len() + 2);
    for (name, value) in headers {
        // `wire` leaves nothing but visible ASCII and spaces in a value.
        if let Ok(value) = HeaderValue::try_from(value) {
            map.insert(HeaderName::from_static(name), value);
        }
    }
    map
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let mut response = self.status.into_response();
        response.extensions_mut().insert(self);
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::body::BodyError;

    #[test]
    fn v1_says_which_header_takes_the_key() {
        for error in [ClientError::MissingApiKey, ClientError::MisplacedApiKey("api-key".to_owned())] {
            let detail = Refusal::from(error).problem().detail;
            assert!(detail.contains("`Authorization: Bearer KEY`"), "{detail}");
        }
    }

    #[test]
    fn v1_states_a_size_limit_in_binary_units() {
        for (bytes_max, limit) in
            [(1023, "1023 bytes"), (1024, "1 KiB"), (4 << 20, "4 MiB"), ((6 << 20) - 1, "5.9 MiB")]
        {
            let detail = Refusal::from(BodyError::TooLarge { bytes_max }).problem().detail;
            assert!(detail.contains(&format!("the limit of {limit}:")), "{detail}");
        }
    }
}
