//! Describes a JSON value of the wrong type by its path, instead of by the Rust type that serde expected.

use std::fmt::Write as _;

use serde::de::DeserializeOwned;
use serde_json::Value;

/// How serde begins the errors that end with `, expected TYPE`.
const TYPE_ERRORS: [&str; 3] = ["invalid type: ", "invalid value: ", "invalid length "];
/// Maximum number of characters of a field's name that an error repeats.
const NAME_CHARS_MAX: usize = 64;

/// One step from a container to a value in it.
enum Step<'a> {
    Field(&'a str),
    Index(usize),
}

/// The message for an error in `json`.
pub(super) fn describe(error: &serde_json::Error, json: &str) -> String {
    let message = error.to_string();
    if json.trim().is_empty() {
        return "the body is empty: send a JSON object".to_owned();
    }
    let Some(expected) = expected_type(&message) else { return with_remedy(message) };
    // Serde reads an array as the fields of a struct, in their order, and would blame the first element.
    if json.trim_start().starts_with('[') {
        return "the body must be an object".to_owned();
    }
    let path = path_at_end(text_before(error, json));
    let subject = if path.is_empty() { "the body".to_owned() } else { format!("`{path}`") };
    format!("{subject} must be {}", in_json_terms(expected))
}

/// The message for an error in reading `json` as a `T`. Only an error in a text has the position that gives a path.
pub(super) fn describe_value<T: DeserializeOwned>(error: &serde_json::Error, json: &Value) -> String {
    let message = error.to_string();
    if expected_type(&message).is_none() {
        return with_remedy(message);
    }
    let text = json.to_string();
    serde_json::from_str::<T>(&text).err().map_or(message, |error| describe(&error, &text))
}

fn with_remedy(mut message: String) -> String {
    if message.starts_with("unknown field ") {
        message.push_str("; remove the field, or correct its name");
    } else if message.starts_with("missing field ") {
        message.push_str("; add this field to the body");
    }
    message
}

fn expected_type(message: &str) -> Option<&str> {
    if !TYPE_ERRORS.iter().any(|start| message.starts_with(start)) {
        return None;
    }
    let expected = message.rsplit_once(", expected ")?.1;
    expected.split(" at line ").next()
}

fn in_json_terms(expected: &str) -> &str {
    match expected {
        "u8" => "a whole number from 0 to 255",
        "u16" => "a whole number from 0 to 65535",
        "u32" => "a whole number from 0 to 4294967295",
        "u64" | "usize" => "a whole number, 0 or more",
        "i32" | "i64" => "a whole number",
        "f32" | "f64" => "a number",
        "a boolean" => "true or false",
        "a sequence" => "an array",
        "a map" => "an object",
        _ if expected.starts_with("struct ListRow") => r#"an object, such as {"prompt": "a rocket"}"#,
        _ if expected.starts_with("struct ") => "an object",
        _ => expected,
    }
}

/// The text that the parser had read when it failed.
fn text_before<'a>(error: &serde_json::Error, json: &'a str) -> &'a str {
    let earlier_lines = json.split_inclusive('\n').take(error.line().saturating_sub(1));
    let end = earlier_lines.map(str::len).sum::<usize>() + error.column();
    json.get(..end).unwrap_or_default()
}

/// The path of the value at which the start of a JSON text ends, such as `rows[2].seed`.
fn path_at_end(json: &str) -> String {
    let mut path = String::new();
    for step in steps_at_end(json) {
        match step {
            Step::Field(name) => {
                if !path.is_empty() {
                    path.push('.');
                }
                path.extend(name.chars().take(NAME_CHARS_MAX));
            }
            Step::Index(index) => {
                // Writing to a string cannot fail.
                let _ = write!(path, "[{index}]");
            }
        }
    }
    path
}

fn steps_at_end(json: &str) -> Vec<Step<'_>> {
    let mut steps = Vec::new();
    let mut last_string = "";
    let mut bytes = json.bytes().enumerate();
    while let Some((offset, byte)) = bytes.next() {
        match (byte, steps.last_mut()) {
            (b'"', _) => {
                let end = skip_string(&mut bytes).unwrap_or(json.len());
                last_string = json.get(offset + 1..end).unwrap_or_default();
            }
            (b':', Some(Step::Field(name))) => *name = last_string,
            (b',', Some(Step::Index(index))) => *index += 1,
            (b'{', _) => steps.push(Step::Field("")),
            (b'[', _) => steps.push(Step::Index(0)),
            (b'}' | b']', _) => {
                steps.pop();
            }
            _ => {}
        }
    }
    steps
}

/// Reads the rest of a string, and returns the offset of its closing quote.
fn skip_string(bytes: &mut impl Iterator<Item = (usize, u8)>) -> Option<usize> {
    while let Some((offset, byte)) = bytes.next() {
        if byte == b'"' {
            return Some(offset);
        }
        if byte == b'\\' {
            bytes.next();
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use sn17_teams::model::batch::api::PlanRequest;

    use super::{NAME_CHARS_MAX, describe, path_at_end};

    fn error_of(json: &str) -> String {
        describe(&serde_json::from_str::<PlanRequest>(json).unwrap_err(), json)
    }

    #[test]
    fn a_wrong_type_is_described_by_its_path() {
        for (json, expected) in [
            (r#"{"rows": ["a rocket"]}"#, r#"`rows[0]` must be an object, such as {"prompt": "a rocket"}"#),
            (r#"{"rows": [{"name": "é\",[{"}, {"prompt": 7}]}"#, "`rows[1].prompt` must be a string"),
            ("{\n\"rows\": [],\n\"name\": [1]}", "`name` must be a string"),
            (r#"{"rows":{}}"#, "`rows` must be an array"),
            (r#"{"defaults": {"results": 256}}"#, "`defaults.results` must be a whole number from 0 to 255"),
            (r#"{"dry_run": "a, expected b"}"#, "`dry_run` must be true or false"),
            ("null", "the body must be an object"),
            ("[]", "the body must be an object"),
            (r#" [{"prompt": "a pot"}]"#, "the body must be an object"),
            ("", "the body is empty: send a JSON object"),
        ] {
            assert_eq!(error_of(json), expected, "{json}");
        }
    }

    #[test]
    fn an_unknown_field_keeps_its_message() {
        assert!(error_of(r#"{"row": []}"#).starts_with("unknown field `row`"));
    }

    #[test]
    fn a_long_name_is_shortened() {
        let longest = "é".repeat(NAME_CHARS_MAX);
        assert_eq!(path_at_end(&format!(r#"{{"{longest}": 7"#)), longest);
        assert_eq!(path_at_end(&format!(r#"{{"{longest}x": 7"#)), longest);
    }
}
