//! Parses the replies of chat completions.

pub(crate) mod events;

use serde::Deserialize;
use serde_json::Value;

use crate::answer;
use crate::client::without_mark;
use crate::request::Request;

#[derive(Clone, Debug, PartialEq)]
pub struct Completion {
    /// The text of the answer, never empty.
    pub text: String,
    /// Tokens of the question and the answer together, as a budget counts them.
    pub tokens: u64,
    /// Whether the response was cut off at its token limit, which is an error unless [`crate::Request::may_be_cut`]
    /// is set.
    pub is_cut: bool,
    /// What the answer could have begun with, each with its probability; empty unless [`crate::Request::alternatives`] asks
    /// for them and the server tells them.
    pub alternatives: Vec<(String, f64)>,
}

/// Values of `finish_reason` for a complete answer: the API's own, then those of Together, of Hugging Face's server,
/// and of others that pass on their model's value.
const WHOLE: [&str; 5] = ["stop", "eos", "eos_token", "stop_sequence", "end_turn"];
/// Values of `finish_reason` for an answer that reached its maximum of tokens.
const CUT: [&str; 2] = ["length", "max_tokens"];

/// The fields of a reply that are used. Other fields are ignored, since servers add their own.
#[derive(Deserialize)]
pub(crate) struct Reply {
    choices: Vec<Choice>,
    usage: Option<Usage>,
}

#[derive(Deserialize)]
struct Choice {
    message: Said,
    finish_reason: Option<String>,
    #[serde(default)]
    logprobs: Value,
}

#[derive(Deserialize)]
struct Said {
    /// A text, or a list of parts.
    #[serde(default)]
    content: Value,
    refusal: Option<String>,
    /// The model's thoughts. Servers use either name, or both.
    #[serde(default)]
    reasoning: Value,
    #[serde(default)]
    reasoning_content: Value,
}

/// A count may be anything, such as -1.
#[derive(Deserialize)]
struct Usage {
    #[serde(default)]
    prompt_tokens: Value,
    #[serde(default)]
    total_tokens: Value,
    #[serde(default)]
    completion_tokens: Value,
    #[serde(default)]
    completion_tokens_details: Value,
    /// Gateways tell it, in their own currency.
    #[serde(default)]
    cost: Value,
}

impl Said {
    fn has_thoughts(&self) -> bool {
        let thoughts = [&self.reasoning, &self.reasoning_content];
        thoughts.into_iter().filter_map(Value::as_str).any(|thoughts| !thoughts.trim().is_empty())
    }
}

impl Usage {
    /// Servers that hide the chain of thought report its tokens separately, or only in the total.
    fn has_reasoning_tokens(&self) -> bool {
        let visible = self.prompt_tokens.as_u64().zip(self.completion_tokens.as_u64());
        self.completion_tokens_details["reasoning_tokens"].as_u64() > Some(0)
            || visible.is_some_and(|(question, answer)| {
                self.total_tokens.as_u64() > Some(question.saturating_add(answer))
            })
    }
}

impl Reply {
    pub(crate) fn from_json(body: &[u8]) -> Result<Self, String> {
        // Reports only the position, never what the model said.
        serde_json::from_slice(without_mark(body)).map_err(|error| {
            format!("the reply is not a chat completion (line {}, column {})", error.line(), error.column())
        })
    }

    /// Tokens that the call cost; `None` if the endpoint does not report them.
    pub(crate) fn tokens(&self) -> Option<u64> {
        let usage = self.usage.as_ref()?;
        let parts = usage.prompt_tokens.as_u64().zip(usage.completion_tokens.as_u64());
        usage.total_tokens.as_u64().max(parts.map(|(question, answer)| question.saturating_add(answer)))
    }

    /// The length of all that the model has visibly written, in bytes.
    pub(crate) fn text_bytes(&self) -> usize {
        let written = |Choice { message, .. }: &Choice| {
            let [thoughts, same_thoughts, content] =
                [&message.reasoning, &message.reasoning_content, &message.content]
                    .map(|text| text_of(text.clone()).len());
            thoughts.max(same_thoughts) + content
        };
        self.choices.iter().map(written).sum()
    }

