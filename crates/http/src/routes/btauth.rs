//! Verifies a `btauth/1` request before its handler runs (AU-1).
//!
//! The signature covers the body, so the body is buffered first, in memory that no dendrite's request needs. If an edge is short
//! of that memory, the edge streams a submission to the stack instead.

mod buffer;

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use axum::body::{Body, BodyDataStream};
use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use futures_channel::oneshot;
use futures_util::{StreamExt as _, stream};
use sha2::{Digest as _, Sha256};
use sn17_core::ss58;
use sn17_wire::dendrite::VerifiedDendrite;
use sn17_wire::dendrite::btauth::Claim;

use super::forwarding::{forward_submission, is_forwardable_submission};
use super::methods::Handle;
use crate::body::{BodyError, MEMORY_RETRY_SECS, UNMETERED_BYTES, announced_bytes};
use crate::endpoint::Endpoint;
use crate::refusal::Refusal;
use crate::unverified::{NotKept, NotStored, Overflow, Sender};
use crate::{Server, remote_ip};
use buffer::Buffer;

/// Wraps the handler of a miner's route, which then gets a `VerifiedDendrite` for both kinds of signature.
pub(super) fn verifying(handle: Handle) -> Handle {
    Arc::new(move |mut request: Request, server| {
        let Some(claim) = request.extensions_mut().remove::<Claim>() else { return handle(request, server) };
        let response = verify_and_handle(Arc::clone(&handle), claim, request, server);
        Box::pin(async { response.await.into_response() })
    })
}

async fn verify_and_handle(
    handle: Handle,
    claim: Claim,
    request: Request,
    server: Arc<Server>,
) -> Result<Response, Refusal> {
    let hotkey = claim.unverified_hotkey();
    if !server.app.signs_for_miner(hotkey).await? {
        let message = format!("the hotkey {} is not registered on this network", ss58::encode(&hotkey));
        return Err(Refusal::new(StatusCode::FORBIDDEN, "unregistered", message));
    }
    let mut upload = Upload::new(server, claim, request)?;
    let mut buffer = upload.new_buffer();
    while let Some(chunk) = upload.next_chunk().await? {
        match buffer.push(&chunk).await {
            Ok(()) => {}
            Err(NotStored::Full) => return forward(upload, buffer, chunk).await,
            Err(NotStored::Evicted | NotStored::Busy) => return Err(evicted()),
        }
    }
    let caller = upload.verify()?;
    let Upload { server, mut parts, sender, .. } = upload;
    parts.extensions.insert(caller);
    buffer.mark_verified().map_err(refusal_of)?;
    let pooled = buffer.pooled();
    if let Some(pooled) = &pooled {
        parts.extensions.insert(Arc::clone(pooled));
    }
    let request = Request::from_parts(parts, Body::from_stream(buffer.into_stream()));
    let response = handle(request, Arc::clone(&server)).await;
    if response.status().is_success() {
        // Not earlier, because anybody can replay a recorded request from another address.
        server.unverified.remember(sender);
    } else if pooled.is_some_and(|pooled| pooled.is_evicted()) {
        return Err(evicted());
    }
    Ok(response)
}

/// A request whose body is arriving.
struct Upload {
    server: Arc<Server>,
    claim: Claim,
    parts: Parts,
    sender: Sender,
    chunks: BodyDataStream,
    hasher: Sha256,
    bytes: u64,
    bytes_max: u64,
}

impl Upload {
    fn new(server: Arc<Server>, claim: Claim, request: Request) -> Result<Self, Refusal> {
        let (parts, body) = request.into_parts();
        let bytes_max =
            Endpoint::body_bytes_max_of(&parts.extensions).min(server.unverified.body_bytes_max());
        check_size(announced_bytes(&parts.headers).unwrap_or(0), bytes_max)?;
        let sender = Sender { hotkey: claim.unverified_hotkey(), address: address_of(&parts) };
        let (chunks, hasher) = (body.into_data_stream(), Sha256::new());
        Ok(Self { server, claim, parts, sender, chunks, hasher, bytes: 0, bytes_max })
    }

    fn new_buffer(&self) -> Buffer {
        let overflow = if is_forwardable_submission(&self.server, &self.parts) {
            Overflow::Forward
        } else if self.server.options.sleep.is_some() {
            Overflow::Wait
        } else {
            Overflow::Evict
        };
        let announced = announced_bytes(&self.parts.headers);
        Buffer::new(Arc::clone(&self.server), self.sender, overflow, announced, self.bytes_max)
    }

    /// Never returns an empty chunk.
    async fn next_chunk(&mut self) -> Result<Option<Bytes>, Refusal> {
        while let Some(chunk) = self.chunks.next().await {
            let chunk =
                chunk.map_err(|_| self.refuse("an unverified upload was not finished", BodyError::Broken))?;
            self.bytes += chunk.len() as u64;
            check_size(self.bytes, self.bytes_max)
                .map_err(|refusal| self.refuse("an unverified upload is too large", refusal))?;
            self.hasher.update(&chunk);
            if !chunk.is_empty() {
                return Ok(Some(chunk));
            }
        }
        Ok(None)
    }

