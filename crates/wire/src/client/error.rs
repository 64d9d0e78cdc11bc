//! Why a client's request is refused, in the words of the answer.

use std::fmt;

use sn17_core::TaskId;

use super::{MESH_MODELS, MODEL};
use crate::prompt::WrongCharacter;

/// How a picture is sent.
const PICTURE_FORM: &str = "curl -F image=@photo.jpg -H \"x-api-key: $KEY\" https://HOST/add_task";

/// Why a client's request is refused. `Display` gives the complete body of the answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// There is no `x-api-key`.
    MissingApiKey,
    /// There is no `x-api-key`, but a header or a query parameter that is meant to be it and has this name.
    MisplacedApiKey(String),
    /// The key is not a hyphenated UUID.
    MalformedApiKey,
    /// There is a place for the key, and nothing in it.
    EmptyApiKey,
    /// The key does not exist.
    UnknownApiKey,
    /// The `content-type` header is missing.
    MissingContentType,
    /// The `content-type` of a multipart form has no boundary.
    MissingBoundary,
    /// The body is not the JSON that the route takes.
    InvalidJson(String),
    /// A field that the route does not know, or a broken part of a form.
    Field(String),
    /// JSON with a picture in this field.
    PictureInJson(String),
    /// The request has both a text and a picture as its prompt.
    PromptAndImage,
    /// The request has neither a text nor a picture as its prompt.
    NoPrompt,
    /// The prompt has too few characters.
    PromptTooShort {
        /// Minimum number of characters.
        chars_min: usize,
        /// Characters given.
        chars: usize,
    },
    /// The prompt has too many characters.
    PromptTooLong {
        /// Maximum number of characters.
        chars_max: usize,
        /// Characters given.
        chars: usize,
    },
    /// The prompt has a character that is no part of a text.
    PromptCharacter(WrongCharacter),
    /// The prompt breaks a rule of this network's operator.
    PromptRefused(String),
    /// The operator's service, which decides about prompts, does not answer.
    PromptUnchecked,
    /// The picture has too many bytes.
    ImageTooLarge {
        /// Size of the picture, or the number of bytes read before reading stopped.
        bytes: u64,
        /// Maximum number of bytes.
        bytes_max: u64,
    },
    /// The picture has too many pixels to be scaled down.
    ImagePixels {
        /// Its width.
        width: u32,
        /// Its height.
        height: u32,
        /// Maximum number of pixels, in units of 2^20.
        megapixels_max: u64,
    },
    /// The picture's format is unknown, or the file is damaged.
    ImageUnreadable(String),
    /// The picture's format is recognised but not accepted.
    ImageFormat(String),
    /// The picture is too wide.
    ImageTooWide {
        /// Its width.
        pixels: u32,
        /// Maximum width.
        pixels_max: u32,
    },
    /// The picture is too tall.
    ImageTooTall {
        /// Its height.
        pixels: u32,
        /// Maximum height.
        pixels_max: u32,
    },
    /// The requested model is not supported.
    Model(String),
    /// The seed is not a whole number of 64 bits.
    Seed(String),
    /// The query has no task id.
    MissingTaskId,
    /// The query has no task id, but a parameter that is meant to be it and has this name.
    MisnamedTaskId(String),
    /// The task id is not a hyphenated UUID.
    MalformedTaskId,
    /// A query parameter has an invalid value.
    Query(&'static str),
    /// A query parameter has a wrong name.
    QueryName {
        /// The wrong name.
        given: String,
        /// The right one.
        right: &'static str,
    },
    /// The body is larger than the route accepts.
    BodyTooLarge {
        /// Maximum number of bytes.
        bytes_max: u64,
    },
    /// The JSON body is larger than the route accepts, as it is with a picture in it.
    JsonTooLarge {
        /// Maximum number of bytes.
        bytes_max: u64,
    },
    /// The task does not exist or belongs to another key.
    TaskNotFound(TaskId),
    /// The task has no result yet.
    NoResults(TaskId),
    /// The task failed.
    NoSuccess {
        /// The task.
        id: TaskId,
        /// Why it failed.
        reason: String,
    },
    /// The key's quota is used up.
    UserRate,
    /// Too many requests from one address.
    AddressRate,
    /// Too many requests with one key.
    KeyRate,
    /// The maximum number of open tasks is reached. The request does not count towards the key's quota.
    QueueFull,
}

impl fmt::Display for ClientError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self.status() {
            401 => "Unauthorized request: ",
            404 => "",
            429 => "Too many requests: ",
            503 => "Service unavailable: ",
            _ => "Bad request: ",
        };
        write!(formatter, "{kind}{}", self.detail())
    }
}

