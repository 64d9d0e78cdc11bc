//! Translates between OpenAI's chat completions and Bedrock's Converse API, which all of Bedrock's chat models offer.

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use reqwest::{Response, StatusCode};
use serde_json::{Map, Value, json};
use sn17_llm::Transport;

use crate::client::Bedrock;
use crate::errors::Rejection;

/// OpenAI's parameters that Converse has in `inferenceConfig`. Converse has no seed, penalties or probabilities.
const INFERENCE_PARAMETERS: [(&str, &str); 4] = [
    ("max_tokens", "maxTokens"),
    ("max_completion_tokens", "maxTokens"),
    ("temperature", "temperature"),
    ("top_p", "topP"),
];
/// Bedrock's names for the parameters that some models refuse. The chat client omits a parameter that an error names.
const REFUSABLE: [(&str, &str); 3] =
    [("outputConfig", "response_format"), ("temperature", "temperature"), ("topP", "top_p")];
/// The other fields of the chat client's requests. Any further field comes from the operator's extra body.
const OTHER_FIELDS: [&str; 8] = [
    "model",
    "messages",
    "response_format",
    "seed",
    "presence_penalty",
    "frequency_penalty",
    "logprobs",
    "top_logprobs",
];

#[derive(Debug)]
struct Converse {
    bedrock: Bedrock,
    model: String,
}

impl Bedrock {
    /// The chat client's transport to a model or an inference profile.
    pub fn chat(&self, model: &str) -> Arc<dyn Transport> {
        Arc::new(Converse { bedrock: self.clone(), model: model.to_owned() })
    }
}

#[async_trait]
impl Transport for Converse {
    async fn send(&self, request: Bytes) -> reqwest::Result<Response> {
        let request = converse_request(&serde_json::from_slice(&request).unwrap_or_default());
        let (status, body) = match self.bedrock.call(&self.model, "converse", &request).await? {
            Ok(response) => (StatusCode::OK, completion(&response)),
            Err(rejection) => (rejection.status, error(&rejection)),
        };
        let mut response = http::Response::new(body.to_string());
        *response.status_mut() = status;
        Ok(response.into())
    }
}

fn converse_request(chat: &Map<String, Value>) -> Value {
    let mut system = Vec::new();
    let mut messages = Vec::new();
    for message in chat.get("messages").and_then(Value::as_array).into_iter().flatten() {
        let content = content_blocks(&message["content"]);
        if message["role"] == "system" {
            system.extend(content);
        } else {
            messages.push(json!({ "role": message["role"], "content": content }));
        }
    }
    let mut request = json!({ "messages": messages });
    if !system.is_empty() {
        request["system"] = system.into();
    }
    for (name, value) in chat {
        if let Some((_, own_name)) = INFERENCE_PARAMETERS.iter().find(|(known, _)| known == name) {
            request["inferenceConfig"][own_name] = value.clone();
        } else if !OTHER_FIELDS.contains(&name.as_str()) {
            request["additionalModelRequestFields"][name] = value.clone();
        }
    }
    if let Some(format) = chat.get("response_format").and_then(|format| format.get("json_schema")) {
        let schema = json!({ "name": format["name"], "schema": format["schema"].to_string() });
        request["outputConfig"] =
            json!({ "textFormat": { "type": "json_schema", "structure": { "jsonSchema": schema } } });
    }
    request
}

fn content_blocks(content: &Value) -> Vec<Value> {
    match content.as_array() {
        Some(parts) => parts.iter().map(content_block).collect(),
        None => vec![json!({ "text": content })],
    }
}

fn content_block(part: &Value) -> Value {
    let image = part["image_url"]["url"]
        .as_str()
        .and_then(|url| url.strip_prefix("data:image/")?.split_once(";base64,"));
    match image {
        Some((format, bytes)) => json!({ "image": { "format": format, "source": { "bytes": bytes } } }),
        None => json!({ "text": part["text"] }),
    }
}

/// A body that is no Converse response becomes a body that is no chat completion.
fn completion(response: &Value) -> Value {
    let Some(blocks) = response["output"]["message"]["content"].as_array() else { return json!({}) };
    let joined = |pointer: &str| -> String {
        blocks.iter().filter_map(|block| block.pointer(pointer)?.as_str()).collect()
    };
    let message =
        json!({ "content": joined("/text"), "reasoning": joined("/reasoningContent/reasoningText/text") });
    let usage = &response["usage"];
    json!({
        // The chat client knows Converse's `end_turn`, `stop_sequence` and `max_tokens`, and rejects any other reason.
        "choices": [{ "message": message, "finish_reason": response["stopReason"] }],
        "usage": {
            "prompt_tokens": usage["inputTokens"],
            "completion_tokens": usage["outputTokens"],
            "total_tokens": usage["totalTokens"],
        },
    })
}

fn error(rejection: &Rejection) -> Value {
    let is_refused = |own_name: &str| rejection.message.contains(&format!("support the {own_name} field"));
    let message = match REFUSABLE.iter().find(|(own_name, _)| is_refused(own_name)) {
        Some((_, name)) => format!("unsupported parameter: {name}"),
        None => rejection.message.clone(),
    };
    json!({ "error": { "code": rejection.kind, "message": message } })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_judges_request_becomes_a_converse_request() {
        let image = json!({ "type": "image_url", "image_url": { "url": "data:image/png;base64,AAAA" } });
        let chat = json!({
            "model": "m", "seed": 7, "temperature": 0.5, "max_tokens": 9, "top_k": 3,
            "messages": [
                { "role": "system", "content": "be brief" },
                { "role": "user", "content": [{ "type": "text", "text": "which?" }, image] },
            ],
            "response_format": { "type": "json_schema", "json_schema": { "name": "v", "strict": true, "schema": { "type": "object" } } },
        });
        let schema = json!({ "jsonSchema": { "name": "v", "schema": r#"{"type":"object"}"# } });
        let content =
            json!([{ "text": "which?" }, { "image": { "format": "png", "source": { "bytes": "AAAA" } } }]);
        let expected = json!({
            "system": [{ "text": "be brief" }],
            "messages": [{ "role": "user", "content": content }],
            "inferenceConfig": { "maxTokens": 9, "temperature": 0.5 },
            "additionalModelRequestFields": { "top_k": 3 },
            "outputConfig": { "textFormat": { "type": "json_schema", "structure": schema } },
        });
        assert_eq!(converse_request(chat.as_object().unwrap()), expected);
    }

    #[test]
    fn reasoning_stays_apart_from_the_answer() {
        let content = json!([{ "reasoningContent": { "reasoningText": { "text": "hm" } } }, { "text": "a" }, { "text": "b" }]);
        let response = json!({ "output": { "message": { "content": content } }, "stopReason": "end_turn", "usage": { "totalTokens": 5 } });
        let translated = completion(&response);
        assert_eq!(translated["choices"][0]["message"], json!({ "content": "ab", "reasoning": "hm" }));
        assert_eq!(translated["usage"]["total_tokens"], 5);
        assert_eq!(completion(&Value::Null), json!({}));
    }

    #[test]
    fn a_refused_parameter_gets_the_name_that_the_chat_client_knows() {
        let body = json!({ "message": "This model doesn't support the outputConfig field. Remove outputConfig and try again." });
        let translated = error(&Rejection::new(StatusCode::BAD_REQUEST, "ValidationException", &body));
        assert_eq!(translated["error"]["message"], "unsupported parameter: response_format");
    }
}
