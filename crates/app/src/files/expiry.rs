//! Holds back the removal of expired rows and old files until tasks have been renewed or filed.

use sn17_core::UnixMs;
use sn17_teams::model::library::filing::Round;
use sn17_teams::model::uptime::{FILE_AGE_SECS_MAX, Uptime};

use crate::App;
use crate::files::removal_limit::removal_time;
use crate::ports::PortResult;
use crate::records::ONLY;

/// The time as of which a host may remove expired data. After a machine has slept, everything looks expired at once, so this
/// clock stays behind until the sweep has caught up.
#[derive(Debug, Default)]
pub struct ExpiryClock {
    /// The last time at which no renewal and no filing round was due.
    caught_up: UnixMs,
}

impl ExpiryClock {
    pub async fn read(&mut self, app: &App) -> PortResult<UnixMs> {
        let now = app.now();
        if !is_upkeep_due(app, now).await? {
            self.caught_up = now;
        }
        // The clock does not stop at once, because a renewal on a full disk needs old files to be removed. What tasks needed at
        // `caught_up` lasts for at least this long.
        let margin_secs = app.policy.submissions.lifetime_secs.saturating_sub(FILE_AGE_SECS_MAX);
        Ok(removal_time(app).min(self.caught_up.plus_secs(margin_secs)))
    }
}

async fn is_upkeep_due(app: &App, now: UnixMs) -> PortResult<bool> {
    let Some(uptime) = app.record::<Uptime>(ONLY).await? else { return Ok(false) };
    if uptime.renewing_if_due(now).round.is_some_and(|round| round.renews) {
        return Ok(true);
    }
    let filing = app.record::<Round>(ONLY).await?.unwrap_or_default();
    Ok(filing.after.is_some() || filing.is_due(now))
}
