//! Limits how much of a validator's form is read before its signature is verified (IN-1).
//!
//! The form parser buffers a preamble or a field's headers of any length.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Poll, ready};

use axum::body::Body;
use bytes::Bytes;
use futures_util::{Stream, StreamExt as _, stream};

use crate::refusal::Refusal;

/// Maximum size of what precedes the splat. A real form has a kilobyte there.
const UNVERIFIED_BYTES_MAX: usize = 64 << 10;

pub(super) struct Gate {
    bytes_left: Arc<AtomicUsize>,
}

impl Gate {
    /// Returns the body as a stream that pauses at the limit. It cannot fail there, because the parser reads ahead.
    pub(super) fn new(body: Body) -> (Self, impl Stream<Item = Result<Bytes, axum::Error>> + Send) {
        let bytes_left = Arc::new(AtomicUsize::new(UNVERIFIED_BYTES_MAX));
        let gate = Self { bytes_left: Arc::clone(&bytes_left) };
        let mut chunks = body.into_data_stream();
        let chunks = stream::poll_fn(move |context| {
            let left = bytes_left.load(Ordering::Relaxed);
            if left == 0 {
                return Poll::Pending;
            }
            let chunk = ready!(chunks.poll_next_unpin(context));
            if let Some(Ok(chunk)) = &chunk {
                bytes_left.store(left.saturating_sub(chunk.len()), Ordering::Relaxed);
            }
            Poll::Ready(chunk)
        });
        (gate, chunks)
    }

    pub(super) fn open(&self) {
        self.bytes_left.store(usize::MAX, Ordering::Relaxed);
    }

    /// Runs a step of the parser, and refuses the request if the step needs bytes from beyond the limit.
    pub(super) async fn parse<T>(&self, step: impl Future<Output = T>) -> Result<T, Refusal> {
        let mut step = pin!(step);
        poll_fn(|context| match step.as_mut().poll(context) {
            Poll::Pending if self.bytes_left.load(Ordering::Relaxed) == 0 => {
                let message = format!("the form has more than {UNVERIFIED_BYTES_MAX} bytes before its asset");
                Poll::Ready(Err(Refusal::too_large(message)))
            }
            polled @ (Poll::Pending | Poll::Ready(_)) => polled.map(Ok),
        })
        .await
    }
}
