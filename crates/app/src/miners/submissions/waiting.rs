//! The limit on miners that wait for their verdicts at once.
//!
//! Time is divided into short periods, and a miner that waits is counted in each one that its wait reaches into. So nothing
//! has to be given back, and the place of a process that was killed is free again in the next period.

use sn17_core::UnixMs;

use crate::App;
use crate::records::count_up;

/// Length of a period in seconds: a little more than a usual wait, as each period costs a write.
const PERIOD_SECS: u64 = 5;

/// Until when a miner may wait before it asks again, at most `until`. None if too many others wait.
pub(super) async fn may_wait(app: &App, until: UnixMs) -> Option<UnixMs> {
    let now = app.now();
    let Some(limit) = app.waiting_miners.filter(|_| now < until) else { return Some(until) };
    let number = now.secs() / PERIOD_SECS;
    let id = format!("waiting-miners/{number}");
    let end = UnixMs::from_secs((number + 1) * PERIOD_SECS);
    match count_up(&*app.ports.ledger, now, &id, limit.get(), end).await {
        Ok(true) => Some(end.min(until)),
        Ok(false) => None,
        Err(error) => {
            tracing::warn!(%error, "cannot count the waiting miners");
            None
        }
    }
}
