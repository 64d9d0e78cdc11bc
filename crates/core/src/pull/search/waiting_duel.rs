//! How a pull chooses between a duel that waits for the miner and clients' tasks (DU-3, DU-4).

use super::Search;
use crate::ledger::View;
use crate::policy::Policy;
use crate::state::{DuelNonce, Holder, Key, PendingDuel, Task};
use crate::{Hotkey, UnixMs, scale};

/// No duel has this nonce. A pull without a duel reads it, so that the response time reveals nothing.
const PLACEHOLDER: DuelNonce = DuelNonce(0);
/// A miner's share of duels is measured over this many cooldowns. Its history is twice as long by default.
const RECENT_ROUNDS: u64 = 24;
/// A task is stalled if it has no result after this many times the expected working time.
pub(super) const STALL_FACTOR: u64 = 3;

/// The items to read before the miner gets a duel or a synthetic task. The history is needed only to choose between a duel and an
/// extra copy.
pub(super) fn duel_keys(hotkey: Hotkey, pending: Option<PendingDuel>, may_displace: bool) -> Vec<Key> {
    let mut keys = vec![Key::Duel(pending.map_or(PLACEHOLDER, |pending| pending.nonce))];
    keys.extend(may_displace.then_some(Key::History(hotkey)));
    keys
}

impl Search<'_> {
    /// Whether the miner leaves this task's first copy to the next miner, because of its waiting duel.
    ///
    /// A miner could order a task before each pull, and never duel. An overdue duel therefore leaves a young task to the next miner.
    pub(super) fn yields_to_duel(self, task: &Task, pending: PendingDuel) -> bool {
        let Self { now, policy, .. } = self;
        let share = policy.incentives.young_task_share;
        let is_young = task.clock().map_or(share > 0.0, |clock| {
            now.ms_since(task.created) < scale(clock.assignable_until.ms_since(task.created), share)
        });
        is_young && is_overdue(pending, now, policy) && self.has_next_miner(task)
    }

    /// Whether somebody will take the task in time if this miner does not: one of many miners, or this miner after its duel.
    pub(super) fn has_next_miner(self, task: &Task) -> bool {
        let Self { now, policy, .. } = self;
        !self.has_few_miners()
            || !task.is_too_old(now.plus_secs(policy.miners.cooldown_secs.saturating_mul(2)))
    }
}

/// Whether an extra copy would start so long after the first that the task would probably end without its result. Such a copy is
/// the last choice. Miners with a waiting duel start the young tasks, so under load the oldest open tasks are all about to end.
pub(super) fn would_come_too_late(task: &Task, now: UnixMs, policy: &Policy) -> bool {
    let has_delivered = |holder: &Holder| task.results.iter().any(|result| result.hotkey == holder.hotkey);
    let leader = task.holders.iter().find(|holder| !holder.finished || has_delivered(holder));
    let has_long_lead =
        leader.is_some_and(|leader| now > leader.assigned_at.plus_secs(working_secs(policy) / 2));
    let still_needs_miners = is_stalled(task, now, policy) || has_doubtful_first_result(task, policy);
    policy.incentives.duel_share > 0.0 && has_long_lead && !still_needs_miners
}

/// Such a task waits for a further miner (TK-3). Until a further miner has come, the task's end shows when the result came.
pub(super) fn has_doubtful_first_result(task: &Task, policy: &Policy) -> bool {
    let due = task.clock().and_then(|clock| clock.first_result_due);
    let Some((due, first)) = due.zip(task.results.first()) else { return false };
    let maker = task.holders.iter().find(|holder| holder.hotkey == first.hotkey);
    let took_ms = |maker: &Holder| due.ms_since(maker.assigned_at.plus_secs(policy.tasks.first_result_secs));
    !task.is_worked_on()
        && maker.is_some_and(|maker| policy.incentives.is_doubtful(first.score, took_ms(maker)))
}

/// Whether the waiting duel goes ahead of a task's extra copy. In a small network most tasks are duels, so clients would hardly
/// ever get a second result without the limit on the share.
pub(super) fn displaces_extra_copy(
    view: &View,
    hotkey: &Hotkey,
    pending: PendingDuel,
    now: UnixMs,
    policy: &Policy,
) -> bool {
    let recent_secs = policy.miners.cooldown_secs.saturating_mul(RECENT_ROUNDS);
    let points = view.history(hotkey).map_or(&[][..], |(_, history)| &history.points);
    let recent_duels = points.iter().filter(|point| point.at.plus_secs(recent_secs) > now).count();
    is_overdue(pending, now, policy)
        || (recent_duels as u64) < scale(RECENT_ROUNDS, policy.incentives.duel_share)
}

/// The time that a miner is expected to need.
pub(super) fn working_secs(policy: &Policy) -> u64 {
    policy.tasks.first_result_secs.max(policy.miners.throttle_secs)
}

/// Whether a task without a result needs another miner, because its miners may have vanished and no later copy would help.
fn is_stalled(task: &Task, now: UnixMs, policy: &Policy) -> bool {
    let silent_secs = working_secs(policy).saturating_mul(STALL_FACTOR);
    let is_silent = task.holders.last().is_some_and(|last| now > last.assigned_at.plus_secs(silent_secs));
    let closes_soon =
        task.clock().is_some_and(|clock| now.plus_secs(working_secs(policy)) >= clock.assignable_until);
    task.results.is_empty() && (is_silent || closes_soon)
}

/// Whether half of the time has passed in which the miner can get the duel.
fn is_overdue(pending: PendingDuel, now: UnixMs, policy: &Policy) -> bool {
    now.plus_secs(policy.duels.pull_secs / 2) >= pending.pull_until
}

/// Whether the next miner would be the task's only hope: the task has no result, and nobody works on it.
pub(super) fn needs_first_copy(task: &Task) -> bool {
    task.results.is_empty() && !task.is_worked_on()
}