    /// Tokens of the question; `None` if the endpoint does not report them.
    pub(crate) fn question_tokens(&self) -> Option<u64> {
        self.usage.as_ref()?.prompt_tokens.as_u64().filter(|tokens| *tokens > 0)
    }

    /// What the call cost; `None` if the endpoint does not say.
    pub(crate) fn cost(&self) -> Option<f64> {
        self.usage.as_ref()?.cost.as_f64()
    }

    /// The likeliest tokens in the place of the answer's first word, with their probabilities.
    pub(crate) fn alternatives(&self) -> Vec<(String, f64)> {
        let tokens = self.choices.first().and_then(|choice| choice.logprobs["content"].as_array());
        let is_word =
            |token: &&Value| token["token"].as_str().is_some_and(|text| text.contains(char::is_alphabetic));
        let likeliest = tokens.and_then(|tokens| tokens.iter().find(is_word)?["top_logprobs"].as_array());
        let read = |token: &Value| {
            Some((token["token"].as_str()?.to_owned(), token["logprob"].as_f64()?.min(0.0).exp()))
        };
        likeliest.into_iter().flatten().filter_map(read).collect()
    }

    /// Whether the response shows reasoning, or used more than `plain_limit` tokens. `None` if the response does not tell.
    /// With `accepts_partial`, the text itself needs no allowance, however long it is.
    pub(crate) fn needs_allowance(&self, plain_limit: u32, accepts_partial: bool) -> Option<bool> {
        let mut messages = self.choices.iter().map(|choice| &choice.message);
        if messages
            .any(|message| message.has_thoughts() || answer::has_thoughts(&text_of(message.content.clone())))
        {
            return Some(true);
        }
        let usage = self.usage.as_ref()?;
        // A token has at least one byte, so any further tokens are hidden reasoning.
        let text_bytes: usize =
            self.choices.iter().map(|choice| text_of(choice.message.content.clone()).len()).sum();
        let limit = u64::from(plain_limit) + if accepts_partial { text_bytes as u64 } else { 0 };
        Some(usage.has_reasoning_tokens() || usage.completion_tokens.as_u64()? > limit)
    }

    /// Whether the response was cut off because the model spent tokens on reasoning.
    pub(crate) fn is_cut_by_reasoning(&self, request: &Request, has_allowance: bool) -> bool {
        let [Choice { message, finish_reason: Some(reason), .. }] = self.choices.as_slice() else {
            return false;
        };
        if !CUT.iter().any(|cut| reason.eq_ignore_ascii_case(cut)) {
            return false;
        }
        let text = text_of(message.content.clone());
        // Thoughts need not have an opening tag, but they do not look like the requested JSON.
        let has_begun_answer = match request.schema {
            Some(_) => answer::begins_with_object(&text),
            None => !text.trim().is_empty() && !answer::has_markup(&text),
        };
        let has_reasoned =
            message.has_thoughts() || self.usage.as_ref().is_some_and(Usage::has_reasoning_tokens);
        // Without an allowance, the reasoning has used tokens that were meant for the answer.
        !has_begun_answer || (has_reasoned && !(request.may_be_cut && has_allowance))
    }

