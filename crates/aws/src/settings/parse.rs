//! Parsers for the texts of the variables. No error message repeats a text that may be a secret.

use sn17_core::policy::Policy;
use sn17_core::typed::bare;
use sn17_core::{Hotkey, ss58};
use sn17_wire::policy::{from_json, migrate};
use sn17_wire::prompt::RefusedWords;

use super::JudgeChoice;

const SHARDS_MAX: u16 = 1024;
/// Maximum number of shards of a network that has an edge. A refresh of the hints makes six calls for each shard (read
/// the first entry and count, in three queues), and one request may make 1,000 on Cloudflare's paid plan
/// ("subrequests" in the limits of Workers; 10,000 since 2026).
const EDGE_SHARDS_MAX: u16 = 128;
/// Maximum length of a URL, in bytes.
const URL_BYTES_MAX: usize = 2048;

/// The value of a variable without the blanks and the quotes around it, which files for containers and the consoles of
/// platforms pass on as they are. None if nothing else is in it.
pub fn cleaned(text: String) -> Option<String> {
    let text = bare(&text);
    (!text.is_empty()).then(|| text.to_owned())
}

/// Amazon DynamoDB's rule for names of tables.
pub(super) fn table_name(text: &str) -> Result<String, String> {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.');
    if (3..=255).contains(&text.len()) && text.bytes().all(allowed) {
        return Ok(text.to_owned());
    }
    Err("is not a valid table name: use 3 to 255 letters, digits, `_`, `-` and `.`".to_owned())
}

/// Amazon S3's rule for names of buckets, except for its reserved prefixes and suffixes.
pub(super) fn bucket_name(text: &str) -> Result<String, String> {
    let is_inner = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    let allowed = |byte: u8| is_inner(byte) || matches!(byte, b'-' | b'.');
    let ends = [text.bytes().next(), text.bytes().last()];
    if (3..=63).contains(&text.len())
        && text.bytes().all(allowed)
        && ends.iter().flatten().all(|byte| is_inner(*byte))
    {
        return Ok(text.to_owned());
    }
    Err("is not a valid bucket name: use 3 to 63 lower-case letters, digits, `-` and `.`".to_owned())
}

/// An absolute URL of a host.
pub(super) fn url(text: &str) -> Result<String, String> {
    let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    let host = rest.and_then(|rest| rest.split(['/', '?', '#']).next()).unwrap_or_default();
    let is_host = !host.is_empty() && !host.starts_with(':') && !host.contains('@');
    if is_host && text.len() <= URL_BYTES_MAX && text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Ok(text.to_owned());
    }
    Err("is not a valid URL: use `https://host` or `http://host`, with an optional path".to_owned())
}

/// The URL of a queue: its host, then its account and its name.
pub(super) fn queue_url(text: &str) -> Result<String, String> {
    let text = url(text)?;
    let path = text.split_once("://").and_then(|(_, rest)| rest.split_once('/'));
    if path.is_some_and(|(_, path)| !path.trim_matches('/').is_empty()) {
        return Ok(text);
    }
    Err("is not a valid queue URL: it lacks the queue's name".to_owned())
}

/// A short word, since it is used as a dimension of metrics.
pub(super) fn stage(text: &str) -> Result<String, String> {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    if text.len() <= 32 && text.bytes().all(allowed) {
        return Ok(text.to_owned());
    }
    Err("is not a valid stage: use at most 32 letters, digits and `-`".to_owned())
}

pub(super) fn shards(text: &str) -> Result<u16, String> {
    let shards = text.parse().ok().filter(|shards| (1..=SHARDS_MAX).contains(shards));
    shards.ok_or_else(|| format!("must be a number from 1 to {SHARDS_MAX}"))
}

pub(super) fn edge_shards(text: &str) -> Result<u16, String> {
    let shards = shards(text)?;
    if shards <= EDGE_SHARDS_MAX {
        return Ok(shards);
    }
    Err(format!(
        "is more than {EDGE_SHARDS_MAX}: more shards would exceed an edge's limit on calls per request"
    ))
}

/// A stack's parameter outlasts an upgrade that `sn17-aws` does not make, so the policy may have removed settings.
pub(super) fn policy(text: &str) -> Result<Policy, String> {
    let parsed = Policy::named(text).map_or_else(|| from_json(&migrate::upgraded(text)), Ok);
    let policy = parsed.map_err(|error| format!("is not a valid policy: {error}"))?;
    policy.validate().map_err(|error| format!("is not a valid policy: {error}"))?;
    Ok(policy)
}

pub(super) fn judge(text: &str) -> Result<JudgeChoice, String> {
    match text {
        "built-in" => Ok(JudgeChoice::BuiltIn),
        "model" => Ok(JudgeChoice::Model),
        "none" => Ok(JudgeChoice::None),
        _ => Err("is not a valid judge: use `built-in`, `model` or `none`".to_owned()),
    }
}

pub(super) fn count(text: &str) -> Result<u32, String> {
    text.parse().map_err(|_| "must be a whole number, 0 or more".to_owned())
}

pub(super) fn refused_words(text: &str) -> Result<RefusedWords, String> {
    RefusedWords::read(text).map_err(|error| format!("is not a valid list of words: {error}"))
}

pub(super) fn validator(text: &str) -> Result<Hotkey, String> {
    ss58::decode(text).map_err(|error| format!("is not a valid hotkey: {error}"))
}

/// A name or an ARN. The error does not repeat the text, since it may be the secret itself, put here by mistake.
pub(super) fn secret_id(text: &str) -> Result<String, String> {
    if text.len() <= URL_BYTES_MAX && text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Ok(text.to_owned());
    }
    Err("is not a valid secret name".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stacks_policy_may_have_removed_settings() {
        let stored =
            r#"{"duels": {"choice": "first"}, "incentives": {"balanced_pairing": false, "duel_share": 0.2}}"#;
        let mut expected = Policy::default();
        expected.incentives.duel_share = 0.2;
        assert_eq!(policy(stored), Ok(expected));
    }
}
