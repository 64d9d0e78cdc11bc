//! The one redaction that a generator's error passes before a log, a journal or a client gets it.

use std::cmp::Reverse;

use percent_encoding::percent_decode_str;
use reqwest::Url;
use secrecy::{ExposeSecret as _, SecretString};
use sn17_environment::file::key_file;
use sn17_outbound::address;

use crate::failure::{Diagnosis, OtherKindOnly};

const REDACTED: &str = "[key]";
const WITHHELD: &str = "(not shown, because it may contain a key)";
/// A shorter value is a setting, such as `KEYFRAMES=24`, or could be a part of any text.
const SECRET_CHARS_MIN: usize = 8;
const SECRET_NAMES: [&str; 8] =
    ["auth", "credential", "key", "mnemonic", "passphrase", "password", "secret", "token"];
/// Shorter runs of letters and digits include the IDs of jobs, which the operator needs to find a paid file.
const RANDOM_CHARS_MIN: usize = 32;
/// The tokens of Hugging Face, Meshy, Replicate, OpenAI and Tripo.
const TOKEN_PREFIXES: [&str; 5] = ["hf_", "msy_", "r8_", "sk-", "tsk_"];
const PREFIXED_CHARS_MIN: usize = 20;
/// The number of characters that an error shows of a response.
const QUOTED_CHARS_MAX: usize = 200;
/// The number of bytes that an error shows of the end of a log.
pub(crate) const LOG_END_BYTES: usize = 400;
/// This much is searched before a quotation is shortened, because a secret that is cut in two cannot be recognised.
pub(crate) const SEARCHED_BYTES_MAX: usize = 64 << 10;

/// Knows the secrets that a generator has been given, and recognises others by their form.
#[derive(Clone, Debug, Default)]
pub(crate) struct Redactor(Vec<SecretString>);

impl Redactor {
    /// A command inherits this process's variables, and a server on this machine often has the same ones.
    pub(crate) fn of_process() -> Self {
        let mut redactor = Self::default();
        for (name, value) in std::env::vars_os() {
            redactor.add_setting(&name.to_string_lossy(), &value.to_string_lossy());
        }
        redactor
    }

    /// Services also quote either half of an `ID:SECRET`.
    pub(crate) fn add(&mut self, secret: &str) {
        let parts = secret.split(':').filter(|part| part.len() >= SECRET_CHARS_MIN);
        let all = std::iter::once(secret).chain(parts).filter(|part| !part.is_empty());
        self.merge(&Self(all.map(SecretString::from).collect()));
    }

    /// Adds the value of a variable or an option if its name is that of a secret.
    pub(crate) fn add_setting(&mut self, name: &str, value: &str) {
        if is_secret_name(name) && value.trim().len() >= SECRET_CHARS_MIN {
            self.add(value.trim());
        }
    }

    pub(crate) fn add_url(&mut self, url: &Url) {
        let login = url.password().unwrap_or_else(|| url.username());
        for form in [login.into(), percent_decode_str(login).decode_utf8_lossy()] {
            self.add_setting("password", &form);
        }
        for (name, value) in url.query_pairs() {
            self.add_setting(&name, &value);
        }
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        self.0.extend_from_slice(&other.0);
        // One secret may contain another.
        self.0.sort_by_key(|secret| Reverse(secret.expose_secret().len()));
    }

    pub(crate) fn redact(&self, text: &str) -> String {
        if key_file::refuse(text.as_bytes(), "a message").is_err() {
            return WITHHELD.to_owned();
        }
        let replace = |text: String, secret: &SecretString| text.replace(secret.expose_secret(), REDACTED);
        let text = self.0.iter().fold(text.to_owned(), replace);
        without_key_shapes(&without_bearer_tokens(&address::shown_in(&text)))
    }

    /// Redacts the whole chain of an error, which may quote a parser or a library. Keeps the error's classification.
    pub(crate) fn redact_error(&self, error: anyhow::Error) -> anyhow::Error {
        let message = format!("{error:#}");
        let redacted = self.redact(&message);
        if redacted == message {
            return error;
        }
        match error.downcast_ref() {
            Some(&OtherKindOnly(kind)) => OtherKindOnly(kind).into(),
            None => Diagnosis::of(&error).reworded(redacted).into(),
        }
    }

    /// The beginning of an error response, on one line.
    pub(crate) fn quote(&self, said: &[u8]) -> String {
        let mut text = String::from_utf8_lossy(&said[..said.len().min(SEARCHED_BYTES_MAX)]);
        // A traceback in JSON has its line breaks escaped.
        if text.starts_with(['{', '[', '"']) {
            let parts = text.split(r"\\").map(|part| part.replace(r"\r", " ").replace(r"\n", "\n"));
            text = parts.collect::<Vec<_>>().join(r"\\").into();
        }
        let text = self.redact(&text).split_whitespace().collect::<Vec<_>>().join(" ");
        match text.char_indices().nth(QUOTED_CHARS_MAX) {
            Some((end, _)) => format!("{}…", &text[..end]),
            None if text.is_empty() => "(nothing)".to_owned(),
            None => text,
        }
    }