    /// Returns the answer's text and whether it was cut off. A cut answer is an error unless `may_be_cut` is set.
    pub(crate) fn into_text(self, may_be_cut: bool) -> Result<(String, bool), String> {
        let [choice] = <[Choice; 1]>::try_from(self.choices)
            .map_err(|choices| format!("the reply has {} choices instead of one", choices.len()))?;
        if choice.message.refusal.as_ref().is_some_and(|refusal| !refusal.is_empty()) {
            return Err("the model declined to respond".to_owned());
        }
        let ending = choice.finish_reason.map(|reason| reason.to_ascii_lowercase());
        let is_cut = ending.as_deref().is_some_and(|reason| CUT.contains(&reason));
        match ending.as_deref() {
            Some(reason) if WHOLE.contains(&reason) => {}
            Some(_) if is_cut && may_be_cut => {}
            Some(_) if is_cut => return Err("the response was cut off at its token limit".to_owned()),
            Some("content_filter") => return Err("the response was withheld by a content filter".to_owned()),
            Some(_) | None => return Err("the response did not finish normally".to_owned()),
        }
        let has_thoughts = choice.message.has_thoughts();
        let text = text_of(choice.message.content);
        if !text.trim().is_empty() {
            return Ok((text, is_cut));
        }
        let note =
            if has_thoughts { ": the server treats the model's whole output as reasoning" } else { "" };
        Err(format!("the response is empty{note}"))
    }
}

/// The text of an answer. Some servers give it in parts, between which there may be others, such as the model's thoughts.
fn text_of(content: Value) -> String {
    match content {
        Value::String(text) => text,
        Value::Array(parts) => parts.iter().map(text_of_part).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::Object(_) => String::new(),
    }
}

