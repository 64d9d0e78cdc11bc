//! Describes a generator's unusable output without quoting it, since a command or a server may return any file.

use serde_json::Value;

use crate::placeholders::plain;
use crate::redaction::Redactor;

/// Where most services have the message of a failure.
pub(crate) const USUAL_ERRORS: [&str; 4] = ["/error/message", "/error", "/detail", "/message"];
/// Deep enough for the file's pointer in the responses of all presets.
const OUTLINE_DEPTH_MAX: usize = 3;
const OUTLINE_MEMBERS_MAX: usize = 16;

/// The kind of the output, as the end of a sentence. Of JSON, only an error message or the names of the members are shown.
pub(crate) fn describe(output: &[u8], redactor: &Redactor) -> String {
    if let Ok(json) = serde_json::from_slice(output) {
        return describe_json(&json, redactor);
    }
    let kind = match output.trim_ascii_start().first() {
        None => return "nothing".to_owned(),
        Some(b'<') => "HTML or XML",
        Some(_) if str::from_utf8(output).is_ok() => "text",
        Some(_) => "binary data",
    };
    format!("{} bytes of {kind}", output.len())
}

fn describe_json(json: &Value, redactor: &Redactor) -> String {
    let is_message = |error: &&Value| error.as_str().is_some_and(|text| !text.is_empty());
    if let Some(error) = USUAL_ERRORS.iter().filter_map(|at| json.pointer(at)).find(is_message) {
        return format!("the message: {}", redactor.quote(plain(error).as_bytes()));
    }
    let mut pointers = Vec::new();
    outline(json, "", OUTLINE_DEPTH_MAX, &mut pointers);
    if pointers.is_empty() {
        return "JSON without members".to_owned();
    }
    format!("JSON with {}", redactor.quote(pointers.join(", ").as_bytes()))
}

fn outline(value: &Value, pointer: &str, depth: usize, pointers: &mut Vec<String>) {
    let members: Vec<(&str, &Value)> = match value {
        Value::Object(members) if depth > 0 => members.iter().map(|(name, one)| (&**name, one)).collect(),
        Value::Array(items) if depth > 0 => items.iter().take(1).map(|first| ("0", first)).collect(),
        Value::Null
        | Value::Bool(_)
        | Value::Number(_)
        | Value::String(_)
        | Value::Array(_)
        | Value::Object(_) => Vec::new(),
    };
    if members.is_empty() && !pointer.is_empty() && pointers.len() < OUTLINE_MEMBERS_MAX {
        pointers.push(pointer.to_owned());
    }
    for (name, member) in members {
        outline(member, &format!("{pointer}/{name}"), depth - 1, pointers);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_error_message_is_quoted() {
        for (output, expected) in [
            (&b"tulip"[..], "5 bytes of text"),
            (b"<p>tulip", "8 bytes of HTML or XML"),
            (b"\xfftulip", "6 bytes of binary data"),
            (b" \n", "nothing"),
            (br#""tulip""#, "JSON without members"),
            (br#"{"a": [{"b": {"c": "tulip"}}], "d": "tulip"}"#, "JSON with /a/0/b, /d"),
            (br#"{"error": {"message": "out of memory", "input": "tulip"}}"#, "the message: out of memory"),
        ] {
            assert_eq!(describe(output, &Redactor::default()), expected);
        }
    }
}
