//! The laws that one commit can be checked against, without those before it.

use sn17_core::ledger::{Change, Write};
use sn17_core::policy::Policy;
use sn17_core::state::{
    Assignment, Duel, DuelState, Holder, Item, Key, Prompt, Record, Roster, Session, Submission,
    SubmissionState, Task, TaskState,
};
use sn17_core::{Hotkey, TaskId, UnixMs};

use super::{Before, Checked, broken};
use crate::ledger::MapLedger;

/// A commit and what it has changed.
pub(super) struct Commit<'a> {
    /// As it is now.
    pub(super) ledger: &'a MapLedger,
    pub(super) now: UnixMs,
    pub(super) policy: &'a Policy,
    pub(super) before: &'a [Before],
    pub(super) writes: &'a [Write],
}

impl Commit<'_> {
    pub(super) fn before(&self, key: &Key) -> Option<&Item> {
        self.before.iter().find(|(other, _)| other == key)?.1.as_ref()
    }

    /// OD-1: on demand, only a client's open task is.
    pub(super) fn is_wanted(&self, task: TaskId) -> bool {
        let item = self.ledger.live(self.now, &Key::Task(task)).map(|stored| &stored.item);
        self.policy.on_demand.is_none()
            || matches!(item, Some(Item::Task(task)) if task.state_at(self.now) == TaskState::Open)
    }

    /// OD-4: whether two records change with a task of this miner, of whose results one leaves the contest for good.
    pub(super) fn compares(&self, hotkey: Hotkey) -> bool {
        let contending = |task: &Task| task.results.iter().filter(|result| result.contends).count();
        let is_compared = |write: &Write| match (self.before(&write.key), &write.change) {
            (Some(Item::Task(old)), Change::Put(Item::Task(new), _)) => {
                old.has_holder(&hotkey) && contending(old) == contending(new) + 1
            }
            _ => false,
        };
        let records = self.writes.iter().filter(|write| matches!(write.key, Key::Record(_))).count();
        self.policy.on_demand.is_some() && records == 2 && self.writes.iter().any(is_compared)
    }

    pub(super) fn writes_key(&self, key: &Key) -> bool {
        self.writes.iter().any(|write| write.key == *key)
    }

    pub(super) fn session_of(&self, hotkey: Hotkey) -> Option<&Session> {
        let Item::Session(session) = &self.ledger.live(self.now, &Key::Session(hotkey))?.item else {
            return None;
        };
        Some(session)
    }

    pub(super) fn has_holder(&self, task: TaskId, hotkey: Hotkey) -> bool {
        let item = self.ledger.live(self.now, &Key::Task(task)).map(|stored| &stored.item);
        matches!(item, Some(Item::Task(task)) if task.holders.iter().any(|holder| holder.hotkey == hotkey))
    }

    /// CD-2: no cooldown becomes shorter. CD-1: early pulls count one by one, and at most one in each interval.
    pub(super) fn session(&self, hotkey: Hotkey, old: &Session, new: &Session) -> Checked {
        if new.cooldown_until < old.cooldown_until {
            return broken("CD-2", "a cooldown became shorter".to_owned());
        }
        let gap_ms = new.violation_at.ms_since(old.violation_at);
        let is_one_more = new.violations == old.violations + 1;
        if new.violations > old.violations
            && !(is_one_more && gap_ms >= self.policy.miners.violation_interval_ms)
        {
            return broken("CD-1", format!("{hotkey:?} has {} violations, {gap_ms} ms on", new.violations));
        }
        Ok(())
    }

    /// CD-2: max(receipt + cooldown − throttle, assignment + cooldown) in whole seconds, penalty included.
    pub(super) fn cooldown(&self, submission: &Submission, penalty_secs: u64) -> u64 {
        let rules = &self.policy.miners;
        let cooldown_ms = (rules.cooldown_secs + penalty_secs) * 1000;
        let throttled = submission.submitted_at.0 + cooldown_ms - rules.throttle_secs * 1000;
        throttled.max(submission.assigned_at.0 + cooldown_ms) / 1000
    }

    pub(super) fn receipt(
        &self,
        task: TaskId,
        hotkey: Hotkey,
        submission: &Submission,
        delay_secs: u64,
    ) -> Checked {
        let (Some(Item::Session(old)), Some(new)) =
            (self.before(&Key::Session(hotkey)), self.session_of(hotkey))
        else {
            return broken("SB-3", format!("{hotkey:?} handed in {task} without a session"));
        };
        let held = |held: &Assignment| held.task == task && held.assigned_at == submission.assigned_at;
        if !old.assignment.as_ref().is_some_and(held) || new.assignment.is_some() {
            return broken("AS-1", format!("{hotkey:?} handed in {task}, which it did not hold"));
        }
        let penalty_secs = match submission.state {
            SubmissionState::Rejected { .. } => self.policy.miners.penalty_secs,
            SubmissionState::Empty if self.passes_too_often(old) => self.policy.fair_play.pass_penalty_secs,
            SubmissionState::Empty
            | SubmissionState::Submitted { .. }
            | SubmissionState::Accepted(_)
            | SubmissionState::Failed { .. } => 0,
        };
        let expected = old.cooldown_until.max(self.cooldown(submission, penalty_secs)) + delay_secs;
        if new.cooldown_until == expected && submission.submitted_at == self.now {
            return Ok(());
        }
        broken("CD-2", format!("{hotkey:?} waits until {}, not {expected}", new.cooldown_until))
    }

    /// Whether a miner has passed as often as is forgiven, what it has worked off not counted.
    fn passes_too_often(&self, session: &Session) -> bool {
        let rules = &self.policy.fair_play;
        let worked_off = self.now.ms_since(session.passes_at) / (rules.pass_secs * 1000);
        u64::from(session.passes).saturating_sub(worked_off) >= u64::from(rules.passes_allowed)
    }

    /// DU-1: a rating changes by a duel that ends in the same commit, and by nothing else.
    pub(super) fn record(&self, hotkey: Hotkey, old: &Record, new: &Record) -> Checked {
        if old.rating == new.rating
            && old.duels == new.duels
            && old.wins == new.wins
            && old.draws == new.draws
        {
            return Ok(());
        }
        let ends_its_duel = |write: &Write| {
            let Change::Put(Item::Duel(duel), _) = &write.change else { return false };
            let is_its = duel.sides().into_iter().any(|side| side.hotkey == hotkey);
            is_its && matches!(duel.state, DuelState::Judged { .. })
        };
        let records = self.writes.iter().filter(|write| matches!(write.key, Key::Record(_))).count();
        if records == 2 && self.writes.iter().filter(|write| ends_its_duel(write)).count() == 1 {
            return Ok(());
        }
        broken("DU-1", format!("the rating of {hotkey:?} has changed without a duel"))
    }

    /// DU-2: BLAKE3 of `nonce:prompt`, two numbers of four bytes, big-endian, modulo the slots.
    pub(super) fn pair(&self, nonce: u64, duel: &Duel) -> Checked {
        let prompt = match &duel.prompt {
            Prompt::Text(text) => text.clone(),
            Prompt::Image { sha256, .. } => sha256.iter().map(|byte| format!("{byte:02x}")).collect(),
        };
        let digest = blake3::hash(format!("{nonce}:{prompt}").as_bytes());
        let bytes = digest.as_bytes();
        let uid = |at: usize| {
            let word = [bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]];
            u32::from_be_bytes(word) % duel.slots
        };
        let uids = duel.sides().map(|side| u32::from(side.uid));
        let is_registered = |roster: &Roster| {
            duel.sides().into_iter().all(|side| {
                roster.neurons.iter().any(|neuron| neuron.uid == side.uid && neuron.hotkey == side.hotkey)
            })
        };
        let roster = self.ledger.live(self.now, &Key::Roster).map(|stored| &stored.item);
        let is_at_its_uid = matches!(roster, Some(Item::Roster(roster)) if is_registered(roster));
        if uids == [uid(0), uid(4)] && uids[0] != uids[1] && is_at_its_uid {
            return Ok(());
        }
        broken("DU-2", format!("duel {nonce} pairs {uids:?}, not {:?}", [uid(0), uid(4)]))
    }

    /// On demand: whether a miner's part of a task ends without a submission, since the miner gives it back or is overdue.
    pub(super) fn takes_back(&self, task: TaskId, hotkey: Hotkey) -> bool {
        let item = self.ledger.live(self.now, &Key::Task(task)).map(|stored| &stored.item);
        let is_at_work =
            |task: &Task| task.holders.iter().any(|holder| holder.hotkey == hotkey && !holder.finished);
        self.policy.on_demand.is_some() && matches!(item, Some(Item::Task(task)) if !is_at_work(task))
    }

    /// OD-6: whether the task would still take an object of this miner.
    pub(super) fn may_deliver(&self, task: TaskId, hotkey: Hotkey) -> bool {
        let item = self.ledger.live(self.now, &Key::Task(task)).map(|stored| &stored.item);
        let is_live =
            matches!(item, Some(Item::Task(task)) if !matches!(task.state, TaskState::Cancelled { .. }));
        is_live
            && !self.takes_back(task, hotkey)
            && self.ledger.live(self.now, &Key::Submission(task, hotkey)).is_none()
    }

    /// TK-1: an ended task stays as it is, and no deadline moves. One without a clock may wait longer, and gain a late result.
    pub(super) fn task(&self, old: &Task, new: &Task) -> Checked {
        let has_clock = !old.schedule.is_queued();
        if !has_clock && old.state != TaskState::Open {
            let only_gains = old.state == new.state && new.results.starts_with(&old.results);
            let keeps_its_best =
                old.best().is_none_or(|best| old.state.failure().is_some() || new.best() == Some(best));
            if only_gains && keeps_its_best {
                return self.holders(old, new);
            }
        }
        let (before, after) = (old.schedule.fails_at(), new.schedule.fails_at());
        let has_moved = old.schedule.is_queued() != new.schedule.is_queued()
            || if has_clock { after != before } else { after < before };
        let is_in_time = |ended: UnixMs| !has_clock || ended <= after;
        if old.state != TaskState::Open || has_moved {
            return broken("TK-1", format!("an ended task of {} has changed", old.created.0));
        }
        let ended_well = match &new.state {
            TaskState::Open => true,
            TaskState::Success { ended, best } => {
                is_in_time(*ended) && new.best().is_some_and(|result| result.hotkey == *best)
            }
            TaskState::Cancelled { ended } => is_in_time(*ended),
            TaskState::Failure { ended, .. } => is_in_time(*ended) && new.results.is_empty(),
        };
        if !ended_well {
            return broken("TK-1", format!("a task of {} ended as {:?}", new.created.0, new.state));
        }
        self.holders(old, new)
    }

    /// AS-2: as many miners as there are copies, one strong one more if none was strong, each once and for good.
    fn holders(&self, old: &Task, new: &Task) -> Checked {
        let hotkeys: Vec<Hotkey> = new.holders.iter().map(|holder| holder.hotkey).collect();
        let is_lawful = |(position, hotkey): (usize, &Hotkey)| {
            let before = &new.holders[..position];
            let has_place = position
                < usize::from(new.copies + self.policy.on_demand.map_or(0, |rules| rules.replacements_max))
                || new.holders[position].strong && !before.iter().any(|holder| holder.strong);
            has_place && !hotkeys[..position].contains(hotkey)
        };
        // On demand a miner that has not finished may give its place back.
        let has_given_back = |holder: &&Holder| {
            let is_freed = self.writes_key(&Key::Session(holder.hotkey)) && !hotkeys.contains(&holder.hotkey);
            self.policy.on_demand.is_some() && !holder.finished && is_freed
        };
        let staying: Vec<Hotkey> =
            old.holders.iter().filter(|holder| !has_given_back(holder)).map(|holder| holder.hotkey).collect();
        let has_all = hotkeys.starts_with(&staying);
        let has_results = new.results.iter().all(|result| hotkeys.contains(&result.hotkey));
        if has_all && has_results && hotkeys.iter().enumerate().all(is_lawful) {
            return Ok(());
        }
        broken("AS-2", format!("{:?} work on a task of {} copies", new.holders, new.copies))
    }
}
