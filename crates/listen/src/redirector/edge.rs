//! The edge that requests are redirected to.

use std::fmt;
use std::str::FromStr;

use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri};
use sn17_wire::dendrite::proof_to_query;
use thiserror::Error;

/// Longest `Location`, in bytes: aiohttp, which the miners' SDK uses, takes 8,190 bytes of a header line by default.
const LOCATION_BYTES_MAX: usize = 8_190;

/// The URL of an edge: scheme, host, perhaps a port and a path, without a slash at its end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Edge(String);

/// Why a text is not the URL of an edge.
#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
pub(super) enum EdgeError {
    /// It is not a URL at all.
    #[error("not a URL")]
    Malformed,
    /// It has no scheme, or another one than http and https.
    #[error("must begin with https:// or http://")]
    Scheme,
    /// It has a user, a query or a fragment, which a redirect could not keep.
    #[error("may only have a host, a port and a path")]
    Surplus,
}

/// Why a request cannot be redirected.
#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
pub(super) enum Unredirectable {
    /// Its target has no path from the root: `CONNECT host:port`, `OPTIONS *`.
    #[error("the request's target must be a path")]
    NoPath,
    /// Its target has bytes that no URL may have.
    #[error("the request's path has characters that must be percent-encoded")]
    Unencoded,
    /// The `Location` would be longer than clients accept.
    #[error("the request's path is too long")]
    TooLong,
}

impl Unredirectable {
    pub(super) fn status(self) -> StatusCode {
        match self {
            Self::NoPath | Self::Unencoded => StatusCode::BAD_REQUEST,
            Self::TooLong => StatusCode::URI_TOO_LONG,
        }
    }
}

impl Edge {
    /// The `Location` for a request: this edge's URL, then the path and query of the request's target. It always leads
    /// to this edge: the host of an absolute target is left out, and nothing after the slash can be taken for a host.
    /// If there is room, the query repeats the miner's proof (the headers with its signature), since an edge's platform
    /// may drop these headers.
    pub(super) fn location(&self, target: &Uri, headers: &HeaderMap) -> Result<HeaderValue, Unredirectable> {
        let path = target.path_and_query().map_or("", |path| path.as_str());
        if !path.starts_with('/') {
            return Err(Unredirectable::NoPath);
        }
        if self.0.len() + path.len() > LOCATION_BYTES_MAX {
            return Err(Unredirectable::TooLong);
        }
        let mut location = format!("{}{path}", self.0);
        if let Some(proof) = proof_to_query(|name| headers.get(name).map(HeaderValue::as_bytes))
            && location.len() + 1 + proof.len() <= LOCATION_BYTES_MAX
        {
            location.push(if target.query().is_some() { '&' } else { '?' });
            location.push_str(&proof);
        }
        HeaderValue::from_str(&location).map_err(|_| Unredirectable::Unencoded)
    }
}

impl FromStr for Edge {
    type Err = EdgeError;

    fn from_str(text: &str) -> Result<Self, EdgeError> {
        // Parsing would silently drop a fragment.
        if text.contains(['#', '?', '@', '\\']) {
            return Err(EdgeError::Surplus);
        }
        let url: Uri = text.parse().map_err(|_| EdgeError::Malformed)?;
        let (Some("http" | "https"), Some(authority)) = (url.scheme_str(), url.authority()) else {
            return Err(EdgeError::Scheme);
        };
        if authority.host().is_empty() || !text.is_ascii() {
            return Err(EdgeError::Malformed);
        }
        Ok(Self(text.trim_end_matches('/').to_owned()))
    }
}

