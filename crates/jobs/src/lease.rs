//! The lease of a message that is being worked on: keeping it, and ending it.

use std::convert::Infallible;
use std::time::Duration;

use sn17_app::App;
use sn17_app::ports::{Delivery, Disposition, PUT_OFF_SECS_MAX, PortResult};
use sn17_core::ledger::{Contest, Effect};

use crate::work::Work;

/// Seconds until the first retry of a failed attempt; for later ones, multiplied by the square of the attempt's number.
const RETRY_SECS: u32 = 3;

/// What has become of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Message {
    /// It is needed no more: whoever has received it acknowledges it.
    Finished,
    /// It stays in its queue, which delivers it again or moves it to the dead letters.
    Returned,
}

/// Extends the lease again and again, until the future is dropped.
pub(crate) async fn keep(app: &App, work: &Work, delivery: &Delivery) -> Infallible {
    let visibility_secs = work.visibility_secs(app);
    let mut beat = tokio::time::interval(Duration::from_secs(u64::from(visibility_secs)) / 3);
    beat.tick().await;
    loop {
        beat.tick().await;
        extend(app, delivery, visibility_secs).await;
    }
}

/// Lets the lease end in so many seconds. A failure is only logged, since a job that is done twice counts once.
pub(crate) async fn extend(app: &App, delivery: &Delivery, visibility_secs: u32) {
    if let Err(error) = app.ports().queue.extend(&delivery.receipt, visibility_secs).await {
        tracing::warn!(%error, "a lease could not be kept");
    }
}

/// Does what the outcome of an attempt asks of the queue, except to acknowledge the message.
pub(crate) async fn end(app: &App, delivery: &Delivery, disposition: Disposition) -> PortResult<Message> {
    let queue = &app.ports().queue;
    let visible_in_secs = match disposition {
        Disposition::Done => return Ok(Message::Finished),
        Disposition::PutOff(secs) => {
            let not_before = app.now().plus_secs(secs.min(PUT_OFF_SECS_MAX));
            queue.send_again(delivery, not_before).await?;
            return Ok(Message::Finished);
        }
        Disposition::Demoted => {
            queue.send_to_background(delivery.effect).await?;
            return Ok(Message::Finished);
        }
        Disposition::Retry => RETRY_SECS.saturating_mul(delivery.receive_count.saturating_pow(2)),
        // One that is given up has reached the queue's limit of deliveries, so it moves to the dead letters.
        Disposition::GivenUp | Disposition::GivenBack => 0,
    };
    queue.extend(&delivery.receipt, visible_in_secs).await?;
    Ok(Message::Returned)
}

/// A span that names what a message is about.
pub(crate) fn span(delivery: &Delivery) -> tracing::Span {
    let receive_count = delivery.receive_count;
    match delivery.effect {
        Effect::Score { task, hotkey } => {
            tracing::info_span!("submission", task.id = %task, miner.hotkey = ?hotkey, receive_count)
        }
        Effect::Judge(Contest::Duel(nonce)) => tracing::info_span!("duel", duel = %nonce, receive_count),
        Effect::Judge(Contest::Task(task)) => {
            tracing::info_span!("comparison", task.id = %task, receive_count)
        }
        Effect::Timer { .. } | Effect::Notify { .. } => tracing::Span::none(),
    }
}
