//! Parses the value of `--validator`.

use anyhow::Context as _;
use reqwest::Url;
use sn17_core::ss58;
use sn17_program::network_url::network_url;
use sn17_wire::synapse::Axon;

const HOTKEY_SOURCE: &str =
    "get the validator's hotkey from its operator (`sn17 serve` prints it beside `validator`)";

#[derive(Debug)]
pub(crate) struct NamedValidator {
    pub(crate) axon: Axon,
    /// Set if a URL was given, which may use TLS or have a proxy's path.
    pub(crate) url: Option<String>,
}

impl NamedValidator {
    pub(crate) fn parse(text: &str) -> anyhow::Result<Self> {
        let (hotkey, address) = text.split_once('@').with_context(|| missing_part(text))?;
        anyhow::ensure!(
            ss58::decode(address).is_err(),
            "--validator takes the hotkey first: pass {address}@{hotkey}"
        );
        anyhow::ensure!(!hotkey.is_empty(), "--validator has no hotkey before the @; {HOTKEY_SOURCE}");
        let url = address.contains("://").then(|| network_url(address));
        let (ip, port) = match &url {
            Some(url) => host_and_port(url)
                .with_context(|| format!("--validator: {address} is not an http or https URL"))?,
            None => {
                let (host, port) = address.rsplit_once(':').with_context(|| {
                    format!("--validator: {address} has no port; pass HOTKEY@HOST:PORT or HOTKEY@URL")
                })?;
                (
                    host.to_owned(),
                    port.parse().with_context(|| {
                        format!("--validator: {port} is not a valid port; pass HOTKEY@HOST:PORT")
                    })?,
                )
            }
        };
        let hotkey = ss58::decode(hotkey)
            .ok()
            .with_context(|| format!("--validator: {hotkey} is not a valid SS58 address; {HOTKEY_SOURCE}"))?;
        Ok(Self { axon: Axon { ip, port, hotkey }, url })
    }
}

/// Splits `A@HOST,B@HOST` into its validators. A comma that no `HOTKEY@` follows belongs to a URL.
pub(crate) fn split_list(list: &str) -> Vec<&str> {
    let (mut validators, mut start) = (Vec::new(), 0);
    for (comma, _) in list.match_indices(',') {
        let next_hotkey = list[comma + 1..].split_once('@').map(|(hotkey, _)| hotkey.trim());
        if next_hotkey.is_some_and(|hotkey| !hotkey.contains([',', '/'])) {
            validators.push(list[start..comma].trim());
            start = comma + 1;
        }
    }
    validators.push(list[start..].trim());
    validators
}

/// Says which half a value without `@` lacks.
fn missing_part(text: &str) -> String {
    if ss58::decode(text).is_ok() {
        format!("--validator also needs the validator's host and port: pass {text}@HOST:PORT")
    } else {
        format!("--validator also needs a hotkey: pass HOTKEY@{text}, and {HOTKEY_SOURCE}")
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
    fn a_list_is_split_only_before_a_hotkey() {
        assert_eq!(
            split_list("A@http://one/a,b, B@two:2,C@three:3"),
            ["A@http://one/a,b", "B@two:2", "C@three:3"]
        );
    }

    #[test]
    fn an_incomplete_value_is_told_what_it_lacks() {
        let hotkey = ss58::encode(&Hotkey([1; 32]));
        for (text, words) in [
            ("gpu:4443", "pass HOTKEY@gpu:4443, and get the validator's hotkey from its operator"),
            ("abc@gpu:4443", "not a valid SS58 address; get the validator's hotkey"),
            (&format!("gpu:4443@{hotkey}"), "takes the hotkey first"),
            ("@gpu:4443", "has no hotkey before the @"),
            (hotkey.as_str(), "needs the validator's host and port"),
        ] {
            assert!(NamedValidator::parse(text).unwrap_err().to_string().contains(words), "{text}");
        }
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
