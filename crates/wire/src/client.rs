//! Requests and answers of the client routes `add_task`, `get_status` and `get_result`, compatible with the original
//! gateway.
//!
//! Error texts equal the original's wherever it has one: add-ons show them to users, and some compare them.

mod error;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize, Serializer};
use sn17_core::TaskId;
use sn17_core::scoring::PromptKind;
use sn17_core::state::{ModelSet, Origin};

pub use self::error::ClientError;
use crate::names::{Name, meant};
use crate::prompt;
use crate::text;

/// The default model, whose result is splats.
pub const MODEL: &str = "404-3dgs";
/// The models whose result is a mesh in GLB.
pub const MESH_MODELS: [&str; 2] = ["404-mesh", "404-mesh-v2"];
/// The failure reason that is sent when none is known.
pub const UNKNOWN_FAILURE: &str = "Unknown failure";

/// Maximum number of a path's segments in which a route is looked for.
const PATH_SEGMENTS_MAX: usize = 5;
/// Maximum number of characters of the client's own text that an error repeats.
const REPEATED_CHARS_MAX: usize = 64;

/// Checks the format of an `x-api-key` header and returns its text. Whether the key exists is checked in the ledger.
///
/// # Errors
/// [`ClientError`] when it is absent or not a hyphenated UUID.
pub fn read_api_key(header: Option<&[u8]>) -> Result<&str, ClientError> {
    let header = header.ok_or(ClientError::MissingApiKey)?;
    if header.trim_ascii().is_empty() {
        return Err(ClientError::EmptyApiKey);
    }
    let key = str::from_utf8(header).map_err(|_| ClientError::MalformedApiKey)?;
    // An API key is a hyphenated UUID like a task's id, so the same parser checks it.
    let _: TaskId = key.parse().map_err(|_| ClientError::MalformedApiKey)?;
    Ok(key)
}

/// The header with the API key, and what callers take for it.
const API_KEY_NAMES: [Name; 1] = [(
    "x-api-key",
    &["authorization", "apikey", "key", "token", "apitoken", "xapitoken", "xauthtoken", "xkey", "accesskey"],
)];

/// The refusal of a request without `x-api-key`, with these headers and query parameters.
pub fn missing_api_key<'a>(names: impl IntoIterator<Item = &'a str>) -> ClientError {
    let misplaced = names.into_iter().find(|name| meant(name, &API_KEY_NAMES).is_some());
    misplaced.map_or(ClientError::MissingApiKey, |name| ClientError::MisplacedApiKey(repeated(name)))
}

/// The query parameters of the client routes, and what callers take for them.
const PARAMETERS: [Name; 5] = [
    ("id", &["task", "taskid", "tasks", "uuid", "taskuuid", "requestid", "jobid"]),
    ("all", &["allresults"]),
    ("format", &["filetype", "fileformat", "outputformat", "fmt"]),
    ("compress", &["compression", "compressed"]),
    ("direct", &["nodirect", "noredirect"]),
];

/// The refusal of a request whose query has, in place of one of the `wanted` parameters, another one that is meant to be it.
/// None if there is no such parameter: those that mean nothing here are ignored.
pub fn misnamed_parameter<'a>(
    given: impl Iterator<Item = &'a str> + Clone,
    wanted: &[&'static str],
) -> Option<ClientError> {
    let is_missing =
        |right: &&'static str| wanted.contains(right) && !given.clone().any(|name| name == *right);
    let mut others = given.clone().filter(|name| !wanted.contains(name));
    let (name, right) = others.find_map(|name| Some((name, meant(name, &PARAMETERS).filter(is_missing)?)))?;
    Some(match right {
        "id" => ClientError::MisnamedTaskId(repeated(name)),
        _ => ClientError::QueryName { given: repeated(name), right },
    })
}

/// The client routes, and what callers take for them.
const PATHS: [Name; 4] = [
    ("/add_task", &["task", "tasks", "newtask", "createtask", "submittask", "generate", "prompt"]),
    ("/get_status", &["status", "taskstatus", "checkstatus"]),
    ("/get_result", &["result", "results", "getresults", "taskresult", "download"]),
    ("/get_preview", &["preview", "previews"]),
];

