//! A service's API key, kept out of every message.

use anyhow::{Context as _, ensure};
use reqwest::Url;
use reqwest::header::{HeaderName, HeaderValue};
use secrecy::{ExposeSecret as _, SecretString};
use serde::{Deserialize, Serialize};

use crate::preset::Key;
use crate::prompt::short_hash;

/// Looks up a variable of the environment.
pub type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

#[derive(Clone, Debug)]
pub(crate) struct ApiKey {
    pub(crate) variable: String,
    pub(crate) header: HeaderName,
    prefix: String,
    pub(crate) secret: SecretString,
}

/// Says that the operator has given a key for a host.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct KeyUse {
    origin: String,
    /// Too short to confirm a guess of the key.
    digest: String,
}

impl KeyUse {
    pub(crate) fn new(key: &ApiKey, url: &Url) -> Self {
        let digest = short_hash(key.secret.expose_secret())[..8].to_owned();
        Self { origin: url.origin().ascii_serialization(), digest }
    }

    pub fn has_same_key(&self, other: &Self) -> bool {
        self.digest == other.digest
    }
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
        let is_valid = key.is_ascii() && HeaderValue::from_str(&format!("{prefix}{key}")).is_ok();
        ensure!(is_valid, "{variable} contains an invalid character; copy the key again");
        let header = header.parse().ok().context("`key.header` is not a valid header name")?;
        Ok(Self { variable: variable.clone(), header, prefix: prefix.clone(), secret: key.into() })
    }

    pub(crate) fn header_value(&self) -> anyhow::Result<HeaderValue> {
        let mut value = HeaderValue::from_str(&[&*self.prefix, self.secret.expose_secret()].concat())?;
        value.set_sensitive(true);
        Ok(value)
    }
}
