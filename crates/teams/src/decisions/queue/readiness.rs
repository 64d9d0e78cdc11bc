//! Decides whether a miner that pulls may get a new task.

use sn17_core::TaskId;
use sn17_core::policy::OnDemandRules;
use sn17_core::pull::Pulled;
use sn17_core::state::Session;
use sn17_core::transaction::{Decision, Transaction};

use crate::decisions::queue::assignment::{self, Resumption};
use crate::decisions::queue::held_task::{self, PulledWithInputs};
use crate::decisions::queue::holders;
use crate::model::miner::MinerModel;
use crate::model::miner::pull::PullOptions;

#[derive(Debug)]
pub enum Readiness {
    /// The host searches for a task.
    Ready,
    /// The miner's state has changed, so the miner must check in again.
    Changed,
    /// The pull ends with this response.
    Respond(PulledWithInputs),
}

/// `lost` is a held task whose image no longer exists.
pub fn check(
    tx: &mut Transaction<'_>,
    miner: &MinerModel,
    options: &PullOptions,
    lost: Option<TaskId>,
    rules: &OnDemandRules,
) -> Decision<Readiness> {
    if miner.session.assignment.is_some() {
        let repeated = held_task::repeat_or_release(tx, miner, options, lost, rules)?;
        return Ok(repeated.map_or(Readiness::Changed, Readiness::Respond));
    }
    let pull_again = Pulled::come_back_at(tx.now.secs());
    if let Some(id) = options.report.resumes.filter(|_| !options.is_heartbeat) {
        return Ok(match assignment::resume_parked(tx, miner, id, rules)? {
            Resumption::Withdrawn => Readiness::Respond(Pulled { is_withdrawn: true, ..pull_again }.into()),
            Resumption::Assigned | Resumption::Busy => Readiness::Changed,
        });
    }
    if holders::has_impossible_cooldown(&miner.session, tx.now, tx.policy) {
        if let Some(session) = tx.session(miner.hotkey)? {
            tx.put_session(miner.hotkey, Session { cooldown_until: 0, ..session.clone() });
        }
        return Ok(Readiness::Changed);
    }
    Ok(match miner.status.presence.backoff_until() {
        Some(secs) => Readiness::Respond(Pulled::come_back_at(secs).into()),
        None if options.is_heartbeat || options.report.is_full => Readiness::Respond(pull_again.into()),
        // One job at a time shows whether the results are accepted again.
        None if !miner.status.running.is_empty() && miner.performance.keeps_failing(tx.now, rules) => {
            Readiness::Respond(Pulled::come_back_at(tx.now.plus_secs(rules.idle_secs).secs()).into())
        }
        None => Readiness::Ready,
    })
}
