//! Reads the rest of a refused request before it is answered.
//!
//! If a server closes an HTTP/1 connection with bytes unread, the connection is reset, and the reset may overtake the
//! response (RFC 9112, section 9.6). A miner whose 40 MB were refused by their headers would see a broken connection
//! instead of the reason. So the rest is read and discarded first, within limits.

use std::sync::Arc;
use std::task::{Context, Poll, ready};

use axum::Error;
use axum::body::{Body, BodyDataStream, HttpBody as _};
use axum::extract::Request;
use axum::http::Version;
use axum::http::header::EXPECT;
use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream::poll_fn;
use parking_lot::Mutex;
use sn17_core::UnixMs;

use crate::body;

/// Maximum number of bytes that are read of a refused body: the largest body of any route, 48 MiB by the default
/// policy, and some more, so that the sender of a slightly larger one still gets the reason.
const DISCARDED_BYTES_MAX: u64 = 64 << 20;
/// Maximum time to read it, in seconds. It is checked whenever a piece arrives; the host limits the wait for a piece.
const DISCARD_SECS_MAX: u64 = 30;

/// Returns the request for its handler, and access to what the handler will leave unread of its body, if anything.
pub(crate) fn watch(request: Request) -> (Request, Option<Rest>) {
    if request.body().is_end_stream() {
        return (request, None);
    }
    // HTTP/2 closes the stream and not the connection. A client that sent `Expect` waits for permission to send the
    // body.
    let is_sent_anyway = request.version() <= Version::HTTP_11 && !request.headers().contains_key(EXPECT);
    let is_bearable = body::check_announced(request.headers(), DISCARDED_BYTES_MAX).is_ok();
    if !is_sent_anyway || !is_bearable {
        return (request, None);
    }
    let (parts, body) = request.into_parts();
    let arriving = Arriving { body: body.into_data_stream(), is_over: false };
    let arriving = Arc::new(Mutex::new(arriving));
    let rest = Rest(Arc::clone(&arriving));
    let body = Body::from_stream(poll_fn(move |context| poll(&arriving, context)));
    (Request::from_parts(parts, body), Some(rest))
}

/// The part of a request's body that its handler did not read.
pub(crate) struct Rest(Arc<Mutex<Arriving>>);

impl Rest {
    /// Reads it, within limits, and discards it.
    pub(crate) async fn discard(self, now: impl Fn() -> UnixMs) {
        let until = now().plus_secs(DISCARD_SECS_MAX);
        let mut left = DISCARDED_BYTES_MAX;
        let mut rest = poll_fn(|context| poll(&self.0, context));
        while let Some(Ok(piece)) = rest.next().await {
            left = left.saturating_sub(piece.len() as u64);
            if left == 0 || now() > until {
                break;
            }
        }
    }
}

/// A body that is read by its handler, and by [`Rest::discard`] after it.
struct Arriving {
    body: BodyDataStream,
    is_over: bool,
}

/// The next piece. Always none after the end or an error.
fn poll(arriving: &Mutex<Arriving>, context: &mut Context<'_>) -> Poll<Option<Result<Bytes, Error>>> {
    let mut arriving = arriving.lock();
    if arriving.is_over {
        return Poll::Ready(None);
    }
    let piece = ready!(arriving.body.poll_next_unpin(context));
    arriving.is_over = !matches!(piece, Some(Ok(_)));
    Poll::Ready(piece)
}
