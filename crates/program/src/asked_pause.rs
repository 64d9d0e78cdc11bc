//! The pause that a busy server has asked for by `Retry-After`.

use std::time::Duration;

use parking_lot::Mutex;
use reqwest::{Response, StatusCode};
use tokio::time::Instant;

/// Keeps the requests to one server from coming earlier than it has asked.
#[derive(Debug)]
pub struct AskedPause {
    /// A longer pause is cut to this: a wrong clock or a proxy's default must not stop the work for hours.
    longest: Duration,
    until: Mutex<Instant>,
}

impl AskedPause {
    pub fn at_most(longest: Duration) -> Self {
        Self { longest, until: Mutex::new(Instant::now()) }
    }

    /// Returns whether the answer asks for a pause.
    pub fn note(&self, answer: &Response) -> bool {
        let is_busy =
            matches!(answer.status(), StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE);
        let pause =
            if is_busy { sn17_outbound::retry_after(answer).min(self.longest) } else { Duration::ZERO };
        let mut until = self.until.lock();
        *until = (*until).max(Instant::now() + pause);
        !pause.is_zero()
    }

    pub async fn wait(&self) {
        self.wait_at_most(self.longest).await;
    }

    /// Ends the pause early if more than `longest` is left of it.
    pub async fn wait_at_most(&self, longest: Duration) {
        let until = {
            let mut until = self.until.lock();
            *until = (*until).min(Instant::now() + longest);
            *until
        };
        if until > Instant::now() {
            tokio::time::sleep_until(until).await;
        }
    }
}
