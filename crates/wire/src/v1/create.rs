//! The request for a new task.

mod on_demand;

use std::collections::BTreeMap;

use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use base64::{Engine as _, alphabet};
use serde_json::Value;
use sn17_core::state::Delivery;

use super::{TaskOptions, WrongField};
use crate::client::{ClientError, check_model, chosen_seed_of, read_json};
use crate::inputs::{OptionValues, View};
use crate::names::{Name, meant};

pub use on_demand::wrong_view;

/// Base64 with its padding or without, as programs write both.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &alphabet::STANDARD,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);
/// Maximum length of a file's name in bytes; a longer text is a picture that something has gone wrong with.
const FILE_NAME_BYTES_MAX: usize = 1 << 10;

/// The fields, and what callers take for them.
const FIELDS: [Name; 12] = [
    ("prompt", &["text", "textprompt", "input", "description", "query"]),
    ("image", &["img", "picture", "photo", "file", "imagebase64", "base64", "imageurl"]),
    ("webhook", &["webhookurl", "callback", "callbackurl", "notifyurl"]),
    ("results", &["count", "n", "num", "numresults", "resultcount", "copies"]),
    ("seed", &["randomseed"]),
    ("queue_secs", &["queue", "queuetimeout", "timeout", "maxwait", "ttl"]),
    ("name", &["title"]),
    ("tags", &["tag", "labels"]),
    ("miners", &["miner", "generator", "generators"]),
    ("views", &["images", "multiview", "front", "left", "back", "right"]),
    ("options", &["params", "parameters", "modelparams", "settings", "pbr", "polycount"]),
    ("deliver", &["delivery", "deliveries", "deliverto", "upload", "uploadurl", "output", "outputurl"]),
];
const SEVERAL_PROMPTS: &str = r#"must be a string, because a task has one prompt; for several, send {"tasks": [{"prompt": "a lamp"}, {"prompt": "a chair"}]} to `POST /v1/tasks/batch`"#;

/// The JSON body of `POST /v1/tasks`, with its types checked but not its limits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CreateTask {
    /// The text prompt.
    pub prompt: Option<String>,
    /// A picture.
    pub image: Option<ImageSource>,
    /// How many miners shall make it.
    pub results: Option<u8>,
    /// The URL of a server that is told of the end.
    pub webhook: Option<String>,
    /// The seed for the miners' generators.
    pub seed: Option<u32>,
    /// The files of the best result that go to the client's own storage.
    pub deliveries: Vec<Delivery>,
    /// How the task waits, what it is called, and who may make it.
    pub options: TaskOptions,
    /// The images of the object, by view.
    pub views: BTreeMap<View, ImageSource>,
    /// The request's field `options`.
    pub generator_options: Option<OptionValues>,
    /// The name that the request uses for the field `miners`.
    pub miners_name: Option<&'static str>,
}

/// A picture, or where it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImageSource {
    /// Its bytes.
    Bytes(Vec<u8>),
    /// Its address on the web.
    Url(String),
}

/// Why a body is no request for a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FieldError {
    /// It is not the JSON that is wanted.
    Body(ClientError),
    /// One of its fields is wrong.
    Field(WrongField),
}

impl CreateTask {
    /// Reads the body, in UTF-8 or UTF-16; the caller must limit its size.
    ///
    /// # Errors
    /// [`FieldError`] for the first thing that is wrong.
    pub fn parse(body: &[u8]) -> Result<Self, FieldError> {
        Self::of(read_json(body).map_err(FieldError::Body)?)
    }

    /// Reads a request from JSON.
    ///
    /// # Errors
    /// [`FieldError::Field`] for the first field that is wrong.
    pub fn of(mut value: Value) -> Result<Self, FieldError> {
        let mut task = Self::take_on_demand_fields(&mut value)?;
        let Value::Object(fields) = value else {
            return Err(FieldError::Body(ClientError::InvalidJson(
                "the body must be a JSON object".to_owned(),
            )));
        };
        for (name, value) in fields {
            if value.is_null() {
                continue;
            }
            match (name.as_str(), value) {
                ("prompt", Value::String(text)) => task.prompt = Some(text),
                ("image", Value::String(text)) => task.image = Some(read_image(&text)?),
                ("webhook", Value::String(url)) => task.webhook = Some(url),
                ("results", Value::String(_)) => {
                    return Err(wrong("results", "must be a whole number from 1, without quotes"));
                }
                ("results", value) => task.results = Some(results_of(&value)?),
                ("model", Value::String(model)) => check_model(&model).map_err(FieldError::Body)?,
                ("seed", Value::String(_)) => {
                    let advice = "it must be a whole number without quotes, such as 42, or -1 for any";
                    return Err(FieldError::Body(ClientError::Seed(advice.to_owned())));
                }
                ("seed", value) => task.seed = chosen_seed_of(&value).map_err(FieldError::Body)?,
                ("deliver", value) => task.deliveries = read_deliveries(&value)?,
                ("prompt", Value::Array(_)) => {
                    return Err(wrong(&name, SEVERAL_PROMPTS));
                }
                ("prompt" | "image" | "webhook" | "model", _) => {
                    return Err(wrong(&name, "must be a string"));
                }
                (other, _) => {
                    let detail = match meant(other, &FIELDS) {
                        Some(right) => format!("there is no such field: did you mean `{right}`?"),
                        None => {
                            "there is no such field; the fields are `prompt`, `image`, `results`, `seed`, `name`, \
                             `tags`, `miners`, `views`, `options`, `queue_secs`, `deliver` and `webhook`"
                                .to_owned()
                        }
                    };
                    return Err(wrong(other, detail + advice_for(other)));
                }
            }
        }
        Ok(task)
    }
}

