//! Keeps prompts and addresses out of an error that the network shows. `redaction` has already removed the keys.

use std::net::Ipv4Addr;

use reqwest::Url;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

/// An error message without exact copies of the prompt. Parts of the prompt may remain, so the network shows
/// the message only to the task's team and the operator.
pub fn words_for_clients(error: &anyhow::Error, task: &ProtocolTask) -> String {
    let words = format!("{error:#}");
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
