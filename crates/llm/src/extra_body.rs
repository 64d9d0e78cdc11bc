//! The operator's extra fields for the JSON body of every request.

use std::str::FromStr;

use serde_json::{Map, Value};

/// Replacing one of these fields would make every request ask the same question.
const QUESTION_FIELDS: [&str; 2] = ["messages", "input"];

/// Each field replaces the request's top-level field of the same name. `null` removes that field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExtraBody(Map<String, Value>);

impl FromStr for ExtraBody {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let fields: Map<String, Value> = serde_json::from_str(text).map_err(|error| {
            format!(r#"expected a JSON object such as {{"reasoning_effort":"low"}}: {error}"#)
        })?;
        match QUESTION_FIELDS.into_iter().find(|&name| fields.contains_key(name)) {
            Some(name) => Err(format!("remove the field `{name}`, in which sn17 sends its question")),
            None => Ok(Self(fields)),
        }
    }
}

impl ExtraBody {
    /// The limit on a response's tokens, if the operator has replaced it.
    pub(crate) fn token_limit(&self) -> Option<u64> {
        ["max_tokens", "max_completion_tokens"]
            .into_iter()
            .filter_map(|name| self.0.get(name)?.as_u64())
            .max()
    }
}

/// Applies `extra` to a serialised JSON object.
pub(crate) fn merged(body: Vec<u8>, extra: Option<&ExtraBody>) -> Vec<u8> {
    let Some(ExtraBody(extra)) = extra else { return body };
    let mut fields: Map<String, Value> = serde_json::from_slice(&body).expect("a request is a JSON object");
    fields.extend(extra.clone());
    fields.retain(|_, value| !value.is_null());
    Value::Object(fields).to_string().into_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_object_without_a_question_is_accepted() {
        for text in ["[]", "null", "{a: 1}", r#"{"messages": []}"#, r#"{"input": null}"#] {
            assert!(text.parse::<ExtraBody>().is_err(), "{text}");
        }
    }
}
