//! The prompt collector's routes: generators submit prompts, and validators fetch them with a signed request.
//!
//! The bodies and the signed text match those of the original collector and of the validators that call it. The
//! original ignores the nonce; here the nonce is a time within a window and is accepted once (AU-2).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use sn17_core::{Hotkey, UnixMs, ss58};

use crate::dendrite::NonceWindow;
use crate::sr25519::{self, Keypair};

/// The body of `POST /submit`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubmitPrompts {
    /// The prompts, as they were written.
    pub prompts: Vec<String>,
}

/// The answer to [`GetPrompts`]; it borrows the prompts.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct PromptsReply<'a, Text> {
    /// The prompts.
    pub prompts: &'a [Text],
}

/// The body of a request for prompts. It is not verified yet: see [`GetPrompts::verify`].
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetPrompts {
    /// The validator's ss58 address.
    pub hotkey: String,
    /// When it was signed: seconds, milliseconds, microseconds or nanoseconds since the epoch. Validators send
    /// nanoseconds.
    pub nonce: u64,
    /// sr25519 signature of the nonce's decimal digits followed directly by the address, as padded base64.
    pub signature: String,
}

impl core::fmt::Debug for GetPrompts {
    /// Omits the signature, which must not appear in logs.
    fn fmt(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        formatter
            .debug_struct("GetPrompts")
            .field("hotkey", &self.hotkey)
            .field("nonce", &self.nonce)
            .finish_non_exhaustive()
    }
}

/// The sender of a verified request. Replays are not detected here: the ledger checks that the nonce is new.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PromptReader {
    /// The validator.
    pub hotkey: Hotkey,
    /// The nonce, as it was sent.
    pub nonce: u64,
    /// From this instant on, the nonce is refused as too old.
    pub expires: UnixMs,
}

/// Why a request for prompts is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GetPromptsError {
    /// The signature does not match the hotkey, nonce and address, or the hotkey or signature is malformed. The text is
    /// the original collector's.
    #[error("Invalid signature provided.")]
    Signature,
    /// The nonce is older than the window.
    #[error("the nonce is too old: sign the current time")]
    TooOld,
    /// The nonce is too far in the future.
    #[error("the nonce is too far ahead: sign the current time")]
    TooFarAhead,
}

impl GetPrompts {
    /// Signs a request. `nonce` is the current time, preferably in nanoseconds since the epoch; `randomness` is as for
    /// [`Keypair::sign`].
    pub fn sign(keypair: &Keypair, nonce: u64, randomness: [u8; 32]) -> Self {
        let hotkey = ss58::encode(&keypair.hotkey());
        let signature = keypair.sign(format!("{nonce}{hotkey}").as_bytes(), randomness);
        Self { hotkey, nonce, signature: STANDARD.encode(signature) }
    }

    /// Verifies that `hotkey` sent this request within `window` of `now`.
    ///
    /// # Errors
    /// [`GetPromptsError`]. The signature is checked before the time.
    pub fn verify(&self, now: UnixMs, window: &NonceWindow) -> Result<PromptReader, GetPromptsError> {
        let hotkey = ss58::decode(&self.hotkey).map_err(|_| GetPromptsError::Signature)?;
        let signature = STANDARD.decode(&self.signature).map_err(|_| GetPromptsError::Signature)?;
        let signature = signature.as_slice().try_into().map_err(|_| GetPromptsError::Signature)?;
        let signed = format!("{}{}", self.nonce, self.hotkey);
        if !sr25519::verify(&hotkey, signed.as_bytes(), signature) {
            return Err(GetPromptsError::Signature);
        }
        let signed_at = time_of(self.nonce);
        let expires = signed_at.plus_secs(window.delta_secs.saturating_add(window.timeout_secs_max));
        if now > expires {
            return Err(GetPromptsError::TooOld);
        }
        if signed_at > now.plus_secs(window.ahead_secs_max) {
            return Err(GetPromptsError::TooFarAhead);
        }
        // The nonce is still accepted at `expires` itself, so it is refused from one millisecond later.
        Ok(PromptReader { hotkey, nonce: self.nonce, expires: UnixMs(expires.0.saturating_add(1)) })
    }
}

/// Converts a nonce to a time; its magnitude tells the unit. The ranges are unambiguous for times from 1973 to 5138 (to
/// 2554 in nanoseconds, where `u64` ends).
const fn time_of(nonce: u64) -> UnixMs {
    UnixMs(match nonce {
        0..100_000_000_000 => nonce * 1_000,
        100_000_000_000..100_000_000_000_000 => nonce,
        100_000_000_000_000..100_000_000_000_000_000 => nonce / 1_000,
        100_000_000_000_000_000.. => nonce / 1_000_000,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: UnixMs = UnixMs::from_secs(1_800_000_000);
    const WINDOW: NonceWindow = NonceWindow { delta_secs: 4, timeout_secs_max: 300, ahead_secs_max: 60 };

    fn keypair() -> Keypair {
        Keypair::from_mini_secret(&[7; 32])
    }

    fn verify(nonce: u64) -> Result<UnixMs, GetPromptsError> {
        let request = GetPrompts::sign(&keypair(), nonce, [1; 32]);
        request.verify(NOW, &WINDOW).map(|reader| reader.expires)
    }

    #[test]
    fn au_2_a_nonce_is_a_time_in_any_unit_and_within_the_window() {
        let expires = Ok(UnixMs(NOW.0 + 304_001));
        for nonce in [1_800_000_000, 1_800_000_000_000, 1_800_000_000_000_000, 1_800_000_000_000_000_000] {
            assert_eq!(verify(nonce), expires, "{nonce}");
        }
        let at = |secs: i64| verify((1_800_000_000_i64 + secs).unsigned_abs() * 1_000_000_000);
        assert_eq!(at(-304), Ok(UnixMs(NOW.0 + 1)), "until the very last instant");
        assert_eq!((at(-305), at(61)), (Err(GetPromptsError::TooOld), Err(GetPromptsError::TooFarAhead)));
        assert!(at(60).is_ok());
        for nonce in [0, 7, u64::MAX] {
            assert!(verify(nonce).is_err(), "{nonce} is no time of ours");
        }
    }

    #[test]
    fn au_1_nothing_but_the_hotkeys_own_signature_counts() {
        let good = GetPrompts::sign(&keypair(), 1_800_000_000, [1; 32]);
        assert_eq!(good.verify(NOW, &WINDOW).unwrap().hotkey, keypair().hotkey());
        let other = ss58::encode(&Keypair::from_mini_secret(&[8; 32]).hotkey());
        for bad in [
            GetPrompts { hotkey: other, ..good.clone() },
            GetPrompts { hotkey: "nobody".to_owned(), ..good.clone() },
            GetPrompts { nonce: good.nonce + 1, ..good.clone() },
            GetPrompts { signature: String::new(), ..good.clone() },
            GetPrompts { signature: STANDARD.encode([7; 64]), ..good.clone() },
            GetPrompts { signature: format!("{}A", good.signature), ..good.clone() },
        ] {
            assert_eq!(bad.verify(NOW, &WINDOW), Err(GetPromptsError::Signature), "{bad:?}");
        }
        let stale = GetPrompts { signature: String::new(), nonce: 1, ..good };
        assert_eq!(stale.verify(NOW, &WINDOW), Err(GetPromptsError::Signature), "a stranger learns no more");
    }
}
