//! Parses the value of `--validator`.

use anyhow::Context as _;
use reqwest::Url;
use sn17_program::network_url::network_url;
use sn17_wire::ss58;
use sn17_wire::synapse::Axon;

#[derive(Debug)]
pub(crate) struct NamedValidator {
    pub(crate) axon: Axon,
    /// Set if a URL was given, which may use TLS or have a proxy's path.
    pub(crate) url: Option<String>,
}

impl NamedValidator {
    pub(crate) fn parse(text: &str) -> anyhow::Result<Self> {
        let malformed = || format!("{text} is not HOTKEY@HOST:PORT or HOTKEY@URL");
        let (hotkey, address) = text.split_once('@').with_context(malformed)?;
        let url = address.contains("://").then(|| network_url(address));
        let (ip, port) = match &url {
            Some(url) => host_and_port(url)
                .with_context(|| format!("--validator: {address} is not an http or https URL"))?,
            None => {
                let (host, port) = address.rsplit_once(':').with_context(malformed)?;
                (host.to_owned(), port.parse().with_context(|| format!("{port} is not a port"))?)
            }
        };
        let hotkey = ss58::decode(hotkey).with_context(|| format!("{hotkey} is not an SS58 address"))?;
        Ok(Self { axon: Axon { ip, port, hotkey }, url })
    }
}

fn host_and_port(url: &str) -> Option<(String, u16)> {
    let url = Url::parse(url).ok().filter(|url| matches!(url.scheme(), "http" | "https"))?;
    Some((url.host_str()?.to_owned(), url.port_or_known_default()?))
}

#[cfg(test)]
mod tests {
    use sn17_core::Hotkey;

    use super::*;

    fn parse(address: &str) -> anyhow::Result<NamedValidator> {
        NamedValidator::parse(&format!("{}@{address}", ss58::encode(&Hotkey([1; 32]))))
    }

    #[test]
    fn a_validator_is_named_by_its_address_or_its_url() {
        for (address, host, port, url) in [
            ("gpu:4443", "gpu", 4443, None),
            ("[::1]:80", "[::1]", 80, None),
            ("http://gpu:4443/", "gpu", 4443, Some("http://gpu:4443")),
            ("https://a.example/sn17/PullTask", "a.example", 443, Some("https://a.example/sn17")),
        ] {
            let named = parse(address).unwrap();
            assert_eq!((&*named.axon.ip, named.axon.port, named.url.as_deref()), (host, port, url));
        }
        for (address, words) in
            [("ftp://gpu:21", "not an http"), ("http://", "not an http"), ("gpu", "HOTKEY@URL")]
        {
            assert!(parse(address).unwrap_err().to_string().contains(words), "{address}");
        }
    }
}
