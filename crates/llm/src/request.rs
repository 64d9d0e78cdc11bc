//! Requests for chat completions: messages of text and pictures, and the format of the answer.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;
use serde_json::{Value, json};

use crate::endpoint::Endpoint;
use crate::extra_body::{self, ExtraBody};
use crate::parameters::Parameter;

/// Estimated cost of a picture in tokens, used before the real cost is known: 1,041 × 1,041 pixels in squares of 28
/// pixels, one token each, rounded up (Qwen2-VL, arXiv 2409.12191, section 2.1; GLM-4.1V uses the same squares).
const PICTURE_TOKENS: u64 = 38 * 38;
/// Estimated cost of the markup around a message, in tokens.
const MESSAGE_TOKENS: u64 = 8;
/// Bytes of text per token, estimated low so that costs are not underestimated. English has about four; other scripts
/// have fewer.
const BYTES_PER_TOKEN: u64 = 2;

/// A request for one chat completion. [`Request::new`] uses the endpoint's settings for everything except the messages.
#[derive(Clone, Debug, PartialEq)]
pub struct Request {
    pub messages: Vec<Message>,
    /// The format that the answer must have; any text if `None`.
    pub schema: Option<Schema>,
    /// Makes sampling repeatable if the endpoint supports it. Sent modulo 2^63, the range of the API.
    pub seed: Option<u64>,
    /// Overrides the endpoint's model.
    pub model: Option<String>,
    /// Overrides the endpoint's temperature.
    pub temperature: Option<f32>,
    /// Overrides the endpoint's maximum number of tokens of an answer.
    pub max_tokens: Option<u32>,
    /// Nucleus sampling: the probability mass of the likeliest tokens to draw from, 0 to 1; the server's default if
    /// `None`.
    pub top_p: Option<f32>,
    /// Penalty on tokens that have occurred at all, -2 to 2; the server's default if `None`.
    pub presence_penalty: Option<f32>,
    /// Penalty on tokens for each time they have occurred, -2 to 2; the server's default if `None`.
    pub frequency_penalty: Option<f32>,
    /// Whether an answer may be cut off at its maximum of tokens: "Yes, this is" is useful without its end, JSON is not.
    pub may_be_cut: bool,
    /// How many of the likeliest tokens the server should tell with their probabilities, at most 20.
    pub alternatives: Option<u8>,
}

/// One message of a conversation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Message {
    pub role: Role,
    pub content: Content,
}

/// The role of a message's author.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// The operator of the model.
    System,
    User,
    /// The model, in an earlier turn.
    Assistant,
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Content {
    /// Text only, which every server accepts.
    Text(String),
    /// Texts and pictures, in this order.
    Parts(Vec<Part>),
}

/// A part of a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Part {
    Text { text: String },
    ImageUrl { image_url: PictureUrl },
}

/// A picture as a data URL (RFC 2397), which contains the whole picture.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PictureUrl {
    url: String,
}

/// The format of an answer.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Schema {
    /// The format's name, in letters, digits, `_` and `-`.
    pub name: &'static str,
    /// Whether the answer must match the schema exactly, which servers enforce while they sample.
    pub strict: bool,
    pub schema: Value,
}

/// The bytes are not a picture in a format that models accept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the bytes are neither PNG nor JPEG nor WebP")]
pub struct NotAPicture;

/// The JSON body of a request, with the API's field names.
#[derive(Serialize)]
struct Body<'a> {
    model: &'a str,
    messages: &'a [Message],
    #[serde(skip_serializing_if = "Option::is_none")]
    temperature: Option<f32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    max_tokens: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    max_completion_tokens: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    seed: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    top_p: Option<f32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    presence_penalty: Option<f32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    frequency_penalty: Option<f32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    response_format: Option<ResponseFormat<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    logprobs: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    top_logprobs: Option<u8>,
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum ResponseFormat<'a> {
    JsonSchema { json_schema: &'a Schema },
}

impl Request {
    /// A request with the endpoint's settings and no required format.
    pub fn new(messages: Vec<Message>) -> Self {
        Self {
            messages,
            schema: None,
            seed: None,
            model: None,
            temperature: None,
            max_tokens: None,
            top_p: None,
            presence_penalty: None,
            frequency_penalty: None,
            may_be_cut: false,
            alternatives: None,
        }
    }

    /// The model that this request goes to.
    pub(crate) fn model<'a>(&'a self, endpoint: &'a Endpoint) -> &'a str {
        self.model.as_deref().unwrap_or(&endpoint.model)
    }

