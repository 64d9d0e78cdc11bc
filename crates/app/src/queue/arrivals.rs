//! Wakes the pulls that are held open.

use futures_channel::oneshot;
use futures_util::FutureExt as _;
use futures_util::future::Shared;
use parking_lot::Mutex;

/// Resolves when its sender is dropped.
pub(super) type Arrival = Shared<oneshot::Receiver<()>>;

#[derive(Debug, Default)]
pub(crate) struct Arrivals(Mutex<Option<(oneshot::Sender<()>, Arrival)>>);

impl Arrivals {
    /// Resolves at the first announcement after this call.
    pub(super) fn next(&self) -> Arrival {
        let channel = || {
            let (sender, receiver) = oneshot::channel();
            (sender, receiver.shared())
        };
        self.0.lock().get_or_insert_with(channel).1.clone()
    }

    /// Announces that a task has a free place.
    pub(super) fn announce(&self) {
        let channel = self.0.lock().take();
        drop(channel);
    }
}
