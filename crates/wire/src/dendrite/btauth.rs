//! `btauth/1`, the request signature that replaces the dendrite in bittensor 11 (AU-1, AU-2).
//!
//! The signature covers the method, the path and the body, so verification has two steps. [`Claim::read`] checks
//! everything that needs no body, and [`Claim::verify`] checks the signature.

use sn17_core::{Hotkey, UnixMs, ss58};

use super::{
    DendriteHeaders, Echo, HeaderError, NonceWindow, VerifiedDendrite, names, parse_nonce, parse_signature,
    read_timeout,
};
use crate::sr25519;

const VERSION: &str = "x-bittensor-version";
const CRYPTO: &str = "x-bittensor-crypto";
const HOTKEY: &str = "x-bittensor-hotkey";
const RECEIVER: &str = "x-bittensor-receiver";
const NONCE: &str = "x-bittensor-nonce";
const SIGNATURE: &str = "x-bittensor-signature";

/// The protocol has no uuid. With a constant one, each pair of hotkey and nonce is accepted once.
const UUID: &str = "btauth-1";

/// Why a `btauth/1` request is refused.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[non_exhaustive]
pub enum BtauthError {
    /// The header with this name is absent.
    #[error("the header {0} is missing: send all headers that `http_auth.sign` returns")]
    Missing(&'static str),
    /// The request is for another version of the protocol.
    #[error("x-bittensor-version must be 1: only btauth/1 is supported")]
    Version,
    /// The hotkey is not an sr25519 key.
    #[error("x-bittensor-crypto must be sr25519: ed25519 and other hotkeys are not supported")]
    Scheme,
    /// The request names no receiver, or another receiver than this validator.
    #[error("x-bittensor-receiver must be this validator's hotkey: sign with `receiver_ss58=\"{0}\"`")]
    Receiver(String),
    /// The signature does not match the request.
    #[error("Signature mismatch: sign the method, the path and the exact bytes of the body that you send")]
    SignatureMismatch,
    /// An error that a dendrite's headers can have too.
    #[error(transparent)]
    Header(#[from] HeaderError),
}

/// Whether a request uses `btauth`. A request that also names a dendrite hotkey is a dendrite's.
pub fn is_used<'a>(lookup: impl Fn(&str) -> Option<&'a [u8]>) -> bool {
    lookup(names::DENDRITE_HOTKEY).is_none() && (lookup(VERSION).is_some() || lookup(HOTKEY).is_some())
}

/// Well-formed, recent headers that are addressed to this validator. Anybody can have written them.
#[derive(Clone, Debug)]
pub struct Claim {
    headers: DendriteHeaders,
    window: NonceWindow,
}

impl Claim {
    /// Reads the headers that `lookup` finds by their lower-case names, and checks the receiver and the nonce's age.
    ///
    /// # Errors
    /// [`BtauthError`] for the first header that is absent or unacceptable.
    pub fn read<'a>(
        lookup: impl Fn(&str) -> Option<&'a [u8]>,
        validator: &Hotkey,
        now: UnixMs,
        window: &NonceWindow,
    ) -> Result<Self, BtauthError> {
        let text = |name: &'static str| {
            lookup(name).and_then(|value| str::from_utf8(value).ok()).ok_or(BtauthError::Missing(name))
        };
        if text(VERSION)? != "1" {
            return Err(BtauthError::Version);
        }
        if lookup(CRYPTO).is_some_and(|scheme| !scheme.eq_ignore_ascii_case(b"sr25519")) {
            return Err(BtauthError::Scheme);
        }
        let receiver = ss58::encode(validator);
        if lookup(RECEIVER) != Some(receiver.as_bytes()) {
            return Err(BtauthError::Receiver(receiver));
        }
        let headers = DendriteHeaders {
            hotkey: ss58::decode(text(HOTKEY)?).map_err(HeaderError::InvalidHotkey)?,
            axon_hotkey: *validator,
            nonce: parse_nonce(text(NONCE)?).ok_or(HeaderError::MalformedNonce)?,
            uuid: UUID.to_owned(),
            signature: parse_signature(text(SIGNATURE)?).ok_or(HeaderError::MalformedSignature)?,
            timeout_secs: read_timeout(lookup(names::TIMEOUT))?,
            echo: Echo::default(),
        };
        // A nonce in seconds or milliseconds looks like the uptime that early dendrites sent.
        headers.check_nonce(now, window).map_err(|error| {
            if error == HeaderError::OutdatedClient { HeaderError::MalformedNonce } else { error }
        })?;
        Ok(Self { headers, window: *window })
    }

    /// The hotkey that the request names. Nothing may be charged to this hotkey before [`Self::verify`] succeeds.
    pub const fn unverified_hotkey(&self) -> Hotkey {
        self.headers.hotkey
    }

    /// Verifies the signature. `method` is in upper case, and `target` is the path with any query.
    ///
    /// Like [`DendriteHeaders::verify`], this does not detect replays.
    ///
    /// # Errors
    /// [`BtauthError::SignatureMismatch`] if the hotkey has not signed exactly this request.
    pub fn verify(
        &self,
        method: &str,
        target: &str,
        body_sha256: &[u8; 32],
    ) -> Result<VerifiedDendrite, BtauthError> {
        let DendriteHeaders { hotkey, axon_hotkey, nonce, signature, .. } = &self.headers;
        let (hash, sender, receiver) =
            (hex::encode(body_sha256), ss58::encode(hotkey), ss58::encode(axon_hotkey));
        let message = format!("btauth/1\nsr25519\n{method}\n{target}\n{hash}\n{nonce}\n{sender}\n{receiver}");
        if !sr25519::verify(hotkey, message.as_bytes(), signature) {
            return Err(BtauthError::SignatureMismatch);
        }
        Ok(self.headers.verified(&self.window))
    }
}
