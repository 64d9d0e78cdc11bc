//! Records what a miner reports with a pull.

use sn17_core::policy::OnDemandRules;
use sn17_core::scoring::PromptKind;
use sn17_core::state::Key;
use sn17_core::transaction::{Decision, Transaction};
use sn17_core::{Hotkey, UnixMs};

use crate::model::concurrency::OPEN_JOBS_MAX;
use crate::model::keys;
use crate::model::miner::MinerModel;
use crate::model::miner::pull::PullOptions;
use crate::model::miner::status::MinerStatus;
use crate::model::queue::presence::Presence;

/// Marks a miner as online. Returns `None` if the miner is not registered.
pub fn check_in(
    tx: &mut Transaction<'_>,
    hotkey: Hotkey,
    options: &PullOptions,
    rules: &OnDemandRules,
) -> Decision<Option<MinerModel>> {
    // The status is read before the session. A submission in between changes the status, so that the write below conflicts
    // instead of restoring an old state.
    tx.prefetch([keys::miner_status(hotkey).name(), keys::performance(hotkey).name()])?;
    let view = tx.load_keys([Key::Session(hotkey), Key::Record(hotkey)])?;
    let stored = status_of(tx, hotkey)?;
    let performance = tx.get(&keys::performance(hotkey))?.unwrap_or_default();
    let presence = Presence::of(view, hotkey, options.abilities, &performance, tx.now, rules);
    let Some((presence, (_, session))) = presence.zip(view.session(&hotkey)) else { return Ok(None) };

    let mut status = stored.after_pull(presence, &options.report, tx.now);
    if let Some(capabilities) = &options.capabilities {
        status.set_capabilities(capabilities);
    }
    let mut miner = MinerModel { hotkey, session: session.clone(), status, performance };
    // Tasks leave the list only in the commit that resumes or abandons them.
    for id in options.parked() {
        if !miner.holds(id) && !miner.status.parked.contains(&id) && miner.status.parked.len() < OPEN_JOBS_MAX
        {
            miner.status.parked.push(id);
        }
    }
    note_running_jobs(&mut miner, options, tx.now, rules);
    if miner.status.replaces(&stored, rules) {
        tx.put(&keys::miner_status(hotkey), &miner.status)?;
    }
    Ok(Some(miner))
}

fn note_running_jobs(miner: &mut MinerModel, options: &PullOptions, now: UnixMs, rules: &OnDemandRules) {
    let mut running = std::mem::take(&mut miner.status.running);
    if options.report.running.is_some() {
        running = options.running().collect();
    }
    running.retain(|id| miner.holds(*id) || miner.status.parked.contains(id));
    // A miner without heartbeats may be silent for as long as if the miner held these tasks.
    if !running.is_empty() && !options.abilities.heartbeats {
        let until = &mut miner.status.presence.until;
        *until = (*until).max(now.plus_secs(rules.silent_secs));
    }
    miner.status.running = running;
}

/// Records that a generator has made an object from a control prompt.
pub fn note_verified(tx: &mut Transaction<'_>, hotkey: Hotkey, kind: PromptKind) -> Decision<()> {
    let Some(mut status) = tx.get(&keys::miner_status(hotkey))? else { return Ok(()) };
    status.failures.note_working(kind);
    tx.put(&keys::miner_status(hotkey), &status)
}

/// Changes the time at which a miner goes offline. `until` gets the current time limit.
pub fn set_online_until(
    tx: &mut Transaction<'_>,
    hotkey: Hotkey,
    until: impl FnOnce(UnixMs) -> UnixMs,
) -> Decision<()> {
    let Some(mut status) = tx.get(&keys::miner_status(hotkey))? else { return Ok(()) };
    let old = status.presence.until;
    status.presence.until = until(old);
    if status.presence.until == old { Ok(()) } else { tx.put(&keys::miner_status(hotkey), &status) }
}

/// Records that nothing runs a miner any more, so that no task with a result waits for the miner.
pub fn note_stopped(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<()> {
    let Some(mut status) = tx.get(&keys::miner_status(hotkey))? else { return Ok(()) };
    status.is_stopped = true;
    status.presence.until = status.presence.until.min(tx.now);
    tx.put(&keys::miner_status(hotkey), &status)
}

pub(super) fn status_of(tx: &Transaction<'_>, hotkey: Hotkey) -> Decision<MinerStatus> {
    Ok(tx.get(&keys::miner_status(hotkey))?.unwrap_or_else(|| MinerStatus::unseen(hotkey)))
}
