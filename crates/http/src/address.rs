//! Finds the address that a client has used, for the links that it is given.

use axum::http::header::{FORWARDED, HOST};
use axum::http::request::Parts;
use axum::http::uri::{Authority, Scheme};
use axum::http::{HeaderMap, HeaderValue};
use sn17_app::PublicUrl;

use crate::Server;
use crate::refusal::Refusal;

/// `Vary` of an answer with links that caches may keep. A proxy may pass on what a client has written into these headers, which
/// must not reach other clients.
pub(crate) const VARIES: HeaderValue =
    HeaderValue::from_static("forwarded, x-forwarded-host, x-forwarded-port, x-forwarded-proto");

/// Request extension set by a host that accepts connections itself. Without it a platform does that, whose `x-forwarded-proto`
/// counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Connection {
    /// Whether it is TLS or QUIC.
    pub is_encrypted: bool,
    /// Whether it is a trusted proxy's. Nobody else's word on the client's address counts.
    pub is_of_proxy: bool,
}

impl Server {
    /// What links to this network begin with: the operator's choice, or else what the client has used. None if the request names
    /// no host.
    pub(crate) fn public_url(&self, parts: &Parts) -> Option<PublicUrl> {
        self.options.public_url.clone().or_else(|| PublicUrl::new(is_https(parts), &authority(parts)?))
    }

    /// Like [`Self::public_url`], for a response that is useless without an absolute URL.
    pub(crate) fn required_public_url(&self, parts: &Parts) -> Result<PublicUrl, Refusal> {
        let message = "this host does not know its public URL: send the `host` header, or ask the operator to set SN17_PUBLIC_URL";
        self.public_url(parts).ok_or_else(|| Refusal::bad_request("host", message))
    }
}

/// The host that the client has asked for, with its port if it has named one.
pub(crate) fn authority(parts: &Parts) -> Option<String> {
    let host = parts.headers.get(HOST).and_then(|host| host.to_str().ok());
    // HTTP/2 and HTTP/3 have it in the URL.
    let own = host.or_else(|| parts.uri.authority().map(Authority::as_str));
    if !parts.extensions.get::<Connection>().is_some_and(|connection| connection.is_of_proxy) {
        return own.map(str::to_owned);
    }
    let mut named = of_proxies(&parts.headers, "x-forwarded-host", "host");
    let host = named.find(|host| PublicUrl::new(true, host).is_some()).or(own)?;
    // A proxy says at which port it listens, which need not be the client's: there may be another one before it.
    let has_port = host.rsplit_once(':').is_some_and(|(_, port)| !port.contains(']'));
    let port = first(&parts.headers, "x-forwarded-port").and_then(|port| port.parse::<u16>().ok());
    Some(match port {
        Some(port) if !has_port && ![0, 80, 443].contains(&port) => format!("{host}:{port}"),
        Some(_) | None => host.to_owned(),
    })
}

fn is_https(parts: &Parts) -> bool {
    let read = |scheme: &str| {
        let is_https = scheme.eq_ignore_ascii_case("https");
        (is_https || scheme.eq_ignore_ascii_case("http")).then_some(is_https)
    };
    match parts.extensions.get::<Connection>() {
        Some(&Connection { is_of_proxy: true, is_encrypted }) => {
            of_proxies(&parts.headers, "x-forwarded-proto", "proto").find_map(read).unwrap_or(is_encrypted)
        }
        Some(connection) => connection.is_encrypted,
        None => first(&parts.headers, "x-forwarded-proto")
            .and_then(read)
            .unwrap_or_else(|| parts.uri.scheme() != Some(&Scheme::HTTP)),
    }
}

/// What proxies say in a header of their own, and then in a parameter of `Forwarded` (RFC 7239). That comes last because most
/// proxies write the former, and pass on the latter as the client has sent it.
fn of_proxies<'a>(
    headers: &'a HeaderMap,
    header: &str,
    parameter: &'static str,
) -> impl Iterator<Item = &'a str> + use<'a> {
    let pairs = headers.get_all(FORWARDED).into_iter().filter_map(|value| value.to_str().ok());
    let pairs = pairs.flat_map(|value| value.split([',', ';'])).filter_map(|pair| pair.split_once('='));
    let values = pairs.filter(move |(name, _)| name.trim().eq_ignore_ascii_case(parameter));
    first(headers, header).into_iter().chain(values.map(|(_, value)| value.trim().trim_matches('"')))
}

/// Each proxy appends to the list, so the first entry is of the one that the client has reached.
fn first<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()?.split(',').next().map(str::trim)
}
