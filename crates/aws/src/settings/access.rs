//! The settings of an edge that replace the SDK's own configuration and Secrets Manager.

use aws_sdk_dynamodb::config::Credentials;
use secrecy::{ExposeSecret as _, SecretString};
use sn17_app::{KeySecret, sha256};

use super::parse::url;
use super::{Reader, SECRET_CHARS_MIN, Variable};

/// Maximum length of each part of the AWS credentials, in bytes. It is far beyond the 128 of an access key id (AWS STS
/// API Reference, `Credentials`), since session tokens have no stated limit.
const CREDENTIAL_BYTES_MAX: usize = 8192;
/// Maximum length of a region's name, in bytes.
const REGION_BYTES_MAX: usize = 32;

/// How an edge reaches AWS, and its secrets.
#[derive(Clone, Debug)]
pub struct Access {
    /// Where the table and the bucket are.
    pub region: String,
    /// A local engine instead of AWS.
    pub endpoint: Option<String>,
    /// The credentials of the edge. The SDK's debug output shows only the access key id.
    pub credentials: Credentials,
    /// The secret that API keys are hashed with. It is the same on every host of the deployment.
    pub key_secret: KeySecret,
}

impl<F: Fn(&str) -> Option<String>> Reader<F> {
    /// Reads the settings that only an edge has.
    pub(super) fn access(&mut self) -> Access {
        let api_key = self.required_or(Variable::ApiKeySecret, secret, SecretString::default());
        let region = self.required(Variable::Region, region);
        let key_id = self.required(Variable::AccessKeyId, credential);
        let key = self.required(Variable::SecretAccessKey, credential);
        let token = self.optional(Variable::SessionToken, credential);
        Access {
            region,
            endpoint: self.optional(Variable::EndpointUrl, url),
            credentials: Credentials::new(key_id, key, token, None, "settings"),
            key_secret: key_secret(api_key.expose_secret()),
        }
    }
}

/// Marks a text of `ApiKeySecret` that holds the bytes themselves, as a restored one must.
const BYTES_PREFIX: &str = "sn17-bytes:";

/// The secret that a text of `ApiKeySecret` stands for: its SHA-256, unless it comes from [`key_secret_text`].
pub fn key_secret(text: &str) -> KeySecret {
    let bytes = text.strip_prefix(BYTES_PREFIX).and_then(|digits| hex::decode(digits).ok()?.try_into().ok());
    KeySecret::new(bytes.unwrap_or_else(|| sha256(text.as_bytes())))
}

pub fn key_secret_text(secret: &KeySecret) -> String {
    format!("{BYTES_PREFIX}{}", hex::encode(secret.expose_secret()))
}

pub(super) fn secret(text: &str) -> Result<SecretString, String> {
    if text.chars().count() >= SECRET_CHARS_MIN {
        return Ok(text.into());
    }
    Err(format!("must be a secret of at least {SECRET_CHARS_MIN} characters"))
}

/// A part of AWS's credentials.
fn credential(text: &str) -> Result<String, String> {
    if text.len() <= CREDENTIAL_BYTES_MAX && text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Ok(text.to_owned());
    }
    Err("is not a valid AWS credential: it has spaces or non-ASCII characters, or is too long".to_owned())
}

/// A word that can become part of a host's name.
fn region(text: &str) -> Result<String, String> {
    let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    if text.len() <= REGION_BYTES_MAX && text.bytes().all(allowed) {
        return Ok(text.to_owned());
    }
    Err("is not a valid region name, such as `eu-central-1`".to_owned())
}