    /// Adds tokens for a chain of thought. Such a request asks for no probabilities: they would describe the chain of
    /// thought instead of the answer, and take megabytes.
    pub(crate) fn with_reasoning(&self, tokens: u32, endpoint: &Endpoint) -> Cow<'_, Self> {
        if tokens == 0 {
            return Cow::Borrowed(self);
        }
        let max_tokens = Some(self.max_tokens.unwrap_or(endpoint.max_tokens).saturating_add(tokens));
        Cow::Owned(Self { max_tokens, alternatives: None, ..self.clone() })
    }

    /// The request as JSON, without the parameters in `omitted`.
    pub(crate) fn to_json(&self, endpoint: &Endpoint, omitted: &[Parameter]) -> Vec<u8> {
        let takes = |parameter| !omitted.contains(&parameter);
        let max_tokens = self.max_tokens.unwrap_or(endpoint.max_tokens);
        let takes_max_tokens = takes(Parameter::MaxTokens);
        let schema = self.schema.as_ref().filter(|_| takes(Parameter::ResponseFormat));
        let top_logprobs = self.alternatives.filter(|_| takes(Parameter::Logprobs));
        let body = Body {
            model: self.model(endpoint),
            messages: &self.messages,
            temperature: takes(Parameter::Temperature)
                .then(|| self.temperature.unwrap_or(endpoint.temperature)),
            max_tokens: takes_max_tokens.then_some(max_tokens),
            max_completion_tokens: (!takes_max_tokens && takes(Parameter::MaxCompletionTokens))
                .then_some(max_tokens),
            seed: self.seed.filter(|_| takes(Parameter::Seed)).map(|seed| seed & (u64::MAX >> 1)),
            top_p: self.top_p.filter(|_| takes(Parameter::TopP)),
            presence_penalty: self.presence_penalty.filter(|_| takes(Parameter::PresencePenalty)),
            frequency_penalty: self.frequency_penalty.filter(|_| takes(Parameter::FrequencyPenalty)),
            response_format: schema.map(|json_schema| ResponseFormat::JsonSchema { json_schema }),
            logprobs: top_logprobs.map(|_| true),
            top_logprobs,
        };
        let body = serde_json::to_vec(&body).expect("texts, numbers and JSON values are always JSON");
        extra_body::merged(body, endpoint.extra_body.as_ref())
    }

    /// The maximum number of tokens that a call can cost: an estimate for the question plus the limit of the answer.
    pub(crate) fn tokens_max(&self, endpoint: &Endpoint) -> u64 {
        let asked: u64 = self.messages.iter().map(Message::tokens).sum();
        let replaced = endpoint.extra_body.as_ref().and_then(ExtraBody::token_limit);
        asked
            .saturating_add(replaced.unwrap_or_else(|| self.max_tokens.unwrap_or(endpoint.max_tokens).into()))
    }

    pub(crate) fn image_count(&self) -> usize {
        let images = |message: &Message| match &message.content {
            Content::Text(_) => 0,
            Content::Parts(parts) => parts.iter().filter(|part| part.as_text().is_none()).count(),
        };
        self.messages.iter().map(images).sum()
    }

    /// The total length of its texts in bytes.
    pub(crate) fn text_bytes(&self) -> usize {
        self.texts().into_iter().map(str::len).sum()
    }

    pub(crate) fn texts(&self) -> Vec<&str> {
        self.messages.iter().flat_map(|message| message.content.texts()).collect()
    }
}

impl Schema {
    /// The strict schema of an object that has exactly these properties. They must not limit lengths, which Azure and Bedrock refuse.
    pub(crate) fn object(name: &'static str, properties: Value) -> Self {
        let required: Vec<&String> = properties.as_object().into_iter().flat_map(|all| all.keys()).collect();
        let mut schema = json!({ "type": "object", "required": required, "additionalProperties": false });
        schema["properties"] = properties;
        Self { name, strict: true, schema }
    }
}

impl Message {
    pub fn system(text: impl Into<String>) -> Self {
        Self { role: Role::System, content: Content::Text(text.into()) }
    }

    /// A user message with text.
    pub fn user(text: impl Into<String>) -> Self {
        Self { role: Role::User, content: Content::Text(text.into()) }
    }

    /// A user message with texts and pictures.
    pub const fn user_parts(parts: Vec<Part>) -> Self {
        Self { role: Role::User, content: Content::Parts(parts) }
    }

    fn tokens(&self) -> u64 {
        let content = match &self.content {
            Content::Text(text) => text_tokens(text),
            Content::Parts(parts) => parts.iter().map(Part::tokens).sum(),
        };
        MESSAGE_TOKENS + content
    }
}

impl Content {
    pub(crate) fn texts(&self) -> Vec<&str> {
        match self {
            Self::Text(text) => vec![text.as_str()],
            Self::Parts(parts) => parts.iter().filter_map(Part::as_text).collect(),
        }
    }
}

impl Part {
    pub fn text(text: impl Into<String>) -> Self {
        Self::Text { text: text.into() }
    }

    /// A picture part in PNG, JPEG or WebP. Only the first bytes are checked.
    ///
    /// # Errors
    /// [`NotAPicture`] for anything else.
    pub fn picture(bytes: &[u8]) -> Result<Self, NotAPicture> {
        let url = format!("data:{};base64,{}", media_type(bytes)?, STANDARD.encode(bytes));
        Ok(Self::ImageUrl { image_url: PictureUrl { url } })
    }

