//! The chain as btcli's users name it.

use std::fmt;
use std::str::FromStr;

use crate::endpoint::{Endpoint, EndpointError};

/// The chains that btcli knows by a name, with the node that it asks. A node answers HTTP on the port of its WebSocket.
const NAMED: [(&str, &str); 3] = [
    ("finney", "https://entrypoint-finney.opentensor.ai:443"),
    ("test", "https://test.finney.opentensor.ai:443"),
    ("local", "http://127.0.0.1:9944"),
];

/// A chain: `finney`, `test` or `local` as in btcli, or the URL of a node, which may also begin with `wss://` or, on this
/// machine, `ws://`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChainName {
    name: Option<&'static str>,
    endpoint: Endpoint,
}

/// Why a text names no chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChainNameError {
    /// Neither a known name nor a URL with a host.
    #[error("use finney, test, local, or a node's URL such as wss://HOST:PORT")]
    Unknown,
    /// A node on another machine, without encryption.
    #[error(
        "a node on another machine needs wss://; if yours has only ws://, forward its port with \
         `ssh -N -L 9944:localhost:9944 HOST` and use local"
    )]
    NotEncrypted,
}

impl ChainName {
    pub const fn endpoint(&self) -> &Endpoint {
        &self.endpoint
    }
}

impl FromStr for ChainName {
    type Err = ChainNameError;

    fn from_str(text: &str) -> Result<Self, ChainNameError> {
        let named = NAMED.into_iter().find(|(name, _)| *name == text);
        let url = match (named, text.split_once("://")) {
            (Some((_, url)), _) => url.to_owned(),
            (None, Some(("ws", rest))) => format!("http://{rest}"),
            (None, Some(("wss", rest))) => format!("https://{rest}"),
            (None, Some(("http" | "https", _))) => text.to_owned(),
            (None, _) => return Err(ChainNameError::Unknown),
        };
        let endpoint = url.parse().map_err(|error| match error {
            EndpointError::NotUrl => ChainNameError::Unknown,
            EndpointError::Scheme => ChainNameError::NotEncrypted,
        })?;
        Ok(Self { name: named.map(|(name, _)| name), endpoint })
    }
}

impl fmt::Display for ChainName {
    /// As btcli takes it, without anything in a URL that may be a key.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.name {
            Some(name) => formatter.write_str(name),
            // `http://` becomes `ws://`, and `https://` becomes `wss://`.
            None => formatter.write_str(&self.endpoint.to_string().replacen("http", "ws", 1)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chain_is_named_as_in_btcli() {
        for (text, url, shown) in [
            ("finney", "https://entrypoint-finney.opentensor.ai/", "finney"),
            ("test", "https://test.finney.opentensor.ai/", "test"),
            ("local", "http://127.0.0.1:9944/", "local"),
            ("ws://127.0.0.1:9945", "http://127.0.0.1:9945/", "ws://127.0.0.1:9945"),
            ("wss://node.example/v3/key", "https://node.example/v3/key", "wss://node.example"),
            ("https://node.example:9944", "https://node.example:9944/", "wss://node.example:9944"),
        ] {
            let network: ChainName = text.parse().unwrap();
            assert_eq!((network.endpoint().url(), network.to_string().as_str()), (url, shown), "{text}");
        }
        for text in ["", "Finney", "mainnet", "localhost:9944", "127.0.0.1:9944", "wss://", "ftp://127.0.0.1"]
        {
            assert_eq!(text.parse::<ChainName>(), Err(ChainNameError::Unknown), "{text}");
        }
        for text in ["ws://10.0.0.1:9944", "http://node.example"] {
            assert_eq!(text.parse::<ChainName>(), Err(ChainNameError::NotEncrypted), "{text}");
        }
    }
}
