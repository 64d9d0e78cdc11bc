//! Checks who calls a route.

use axum::extract::FromRequestParts;
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, StatusCode};
use sn17_app::Caller;
use sn17_core::UnixMs;
use sn17_wire::client::{ClientError, missing_api_key, read_api_key};
use sn17_wire::dendrite::btauth::{self, Claim};
use sn17_wire::dendrite::{DendriteHeaders, HeaderError, NonceWindow, VerifiedDendrite, header_in_query};
use sn17_wire::v1::ProblemKind;

use crate::body::check_announced;
use crate::endpoint::{Access, Endpoint};
use crate::limiter::Rule;
use crate::refusal::{Refusal, Words};
use crate::reply::{parameter, parameter_names};
use crate::signed_url::{IsSigned, SIGNATURE};
use crate::upstream::ARRIVED_AT_EDGE;
use crate::{InClear, Server, remote_network};

const API_KEY: HeaderName = HeaderName::from_static("x-api-key");
const ADMIN_KEY: HeaderName = HeaderName::from_static("x-admin-key");
/// How the names of the headers begin that a miner signs.
const SIGNED_HEADERS: &str = "bt_header_";

/// The caller of a route that does not let everybody in, as [`Access`] says it.
pub(crate) struct Known<T>(pub(crate) T);

impl<S: Send + Sync, T: Clone + Send + Sync + 'static> FromRequestParts<S> for Known<T> {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Refusal> {
        // It is there: a route whose access finds another caller does not compile.
        parts.extensions.remove().map(Self).ok_or_else(|| Refusal::internal("caller"))
    }
}

/// Lets a request through to its handler, which then knows the caller, or refuses it.
pub(crate) async fn check(server: &Server, access: Access, parts: &mut Parts) -> Result<(), Refusal> {
    match access {
        Access::Anyone | Access::Forwarded => {}
        Access::Public => server.check_public(parts)?,
        Access::Operator => server.check_admin(parts)?,
        Access::Hotkey => {
            // Results are large: a sender learns at once that one is too large, whatever its signature is worth.
            check_announced(&parts.headers, Endpoint::body_bytes_max_of(&parts.extensions))?;
            if server.options.upstream.is_some() {
                parts.headers.insert(ARRIVED_AT_EDGE, server.app.now().0.into());
            }
            if btauth::is_used(|name| signed_header(parts, name)) {
                let claim = server.read_claim(parts)?;
                parts.extensions.insert(claim);
            } else {
                let caller = server.verify(parts)?;
                parts.extensions.insert(caller);
            }
        }
        Access::File if is_signed_instead_of_keyed(parts) => {
            let caller = Box::pin(server.signer(parts)).await?;
            parts.extensions.insert(caller);
            parts.extensions.insert(IsSigned);
        }
        Access::Client | Access::File => {
            let caller = server.caller(parts).await?;
            parts.extensions.insert(caller);
        }
        Access::ClientWithTask => {
            let caller = server.caller(parts).await;
            let caller = caller.map_err(|refusal| server.unauthorised_add_task(parts, refusal))?;
            parts.extensions.insert(caller);
        }
        Access::Generator => {
            let caller = server.generator(parts).await?;
            parts.extensions.insert(caller);
        }
    }
    Ok(())
}

fn is_signed_instead_of_keyed(parts: &Parts) -> bool {
    offered_api_key(parts).is_none() && parameter(parts, SIGNATURE).is_some()
}

/// The key in `x-api-key`, or else in `Authorization: Bearer KEY`. It may be empty. Other schemes are ignored, because a browser
/// behind a proxy's basic authentication sends that `Authorization` header with every request.
fn offered_api_key(parts: &Parts) -> Option<&[u8]> {
    let header = |name| parts.headers.get(name).map(|value| value.as_bytes().trim_ascii());
    header(API_KEY).or_else(|| {
        let mut words = header(AUTHORIZATION)?.splitn(2, u8::is_ascii_whitespace);
        let is_bearer = words.next()?.eq_ignore_ascii_case(b"bearer");
        is_bearer.then(|| words.next().unwrap_or_default().trim_ascii())
    })
}

/// Checks the format of an API key. A refusal names the first character that people may not find by looking, such as a
/// byte-order mark.
fn checked_api_key(key: &[u8]) -> Result<&str, Refusal> {
    let Some(index) = key.iter().position(|byte| !byte.is_ascii_graphic()) else {
        return Ok(read_api_key(Some(key))?);
    };
    let code = String::from_utf8_lossy(&key[index..]).chars().next().map_or(0, u32::from);
    let error = ClientError::MalformedApiKey;
    let message = format!(
        "{}: character {} is U+{code:04X}, which is not valid in a key; copy the key again",
        error.detail(),
        index + 1
    );
    Err(Refusal { words: Words::Plain(message.into()), kind: ProblemKind::Unauthorized, ..error.into() })
}

