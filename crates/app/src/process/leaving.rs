//! Tells requests that wait for a task when the host is about to stop, so that it need not wait for them.

use futures_channel::oneshot;
use futures_util::FutureExt as _;
use futures_util::future::{self, Either, Shared};
use parking_lot::Mutex;

use crate::App;

#[derive(Debug)]
pub(crate) struct Leaving {
    /// Dropped when the host is about to stop.
    staying: Mutex<Option<oneshot::Sender<()>>>,
    /// Resolves then, with an error, since nothing is ever sent.
    told: Shared<oneshot::Receiver<()>>,
}

impl Default for Leaving {
    fn default() -> Self {
        let (sender, receiver) = oneshot::channel();
        Self { staying: Mutex::new(Some(sender)), told: receiver.shared() }
    }
}

impl Leaving {
    /// What `wait` results in; none if the host stops before.
    pub(crate) async fn unless<T>(&self, wait: impl Future<Output = T> + Unpin) -> Option<T> {
        match future::select(wait, self.told.clone()).await {
            Either::Left((result, _)) => Some(result),
            Either::Right(_) => None,
        }
    }
}

impl App {
    /// Answers all requests that wait for a task at once. From now on, none waits any more.
    pub fn leave(&self) {
        *self.leaving.staying.lock() = None;
    }

    /// Whether the host is about to stop.
    pub fn is_leaving(&self) -> bool {
        self.leaving.staying.lock().is_none()
    }
}
