//! Excuses the time that a miner loses on a client's prompt (RW-4).
//!
//! A miner with an API key can order prompts on which its rivals fail. Each failure costs a rival a result and a penalty, and
//! the weights magnify that loss. The rating is therefore raised until the lost time earns what the miner's other time earns.
//! A failure is instead [charged](super::shortfalls) like a poor result, within the witnesses' budgets.
//!
//! A turn whose prompt cannot be checked is excused too, whoever wrote the prompt, and is never charged.
//!
//! Only a share of the reward window can be excused. A miner that has used up its share gets a *respite* from the client whose task it
//! has failed, or a few impossible prompts an hour would take all of its turns.
//!
//! The raise is computed whenever a reward is read, and is never stored in the rating. A miner could otherwise fail its own
//! tasks, and then keep the raise by avoiding duels.

use std::time::Duration;

use super::shortfalls::charges_shortfalls;
use crate::cooldown::cooldown_until;
use crate::diagnosis::Cause;
use crate::policy::Policy;
use crate::state::{
    Excuse, Item, Key, KeyHash, Record, Respite, Session, Submission, SubmissionState, TaskKind,
};
use crate::transaction::Transaction;
use crate::{Hotkey, UnixMs};

/// A record keeps this many excuses, the latest ones. Half of a default window has 24 turns.
pub const EXCUSES_MAX: usize = 64;
/// A session keeps this many respites. A further one holds for all clients.
pub const RESPITES_MAX: usize = 4;

impl Submission {
    /// Whether the miner may have failed because of a client's prompt. An invalid file, a signature or a repeat is never the prompt's fault.
    pub(crate) fn has_failed_client(&self) -> bool {
        let has_failed =
            matches!(self.state, SubmissionState::Empty | SubmissionState::Rejected { verdict: Some(_), .. });
        let is_repeat = self.state.diagnosis().is_some_and(|diagnosis| diagnosis.cause == Cause::Repeat);
        has_failed && !is_repeat && self.kind == TaskKind::Organic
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

/// Excuses the turn of a submission to which excuses [apply](applies), with its penalty. Returns the respite that the miner then needs.
///
/// `client` is the owner of the task, unless the task has been deleted.
pub(crate) fn add(
    tx: &mut Transaction<'_>,
    hotkey: Hotkey,
    record: &Record,
    submission: &Submission,
    penalty_secs: u64,
    client: Option<KeyHash>,
) -> Option<Respite> {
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
        return None;
    }
    let mut record = record.clone();
    record.prune_excuses(now, policy);
    record.excuses.push(Excuse { from, until });
    let surplus = record.excuses.len().saturating_sub(EXCUSES_MAX);
    record.excuses.drain(..surplus);
    let respite = excusable_from(&record.excuses, policy).map(|until| Respite { client, until });
    tx.put_item(Key::Record(hotkey), Item::Record(record));
    respite.filter(|respite| respite.until > until && submission.kind == TaskKind::Organic)
}

/// When enough of these excuses will have left the reward window that another failure fits. None if it fits already.
fn excusable_from(excuses: &[Excuse], policy: &Policy) -> Option<u64> {
    let window_secs = policy.rewards.window_secs;
    let failure_secs = policy.miners.cooldown_secs + policy.miners.penalty_secs;
    let share = Duration::from_secs(window_secs).mul_f64(policy.incentives.excused_share);
    let mut left_secs = share.as_secs().saturating_sub(failure_secs);
    for (newer, excuse) in excuses.iter().rev().enumerate() {
        let secs = excuse.until.saturating_sub(excuse.from);
        if newer + 1 >= EXCUSES_MAX {
            return Some(excuse.until + window_secs);
        }
        if secs > left_secs {
            return Some((excuse.until - left_secs + window_secs).saturating_sub(failure_secs));
        }
        left_secs -= secs;
    }
    None
}

impl Session {
    /// This session with one more respite.
    pub(crate) fn with_respite(mut self, respite: Option<Respite>, now: UnixMs) -> Self {
        let Some(respite) = respite else { return self };
        self.respites.retain(|other| other.until > now.secs() && other.client != respite.client);
        if self.respites.len() < RESPITES_MAX {
            self.respites.push(respite);
        } else {
            self.respites = vec![Respite { client: None, ..respite }];
        }
        self
    }

    /// Whether the miner gets no task of this client. A respite that ends beyond the next window is from before the clock was set back.
    pub(crate) fn has_respite_from(&self, client: KeyHash, now: UnixMs, policy: &Policy) -> bool {
        let running = now.secs() + 1..=now.plus_secs(policy.rewards.window_secs.saturating_mul(2)).secs();
        let holds = |respite: &Respite| respite.client.is_none_or(|key| key == client);
        self.respites.iter().any(|respite| holds(respite) && running.contains(&respite.until))
    }
}
