//! The loop that leases messages from a queue and processes them: submissions to score, or results to compare.

use std::convert::Infallible;
use std::fmt;
use std::future::pending;
use std::sync::Arc;
use std::time::{Duration, Instant};

use sn17_app::ports::{Delivery, Disposition, PortError, PortErrorKind, PortResult};
use sn17_app::{App, Examined, Judge, Scorer, Weighed};
use sn17_core::ledger::{Contest, Effect, QueueName};
use tokio::sync::{RwLock, watch};
use tracing::Instrument as _;

/// Seconds that a request to the queue waits for messages (long polling).
const WAIT_SECS: u32 = 5;
/// The same for a remote queue, where each request costs money. SQS allows at most 20.
const REMOTE_WAIT_SECS: u32 = 10;
/// Interval of heartbeats while the loop processes a message.
const BEAT_EVERY: Duration = Duration::from_secs(10);
/// Seconds until the first retry of a failed attempt; for later ones, multiplied by the square of the attempt's number.
const RETRY_SECS: u32 = 3;
/// Maximum number of seconds that a delivery is postponed by, since SQS delays no message for longer. If that is still
/// too early, the worker that receives it postpones it again.
const PUT_OFF_SECS_MAX: u64 = 900;
/// Maximum number of tries of one step when a port fails; the lease is kept meanwhile.
const PORT_TRIES_MAX: u32 = 30;
/// Pause between two of these tries.
const PORT_PAUSE: Duration = Duration::from_secs(2);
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

/// A kind of work, with the port that does it.
#[derive(Clone)]
pub enum Work {
    Scoring(Arc<dyn Scorer>),
    /// Compares results: the judge does, or without one their metrics.
    Judging(Option<Arc<dyn Judge>>),
}

impl fmt::Debug for Work {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Scoring(_) => "Scoring",
            Self::Judging(_) => "Judging",
        })
    }
}

impl Work {
    const fn queue(&self) -> QueueName {
        match self {
            Self::Scoring(_) => QueueName::Scoring,
            Self::Judging(_) => QueueName::Judging,
        }
    }

    const fn visibility_secs(&self, app: &App) -> u32 {
        match self {
            Self::Scoring(_) => app.policy().submissions.visibility_secs,
            Self::Judging(_) => app.policy().judge.visibility_secs,
        }
    }

    /// Processes a delivery. If a port fails, only the failed step is repeated: such a failure is not the delivery's
    /// fault and must not use up its attempts, and nothing is scored or judged twice.
    async fn attempt(&self, app: &App, delivery: &Delivery) -> PortResult<Disposition> {
        match self {
            Self::Scoring(scorer) => match until_it_succeeds(|| app.examine(delivery, &**scorer)).await? {
                Examined::Over(disposition) => Ok(disposition),
                Examined::Concluded(conclusion) => until_it_succeeds(|| app.conclude(&conclusion)).await,
            },
            Self::Judging(judge) => {
                match until_it_succeeds(|| app.weigh(delivery, judge.as_deref())).await? {
                    Weighed::Over(disposition) => Ok(disposition),
                    Weighed::Found(judgement) => {
                        until_it_succeeds(|| app.pronounce(&judgement)).await?;
                        Ok(Disposition::Done)
                    }
                }
            }
        }
    }
}

