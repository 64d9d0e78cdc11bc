//! A service's API key, kept out of every message.

use anyhow::{Context as _, ensure};
use reqwest::header::{HeaderName, HeaderValue};

use crate::preset::Key;

/// A shorter part of a key could be a part of any text.
const PART_CHARS_MIN: usize = 8;

/// Looks up a variable of the environment.
pub type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

#[derive(Clone, Debug)]
pub(crate) struct ApiKey {
    pub(crate) variable: String,
    pub(crate) header: HeaderName,
    /// Marked as sensitive, so `Debug` does not show it.
    pub(crate) value: HeaderValue,
    prefix_bytes: usize,
}

impl ApiKey {
    pub(crate) fn read(
        Key { variable, header, prefix }: &Key,
        environment: Environment<'_>,
    ) -> anyhow::Result<Self> {
        let is_name = variable
            .chars()
            .all(|letter| letter.is_ascii_uppercase() || letter.is_ascii_digit() || letter == '_');
        ensure!(
            is_name,
            "`key.variable` must be the name of an environment variable in capitals, not the key itself"
        );
        let pasted = environment(variable).unwrap_or_default();
        let key = sn17_environment::trimmed(&pasted).trim_matches(['"', '\'']);
        let key = key.strip_prefix(prefix.as_str()).unwrap_or(key);
        ensure!(!key.is_empty(), "set the environment variable {variable} to your API key");
        let value = HeaderValue::from_str(&format!("{prefix}{key}")).ok().filter(|_| key.is_ascii());
        let mut value =
            value.with_context(|| format!("{variable} contains an invalid character; copy the key again"))?;
        value.set_sensitive(true);
        let header = header.parse().ok().context("`key.header` is not a valid header name")?;
        Ok(Self { variable: variable.clone(), header, value, prefix_bytes: prefix.len() })
    }

    /// Services quote a key that they refuse, or a part of an `ID:SECRET`.
    pub(crate) fn redact(&self, text: &str) -> String {
        let key = String::from_utf8_lossy(&self.value.as_bytes()[self.prefix_bytes..]);
        let parts = key.split(':').filter(|part| part.len() >= PART_CHARS_MIN);
        parts.fold(text.replace(&*key, "[key]"), |text, part| text.replace(part, "[key]"))
    }
}
