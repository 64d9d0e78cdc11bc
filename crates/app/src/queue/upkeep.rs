//! The sweep of queued tasks: compensates for downtime, renews files, and ends the tasks that are due.

use std::sync::Arc;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use sn17_core::TaskId;
use sn17_core::ledger::LoadSpec;
use sn17_core::on_demand::chosen::ChosenMiners;
use sn17_core::on_demand::clockless;
use sn17_core::on_demand::uptime::{RENEWED_FROM_SECS, Round, Uptime};
use sn17_core::policy::OnDemandRules;
use sn17_core::pull::SEARCH_MAX;
use sn17_core::state::{Key, Task, TaskState};
use sn17_domain::queue::review;
use sn17_domain::stored;
use sn17_domain::task::Schedule;

use crate::App;
use crate::files::renewal::renew;
use crate::library::archive_round::{advance_archive_round, archive_all};
use crate::ports::PortResult;
use crate::queue::allowed_miners::load_allowed_miners;
use crate::queue::handover::hand_over_to_competition;
use crate::queue::miners::load_crowd;
use crate::queue::open_tasks::open_tasks_after;
use crate::records::ONLY;
use crate::transaction::{apply_rule, transact_at};

/// Number of tasks that are processed concurrently.
const PARALLEL: usize = 8;
/// Maximum number of pages of open tasks that one sweep visits. The next sweep continues the round.
const PAGES_MAX: usize = 4;
/// Number of tasks that are read together.
const TASKS_AT_ONCE: usize = 64;

impl App {
    /// Catches up after downtime. A single-process network calls this at startup, before it serves requests or deletes
    /// expired data.
    pub async fn resume(&self) -> PortResult<()> {
        let is_on_demand = self.regime.presence_rules().is_some();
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
    let rules = app.regime.presence_rules();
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
        return review_due_tasks(app, items_max, rules).await;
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
    let first = app.regime.presence_rules().map(|_| Uptime::new(app.now()));
    let updated = app.update_record(ONLY, move |stored: Option<Uptime>| {
        stored.or(first).map(&change).filter(|new| Some(*new) != stored)
    });
    let Some(mut uptime) = updated.await? else { return Ok(None) };
    for _ in 0..PAGES_MAX {
        let Some(round) = uptime.round else { break };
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
        page.seen_to.is_none_or(|end| *position <= end) && Schedule::of(task).is_queued()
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
    apply_rule(app, now, LoadSpec::keys([Key::Task(id)]), move |view| {
        clockless::make_up_for(view, id, downtime)
    })
    .await
}

/// Reviews the tasks that have made progress, have timed out, or still have a deadline.
async fn review_due_tasks(app: &App, items_max: usize, rules: &OnDemandRules) -> PortResult<()> {
    let due = app.ports.ledger.due(stored::queued_due_time(app.now()), items_max).await?;
    let task_of = |key: Key| if let Key::Task(id) = key { Some(id) } else { None };
    let ids: Vec<TaskId> = due.into_iter().filter_map(|due| task_of(due.key)).collect();
    for some in ids.chunks(TASKS_AT_ONCE) {
        let view =
            app.ports.ledger.read(app.now(), LoadSpec::keys(some.iter().copied().map(Key::Task))).await?;
        let owners = some.iter().filter_map(|id| view.task(*id).map(|(_, task)| (*id, task.owner))).collect();
        let mut allowed = ChosenMiners::default();
        load_allowed_miners(app, owners, &mut allowed).await?;
        // The crowd is loaded after the tasks, so that it includes the miners that hold them.
        let crowd = Arc::new(load_crowd(app, rules).await?.with_chosen(allowed));
        for id in some.iter().copied() {
            let Some((_, task)) = view.task(id).filter(|(_, task)| task.state == TaskState::Open) else {
                continue;
            };
            let crowd = Arc::clone(&crowd);
            let task = task.clone();
            transact_at(app, crowd.now, move |tx| review::adopt_or_review(tx, &crowd, id, &task)).await?;
        }
    }
    Ok(())
}
