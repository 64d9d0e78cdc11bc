//! Finds the requested answer in a response that may also have thoughts and markup.
//!
//! A server that enforces the request's schema returns only the answer. Other servers pass on the model's thoughts and tags,
//! which differ between models. So tags are recognised by their shape, and the answer by its position: it ends the response.
//! In doubt there is no answer, because a draft from the model's thoughts must never be used.

use serde::de::DeserializeOwned;

/// The longest tag, without its brackets.
const TAG_CHARS_MAX: usize = 48;
/// The most opening braces that an answer may have, including those in its strings. It bounds the parser's work.
const BRACES_MAX: usize = 64;
/// The most tags that may follow an answer.
const TRAILING_TAGS_MAX: usize = 8;
const FENCE: &str = "```";
/// An element at the start of a response holds thoughts, unless it has this name.
const ANSWER_ELEMENT: &str = "answer";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Piece<'a> {
    /// Text between tags. It is never blank.
    Prose(&'a str),
    /// `<name>` or `[NAME]`.
    Opening(&'a str),
    /// `</name>` or `[/NAME]`.
    Closing(&'a str),
    /// A special token, such as `<|end|>`, or a Markdown fence.
    Separator,
}

/// Parses the JSON object that ends a response. Only markup may follow the object, or directly precede it.
pub(crate) fn object<T: DeserializeOwned>(text: &str) -> Option<T> {
    let (text, after) = text.split_at(text.rfind('}')? + 1);
    let mut starts = text.rmatch_indices('{').take(BRACES_MAX);
    let (start, object) =
        starts.find_map(|(start, _)| Some((start, serde_json::from_str(&text[start..]).ok()?)))?;
    let (before, after) = (pieces(&text[..start]), pieces(after));
    let stands_alone = !before.last().into_iter().chain(&after).any(Piece::is_prose);
    (stands_alone && is_outside_thoughts(&before, &after)).then_some(object)
}

/// The prose that ends a response, for a question that is asked without a schema.
pub(crate) fn prose(text: &str) -> Option<&str> {
    let pieces = pieces(text);
    let last = pieces.iter().rposition(Piece::is_prose)?;
    let Piece::Prose(prose) = pieces[last] else { return None };
    is_outside_thoughts(&pieces[..last], &pieces[last + 1..]).then_some(prose)
}

/// Whether the response begins with the requested JSON object, and so not with thoughts.
pub(crate) fn begins_with_object(text: &str) -> bool {
    let text = text.trim_start();
    text.starts_with('{') || text.starts_with(FENCE)
}

pub(crate) fn has_markup(text: &str) -> bool {
    !pieces(text).iter().all(Piece::is_prose)
}

/// Whether markup separates earlier text from the answer.
pub(crate) fn has_thoughts(text: &str) -> bool {
    pieces(text).into_iter().filter(Piece::is_prose).nth(1).is_some()
}

fn is_outside_thoughts(before: &[Piece<'_>], after: &[Piece<'_>]) -> bool {
    let have_ended = match before.first() {
        Some(&Piece::Opening(ANSWER_ELEMENT)) => after.contains(&Piece::Closing(ANSWER_ELEMENT)),
        Some(&Piece::Opening(name)) => before.contains(&Piece::Closing(name)),
        Some(Piece::Prose(_) | Piece::Closing(_) | Piece::Separator) | None => true,
    };
    // Some chat templates open the thoughts in the question, so the response has only their closing tag.
    let ends_thoughts =
        |piece: &Piece<'_>| matches!(*piece, Piece::Closing(name) if !before.contains(&Piece::Opening(name)));
    have_ended && after.len() <= TRAILING_TAGS_MAX && !after.iter().any(ends_thoughts)
}

fn pieces(text: &str) -> Vec<Piece<'_>> {
    let mut pieces = Vec::new();
    let mut prose_start = 0;
    for (start, _) in text.match_indices(['<', '[', '`']) {
        if start >= prose_start
            && let Some((tag, length)) = tag(&text[start..])
        {
            pieces.extend([Piece::Prose(text[prose_start..start].trim()), tag]);
            prose_start = start + length;
        }
    }
    pieces.push(Piece::Prose(text[prose_start..].trim()));
    pieces.retain(|piece| *piece != Piece::Prose(""));
    pieces
}

/// The tag with which `text` begins, and the tag's length in bytes.
fn tag(text: &str) -> Option<(Piece<'_>, usize)> {
    if let Some(rest) = text.strip_prefix(FENCE) {
        return Some((Piece::Separator, text.len() - rest.strip_prefix("json").unwrap_or(rest).len()));
    }
    let is_angled = text.starts_with('<');
    let rest = text.strip_prefix(['<', '['])?;
    let mut characters = rest.char_indices().take(TAG_CHARS_MAX + 1);
    let (length, _) = characters.find(|(_, character)| *character == if is_angled { '>' } else { ']' })?;
    let inner = &rest[..length];
    let name = inner.strip_prefix('/').unwrap_or(inner);
    let is_special = name.contains(['|', '｜']);
    // Square brackets are common in prose and in JSON.
    let is_tag = if is_angled {
        name.contains(char::is_alphabetic) && !name.contains(char::is_whitespace)
    } else {
        name.len() > 1 && name.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
    };
    let piece = match (is_special, name == inner) {
        (true, _) => Piece::Separator,
        (false, true) => Piece::Opening(name),
        (false, false) => Piece::Closing(name),
    };
    is_tag.then_some((piece, length + 2))
}

impl Piece<'_> {
    const fn is_prose(&self) -> bool {
        matches!(self, Self::Prose(_))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// `ANSWER` stands for the answer, and `DRAFT` for a draft of it.
    const ANSWERED: [&str; 14] = [
        " ANSWER\n",
        "```json\nANSWER\n```",
        "Here it is:\n```\nANSWER```",
        "<think>DRAFT</think>ANSWER",
        "DRAFT, or not</think>\n\nANSWER",
        "<think>\n\n</think>ANSWER",
        "<answer>ANSWER</answer>",
        "<think>DRAFT</think><answer><|begin_of_box|>ANSWER<|end_of_box|></answer>",
        "<|begin_of_box|>ANSWER<|end_of_box|>",
        "[THINK]a < b, [1] DRAFT[/THINK]ANSWER",
        "<|channel>thought\nDRAFT<channel|>ANSWER<turn|>",
        "<|channel|>analysis<|message|>DRAFT<|end|><|start|>assistant<|channel|>final<|message|>ANSWER",
        "<pondering>DRAFT</pondering><reply>ANSWER</reply>",
        "<seed:think>ü DRAFT</seed:think>ANSWER<｜end▁of▁sentence｜>",
    ];
    const UNANSWERED: [&str; 7] = [
        "",
        "<think>DRAFT",
        "<think>DRAFT</think>",
        "DRAFT</think>",
        "[THINK]DRAFT[/THINK] ",
        "[THINK]Perhaps:\n```json\nDRAFT\n```",
        "Perhaps:\n```json\nDRAFT\n```</think>",
    ];

    #[test]
    fn the_answer_ends_the_response_whatever_tags_the_model_uses() {
        for response in ANSWERED {
            let text = response.replace("DRAFT", r#"{"a": 1}"#).replace("ANSWER", r#"{"a": "{</think>}"}"#);
            assert_eq!(object(&text), Some(json!({ "a": "{</think>}" })), "{response}");
            assert_eq!(prose(&response.replace("DRAFT", "No").replace("ANSWER", "Yes")), Some("Yes"));
        }
    }

    #[test]
    fn a_draft_is_no_answer() {
        for response in UNANSWERED {
            assert_eq!(object::<Value>(&response.replace("DRAFT", "{}")), None, "{response}");
            assert_eq!(prose(&response.replace("DRAFT", "Yes")), None, "{response}");
        }
    }

    #[test]
    fn an_object_within_prose_or_an_unfinished_object_is_no_answer() {
        for text in ["Perhaps {}", "{} is my draft", "{}{}", "[{}]", r#"{}</think>{"a": ["b", "c"#] {
            assert_eq!(object::<Value>(text), None, "{text}");
        }
    }

    #[test]
    fn the_work_on_a_response_is_bounded() {
        let braces = |count| json!({ "a": "{".repeat(count) }).to_string();
        assert!(object::<Value>(&braces(BRACES_MAX - 1)).is_some());
        assert!(object::<Value>(&braces(BRACES_MAX)).is_none());
        let closed = |count| format!("{{}}{}", "<|end|>".repeat(count));
        assert!(object::<Value>(&closed(TRAILING_TAGS_MAX)).is_some());
        assert!(object::<Value>(&closed(TRAILING_TAGS_MAX + 1)).is_none());
        let tag = |length| format!("<{}>", "a".repeat(length));
        assert!(has_markup(&tag(TAG_CHARS_MAX)) && !has_markup(&tag(TAG_CHARS_MAX + 1)));
    }
}
