//! Signals shutdown to the requests that wait for a task, so that they do not delay the shutdown.

use futures_channel::oneshot;
use futures_util::FutureExt as _;
use futures_util::future::{self, Either, Shared};
use parking_lot::Mutex;

use crate::App;

#[derive(Debug)]
pub(crate) struct Leaving {
    /// Dropped when the host is about to stop.
    staying: Mutex<Option<oneshot::Sender<()>>>,
    /// Resolves when the sender is dropped. The result is always an error, because nothing is sent.
    told: Shared<oneshot::Receiver<()>>,
}

impl Default for Leaving {
    fn default() -> Self {
        let (sender, receiver) = oneshot::channel();
        Self { staying: Mutex::new(Some(sender)), told: receiver.shared() }
    }
}

impl Leaving {
    /// Returns the output of `wait`, or `None` if the shutdown starts first.
    pub(crate) async fn unless<T>(&self, wait: impl Future<Output = T> + Unpin) -> Option<T> {
        match future::select(wait, self.told.clone()).await {
            Either::Left((result, _)) => Some(result),
            Either::Right(_) => None,
        }
    }
}

impl App {
    /// Starts the shutdown. Requests that wait for a task return at once, and later requests do not wait.
    pub fn leave(&self) {
        *self.leaving.staying.lock() = None;
    }

    /// Whether the host is about to stop.
    pub fn is_leaving(&self) -> bool {
        self.leaving.staying.lock().is_none()
    }
}
