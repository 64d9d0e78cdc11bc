//! Hotkey files, and the short texts that name things.

use sn17_app::GatewayName;
use sn17_chain::{ChainName, Endpoint, SpecVersions};
use sn17_core::state::ShareName;
use sn17_core::{TaskId, ss58};
use sn17_http::page::shared::{Object, SourceMesh};
use sn17_wire::members::{JoinLink, read_name};
use sn17_wire::prompt::{self, RefusedWords};
use sn17_wire::{sr25519, text};

use crate::in_folder;

pub(crate) fn hotkey_file(input: &[u8]) -> bool {
    // For an encrypted file the terminal would be asked. What it holds is read like one that is not.
    if input.starts_with(b"$NACL") {
        return false;
    }
    let Ok(key) = in_folder(&["hotkey"], input, |folder| sn17_chain::wallet::hotkey(&folder.join("hotkey")))
    else {
        return false;
    };
    assert!(
        sr25519::verify(&key.hotkey(), b"text", &key.sign(b"text", [1; 32])),
        "a key that is read can sign"
    );
    true
}

/// Addresses, ids, endpoints, prompts and lists of refused words.
pub(crate) fn names(input: &[u8]) -> bool {
    let _ = ShareName::parse(input);
    let Ok(text) = text::decode(input) else { return false };
    if let Ok(hotkey) = ss58::decode(&text) {
        assert_eq!(ss58::decode(&ss58::encode(&hotkey)), Ok(hotkey));
    }
    if let Ok(id) = text.parse::<TaskId>() {
        assert_eq!(id.to_string().parse::<TaskId>().ok(), Some(id));
    }
    let _ = (text.parse::<Endpoint>(), text.parse::<ChainName>(), text.parse::<SpecVersions>());
    let _ = (GatewayName::parse(&text), read_name(&text));
    if let Ok(link) = text.parse::<JoinLink>() {
        assert_eq!(link.to_string().parse(), Ok(link));
    }
    if let Ok(words) = RefusedWords::read(&text) {
        let _ = words.find(&text);
    }
    let phrases = sn17_models::open::grammar().phrases(&text, |word| word == "red");
    assert!(phrases.is_sorted_by(|one, next| one.span.end <= next.span.start), "phrases do not overlap");
    assert!(phrases.iter().all(|phrase| phrase.words.last().is_some_and(|word| word.end == phrase.span.end)));
    assert_eq!(markup_with(&text), markup_with("a"), "a prompt stays text in a page");
    let Ok(normal) = prompt::normalise(&text) else { return false };
    assert_eq!(prompt::normalise(&normal).ok(), Some(normal), "a normalised prompt stays as it is");
    true
}

/// The signs that give a shared page its structure.
fn markup_with(prompt: &str) -> String {
    let object = Object {
        prompt: Some(prompt),
        maker: "a miner",
        network: prompt,
        expires: Some("2027-01-01T00:00:00Z"),
        origin: "https://example.org",
        path: "/s/a",
    };
    let source = SourceMesh::Ready { bytes: 1 };
    (object.page(source, true) + &object.embedded(source)).matches(['<', '>', '"']).collect()
}