/// The client route that is meant by a path that does not exist, such as `/getStatus` or `/v1/add-task`.
pub fn meant_path(path: &str) -> Option<&'static str> {
    path.split('/')
        .take(PATH_SEGMENTS_MAX)
        .filter(|part| !part.is_empty())
        .find_map(|part| meant(part, &PATHS))
}

/// Parses the query parameter `id`.
///
/// # Errors
/// [`ClientError`] when it is absent or not a hyphenated UUID.
pub fn read_task_id(id: Option<&str>) -> Result<TaskId, ClientError> {
    id.ok_or(ClientError::MissingTaskId)?.parse().map_err(|_| ClientError::MalformedTaskId)
}

/// Parses the header `x-client-origin`. A missing or unknown value counts as direct use of the API.
pub fn read_origin(header: Option<&[u8]>) -> Origin {
    match header {
        Some(b"blender") => Origin::Blender,
        Some(b"unity") => Origin::Unity,
        Some(b"discord") => Origin::Discord,
        Some(b"gen.404.xyz") => Origin::Web,
        Some(_) | None => Origin::Api,
    }
}

/// Maximum number of unknown fields in JSON that are compared with the known ones.
const UNKNOWN_FIELDS_MAX: usize = 100;

/// The fields of a form or of JSON, and what callers take for them.
const FIELDS: [Name; 4] = [
    (
        "prompt",
        &["text", "textprompt", "prompttext", "input", "inputtext", "description", "query", "message"],
    ),
    (
        "image",
        &[
            "img",
            "picture",
            "pictures",
            "photo",
            "file",
            "upload",
            "imagefile",
            "imageurl",
            "imagedata",
            "imagebase64",
            "imageb64",
            "base64image",
            "base64",
            "promptimage",
            "promptimagefile",
            "inputimage",
            "initimage",
            "referenceimage",
        ],
    ),
    ("model", &["modelname", "modelid"]),
    ("seed", &["randomseed"]),
];

fn unknown_field(name: &str) -> ClientError {
    let way_out = match meant(name, &FIELDS) {
        Some(right) => format!("did you mean `{right}`?"),
        None => "the fields are `prompt`, `image`, `model` and `seed`".to_owned(),
    };
    ClientError::Field(format!("unknown field `{}`: {way_out}", repeated(name)))
}

/// The fields that a form may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FormField {
    /// A text prompt.
    Prompt,
    /// A picture.
    Image,
    /// The model, see [`check_model`].
    Model,
    /// The seed, see [`read_seed`].
    Seed,
    /// Settings for the models of newer gateways. They are ignored.
    ModelParams,
}

impl FormField {
    /// Finds the field for the name of a form's part.
    ///
    /// # Errors
    /// [`ClientError::Field`] if the part has no name or an unknown one.
    pub fn of(name: Option<&str>) -> Result<Self, ClientError> {
        match name {
            Some("prompt") => Ok(Self::Prompt),
            Some("image") => Ok(Self::Image),
            Some("model") => Ok(Self::Model),
            Some("seed") => Ok(Self::Seed),
            Some("model_params") => Ok(Self::ModelParams),
            Some(name) => Err(unknown_field(name)),
            None => Err(ClientError::Field("a part has no name".to_owned())),
        }
    }
}

/// The JSON body of `add_task`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AddTaskJson {
    /// The prompt, unchecked.
    pub prompt: Option<String>,
    /// The seed, as the signed number with the same lowest 32 bits.
    pub seed: Option<i32>,
}

/// The types of [`AddTaskJson`]'s members before they are checked.
#[derive(Deserialize)]
struct AddTaskMembers {
    prompt: Option<String>,
    model: Option<String>,
    seed: Option<serde_json::Number>,
}

impl AddTaskJson {
    /// Parses the body, in UTF-8 or UTF-16; the caller must limit its size. Fields that the route does not know are
    /// ignored, as the original gateway does.
    ///
    /// # Errors
    /// [`ClientError`] if the body is no JSON object, has a picture, or an invalid value; also if it has another field in
    /// place of the prompt.
    pub fn parse(body: &[u8]) -> Result<Self, ClientError> {
        Ok(Self::parse_with_model(body)?.0)
    }

