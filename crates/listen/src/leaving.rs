//! Limits the time that a client may take to receive a response.
//!
//! While a response is sent, its source stays in use: an open file, or memory reserved for a conversion. If an HTTP/2
//! client stops reading, the body is not polled any more, so the body alone could not notice a timeout.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use axum::http::Response;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use http_body::{Frame, SizeHint};
use parking_lot::Mutex;
use tokio::task::AbortHandle;

/// The time limit of a response, to which its size adds more.
const TAKEN_WITHIN: Duration = Duration::from_secs(60);
/// The minimum speed for large responses, in bytes per second: a quarter of a megabit.
const BYTES_PER_SEC_MIN: u64 = 32 << 10;
/// The time limit of an event stream, which is sent for as long as there may be events: longer than any lasts.
const STREAMED_WITHIN: Duration = Duration::from_secs(1000);
/// Responses up to this size need no limit: they keep nothing else in use, and fit into the buffers on the way.
const SMALL_BYTES: u64 = 64 << 10;

/// Limits the time to send a response. After it, the body is dropped, which frees what it keeps in use.
pub(crate) fn bound(response: Response<Body>) -> Response<Body> {
    let announced = || response.headers().get(CONTENT_LENGTH)?.to_str().ok()?.parse().ok();
    let bytes: u64 = response.body().size_hint().exact().or_else(announced).unwrap_or(SMALL_BYTES + 1);
    if bytes <= SMALL_BYTES {
        return response;
    }
    let is_stream = response.headers().get(CONTENT_TYPE).is_some_and(|kind| kind == "text/event-stream");
    let within = if is_stream {
        STREAMED_WITHIN
    } else {
        TAKEN_WITHIN + Duration::from_secs(bytes / BYTES_PER_SEC_MIN)
    };
    response.map(|body| Body::new(Leaving::new(body, within)))
}

/// A body whose content is dropped after a timeout, even if the connection still holds the body.
struct Leaving {
    body: Arc<Mutex<Option<Body>>>,
    timer: AbortHandle,
}

impl Leaving {
    fn new(body: Body, within: Duration) -> Self {
        let body = Arc::new(Mutex::new(Some(body)));
        let left = Arc::clone(&body);
        let timer = tokio::spawn(async move {
            tokio::time::sleep(within).await;
            if left.lock().take().is_some() {
                tracing::debug!(secs = within.as_secs(), "a client read a response too slowly");
            }
        });
        Self { body, timer: timer.abort_handle() }
    }
}

impl Drop for Leaving {
    fn drop(&mut self) {
        self.timer.abort();
    }
}

impl HttpBody for Leaving {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        match &mut *self.body.lock() {
            Some(body) => Pin::new(body).poll_frame(context),
            None => Poll::Ready(Some(Err(axum::Error::new(io::Error::from(io::ErrorKind::TimedOut))))),
        }
    }

    fn is_end_stream(&self) -> bool {
        self.body.lock().as_ref().is_some_and(HttpBody::is_end_stream)
    }

    fn size_hint(&self) -> SizeHint {
        self.body.lock().as_ref().map(HttpBody::size_hint).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;
    use futures_util::StreamExt as _;
    use futures_util::stream;

    use super::*;

    /// A response of `bytes` bytes that keeps a resource in use. The reference count of the `Arc` tells whether it
    /// still does.
    fn answer(bytes: u64) -> (Response<Body>, Arc<()>) {
        let file = Arc::new(());
        let held = Arc::clone(&file);
        let pieces = stream::iter(0..4).map(move |_| {
            let _held = &held;
            Ok::<_, io::Error>(Bytes::from_static(b"piece"))
        });
        let mut response = Response::new(Body::from_stream(pieces));
        response.headers_mut().insert(CONTENT_LENGTH, bytes.into());
        (response, file)
    }

    #[tokio::test(start_paused = true)]
    async fn in_1_what_nobody_reads_is_given_back() {
        let megabyte = 1 << 20;
        let (response, file) = answer(megabyte);
        let mut body = bound(response).into_body().into_data_stream();
        assert_eq!(body.next().await.unwrap().unwrap(), "piece");
        tokio::time::sleep(Duration::from_secs(60 + 31)).await;
        assert_eq!(Arc::strong_count(&file), 2, "32 seconds more for a megabyte");
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert_eq!(Arc::strong_count(&file), 1);
        assert!(body.next().await.unwrap().is_err(), "the client is not told that this was all");
    }

    #[tokio::test(start_paused = true)]
    async fn event_streams_last_as_long_as_there_may_be_events() {
        let pieces = stream::once(async {
            tokio::time::sleep(Duration::from_secs(900)).await;
            Ok::<_, io::Error>(Bytes::from_static(b"event"))
        });
        let mut response = Response::new(Body::from_stream(pieces));
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/event-stream"));
        let mut body = bound(response).into_body().into_data_stream();
        assert_eq!(body.next().await.unwrap().unwrap(), "event");
    }

    #[tokio::test(start_paused = true)]
    async fn small_answers_have_no_timer() {
        let (response, file) = answer(SMALL_BYTES);
        let response = bound(response);
        tokio::time::sleep(Duration::from_secs(3600)).await;
        assert_eq!(Arc::strong_count(&file), 2);
        drop(response);
    }
}
