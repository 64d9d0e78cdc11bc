//! The address by which people reach a network.

use std::fmt;
use std::net::Ipv6Addr;
use std::str::FromStr;

/// Maximum length of a host name in bytes (RFC 1035, 2.3.4).
const NAME_BYTES_MAX: usize = 255;

/// Scheme, host and port, with which every link to the network begins. It has no character that HTML, JSON or a header would
/// have to escape.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublicUrl(String);

impl PublicUrl {
    /// The address of a host, which may have a port. None if `authority` is no such thing.
    pub fn new(is_https: bool, authority: &str) -> Option<Self> {
        let (host, port) = match authority.rsplit_once(':') {
            Some((host, port)) if !port.contains(']') => (host, Some(port.parse::<u16>().ok()?)),
            Some(_) | None => (authority, None),
        };
        let is_host = match host.strip_prefix('[').and_then(|host| host.strip_suffix(']')) {
            Some(address) => address.parse::<Ipv6Addr>().is_ok(),
            None => {
                (1..=NAME_BYTES_MAX).contains(&host.len())
                    && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte))
            }
        };
        let (scheme, usual_port) = if is_https { ("https", 443) } else { ("http", 80) };
        is_host.then(|| match port.filter(|port| *port != usual_port) {
            Some(port) => Self(format!("{scheme}://{host}:{port}")),
            None => Self(format!("{scheme}://{host}")),
        })
    }

    /// The beginning of a URL, without its path.
    pub fn of_url(url: &str) -> Option<Self> {
        let (scheme, rest) = url.split_once("://")?;
        let is_https = scheme.eq_ignore_ascii_case("https");
        let authority = rest.split(['/', '?', '#']).next()?;
        Self::new(is_https, authority).filter(|_| is_https || scheme.eq_ignore_ascii_case("http"))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Reads what an operator has written.
impl FromStr for PublicUrl {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let Some(url) = Self::of_url(text) else {
            let advice = if text.is_ascii() { "" } else { "; write a name with other letters as xn--…" };
            return Err(format!(
                "is not a valid URL, such as https://network.example or http://studio.local:8080{advice}"
            ));
        };
        let is_root = text
            .split_once("://")
            .is_some_and(|(_, rest)| !rest.trim_end_matches(['/', '#']).contains(['/', '?', '#']));
        if !is_root {
            return Err(format!("has a path, but the network is served at the root of a host: write {url}"));
        }
        Ok(url)
    }
}

impl fmt::Display for PublicUrl {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}
