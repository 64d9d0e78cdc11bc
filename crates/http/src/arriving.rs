//! Time-outs for request bodies, for hosts whose platform has none.

use std::fmt;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::BoxError;
use axum::body::HttpBody;
use bytes::Bytes;
use http_body::{Frame, SizeHint};

/// The time within which a piece of a body must arrive. It is checked once per window of this length, so a pause may
/// be up to twice as long. Without a limit, a few clients that send nothing could fill a process.
const PIECE_WITHIN: Duration = Duration::from_secs(30);
/// Maximum number of windows for a whole body: 300 s, the longest time-out that a miner's signature may name.
const WINDOWS_MAX: u32 = 10;
/// A body may take longer than that while its average speed is at least 64 KiB/s, so that a large source mesh can arrive over a
/// slow connection. The route's size limit then bounds the time.
const BYTES_PER_WINDOW_MIN: u64 = (64 << 10) * PIECE_WITHIN.as_secs();

/// A request body that ends with an error if nothing arrives for too long, or if it takes too long in all. For hosts
/// whose platform limits neither.
pub struct Arriving<B, T> {
    body: B,
    sleep: fn(Duration) -> T,
    /// The timer of the current window. There is not one for each piece, as a body of 20 MB has hundreds. The first
    /// window begins with the first read, because a request may wait for memory before that.
    window: Option<T>,
    /// Whether anything has come in this window.
    has_moved: bool,
    /// The number of windows that are over.
    windows: u32,
    received_bytes: u64,
}

impl<B, T> Arriving<B, T> {
    /// Limits a body's time with the host's timer.
    pub const fn new(body: B, sleep: fn(Duration) -> T) -> Self {
        Self { body, sleep, window: None, has_moved: false, windows: 0, received_bytes: 0 }
    }

    fn is_too_slow(&self) -> bool {
        self.windows >= WINDOWS_MAX && self.received_bytes < u64::from(self.windows) * BYTES_PER_WINDOW_MIN
    }
}

impl<B, T> HttpBody for Arriving<B, T>
where
    B: HttpBody<Data = Bytes, Error: Into<BoxError>> + Unpin,
    T: Future<Output = ()> + Unpin,
{
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        if self.window.is_none() {
            self.window = Some((self.sleep)(PIECE_WITHIN));
        }
        if let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(context) {
            self.has_moved = true;
            if let Some(Ok(frame)) = &frame {
                self.received_bytes += frame.data_ref().map_or(0, Bytes::len) as u64;
            }
            return Poll::Ready(frame.map(|frame| frame.map_err(Into::into)));
        }
        while self.window.as_mut().is_some_and(|window| Pin::new(window).poll(context).is_ready()) {
            self.windows += 1;
            if !std::mem::take(&mut self.has_moved) || self.is_too_slow() {
                return Poll::Ready(Some(Err(io::Error::from(io::ErrorKind::TimedOut).into())));
            }
            self.window = Some((self.sleep)(PIECE_WITHIN));
        }
        Poll::Pending
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl<B, T> fmt::Debug for Arriving<B, T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Arriving").field("windows", &self.windows).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use axum::body::{Body, to_bytes};
    use futures_util::stream;
    use tokio::time::Instant;

    use super::*;

    /// Sends a body of `count` bytes, each `apart_secs` after the one before. Returns how many arrived, if the body
    /// was received completely, and after how many seconds. If `ends` is false, the body never ends.
    async fn arrive(count: usize, apart_secs: u64, ends: bool) -> (Option<usize>, u64) {
        let pieces = stream::unfold(0, move |sent| async move {
            tokio::time::sleep(Duration::from_secs(apart_secs)).await;
            if sent == count && !ends {
                return std::future::pending().await;
            }
            (sent < count).then_some((Ok::<_, io::Error>("x"), sent + 1))
        });
        let sleep = |duration| Box::pin(tokio::time::sleep(duration));
        let body = Body::new(Arriving::new(Body::from_stream(pieces), sleep));
        let started = Instant::now();
        let bytes = to_bytes(body, usize::MAX).await.ok().map(|bytes| bytes.len());
        (bytes, started.elapsed().as_secs())
    }

    #[tokio::test(start_paused = true)]
    async fn a_body_may_pause_but_not_fall_silent() {
        assert_eq!(arrive(3, 29, true).await, (Some(3), 116));
        assert_eq!(arrive(1, 30, true).await, (Some(1), 60), "at the edge");
        assert_eq!(arrive(0, 29, true).await, (Some(0), 29));
        assert_eq!(arrive(0, 31, true).await, (None, 30), "nothing at all");
        assert_eq!(arrive(1, 29, false).await, (None, 60), "nothing after the first");
    }

    #[tokio::test(start_paused = true)]
    async fn the_time_before_the_first_read_does_not_count() {
        let piece = stream::once(async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            Ok::<_, io::Error>("x")
        });
        let sleep = |duration| Box::pin(tokio::time::sleep(duration));
        let body = Body::new(Arriving::new(Body::from_stream(piece), sleep));
        tokio::time::sleep(2 * PIECE_WITHIN).await;
        assert_eq!(to_bytes(body, 1).await.unwrap(), "x");
    }

    /// Whether a body arrives that has a piece of this size every second, for 400 seconds.
    async fn arrives_at(bytes_per_sec: usize) -> bool {
        let pieces = stream::unfold(0, move |sent| async move {
            tokio::time::sleep(Duration::from_secs(1)).await;
            (sent < 400).then(|| (Ok::<_, io::Error>(vec![0; bytes_per_sec]), sent + 1))
        });
        let sleep = |duration| Box::pin(tokio::time::sleep(duration));
        to_bytes(Body::new(Arriving::new(Body::from_stream(pieces), sleep)), usize::MAX).await.is_ok()
    }

    #[tokio::test(start_paused = true)]
    async fn a_large_body_may_take_longer_at_the_minimum_speed() {
        assert!(arrives_at(64 << 10).await);
        assert!(!arrives_at((64 << 10) - 1).await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_body_that_trickles_ends_at_last() {
        assert_eq!(arrive(298, 1, true).await, (Some(298), 299));
        assert_eq!(arrive(299, 1, true).await, (Some(299), 300), "at the edge");
        assert_eq!(arrive(400, 1, true).await, (None, 300));
    }
}