    fn as_text(&self) -> Option<&str> {
        match self {
            Self::Text { text } => Some(text),
            Self::ImageUrl { .. } => None,
        }
    }

    fn tokens(&self) -> u64 {
        match self {
            Self::Text { text } => text_tokens(text),
            Self::ImageUrl { .. } => PICTURE_TOKENS,
        }
    }
}

fn text_tokens(text: &str) -> u64 {
    u64::try_from(text.len()).unwrap_or(u64::MAX).div_ceil(BYTES_PER_TOKEN)
}

/// Detects the media type by the signatures of the WHATWG's MIME Sniffing Standard, section 6.1.
fn media_type(bytes: &[u8]) -> Result<&'static str, NotAPicture> {
    match bytes {
        [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => Ok("image/png"),
        [0xff, 0xd8, 0xff, ..] => Ok("image/jpeg"),
        [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', b'V', b'P', ..] => Ok("image/webp"),
        _ => Err(NotAPicture),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PNG: &[u8] = b"\x89PNG\r\n\x1a\nrest";

    #[test]
    fn a_request_has_the_names_of_the_api() {
        let mut request = Request::new(vec![
            Message::system("be brief"),
            Message::user_parts(vec![Part::text("what is it?"), Part::picture(PNG).expect("a PNG")]),
        ]);
        request.seed = Some(u64::MAX);
        request.schema = Some(Schema { name: "answer", strict: true, schema: json!({"type": "object"}) });
        let body: Value =
            serde_json::from_slice(&request.to_json(&Endpoint::new("", "m"), &[])).expect("JSON");
        let expected = json!({
            "model": "m",
            "messages": [
                {"role": "system", "content": "be brief"},
                {"role": "user", "content": [
                    {"type": "text", "text": "what is it?"},
                    {"type": "image_url", "image_url": {"url": "data:image/png;base64,iVBORw0KGgpyZXN0"}},
                ]},
            ],
            "temperature": body["temperature"],
            "max_tokens": 1024,
            "seed": i64::MAX,
            "response_format": {
                "type": "json_schema",
                "json_schema": {"name": "answer", "strict": true, "schema": {"type": "object"}},
            },
        });
        assert_eq!(body, expected);
    }

    #[test]
    fn what_is_not_asked_for_is_not_sent() {
        let request = Request {
            model: Some("other".to_owned()),
            temperature: Some(0.5),
            max_tokens: Some(7),
            ..Request::new(vec![Message::user("hello")])
        };
        let body: Value =
            serde_json::from_slice(&request.to_json(&Endpoint::new("", "m"), &[])).expect("JSON");
        let messages = json!([{"role": "user", "content": "hello"}]);
        assert_eq!(
            body,
            json!({"model": "other", "messages": messages, "temperature": 0.5, "max_tokens": 7})
        );
    }

    #[test]
    fn what_a_server_refuses_is_left_out_or_has_its_newer_name() {
        let request = Request { seed: Some(7), ..Request::new(vec![Message::user("hello")]) };
        let body = |omitted: &[Parameter]| -> Value {
            serde_json::from_slice(&request.to_json(&Endpoint::new("", "m"), omitted)).expect("JSON")
        };
        let messages = json!([{"role": "user", "content": "hello"}]);
        let mut omitted = vec![Parameter::Temperature, Parameter::Seed, Parameter::MaxTokens];
        let renamed = json!({"model": "m", "messages": messages, "max_completion_tokens": 1024});
        assert_eq!(body(&omitted), renamed);
        omitted.push(Parameter::MaxCompletionTokens);
        assert_eq!(body(&omitted), json!({"model": "m", "messages": messages}));
    }

    #[test]
    fn pictures_are_told_by_their_first_bytes() {
        assert_eq!(media_type(PNG), Ok("image/png"));
        assert_eq!(media_type(b"\xff\xd8\xff\xe0"), Ok("image/jpeg"));
        assert_eq!(media_type(b"RIFF\0\0\0\0WEBPVP8 "), Ok("image/webp"));
        for other in [&b""[..], b"GIF89a", b"\x89PNG", b"RIFF\0\0\0\0WAVEfmt ", b"<svg"] {
            assert_eq!(media_type(other), Err(NotAPicture), "{other:?}");
        }
    }

    #[test]
    fn the_estimate_counts_words_pictures_and_the_answer() {
        let picture = Part::picture(PNG).expect("a PNG");
        let request = Request::new(vec![Message::user_parts(vec![Part::text("four"), picture])]);
        assert_eq!(request.tokens_max(&Endpoint::new("", "m")), 8 + 2 + 1_444 + 1_024);
        let extra_body = r#"{"max_completion_tokens": 9000}"#.parse().ok();
        assert_eq!(
            request.tokens_max(&Endpoint { extra_body, ..Endpoint::new("", "m") }),
            8 + 2 + 1_444 + 9_000
        );
    }
}
