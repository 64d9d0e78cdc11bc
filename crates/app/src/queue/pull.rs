//! Handles a miner's pull in an on-demand network.

use std::sync::Arc;

use futures_util::future::select;
use sn17_core::policy::OnDemandRules;
use sn17_core::pull::{PullReply, Pulled};
use sn17_core::state::Key;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_teams::decisions::billing::PaidCalls;
use sn17_teams::decisions::queue::assignment::{self, Selection};
use sn17_teams::decisions::queue::check_in;
use sn17_teams::decisions::queue::held_task::{self, PulledWithInputs};
use sn17_teams::decisions::queue::readiness::{self, Readiness};
use sn17_teams::decisions::ratings;
use sn17_teams::model::miner::MinerModel;
use sn17_teams::model::miner::pull::PullOptions;
use sn17_teams::model::queue::assigning::Choice;
use sn17_teams::model::spending::Spent;

use super::arrivals::{Arrival, Arrivals};
use crate::App;
use crate::billing::charge_calls;
use crate::ports::PortResult;
use crate::queue::follow_up::{rate_forfeits, transact_and_follow_up};
use crate::queue::search::search_task;
use crate::transaction::{transact, transact_at};

/// After this many decisions without a task, the miner is told to pull again.
const DECISIONS_MAX: u32 = 8;

/// The inputs that all decisions of one pull share.
struct PullRequest {
    hotkey: Hotkey,
    options: PullOptions,
    /// A held task whose image no longer exists.
    lost: Option<TaskId>,
    rules: OnDemandRules,
}

/// A pull, and its miner as of the last check-in.
#[derive(Clone)]
struct CheckedIn {
    pull: Arc<PullRequest>,
    miner: Arc<MinerModel>,
}

impl CheckedIn {
    async fn decide<R: Send + 'static>(
        &self,
        app: &App,
        decision: impl Fn(&mut Transaction<'_>, &MinerModel, &PullRequest) -> Decision<R> + Send + Sync + 'static,
    ) -> PortResult<R> {
        let Self { pull, miner } = self.clone();
        transact_and_follow_up(app, move |tx| decision(tx, &miner, &pull)).await
    }
}

/// Each decision that changes the miner is followed by a new check-in, until the miner has a task or must wait.
pub(crate) async fn pull_on_demand(
    app: &App,
    hotkey: Hotkey,
    options: &PullOptions,
    lost: Option<TaskId>,
    rules: &OnDemandRules,
) -> PortResult<PulledWithInputs> {
    let pull = Arc::new(PullRequest { hotkey, options: options.clone(), lost, rules: *rules });
    let patience_secs = options.timeout_secs.saturating_sub(app.policy.submissions.wait_margin_secs);
    // A running job may finish at any moment, and its miner cannot deliver during a pull.
    let hold_secs = if options.running().next().is_some() { 0 } else { rules.hold_secs.min(patience_secs) };
    let hold_until = app.now().plus_secs(hold_secs);
    let mut decisions = 0;
    let mut uncharged = options.report.spent;
    let mut must_settle_earlier_tasks = !options.is_heartbeat;
    // While this pull is held, a newer pull may resume a task that this report lists as parked.
    let mut is_report_current = true;
    while decisions < DECISIONS_MAX {
        // Subscribed before the search, so that no task arrives unseen in between.
        let arrival = app.arrivals.as_ref().filter(|_| hold_secs > 0).map(Arrivals::next);
        let Some(checked_in) = check_in(app, &pull).await? else {
            let cooldown_until = app.now().plus_secs(app.policy.miners.unregistered_secs).secs();
            return Ok(Pulled::without_task(PullReply::Unregistered { cooldown_until }).into());
        };
        let miner = &checked_in.miner;
        if let Some(Spent { task, calls }) = uncharged.take() {
            charge_calls(app, PaidCalls { hotkey, task, reported: Some(calls) }).await;
        }
        // A crash or a failed follow-up has left these forfeits.
        if miner.performance.has_forfeits() {
            rate_forfeits(app, hotkey).await?;
            decisions += 1;
            continue;
        }
        if is_report_current
            && checked_in
                .decide(app, |tx, miner, pull| {
                    held_task::park_or_requeue(tx, miner, &pull.options, &pull.rules)
                })
                .await?
        {
            decisions += 1;
            continue;
        }
        if std::mem::take(&mut must_settle_earlier_tasks) && settle_earlier_tasks(app, miner, options).await?
        {
            continue;
        }
        match check_readiness(app, &checked_in).await? {
            Readiness::Respond(pulled) => return Ok(pulled),
            Readiness::Changed => {
                decisions += 1;
                continue;
            }
            Readiness::Ready => {}
        }

        let found = assign_next(app, miner, rules).await?;
        is_report_current = found.task.is_some();
        let now = app.now();
        let pause_secs = if found.is_deferred { 1 } else { miner.performance.idle_secs(now, rules) };
        match arrival.filter(|_| !app.is_leaving()) {
            _ if found.task.is_some() => decisions += 1,
            None => return Ok(Pulled::come_back_at(now.secs() + pause_secs).into()),
            Some(_) if now >= hold_until => break,
            Some(arrival) => hold(app, hotkey, arrival, hold_until.min(now.plus_secs(pause_secs))).await,
        }
    }
    Ok(Pulled::come_back_at(app.now().secs()).into())
}

