//! Keeps secrets out of what a generator's failure says. On demand, clients read that.

use std::net::Ipv4Addr;

use reqwest::Url;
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

/// An error message without bearer tokens and exact copies of the prompt. Parts of the prompt may remain, so the network shows
/// the message only to the task's team and the operator.
pub fn words_for_clients(error: &anyhow::Error, task: &ProtocolTask) -> String {
    let words = without_secrets(&format!("{error:#}"), std::iter::empty());
    if task.kind == PromptKind::Image {
        return words;
    }
    let mut cleaned = String::new();
    let mut copied = 0;
    // The path of a kept file may contain a short prompt by chance.
    let path_start = words.rfind(crate::kept::LOCATION_PREFIX).unwrap_or(words.len());
    for (start, prompt) in words[..path_start].match_indices(&task.prompt) {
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

/// Replaces the addresses that can be reached from outside: that of a rented GPU is often its only protection.
pub fn without_public_addresses(text: &str) -> String {
    let shown = |word: &str| {
        let Some(start) = word.find("http://").or_else(|| word.find("https://")) else {
            return word.to_owned();
        };
        let (before, rest) = word.split_at(start);
        let address = rest.trim_end_matches([':', ';', ',', '.', ')', '"', '\'']);
        if Url::parse(address).is_ok_and(|url| is_local(&url)) {
            return word.to_owned();
        }
        format!("{before}<address>{}", &rest[address.len()..])
    };
    text.split(' ').map(shown).collect::<Vec<_>>().join(" ")
}

fn is_local(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default();
    match host.parse::<Ipv4Addr>() {
        Ok(ip) => ip.is_loopback() || ip.is_private(),
        Err(_) => host == "[::1]" || !host.contains(['.', ':']),
    }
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
    fn only_local_addresses_are_told() {
        let local = "http://127.0.0.1:1/a, (http://gpu:7860) and http://10.0.0.2: down";
        assert_eq!(without_public_addresses(local), local);
        let public = "at https://secret.gradio.example/run: see (http://203.0.113.7:8000).";
        assert_eq!(without_public_addresses(public), "at <address>: see (<address>).");
    }

    #[test]
    fn a_prompt_is_not_quoted() {
        let task =
            ProtocolTask { seed: None, kind: PromptKind::Text, id: "1".to_owned(), prompt: "cat".to_owned() };
        let error = anyhow::anyhow!("cannot allocate for \"cat\"");
        assert_eq!(words_for_clients(&error, &task), "cannot allocate for \"<the prompt>\"");
        let location = crate::kept::location(&Ok("/home/cat/a.glb".into()));
        assert_eq!(words_for_clients(&anyhow::anyhow!("{location}"), &task), location);
    }
}