impl fmt::Display for Edge {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn edges_are_absolute_urls() {
        let check = |text: &str, expected: Result<&str, EdgeError>| {
            assert_eq!(text.parse::<Edge>().map(|edge| edge.0), expected.map(str::to_owned), "{text}");
        };
        check("https://edge.example.org", Ok("https://edge.example.org"));
        check("https://edge.example.org/", Ok("https://edge.example.org"));
        check("https://edge.example.org:8443/sn17/", Ok("https://edge.example.org:8443/sn17"));
        check("http://127.0.0.1:8787", Ok("http://127.0.0.1:8787"));
        check("http://[::1]:8787", Ok("http://[::1]:8787"));
        check("edge.example.org", Err(EdgeError::Scheme));
        check("/sn17", Err(EdgeError::Scheme));
        check("//edge.example.org", Err(EdgeError::Scheme));
        check("ftp://edge.example.org", Err(EdgeError::Scheme));
        check("https://", Err(EdgeError::Malformed));
        check("https:///path", Err(EdgeError::Malformed));
        check("https://edge.example.org\r\nx: y", Err(EdgeError::Malformed));
        check("", Err(EdgeError::Malformed));
        check("https://me@edge.example.org", Err(EdgeError::Surplus));
        check("https://edge.example.org?to=", Err(EdgeError::Surplus));
        check("https://edge.example.org/#", Err(EdgeError::Surplus));
        check("https:\\\\edge.example.org", Err(EdgeError::Surplus));
    }

    /// The targets are parsed in the same way as by hyper.
    #[test]
    fn locations_stay_on_the_edge() {
        let edge: Edge = "https://edge.example.org/sn17".parse().unwrap();
        let check = |target: &str, path: &str| {
            let location = edge.location(&target.parse().unwrap(), &HeaderMap::new()).unwrap();
            assert_eq!(location, format!("https://edge.example.org/sn17{path}"), "{target}");
        };
        check("/PullTask", "/PullTask");
        check("/get_status?id=1&x=%0d%0a", "/get_status?id=1&x=%0d%0a");
        check("/", "/");
        check("//evil.example", "//evil.example");
        check("/@evil.example", "/@evil.example");
        check("/%0d%0aLocation:%20http://evil.example", "/%0d%0aLocation:%20http://evil.example");
        check("http://evil.example/PullTask", "/PullTask");
        check("http://user@evil.example", "/");
        check("https://evil.example//other.example?x", "//other.example?x");
        check("/a#b", "/a");
    }

    #[test]
    fn what_has_no_path_goes_nowhere() {
        let edge: Edge = "https://edge.example.org".parse().unwrap();
        let location = |target: &str| edge.location(&target.parse().unwrap(), &HeaderMap::new());
        for target in ["*", "evil.example:80"] {
            assert_eq!(location(target), Err(Unredirectable::NoPath), "{target}");
        }
        let longest = "a".repeat(LOCATION_BYTES_MAX - "https://edge.example.org/".len());
        assert!(location(&format!("/{longest}")).is_ok(), "the longest path");
        assert_eq!(location(&format!("/{longest}a")), Err(Unredirectable::TooLong));
    }

    #[test]
    fn a_miners_proof_goes_along_where_there_is_room() {
        use sn17_wire::dendrite::names;

        let edge: Edge = "https://edge.example.org".parse().unwrap();
        let mut headers = HeaderMap::new();
        for name in [
            names::AXON_HOTKEY,
            names::BODY_HASH,
            names::DENDRITE_HOTKEY,
            names::DENDRITE_NONCE,
            names::DENDRITE_SIGNATURE,
            names::DENDRITE_UUID,
        ] {
            headers.insert(name, HeaderValue::from_static("5"));
        }
        let proof = proof_to_query(|name| headers.get(name).map(HeaderValue::as_bytes)).unwrap();
        let location = |target: &str| edge.location(&target.parse().unwrap(), &headers).unwrap();
        assert_eq!(location("/a?b=c"), format!("https://edge.example.org/a?b=c&{proof}"));
        let room = LOCATION_BYTES_MAX - "https://edge.example.org/?".len() - proof.len();
        let longest = "a".repeat(room);
        assert_eq!(location(&format!("/{longest}")), format!("https://edge.example.org/{longest}?{proof}"));
        assert_eq!(location(&format!("/{longest}a")), format!("https://edge.example.org/{longest}a"));
    }
}
