//! Miners' names, the link of an invitation, and the request by which a guest joins.

use core::fmt;
use core::str::FromStr;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use blake2::{Blake2b512, Digest as _};
use serde::{Deserialize, Serialize};
use sn17_core::typed::bare;
use sn17_core::{Hotkey, ss58};
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use crate::sr25519::{self, Keypair};

/// Maximum number of characters of a miner's name.
pub const NAME_CHARS_MAX: usize = 40;
/// No browser or chat program fetches such a link.
const SCHEME: &str = "sn17://";
/// The first byte of a link's code.
const PLAIN: u8 = 0;
const TLS: u8 = 1;
const PINNED: u8 = 2;

/// Reads a miner's name.
///
/// # Errors
/// Says what a name may be.
pub fn read_name(text: &str) -> Result<String, String> {
    let name: String = text.trim().nfc().take(NAME_CHARS_MAX + 1).collect();
    let is_allowed =
        |letter: char| letter.is_alphanumeric() || is_combining_mark(letter) || " -_.'’".contains(letter);
    if name.starts_with(char::is_alphanumeric)
        && name.chars().count() <= NAME_CHARS_MAX
        && name.chars().all(is_allowed)
    {
        return Ok(name);
    }
    Err(format!(
        "a miner's name must have 1 to {NAME_CHARS_MAX} letters or digits, and between them spaces or any of - _ . '"
    ))
}

/// All that a guest needs to join: `sn17://HOST:PORT/CODE`. The code has a checksum, which leaves the address free to change.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct JoinLink {
    /// The network's address, as `https://HOST:PORT` or `http://HOST:PORT`.
    pub url: String,
    /// The hotkey that the network's miners sign for.
    pub validator: Hotkey,
    /// The guest's name.
    pub name: String,
    /// What proves the invitation.
    pub secret: [u8; 16],
    /// SHA-256 of a certificate that is trusted under any name.
    pub certificate: Option<[u8; 32]>,
}

impl JoinLink {
    /// A link without a certificate.
    pub const fn new(url: String, validator: Hotkey, name: String, secret: [u8; 16]) -> Self {
        Self { url, validator, name, secret, certificate: None }
    }

    fn from_code(authority: &str, code: &str) -> Option<Self> {
        let code = BASE64_URL_SAFE_NO_PAD.decode(code).ok()?;
        let (content, _) = code.split_last_chunk().filter(|(content, sum)| checksum(content) == **sum)?;
        let (&transport, rest) = content.split_first()?;
        let (validator, rest) = rest.split_first_chunk()?;
        let (secret, rest) = rest.split_first_chunk()?;
        let (scheme, certificate, name) = match transport {
            PLAIN => ("http", None, rest),
            TLS => ("https", None, rest),
            PINNED => {
                rest.split_first_chunk().map(|(certificate, name)| ("https", Some(*certificate), name))?
            }
            _ => return None,
        };
        let (url, name) = (format!("{scheme}://{authority}"), read_name(str::from_utf8(name).ok()?).ok()?);
        Some(Self { url, validator: Hotkey(*validator), name, secret: *secret, certificate })
    }
}

fn checksum(content: &[u8]) -> [u8; 4] {
    let hash = Blake2b512::digest(content);
    [hash[0], hash[1], hash[2], hash[3]]
}

impl fmt::Display for JoinLink {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (scheme, authority) = self.url.split_once("://").unwrap_or(("https", &self.url));
        let (transport, certificate) = match (scheme, &self.certificate) {
            ("http", _) => (PLAIN, &[][..]),
            (_, None) => (TLS, &[][..]),
            (_, Some(certificate)) => (PINNED, &certificate[..]),
        };
        let mut code =
            [&[transport][..], &self.validator.0, &self.secret, certificate, self.name.as_bytes()].concat();
        code.extend(checksum(&code));
        write!(formatter, "{SCHEME}{authority}/{}", BASE64_URL_SAFE_NO_PAD.encode(code))
    }
}

impl fmt::Debug for JoinLink {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("JoinLink")
            .field("url", &self.url)
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}

impl FromStr for JoinLink {
    type Err = &'static str;

    /// Also takes a link that a mail program has wrapped, or that was copied with its command or a full stop.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let text: String = bare(text.trim()).split_whitespace().collect();
        let (_, rest) = text.split_once(SCHEME).ok_or(
            "this is not a valid invitation: `sn17 miners invite` prints a link that begins with sn17://",
        )?;
        let link = rest.trim_end_matches(['.', '>', '\'']).split_once('/');
        let link = link.and_then(|(authority, code)| Self::from_code(authority, code));
        link.ok_or("the link is incomplete or was changed: copy the whole link again")
    }
}

/// The body of `POST /join`.
#[derive(Clone, Serialize, Deserialize)]
#[expect(missing_debug_implementations, reason = "it holds a secret")]
pub struct JoinRequest {
    /// The address of the link's validator.
    pub validator: String,
    /// The link's name.
    pub name: String,
    /// The link's secret, in hexadecimal.
    pub secret: String,
    hotkey: String,
    signature: String,
}

impl JoinRequest {
    /// A request that proves the invitation, and that the guest has this hotkey.
    pub fn new(link: &JoinLink, keypair: &Keypair, randomness: [u8; 32]) -> Self {
        let mut request = Self {
            validator: ss58::encode(&link.validator),
            name: link.name.clone(),
            secret: hex::encode(link.secret),
            hotkey: ss58::encode(&keypair.hotkey()),
            signature: String::new(),
        };
        request.signature = hex::encode(keypair.sign(request.message().as_bytes(), randomness));
        request
    }

    /// The guest's hotkey, if that has signed the request.
    pub fn signer(&self) -> Option<Hotkey> {
        let (hotkey, mut signature) = (ss58::decode(&self.hotkey).ok()?, [0; 64]);
        hex::decode_to_slice(&self.signature, &mut signature).ok()?;
        sr25519::verify(&hotkey, self.message().as_bytes(), &signature).then_some(hotkey)
    }

    fn message(&self) -> String {
        format!("sn17 join {} {} {}", self.validator, self.secret, self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn link(url: &str, certificate: Option<[u8; 32]>) -> JoinLink {
        JoinLink {
            certificate,
            ..JoinLink::new(url.to_owned(), Hotkey([1; 32]), "Zoë's 4090".to_owned(), [2; 16])
        }
    }

    #[test]
    fn a_link_is_read_whole_or_not_at_all() {
        for link in [
            link("http://[::1]:80", None),
            link("https://a.example", None),
            link("https://b:1", Some([3; 32])),
        ] {
            let text = link.to_string();
            for pasted in [
                text.clone(),
                format!("sn17 miner --join {text}."),
                format!("<{}\r\n {}>", &text[..50], &text[50..]),
            ] {
                assert_eq!(pasted.parse().as_ref(), Ok(&link));
            }
            assert!((0..text.len()).all(|end| text[..end].parse::<JoinLink>().is_err()));
        }
    }

    #[test]
    fn names_are_short_plain_text() {
        assert_eq!(read_name(" Zoe\u{308} ").unwrap(), "Zoë");
        assert!(read_name(&"椅".repeat(NAME_CHARS_MAX)).is_ok());
        for bad in ["", "..", "-a", "a/b", "a\nb", "a<b>", "a\u{202e}", &"a".repeat(NAME_CHARS_MAX + 1)] {
            assert!(read_name(bad).is_err(), "{bad}");
        }
    }
}
