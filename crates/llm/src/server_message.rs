//! Extracts the message of an error response, without the key or the question that it may quote. Redaction is best effort.

use secrecy::SecretString;
use serde_json::Value;

use crate::api_key::{self, REDACTED};
use crate::client::without_mark;

/// Where servers put the message, as JSON pointers.
const LOCATIONS: [&str; 6] =
    ["/error/message", "/0/error/message", "/choices/0/error/message", "/error", "/message", "/detail"];
const MESSAGE_CHARS_MAX: usize = 300;
/// A longer word is probably a token or encoded data.
const WORD_BYTES_MAX: usize = 64;
/// Marks of partly masked keys, URLs and images.
const SENSITIVE_MARKS: [&str; 3] = ["***", "://", "base64,"];
/// This many consecutive words of the question count as a quotation.
const QUOTATION_WORDS: usize = 3;

/// Returns the message as one line. `question` holds the texts of the request.
pub(crate) fn redacted(body: &[u8], key: Option<&SecretString>, question: &[&str]) -> Option<String> {
    let body: Value = serde_json::from_slice(without_mark(body)).ok()?;
    let message = LOCATIONS.iter().find_map(|location| body.pointer(location)?.as_str())?;
    let message = message.replace(char::is_control, " ");
    let words: Vec<&str> = message.split_whitespace().take(MESSAGE_CHARS_MAX).collect();
    let mut shown: Vec<&str> =
        words.iter().map(|&word| if is_sensitive(word, key) { REDACTED } else { word }).collect();
    let bare_words: Vec<&str> = words.iter().copied().map(without_punctuation).collect();
    for text in question {
        redact_quotations(&mut shown, &bare_words, text);
        redact_substring(&mut shown, &words, text);
        let quoted = Value::from(*text).to_string();
        let escaped = quoted.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
        redact_substring(&mut shown, &words, escaped.unwrap_or_default());
    }
    shown.dedup_by(|next, previous| *next == REDACTED && *previous == REDACTED);
    (!shown.is_empty()).then(|| shown.join(" ").chars().take(MESSAGE_CHARS_MAX).collect())
}

fn is_sensitive(word: &str, key: Option<&SecretString>) -> bool {
    word.len() > WORD_BYTES_MAX
        || key.is_some_and(|key| api_key::is_in_error(key, word))
        || without_punctuation(word).starts_with("sk-")
        || SENSITIVE_MARKS.iter().any(|mark| word.contains(mark))
}

fn redact_quotations(shown: &mut [&str], bare_words: &[&str], text: &str) {
    let source: Vec<&str> = text.split_whitespace().map(without_punctuation).collect();
    let length = source.len().clamp(1, QUOTATION_WORDS);
    for (start, run) in bare_words.windows(length).enumerate() {
        if source.windows(length).any(|quoted| quoted == run) {
            shown[start..start + length].fill(REDACTED);
        }
    }
}

/// Redacts the words that contain `text`. Compact JSON and some languages have no spaces around a quotation.
fn redact_substring(shown: &mut [&str], words: &[&str], text: &str) {
    let source: Vec<&str> = text.split_whitespace().collect();
    if source.is_empty() {
        return;
    }
    let text = source.join(" ");
    for (start, run) in words.windows(source.len()).enumerate() {
        if run.join(" ").contains(&text) {
            shown[start..start + run.len()].fill(REDACTED);
        }
    }
}

fn without_punctuation(word: &str) -> &str {
    word.trim_matches(|character: char| !character.is_alphanumeric())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn shown(message: &str) -> Option<String> {
        let body = json!({ "error": { "message": message } }).to_string();
        redacted(body.as_bytes(), Some(&"hunter2".into()), &["Is this a tall green hat?", "fox", ""])
    }

    #[test]
    fn keys_and_questions_are_redacted() {
        for quoted in
            ["key=hunter2", "hu***r2", "sk-ab...yz", "'a tall green hat'", "'fox'", "png;base64,iVBO"]
        {
            assert_eq!(shown(&format!("bad:\n{quoted} here")).unwrap(), "bad: [redacted] here");
        }
    }

    #[test]
    fn questions_without_surrounding_spaces_are_redacted() {
        for text in ["red fox", "a \"red\"\nfox", "赤い狐"] {
            for echo in [json!({ "text": text }).to_string(), format!("入力{text}は無効")] {
                let body = json!({ "message": format!("bad: {echo} here") }).to_string();
                assert_eq!(redacted(body.as_bytes(), None, &[text]).unwrap(), "bad: [redacted] here");
            }
        }
    }

    #[test]
    fn messages_and_words_are_bounded() {
        assert_eq!(shown(&"é ".repeat(1_000)).unwrap().chars().count(), MESSAGE_CHARS_MAX);
        assert_eq!(shown(&"x".repeat(WORD_BYTES_MAX)).unwrap().len(), WORD_BYTES_MAX);
        assert_eq!(shown(&"x".repeat(WORD_BYTES_MAX + 1)).unwrap(), REDACTED);
        assert_eq!(shown(" \u{1b}"), None);
    }
}
