//! The proxy between this machine and a server. reqwest takes it from the environment, as curl does.

use std::fmt;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs as _, UdpSocket};

use hyper_util::client::proxy::matcher::Matcher;
use reqwest::{ClientBuilder, Url};
use sn17_outbound::client_builder;

/// The variables that may name the proxy for URLs that begin with `http://` or `https://`, the first one that is set
/// counts.
const VARIABLES: [(&str, [&str; 4]); 2] = [
    ("http", ["HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"]),
    ("https", ["HTTPS_PROXY", "https_proxy", "ALL_PROXY", "all_proxy"]),
];

/// A proxy, as errors name it: they may be its own and not the server's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proxy {
    /// Its URL, without a user's name and password.
    url: String,
    /// Its own name or address.
    name: String,
    /// The variable that names it.
    variable: &'static str,
    /// The server that is asked through it.
    host: String,
}

impl Proxy {
    /// The proxy that requests to this URL go through, if any.
    pub fn of(url: &str) -> Option<Self> {
        Self::by(&Matcher::from_system(), url, |name| std::env::var(name).ok())
    }

    fn by(matcher: &Matcher, url: &str, variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let url: http::Uri = url.parse().ok()?;
        let host = url.host()?;
        if is_here(host) {
            return None;
        }
        let proxy = matcher.intercept(&url)?;
        let authority = proxy.uri().authority()?.as_str();
        let address = authority.rsplit_once('@').map_or(authority, |(_, address)| address);
        let (_, names) = VARIABLES.iter().find(|(scheme, _)| url.scheme_str() == Some(scheme))?;
        let is_set = |name: &&&str| variable(name).is_some_and(|value| !value.is_empty());
        Some(Self {
            url: format!("{}://{address}", proxy.uri().scheme_str().unwrap_or("http")),
            name: proxy.uri().host()?.to_owned(),
            variable: names.iter().find(is_set).unwrap_or(&names[0]),
            host: host.to_owned(),
        })
    }
}

impl fmt::Display for Proxy {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { url, variable, host, .. } = self;
        write!(
            formatter,
            "through the proxy {url} of {variable}; to bypass the proxy, add {host} to NO_PROXY"
        )
    }
}

/// The same in brackets after a space, and nothing without a proxy.
pub fn note(proxy: Option<&Proxy>) -> String {
    proxy.map(|proxy| format!(" ({proxy})")).unwrap_or_default()
}

/// Options for a client of this host, which is asked through this proxy, if any. A host on this machine is asked directly: a
/// proxy on another machine would look for it there.
pub fn client_for(host: &str, proxy: Option<&Proxy>) -> ClientBuilder {
    let builder = client_builder();
    if is_here(host) {
        return builder.no_proxy();
    }
    let Some(proxy) = proxy else { return builder };
    // Names that lead into a private network are refused later on, and those of most proxies do.
    let addresses: Vec<SocketAddr> =
        (proxy.name.as_str(), 0).to_socket_addrs().into_iter().flatten().collect();
    if addresses.is_empty() { builder } else { builder.resolve_to_addrs(&proxy.name, &addresses) }
}

/// Options for a client of this URL. The client uses the environment's proxy, unless the URL's host is this machine.
pub fn client_for_url(url: &str) -> ClientBuilder {
    let is_direct = Url::parse(url).is_ok_and(|url| url.host_str().is_some_and(is_here));
    if is_direct { client_builder().no_proxy() } else { client_builder() }
}

/// Whether a host is this machine, by its name `localhost` or by any of its addresses.
fn is_here(host: &str) -> bool {
    let host = host.trim_matches(['[', ']']);
    // Only an address of this machine can be bound.
    let is_own = |ip: IpAddr| ip.is_loopback() || UdpSocket::bind((ip, 0)).is_ok();
    host.eq_ignore_ascii_case("localhost") || host.parse().is_ok_and(is_own)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_machine_is_known_by_its_addresses() {
        for (host, expected) in [
            ("localhost", true),
            ("LocalHost", true),
            ("127.0.0.1", true),
            ("127.8.9.10", true),
            ("[::1]", true),
            ("0.0.0.0", true),
            // Reserved for documentation.
            ("198.51.100.7", false),
            ("[2001:db8::7]", false),
            ("gpu.example", false),
        ] {
            assert_eq!(is_here(host), expected, "{host}");
        }
    }

    #[test]
    fn errors_name_the_proxy_without_its_password() {
        let matcher =
            Matcher::builder().http("http://me:secret@10.0.0.1:3128").no("198.51.100.8").build_lossy();
        let by = |url: &str, set: &str| {
            let variable = |name: &str| (name == set).then(|| "10.0.0.1:3128".to_owned());
            note(Proxy::by(&matcher, url, variable).as_ref())
        };
        let words = " (through the proxy http://10.0.0.1:3128 of http_proxy; to bypass the proxy, add 198.51.100.7 to NO_PROXY)";
        assert_eq!(by("http://198.51.100.7:10006/generate/", "http_proxy"), words);
        assert!(
            by("http://gpu.example", "ALL_PROXY")
                .contains("of ALL_PROXY; to bypass the proxy, add gpu.example")
        );
        for direct in
            ["http://198.51.100.8:10006", "https://198.51.100.7", "http://127.0.0.1:10006", "http://[::1]/"]
        {
            assert_eq!(by(direct, "http_proxy"), "", "{direct}");
        }
    }
}
