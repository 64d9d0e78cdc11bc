//! Keeps secrets out of what a generator's failure says. On demand, clients read that.

use sn17_wire::synapse::{PromptKind, ProtocolTask};

/// A shorter value is a setting, such as `KEYFRAMES=24`.
const SECRET_CHARS_MIN: usize = 8;
const SECRET_NAMES: [&str; 6] = ["key", "token", "secret", "password", "credential", "auth"];

/// Replaces the values of those `settings` whose names are those of secrets, and whatever follows `Bearer`.
pub(crate) fn without_secrets<'a>(text: &str, settings: impl Iterator<Item = (&'a str, &'a str)>) -> String {
    let mut text = text.to_owned();
    for (name, value) in settings {
        let name = name.to_lowercase();
        let is_secret = SECRET_NAMES.iter().any(|part| name.contains(part));
        if is_secret && value.trim().len() >= SECRET_CHARS_MIN {
            text = text.replace(value.trim(), "***");
        }
    }
    let mut words: Vec<&str> = text.split(' ').collect();
    for position in 1..words.len() {
        if words[position - 1].ends_with("Bearer") {
            words[position] = "***";
        }
    }
    words.join(" ")
}

/// A failure in words that other clients may read too: it does not quote the task's prompt.
pub fn words_for_clients(error: &anyhow::Error, task: &ProtocolTask) -> String {
    let words = without_secrets(&format!("{error:#}"), std::iter::empty());
    if task.kind == PromptKind::Image {
        return words;
    }
    let mut cleaned = String::new();
    let mut copied = 0;
    for (start, prompt) in words.match_indices(&task.prompt) {
        let end = start + prompt.len();
        let is_within_a_word = words[..start].ends_with(|letter: char| letter.is_ascii_alphanumeric())
            || words[end..].starts_with(|letter: char| letter.is_ascii_alphanumeric());
        if !is_within_a_word {
            cleaned.push_str(&words[copied..start]);
            cleaned.push_str("<the prompt>");
            copied = end;
        }
    }
    cleaned + &words[copied..]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_known_by_their_names() {
        let settings = [
            ("HF_TOKEN", "hf_made_up_1"),
            ("--api-key", "made-up-2"),
            ("KEYFRAMES", "24"),
            ("MODEL", "trellis-2"),
        ];
        let said = "hf_made_up_1 made-up-2: 24 trellis-2 'Bearer made-up-3' failed";
        assert_eq!(without_secrets(said, settings.into_iter()), "*** ***: 24 trellis-2 'Bearer *** failed");
    }

    #[test]
    fn a_prompt_is_not_quoted() {
        let task =
            ProtocolTask { seed: None, kind: PromptKind::Text, id: "1".to_owned(), prompt: "cat".to_owned() };
        let error = anyhow::anyhow!("cannot allocate for \"cat\"");
        assert_eq!(words_for_clients(&error, &task), "cannot allocate for \"<the prompt>\"");
    }
}
