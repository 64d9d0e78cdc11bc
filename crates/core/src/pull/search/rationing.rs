//! What a pull prefers while scoring is behind (LD-1).
//!
//! Every assignment costs a score, so first copies go ahead of extra copies. Only the work that keeps ratings honest goes ahead of
//! first copies: a ration of duels, and a random sample of second copies, against which a poor result shows (RW-2).

use super::Search;
use super::waiting_duel::{STALL_FACTOR, needs_first_copy, working_secs, would_come_too_late};
use crate::load::slowdown::{Rationing, Withheld};
use crate::policy::Policy;
use crate::state::{PendingDuel, Task};
use crate::{UnixMs, scale};

/// A task gets another miner if it has no result after this fraction of its time. Until then, the result may just be queued.
const SILENT_DIVISOR: u64 = 3;
/// At most this fraction of a task's time is too short for a result, however short the policy's deadline is.
const HOPELESS_DIVISOR: u64 = 4;
/// The share of its time after which a task beyond its key's turn stops waiting for other keys' tasks. One busy key's queue is shorter.
const SURPLUS_PATIENCE: f64 = 2.0 / 3.0;

impl Search<'_> {
    /// Whether the miner gets this task before all work that is not rationed.
    pub(super) fn is_rationed_first(self, rationing: Rationing, task: &Task) -> bool {
        let Self { now, policy, .. } = self;
        let needs_miner =
            (needs_first_copy(task) || is_abandoned(task, now, policy)) && !is_hopeless(task, now, policy);
        if self.has_rationed_duel() {
            return needs_miner && !self.has_next_miner(task);
        }
        if rationing.samples_second_copy {
            return task.holders.len() == 1 && !would_come_too_late(task, now, policy);
        }
        needs_miner && !self.reserved().is_some_and(|pending| self.yields_to_duel(task, pending))
    }

    /// Whether a duel or a decoy within the ration waits for the miner. Earlier duels are too many to go first.
    pub(super) fn has_rationed_duel(self) -> bool {
        let Self { now, policy, session, .. } = self;
        let Some(since) = self.rationing.and_then(|rationing| rationing.duels_since) else { return false };
        let is_rationed = |duel: &PendingDuel| now < duel.pull_until && duel.nonce.secs() >= since.secs();
        let gives_duels = self.withheld == Withheld::Nothing && self.pending.is_some();
        gives_duels && policy.incentives.duel_share > 0.0 && session.duels.iter().any(is_rationed)
    }

    /// TK-2: whether the task comes after other keys' tasks. Those can fill the capacity, so a task that the network has admitted
    /// joins them before it is too late.
    pub(super) fn goes_last(self, task: &Task) -> bool {
        let is_patient = task.clock().is_none_or(|clock| {
            self.now < task.created.plus_ms(scale(clock.deadline.ms_since(task.created), SURPLUS_PATIENCE))
        });
        task.is_surplus() && (self.rationing.is_none() || is_patient)
    }

    /// The search of a sampled pull that has found no second copy. `None` if the pull is not sampled.
    pub(super) fn without_sample(self) -> Option<Self> {
        let sampled = self.rationing.filter(|rationing| rationing.samples_second_copy)?;
        Some(Self { rationing: Some(Rationing { samples_second_copy: false, ..sampled }), ..self })
    }
}

/// Whether the task's miners have probably vanished.
pub(super) fn is_abandoned(task: &Task, now: UnixMs, policy: &Policy) -> bool {
    let silent_secs =
        working_secs(policy).saturating_mul(STALL_FACTOR).max(policy.tasks.deadline_secs / SILENT_DIVISOR);
    task.results.is_empty()
        && task.holders.last().is_some_and(|last| now > last.assigned_at.plus_secs(silent_secs))
}

/// Whether too little time is left to generate and score a result. In a long queue, the oldest task is always about to end.
fn is_hopeless(task: &Task, now: UnixMs, policy: &Policy) -> bool {
    let needed_secs =
        working_secs(policy).saturating_mul(2).min(policy.tasks.deadline_secs / HOPELESS_DIVISOR);
    task.clock().is_some_and(|clock| now.plus_secs(needed_secs) > clock.deadline)
}