impl ClientError {
    /// What is wrong, without the kind of error that the original's texts begin with.
    pub fn detail(&self) -> String {
        match self {
            Self::MissingApiKey => "Missing API key".to_owned(),
            Self::MisplacedApiKey(what) => {
                format!("Missing API key: it goes into the header `x-api-key`, not into `{what}`")
            }
            Self::MalformedApiKey => "Invalid API key format".to_owned(),
            Self::EmptyApiKey => {
                "Invalid API key format: the key is empty; is your environment variable set?".to_owned()
            }
            Self::UnknownApiKey => "Invalid API key".to_owned(),
            Self::MissingContentType => "Missing content-type".to_owned(),
            Self::MissingBoundary => "Missing boundary in content-type".to_owned(),
            Self::InvalidJson(what) => format!("Invalid JSON: {what}"),
            Self::Field(what) => format!("Field error: {what}"),
            Self::PictureInJson(what) => format!(
                "Field error: unknown field `{what}`: images are sent in a form, not in JSON: {PICTURE_FORM}"
            ),
            Self::PromptAndImage => "Cannot provide both prompt and image. Choose one.".to_owned(),
            Self::NoPrompt => "Must provide either prompt or image".to_owned(),
            Self::PromptTooShort { chars_min, chars } => {
                format!("Prompt is too short: minimum length is {chars_min} characters (got {chars})")
            }
            Self::PromptTooLong { chars_max, chars } => {
                format!("Prompt is too long: maximum length is {chars_max} characters (got {chars})")
            }
            Self::PromptCharacter(what) => format!("Prompt contains invalid characters: {what}"),
            Self::PromptRefused(what) => format!("Prompt is not accepted here: {what}"),
            Self::PromptUnchecked => "Prompts cannot be checked at the moment".to_owned(),
            Self::ImageTooLarge { bytes, bytes_max } => {
                format!("Image too large: {bytes} bytes (maximum is {bytes_max} bytes)")
            }
            Self::ImagePixels { width, height, megapixels_max } => {
                format!("Image too large: {width} x {height} pixels (maximum is {megapixels_max} megapixels)")
            }
            Self::ImageUnreadable(what) => format!("Failed to guess image format: {what}"),
            Self::ImageFormat(what) => format!(
                "Image format '{what}' not allowed. Allowed formats: [\"png\", \"jpg\", \"webp\"]{advice}",
                advice = conversion_advice(what)
            ),
            Self::ImageTooWide { pixels, pixels_max } => {
                format!("Image too wide: {pixels} pixels (maximum is {pixels_max} pixels)")
            }
            Self::ImageTooTall { pixels, pixels_max } => {
                format!("Image too tall: {pixels} pixels (maximum is {pixels_max} pixels)")
            }
            Self::Model(what) => format!(
                "Unsupported model '{what}'. Supported models: {:?}",
                [&[MODEL][..], &MESH_MODELS].concat()
            ),
            Self::Seed(what) => format!("Invalid seed value: {what}"),
            Self::MissingTaskId => "Missing task ID".to_owned(),
            Self::MisnamedTaskId(what) => format!("Missing task ID: its parameter is `id`, not `{what}`"),
            Self::MalformedTaskId => "Invalid task ID format".to_owned(),
            Self::Query(what) => format!("Invalid value of `{what}`"),
            Self::QueryName { given, right } => {
                format!("Unknown parameter `{given}`: did you mean `{right}`?")
            }
            Self::BodyTooLarge { bytes_max } => format!("Payload too large: maximum is {bytes_max} bytes"),
            Self::JsonTooLarge { bytes_max } => format!(
                "Payload too large: maximum is {bytes_max} bytes of JSON; an image is sent in a form: {PICTURE_FORM}"
            ),
            Self::TaskNotFound(what) => format!("Task ID {what} not found"),
            Self::NoResults(what) => format!("No results found for task ID {what}"),
            Self::NoSuccess { id, reason } => {
                format!("No successful results found for task ID {id}. Failure reason: {reason}")
            }
            Self::UserRate => "User rate limit exceeded".to_owned(),
            Self::AddressRate => "Rate limit exceeded".to_owned(),
            Self::KeyRate => "Rate limit exceeded".to_owned(),
            Self::QueueFull => "Task queue is full".to_owned(),
        }
    }

    /// The HTTP status of the answer.
    pub const fn status(&self) -> u16 {
        match self {
            Self::MalformedApiKey
            | Self::EmptyApiKey
            | Self::MissingContentType
            | Self::MissingBoundary
            | Self::InvalidJson(_)
            | Self::Field(_)
            | Self::PictureInJson(_)
            | Self::PromptAndImage
            | Self::NoPrompt
            | Self::PromptTooShort { .. }
            | Self::PromptTooLong { .. }
            | Self::PromptCharacter(_)
            | Self::PromptRefused(_)
            | Self::ImageTooLarge { .. }
            | Self::ImagePixels { .. }
            | Self::ImageUnreadable(_)
            | Self::ImageFormat(_)
            | Self::ImageTooWide { .. }
            | Self::ImageTooTall { .. }
            | Self::Model(_)
            | Self::Seed(_)
            | Self::MissingTaskId
            | Self::MisnamedTaskId(_)
            | Self::MalformedTaskId
            | Self::Query(_)
            | Self::QueryName { .. } => 400,
            Self::MissingApiKey | Self::MisplacedApiKey(_) | Self::UnknownApiKey => 401,
            Self::TaskNotFound(_) | Self::NoResults(_) | Self::NoSuccess { .. } => 404,
            Self::BodyTooLarge { .. } | Self::JsonTooLarge { .. } => 413,
            Self::UserRate | Self::AddressRate | Self::KeyRate => 429,
            Self::PromptUnchecked | Self::QueueFull => 503,
        }
    }
}

/// One way to make a picture of a format that phones write and few programs read.
fn conversion_advice(format: &str) -> &'static str {
    match format {
        "heic" => ". Convert it, for example with ImageMagick: magick photo.heic photo.jpg",
        _ => "",
    }
}
