//! Finds out whether a miner has returned in a crowd (CD-4).
//!
//! The other miners' sessions are read outside the submission's transaction, because a crowd keeps changing them.

use sn17_core::Hotkey;
use sn17_core::ledger::LoadSpec;
use sn17_core::load::staggering::{LateReturn, sample};
use sn17_core::state::{Key, Session};

use crate::App;
use crate::ports::PortResult;

/// The seconds by which to shift the cooldown after this miner's submission. A failed read must not fail the submission.
pub(super) async fn shift_secs(app: &App, hotkey: Hotkey, session: Option<&Session>) -> i64 {
    let applies =
        app.staggers_miners && app.policy.applies_incentives() && app.policy.incentives.staggered_returns;
    let late = session.filter(|_| applies).and_then(|session| LateReturn::of(session, &app.policy.miners));
    let Some(late) = late else { return 0 };
    match is_in_crowd(app, hotkey, late).await {
        Ok(true) => late.shift_secs(app.random()),
        Ok(false) => 0,
        Err(error) => {
            tracing::warn!(%error, "cannot read whether miners have returned together");
            0
        }
    }
}

async fn is_in_crowd(app: &App, hotkey: Hotkey, late: LateReturn) -> PortResult<bool> {
    let others = sample(&app.roster().await?, hotkey);
    if others.is_empty() {
        return Ok(false);
    }
    let view =
        app.ports.ledger.read(app.now(), LoadSpec::keys(others.iter().copied().map(Key::Session))).await?;
    let sessions = others.iter().filter_map(|other| view.session(other));
    let pulls = Vec::from_iter(sessions.map(|(_, session)| session.last_pull));
    Ok(late.is_in_crowd(&pulls, app.now()))
}