    /// The same, with the model if one is named.
    pub fn parse_with_model(body: &[u8]) -> Result<(Self, Option<String>), ClientError> {
        let object: serde_json::Map<String, serde_json::Value> = read_json(body)?;
        let mut in_place_of_prompt = None;
        let unknown = object.iter().filter(|(name, _)| !matches!(name.as_str(), "prompt" | "model" | "seed"));
        for (name, value) in unknown.take(UNKNOWN_FIELDS_MAX) {
            match meant(name, &FIELDS) {
                Some("image") if has_content(value) => {
                    return Err(ClientError::PictureInJson(repeated(name)));
                }
                Some("prompt") => in_place_of_prompt = Some(unknown_field(name)),
                _ => {}
            }
        }
        let members: AddTaskMembers = serde_json::from_value(object.into())
            .map_err(|error| ClientError::InvalidJson(error.to_string()))?;
        if let Some(model) = &members.model {
            check_model(model)?;
        }
        let seed = members.seed.map(|number| chosen_seed_of(&number.into())).transpose()?;
        let seed = seed.map(|seed| seed.map_or(-1, u32::cast_signed));
        match (&members.prompt, in_place_of_prompt) {
            (None, Some(error)) => Err(error),
            (_, _) => Ok((Self { prompt: members.prompt, seed }, members.model)),
        }
    }
}

/// Parses a client's JSON, in UTF-8 or UTF-16, with or without a byte-order mark; the caller must limit its size.
///
/// # Errors
/// [`ClientError::InvalidJson`], with what has probably led to it.
pub fn read_json<T: DeserializeOwned>(body: &[u8]) -> Result<T, ClientError> {
    if body.starts_with(b"--") {
        return Err(invalid_json(body, "the body is a form: with curl's `-F`, omit the Content-Type header"));
    }
    let text = text::decode(body).map_err(|error| invalid_json(body, &error.to_string()))?;
    serde_json::from_str(&text).map_err(|error| invalid_json(body, &explained(&text, &error)))
}

/// Whether there may be a picture in a value. Programs send empty fields for what they do not use.
fn has_content(value: &serde_json::Value) -> bool {
    match value {
        serde_json::Value::String(text) => !text.is_empty(),
        serde_json::Value::Array(values) => !values.is_empty(),
        serde_json::Value::Object(members) => !members.is_empty(),
        serde_json::Value::Null | serde_json::Value::Bool(_) | serde_json::Value::Number(_) => false,
    }
}

/// Does not quote the body, which may be a key file that was sent by mistake.
fn invalid_json(body: &[u8], cause: &str) -> ClientError {
    ClientError::InvalidJson(if body.is_empty() { "the body is empty" } else { cause }.to_owned())
}

