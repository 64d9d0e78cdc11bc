//! Hands queued tasks over to the competition after a change of policy.

use sn17_core::index::OpenPosition;
use sn17_core::pull::search::{PAGE, SEARCH_MAX};
use sn17_core::{TaskId, UnixMs};
use sn17_teams::decisions::queue::{clockless, handover};

use crate::App;
use crate::ports::PortResult;
use crate::queue::follow_up::transact_and_follow_up;
use crate::queue::open_tasks::open_tasks_after;
use crate::roster::find_sessions;

/// Returns whether any queued task was found.
///
/// A competition gives a task only minutes to find a miner, so waiting tasks are handed over only while no other task waits.
pub(super) async fn hand_over_to_competition(app: &App) -> PortResult<bool> {
    let mut left = open_tasks_after(app, None, SEARCH_MAX).await?.tasks;
    left.retain(|_, task| task.schedule.is_queued());
    if left.is_empty() {
        return Ok(false);
    }
    for id in handover::select(&left, available_miners(app, app.now()).await?) {
        transact_and_follow_up(app, move |tx| clockless::hand_to_competition(tx, id)).await?;
    }
    Ok(true)
}

async fn available_miners(app: &App, now: UnixMs) -> PortResult<usize> {
    let assignable_ms = app.policy.tasks.assignable_secs * 1000;
    let oldest = OpenPosition { created: UnixMs(now.0.saturating_sub(assignable_ms)), task: TaskId(0) };
    let recent = open_tasks_after(app, Some(oldest), PAGE * PAGE).await?;
    if recent.tasks.values().any(|task| task.holders.is_empty()) {
        return Ok(0);
    }
    let active = find_sessions(app, usize::MAX, &|_, session| session.is_active(now, &app.policy)).await?;
    Ok(active.len())
}
