//! Hugging Face, or the server that takes its place. The variables are those of Hugging Face's own clients.

use std::env;
use std::ffi::{OsStr, OsString};

use reqwest::Url;
use reqwest::header::HeaderValue;
use secrecy::{ExposeSecret as _, SecretString};

use super::DownloadError;

const HUGGING_FACE: &str = "https://huggingface.co";
/// What stands before the commit or the branch in a file's address.
const RESOLVE: &str = "/resolve/";

/// What the environment says of the hub.
#[derive(Default)]
pub(super) struct Hub {
    /// The value of `HF_ENDPOINT`.
    endpoint: Option<OsString>,
    /// The value of `HF_TOKEN`.
    token: Option<SecretString>,
    pub(super) is_offline: bool,
}

/// Where a file is asked for.
#[derive(Clone, Debug)]
pub(super) struct Address {
    pub(super) url: Url,
    /// For the origin of `url` alone.
    pub(super) token: Option<SecretString>,
}

impl Hub {
    pub(super) fn of_environment() -> Self {
        Self::of(|name| env::var_os(name))
    }

    pub(super) fn of(variable: impl Fn(&str) -> Option<OsString>) -> Self {
        let text = |name| variable(name).map(|value| value.to_string_lossy().trim().to_owned());
        let is_yes = |word: String| matches!(&*word.to_ascii_lowercase(), "1" | "on" | "true" | "yes");
        Self {
            endpoint: variable("HF_ENDPOINT").filter(|endpoint| !endpoint.is_empty()),
            token: text("HF_TOKEN").filter(|token| !token.is_empty()).map(SecretString::from),
            is_offline: text("HF_HUB_OFFLINE").is_some_and(is_yes),
        }
    }

    /// Whether the endpoint is on this machine, where a proxy would not look for it.
    pub(super) fn is_loopback(&self) -> bool {
        let url = self.endpoint.as_ref().and_then(|endpoint| Url::parse(endpoint.to_str()?).ok());
        url.as_ref().and_then(Url::host_str).is_some_and(sn17_outbound::is_loopback)
    }

    /// The address to download from: `url`, with the endpoint in place of Hugging Face's server.
    pub(super) fn address(&self, url: &str) -> Result<Address, DownloadError> {
        let path = url.strip_prefix(HUGGING_FACE).filter(|path| path.starts_with('/'));
        let address = match (path, &self.endpoint) {
            (Some(path), Some(endpoint)) => format!("{}{path}", checked(endpoint)?),
            _ => url.to_owned(),
        };
        let url = Url::parse(&address).map_err(|_| DownloadError::Address(url.to_owned()))?;
        // A user and a password in the endpoint take the same header, and are surely meant for this server.
        let token = self.token.clone().filter(|_| path.is_some() && !has_user(&url));
        if token.as_ref().is_some_and(|token| HeaderValue::from_str(token.expose_secret()).is_err()) {
            return Err(DownloadError::Token);
        }
        Ok(Address { url, token })
    }
}

pub(super) fn has_user(url: &Url) -> bool {
    !url.username().is_empty() || url.password().is_some()
}

/// The URL of the same file on the branch `main`; none if it names no commit.
pub(super) fn on_main(url: &str) -> Option<String> {
    let (model, rest) = url.split_once(RESOLVE)?;
    let (revision, file) = rest.split_once('/')?;
    (revision != "main").then(|| format!("{model}{RESOLVE}main/{file}"))
}

/// The endpoint without slashes at its end.
fn checked(endpoint: &OsStr) -> Result<String, DownloadError> {
    let is_server = |url: &Url| {
        matches!(url.scheme(), "http" | "https") && url.query().is_none() && url.fragment().is_none()
    };
    let url = endpoint.to_str().and_then(|text| Url::parse(text).ok()).filter(is_server);
    Ok(url.ok_or(DownloadError::Endpoint)?.as_str().trim_end_matches('/').to_owned())
}
