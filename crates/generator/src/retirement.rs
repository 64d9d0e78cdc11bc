//! Recognises a service's answer that a route or a model is retired.

use serde_json::Value;

const GONE: u16 = 410;
const CODES: [&str; 3] = ["route_not_found", "model_not_found", "model_retired"];
const WORDS: [&str; 6] = [
    "retired",
    "discontinued",
    "has been deprecated",
    "is deprecated",
    "no longer supported",
    "no longer available",
];

/// `message` is that of the answer. It may quote the `prompt`, whose words must not stop a miner.
pub(crate) fn is_retirement(status: u16, answer: &Value, message: &str, prompt: &str) -> bool {
    let codes = [&answer["code"], &answer["error"]["code"]];
    let has_code = CODES.iter().any(|known| codes.iter().any(|code| *code == known));
    let message = message.to_lowercase();
    let prompt = prompt.to_lowercase();
    let says_so = WORDS.iter().any(|words| message.contains(words) && !prompt.contains(words));
    let is_refusal = matches!(status, 400 | 404 | 405 | 422);
    let is_explained_so = is_refusal && (has_code || says_so);
    status == GONE || is_explained_so
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_retirement_is_told_from_the_refusal_of_a_prompt() {
        let nothing = json!({});
        assert!(is_retirement(410, &nothing, "", ""));
        assert!(is_retirement(404, &json!({ "error": { "code": "model_not_found" } }), "", ""));
        assert!(is_retirement(400, &nothing, "Model v2.0 is no longer supported", "a lamp"));
        assert!(!is_retirement(400, &nothing, "cannot make `a retired boxer`", "A Retired boxer"));
        assert!(!is_retirement(404, &nothing, "not found", ""));
        assert!(!is_retirement(503, &nothing, "the node is no longer available", ""));
    }
}