    /// The end of a log, where programs say why they fail, on one line.
    pub(crate) fn quote_end(&self, log: &[u8]) -> String {
        let log = String::from_utf8_lossy(&log[log.len().saturating_sub(SEARCHED_BYTES_MAX)..]);
        let text = self.redact(&log).split_whitespace().collect::<Vec<_>>().join(" ");
        text[text.ceil_char_boundary(text.len().saturating_sub(LOG_END_BYTES))..].to_owned()
    }
}

pub(crate) fn is_secret_name(name: &str) -> bool {
    let name = name.to_lowercase();
    SECRET_NAMES.iter().any(|part| name.contains(part))
}

fn without_bearer_tokens(text: &str) -> String {
    let mut is_token = false;
    let redact = |piece: &str| {
        let word = piece.trim_end();
        if word.is_empty() {
            return piece.to_owned();
        }
        let follows_bearer = std::mem::replace(&mut is_token, word.to_lowercase().ends_with("bearer"));
        if follows_bearer { [REDACTED, &piece[word.len()..]].concat() } else { piece.to_owned() }
    };
    text.split_inclusive(char::is_whitespace).map(redact).collect()
}

fn without_key_shapes(text: &str) -> String {
    let is_between = |letter: char| !letter.is_ascii_alphanumeric() && !matches!(letter, '_' | '-');
    let redact = |piece: &str| {
        let word = piece.trim_end_matches(is_between);
        if has_key_shape(word) { [REDACTED, &piece[word.len()..]].concat() } else { piece.to_owned() }
    };
    text.split_inclusive(is_between).map(redact).collect()
}

fn has_key_shape(word: &str) -> bool {
    let is_random =
        |part: &str| part.len() >= RANDOM_CHARS_MIN && part.contains(|c: char| c.is_ascii_digit());
    word.split(['_', '-']).any(is_random)
        || word.len() >= PREFIXED_CHARS_MIN && TOKEN_PREFIXES.iter().any(|start| word.starts_with(start))
}

#[cfg(test)]
mod tests {
    use super::*;

    // Substrate publishes these for tests.
    const PHRASE: &str = "bottom drive obey lake curtain smoke basket hold race lonely fit walk";
    const SEED: &str = "fac7959dbfe72f052e5a0c3c8d6530f202b02fd8f9f5ca3580ec8deb7797479e";

    #[test]
    fn secrets_are_known_by_their_names() {
        let mut redactor = Redactor::default();
        for (name, value) in [
            ("HF_TOKEN", "made_up_1"),
            ("--api-key", "made-up-2"),
            ("KEYFRAMES", "24"),
            ("MODEL", "trellis-2"),
        ] {
            redactor.add_setting(name, value);
        }
        redactor.add_url(&"http://me:made%2Dup%2D3@gpu/?token=made-up-4".parse().unwrap());
        let said = "made_up_1 made-up-2: 24 trellis-2 made-up-3 made-up-4 'bearer\n made-up-5' failed";
        assert_eq!(redactor.redact(said), "[key] [key]: 24 trellis-2 [key] [key] 'bearer\n [key] failed");
        assert!(!format!("{redactor:?}").contains("made"));
    }

    #[test]
    fn unknown_secrets_are_known_by_their_form() {
        for (said, expected) in [
            (format!("cannot sign with 0x{SEED}."), "cannot sign with [key]."),
            (format!("wrong key sk-{}", "x".repeat(PREFIXED_CHARS_MIN - 3)), "wrong key [key]"),
            (format!("Traceback:\nValueError: invalid wallet '{PHRASE}'"), WITHHELD),
            (format!("id {}", "1".repeat(RANDOM_CHARS_MIN)), "id [key]"),
        ] {
            assert_eq!(Redactor::default().redact(&said), expected);
        }
        let ids = format!("job 7c9e6679-7425-40de-944b-e07fc1f90ae7, {}", "1".repeat(RANDOM_CHARS_MIN - 1));
        assert_eq!(Redactor::default().redact(&ids), ids);
    }

    #[test]
    fn a_secret_at_the_edge_of_a_quotation_is_redacted_whole() {
        let redactor = Redactor::default();
        let start = redactor.quote(format!("{} {SEED}", "x".repeat(QUOTED_CHARS_MAX - 20)).as_bytes());
        let end = redactor.quote_end(format!("{SEED} {}", "x".repeat(LOG_END_BYTES - 20)).as_bytes());
        assert!(start.ends_with("x [key]") && end.starts_with("[key] x"), "{start} {end}");
    }

    #[test]
    fn an_error_in_json_is_shown_without_escaped_line_breaks() {
        let quote = |said: &[u8]| Redactor::default().quote(said);
        assert_eq!(quote(br#"{"detail":"no file\r\n  C:\\new"}"#), r#"{"detail":"no file C:\\new"}"#);
        assert_eq!(quote(br"C:\new"), r"C:\new");
    }
}
