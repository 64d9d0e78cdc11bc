//! Reviews a task after a change, and ends the task if no miner can add a result.

use futures_util::future::try_join;
use sn17_core::TaskId;
use sn17_core::ledger::{LoadSpec, View};
use sn17_core::on_demand::chosen::ChosenMiners;
use sn17_core::policy::OnDemandRules;
use sn17_core::state::{Key, TaskState};
use sn17_domain::queue::review;

use super::arrivals::Arrivals;
use crate::App;
use crate::ports::PortResult;
use crate::queue::allowed_miners::load_allowed_miners;
use crate::queue::miners::load_crowd;
use crate::transaction::{apply_rule, transact_at};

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
    let Some(rules) = app.regime.presence_rules() else { return };
    if let Err(error) = Box::pin(load_and_review(app, id, is_new, rules)).await {
        tracing::warn!(task.id = %id, %error, "nobody knows yet whether a task has miners left to wait for");
    }
}

async fn load_and_review(app: &App, id: TaskId, is_new: bool, rules: &OnDemandRules) -> PortResult<()> {
    let load = LoadSpec::keys([Key::Task(id)]);
    let (view, crowd) =
        try_join(app.ports.ledger.read(app.now(), load.clone()), load_crowd(app, rules)).await?;
    let Some((_, task)) = view.task(id).filter(|(_, task)| task.state == TaskState::Open) else {
        return Ok(());
    };
    let mut allowed = ChosenMiners::default();
    load_allowed_miners(app, vec![(id, task.owner)], &mut allowed).await?;
    let crowd = crowd.with_chosen(allowed);
    if is_new && crowd.is_hopeless(id, task) {
        let now = crowd.now;
        let policy = app.policy;
        return apply_rule(app, now, load, move |view: &View| crowd.refuse(view, id, &policy)).await;
    }
    if crowd.places(id, task) > 0 {
        announce_place(app);
    }
    let task = task.clone();
    transact_at(app, crowd.now, move |tx| review::review(tx, &crowd, id, &task)).await
}