/// A redirector also writes a dendrite's headers into the URL, because some hosts on the way drop them.
fn signed_header<'a>(parts: &'a Parts, name: &str) -> Option<&'a [u8]> {
    let header = parts.headers.get(name).map(HeaderValue::as_bytes);
    header.or_else(|| header_in_query(parts.uri.query()?, name))
}

fn dendrite_headers(parts: &Parts) -> Result<DendriteHeaders, HeaderError> {
    DendriteHeaders::parse(|name| signed_header(parts, name))
}

impl Server {
    /// Finds the caller by the request's API key. Wrong keys are limited by address, but good keys from the same
    /// address go on working.
    async fn caller(&self, parts: &Parts) -> Result<Caller, Refusal> {
        let Some(key) = offered_api_key(parts) else {
            let parameters = parameter_names(parts);
            let names =
                parts.headers.keys().map(HeaderName::as_str).chain(parameters.iter().map(AsRef::as_ref));
            return Err(missing_api_key(names).into());
        };
        let key = checked_api_key(key)?;
        match self.app.authenticate(key).await? {
            Some(caller) => Ok(caller),
            None => Err(match self.wrong_key(parts) {
                Some(secs) => Refusal::from(ClientError::AddressRate).retry_after(secs),
                None => ClientError::UnknownApiKey.into(),
            }),
        }
    }

    /// Counts a wrong key. Returns the seconds to wait if its address has sent too many.
    pub(crate) fn wrong_key(&self, parts: &Parts) -> Option<u64> {
        let (limit, sender) = (self.options.limits.wrong_keys, remote_network(&parts.extensions));
        self.addresses.count(Rule::WrongKeys, limit, sender, self.app.now())
    }

    /// Counts an `add_task` that was refused for its key; beyond the limit the refusal becomes a 429.
    fn unauthorised_add_task(&self, parts: &Parts, refusal: Refusal) -> Refusal {
        if !matches!(refusal.status, StatusCode::UNAUTHORIZED | StatusCode::BAD_REQUEST) {
            return refusal;
        }
        let (limit, now) = (self.options.limits.unauthorised_add_task, self.app.now());
        match self.addresses.count(Rule::UnauthorisedAddTask, limit, remote_network(&parts.extensions), now) {
            Some(secs) => Refusal::from(ClientError::AddressRate).retry_after(secs),
            None => refusal,
        }
    }

    /// Finds the generator by the request's API key. The original collector refuses unknown callers with 403, never with
    /// 401.
    async fn generator(&self, parts: &Parts) -> Result<Caller, Refusal> {
        let key = parts.headers.get(API_KEY).map(|value| value.as_bytes().trim_ascii());
        if let Ok(key) = read_api_key(key)
            && let Some(caller) = self.app.authenticate(key).await?
            && caller.is_generator()
        {
            return Ok(caller);
        }
        Err(match self.wrong_key(parts) {
            Some(secs) => Refusal::too_many("address_rate", "too many requests with an invalid key", secs),
            None => Refusal::new(StatusCode::FORBIDDEN, "api_key", "Invalid API Key").upholding("AU-1"),
        })
    }

    /// Verifies who sent a request, by its headers alone (AU-1), and checks the hotkey's rate limit. Reads nothing of
    /// the body and stores nothing. Wrong signatures are limited by address, but good ones from the same address go
    /// on working.
    fn verify(&self, parts: &Parts) -> Result<VerifiedDendrite, Refusal> {
        let caller = match self.read_signed(parts) {
            Ok(caller) => caller,
            // Honest miners may have a wrong clock or an old SDK, so these errors do not count as wrong signatures.
            Err(
                error @ (HeaderError::TooOld { .. }
                | HeaderError::TooFarAhead { .. }
                | HeaderError::OutdatedClient),
            ) => return Err(error.into()),
            Err(error) => {
                return Err(self.wrong_signature(parts).unwrap_or_else(|| self.unsigned(parts, error)));
            }
        };
        self.check_miner_rate(&caller)?;
        Ok(caller)
    }

    fn read_claim(&self, parts: &Parts) -> Result<Claim, Refusal> {
        let (validator, now) = (self.app.validator(), self.arrival(parts));
        Ok(Claim::read(|name| signed_header(parts, name), &validator, now, &self.nonce_window())?)
    }

    pub(crate) fn check_miner_rate(&self, caller: &VerifiedDendrite) -> Result<(), Refusal> {
        let (limit, sender) = (self.options.limits.synapses, Some(caller.hotkey()));
        match self.miners.wait(Rule::Synapses, limit, sender, self.app.now()) {
            Some(secs) => Err(Refusal::too_many("miner_rate", "too many requests from this hotkey", secs)),
            None => Ok(()),
        }
    }

