//! The HTTP client for one validator, and the state that its requests share.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use reqwest::header::HeaderMap;
use reqwest::{Client, Response};
use sn17_core::Hotkey;
use sn17_program::asked_pause::AskedPause;
use sn17_program::host;
use sn17_program::proxy::{self, Proxy};
use sn17_wire::members::JoinLink;
use sn17_wire::report::ABSENT_AFTER_HEADER;
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::Axon;

use super::error::{LinkError, RESPONSE_BYTES_MAX, excerpt};

/// Timeout of a pull, long enough for an image over a slow connection.
pub(super) const PULL_TIMEOUT: Duration = Duration::from_secs(60);
/// Default timeout of a request. No validator takes longer to respond.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(310);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Upper limit on the `Retry-After` delay of a busy validator.
pub(super) const RETRY_AFTER_MAX: Duration = Duration::from_secs(60);
/// Maximum backoff on an on-demand network. It is short because clients are waiting as soon as the network resumes.
const ON_DEMAND_BACKOFF_MAX: Duration = Duration::from_secs(4);

/// A miner's connection to one validator. Like a dendrite of bittensor's SDK, it keeps the same uuid and sends
/// increasing nonces.
#[derive(Debug)]
pub struct Link {
    pub(crate) axon: Axon,
    pub(crate) keypair: Arc<Keypair>,
    /// Set if the key signs for a miner that was registered with another hotkey.
    pub(super) identity: OnceLock<Hotkey>,
    /// A larger splat is staged in the validator's bucket. `u64::MAX` if the validator does not offer that.
    pub(super) inline_bytes_max: AtomicU64,
    /// The validator's URL, without a path.
    pub(crate) base: String,
    pub(crate) is_invited: bool,
    /// Seconds without a request after which an on-demand network marks the miner offline; 0 for other networks.
    pub(super) offline_after_secs: AtomicU64,
    pub(crate) client: Client,
    pub(super) uuid: String,
    pub(super) nonce: AtomicU64,
    /// The proxy that requests to the validator go through.
    proxy: Option<Proxy>,
    /// Whether the signature must be repeated in the URL to reach the validator.
    pub(super) is_signed_in_url: AtomicBool,
    pub(super) retry_after: AskedPause,
}

/// The status, headers and complete body of a response.
pub(super) type BufferedResponse = (u16, HeaderMap, Vec<u8>);

impl Link {
    pub fn new(axon: Axon, keypair: Arc<Keypair>) -> anyhow::Result<Self> {
        Self::at(format!("http://{}:{}", axon.ip, axon.port), None, axon, keypair)
    }

    /// Creates a connection to a validator that is given by its URL.
    pub(crate) fn at_url(url: String, axon: Axon, keypair: Arc<Keypair>) -> anyhow::Result<Self> {
        Self::at(url, None, axon, keypair)
    }

    /// Sets the identity that the key signs for.
    #[must_use]
    pub fn with_identity(self, identity: Hotkey) -> Self {
        Self { identity: identity.into(), ..self }
    }

    /// The hotkey under which the validator knows this miner. It stays the same when the miner gets a new key. The validator
    /// reports the identity in its response to a submission, such as the one that checks the registration.
    pub(crate) fn identity(&self) -> Hotkey {
        self.identity.get().copied().unwrap_or_else(|| self.keypair.hotkey())
    }

    /// Creates a connection from an invitation, and trusts the certificate that the invitation pins.
    pub(crate) fn invited(link: &JoinLink, keypair: Arc<Keypair>) -> anyhow::Result<Self> {
        sn17_outbound::check_secrecy(&link.url)?;
        let url = reqwest::Url::parse(&link.url)?;
        let (ip, port) =
            (url.host_str().unwrap_or_default().to_owned(), url.port_or_known_default().unwrap_or_default());
        let axon = Axon { ip, port, hotkey: link.validator };
        Ok(Self { is_invited: true, ..Self::at(link.url.clone(), link.certificate, axon, keypair)? })
    }

    fn at(base: String, pin: Option<[u8; 32]>, axon: Axon, keypair: Arc<Keypair>) -> anyhow::Result<Self> {
        let proxy = Proxy::of(&base);
        let client = pin
            .into_iter()
            .try_fold(proxy::client_for(&axon.ip, proxy.as_ref()), sn17_program::trust::pin)?;
        let client = client.timeout(RESPONSE_TIMEOUT).connect_timeout(CONNECT_TIMEOUT);
        let client = sn17_outbound::client_of(&axon.ip, client)?;
        let uuid = sn17_core::TaskId(host::random()).to_string();
        let is_signed_in_url = AtomicBool::new(false);
        let nonce = AtomicU64::new(0);
        let retry_after = AskedPause::at_most(RETRY_AFTER_MAX);
        let offline_after_secs = AtomicU64::new(0);
        Ok(Self {
            axon,
            keypair,
            identity: OnceLock::new(),
            inline_bytes_max: AtomicU64::new(u64::MAX),
            base,
            is_invited: false,
            offline_after_secs,
            client,
            uuid,
            nonce,
            proxy,
            is_signed_in_url,
            retry_after,
        })
    }

    /// The maximum backoff between attempts, or `None` for the default. An invited miner gets the on-demand limit
    /// from the start, because most networks that invite miners are on-demand networks.
    pub(crate) fn pause_max(&self) -> Option<Duration> {
        let guest_limit = self.is_invited.then_some(ON_DEMAND_BACKOFF_MAX);
        self.heartbeat_interval().map(|interval| interval.min(ON_DEMAND_BACKOFF_MAX)).or(guest_limit)
    }

    /// The time between two heartbeats. `None` unless the last pull or the rules identified an on-demand network.
    pub(crate) fn heartbeat_interval(&self) -> Option<Duration> {
        Some(Duration::from_secs(self.offline_after_secs.load(Ordering::Relaxed)) / 6)
            .filter(|interval| !interval.is_zero())
    }

    pub(crate) fn is_on_demand(&self) -> bool {
        self.heartbeat_interval().is_some()
    }

    pub(super) async fn read_response(&self, response: &mut Response) -> Result<BufferedResponse, LinkError> {
        self.retry_after.note(response);
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        let body = sn17_outbound::read_within(response, RESPONSE_BYTES_MAX).await;
        let body = body.map_err(|error| self.transport_error(error))?;
        Ok((status, headers, body.ok_or(LinkError::ResponseTooLarge)?))
    }

    pub(super) fn transport_error(&self, mut error: reqwest::Error) -> LinkError {
        // The query may contain the signature, which must not appear in logs.
        if let Some(url) = error.url_mut() {
            url.set_query(None);
        }
        match sn17_outbound::refused(&error) {
            Some(refused) => LinkError::Redirected(refused.clone()),
            None => LinkError::Unreachable(error, self.proxy.clone()),
        }
    }

    pub(super) fn foreign_response_error(&self, status: u16, body: &[u8]) -> LinkError {
        LinkError::Foreign { status, words: excerpt(body), proxy: self.proxy.clone() }
    }
}

pub(super) fn parse_offline_after(headers: &HeaderMap) -> Option<u64> {
    headers.get(ABSENT_AFTER_HEADER)?.to_str().ok()?.parse().ok()
}
