//! Bodies that are read or written piece by piece, as the description of the API has them.

use std::collections::BTreeMap;

use serde::Deserialize;
use utoipa::ToSchema;

/// The JSON body of `POST /v1/tasks`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(untagged)]
pub enum CreateTaskBody {
    /// From words.
    Words(WordsBody),
    /// From a picture.
    Picture(PictureBody),
}

/// Several tasks.
#[derive(Debug, Deserialize, ToSchema)]
pub struct BatchBody {
    /// The tasks, each as for `POST /v1/tasks`.
    #[schema(min_items = 1, max_items = 100)]
    pub tasks: Vec<CreateTaskBody>,
}

/// A wish in words.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WordsBody {
    /// A text description of the object.
    #[schema(min_length = 3, max_length = 384)]
    pub prompt: String,
    /// The number of miners that generate a result. The network sets a maximum.
    #[schema(format = "double-int", minimum = 1)]
    pub results: Option<u8>,
    /// The seed for the generators, which receive it modulo 2^32. Use -1 for any seed.
    #[schema(minimum = -9_223_372_036_854_775_808_i64, maximum = 18_446_744_073_709_551_615_u64)]
    pub seed: Option<i64>,
    /// The `https` URL that is notified when the task has ended, as in the Standard Webhooks specification. The body is a
    /// `WebhookBody`, and the signing secret is in `GET /v1/usage`.
    #[schema(format = "uri", max_length = 2000)]
    pub webhook: Option<String>,
    /// Maps file names of the best result, such as `splat.glb`, to presigned `https` URLs that accept a `PUT`.
    pub deliver: Option<BTreeMap<String, String>>,
}

/// A picture of what to make.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PictureBody {
    /// A PNG, JPEG or WebP image in base64, or the image's `https` URL.
    #[schema(format = Byte)]
    pub image: String,
    /// The number of miners that generate a result. The network sets a maximum.
    #[schema(format = "double-int", minimum = 1)]
    pub results: Option<u8>,
    /// The seed for the generators, which receive it modulo 2^32. Use -1 for any seed.
    #[schema(minimum = -9_223_372_036_854_775_808_i64, maximum = 18_446_744_073_709_551_615_u64)]
    pub seed: Option<i64>,
    /// As for a wish in words.
    #[schema(format = "uri", max_length = 2000)]
    pub webhook: Option<String>,
    /// Maps file names of the best result, such as `splat.glb`, to presigned `https` URLs that accept a `PUT`.
    pub deliver: Option<BTreeMap<String, String>>,
}

/// The form of `POST /v1/tasks`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(untagged)]
pub enum CreateTaskForm {
    /// From words.
    Words(WordsForm),
    /// From a picture.
    Picture(PictureForm),
}

/// A wish in words.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WordsForm {
    /// A text description of the object.
    #[schema(min_length = 3, max_length = 384)]
    pub prompt: String,
    /// The number of miners that generate a result.
    #[schema(format = "double-int", minimum = 1, nullable = false)]
    pub results: Option<u8>,
    /// The seed for the generators, which receive it modulo 2^32. Use -1 for any seed.
    #[schema(minimum = -9_223_372_036_854_775_808_i64, maximum = 18_446_744_073_709_551_615_u64, nullable = false)]
    pub seed: Option<i64>,
}

/// A picture of what to make.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PictureForm {
    /// A file: PNG, JPEG or WebP.
    #[schema(format = Binary)]
    pub image: String,
    /// The number of miners that generate a result.
    #[schema(format = "double-int", minimum = 1, nullable = false)]
    pub results: Option<u8>,
    /// The seed for the generators, which receive it modulo 2^32. Use -1 for any seed.
    #[schema(minimum = -9_223_372_036_854_775_808_i64, maximum = 18_446_744_073_709_551_615_u64, nullable = false)]
    pub seed: Option<i64>,
}

/// An event of a followed task, as a server sends it.
#[derive(Debug, Deserialize, ToSchema)]
pub struct TaskEvent {
    /// Names this state of the task, for `Last-Event-ID`.
    pub id: String,
    /// Always `task`.
    pub event: String,
    /// The whole task as JSON.
    #[schema(content_media_type = "application/json")]
    pub data: String,
}
