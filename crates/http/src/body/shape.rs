//! Describes a JSON value of the wrong type by its path, instead of by the Rust type that serde expected.

use sn17_wire::json::JsonError;

/// How serde begins the errors that end with `, expected TYPE`.
const TYPE_ERRORS: [&str; 3] = ["invalid type: ", "invalid value: ", "invalid length "];

/// The message for an error in `json`. Unlike serde's message, it does not quote a value of the wrong type.
pub(super) fn describe(JsonError { path, cause }: &JsonError, json: &[u8]) -> String {
    let (message, json) = (cause.to_string(), json.trim_ascii_start());
    if json.is_empty() {
        return "the body is empty: send a JSON object".to_owned();
    }
    let Some(expected) = expected_type(&message) else { return with_remedy(message) };
    // Serde reads an array as the fields of a struct, in their order, and would blame the first element.
    if json.starts_with(b"[") {
        return "the body must be an object".to_owned();
    }
    let subject = if path.is_empty() { "the body".to_owned() } else { format!("`{path}`") };
    format!("{subject} must be {}", in_json_terms(expected))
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

#[cfg(test)]
mod tests {
    use sn17_teams::model::batch::api::PlanRequest;
    use sn17_wire::json::from_slice;

    use super::describe;

    fn error_of(json: &str) -> String {
        describe(&from_slice::<PlanRequest>(json.as_bytes()).unwrap_err(), json.as_bytes())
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
}
