//! The HTTP client for one validator, and the state that its requests share.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use reqwest::header::HeaderMap;
use reqwest::{Client, Response};
use sn17_program::asked_pause::AskedPause;
use sn17_program::host;
use sn17_program::proxy::{self, Proxy};
use sn17_wire::members::JoinLink;
use sn17_wire::report::ABSENT_AFTER_HEADER;
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::Axon;

use super::error::{ANSWER_BYTES_MAX, LinkError, words_of};

/// Timeout of a pull, for a picture over a slow connection.
pub(super) const PULLED_WITHIN: Duration = Duration::from_secs(60);
/// Timeout of any other request. No validator takes longer to answer.
pub(crate) const ANSWER_WITHIN: Duration = Duration::from_secs(310);
const CONNECT_WITHIN: Duration = Duration::from_secs(10);
/// Longest pause that a busy validator gets.
pub(super) const ASKED_PAUSE_MAX: Duration = Duration::from_secs(60);
/// The same for a network on demand, whose clients wait as soon as it is resumed.
const ON_DEMAND_PAUSE_MAX: Duration = Duration::from_secs(4);

/// A miner's connection to one validator. Like a dendrite of bittensor's SDK, it keeps the same uuid and sends
/// increasing nonces.
#[derive(Debug)]
pub struct Link {
    pub(crate) axon: Axon,
    pub(crate) keypair: Arc<Keypair>,
    /// The validator's URL, without a path.
    pub(crate) base: String,
    pub(crate) is_invited: bool,
    /// After so many seconds without a request a network on demand takes the miner for absent; 0 for other networks.
    pub(super) absent_secs: AtomicU64,
    pub(crate) client: Client,
    pub(super) uuid: String,
    pub(super) nonce: AtomicU64,
    /// The proxy that requests to the validator go through.
    proxy: Option<Proxy>,
    /// Whether the validator gets the signature only if the URL has it too.
    pub(super) is_signed_in_url: AtomicBool,
    pub(super) asked_pause: AskedPause,
}

/// An answer that may be a validator's: status, headers and body.
pub(super) type Answer = (u16, HeaderMap, Vec<u8>);

impl Link {
    pub fn new(axon: Axon, keypair: Arc<Keypair>) -> anyhow::Result<Self> {
        Self::at(format!("http://{}:{}", axon.ip, axon.port), None, axon, keypair)
    }

    /// A connection to the network of an invitation, which trusts the certificate that is pinned in it.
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
        let client = client.timeout(ANSWER_WITHIN).connect_timeout(CONNECT_WITHIN);
        let client = sn17_outbound::client_of(&axon.ip, client)?;
        let uuid = sn17_core::TaskId(host::random()).to_string();
        let is_signed_in_url = AtomicBool::new(false);
        let (nonce, asked_pause) = (AtomicU64::new(0), AskedPause::at_most(ASKED_PAUSE_MAX));
        let absent_secs = AtomicU64::new(0);
        Ok(Self {
            axon,
            keypair,
            base,
            is_invited: false,
            absent_secs,
            client,
            uuid,
            nonce,
            proxy,
            is_signed_in_url,
            asked_pause,
        })
    }

    /// The longest pause between two tries of a request, if the network needs a short one. A guest's is mostly on demand.
    pub(crate) fn pause_max(&self) -> Option<Duration> {
        let of_guest = self.is_invited.then_some(ON_DEMAND_PAUSE_MAX);
        self.heartbeat_interval().map(|interval| interval.min(ON_DEMAND_PAUSE_MAX)).or(of_guest)
    }

    /// The time between two heartbeats. None unless the last pull or the rules have shown a network on demand.
    pub(crate) fn heartbeat_interval(&self) -> Option<Duration> {
        Some(Duration::from_secs(self.absent_secs.load(Ordering::Relaxed)) / 6)
            .filter(|interval| !interval.is_zero())
    }

    pub(crate) fn is_on_demand(&self) -> bool {
        self.heartbeat_interval().is_some()
    }

    pub(super) async fn received(&self, response: &mut Response) -> Result<Answer, LinkError> {
        self.asked_pause.note(response);
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        let body = sn17_outbound::read_within(response, ANSWER_BYTES_MAX).await;
        let body = body.map_err(|error| self.failure(error))?;
        Ok((status, headers, body.ok_or(LinkError::Endless)?))
    }

    pub(super) fn failure(&self, mut error: reqwest::Error) -> LinkError {
        // The signature in it is for the validator alone.
        if let Some(url) = error.url_mut() {
            url.set_query(None);
        }
        match sn17_outbound::refused(&error) {
            Some(refused) => LinkError::Redirected(refused.clone()),
            None => LinkError::Unreachable(error, self.proxy.clone()),
        }
    }

    pub(super) fn foreign(&self, status: u16, body: &[u8]) -> LinkError {
        LinkError::Foreign { status, words: words_of(body), proxy: self.proxy.clone() }
    }
}

pub(super) fn absent_secs_in(headers: &HeaderMap) -> Option<u64> {
    headers.get(ABSENT_AFTER_HEADER)?.to_str().ok()?.parse().ok()
}