    /// The refusal of a request without a good signature. If none of the signed headers has arrived, the sender learns who
    /// has probably dropped them: what stands before this host.
    fn unsigned(&self, parts: &Parts, error: HeaderError) -> Refusal {
        if error == HeaderError::SignatureMismatch
            && dendrite_headers(parts).is_ok_and(|headers| headers.lacks_sr25519_marker())
        {
            let message = format!("{error}: sign with an sr25519 hotkey; ed25519 hotkeys are not supported");
            return Refusal { words: Words::Plain(message.into()), ..error.into() };
        }
        let is_signed = |name: &str| name.starts_with(SIGNED_HEADERS);
        let names = parameter_names(parts);
        if parts.headers.keys().any(|name| is_signed(name.as_str()))
            || names.iter().any(|name| is_signed(name))
        {
            return error.into();
        }
        let mib = self.app.policy().submissions.body_bytes_max.div_ceil(1 << 20);
        let message = format!(
            "{error} No header `{SIGNED_HEADERS}*` has arrived: a proxy in front of the validator drops headers with \
             underscores, as nginx does without `underscores_in_headers on`. For results it also needs \
             `client_max_body_size {mib}m`. With bittensor 11, send the headers that `http_auth.sign` returns."
        );
        Refusal { words: Words::Plain(message.into()), ..error.into() }
    }

    fn read_signed(&self, parts: &Parts) -> Result<VerifiedDendrite, HeaderError> {
        dendrite_headers(parts)?.verify(&self.app.validator(), self.arrival(parts), &self.nonce_window())
    }

    /// The time against which a nonce's age is checked. Lambda takes an edge's word for it, within the longest timeout. Anybody
    /// can send that header, but gains nothing: `timeout` is not signed either, and the nonce expires by the real clock (AU-2).
    fn arrival(&self, parts: &Parts) -> UnixMs {
        let now = self.app.now();
        let header = parts.headers.get(ARRIVED_AT_EDGE).filter(|_| self.options.body_limit.is_some());
        let Some(at_edge) = header.and_then(|ms| ms.to_str().ok()?.parse::<u64>().ok()) else { return now };
        let earliest = now.0.saturating_sub(self.app.policy().nonces.timeout_secs_max.saturating_mul(1000));
        UnixMs(at_edge.clamp(earliest, now.0))
    }

    /// How far a nonce may be from the current time (AU-2).
    pub(crate) fn nonce_window(&self) -> NonceWindow {
        let rules = self.app.policy().nonces;
        NonceWindow {
            delta_secs: rules.age_secs,
            timeout_secs_max: rules.timeout_secs_max,
            ahead_secs_max: rules.future_secs,
        }
    }

    /// Counts a wrong signature. Returns a refusal if its address has sent too many.
    pub(crate) fn wrong_signature(&self, parts: &Parts) -> Option<Refusal> {
        let (limit, sender) = (self.options.limits.wrong_signatures, remote_network(&parts.extensions));
        let secs = self.addresses.count(Rule::WrongSignatures, limit, sender, self.app.now())?;
        Some(Refusal::too_many("address_rate", "too many requests with an invalid signature", secs))
    }

    /// Counts a public request. Refuses it if its address has sent too many.
    fn check_public(&self, parts: &Parts) -> Result<(), Refusal> {
        let sender = remote_network(&parts.extensions);
        match self.addresses.count(Rule::Public, self.options.limits.public, sender, self.app.now()) {
            Some(secs) => Err(Refusal::too_many("address_rate", "too many requests", secs)),
            None => Ok(()),
        }
    }

    /// Refuses a request without the right admin key, and one whose key others could have read on the way.
    fn check_admin(&self, parts: &Parts) -> Result<(), Refusal> {
        if parts.extensions.get::<InClear>().is_some() {
            let message = "admin routes require https, except from the server's own machine: an admin key sent over http can be \
             intercepted, so replace the key if it was valid";
            return Err(Refusal::new(StatusCode::FORBIDDEN, "in_clear", message).upholding("AU-1"));
        }
        let offered = parts.headers.get(ADMIN_KEY).map(HeaderValue::as_bytes);
        let is_good = match (&self.options.admin_key, offered) {
            (Some(key), Some(offered)) => key.matches(offered.trim_ascii()),
            (_, _) => false,
        };
        if is_good {
            return Ok(());
        }
        match self.wrong_key(parts) {
            Some(secs) => {
                Err(Refusal::too_many("address_rate", "too many requests with an invalid key", secs))
            }
            None => {
                let refusal =
                    Refusal::new(StatusCode::UNAUTHORIZED, "admin_key", "wrong or missing admin key");
                Err(refusal.upholding("AU-1"))
            }
        }
    }
}
