//! Reacts to the events of a commit.
//!
//! The commit is durable whatever happens here, so errors are only logged. A timer, the sweep or a later pull repeats the work.

use sn17_core::miner::shortfalls;
use sn17_core::state::{Retention, Task};
use sn17_core::task::ending;
use sn17_core::transaction::event::Event;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId};
use sn17_teams::decisions::asset::wishes;
use sn17_teams::decisions::ratings;

use crate::App;
use crate::ports::PortResult;
use crate::queue::review::{announce_place, review_after_commit};
use crate::roster::find_sessions;
use crate::transaction::{Committed, commit, transact};

/// Runs a decision, reacts to its events and returns its reply.
pub(crate) async fn transact_and_follow_up<R: Send + 'static>(
    app: &App,
    decision: impl Fn(&mut Transaction<'_>) -> Decision<R> + Send + Sync + 'static,
) -> PortResult<R> {
    let Committed { reply, events } = commit(app, app.now(), decision).await?;
    Box::pin(follow_up(app, events)).await;
    Ok(reply)
}

pub(crate) async fn follow_up(app: &App, events: Vec<Event>) {
    for event in events {
        match event {
            Event::TaskIdle(id, task) => {
                if let Err(error) = end_unless_improvable(app, id, &task).await {
                    tracing::warn!(task.id = %id, %error, "a task could not be ended early; its timer ends it");
                }
            }
            Event::ForfeitsPending(hotkey) => {
                if let Err(error) = rate_forfeits(app, hotkey).await {
                    tracing::warn!(%error, "a failed submission could not be rated; the miner's next pull retries");
                }
            }
            Event::TaskNeedsReview(id) => review_after_commit(app, id).await,
            Event::TaskReturned(id) => {
                // The review below is the only follow-up that the stop can ask for.
                let stop =
                    commit(app, app.now(), move |tx| wishes::stop_unless_wanted(tx, id, false).map(drop));
                if let Err(error) = stop.await {
                    tracing::warn!(task.id = %id, %error, "an unwanted task may still be open; the next pull ends it");
                }
                review_after_commit(app, id).await;
            }
            Event::MinerLeft => announce_place(app),
            Event::Stage { .. } => {}
        }
    }
}

pub(super) async fn rate_forfeits(app: &App, hotkey: Hotkey) -> PortResult<()> {
    while transact(app, move |tx| ratings::rate_next_forfeit(tx, hotkey)).await? {}
    Ok(())
}

/// Ends a task that has a result, unless an active miner could still take the task.
async fn end_unless_improvable(app: &App, id: TaskId, idle: &Task) -> PortResult<()> {
    let now = app.now();
    let policy = *app.policy;
    if find_sessions(app, 1, &|neuron, session| idle.could_go_to(&neuron.hotkey, session, now, &policy))
        .await?
        .is_empty()
    {
        transact(app, move |tx| ending::end_early(tx, id)).await?;
    }
    Ok(())
}

/// Ends a task that is due, and charges its poor results. Returns the task's previous state if the task is kept or in the library.
pub(crate) async fn finalise(app: &App, id: TaskId) -> PortResult<Option<Task>> {
    let (retained, to_review) = transact_and_follow_up(app, move |tx| {
        let retained = tx.task(id)?.filter(|task| task.retention != Retention::Expires);
        ending::finalise(tx, id)?;
        Ok((retained.cloned(), shortfalls::task_to_review(tx, id)?))
    })
    .await?;
    if let Some(task) = to_review
        && let Err(error) = transact(app, move |tx| shortfalls::review_task(tx, id, &task)).await
    {
        tracing::warn!(task.id = %id, %error, "a task's results could not be reviewed, so no miner is charged for them");
    }
    Ok(retained)
}
