//! Runs decisions: loads the items and records that a decision reads, commits its writes, and retries after a conflict.

mod attempt;
mod trace;

use std::sync::Arc;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use parking_lot::Mutex;
use sn17_core::health::Counts;
use sn17_core::policy::Policy;
use sn17_core::record::{Record, RecordKey};
use sn17_core::state::Task;
use sn17_core::transaction::event::Event;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{TaskId, UnixMs};

use crate::App;
use crate::ports::{Ledger, PortResult};
use crate::process::tally::count_endings;
use crate::retry::{self, ATTEMPTS_MAX};
use attempt::{Decider, ErasedDecision, Random};

/// The number of decisions that [`look_up`] runs concurrently.
const PARALLEL_LOOKUPS: usize = 64;

/// A decision's reply, and the events that the use case must react to.
#[must_use]
pub(crate) struct Committed<R> {
    pub(crate) reply: R,
    pub(crate) events: Vec<Event>,
}

/// Runs a decision as of `now`, and logs the stages that it reports. Whatever has expired by `now` counts as absent.
pub(crate) async fn commit<R: Send + 'static>(
    app: &App,
    now: UnixMs,
    decision: impl Fn(&mut Transaction<'_>) -> Decision<R> + Send + Sync + 'static,
) -> PortResult<Committed<R>> {
    let (decide, reply) = without_reply(decision);
    let decider = Decider { decide, now, policy: Arc::clone(&app.policy) };
    let events = run(app, Arc::new(decider)).await?;
    Ok(Committed { reply: reply(), events })
}

/// Runs a decision on a ledger that has no [`App`], as tests and tools do. The decision's events are dropped.
pub async fn run_decision<R: Send + 'static>(
    ledger: &dyn Ledger,
    random: Random<'_>,
    now: UnixMs,
    policy: Policy,
    decision: impl Fn(&mut Transaction<'_>) -> Decision<R> + Send + Sync + 'static,
) -> PortResult<R> {
    let (decide, reply) = without_reply(decision);
    until_committed(ledger, random, Arc::new(Decider { decide, now, policy: Arc::new(policy) })).await?;
    Ok(reply())
}

/// The reply travels beside the decision, so that the code that runs decisions is compiled once instead of once for each decision.
fn without_reply<R: Send + 'static>(
    decision: impl Fn(&mut Transaction<'_>) -> Decision<R> + Send + Sync + 'static,
) -> (ErasedDecision, impl FnOnce() -> R + Send) {
    let last_reply = Arc::new(Mutex::new(None));
    let reply_slot = Arc::clone(&last_reply);
    let decide =
        Box::new(move |tx: &mut Transaction<'_>| decision(tx).map(|reply| *reply_slot.lock() = Some(reply)));
    (decide, move || {
        last_reply.lock().take().expect("a transaction succeeds only after its decision has replied")
    })
}

/// Runs a decision whose events need no reaction, and returns its reply.
pub(crate) async fn transact<R: Send + 'static>(
    app: &App,
    decision: impl Fn(&mut Transaction<'_>) -> Decision<R> + Send + Sync + 'static,
) -> PortResult<R> {
    transact_at(app, app.now(), decision).await
}

/// Like [`transact`], as of another time.
pub(crate) async fn transact_at<R: Send + 'static>(
    app: &App,
    now: UnixMs,
    decision: impl Fn(&mut Transaction<'_>) -> Decision<R> + Send + Sync + 'static,
) -> PortResult<R> {
    let Committed { reply, events } = commit(app, now, decision).await?;
    // Any write of an idle task reports `TaskIdle` again. The decision that made the task idle has already followed up.
    debug_assert!(
        events.iter().all(|event| matches!(event, Event::Stage { .. } | Event::TaskIdle(..))),
        "use `transact_and_follow_up` for {events:?}"
    );
    Ok(reply)
}

/// Runs read-only decisions concurrently. Each reply keeps the place that came with its decision.
pub(crate) async fn look_up<R: Send + 'static>(
    app: &App,
    lookups: Vec<(usize, impl Fn(&mut Transaction<'_>) -> Decision<R> + Send + Sync + 'static)>,
) -> PortResult<Vec<(usize, R)>> {
    let mut places = Vec::new();
    let mut decisions = Vec::new();
    for (place, decision) in lookups {
        places.push(place);
        decisions.push(transact(app, decision));
    }
    let replies: Vec<R> = stream::iter(decisions).buffered(PARALLEL_LOOKUPS).try_collect().await?;
    Ok(places.into_iter().zip(replies).collect())
}

/// A task as its last commit has left it. A plain read may lag behind.
pub(crate) async fn latest_task(app: &App, id: TaskId) -> PortResult<Option<Task>> {
    transact(app, move |tx| Ok(tx.task(id)?.cloned())).await
}

async fn run(app: &App, decider: Arc<Decider>) -> PortResult<Vec<Event>> {
    let events = until_committed(&*app.ports.ledger, &|| app.random(), decider).await?;
    trace::log_stages(app, &events);
    count_endings(app, Counts::of_events(&events)).await;
    Ok(events)
}

async fn until_committed(
    ledger: &dyn Ledger,
    random: Random<'_>,
    decider: Arc<Decider>,
) -> PortResult<Vec<Event>> {
    let pause = |conflicts| ledger.pause_before_retry(conflicts);
    retry::until_done("a task or a record", ATTEMPTS_MAX, pause, || attempt::run(ledger, random, &decider))
        .await
}

impl App {
    /// Replaces a record, unless `change` returns `None`. Returns the value that is stored afterwards.
    pub async fn update_record<T: Record + Clone + 'static>(
        &self,
        id: &str,
        change: impl Fn(Option<T>) -> Option<T> + Send + Sync + 'static,
    ) -> PortResult<Option<T>> {
        let key = RecordKey::new(id);
        transact(self, move |tx| {
            let stored = tx.get(&key)?;
            let Some(new) = change(stored.clone()) else { return Ok(stored) };
            tx.put(&key, &new)?;
            Ok(Some(new))
        })
        .await
    }
}