/// What to append for a field that other APIs have, and that this API provides in another way.
fn advice_for(field: &str) -> &'static str {
    match field {
        "format" | "output_format" | "response_format" | "file_format" => {
            "; omit it, and choose the format by the file name when you download, as in `/v1/tasks/{id}/results/1/mesh.glb`"
        }
        "wait" | "sync" | "async" => "; to wait for the result, send the header `Prefer: wait=60`",
        "stream" => "; to follow a task, use `GET /v1/tasks/{id}/events`",
        "api_key" | "key" | "token" => "; send the API key in the header `Authorization: Bearer KEY`",
        "idempotency_key" => "; send it in the header `Idempotency-Key`",
        "negative_prompt" | "style" | "quality" | "steps" => {
            "; on an on-demand network, a generator's own settings go in `options`, and `GET /v1/generators` lists them"
        }
        _ => "",
    }
}

/// The seed for generators, which take no negative ones. By their custom -1 stands for any.
#[must_use]
pub fn chosen_seed(seed: i32) -> Option<u32> {
    (seed != -1).then_some(seed.cast_unsigned())
}

/// Reads which file goes to which address.
///
/// # Errors
/// [`FieldError::Field`] if it is no object of texts.
pub fn read_deliveries(value: &Value) -> Result<Vec<Delivery>, FieldError> {
    let read = |(file, url): (&String, &Value)| Some(Delivery::new(file.clone(), url.as_str()?.to_owned()));
    let deliveries = value.as_object().and_then(|files| files.iter().map(read).collect());
    deliveries.ok_or_else(|| wrong("deliver", r#"must name a URL for each file: {"splat.glb": "https://…"}"#))
}

/// Reads the number of results that a client wants. Numbers above 255 count as 255, which is more than any policy allows.
///
/// # Errors
/// [`FieldError::Field`] if it is no whole number from 1.
pub fn read_results(text: &str) -> Result<u8, FieldError> {
    let digits = text.trim().trim_start_matches('0');
    if digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(wrong("results", "must be a whole number from 1"));
    }
    Ok(digits.parse().unwrap_or(u8::MAX))
}

/// The same from JSON, which has one kind of number: `4.0` and `4e0` are 4.
fn results_of(value: &Value) -> Result<u8, FieldError> {
    match value.as_f64() {
        Some(number) if number.fract() == 0.0 && number >= 0.0 => read_results(&format!("{number:.0}")),
        Some(_) | None => read_results(""),
    }
}

/// A picture by its address, or in base64, also as a `data:` address.
fn read_image(text: &str) -> Result<ImageSource, FieldError> {
    let text = without_bytes_quotes(text.trim());
    if text.starts_with("http://") || text.starts_with("https://") {
        return Ok(ImageSource::Url(text.to_owned()));
    }
    let encoded = match text.strip_prefix("data:") {
        Some(address) => address.split_once(";base64,").map(|(_, encoded)| encoded),
        None => Some(text),
    };
    let encoded = encoded.ok_or_else(|| wrong("image", "a `data:` URL must contain `;base64,`"))?;
    let encoded = without_bytes_quotes(encoded);
    // Some programs break base64 into lines, and some write the alphabet that is safe in URLs.
    let standard = |byte| match byte {
        b'-' => b'+',
        b'_' => b'/',
        _ => byte,
    };
    // Within Python's quotes a line ends with two characters.
    let lines = encoded.split("\\n").map(|line| line.trim_end_matches("\\r"));
    let bytes = lines.flat_map(str::bytes).filter(|byte| !byte.is_ascii_whitespace());
    let bytes: Vec<u8> = bytes.map(standard).collect();
    let decoded = BASE64.decode(bytes);
    decoded.map(ImageSource::Bytes).map_err(|error| {
        if is_file_name(encoded) {
            let detail = "is a file name, not the file's content: send the file in a form (`-F image=@photo.jpg`), or its \
             content in base64";
            return wrong("image", detail);
        }
        wrong("image", format!("is not valid base64: {error}"))
    })
}

/// A text without the `b'…'` that Python writes around bytes, as in `str(b64encode(picture))`.
fn without_bytes_quotes(text: &str) -> &str {
    let within = |quote| text.strip_prefix('b')?.strip_prefix(quote)?.strip_suffix(quote);
    within('\'').or_else(|| within('"')).unwrap_or(text)
}

/// Whether a text ends like the name of a picture's file: with a dot and a few letters, which base64 has not.
fn is_file_name(text: &str) -> bool {
    let ending = text.rsplit_once('.').map_or("", |(_, ending)| ending);
    text.len() <= FILE_NAME_BYTES_MAX
        && (2..=4).contains(&ending.len())
        && ending.bytes().all(|byte| byte.is_ascii_alphanumeric())
}

fn wrong(field: &str, detail: impl Into<String>) -> FieldError {
    FieldError::Field(WrongField::new(field, detail))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(body: &str) -> Result<CreateTask, String> {
        CreateTask::parse(body.as_bytes()).map_err(|error| match error {
            FieldError::Body(error) => error.to_string(),
            FieldError::Field(WrongField { pointer, detail }) => format!("{pointer} {detail}"),
        })
    }

    #[test]
    fn pictures_come_in_base64_of_every_kind() {
        for (image, bytes) in [
            ("aGk", &b"hi"[..]),
            ("aGk=", b"hi"),
            ("data:image/png;base64,aGk=", b"hi"),
            (" aG\\nk= ", b"hi"),
            ("+/+/+w==", b"\xfb\xff\xbf\xfb"),
            ("-_-_-w==", b"\xfb\xff\xbf\xfb"),
            ("-_-_-w", b"\xfb\xff\xbf\xfb"),
            ("b'aGk='", b"hi"),
            (r#"b\"aGk=\""#, b"hi"),
            (r"b'aG\\nk=\\r\\n'", b"hi"),
            ("data:image/png;base64,b'aGk='", b"hi"),
            ("b'data:image/png;base64,aGk='", b"hi"),
            ("bWU=", b"me"),
            ("data:image/png;base64,-_-_\\r\\n-w", b"\xfb\xff\xbf\xfb"),
        ] {
            let task = parse(&format!("{{\"image\":\"{image}\",\"prompt\":null}}")).unwrap();
            assert_eq!(task.image, Some(ImageSource::Bytes(bytes.to_vec())), "{image}");
        }
    }

    #[test]
    fn errors_name_the_field_and_the_way_out() {
        for (body, expected) in [
            ("[]", "must be a JSON object"),
            ("{", "Invalid JSON"),
            ("{\"prompt\":7}", "#/prompt must be a string"),
            ("{\"results\":0}", "#/results must be a whole number"),
            ("{\"results\":\"four\"}", "#/results must be"),
            ("{\"results\":-1}", "#/results must be"),
            ("{\"results\":4.5}", "#/results must be"),
            ("{\"results\":\"4\"}", "#/results must be"),
            ("'{prompt: a robot}'", "the shell has probably"),
            ("{\"text\":\"a robot\"}", "did you mean `prompt`?"),
            ("{\"a/b~\":1}", "#/a~1b~0 there is no such field; the fields are"),
            ("{\"image\":\"data:image/png,x\"}", ";base64,"),
            ("{\"image\":\"?\"}", "is not valid base64"),
            ("{\"image\":\"b'aGk=\"}", "is not valid base64"),
            ("{\"image\":\"photos/mug.jpg\"}", "is a file name"),
            ("{\"image\":\"C:\\\\Users\\\\me\\\\my photo.webp\"}", "is a file name"),
            ("{\"image\":\"@mug.png\"}", "is a file name"),
        ] {
            let error = parse(body).unwrap_err();
            assert!(error.contains(expected), "{body}: {error}");
        }
        for (results, read) in [("4.0", 4), ("255", 255), ("256", 255), ("300", 255), ("1e99", 255)] {
            assert_eq!(
                parse(&format!("{{\"results\":{results}}}")).unwrap().results,
                Some(read),
                "{results}"
            );
        }
        assert_eq!((read_results(" 04 "), read_results("99999999999999999999")), (Ok(4), Ok(255)));
    }
}
