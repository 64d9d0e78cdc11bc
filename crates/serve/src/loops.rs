//! The background loops of `serve`: timers, sweeps, the backlog, duels, standings and batches of prompts.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use sn17_app::ports::{Delivery, PortError, PortResult};
use sn17_app::{App, ExpiryClock, OverloadResponse};
use sn17_core::UnixMs;
use sn17_core::ledger::{Effect, QueueName};
use sn17_lists::prompt_set::FollowedCollector;
use sn17_program::host::SystemClock;
use sn17_store::{Embedded, FolderBlobs};

use crate::signer;

/// How long one call of the timer loop waits for messages.
const WAIT_SECS: u32 = 5;
/// Visibility timeout of timers: one that could not be handled is delivered again after this.
const TIMER_VISIBILITY_SECS: u32 = 30;
/// Maximum number of timers received in one call.
const TIMERS_AT_ONCE: usize = 100;
/// Overdue items are looked for this often.
const SWEEP_EVERY: Duration = Duration::from_secs(1);
/// Old files and expired rows are looked for this often.
const CLEAN_EVERY: Duration = Duration::from_secs(5);
/// The pause after a search for old files is so many times as long as the search, up to a limit.
const FILES_PAUSE_FACTOR: u32 = 100;
const FILES_PAUSE_MAX: Duration = Duration::from_secs(900);
/// Duels are made this often, as many as the policy allows.
const DUELS_EVERY: Duration = Duration::from_secs(5);
/// The standings are computed this often.
const LEADERBOARD_EVERY: Duration = Duration::from_secs(60);
/// How often to check whether a new batch of prompts is due.
const PROMPTS_EVERY: Duration = Duration::from_secs(5);
/// How often the scoring backlog is measured.
const BACKLOG_EVERY: Duration = Duration::from_secs(5);
/// How often the operator's history is updated.
const HEALTH_EVERY: Duration = Duration::from_secs(10);
/// Pause of a loop after the store has failed.
const PAUSE: Duration = Duration::from_millis(500);

/// Handles timers as they come due.
pub(crate) async fn timers(app: Arc<App>) {
    let queue = Arc::clone(&app.ports().queue);
    loop {
        let received =
            queue.receive(QueueName::Timers, TIMERS_AT_ONCE, TIMER_VISIBILITY_SECS, WAIT_SECS).await;
        match received {
            Ok(deliveries) => {
                let (webhooks, ends): (Vec<_>, Vec<_>) = deliveries
                    .into_iter()
                    .partition(|delivery| matches!(delivery.effect, Effect::Notify { .. }));
                for delivery in webhooks {
                    // A client's server may be slow, and no task waits for it.
                    tokio::spawn(handle(Arc::clone(&app), delivery));
                }
                // Together, so that they share their commits.
                join_all(ends.into_iter().map(|delivery| handle(Arc::clone(&app), delivery))).await;
            }
            Err(error) => pause("timer queue", &error).await,
        }
    }
}

async fn handle(app: Arc<App>, delivery: Delivery) {
    let handled = match app.timer(delivery.effect).await {
        Ok(()) => app.ports().queue.ack(&delivery.receipt).await,
        Err(error) => Err(error),
    };
    if let Err(error) = handled {
        tracing::warn!(%error, "a timer could not be handled, it will be delivered again");
    }
}

/// Handles overdue tasks, submissions and duels, settles dead letters, and removes expired rows.
pub(crate) async fn sweeps(app: Arc<App>, store: Embedded) {
    let mut sweep = tokio::time::interval(SWEEP_EVERY);
    let mut clean = tokio::time::interval(CLEAN_EVERY);
    let mut clock = ExpiryClock::default();
    loop {
        tokio::select! {
            _ = sweep.tick() => {
                match app.sweep().await {
                    Ok(done) if done == sn17_app::Upkeep::default() => {}
                    Ok(done) => tracing::debug!(?done, "handled overdue items"),
                    Err(error) => pause("ledger", &error).await,
                }
                if let Err(error) = app.settle_dead_letters().await {
                    pause("scoring queue", &error).await;
                }
            }
            _ = clean.tick() => {
                if let Err(error) = remove_expired_rows(&app, &store, &mut clock).await {
                    tracing::warn!(%error, "expired items could not be removed");
                }
            }
        }
    }
}