impl App {
    /// The running tasks of a pull that take no result any more. After an error, the miner's next pull asks again.
    pub async fn withdrawn_jobs(&self, running: Vec<TaskId>) -> Vec<TaskId> {
        if running.is_empty() {
            return running;
        }
        transact(self, move |tx| assignment::withdrawn(tx, &running)).await.unwrap_or_else(|error| {
            tracing::warn!(%error, "the tasks of a miner's running jobs could not be read");
            Vec::new()
        })
    }
}

/// Returns `None` if the miner is not registered.
async fn check_in(app: &App, pull: &Arc<PullRequest>) -> PortResult<Option<CheckedIn>> {
    let request = Arc::clone(pull);
    let miner =
        transact(app, move |tx| check_in::check_in(tx, request.hotkey, &request.options, &request.rules))
            .await?;
    Ok(miner.map(|miner| CheckedIn { pull: Arc::clone(pull), miner: Arc::new(miner) }))
}

async fn check_readiness(app: &App, checked_in: &CheckedIn) -> PortResult<Readiness> {
    checked_in
        .decide(app, |tx, miner, pull| readiness::check(tx, miner, &pull.options, pull.lost, &pull.rules))
        .await
}

/// Handles what an ordinary pull means for the miner's earlier tasks. Returns whether a parked task was dropped.
///
/// A failure in the same report is recorded first: `verified` must not blame a task that was not retried since.
async fn settle_earlier_tasks(app: &App, miner: &MinerModel, options: &PullOptions) -> PortResult<bool> {
    let hotkey = miner.hotkey;
    if let Some(kind) = options.report.verified {
        transact(app, move |tx| check_in::note_verified(tx, hotkey, kind)).await?;
    }
    if options.report.verified.is_some() || ratings::due_losses(&miner.status, app.now()).next().is_some() {
        while transact(app, move |tx| ratings::rate_next_loss(tx, hotkey)).await? {}
    }
    let dropped: Vec<TaskId> =
        miner.status.parked.iter().copied().filter(|id| !options.has_job(*id)).collect();
    for &id in &dropped {
        transact_and_follow_up(app, move |tx| assignment::abandon_parked(tx, hotkey, id)).await?;
    }
    Ok(!dropped.is_empty())
}

/// Searches for a task and tries to assign it. The next check-in shows whether the assignment succeeded.
async fn assign_next(app: &App, miner: &Arc<MinerModel>, rules: &OnDemandRules) -> PortResult<Choice> {
    if !miner.status.can_begin() {
        return Ok(Choice::default());
    }
    let search = search_task(app, &miner.status, rules).await?;
    let miner = Arc::clone(miner);
    let rules = *rules;
    if let Some((task, owner)) = search.found_task()
        && let Some(crowd) = search.crowd
    {
        let now = crowd.now;
        let cursors = search.cursors.unwrap_or_else(|| miner.status.cursors.clone());
        let selection = Selection { task, owner, crowd, cursors };
        transact_at(app, now, move |tx| assignment::assign(tx, &miner, &selection, &rules)).await?;
    } else if let Some(cursors) = search.cursors {
        transact(app, move |tx| assignment::move_cursors(tx, miner.hotkey, &cursors)).await?;
    }
    Ok(search.found)
}

async fn hold(app: &App, hotkey: Hotkey, arrival: Arrival, until: UnixMs) {
    // The ledger has this crate's only timer: a watch for a revision that never comes. A ledger error surfaces at the next read.
    let key = Key::Session(hotkey);
    app.leaving.unless(select(arrival, app.ports.ledger.watch(&key, u64::MAX, until))).await;
}
