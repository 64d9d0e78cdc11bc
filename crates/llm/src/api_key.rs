//! Sends an API key, and recognises it in what a server sends back.

use reqwest::header::HeaderValue;
use secrecy::{ExposeSecret as _, SecretString};

use crate::endpoint::EndpointError;

pub(crate) const REDACTED: &str = "[redacted]";
/// This many consecutive bytes of a key count as the key, because servers shorten or escape the keys that they quote.
const FRAGMENT_BYTES: usize = 8;
/// A shorter key is a placeholder, such as `none` or `ollama`, which an answer may contain by chance.
const REAL_KEY_BYTES_MIN: usize = 12;

/// The `Authorization` header with the key, marked as sensitive so that it is not printed.
pub(crate) fn header(key: &SecretString) -> Result<HeaderValue, EndpointError> {
    let key = key.expose_secret();
    if key.is_empty() || !key.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(EndpointError::ApiKey);
    }
    let mut header = HeaderValue::try_from(format!("Bearer {key}")).map_err(|_| EndpointError::ApiKey)?;
    header.set_sensitive(true);
    Ok(header)
}

/// Whether a part of an error has a fragment of the key, in upper or lower case.
pub(crate) fn is_in_error(key: &SecretString, text: &str) -> bool {
    let key = key.expose_secret().as_bytes();
    let length = key.len().clamp(1, FRAGMENT_BYTES);
    text.as_bytes().windows(length).any(|part| key.windows(length).any(|own| own.eq_ignore_ascii_case(part)))
}

/// Whether a model's answer has the key. Some gateways deliver their errors as an answer.
pub(crate) fn is_in_answer(key: &SecretString, text: &str) -> bool {
    let key = key.expose_secret();
    key.len() >= REAL_KEY_BYTES_MIN && text.contains(key)
}

/// A server's message without the words that repeat the key, or a part of it.
pub fn without_key(message: &str, key: &SecretString) -> String {
    let words = message.split(' ').map(|word| if is_in_error(key, word) { REDACTED } else { word });
    Vec::from_iter(words).join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_visible_characters_make_a_header() {
        assert!(header(&"hidden".into()).unwrap().is_sensitive());
        for key in ["", "with space", "line\nbreak", "schlüssel"] {
            assert_eq!(header(&key.into()), Err(EndpointError::ApiKey), "{key:?}");
        }
    }

    #[test]
    fn a_shortened_or_escaped_key_is_redacted() {
        let key = "gsk_Abcdefgh/12345678".into();
        for quoted in ["'gsk_Abcd...'", "GSK_ABCDEFGH/12345678", "gsk_Abcdefgh%2F12345678"] {
            assert_eq!(without_key(&format!("bad {quoted} here"), &key), "bad [redacted] here");
        }
        assert_eq!(without_key("bad gsk_Abc here", &key), "bad gsk_Abc here");
    }

    #[test]
    fn a_placeholder_key_may_occur_in_an_answer() {
        let is_found = |length| is_in_answer(&"k".repeat(length).into(), &"k".repeat(20));
        assert_eq!([REAL_KEY_BYTES_MIN - 1, REAL_KEY_BYTES_MIN].map(is_found), [false, true]);
    }
}
