//! Bedrock's error responses, reworded so that they name the remedy and contain no credentials.

use aws_credential_types::Credentials;
use reqwest::StatusCode;
use serde_json::Value;
use sn17_llm::without_key;

const MESSAGE_CHARS_MAX: usize = 300;
/// The message of such an error repeats the signed headers, including the session token.
const SIGNATURE_ERRORS: [&str; 3] =
    ["InvalidSignatureException", "IncompleteSignatureException", "SignatureDoesNotMatch"];
/// A phrase of Bedrock's message, and what the operator should do.
const REMEDIES: [(&str, &str); 6] = [
    ("aws-marketplace:", "An administrator must call this model once, which subscribes the account"),
    ("use case details", "Submit the provider's use case form in Bedrock's console"),
    (
        "on-demand throughput",
        "Use the id of an inference profile, which begins with `us.`, `eu.` or `global.`",
    ),
    ("model identifier is invalid", "Check the model's id, and that the region offers the model"),
    ("Legacy", "Choose an active model"),
    ("end of its life", "Choose an active model"),
];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Rejection {
    pub(crate) status: StatusCode,
    /// The name of the exception, such as `ThrottlingException`.
    pub(crate) kind: String,
    pub(crate) message: String,
}

impl Rejection {
    /// `kind` is the header `x-amzn-ErrorType`, in which a colon and a URL may follow the name.
    pub(crate) fn new(status: StatusCode, kind: &str, body: &Value) -> Self {
        let kind = kind.split(':').next().unwrap_or_default().to_owned();
        let stated = body["message"].as_str().or_else(|| body["Message"].as_str()).unwrap_or_default();
        let message = if SIGNATURE_ERRORS.contains(&kind.as_str()) || stated.contains("signature") {
            "Bedrock rejected the request's signature".to_owned()
        } else {
            // The remedy comes first, because long messages are cut.
            let remedy = REMEDIES.iter().find(|(phrase, _)| stated.contains(phrase));
            let remedy = remedy.map(|(_, remedy)| format!("{remedy}. ")).unwrap_or_default();
            remedy.chars().chain(stated.chars()).take(MESSAGE_CHARS_MAX).collect()
        };
        Self { status, kind, message }
    }

    /// Removes what the request has sent of its credentials.
    pub(crate) fn without(mut self, credentials: &Credentials) -> Self {
        for sent in credentials.session_token().into_iter().chain([credentials.access_key_id()]) {
            for text in [&mut self.kind, &mut self.message] {
                *text = without_key(text, &sent.into());
            }
        }
        self
    }

    /// No request was sent, so the call has cost nothing and may succeed later.
    pub(crate) fn unsigned(error: &anyhow::Error) -> Self {
        let message = format!("cannot sign the request: {error}");
        Self { status: StatusCode::SERVICE_UNAVAILABLE, kind: "NoCredentials".to_owned(), message }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_signature_error_does_not_repeat_the_session_token() {
        let body =
            json!({ "message": "The Canonical String should have been x-amz-security-token:made-up-token" });
        let rejection =
            Rejection::new(StatusCode::FORBIDDEN, "InvalidSignatureException:http://internal/", &body);
        assert_eq!(rejection.kind, "InvalidSignatureException");
        assert_eq!(rejection.message, "Bedrock rejected the request's signature");
    }

    #[test]
    fn no_other_error_repeats_the_credentials() {
        let token = "made-up-token".repeat(50);
        let body = json!({ "message": format!("ASIAMADEUP has the expired token {token}") });
        let credentials = Credentials::new("ASIAMADEUP", "secret", Some(token), None, "test");
        let rejection = Rejection::new(StatusCode::FORBIDDEN, "ExpiredTokenException", &body);
        assert_eq!(rejection.without(&credentials).message, "[redacted] has the expired token [redacted]");
    }

    #[test]
    fn a_known_cause_gets_its_remedy() {
        let body = json!({ "Message": "The provided model identifier is invalid." });
        let message = Rejection::new(StatusCode::BAD_REQUEST, "ValidationException", &body).message;
        assert!(message.starts_with("Check the model's id") && message.ends_with("is invalid."), "{message}");
    }
}
