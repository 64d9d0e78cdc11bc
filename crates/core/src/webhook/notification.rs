//! Records the attempts to send a task's webhook and files.

use crate::TaskId;
use crate::state::{Key, Try};
use crate::transaction::event::{Event, Stage};
use crate::transaction::{Decision, Transaction};
use crate::webhook::{self, Sent};

/// Stores an attempt, and queues the retry or the next notification.
pub fn record_attempt(tx: &mut Transaction<'_>, id: TaskId, sent: &Sent) -> Decision<()> {
    let view = tx.load_keys([Key::Task(id)])?;
    let Some((_, task)) = view.task(id) else { return Ok(()) };
    if !tx.applies(webhook::note(view, id, sent))? || !is_success(&sent.tried) {
        return Ok(());
    }
    let delivery = sent.delivery.and_then(|index| task.extras().deliveries.get(index));
    // A client can ask for a webhook again after a successful attempt.
    let is_repeat = delivery.is_none() && task.extras().webhook_tries.iter().any(is_success);
    if !is_repeat && let Some(ended) = task.state.ended() {
        let file = delivery.map(|delivery| delivery.file.clone());
        tx.emit(Event::stage(id, Stage::Delivered { file, duration_ms: sent.tried.at.ms_since(ended) }));
    }
    Ok(())
}

const fn is_success(attempt: &Try) -> bool {
    matches!(attempt.answer, Ok(200..300))
}
