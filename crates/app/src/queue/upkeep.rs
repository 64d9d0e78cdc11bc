//! The sweep of queued tasks: compensates for downtime, renews files, and ends the tasks that are due.

use std::sync::Arc;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use sn17_core::index::queued_due_entry;
use sn17_core::ledger::LoadSpec;
use sn17_core::policy::OnDemandRules;
use sn17_core::pull::search::SEARCH_MAX;
use sn17_core::state::{Key, Task, TaskState};
use sn17_core::{TaskId, UnixMs};
use sn17_teams::decisions::queue::clockless;
use sn17_teams::decisions::queue::review::{self, POSTPONED_SECS_MAX, Reviewed};
use sn17_teams::model::uptime::{RENEWED_FROM_SECS, Round, Uptime};

use crate::App;
use crate::files::renewal::renew;
use crate::library::archive_round::{advance_archive_round, archive_all};
use crate::ports::PortResult;
use crate::queue::handover::hand_over_to_competition;
use crate::queue::miners::miner_statuses;
use crate::queue::open_tasks::open_tasks_after;
use crate::queue::review::miners_for_review;
use crate::records::ONLY;
use crate::transaction::transact_at;

/// Number of tasks that are processed concurrently.
const PARALLEL: usize = 8;
/// Maximum number of pages of open tasks that one sweep visits. The next sweep continues the round.
const PAGES_MAX: usize = 4;
/// A sweep starts no further page after this time. A task that has a result has several files to renew, and a sweep on AWS must
/// end within two minutes.
const VISITING_SECS_MAX: u64 = 40;
/// Number of tasks that are read together.
const TASKS_AT_ONCE: usize = 64;

impl App {
    /// Catches up after downtime. A single-process network calls this at startup, before it serves requests or deletes
    /// expired data.
    pub async fn resume(&self) -> PortResult<()> {
        let is_on_demand = self.policy.presence_rules().is_some();
        let now = self.now();
        let started = move |old: Uptime| old.swept(now, is_on_demand).restarted(now);
        let mut uptime = advance_uptime(self, started).await?;
        while uptime.is_some_and(|uptime| uptime.round.is_some()) {
            uptime = advance_uptime(self, |same| same).await?;
        }
        Box::pin(archive_all(self)).await
    }

    /// Renews and archives the files of a paused network, because files continue to age during a pause.
    pub async fn preserve_open_tasks(&self) -> PortResult<()> {
        let now = self.now();
        if advance_uptime(self, move |old| old.renewing_if_due(now)).await?.is_some() {
            Box::pin(advance_archive_round(self)).await?;
        }
        Ok(())
    }
}

/// Sweeps the queue, and reviews up to `items_max` tasks.
pub(crate) async fn sweep_queue(app: &App, items_max: usize) -> PortResult<()> {
    let now = app.now();
    let rules = app.policy.presence_rules();
    let is_on_demand = rules.is_some();
    let Some(uptime) = advance_uptime(app, move |old| old.swept(now, is_on_demand)).await? else {
        return Ok(());
    };
    if let Err(error) = Box::pin(advance_archive_round(app)).await {
        tracing::warn!(%error, "the library could not be searched for unfiled tasks; the next sweep does it");
    }
    if uptime.owes_time() {
        return Ok(());
    }
    if let Some(rules) = rules {
        if review_due_tasks(app, now, items_max, rules).await? == Reviewed::GaveUpOnMiner {
            review_due_tasks(app, now.plus_secs(POSTPONED_SECS_MAX), items_max, rules).await?;
        }
        return Ok(());
    }
    if !hand_over_to_competition(app).await? && !uptime.was_on_demand_lately(now) {
        // The record is left to expire, because a sweeper on AWS has no permission to delete it.
        let end = move |old: Option<Uptime>| old.map(|old| old.ending(now));
        app.update_record(ONLY, end).await?;
    }
    Ok(())
}

