//! Finds a competition's online miners, and tells a waiting client if there are none.

use parking_lot::Mutex;
use sn17_core::UnixMs;
use sn17_core::miner::activity::Activity;
use sn17_core::state::{Session, Task};
use sn17_wire::v1::Waiting;

use crate::App;
use crate::ports::PortResult;
use crate::process::freshness::is_fresh;
use crate::roster::find_sessions;

/// Most tasks find a miner within this time, and then cause no search.
const PATIENCE_SECS: u64 = 10;
/// A search that finds nobody reads every session.
const CACHE_SECS: u64 = 15;

/// Whether a miner was online, and when to search again.
pub(crate) type Cache = Mutex<(bool, UnixMs)>;

/// Stops reading after `enough` sessions.
pub(crate) async fn online_sessions(app: &App, enough: usize) -> PortResult<Vec<Session>> {
    let now = app.now();
    find_sessions(app, enough, &|_, session| Activity::of(session, now, &app.policy).is_online()).await
}

/// Explains an open task that no miner has pulled, if no miner is online.
pub(super) async fn lack_of_miners(app: &App, task: &Task) -> Option<Waiting> {
    let is_waiting = task.holders.is_empty()
        && !app.policy.tasks.organic_route.has_validators()
        && app.now() >= task.created.plus_secs(PATIENCE_SECS);
    let closes = task.clock()?.closes();
    (is_waiting && !is_any_online(app).await).then(|| Waiting::without_miners(closes))
}

/// A failed search must not fail the client's request.
async fn is_any_online(app: &App) -> bool {
    let (now, (cached, until)) = (app.now(), *app.any_online.lock());
    if is_fresh(until, CACHE_SECS * 1000, now) {
        return cached;
    }
    // Concurrent requests use the earlier answer meanwhile.
    *app.any_online.lock() = (cached || until == UnixMs(0), now.plus_secs(CACHE_SECS));
    let found = online_sessions(app, 1)
        .await
        .inspect_err(|error| tracing::warn!(%error, "cannot find the online miners"));
    let is_online = !found.is_ok_and(|sessions| sessions.is_empty());
    app.any_online.lock().0 = is_online;
    is_online
}
