//! The loop that leases messages from a queue and processes them: submissions to score, or results to compare.

use std::convert::Infallible;
use std::fmt;
use std::future::pending;
use std::sync::Arc;
use std::time::{Duration, Instant};

use sn17_app::App;
use sn17_app::ports::{Delivery, Disposition, PortError, PortErrorKind, PortResult};
use sn17_core::ledger::QueueName;
use tokio::sync::{RwLock, watch};
use tracing::Instrument as _;

use crate::lease::{self, Message};
use crate::work::Work;

/// Seconds that a request to the queue waits for messages (long polling).
const WAIT_SECS: u32 = 5;
/// The same for a remote queue, where each request costs money. SQS allows at most 20.
const REMOTE_WAIT_SECS: u32 = 10;
/// Interval of heartbeats while the loop processes a message.
const BEAT_EVERY: Duration = Duration::from_secs(10);
/// Pause after a failed request to the queue.
const PAUSE: Duration = Duration::from_millis(500);

/// Leases messages one at a time, processes them, and settles the outcome. The lease is renewed meanwhile. When `stop`
/// turns true, the function returns after the current message.
///
/// The queue must be in this process, so that a request for messages can be dropped at any point without losing any.
pub async fn work_off(app: Arc<App>, work: Work, stop: watch::Receiver<bool>) {
    LeaseLoop { app, work, stop, remote: None }.run().await;
}

/// Like [`work_off`], for a queue that several machines share, on a machine that may be taken away.
///
/// If a request for messages is under way when `stop` turns true, its messages are still processed: a remote queue
/// hides them even if the request is dropped. Each message is logged within a span that names what it is about.
pub async fn work_off_remotely(app: Arc<App>, work: Work, stop: watch::Receiver<bool>, remote: Remote) {
    LeaseLoop { app, work, stop, remote: Some(remote) }.run().await;
}

/// What a loop over a remote queue needs for its shutdown and its heartbeat.
pub struct Remote {
    /// Turns true when the message in progress must be returned to the queue, so that another worker can take it at
    /// once. The loop's `stop` turns true before that.
    pub give_back: watch::Receiver<bool>,
    /// A lock shared by the loops that shut down together. Each holds it for reading while its request for messages is
    /// under way. Messages are returned only when no such request is left: it would receive them, and they would stay
    /// hidden.
    pub asking: Arc<RwLock<()>>,
    /// Called while the loop is alive: at least every ten seconds, plus the time that a request to the queue takes.
    pub beat: Box<dyn Fn() + Send + Sync>,
    /// The number of messages in progress, in all loops that share this sender.
    pub held: watch::Sender<usize>,
}

impl fmt::Debug for Remote {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Remote").field("give_back", &self.give_back).finish_non_exhaustive()
    }
}

struct LeaseLoop {
    app: Arc<App>,
    work: Work,
    stop: watch::Receiver<bool>,
    remote: Option<Remote>,
}

impl LeaseLoop {
    async fn run(self) {
        while let Some(received) = self.next().await {
            match received {
                Ok(deliveries) => {
                    for delivery in deliveries {
                        let span = self.span(&delivery);
                        self.count_held(1);
                        let disposition = self.handle(&delivery).instrument(span).await;
                        self.count_held(-1);
                        // Postponing can itself fail, for example on a stack whose role may not send messages.
                        if matches!(disposition, Some(Disposition::PutOff(_)) | None) {
                            self.wait_until_ready().await;
                        }
                    }
                }
                Err(error) => pause(self.work.queue(), &error).await,
            }
        }
    }

    /// A loop whose scorer is broken would otherwise postpone the messages that other loops could process.
    async fn wait_until_ready(&self) {
        tokio::select! {
            biased;
            () = turned(&self.stop) => {}
            () = self.work.until_ready() => {}
        }
    }

