//! The addresses that servers listen on, as people write them.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs as _};

/// The port that the original network's miners and clients use.
const PORT: u16 = 4443;
const SERVE: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), PORT);
/// Default address of a collector alone.
const COLLECTOR: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 4444);
/// Default address of a redirector.
const REDIRECTOR: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), PORT);
/// Default address of a redirector's metrics, where only a part of one is given.
const METRICS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9090);

/// Reads the address of `serve`.
pub fn serve(text: &str) -> Result<SocketAddr, String> {
    read(text, SERVE)
}

/// Reads the address of a collector alone.
pub fn collector(text: &str) -> Result<SocketAddr, String> {
    read(text, COLLECTOR)
}

/// Reads the address of a redirector.
pub(crate) fn redirector(text: &str) -> Result<SocketAddr, String> {
    read(text, REDIRECTOR)
}

/// Reads the address of a redirector's metrics, which are for this machine unless it says otherwise.
pub(crate) fn metrics(text: &str) -> Result<SocketAddr, String> {
    read(text, METRICS)
}

/// Reads `address:port`, `name:port`, or only one of the two; the other one is then that of `default`. So a port alone
/// never opens a server to other machines that is closed to them by default.
fn read(text: &str, default: SocketAddr) -> Result<SocketAddr, String> {
    let text = text.trim();
    if let Ok(address) = text.parse() {
        return Ok(address);
    }
    let bare = text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text);
    if let Ok(ip) = bare.parse() {
        return Ok(SocketAddr::new(ip, default.port()));
    }
    if text.contains('/') {
        return Err("expected an address such as 127.0.0.1:4443, not a URL".to_owned());
    }
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) => (host, Some(port)),
        None if text.bytes().all(|byte| byte.is_ascii_digit()) => ("", Some(text)),
        None => (text, None),
    };
    let port = match port.map(str::parse) {
        None => default.port(),
        Some(Ok(port)) => port,
        Some(Err(_)) => return Err("the port must be from 0 to 65535, as in 127.0.0.1:4443".to_owned()),
    };
    if host.is_empty() {
        return Ok(SocketAddr::new(default.ip(), port));
    }
    let addresses = (host, port).to_socket_addrs();
    let addresses: Vec<_> = addresses.map_err(|error| format!("cannot resolve `{host}`: {error}"))?.collect();
    // `localhost` may stand for two. Miners know only addresses of IPv4.
    let preferred = addresses.iter().find(|address| address.is_ipv4()).or(addresses.first());
    preferred.copied().ok_or_else(|| format!("`{host}` has no IP address"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_taken_as_people_write_it() {
        for (text, address) in [
            ("127.0.0.1:80", "127.0.0.1:80"),
            ("0.0.0.0:0", "0.0.0.0:0"),
            ("[::1]:80", "[::1]:80"),
            (":5000", "127.0.0.1:5000"),
            ("5000", "127.0.0.1:5000"),
            (" 5000\n", "127.0.0.1:5000"),
            ("localhost:5000", "127.0.0.1:5000"),
            ("localhost", "127.0.0.1:4443"),
            ("0.0.0.0", "0.0.0.0:4443"),
            ("::1", "[::1]:4443"),
            ("[::1]", "[::1]:4443"),
        ] {
            assert_eq!(serve(text), Ok(address.parse().unwrap()), "{text}");
        }
        assert_eq!(collector("localhost"), Ok("127.0.0.1:4444".parse().unwrap()));
        assert_eq!(redirector(":80"), Ok("0.0.0.0:80".parse().unwrap()));
    }

    #[test]
    fn what_is_no_address_is_refused_with_an_example() {
        for text in ["", ":", "65536", "localhost:http", "http://127.0.0.1:4443", "127.0.0.1:-1"] {
            let error = serve(text).unwrap_err();
            assert!(error.contains("127.0.0.1:4443"), "{text}: {error}");
        }
    }
}
