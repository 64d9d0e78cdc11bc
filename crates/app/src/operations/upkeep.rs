//! Work that no request asks for: timers and repairs.

use std::ops::Add;

use futures_util::{StreamExt as _, stream};
use sn17_core::ledger::Effect;
use sn17_core::load::slowdown_controller::is_significant;
use sn17_core::state::Key;
use sn17_core::{Hotkey, TaskId, settle};

use crate::App;
use crate::clients::trash::purge_due_tasks;
use crate::clients::webhooks::notify;
use crate::competition::duels::look_after_duel;
use crate::library::keeping::keep_late_results;
use crate::operations::pending::finish_pending_work;
use crate::ports::{Due, PortResult};
use crate::queue::follow_up::finalise;
use crate::queue::upkeep::sweep_queue;
use crate::slowdown::current_slowdown;
use crate::transaction::transact;

/// Maximum number of overdue items per sweep, on a host without limits of its own.
const SWEEP_MAX: usize = 1_000;
/// Number of items processed concurrently. With a table some milliseconds away, a thousand take seconds.
const PARALLEL: usize = 8;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Upkeep {
    /// Tasks ended because their time had come.
    pub tasks_ended: usize,
    /// Submissions sent to scoring again.
    pub submissions_resent: usize,
    /// Duels ended, or sent to the judge again, because their time had come.
    pub duels: usize,
}

impl Add for Upkeep {
    type Output = Self;

    fn add(self, more: Self) -> Self {
        Self {
            tasks_ended: self.tasks_ended + more.tasks_ended,
            submissions_resent: self.submissions_resent + more.submissions_resent,
            duels: self.duels + more.duels,
        }
    }
}

impl App {
    /// Handles a timer that has fired.
    ///
    /// # Errors
    /// Those of the ledger; the timer is then to be retried.
    pub async fn timer(&self, effect: Effect) -> PortResult<()> {
        match effect {
            Effect::Timer { task: id, .. } => match finalise(self, id).await? {
                Some(kept) => keep_late_results(self, id, &kept).await,
                None => Ok(()),
            },
            Effect::Notify { task, attempt, .. } => notify(self, task, attempt).await,
            Effect::Score { .. } | Effect::Judge(_) => Ok(()),
        }
    }

    /// Handles items that are overdue because a timer or a message was lost (TK-1): the 1,000 that have been due for
    /// longest.
    pub async fn sweep(&self) -> PortResult<Upkeep> {
        self.sweep_at_most(SWEEP_MAX).await
    }

    /// [`App::sweep`] for hosts that limit the number of calls per request: an item takes two, and more if it changes
    /// concurrently. An item that fails is logged and left for the next sweep.
    ///
    /// # Errors
    /// Those of the ledger if it cannot list the overdue items. If several items fail and none succeeds, the last
    /// error: the cause is then not a single item.
    pub async fn sweep_at_most(&self, items_max: usize) -> PortResult<Upkeep> {
        let overdue = self.ports.ledger.due(self.now(), items_max).await?;
        let mut outcomes = stream::iter(overdue).map(|due| look_after(self, due)).buffer_unordered(PARALLEL);
        let (mut done, mut count) = (Upkeep::default(), 0);
        let mut failed = Vec::new();
        while let Some(outcome) = outcomes.next().await {
            count += 1;
            match outcome {
                Ok(more) => done = done + more,
                Err(error) => failed.push(error),
            }
        }
        if let Err(error) = Box::pin(sweep_queue(self, items_max)).await {
            tracing::error!(%error, "the waiting tasks could not be checked");
        }
        if let Err(error) = Box::pin(purge_due_tasks(self)).await {
            tracing::error!(%error, "the trash could not be read; the next sweep retries");
        }
        if self.policy.has_entries()
            && let Err(error) = Box::pin(finish_pending_work(self)).await
        {
            tracing::error!(%error, "the pending work could not be read; the next sweep retries");
        }
        match failed.pop() {
            Some(error) if count > 1 && failed.len() + 1 == count => Err(error),
            Some(_) | None => Ok(done),
        }
    }
}

async fn look_after(app: &App, due: Due) -> PortResult<Upkeep> {
    match due.key {
        Key::Task(id) => {
            let ended = finalise(app, id).await;
            ended.map(|_| Upkeep { tasks_ended: 1, ..Upkeep::default() }).inspect_err(|error| {
                tracing::error!(task.id = %id, %error, "an overdue task could not be ended");
            })
        }
        Key::Submission(task, hotkey) => {
            let resent = resend(app, task, hotkey).await;
            let upkeep = |resent| Upkeep { submissions_resent: usize::from(resent), ..Upkeep::default() };
            resent.map(upkeep).inspect_err(|error| {
                tracing::error!(task.id = %task, %error, "an overdue submission could not be sent again");
            })
        }
        Key::Duel(nonce) => {
            let looked_after = look_after_duel(app, nonce).await;
            looked_after.map(|()| Upkeep { duels: 1, ..Upkeep::default() }).inspect_err(|error| {
                tracing::error!(duel = %nonce, %error, "an overdue duel could not be processed");
            })
        }
        Key::Session(_)
        | Key::Record(_)
        | Key::ApiKey(_)
        | Key::Roster
        | Key::History(_)
        | Key::Matchmaker
        | Key::Leaderboard
        | Key::Prompts
        | Key::Borrowed
        | Key::Cluster
        | Key::Request(_)
        | Key::Share(_)
        | Key::Storage(_)
        | Key::Verdicts(..)
        | Key::Thumbnail(..) => Ok(Upkeep::default()),
    }
}

async fn resend(app: &App, task: TaskId, hotkey: Hotkey) -> PortResult<bool> {
    let is_behind = current_slowdown(app)
        .await
        .is_some_and(|slowdown| slowdown.delays_miners() || is_significant(slowdown.backlog));
    transact(app, move |tx| settle::resend(tx, task, hotkey, is_behind)).await
}