/// The parser's error, and what has probably led to it.
fn explained(text: &str, error: &serde_json::Error) -> String {
    const IN_A_FILE: &str = "write the JSON to a file and send it with `--data-binary @FILE`";
    // Such an error repeats the value.
    if let Some(reason) = error.to_string().strip_prefix("invalid type: ") {
        let (_, expected) = reason.rsplit_once(", expected ").unwrap_or_default();
        return format!("a value has the wrong type, expected {expected}");
    }
    let text = text.trim_start();
    let inside = text.trim_start_matches(['\'', '{', ' ', '\r', '\n', '\t']);
    if text.starts_with('@') {
        format!(
            "{error}: the body is a file name, not the file's content: send it with `--data-binary @FILE`"
        )
    } else if text.trim_end().rsplit_once('.').is_some_and(|(_, extension)| extension == "json") {
        format!(
            "{error}: the body is a file name, not the file's content: put `@` before the name, as in `-d @task.json`"
        )
    } else if inside.starts_with(['“', '”', '„', '‘', '’']) {
        format!("{error}: the quotes are typographic; JSON needs plain quotes, \"")
    } else if text.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with('\'')) {
        format!(r#"{error}: JSON needs double quotes, as in '{{"prompt": "a red robot"}}'"#)
    } else if text.starts_with('\'') || text.starts_with('{') && inside.starts_with(char::is_alphabetic) {
        format!("{error}: the shell has probably taken or changed the quotes; {IN_A_FILE}")
    } else if text.starts_with("{\\\"") {
        format!("{error}: the shell has probably left the backslashes in; {IN_A_FILE}")
    } else if error.to_string().starts_with("control character") {
        format!(
            r"{error}: a string contains a line break or a tab; replace it with a space, or escape it as \n or \t"
        )
    } else if error.is_syntax() && text.starts_with(char::is_alphabetic) {
        format!(r#"{error}: the body is not JSON; send an object such as {{"prompt": "a red robot"}}"#)
    } else {
        error.to_string()
    }
}

/// Checks that the requested model is [`MODEL`] or one of [`MESH_MODELS`].
///
/// # Errors
/// [`ClientError::Model`] for any other.
pub fn check_model(model: &str) -> Result<(), ClientError> {
    if model == MODEL || MESH_MODELS.contains(&model) {
        Ok(())
    } else {
        Err(ClientError::Model(repeated(model)))
    }
}

/// Parses a seed: a whole number from -2^63 to 2^64 - 1, which becomes the signed number with the same lowest 32 bits.
///
/// # Errors
/// [`ClientError::Seed`] for any other text.
pub fn read_seed(text: &str) -> Result<i32, ClientError> {
    Ok(read_chosen_seed(text)?.map_or(-1, u32::cast_signed))
}

/// Parses a seed as generators get it: none for -1, which by their custom stands for any, and every other number from -2^63 to
/// 2^64 - 1 modulo 2^32.
///
/// # Errors
/// [`ClientError::Seed`] for any other text.
pub fn read_chosen_seed(text: &str) -> Result<Option<u32>, ClientError> {
    let text = text.trim();
    // Programs with one kind of number write 7 as `7.0`.
    let digits = text.split_once('.').filter(|(_, rest)| rest.bytes().all(|byte| byte == b'0'));
    let seed = digits.map_or(text, |(digits, _)| digits).parse::<i128>().ok();
    let (least, most) = (i128::from(i64::MIN), i128::from(u64::MAX));
    match seed.filter(|seed| (least..=most).contains(seed)) {
        Some(-1) => Ok(None),
        Some(seed) => Ok(u32::try_from(seed.rem_euclid(1 << 32)).ok()),
        None => {
            Err(ClientError::Seed(format!("it must be a whole number from {least} to {most}, or -1 for any")))
        }
    }
}

/// The same from JSON, which may write a number with an exponent.
///
/// # Errors
/// [`ClientError::Seed`] for any other value.
pub fn chosen_seed_of(value: &serde_json::Value) -> Result<Option<u32>, ClientError> {
    // Integers of more than 53 bits would lose their lowest ones as floats.
    let float = value.as_f64().filter(|_| value.is_f64());
    read_chosen_seed(&float.map_or_else(|| value.to_string(), |float| float.to_string()))
}

/// Tells whether the request's prompt is a text or a picture. A prompt of which nothing can be seen counts as absent.
///
/// # Errors
/// [`ClientError`] if the request has both or neither.
pub fn choose_prompt(prompt: Option<&str>, image: Option<&[u8]>) -> Result<PromptKind, ClientError> {
    let has_prompt = prompt.is_some_and(|prompt| !prompt::is_blank(prompt));
    let has_image = image.is_some_and(|image| !image.is_empty());
    match (has_prompt, has_image) {
        (true, false) => Ok(PromptKind::Text),
        (false, true) => Ok(PromptKind::Image),
        (true, true) => Err(ClientError::PromptAndImage),
        (false, false) => Err(ClientError::NoPrompt),
    }
}

/// Reads a text prompt as miners get it, see [`prompt::normalise`], and checks its length in characters (3 to 384 by the
/// default policy).
///
/// # Errors
/// [`ClientError`] for the first rule that it breaks.
pub fn read_prompt(prompt: &str, chars_min: usize, chars_max: usize) -> Result<String, ClientError> {
    let prompt = prompt::normalise(prompt).map_err(ClientError::PromptCharacter)?;
    let chars = prompt.chars().count();
    if chars < chars_min {
        return Err(ClientError::PromptTooShort { chars_min, chars });
    }
    if chars > chars_max {
        return Err(ClientError::PromptTooLong { chars_max, chars });
    }
    Ok(prompt)
}

/// Checks a text prompt as [`read_prompt`] does.
///
/// # Errors
/// [`ClientError`] for the first rule that it breaks.
pub fn check_prompt(prompt: &str, chars_min: usize, chars_max: usize) -> Result<(), ClientError> {
    read_prompt(prompt, chars_min, chars_max).map(drop)
}

/// The body of a successful `add_task`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct AddTaskReply {
    /// The task's identity.
    #[serde(serialize_with = "as_text")]
    pub id: TaskId,
}

