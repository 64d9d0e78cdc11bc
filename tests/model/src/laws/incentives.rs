//! The laws that make a miner's best work its most profitable strategy: DU-3, DU-4, RW-2 to RW-4 and TK-3.

use std::collections::{BTreeMap, BTreeSet};

use sn17_core::ledger::{Change, Write};
use sn17_core::policy::IncentiveRules;
use sn17_core::state::{
    Assignment, Item, Key, PendingDuel, RatingChange, Record, SubmissionState, Task, TaskKind, TaskState,
};
use sn17_core::{Hotkey, UnixMs};

use super::commit::Commit;
use super::{Checked, broken};
use crate::ledger::MapLedger;

/// A deduction is subtracted from a rating and added again later, which rounds.
const ROUNDING_POINTS: f64 = 1e-6;

#[derive(Debug, Default)]
pub(crate) struct IncentiveLaws {
    pub(crate) rules: IncentiveRules,
    /// The hotkeys of the metagraph that is being applied.
    pub(crate) metagraph: BTreeSet<Hotkey>,
    /// The points by which each miner's last duel left its record below its Glicko-2 rating.
    deductions: BTreeMap<Hotkey, f64>,
    /// When each miner's results for clients were settled.
    for_clients: BTreeMap<Hotkey, Vec<UnixMs>>,
    /// Verdicts that left a deduction.
    pub(crate) deducted: u64,
    /// Failures whose time was excused.
    pub(crate) excused: u64,
    /// Tasks that waited longer after their first result.
    pub(crate) extra_waits: u64,
}

impl IncentiveLaws {
    pub(super) fn note_result_for_client(&mut self, hotkey: Hotkey, now: UnixMs) {
        self.for_clients.entry(hotkey).or_default().push(now);
    }

    /// RW-3: a hotkey keeps its record for as long as it is registered, whatever its uid.
    pub(super) fn departure(&self, hotkey: Hotkey) -> Checked {
        if self.metagraph.contains(&hotkey) {
            return broken("RW-3", format!("{hotkey:?} is still registered, and has lost its record"));
        }
        Ok(())
    }

    /// RW-4: only a rejected or empty result for a client is excused, and for no longer than its miner has to wait.
    pub(super) fn excuse(
        &mut self,
        commit: &Commit<'_>,
        hotkey: Hotkey,
        old: &Record,
        new: &Record,
    ) -> Checked {
        let Some(added) = new.excuses.last().filter(|last| !old.excuses.contains(last)) else {
            return Ok(());
        };
        let is_failure = |write: &Write| match (&write.key, &write.change) {
            (Key::Submission(_, miner), Change::Put(Item::Submission(failed), _)) => {
                let has_failed =
                    matches!(failed.state, SubmissionState::Empty | SubmissionState::Rejected { .. });
                *miner == hotkey && failed.kind == TaskKind::Organic && has_failed
            }
            _ => false,
        };
        let next_turn = commit.session_of(hotkey).map_or(0, |session| session.cooldown_until);
        // The turn began with up to the throttle's seconds of work, and a shift can shorten the cooldown by half (CD-4).
        let rules = &commit.policy.miners;
        let latest = next_turn + rules.throttle_secs + rules.cooldown_secs / 2;
        let earliest = old.excuses.last().map_or(0, |last| last.until).max(commit.now.secs());
        if !commit.writes.iter().any(is_failure) || added.from < earliest || added.until > latest {
            return broken("RW-4", format!("{hotkey:?} has no right to {added:?}"));
        }
        self.excused += 1;
        Ok(())
    }

    pub(super) fn forget(&mut self, hotkey: Hotkey) {
        self.deductions.remove(&hotkey);
    }

    /// DU-1: Glicko-2 continues from the rating without the deduction. RW-2: the new deduction is at most the reward of the
    /// miner's recent results for clients.
    pub(super) fn rating(
        &mut self,
        commit: &Commit<'_>,
        hotkey: Hotkey,
        [old, new]: [&Record; 2],
        change: &RatingChange,
    ) -> Checked {
        let deduction = change.after.rating - new.rating.rating;
        let old_deduction = self.deductions.insert(hotkey, deduction).unwrap_or_default();
        let (mut before, mut after) = (old.rating, new.rating);
        (before.rating, after.rating) = (change.before.rating, change.after.rating);
        // DU-5: a changed miner starts the duel with a larger deviation.
        if change.before.deviation > before.deviation {
            before.deviation = self.rules.changed_rating_deviation;
        }
        let continues = (old.rating.rating + old_deduction - change.before.rating).abs() <= ROUNDING_POINTS;
        if !continues || before != change.before || after != change.after || new.duels != old.duels + 1 {
            return broken("DU-1", format!("the record of {hotkey:?} says something else"));
        }
        let accepted = number(new.accepted.count(commit.now, &commit.policy.rewards).max(1));
        let share_max = self.rules.shortfall_cost * self.chargeable_results(commit, hotkey) / accepted;
        if deduction < 0.0 || deduction > share_max * change.after.rating + ROUNDING_POINTS {
            return broken(
                "RW-2",
                format!("{hotkey:?} loses {deduction} points, more than {share_max} of its rating"),
            );
        }
        self.deducted += u64::from(deduction > 0.0);
        Ok(())
    }