async fn remove_expired_rows(app: &App, store: &Embedded, clock: &mut ExpiryClock) -> PortResult<usize> {
    store.sweep(clock.read(app).await?).await
}

/// Removes old files. That takes a look at every file, so with many it is done less often.
pub(crate) async fn old_files(app: Arc<App>, blobs: Arc<FolderBlobs>) {
    let mut clock = ExpiryClock::default();
    loop {
        let begun = Instant::now();
        if let Err(error) = remove_old_files(&app, &blobs, &mut clock).await {
            tracing::warn!(%error, "expired files could not be removed");
        }
        tokio::time::sleep(pause_after(begun.elapsed())).await;
    }
}

async fn remove_old_files(app: &App, blobs: &FolderBlobs, clock: &mut ExpiryClock) -> PortResult<usize> {
    // Files have times of the system's clock, even if a simulation has moved the network's clock. The system's clock is read
    // first, so that a sleep between these lines can only delay a removal.
    let system_time = SystemClock::default().now();
    let expiry_time = clock.read(app).await?;
    let lag_ms = app.now().ms_since(expiry_time);
    // A wrong clock may have been corrected since `system_time` was read.
    blobs.sweep(UnixMs(system_time.0.saturating_sub(lag_ms)).min(expiry_time)).await
}

fn pause_after(search: Duration) -> Duration {
    (FILES_PAUSE_FACTOR * search).clamp(CLEAN_EVERY, FILES_PAUSE_MAX)
}

/// Makes duels and recomputes the standings, each at its own interval.
pub(crate) async fn competition(app: Arc<App>) {
    let mut duels = tokio::time::interval(DUELS_EVERY);
    let mut leaderboard = tokio::time::interval(LEADERBOARD_EVERY);
    loop {
        tokio::select! {
            _ = duels.tick() => match app.make_duels().await {
                Ok(0) => {}
                Ok(made) => tracing::debug!(made, "made duels"),
                Err(error) => pause("ledger", &error).await,
            },
            _ = leaderboard.tick() => {
                if let Err(error) = app.note_leaderboard_and_earnings().await {
                    pause("ledger", &error).await;
                }
            }
        }
    }
}

pub(crate) async fn backlog(app: Arc<App>, response: OverloadResponse) {
    loop {
        if let Err(error) = publish_backlog(&app, response).await {
            tracing::warn!(%error, "cannot publish the scoring backlog");
        }
        tokio::time::sleep(BACKLOG_EVERY).await;
    }
}

async fn publish_backlog(app: &App, response: OverloadResponse) -> PortResult<()> {
    app.publish_backlog(app.ports().queue.backlog(QueueName::Scoring).await?, response).await
}

/// Keeps the operator's history, and logs when the last miner has gone. Miners get time to connect before the first measurement.
pub(crate) async fn health(app: Arc<App>) {
    let mut was_alarming = false;
    loop {
        tokio::time::sleep(HEALTH_EVERY).await;
        app.write_counts().await;
        match app.measure_gauges().await {
            Ok(is_alarming) => {
                if is_alarming && !was_alarming {
                    tracing::warn!("no miner is online");
                }
                was_alarming = is_alarming;
            }
            Err(error) => tracing::warn!(%error, "cannot measure the network's health"),
        }
    }
}

/// Makes batches of submitted and fetched prompts. This is a loop of its own, since a large batch takes seconds.
pub(crate) async fn prompts(app: Arc<App>, followed: Option<(FollowedCollector, PathBuf)>) {
    let mut batches = tokio::time::interval(PROMPTS_EVERY);
    loop {
        batches.tick().await;
        if let Some((collector, socket)) = &followed
            && let Err(error) = collector.follow(&app, signer::prompts_request(socket)).await
        {
            pause("prompts' store", &error).await;
        }
        if let Err(error) = app.refresh_prompts().await {
            pause("prompts' store", &error).await;
        }
    }
}

async fn pause(what: &str, error: &PortError) {
    tracing::error!(%error, "the {what} does not respond");
    tokio::time::sleep(PAUSE).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pause_after_a_search_for_files_is_from_5_to_900_seconds() {
        let pause_ms = |search_ms| pause_after(Duration::from_millis(search_ms)).as_millis();
        assert_eq!(
            [0, 50, 51, 8999, 9000, 9001].map(pause_ms),
            [5000, 5000, 5100, 899_900, 900_000, 900_000]
        );
    }
}
