//! Measures the scoring backlog, and publishes the [`Slowdown`] that follows from it.

use sn17_core::UnixMs;
use sn17_core::ledger::{LoadSpec, QueueName};
use sn17_core::load::backlog::{Backlog, UnfinishedTask, is_overdue};
use sn17_core::load::slowdown::Slowdown;
use sn17_core::load::slowdown_controller::{self, OverloadResponse, Published};
use sn17_core::state::{Item, Key, SubmissionState};

use crate::App;
use crate::operations::status::notes::noted_pace;
use crate::ports::PortResult;
use crate::process::pace::own_pace;
use crate::records::ONLY;
use crate::transaction::transact;

/// The most submissions, tasks and duels that one measurement lists. At the backlog's limit, 1,024 results wait.
const LISTED_MAX: usize = 4_000;
/// A `BatchGetItem` of `DynamoDB` takes 100 keys.
const ITEMS_AT_ONCE: usize = 100;

impl App {
    /// Updates the slowdown. `queued` is the length of the scoring queue. Call this at least once a minute.
    pub async fn publish_backlog(&self, queued: u64, response: OverloadResponse) -> PortResult<()> {
        let response =
            if self.policy.slows_down_under_load() { response } else { OverloadResponse::KeepQueuing };
        let Some(backlog) = Box::pin(measure(self, queued, response)).await? else { return Ok(()) };
        let measured = backlog.clone();
        let Published { previous, next } =
            transact(self, move |tx| slowdown_controller::publish(tx, &measured, response)).await?;
        match next {
            // The templates' metric filter matches this message and its fields.
            Some(next) if slowdown_controller::is_reported(previous.as_ref(), &backlog, &self.policy) => {
                tracing::warn!(
                    backlog = backlog.waiting,
                    shortage = u8::from(slowdown_controller::lacks_capacity(&backlog)),
                    oldest_secs = backlog.oldest_secs,
                    cooldown_factor = next.cooldown_factor,
                    advice = next.advice(),
                    "scoring is behind"
                );
            }
            None if previous.is_some() => tracing::info!("scoring has caught up"),
            Some(_) | None => {}
        }
        Ok(())
    }
}

/// `None` if scoring keeps up and no slowdown is published, which takes few reads to find out.
async fn measure(app: &App, queued: u64, response: OverloadResponse) -> PortResult<Option<Backlog>> {
    let (at, policy) = (app.now(), &app.policy);
    let rations = response != OverloadResponse::KeepQueuing;
    let may_be_behind = (rations && slowdown_controller::is_significant(queued))
        || app.record::<Slowdown>(ONLY).await?.is_some();
    if queued == 0 && !may_be_behind {
        return Ok(None);
    }
    // Every unscored result is due within `resend_secs`, and every open task of a competition within its deadline.
    let horizon_secs =
        policy.submissions.resend_secs.max(if rations { policy.tasks.deadline_secs } else { 0 });
    let due = app.ports.ledger.due(at.plus_secs(horizon_secs), LISTED_MAX).await.unwrap_or_else(|error| {
        tracing::warn!(%error, "cannot list the waiting results, so only their number counts");
        Vec::new()
    });
    let keys_of =
        |is_wanted: fn(&Key) -> bool| Vec::from_iter(due.iter().map(|due| due.key).filter(is_wanted));
    let submissions = keys_of(|key| matches!(key, Key::Submission(..)));
    let ages = read(app, &submissions, |item| unscored_secs(item, at)).await?;
    let oldest_secs = ages.iter().copied().max().unwrap_or(0);
    if !may_be_behind && !is_overdue(oldest_secs, policy) {
        return Ok(None);
    }
    // Results in progress do not count, or more workers would look like more of a shortage.
    let waiting = app.ports.queue.waiting(QueueName::Scoring).await?;
    let mut backlog = Backlog { at, waiting, oldest_secs, ..Backlog::default() };
    // Resends add messages, but no work.
    if due.len() < LISTED_MAX && oldest_secs >= policy.submissions.resend_secs {
        backlog.waiting = waiting.min(ages.len() as u64);
    }
    if rations {
        let pace = match app.worker_notes {
            Some(_) => noted_pace(app, queued.saturating_sub(waiting)).await,
            None => own_pace(app),
        };
        (backlog.capacity, backlog.last_scored) = (pace.results_per_sec, pace.last_scored);
        backlog.may_have_idle_scorers = app.worker_notes.is_some() && slowdown_controller::is_idle(waiting);
        backlog.ahead_of_clients = app.ports.queue.clients_backlog(QueueName::Scoring).await?;
        backlog.miners = app.roster().await?.len();
        let tasks = keys_of(|key| matches!(key, Key::Task(_)));
        backlog.unfinished = read(app, &tasks, |item| unfinished_task(item, at)).await?;
    }
    Ok(Some(backlog))
}

fn unscored_secs(item: &Item, now: UnixMs) -> Option<u64> {
    let Item::Submission(submission) = item else { return None };
    matches!(submission.state, SubmissionState::Submitted { .. })
        .then(|| now.ms_since(submission.submitted_at) / 1000)
}

fn unfinished_task(item: &Item, now: UnixMs) -> Option<UnfinishedTask> {
    let Item::Task(task) = item else { return None };
    UnfinishedTask::of(task, now)
}

async fn read<T>(app: &App, keys: &[Key], extract: impl Fn(&Item) -> Option<T>) -> PortResult<Vec<T>> {
    let mut found = Vec::new();
    for chunk in keys.chunks(ITEMS_AT_ONCE) {
        let view = app.ports.ledger.read(app.now(), LoadSpec::keys(chunk.to_vec())).await?;
        found.extend(view.items().filter_map(|(_, stored)| extract(&stored?.item)));
    }
    Ok(found)
}