/// Applies `change` to the uptime record, and continues the current round. Returns `None` in a competition without queued tasks.
async fn advance_uptime(
    app: &App,
    change: impl Fn(Uptime) -> Uptime + Send + Sync + 'static,
) -> PortResult<Option<Uptime>> {
    let first = app.policy.presence_rules().map(|_| Uptime::new(app.now()));
    let updated = app.update_record(ONLY, move |stored: Option<Uptime>| {
        stored.or(first).map(&change).filter(|new| Some(*new) != stored)
    });
    let Some(mut uptime) = updated.await? else { return Ok(None) };
    let until = app.now().plus_secs(VISITING_SECS_MAX);
    for _ in 0..PAGES_MAX {
        let Some(round) = uptime.round.filter(|_| app.now() < until) else { break };
        uptime.round = visit_page(app, round).await?;
        let advance = move |old: Option<Uptime>| {
            let mut stored = old.filter(|old| old.round == Some(round))?;
            stored.round = uptime.round;
            Some(stored)
        };
        app.update_record(ONLY, advance).await?;
    }
    Ok(Some(uptime))
}

/// Returns the remainder of the round. Visiting a page twice is harmless: its tasks only wait longer.
async fn visit_page(app: &App, round: Round) -> PortResult<Option<Round>> {
    let page = open_tasks_after(app, round.after, SEARCH_MAX).await?;
    let mut tasks = page.tasks;
    tasks.retain(|position, task| {
        page.seen_to.is_none_or(|end| *position <= end) && task.schedule.is_queued()
    });
    let visit =
        |(position, task): (sn17_core::index::OpenPosition, Task)| visit(app, position.task, task, round);
    stream::iter(tasks).map(Ok).try_for_each_concurrent(PARALLEL, visit).await?;
    Ok(page.seen_to.map(|after| Round { after: Some(after), ..round }))
}

async fn visit(app: &App, id: TaskId, task: Task, round: Round) -> PortResult<()> {
    let now = app.now();
    if round.renews && now >= task.created.plus_secs(RENEWED_FROM_SECS) {
        // Data that expired during the downtime is still stored, so it is read as of the start of the downtime.
        renew(app, id, &task, round.downtime.map_or(now, |downtime| downtime.since)).await?;
    }
    let Some(downtime) = round.downtime else { return Ok(()) };
    transact_at(app, now, move |tx| clockless::make_up_for(tx, id, downtime)).await
}

/// Reviews the tasks that have made progress or timed out by `horizon`, or that still have a deadline.
async fn review_due_tasks(
    app: &App,
    horizon: UnixMs,
    items_max: usize,
    rules: &OnDemandRules,
) -> PortResult<Reviewed> {
    let due = app.ports.ledger.due(queued_due_entry(horizon.max(app.now())), items_max).await?;
    let task_of = |key: Key| if let Key::Task(id) = key { Some(id) } else { None };
    let ids: Vec<TaskId> = due.into_iter().filter_map(|due| task_of(due.key)).collect();
    let mut outcome = Reviewed::Ordinary;
    for some in ids.chunks(TASKS_AT_ONCE) {
        let view =
            app.ports.ledger.read(app.now(), LoadSpec::keys(some.iter().copied().map(Key::Task))).await?;
        let mut tasks: Vec<_> = some.iter().filter_map(|id| Some((*id, view.task(*id)?.1))).collect();
        tasks.retain(|(_, task)| task.state == TaskState::Open);
        // The miners are loaded after the tasks, so that they include the miners that hold the tasks.
        let now = app.now();
        let statuses = miner_statuses(app).await?;
        let miners = Arc::new(miners_for_review(app, statuses, &tasks, now, rules).await?);
        for (id, task) in tasks {
            let miners = Arc::clone(&miners);
            let task = task.clone();
            let reviewed = transact_at(app, now, move |tx| review::adopt_or_review(tx, &miners, id, &task));
            if reviewed.await? == Reviewed::GaveUpOnMiner {
                outcome = Reviewed::GaveUpOnMiner;
            }
        }
    }
    Ok(outcome)
}
