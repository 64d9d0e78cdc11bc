//! What a sweep does for tasks without a clock: it makes up for stops, keeps their files, and ends those whose time has come.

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

/// Number of tasks that are worked on at the same time.
const PARALLEL: usize = 8;
/// Number of pages of open tasks that one sweep visits. A round goes on in the next.
const PAGES_MAX: usize = 4;
/// Number of tasks that are read together.
const TASKS_AT_ONCE: usize = 64;

impl App {
    /// For the start of a network's only process, before it answers requests or deletes anything that has expired.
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

    /// For a paused network, whose files go on ageing.
    pub async fn preserve_open_tasks(&self) -> PortResult<()> {
        let now = self.now();
        if advance_uptime(self, move |old| old.renewing_if_due(now)).await?.is_some() {
            Box::pin(advance_archive_round(self)).await?;
        }
        Ok(())
    }
}

/// Looks at up to `items_max` tasks.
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
        // It expires instead of being deleted, which a sweeper on AWS may not do.
        let end = move |old: Option<Uptime>| old.map(|old| old.ending(now));
        app.update_record(ONLY, end).await?;
    }
    Ok(())
}

/// Stores what `change` makes of the record, and goes on with the round that is under way. None for a competition that has no
/// tasks without a clock.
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

/// Returns what is left of the round. A page that is visited twice only makes its tasks wait longer.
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
        // What has expired during a stop is still there, and is read as of the time before.
        renew(app, id, &task, round.downtime.map_or(now, |downtime| downtime.since)).await?;
    }
    let Some(downtime) = round.downtime else { return Ok(()) };
    apply_rule(app, now, LoadSpec::keys([Key::Task(id)]), move |view| {
        clockless::make_up_for(view, id, downtime)
    })
    .await
}

/// Reviews the tasks that miners have worked on, those whose wait is over, and those that have a clock.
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
        // After the tasks, so that it knows the miners that have got them.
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