/// The task's status in the answer of `get_status`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LegacyStatus {
    /// The task is unknown or has no result yet.
    NoResult,
    /// This many of several expected results have arrived. Two of the clients in use cannot handle this status.
    PartialResult(u32),
    /// A result can be fetched.
    Success,
    /// The task ended without a result.
    Failure,
}

impl core::fmt::Display for LegacyStatus {
    fn fmt(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self {
            Self::NoResult => formatter.write_str("NoResult"),
            Self::PartialResult(count) => write!(formatter, "PartialResult({count})"),
            Self::Success => formatter.write_str("Success"),
            Self::Failure => formatter.write_str("Failure"),
        }
    }
}

/// The body of `get_status`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StatusBody {
    /// The state of the task.
    #[serde(serialize_with = "as_text")]
    pub status: LegacyStatus,
    /// Why it failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The SS58 address of the miner with the best result.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub miner_hotkey: Option<String>,
    /// The miner's uid in the subnet, if it is registered there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub miner_uid: Option<u16>,
    /// The miner's rating when the result was scored, if it is registered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub miner_rating: Option<f64>,
    /// The models that made the score by which the result was chosen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub models: Option<ModelSet>,
}

impl StatusBody {
    /// A status with all other fields absent.
    pub const fn bare(status: LegacyStatus) -> Self {
        Self { status, reason: None, miner_hotkey: None, miner_uid: None, miner_rating: None, models: None }
    }
}

/// The file format that `get_result` returns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ResultFormat {
    /// SPZ, compressed, in the network's own dialect.
    #[default]
    Spz,
    /// PLY, uncompressed.
    Ply,
}

impl ResultFormat {
    /// Parses the query parameters `format` (`spz` or `ply`) and `compress` (`0`, `false`, `no` and `off` ask for a
    /// PLY). `compress` is the newer one and takes precedence.
    ///
    /// # Errors
    /// [`ClientError::Query`] for any other value.
    pub fn of_query(format: Option<&str>, compress: Option<&str>) -> Result<Self, ClientError> {
        let format = match format.map(str::to_ascii_lowercase).as_deref() {
            None | Some("spz") => Self::Spz,
            Some("ply") => Self::Ply,
            Some(_) => return Err(ClientError::Query("format")),
        };
        Ok(match read_switch("compress", compress)? {
            None => format,
            Some(true) => Self::Spz,
            Some(false) => Self::Ply,
        })
    }

    /// The file name that is suggested to the client.
    pub const fn filename(self) -> &'static str {
        match self {
            Self::Spz => "result.spz",
            Self::Ply => "result.ply",
        }
    }

    /// The `Content-Disposition` header. The Blender add-on refuses a result without it.
    pub const fn content_disposition(self) -> &'static str {
        match self {
            Self::Spz => "attachment; filename=\"result.spz\"",
            Self::Ply => "attachment; filename=\"result.ply\"",
        }
    }
}

/// Parses the query parameter `direct` of `get_result`. If true, the answer must contain the file itself rather than a
/// redirect, for clients that do not follow redirects. The default is false.
///
/// # Errors
/// [`ClientError::Query`] if the value is not a boolean.
pub fn read_direct(direct: Option<&str>) -> Result<bool, ClientError> {
    Ok(read_switch("direct", direct)?.unwrap_or(false))
}

/// Parses the query parameter `all` of `get_result`. If true, the answer contains all results. Any other value but those
/// that mean yes counts as false.
pub fn read_all(all: Option<&str>) -> bool {
    matches!(read_switch("all", all), Ok(Some(true)))
}

/// Yes and no in the words of every language that clients are written in: Python's `str(True)` is `True`.
fn read_switch(name: &'static str, value: Option<&str>) -> Result<Option<bool>, ClientError> {
    let Some(value) = value else { return Ok(None) };
    match value.to_ascii_lowercase().as_str() {
        "1" | "true" | "yes" | "on" => Ok(Some(true)),
        "0" | "false" | "no" | "off" => Ok(Some(false)),
        _ => Err(ClientError::Query(name)),
    }
}

fn as_text<S: Serializer>(value: &impl core::fmt::Display, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(value)
}

/// Prepares a client's own text for an error message: cut short and without control characters.
fn repeated(text: &str) -> String {
    let visible = |character: char| if character.is_control() { ' ' } else { character };
    text.chars().take(REPEATED_CHARS_MAX).map(visible).collect()
}