    /// A charge lasts for a reward window from the end of its task.
    fn chargeable_results(&mut self, commit: &Commit<'_>, hotkey: Hotkey) -> f64 {
        let secs = commit.policy.rewards.window_secs + commit.policy.tasks_among(0).deadline_secs;
        let accepted = self.for_clients.entry(hotkey).or_default();
        accepted.retain(|at| at.plus_secs(secs) > commit.now);
        number(accepted.len())
    }

    /// DU-3: a duel and a synthetic task both have a random id, and the pull of neither writes a duel.
    pub(super) fn assignment(commit: &Commit<'_>, new: &Assignment) -> Checked {
        if new.kind == TaskKind::Organic {
            return Ok(());
        }
        let version = new.task.0 >> 76 & 0xf;
        if version != 4 || commit.writes.iter().any(|write| matches!(write.key, Key::Duel(_))) {
            return broken("DU-3", format!("the pull of {} shows that it is {:?}", new.task, new.kind));
        }
        Ok(())
    }

    /// TK-3: a first result starts a wait of `first_result_secs`, and at most `extra_wait_secs` more.
    pub(super) fn wait(&mut self, commit: &Commit<'_>, old: &Task, new: &Task) -> Checked {
        let first_result_due = |task: &Task| task.clock().and_then(|clock| clock.first_result_due);
        let is_first = commit.policy.on_demand.is_none() && first_result_due(old).is_none();
        let Some(due) = first_result_due(new).filter(|_| is_first) else { return Ok(()) };
        let usual = commit.now.plus_secs(commit.policy.tasks.first_result_secs);
        if due < usual || due > usual.plus_secs(self.rules.extra_wait_secs) {
            return broken(
                "TK-3",
                format!("a task waits {} ms after its first result", due.ms_since(commit.now)),
            );
        }
        self.extra_waits += u64::from(due > usual);
        Ok(())
    }

    /// DU-4: a miner that has just got a duel or a synthetic task could not have been the first to work on a client's task. Only a
    /// young task may be left to the next miner, and only for a duel that has waited for half of `pull_secs`. A respite (RW-4)
    /// keeps any task from the miner.
    pub(crate) fn check_first_copies(
        &self,
        ledger: &MapLedger,
        now: UnixMs,
        pull_secs: u64,
        hotkey: Hotkey,
        waiting: &[PendingDuel],
    ) -> Checked {
        let Some(Item::Session(session)) = ledger.live(now, &Key::Session(hotkey)).map(|stored| &stored.item)
        else {
            return Ok(());
        };
        if session
            .assignment
            .as_ref()
            .is_none_or(|held| held.assigned_at != now || held.kind == TaskKind::Organic)
        {
            return Ok(());
        }
        let is_overdue =
            |duel: &PendingDuel| now < duel.pull_until && duel.pull_until <= now.plus_secs(pull_secs / 2);
        let may_leave_young = self.rules.duel_share > 0.0 && waiting.iter().any(is_overdue);
        let is_young = |task: &Task| {
            let age = |at: UnixMs| std::time::Duration::from_millis(at.ms_since(task.created));
            task.clock().is_none_or(|clock| {
                age(now) <= age(clock.assignable_until).mul_f64(self.rules.young_task_share)
            })
        };
        let has_respite = |task: &Task| {
            let mut running = session.respites.iter().filter(|respite| now.secs() < respite.until);
            running.any(|respite| respite.client.is_none_or(|client| client == task.owner))
        };
        let may_leave = |task: &Task| has_respite(task) || (may_leave_young && is_young(task));
        let is_displaced = |task: &&Task| needs_first_copy(task, hotkey, now) && !may_leave(task);
        match ledger.open_tasks(now).find(is_displaced) {
            Some(task) => broken("DU-4", format!("{hotkey:?} did not get the task of {}", task.created.0)),
            None => Ok(()),
        }
    }
}

fn needs_first_copy(task: &Task, hotkey: Hotkey, now: UnixMs) -> bool {
    let has_place = task.holders.len() < usize::from(task.copies) && !task.is_too_old(now);
    let is_unattended = task.holders.iter().all(|holder| holder.finished && holder.hotkey != hotkey);
    task.state_at(now) == TaskState::Open && task.results.is_empty() && has_place && is_unattended
}

fn number(count: usize) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}
