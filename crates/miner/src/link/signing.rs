//! Signs and sends requests of the subnet's protocol.

use std::sync::atomic::Ordering;
use std::time::Duration;

use reqwest::header::CONTENT_TYPE;
use sn17_core::ss58;
use sn17_program::host;
use sn17_teams::model::miner::IDENTITY_HEADER;
use sn17_wire::dendrite::proof_to_query;
use sn17_wire::inputs::PULL_VIEW_PATH;
use sn17_wire::synapse::{DendriteRequest, Signing};

use super::connection::{BufferedResponse, Link, RETRY_AFTER_MAX};
use super::error::LinkError;

/// The media type of an image in a request or a response.
pub(super) const BINARY: &str = "application/octet-stream";

impl Link {
    /// Whether a proxy in front of the validator drops the headers with the signature. Known after the first request.
    pub(crate) fn is_signed_in_url(&self) -> bool {
        self.is_signed_in_url.load(Ordering::Relaxed)
    }

    fn signed(&self, build: impl FnOnce(&Signing<'_>) -> DendriteRequest) -> DendriteRequest {
        let nonce = self.next_nonce();
        let randomness = host::random_secret();
        build(&Signing { keypair: &self.keypair, ip: "0.0.0.0", nonce, uuid: &self.uuid, randomness })
    }

    /// The current time in nanoseconds, or the last nonce plus one if that is greater.
    fn next_nonce(&self) -> u64 {
        let now = now_nanos();
        let last = self.nonce.fetch_max(now, Ordering::Relaxed);
        if last < now { now } else { self.nonce.fetch_add(1, Ordering::Relaxed) + 1 }
    }

    /// Sends a signed request. Proxies such as nginx drop the signature headers, whose names contain underscores.
    /// After a 401 response, the request is therefore retried with the signature in the URL, as `sn17 redirector` sends it.
    pub(super) async fn send_signed(
        &self,
        build: impl Fn(&Signing<'_>) -> DendriteRequest,
        timeout: Duration,
    ) -> Result<BufferedResponse, LinkError> {
        self.retry_after.wait_at_most(self.pause_max().unwrap_or(RETRY_AFTER_MAX)).await;
        let is_in_url = self.is_signed_in_url();
        let first = self.send(self.signed(&build), is_in_url, timeout).await?;
        if is_in_url || first.0 != 401 {
            return Ok(first);
        }
        let second = self.send(self.signed(&build), true, timeout).await?;
        if second.0 == 401 {
            return Ok(first);
        }
        self.is_signed_in_url.store(true, Ordering::Relaxed);
        Ok(second)
    }

    async fn send(
        &self,
        request: DendriteRequest,
        is_signed_in_url: bool,
        timeout: Duration,
    ) -> Result<BufferedResponse, LinkError> {
        let mut url = format!("{}{}", self.base, request.path);
        let header = |name: &str| request.headers.iter().find(|(known, _)| *known == name);
        if is_signed_in_url && let Some(proof) = proof_to_query(|name| Some(header(name)?.1.as_bytes())) {
            url = format!("{url}?{proof}");
        }
        let mut builder = self.client.post(url).timeout(timeout).body(request.body);
        for (name, value) in request.headers {
            builder = builder.header(name, value);
        }
        let mut response = builder.send().await.map_err(|error| self.transport_error(error))?;
        let (status, headers, body) = self.read_response(&mut response).await?;
        let media_type = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let is_view = request.path == PULL_VIEW_PATH && media_type == BINARY;
        if !media_type.contains("json") && !is_view {
            return Err(self.foreign_response_error(status, &body));
        }
        let identity = headers.get(IDENTITY_HEADER).and_then(|value| ss58::decode(value.to_str().ok()?).ok());
        if let Some(identity) = identity {
            self.identity.get_or_init(|| identity);
        }
        Ok((status, headers, body))
    }
}

pub(super) fn now_nanos() -> u64 {
    let since_epoch = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since_epoch.as_nanos()).unwrap_or(u64::MAX)
}
