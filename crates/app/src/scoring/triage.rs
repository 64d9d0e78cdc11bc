//! Lets the most urgent results pass while scoring is behind (LD-1).

use sn17_core::TaskId;
use sn17_core::load::triage::{QueuedResult, Triage};

use crate::App;
use crate::ports::{Delivery, Disposition, PortResult};
use crate::slowdown::current_slowdown;
use crate::transaction::latest_task;

/// What to do with a result of this task instead of scoring the result now. `None` if it is the result's turn.
pub(super) async fn triage(app: &App, delivery: &Delivery, task: TaskId) -> PortResult<Option<Disposition>> {
    // A new message has no failed attempts, so a result that crashes its scorer would never become a dead letter.
    let may_be_requeued = delivery.has_priority && delivery.receive_count == 1;
    if !may_be_requeued || current_slowdown(app).await.is_none() {
        return Ok(None);
    }
    let task = latest_task(app, task).await?;
    let queue_length = app.ports.queue.backlog_beside(delivery).await.unwrap_or(0);
    let queued = QueuedResult { task: task.as_ref(), queued_at: delivery.queued_at, queue_length };
    Ok(match queued.triage(app.now(), &app.policy) {
        Triage::Score => None,
        Triage::Yield => Some(Disposition::PutOff(0)),
        Triage::Demote => Some(Disposition::Demoted),
    })
}