impl LeaseLoop {
    async fn run(self) {
        while let Some(received) = self.next().await {
            match received {
                Ok(deliveries) => {
                    for delivery in deliveries {
                        let span = self.span(&delivery);
                        self.handle(&delivery).instrument(span).await;
                    }
                }
                Err(error) => pause(self.work.queue(), &error).await,
            }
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

    fn span(&self, delivery: &Delivery) -> tracing::Span {
        let receive_count = delivery.receive_count;
        match delivery.effect {
            _ if self.remote.is_none() => tracing::Span::none(),
            Effect::Score { task, hotkey } => {
                tracing::info_span!("submission", task.id = %task, miner.hotkey = ?hotkey, receive_count)
            }
            Effect::Judge(Contest::Duel(nonce)) => {
                tracing::info_span!("duel", duel = %nonce, receive_count)
            }
            Effect::Judge(Contest::Task(task)) => {
                tracing::info_span!("comparison", task.id = %task, receive_count)
            }
            Effect::Timer { .. } | Effect::Notify { .. } => tracing::Span::none(),
        }
    }

    async fn handle(&self, delivery: &Delivery) {
        let begun = Instant::now();
        match self.attempt_and_answer(delivery).await {
            Ok(disposition) if self.remote.is_some() => {
                let duration_ms = u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX);
                tracing::info!(outcome = ?disposition, duration_ms, "a delivery left this worker");
            }
            Ok(_) => {}
            Err(error) => {
                tracing::error!(%error, "a delivery could not be handled, it will come again");
            }
        }
    }

    async fn attempt_and_answer(&self, delivery: &Delivery) -> PortResult<Disposition> {
        let disposition = tokio::select! {
            // In a fixed order, so that a simulation can be repeated.
            biased;
            disposition = self.work.attempt(&self.app, delivery) => disposition?,
            // What the attempt has settled stays settled: the next worker finds it so and does not repeat it (SB-1,
            // DU-1).
            () = self.given_back() => Disposition::GivenBack,
            never = self.keep_lease(delivery) => match never {},
            never = self.keep_beating() => match never {},
        };
        match self.answer(delivery, disposition).await {
            // Another worker holds the lease by now; the verdict is valid all the same.
            Err(error) if error.kind == PortErrorKind::NotFound => Ok(disposition),
            answered => answered.map(|()| disposition),
        }
    }

    async fn answer(&self, delivery: &Delivery, disposition: Disposition) -> PortResult<()> {
        let queue = &self.app.ports().queue;
        match disposition {
            Disposition::Done => queue.ack(&delivery.receipt).await,
            Disposition::Retry => {
                let retry_secs = RETRY_SECS.saturating_mul(delivery.receive_count.saturating_pow(2));
                queue.extend(&delivery.receipt, retry_secs).await
            }
            Disposition::PutOff(secs) => {
                let not_before = self.app.now().plus_secs(secs.min(PUT_OFF_SECS_MAX));
                queue.send(delivery.effect, Some(not_before)).await?;
                queue.ack(&delivery.receipt).await
            }
            // Makes the message visible at once. One that is given up has reached the queue's limit of deliveries, so
            // it moves to the dead letters.
            Disposition::GivenUp | Disposition::GivenBack => queue.extend(&delivery.receipt, 0).await,
        }
    }

    async fn keep_lease(&self, delivery: &Delivery) -> Infallible {
        let visibility_secs = self.work.visibility_secs(&self.app);
        let mut beat = tokio::time::interval(Duration::from_secs(u64::from(visibility_secs)) / 3);
        beat.tick().await;
        loop {
            beat.tick().await;
            if let Err(error) = self.app.ports().queue.extend(&delivery.receipt, visibility_secs).await {
                tracing::warn!(%error, "a lease could not be kept");
            }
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

/// Repeats a step while a port fails, up to [`PORT_TRIES_MAX`] times.
async fn until_it_succeeds<T, F>(mut step: impl FnMut() -> F) -> PortResult<T>
where
    F: Future<Output = PortResult<T>>,
{
    let mut tries = 1;
    loop {
        match step().await {
            Err(error) if tries < PORT_TRIES_MAX => {
                tracing::warn!(%error, tries, "a port failed, trying again");
                tries += 1;
                tokio::time::sleep(PORT_PAUSE).await;
            }
            outcome => return outcome,
        }
    }
}

/// Waits until a flag is true or its sender is dropped.
async fn turned(flag: &watch::Receiver<bool>) {
    // An error means that the sender was dropped.
    let _ = flag.clone().wait_for(|is_set| *is_set).await;
}

async fn pause(queue: QueueName, error: &PortError) {
    tracing::error!(?queue, %error, "a queue does not answer");
    tokio::time::sleep(PAUSE).await;
}
