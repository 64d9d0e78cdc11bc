//! CPU-bound work that would block other requests for too long.

use std::sync::Arc;

use futures_channel::oneshot;

use crate::refusal::Refusal;

/// Runs such work on the host: decoding a picture, converting a splat to a PLY of up to half a gigabyte. A runtime
/// whose few threads serve all requests must use other threads for it.
#[derive(Clone)]
pub struct Blocking(Arc<dyn Fn(Work) + Send + Sync>);

type Work = Box<dyn FnOnce() + Send>;

impl Blocking {
    /// Hands work to `spawn`, which MUST run it, now or later, on any thread.
    pub fn new(spawn: impl Fn(Work) + Send + Sync + 'static) -> Self {
        Self(Arc::new(spawn))
    }

    /// Runs `work` there and waits for its result. If it ends without one, for example by a panic, that is an
    /// internal error. The work goes on if the caller stops waiting.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Refusal> {
        let (sender, receiver) = oneshot::channel();
        // Sending fails only if the caller has stopped waiting.
        (self.0)(Box::new(move || drop(sender.send(work()))));
        receiver.await.map_err(|_| Refusal::internal("blocking"))
    }
}

impl Default for Blocking {
    /// Runs work at once on the calling thread, for hosts that have only one.
    fn default() -> Self {
        Self::new(|work| work())
    }
}

impl std::fmt::Debug for Blocking {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Blocking").finish_non_exhaustive()
    }
}
