//! Reviews a task after a change, and ends the task if no miner can add a result.

use futures_util::future::try_join;
use sn17_core::ledger::LoadSpec;
use sn17_core::policy::OnDemandRules;
use sn17_core::state::{Key, Task, TaskState};
use sn17_core::{TaskId, UnixMs};
use sn17_teams::decisions::queue::missing_results::{Miners, is_half_finished};
use sn17_teams::decisions::queue::review;
use sn17_teams::model::miner::status::MinerStatus;
use sn17_teams::model::queue::chosen::ChosenMiners;
use sn17_teams::model::uptime::Uptime;

use super::arrivals::Arrivals;
use crate::App;
use crate::ports::PortResult;
use crate::queue::allowed_miners::load_allowed_miners;
use crate::queue::miners::{crowd_at, miner_statuses};
use crate::records::ONLY;
use crate::transaction::transact_at;

/// Reviews a task that has just changed. Errors are only logged: the change is committed, and the sweep also reviews the task.
pub(crate) async fn review_after_commit(app: &App, id: TaskId) {
    try_to_review(app, id, false).await;
}

/// Reviews a new task. The task fails at once if no miner could ever take it.
pub(crate) async fn review_new_task(app: &App, id: TaskId) {
    try_to_review(app, id, true).await;
}

/// Wakes the pulls that are held open.
pub(super) fn announce_place(app: &App) {
    app.arrivals.iter().for_each(Arrivals::announce);
}

async fn try_to_review(app: &App, id: TaskId, is_new: bool) {
    let Some(rules) = app.policy.presence_rules() else { return };
    if let Err(error) = Box::pin(load_and_review(app, id, is_new, rules)).await {
        tracing::warn!(task.id = %id, %error, "cannot determine yet whether a task is still waiting for miners");
    }
}

async fn load_and_review(app: &App, id: TaskId, is_new: bool, rules: &OnDemandRules) -> PortResult<()> {
    let load = LoadSpec::keys([Key::Task(id)]);
    let now = app.now();
    let (view, statuses) = try_join(app.ports.ledger.read(now, load), miner_statuses(app)).await?;
    let Some((_, task)) = view.task(id).filter(|(_, task)| task.state == TaskState::Open) else {
        return Ok(());
    };
    let miners = miners_for_review(app, statuses, &[(id, task)], now, rules).await?;
    if is_new && miners.crowd.is_hopeless(id, task) {
        return transact_at(app, now, move |tx| miners.crowd.refuse(tx, id)).await;
    }
    if miners.crowd.places(id, task) > 0 {
        announce_place(app);
    }
    let task = task.clone();
    transact_at(app, now, move |tx| review::review(tx, &miners, id, &task)).await.map(drop)
}

/// Loads what a review of these tasks needs besides the miners' statuses, which were read at `now`.
pub(super) async fn miners_for_review(
    app: &App,
    statuses: Vec<MinerStatus>,
    tasks: &[(TaskId, &Task)],
    now: UnixMs,
    rules: &OnDemandRules,
) -> PortResult<Miners> {
    let mut allowed = ChosenMiners::default();
    let owners = tasks.iter().map(|(id, task)| (*id, task.owner)).collect();
    load_allowed_miners(app, owners, &mut allowed).await?;
    let crowd = crowd_at(app, &statuses, now, rules).await?.with_chosen(allowed.clone());
    let has_half_finished = tasks.iter().any(|(_, task)| is_half_finished(task));
    let has_just_started = has_half_finished && has_just_started(app, now).await?;
    Ok(Miners { statuses, crowd, allowed, has_just_started })
}

async fn has_just_started(app: &App, now: UnixMs) -> PortResult<bool> {
    // A generator takes longer to start than its miner takes to pull.
    let startup_secs = app.policy.tasks.first_result_secs;
    Ok(app.record::<Uptime>(ONLY).await?.is_some_and(|uptime| uptime.is_starting(now, startup_secs)))
}