    /// Receives the next messages; `None` when the loop must end.
    async fn next(&self) -> Option<PortResult<Vec<Delivery>>> {
        let _asking = match &self.remote {
            None => None,
            Some(remote) => Some(remote.asking.read().await),
        };
        if *self.stop.borrow() {
            return None;
        }
        self.beat();
        tokio::select! {
            // Messages that have arrived are taken even if the request may be dropped by now; otherwise they would stay
            // hidden.
            biased;
            received = self.receive() => Some(received),
            () = self.dropped() => None,
        }
    }

    async fn receive(&self) -> PortResult<Vec<Delivery>> {
        let wait_secs = if self.remote.is_some() { REMOTE_WAIT_SECS } else { WAIT_SECS };
        let visibility_secs = self.work.visibility_secs(&self.app);
        self.app.ports().queue.receive(self.work.queue(), 1, visibility_secs, wait_secs).await
    }

    /// Waits until a pending request for messages may be dropped.
    async fn dropped(&self) {
        match &self.remote {
            None => turned(&self.stop).await,
            Some(remote) => turned(&remote.give_back).await,
        }
    }

    /// Waits until the message in progress must be returned to the queue, and can be.
    async fn given_back(&self) {
        match &self.remote {
            None => pending().await,
            Some(remote) => {
                turned(&remote.give_back).await;
                drop(remote.asking.write().await);
            }
        }
    }

    fn beat(&self) {
        if let Some(remote) = &self.remote {
            (remote.beat)();
        }
    }

    fn count_held(&self, change: isize) {
        if let Some(remote) = &self.remote {
            remote.held.send_modify(|held| *held = held.saturating_add_signed(change));
        }
    }

    fn span(&self, delivery: &Delivery) -> tracing::Span {
        if self.remote.is_some() { lease::span(delivery) } else { tracing::Span::none() }
    }

    async fn handle(&self, delivery: &Delivery) -> Option<Disposition> {
        let begun = Instant::now();
        let outcome = self.attempt_and_answer(delivery).await;
        match &outcome {
            Ok(disposition) if self.remote.is_some() => {
                let duration_ms = u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX);
                tracing::info!(outcome = ?disposition, duration_ms, "a delivery left this worker");
            }
            Ok(_) => {}
            Err(error) => {
                tracing::error!(%error, "a delivery could not be handled, and will be retried");
            }
        }
        outcome.ok()
    }

    async fn attempt_and_answer(&self, delivery: &Delivery) -> PortResult<Disposition> {
        let disposition = tokio::select! {
            // In a fixed order, so that a simulation can be repeated.
            biased;
            disposition = self.work.attempt(&self.app, delivery) => disposition?,
            // What the attempt has settled stays settled: the next worker finds it so and does not repeat it (SB-1,
            // DU-1).
            () = self.given_back() => Disposition::GivenBack,
            never = lease::keep(&self.app, &self.work, delivery) => match never {},
            never = self.keep_beating() => match never {},
        };
        match self.answer(delivery, disposition).await {
            // Another worker holds the lease by now; the verdict is valid all the same.
            Err(error) if error.kind == PortErrorKind::NotFound => Ok(disposition),
            answered => answered.map(|()| disposition),
        }
    }

    async fn answer(&self, delivery: &Delivery, disposition: Disposition) -> PortResult<()> {
        match lease::end(&self.app, delivery, disposition).await? {
            Message::Finished => self.app.ports().queue.ack(&delivery.receipt).await,
            Message::Returned => Ok(()),
        }
    }

    async fn keep_beating(&self) -> Infallible {
        let mut beat = tokio::time::interval(BEAT_EVERY);
        loop {
            beat.tick().await;
            self.beat();
        }
    }
}

/// Waits until a flag is true or its sender is dropped.
async fn turned(flag: &watch::Receiver<bool>) {
    // An error means that the sender was dropped.
    let _ = flag.clone().wait_for(|is_set| *is_set).await;
}

async fn pause(queue: QueueName, error: &PortError) {
    tracing::error!(?queue, %error, "a queue does not respond");
    tokio::time::sleep(PAUSE).await;
}