    /// Call this after the last chunk.
    fn verify(&self) -> Result<VerifiedDendrite, Refusal> {
        let Self { server, parts, .. } = self;
        let sha256 = self.hasher.clone().finalize().into();
        let caller =
            self.claim.verify(parts.method.as_str(), &target(&parts.uri), &sha256).map_err(|error| {
                let refusal = server.wrong_signature(parts).unwrap_or_else(|| error.into());
                self.refuse("an upload has a wrong signature", refusal)
            })?;
        // The handler would refuse this request too, but as a replay.
        if server.app.now() >= caller.nonce_expires() {
            let message =
                "the nonce expired during the upload: send a smaller body, or use a faster connection";
            return Err(Refusal::new(StatusCode::UNAUTHORIZED, "nonce_window", message).upholding("AU-2"));
        }
        server.check_miner_rate(&caller)?;
        Ok(caller)
    }

    /// Logs only large bodies, so that a line in the log costs its sender more than the operator.
    fn refuse(&self, event: &'static str, refusal: impl Into<Refusal>) -> Refusal {
        if self.bytes > UNMETERED_BYTES as u64 {
            self.server.unverified.warn(self.sender, self.bytes, event, self.server.app.now());
        }
        refusal.into()
    }
}

/// Streams the buffered start, `chunk` and the rest of the body to the stack.
async fn forward(upload: Upload, buffer: Buffer, chunk: Bytes) -> Result<Response, Refusal> {
    let (server, parts) = (Arc::clone(&upload.server), upload.parts.clone());
    let pooled = buffer.pooled().inspect(|pooled| pooled.mark_forwarding());
    let (refuse, mut refusal) = oneshot::channel();
    let rest = stream::try_unfold(Some(Relay { upload, withheld: chunk, refuse }), Relay::next);
    let response =
        forward_submission(&server, parts, Body::from_stream(buffer.into_stream().chain(rest))).await;
    match refusal.try_recv() {
        Ok(Some(refusal)) => Err(refusal),
        _ if response.is_err() && pooled.is_some_and(|pooled| pooled.is_evicted()) => Err(evicted()),
        _ => response,
    }
}

/// Passes a body on, but its last chunk only if the signature is right. Lambda is not invoked for an incomplete request.
struct Relay {
    upload: Upload,
    withheld: Bytes,
    refuse: oneshot::Sender<Refusal>,
}

impl Relay {
    async fn next(relay: Option<Self>) -> io::Result<Option<(Bytes, Option<Self>)>> {
        let Some(mut relay) = relay else { return Ok(None) };
        let refusal = match relay.upload.next_chunk().await {
            Ok(Some(chunk)) => return Ok(Some((std::mem::replace(&mut relay.withheld, chunk), Some(relay)))),
            Ok(None) => match relay.upload.verify() {
                Ok(_) => return Ok(Some((relay.withheld, None))),
                Err(refusal) => refusal,
            },
            Err(refusal) => refusal,
        };
        // An error means that the request has ended.
        let _ = relay.refuse.send(refusal);
        Err(io::ErrorKind::InvalidData.into())
    }
}

/// Spin does not know the sender's address. It runs behind a proxy, which appends the address to `x-forwarded-for`.
fn address_of(parts: &Parts) -> Option<IpAddr> {
    remote_ip(&parts.extensions).or_else(|| {
        let list = parts.headers.get_all("x-forwarded-for").iter().next_back()?.to_str().ok()?;
        list.rsplit(',').next()?.trim().parse().ok()
    })
}

/// The path and the query. A host that rebuilds the URL may add an empty query, which the miner has not signed.
fn target(uri: &Uri) -> String {
    match uri.query() {
        None | Some("") => uri.path().to_owned(),
        Some(query) => format!("{}?{query}", uri.path()),
    }
}

fn check_size(bytes: u64, bytes_max: u64) -> Result<(), Refusal> {
    if bytes > bytes_max {
        let message =
            format!("body is larger than {bytes_max} bytes, this host's limit for btauth/1 requests");
        return Err(Refusal::too_large(message));
    }
    Ok(())
}

fn refusal_of(error: NotKept) -> Refusal {
    match error {
        NotKept::TooMany => {
            Refusal::too_many("submission_line", "too many submissions at once", MEMORY_RETRY_SECS)
        }
        NotKept::Evicted => evicted(),
    }
}

fn evicted() -> Refusal {
    let message = "too many btauth/1 requests are being received: sign this request again, and retry";
    Refusal::busy("btauth_memory", message, MEMORY_RETRY_SECS).upholding("IN-1")
}
