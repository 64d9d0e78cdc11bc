//! Reads JSON that people write, with errors that have the path of the wrong value.

use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_path_to_error::Segment;

/// Maximum number of characters of a field's name that a path repeats.
const NAME_CHARS_MAX: usize = 64;

/// Why a JSON document cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("{cause}")]
pub struct JsonError {
    /// The wrong value, such as `rows[2].seed`, or the object that has an unknown field or lacks a field. Empty for the whole
    /// document and for a syntax error.
    pub path: String,
    /// serde's error. Its message may quote the wrong value.
    pub cause: serde_json::Error,
}

impl From<serde_json::Error> for JsonError {
    fn from(cause: serde_json::Error) -> Self {
        Self { path: String::new(), cause }
    }
}

impl From<serde_path_to_error::Error<serde_json::Error>> for JsonError {
    fn from(error: serde_path_to_error::Error<serde_json::Error>) -> Self {
        if !error.inner().is_data() {
            return error.into_inner().into();
        }
        let mut segments = error.path().iter();
        // The message names the unknown field, and the caller decides whether that name may be shown.
        if error.inner().to_string().starts_with("unknown field ") {
            segments.next_back();
        }
        let mut path = String::new();
        for segment in segments {
            match segment {
                Segment::Seq { .. } => path += &segment.to_string(),
                Segment::Map { key } => {
                    path.extend((!path.is_empty()).then_some('.'));
                    path.extend(key.chars().take(NAME_CHARS_MAX));
                }
                Segment::Enum { .. } | Segment::Unknown => {}
            }
        }
        Self { path, cause: error.into_inner() }
    }
}

/// Like [`serde_json::from_slice`].
///
/// # Errors
/// If the bytes are not exactly one JSON document that fits `T`.
pub fn from_slice<T: DeserializeOwned>(json: &[u8]) -> Result<T, JsonError> {
    let mut deserializer = serde_json::Deserializer::from_slice(json);
    let value = serde_path_to_error::deserialize(&mut deserializer)?;
    deserializer.end()?;
    Ok(value)
}

/// Like [`serde_json::from_value`]. An error has no line.
///
/// # Errors
/// If the value does not fit `T`.
pub fn from_value<T: DeserializeOwned>(json: &Value) -> Result<T, JsonError> {
    Ok(serde_path_to_error::deserialize(json)?)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Deserialize;

    use super::*;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Row {
        #[serde(rename = "seed")]
        _seed: u8,
    }

    fn path_of(json: &str) -> String {
        from_slice::<BTreeMap<String, Vec<Row>>>(json.as_bytes()).unwrap_err().path
    }

    #[test]
    fn an_error_has_its_path() {
        for (json, path) in [
            (r#"{"rows": [{"seed": 1}, {"seed": "1"}]}"#, "rows[1].seed"),
            (r#"{"rows": [{"sede": 1}]}"#, "rows[0]"),
            (r#"{"rows": [{}]}"#, "rows[0]"),
            (r#"{"rows": [{"seed": 1,}]}"#, ""),
            ("{} {}", ""),
            ("7", ""),
        ] {
            assert_eq!(path_of(json), path, "{json}");
        }
    }

    #[test]
    fn a_long_name_is_shortened() {
        let longest = "é".repeat(NAME_CHARS_MAX);
        assert_eq!(path_of(&format!(r#"{{"{longest}": 7}}"#)), longest);
        assert_eq!(path_of(&format!(r#"{{"{longest}x": 7}}"#)), longest);
    }
}
