//! What a client's servers get when its task has ended: first the files, one by one, and then the webhook.

use crate::ledger::Effect;
use crate::state::{Delivery, Task, TaskState, Try};
use crate::transaction::event::{Event, Stage};
use crate::transaction::{Decision, Transaction};
use crate::{TaskId, UnixMs};

/// Seconds between two tries: soon at first, for a server that restarts, then more and more rarely. Together they take less
/// than the day that a task is kept after its end.
const PAUSES_SECS: [u64; LAST_ATTEMPT as usize] = [5, 300, 1800, 7200, 18_000, 28_800, 28_800];
/// The number of the try after which there is no other.
const LAST_ATTEMPT: u8 = 7;
/// The same for a file, since the webhook waits for it: some five minutes.
const LAST_DELIVERY_ATTEMPT: u8 = 2;
/// How often a client can have everything sent again.
pub const RESENDS_MAX: u8 = 10;
/// Number of a webhook's tries that a task keeps.
const TRIES_MAX: usize = 20;

/// When to try again after the failed try number `attempt`, counted from 0. The receiver may ask for a longer pause, up to
/// the longest one. None after the last try.
pub fn next_try(attempt: u8, now: UnixMs, wanted_secs: Option<u64>) -> Option<UnixMs> {
    let pause = *PAUSES_SECS.get(usize::from(attempt))?;
    let longest = PAUSES_SECS.iter().copied().max().unwrap_or(pause);
    Some(now.plus_secs(wanted_secs.unwrap_or(0).min(longest).max(pause)))
}

/// What came of a request to a client's server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sent {
    /// The index of the delivery; none for the webhook.
    pub delivery: Option<usize>,
    /// How many tries have failed before.
    pub attempt: u8,
    /// This one.
    pub tried: Try,
    /// The pause that the server has asked for.
    pub retry_after_secs: Option<u64>,
}

/// Why nothing is sent again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotResent {
    /// The task is open.
    #[error("the task has not ended yet")]
    Open,
    /// There is nothing to send.
    #[error("the task has no webhook, and no file that is still to be delivered")]
    Nothing,
    /// The limit is reached.
    #[error("a task's webhook and files can be resent at most {RESENDS_MAX} times")]
    TooOften,
}

impl Task {
    /// The file that is to be uploaded next, with its index.
    pub fn next_delivery(&self) -> Option<(usize, &Delivery)> {
        let mut deliveries = self.deliveries.iter().enumerate();
        deliveries
            .find(|(_, delivery)| !delivery.is_over)
            .filter(|_| matches!(self.state, TaskState::Success { .. }))
    }
}

/// Stores an attempt in its task, and queues what follows: another attempt, the next file, or the webhook.
pub fn record_attempt(tx: &mut Transaction<'_>, id: TaskId, sent: &Sent) -> Decision<()> {
    let Some(before) = tx.task(id)? else { return Ok(()) };
    let Sent { delivery, attempt, ref tried, retry_after_secs } = *sent;
    let again = next_try(attempt, tried.at, retry_after_secs).map(|at| (attempt + 1, at));
    let mut task = before.clone();
    let next = if let Some(index) = delivery {
        // A message that came twice must not start what follows twice.
        let open = task.deliveries.get_mut(index).filter(|delivery| !delivery.is_over);
        let Some(delivery) = open else { return Ok(()) };
        // A signature that is wrong or has expired stays so.
        let may_pass = matches!(tried.answer, Err(_) | Ok(408 | 429 | 500..));
        let again = again.filter(|_| may_pass && attempt < LAST_DELIVERY_ATTEMPT);
        (delivery.tried, delivery.is_over) = (Some(tried.clone()), again.is_none());
        let has_more = task.webhook.is_some() || task.next_delivery().is_some();
        again.or(has_more.then_some((if attempt == LAST_ATTEMPT { attempt } else { 0 }, tried.at)))
    } else {
        let tries = &mut task.webhook_tries;
        tries.push(tried.clone());
        tries.drain(..tries.len().saturating_sub(TRIES_MAX));
        again.filter(|_| !tries.iter().any(|tried| matches!(tried.answer, Ok(200..300 | 410))))
    };
    let notify = next.map(|(attempt, at)| Effect::Notify { task: id, attempt, at });
    tx.put_task(id, task).causing(notify);

    let file = delivery.and_then(|index| before.deliveries.get(index)).map(|delivery| delivery.file.clone());
    // A client can ask for a webhook again after a successful attempt.
    let is_repeat = file.is_none() && before.webhook_tries.iter().any(is_success);
    if let Some(ended) = before.state.ended().filter(|_| is_success(tried) && !is_repeat) {
        tx.emit(Event::stage(id, Stage::Delivered { file, duration_ms: tried.at.ms_since(ended) }));
    }
    Ok(())
}

const fn is_success(attempt: &Try) -> bool {
    matches!(attempt.answer, Ok(200..300))
}

/// Queues one more try of the files that have not arrived, and of the webhook.
pub fn resend(tx: &mut Transaction<'_>, id: TaskId) -> Decision<Result<(), NotResent>> {
    let Some(mut task) = tx.task(id)?.filter(|task| task.state != TaskState::Open).cloned() else {
        return Ok(Err(NotResent::Open));
    };

    if task.resends >= RESENDS_MAX {
        return Ok(Err(NotResent::TooOften));
    }
    task.resends += 1;
    task.deliveries.iter_mut().for_each(|delivery| delivery.is_over = delivery.has_arrived());
    if task.webhook.is_none() && task.next_delivery().is_none() {
        return Ok(Err(NotResent::Nothing));
    }
    let notify = Effect::Notify { task: id, attempt: LAST_ATTEMPT, at: tx.now };
    tx.put_task(id, task).causing([notify]);
    Ok(Ok(()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tries_end_before_the_task_is_deleted() {
        let (mut now, mut attempt) = (UnixMs(0), 0);
        while let Some(next) = next_try(attempt, now, None) {
            assert!(next > now);
            (now, attempt) = (next, attempt + 1);
        }
        assert!((23 * 3600..24 * 3600).contains(&now.secs()), "{now:?}");
        assert_eq!(next_try(0, UnixMs(0), Some(60)), Some(UnixMs(60_000)), "the receiver has asked for it");
        assert_eq!(next_try(1, UnixMs(0), Some(60)), Some(UnixMs(300_000)));
        assert_eq!(next_try(0, UnixMs(0), Some(u64::MAX)), Some(UnixMs(28_800_000)));
    }
}
