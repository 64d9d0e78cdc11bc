//! Excuses the time that a miner loses on a client's prompt (RW-4).
//!
//! A miner with an API key can order prompts on which its rivals fail. Each failure costs a rival a result and a penalty, and
//! the weights magnify that loss. The rating is therefore raised until the lost time earns what the miner's other time earns.
//! A failure is instead [charged](super::shortfalls) like a poor result, within the witnesses' budgets.
//!
//! A turn whose prompt cannot be checked is excused too, whoever wrote the prompt, and is never charged.
//!
//! The raise is computed whenever a reward is read, and is never stored in the rating. A miner could otherwise fail its own
//! tasks, and then keep the raise by avoiding duels.

use std::time::Duration;

use super::shortfalls::charges_shortfalls;
use crate::cooldown::cooldown_until;
use crate::policy::Policy;
use crate::state::{Excuse, Item, Key, Record, Submission, SubmissionState, TaskKind};
use crate::transaction::Transaction;
use crate::{Hotkey, UnixMs};

/// A record keeps this many excuses, the latest ones. Half of a default window has 24 turns.
pub const EXCUSES_MAX: usize = 64;

impl Submission {
    /// Whether the miner may have failed because of a client's prompt. An invalid file or signature is never the prompt's fault.
    pub(crate) fn has_failed_client(&self) -> bool {
        let has_failed =
            matches!(self.state, SubmissionState::Empty | SubmissionState::Rejected { verdict: Some(_), .. });
        has_failed && self.kind == TaskKind::Organic
    }
}

impl Record {
    /// The rating in the miner's reward: the stored rating, raised for the excused part of the reward window.
    pub fn paid_rating(&self, now: UnixMs, policy: &Policy) -> f64 {
        let window_secs = policy.rewards.window_secs;
        let start = now.secs().saturating_sub(window_secs);
        let in_window = |excuse: &Excuse| excuse.until.min(now.secs()).saturating_sub(excuse.from.max(start));
        let excused = Duration::from_secs(self.excuses.iter().map(in_window).sum());
        let share = excused.div_duration_f64(Duration::from_secs(window_secs.max(1)));
        self.rating.rating / (1.0 - share.min(policy.incentives.excused_share))
    }

    /// Drops the excuses that have left the reward window.
    pub(crate) fn prune_excuses(&mut self, now: UnixMs, policy: &Policy) {
        let start = self.pruning_time(now).secs().saturating_sub(policy.rewards.window_secs);
        self.excuses.retain(|excuse| excuse.until > start);
    }
}

/// Whether the network excuses this submission's turn. Where a failure cannot be charged, it must cost its time.
pub(crate) fn applies(tx: &Transaction<'_>, submission: &Submission) -> bool {
    let is_chargeable = submission.has_failed_client() && charges_shortfalls(tx);
    let is_excusable = is_chargeable || submission.state.is_unchecked();
    is_excusable && tx.policy.incentives.excused_share > 0.0
}

/// Excuses the turn of a submission to which excuses [apply](applies), with its penalty.
pub(crate) fn add(
    tx: &mut Transaction<'_>,
    hotkey: Hotkey,
    record: &Record,
    submission: &Submission,
    penalty_secs: u64,
) {
    let (now, policy) = (tx.now, tx.policy);
    let is_unchecked = submission.state.is_unchecked();
    // The clock may have been set back since the receipt (CD-5).
    let received = submission.submitted_at.min(now);
    let (lost_since, until) = if is_unchecked {
        // The whole turn, because a miner that has ordered the prompt itself wastes no time on generating.
        let assigned = submission.assigned_at.min(received);
        // A miner can hold a task for hours, and would then be paid for an outage in which its rivals earned nothing.
        let earliest = UnixMs::from_secs(received.secs().saturating_sub(policy.tasks.deadline_secs));
        (assigned.max(earliest), cooldown_until(assigned, received, &policy.miners, 0))
    } else {
        // A miner can work until a penalty comes.
        (now, received.plus_secs(policy.miners.cooldown_secs + penalty_secs).secs())
    };
    // No second is excused twice.
    let from = record.excuses.last().map_or(0, |last| last.until).max(lost_since.secs());
    // A miner without duels has no usual score, and so cannot be charged.
    let escapes_charge = record.duels == 0 && !is_unchecked;
    if from >= until || escapes_charge {
        return;
    }
    let mut record = record.clone();
    record.prune_excuses(now, policy);
    record.excuses.push(Excuse { from, until });
    let surplus = record.excuses.len().saturating_sub(EXCUSES_MAX);
    record.excuses.drain(..surplus);
    tx.put_item(Key::Record(hotkey), Item::Record(record));
}