fn text_of_part(part: &Value) -> &str {
    let is_text = matches!(part["type"].as_str(), None | Some("text" | "output_text"));
    let text = if is_text { part["text"].as_str() } else { None };
    text.or(part.as_str()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn text(reply: &Value) -> Result<String, String> {
        let (text, is_cut) = Reply::from_json(reply.to_string().as_bytes())?.into_text(false)?;
        assert!(!is_cut, "{text}");
        Ok(text)
    }

    fn choice(message: Value, finish_reason: Value) -> Value {
        json!({"index": 0, "message": message, "finish_reason": finish_reason})
    }

    #[test]
    fn an_answer_is_taken_with_fields_that_servers_add() {
        let message =
            json!({"role": "assistant", "content": "yes", "refusal": null, "reasoning_content": "hm"});
        let reply = json!({
            "id": "1", "object": "chat.completion", "created": 1, "model": "m", "prompt_logprobs": null,
            "choices": [choice(message, json!("stop"))],
            "usage": {"prompt_tokens": 5, "completion_tokens": 2, "total_tokens": 7},
        });
        assert_eq!(text(&reply), Ok("yes".to_owned()));
        let reply = Reply::from_json(reply.to_string().as_bytes()).expect("a reply");
        assert_eq!(reply.tokens(), Some(7));
    }

    #[test]
    fn the_texts_among_the_parts_are_the_answer() {
        let thoughts = json!({"type": "thinking", "thinking": [{"type": "text", "text": "hm"}]});
        let part = |text: &str| json!({"type": "text", "text": text, "annotations": []});
        for (content, expected) in [
            (json!([thoughts, part("yes")]), "yes"),
            (json!([part("yes, "), {"type": "reference", "reference_ids": [1]}, part("but")]), "yes, but"),
            (json!(["yes"]), "yes"),
            (json!([{"type": "reasoning", "text": "hm"}, {"type": "output_text", "text": "yes"}]), "yes"),
        ] {
            let reply = json!({"choices": [choice(json!({"content": content}), json!("stop"))]});
            assert_eq!(text(&reply).as_deref(), Ok(expected), "{reply}");
            let marked = format!("\u{feff}{reply}\r\n");
            let marked = Reply::from_json(marked.as_bytes()).and_then(|reply| reply.into_text(false));
            assert_eq!(marked, Ok((expected.to_owned(), false)), "with the mark of an encoding");
        }
    }

    #[test]
    fn an_answer_that_may_be_cut_off_says_so() {
        let ending = |reason: &str| {
            let reply = json!({"choices": [choice(json!({"content": "yes, but"}), json!(reason))]});
            Reply::from_json(reply.to_string().as_bytes()).expect("a reply").into_text(true)
        };
        assert_eq!(ending("length"), Ok(("yes, but".to_owned(), true)));
        assert_eq!(ending("max_tokens"), Ok(("yes, but".to_owned(), true)));
        for whole in ["stop", "eos", "eos_token", "STOP"] {
            assert_eq!(ending(whole), Ok(("yes, but".to_owned(), false)), "{whole}");
        }
        assert!(ending("content_filter").is_err());
    }

    #[test]
    fn reasoning_is_recognised_in_fields_tags_and_token_counts() {
        let counted = json!({"completion_tokens_details": {"reasoning_tokens": 9}});
        let total = |tokens: u64| json!({"prompt_tokens": 5, "completion_tokens": 1, "total_tokens": tokens});
        for (message, usage, expected) in [
            (json!({"content": null}), Value::Null, [true, true]),
            (json!({"content": "<think>hm"}), Value::Null, [true, true]),
            (json!({"content": "hm</think> "}), Value::Null, [true, true]),
            (json!({"content": "hm</think>a"}), Value::Null, [true, true]),
            (json!({"content": "<|channel|>analysis<|message|>Yes"}), Value::Null, [true, true]),
            (json!({"content": "a", "reasoning_content": "hm"}), Value::Null, [true, false]),
            (json!({"content": "a"}), counted, [true, false]),
            (json!({"content": "a"}), total(7), [true, false]),
            (json!({"content": "a"}), total(6), [false, false]),
        ] {
            let body = json!({"choices": [choice(message, json!("length"))], "usage": usage}).to_string();
            let reply = Reply::from_json(body.as_bytes()).unwrap();
            let request = Request { may_be_cut: true, ..Request::new(Vec::new()) };
            let found = [false, true].map(|has_allowance| reply.is_cut_by_reasoning(&request, has_allowance));
            assert_eq!(found, expected, "{body}");
        }
    }

    #[test]
    fn a_cut_response_that_is_not_the_requested_json_is_reasoning() {
        let schema = Some(crate::Schema::object("empty", json!({})));
        let request = Request { schema, ..Request::new(Vec::new()) };
        for (text, expected) in [("The task needs", true), (" {\"a\": [", false), ("```json\n{", false)] {
            let body = json!({"choices": [choice(json!({"content": text}), json!("length"))]}).to_string();
            let reply = Reply::from_json(body.as_bytes()).unwrap();
            assert_eq!(reply.is_cut_by_reasoning(&request, false), expected, "{text}");
        }
    }

    #[test]
    fn anything_but_one_complete_answer_is_refused() {
        let said = json!({"content": "yes"});
        let whole = choice(said.clone(), json!("stop"));
        let cases = [
            (json!({}), "not a chat completion"),
            (json!([]), "not a chat completion"),
            (json!({"error": {"message": "no"}}), "not a chat completion"),
            (json!({"choices": []}), "0 choices"),
            (json!({"choices": [whole, whole]}), "2 choices"),
            (json!({"choices": [choice(said.clone(), json!("length"))]}), "cut off"),
            (json!({"choices": [choice(said.clone(), json!("content_filter"))]}), "content filter"),
            (json!({"choices": [choice(said.clone(), json!("tool_calls"))]}), "did not finish normally"),
            (json!({"choices": [choice(said, Value::Null)]}), "did not finish normally"),
            (json!({"choices": [choice(json!({"content": null}), json!("stop"))]}), "empty"),
            (json!({"choices": [choice(json!({"content": " \n"}), json!("stop"))]}), "empty"),
            (json!({"choices": [choice(json!({}), json!("stop"))]}), "empty"),
            (
                json!({"choices": [choice(json!({"content": "no", "refusal": "I won't"}), json!("stop"))]}),
                "declined",
            ),
            (json!({"choices": [choice(json!({"content": {"text": "yes"}}), json!("stop"))]}), "empty"),
            (
                json!({"choices": [choice(json!({"reasoning": "yes", "reasoning_content": "yes"}), json!("stop"))]}),
                "as reasoning",
            ),
        ];
        for (reply, expected) in cases {
            let error = text(&reply).expect_err("it is not an answer");
            assert!(error.contains(expected), "{reply}: {error}");
        }
    }
}
