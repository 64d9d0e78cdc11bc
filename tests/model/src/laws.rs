//! The laws of the game, checked at every commit and answer and, as far as they speak of everybody, every hour.
//!
//! They are stated here anew, from their wording and not from the code of the core.

mod commit;
mod forfeits;
mod incentives;
mod slowdown;

use std::collections::{BTreeMap, BTreeSet};

use sn17_core::ledger::{Change, Stored, Write};
use sn17_core::policy::Policy;
use sn17_core::pull::PullReply;
use sn17_core::state::{
    Assignment, Duel, DuelState, Entry, Item, Key, Prompt, Record, Retention, Session, Submission,
    SubmissionState, Task, TaskKind, TaskState,
};
use sn17_core::{Hotkey, TaskId, UnixMs, library};

use crate::ledger::MapLedger;
use commit::Commit;
use forfeits::Forfeits;
use incentives::IncentiveLaws;
use slowdown::SlowdownLaws;

/// What is overdue is found by a sweep within so many milliseconds.
pub(crate) const SWEEP_MS: u64 = 60_000;

/// A law that does not hold.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{law} is broken: {what}")]
pub struct Broken {
    pub law: &'static str,
    pub what: String,
}

type Checked = Result<(), Broken>;

/// An item that a commit has changed, as it was.
pub(crate) type Before = (Key, Option<Item>);

/// What the laws remember of a season. The laws OD-1, OD-2, OD-4 and OD-7 hold only under an on-demand policy.
#[derive(Debug, Default)]
pub struct Laws {
    /// OD-4: ratings that a comparison of a client's results has changed.
    pub rated: u64,
    /// OD-7: losses of failed answers.
    pub forfeited: u64,
    forfeits: Forfeits,
    pub(crate) slowdown: SlowdownLaws,
    pub(crate) incentives: IncentiveLaws,
    /// RW-1: the seconds in which each registered miner's accepted results were received.
    accepted: BTreeMap<Hotkey, Vec<u64>>,
    /// DU-1: duels that ended with a verdict.
    pub judged: u64,
    /// DU-1: duels in the records that were deleted or have expired.
    departed_duels: u64,
    /// RW-3: when the records of absent miners expire, and their duels.
    absent: BTreeMap<Hotkey, (UnixMs, u32)>,
    /// AS-1: tasks that their miner may exchange for another, since their prompts are gone.
    pub lost: BTreeSet<(TaskId, Hotkey)>,
    /// AS-1 and OD-1: paid jobs that their miners have set aside, and may resume even after the task's end.
    pub parked: BTreeSet<(TaskId, Hotkey)>,
    /// OD-7: tasks that miners have reported a generator's failure for.
    pub failed: BTreeSet<(TaskId, Hotkey)>,
    /// SB-1: verdicts that took effect.
    pub verdicts: u64,
    /// CD-2: cooldowns that were recomputed.
    pub(crate) cooldowns: u64,
    /// DU-2: pairs that were recomputed.
    pub(crate) pairs: u64,
    /// TK-1: clients' tasks that were seen to end in time.
    pub(crate) tasks: u64,
    /// Those of them that ended with a result.
    pub(crate) results: u64,
}

/// LB-1: whether an ended task of the library has changed in nothing but the places and the size of its files.
fn is_only_filed(id: TaskId, old: &Task, new: &Task) -> bool {
    if !old.retention.is_library() || old.state.ended().is_none() {
        return false;
    }
    let mut filed = old.clone();
    for result in &mut filed.results {
        result.blob = library::splat_blob(id, &result.hotkey);
    }
    if let Prompt::Image { blob, .. } = &mut filed.prompt {
        *blob = library::prompt_blob(id);
    }
    if let Retention::Library { bytes, .. } = &mut filed.retention {
        *bytes = new.retention.library_bytes();
    }
    filed == *new
}

impl Laws {
    /// Checks a commit that has just taken effect.
    pub fn check_commit(
        &mut self,
        ledger: &MapLedger,
        now: UnixMs,
        policy: &Policy,
        before: &[Before],
        writes: &[Write],
    ) -> Checked {
        let commit = Commit { ledger, now, policy, before, writes };
        self.record_lifetimes(&commit)?;
        if self.forfeits.check(&commit, &self.failed)? {
            self.forfeited += 1;
            return Ok(());
        }
        for write in writes {
            let old = commit.before(&write.key);
            let new = match &write.change {
                Change::Put(item, _) => Some(item),
                Change::Delete => None,
            };
            match (&write.key, old, new) {
                (Key::Session(hotkey), Some(Item::Session(old)), Some(Item::Session(new))) => {
                    commit.session(*hotkey, old, new)?;
                    self.assignment(&commit, *hotkey, old, new)?;
                    self.slowdown.session(&commit, old, new)?;
                    if let Some(held) = new.assignment.as_ref().filter(|_| old.assignment != new.assignment) {
                        IncentiveLaws::assignment(&commit, held)?;
                    }
                }
                (Key::Submission(task, hotkey), old, Some(Item::Submission(new))) => {
                    let old = match old {
                        Some(Item::Submission(old)) => Some(old),
                        Some(_) | None => None,
                    };
                    self.submission(&commit, (*task, *hotkey), old, new)?;
                }
                (Key::Record(hotkey), Some(Item::Record(old)), Some(Item::Record(new))) => {
                    if commit.compares(*hotkey) && new.duels == old.duels + 1 {
                        self.rated += 1;
                    } else {
                        commit.record(*hotkey, old, new)?;
                        self.incentives.excuse(&commit, *hotkey, old, new)?;
                    }
                }
                (Key::Duel(_), Some(Item::Duel(old)), Some(Item::Duel(new))) => {
                    self.duel(&commit, old, new)?;
                }
                (Key::Duel(nonce), None, Some(Item::Duel(new))) => {
                    self.pairs += 1;
                    commit.pair(nonce.0, new)?;
                    self.slowdown.duel(&commit, new)?;
                }
                (Key::Task(id), Some(Item::Task(old)), Some(Item::Task(new)))
                    if !is_only_filed(*id, old, new) =>
                {
                    commit.task(old, new)?;
                    self.incentives.wait(&commit, old, new)?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// RW-3: a record expires if its miner has no session, and only then. The laws forget the records that are gone.
    fn record_lifetimes(&mut self, commit: &Commit<'_>) -> Checked {
        let expired = self.absent.extract_if(.., |_, (expires, _)| *expires <= commit.now);
        let mut gone = Vec::from_iter(expired.map(|(hotkey, (_, duels))| (hotkey, duels)));
        for write in commit.writes {
            let Key::Record(hotkey) = write.key else { continue };
            let was_absent = self.absent.remove(&hotkey).is_some();
            let has_session = commit.session_of(hotkey).is_some();
            match (&write.change, commit.before(&write.key)) {
                (Change::Put(_, expires), _) if expires.is_some() == has_session => {
                    return broken("RW-3", format!("the record of {hotkey:?} has the expiry {expires:?}"));
                }
                (Change::Put(Item::Record(new), Some(expires)), _) => {
                    if !was_absent {
                        self.incentives.departure(hotkey)?;
                    }
                    self.absent.insert(hotkey, (*expires, new.duels));
                }
                (Change::Delete, Some(Item::Record(old))) => {
                    self.incentives.departure(hotkey)?;
                    gone.push((hotkey, old.duels));
                }
                _ => {}
            }
        }
        for (hotkey, duels) in gone {
            self.departed_duels += u64::from(duels);
            self.accepted.remove(&hotkey);
            self.incentives.forget(hotkey);
        }
        Ok(())
    }

    /// AS-1: a task that is held makes room for none but nothing, and that only when it is handed in (SB-3). What comes
    /// new comes off cooldown (CD-1) and, if a client has asked for it, with a place on it.
    fn assignment(&self, commit: &Commit<'_>, hotkey: Hotkey, old: &Session, new: &Session) -> Checked {
        if old.assignment == new.assignment {
            return Ok(());
        }
        let is_kept = |held: &&Assignment| {
            let is_submitted = commit.ledger.live(commit.now, &Key::Submission(held.task, hotkey)).is_some();
            !is_submitted && commit.is_wanted(held.task) && !self.lost.contains(&(held.task, hotkey))
        };
        match (old.assignment.as_ref().filter(is_kept), &new.assignment) {
            (Some(held), Some(new)) => {
                broken("AS-1", format!("{:?} took the place of {:?}", new.task, held.task))
            }
            (Some(held), None) if commit.takes_back(held.task, hotkey) => Ok(()),
            (Some(held), None) if self.parked.contains(&(held.task, hotkey)) => Ok(()),
            (Some(held), None) => {
                broken("SB-3", format!("{hotkey:?} lost {:?} without handing it in", held.task))
            }
            (None, Some(new))
                if self.parked.contains(&(new.task, hotkey)) && commit.may_deliver(new.task, hotkey) =>
            {
                Ok(())
            }
            (None, Some(new)) if !commit.is_wanted(new.task) => {
                broken("OD-1", format!("no client waits for {:?}", new.task))
            }
            (None, Some(_)) if commit.now.0 < old.cooldown_until * 1000 => {
                broken("CD-1", "a task was handed out on cooldown".to_owned())
            }
            (None, Some(new)) if new.assigned_at != commit.now => {
                broken("AS-1", format!("{:?} was handed out at another time", new.task))
            }
            (None, Some(new)) if new.kind == TaskKind::Organic && !commit.has_holder(new.task, hotkey) => {
                broken("AS-1", format!("{hotkey:?} holds {:?} without a place on it", new.task))
            }
            (_, _) => Ok(()),
        }
    }

    /// AS-1: the task that a host which may lose results must replace. Its deadline has passed, and a rejected result would have
    /// cost less time.
    pub(crate) fn overdue(
        ledger: &MapLedger,
        now: UnixMs,
        policy: &Policy,
        hotkey: Hotkey,
    ) -> Option<TaskId> {
        let Item::Session(session) = &ledger.live(now, &Key::Session(hotkey))?.item else { return None };
        let held = session.assignment.as_ref()?;
        let held_secs = now.ms_since(held.assigned_at) / 1000;
        let rejection_secs = policy.miners.cooldown_secs + policy.miners.penalty_secs;
        (held_secs >= policy.tasks.deadline_secs && held_secs >= rejection_secs).then_some(held.task)
    }

    /// AS-1: a lost or overdue task is not handed out again.
    pub(crate) fn check_replaced(lost: Option<TaskId>, reply: &PullReply) -> Checked {
        match reply {
            PullReply::Task { id, .. } if Some(*id) == lost => {
                broken("AS-1", format!("{id} was not replaced"))
            }
            PullReply::Task { .. } | PullReply::OnCooldown { .. } | PullReply::Unregistered { .. } => Ok(()),
        }
    }

    /// AS-1 and CD-1: what a miner is told is what it holds, and it is sent away only when it must wait.
    pub(crate) fn check_pull(
        &self,
        ledger: &MapLedger,
        now: UnixMs,
        hotkey: Hotkey,
        reply: &PullReply,
    ) -> Checked {
        let item = ledger.live(now, &Key::Session(hotkey)).map(|stored| &stored.item);
        let session = if let Some(Item::Session(session)) = item { Some(session) } else { None };
        let holds = session.and_then(|session| session.assignment.as_ref()).map(|held| held.task);
        let must_wait = session.is_some_and(|session| now.0 < session.cooldown_until * 1000);
        let (law, holds) = match reply {
            PullReply::Task { id, .. } => ("AS-1", holds == Some(*id)),
            PullReply::OnCooldown { .. } => {
                ("CD-1", holds.is_none_or(|task| self.lost.contains(&(task, hotkey))) && must_wait)
            }
            PullReply::Unregistered { .. } => ("AU-1", session.is_none()),
        };
        if holds { Ok(()) } else { broken(law, format!("{hotkey:?} was told {reply:?}")) }
    }

    /// SB-1: a verdict takes effect if nobody was faster, and nothing waits for another one.
    pub(crate) fn check_settled(&self, was_pending: bool, had_effect: bool, is_pending: bool) -> Checked {
        if is_pending || had_effect && !was_pending {
            return broken("SB-1", "a verdict had no effect, or one too many".to_owned());
        }
        Ok(())
    }

    /// TK-1: what was due has been dealt with.
    pub(crate) fn check_swept(&self, ledger: &MapLedger, now: UnixMs) -> Checked {
        match ledger.due(now, 1).first() {
            Some(key) => broken("TK-1", format!("{key:?} is overdue after a sweep")),
            None => Ok(()),
        }
    }

    /// TK-1: everything has ended that nobody works on any more.
    pub fn check_over(&self, ledger: &MapLedger, now: UnixMs) -> Checked {
        let is_waiting = |(key, stored): &(&Key, &Stored)| match (key, &stored.item) {
            (_, Item::Task(task)) => task.state == TaskState::Open,
            (_, Item::Submission(submission)) => {
                matches!(submission.state, SubmissionState::Submitted { .. })
            }
            (_, Item::Duel(duel)) => matches!(duel.state, DuelState::Open | DuelState::Awaiting { .. }),
            (_, _) => false,
        };
        let mut live = ledger.items().filter(|(_, stored)| !stored.is_expired(now));
        match live.find(is_waiting) {
            Some((key, _)) => broken("TK-1", format!("{key:?} never ends")),
            None => Ok(()),
        }
    }

    /// SB-1: what a miner hands in takes effect once. CD-2 and SB-3: it sets the cooldown from its receipt.
    fn submission(
        &mut self,
        commit: &Commit<'_>,
        (task, hotkey): (TaskId, Hotkey),
        old: Option<&Submission>,
        new: &Submission,
    ) -> Checked {
        if let Some(old) = old.filter(|old| !matches!(old.state, SubmissionState::Submitted { .. })) {
            // Its client may delete the prompt and the splat.
            let is_forgotten =
                *new == (Submission { prompt: Prompt::Text(String::new()), blob: None, ..old.clone() });
            // On demand it is written again as it is, to live for as long as its task is open.
            let is_renewed = commit.policy.on_demand.is_some() && new == old;
            let filed_blob = old.blob.as_ref().map(|_| library::splat_blob(task, &hotkey));
            let is_filed =
                commit.policy.on_demand.is_some() && *new == (Submission { blob: filed_blob, ..old.clone() });
            if is_forgotten || is_renewed || is_filed {
                return Ok(());
            }
            return broken("SB-1", format!("the settled submission of {hotkey:?} for {task} has changed"));
        }
        if old.is_none() {
            self.cooldowns += 1;
            commit.receipt(task, hotkey, new, self.slowdown.delay(commit)?)?;
        } else if !matches!(new.state, SubmissionState::Submitted { .. }) {
            self.verdicts += 1;
            self.slowdown.verdict(commit, hotkey, new)?;
        }
        let is_settled = !matches!(new.state, SubmissionState::Submitted { .. });
        if new.kind == TaskKind::Organic && is_settled {
            self.incentives.note_result_for_client(hotkey, commit.now);
        }
        match new.state {
            SubmissionState::Accepted(_) if commit.writes_key(&Key::Record(hotkey)) => {
                self.accepted.entry(hotkey).or_default().push(new.submitted_at.secs());
            }
            SubmissionState::Accepted(_)
                if commit.ledger.live(commit.now, &Key::Record(hotkey)).is_some() =>
            {
                return broken("SB-1", format!("an accepted result of {hotkey:?} was not credited"));
            }
            SubmissionState::Rejected { .. } => {
                let until = commit.cooldown(new, commit.policy.miners.penalty_secs);
                let session = commit.session_of(hotkey);
                if session.is_some_and(|session| session.cooldown_until < until) {
                    return broken("CD-2", format!("{hotkey:?} was refused without the penalty"));
                }
            }
            SubmissionState::Accepted(_)
            | SubmissionState::Submitted { .. }
            | SubmissionState::Empty
            | SubmissionState::Failed { .. } => {}
        }
        Ok(())
    }

    /// DU-1: a duel ends once; if with a verdict, then both records take over what it says.
    fn duel(&mut self, commit: &Commit<'_>, old: &Duel, new: &Duel) -> Checked {
        if matches!(old.state, DuelState::Judged { .. } | DuelState::Void { .. }) {
            return broken("DU-1", format!("the ended duel of {} has changed", old.created.0));
        }
        let DuelState::Judged { left, right, .. } = &new.state else { return Ok(()) };
        self.judged += 1;
        let is_both_in = new.sides().into_iter().all(|side| side.entry != Entry::Awaited);
        if !is_both_in || !matches!(old.state, DuelState::Awaiting { .. }) {
            return broken("DU-1", "a duel was judged before both sides were in".to_owned());
        }
        for (side, change) in [(&new.left, left), (&new.right, right)] {
            let key = Key::Record(side.hotkey);
            let old = commit.before(&key);
            let new = commit.ledger.live(commit.now, &key).map(|stored| &stored.item);
            let (Some(Item::Record(old)), Some(Item::Record(new))) = (old, new) else {
                return broken("DU-1", format!("{:?} was judged without a record", side.hotkey));
            };
            self.incentives.rating(commit, side.hotkey, [old, new], change)?;
        }
        Ok(())
    }

    /// TK-1: a client's task, seen after its deadline and a sweep.
    pub(crate) fn check_ended(&mut self, ledger: &MapLedger, now: UnixMs, id: TaskId) -> Checked {
        let item = ledger.live(now, &Key::Task(id)).map(|stored| &stored.item);
        let Some(Item::Task(task)) = item else {
            return broken("TK-1", format!("task {id} is gone before it could be read"));
        };
        match task.state {
            TaskState::Open => broken("TK-1", format!("task {id} is open after its deadline")),
            TaskState::Success { ended, .. }
            | TaskState::Failure { ended, .. }
            | TaskState::Cancelled { ended }
                if task.clock().is_some_and(|clock| ended > clock.deadline) =>
            {
                broken("TK-1", format!("task {id} ended after its deadline"))
            }
            TaskState::Success { .. } | TaskState::Failure { .. } | TaskState::Cancelled { .. } => {
                self.tasks += 1;
                self.results += u64::from(matches!(task.state, TaskState::Success { .. }));
                Ok(())
            }
        }
    }

    /// What must be true of everybody at any time.
    pub fn check_everybody(&self, ledger: &MapLedger, now: UnixMs, policy: &Policy) -> Checked {
        let expired = self.absent.values().filter(|(expires, _)| *expires <= now);
        let mut duels = self.departed_duels + expired.map(|(_, duels)| u64::from(*duels)).sum::<u64>();
        let mut holds: BTreeMap<Hotkey, TaskId> = BTreeMap::new();
        let mut sides: Vec<(TaskId, Hotkey)> = Vec::new();
        for (key, stored) in ledger.items().filter(|(_, stored)| !stored.is_expired(now)) {
            match (key, &stored.item) {
                (Key::Record(hotkey), Item::Record(record)) => {
                    duels += u64::from(record.duels);
                    self.check_reward(*hotkey, record, now, policy)?;
                }
                (Key::Session(hotkey), Item::Session(session)) => {
                    let held = session.assignment.as_ref().map(|held| held.task);
                    if let Some(task) = held
                        && ledger.live(now, &Key::Submission(task, *hotkey)).is_some()
                    {
                        return broken("SB-1", format!("{hotkey:?} still holds {task}, which it handed in"));
                    }
                    holds.extend(held.map(|task| (*hotkey, task)));
                }
                (Key::Task(id), Item::Task(task)) if task.state_at(now) == TaskState::Open => {
                    let working = task.holders.iter().filter(|holder| !holder.finished);
                    sides.extend(working.map(|holder| (*id, holder.hotkey)));
                }
                (Key::Duel(_), Item::Duel(duel)) if duel.state == DuelState::Open && now < duel.closes => {
                    let working = duel
                        .sides()
                        .into_iter()
                        .filter(|side| side.pulled.is_some() && side.entry == Entry::Awaited);
                    sides.extend(working.map(|side| (duel.task, side.hotkey)));
                }
                _ => {}
            }
        }
        if duels != 2 * (self.judged + self.forfeited) + self.rated {
            return broken("DU-1", format!("{} judged duels, {duels} in the records", self.judged));
        }
        for (task, hotkey) in
            sides.into_iter().filter(|side| !self.lost.contains(side) && !self.parked.contains(side))
        {
            let is_held = holds.get(&hotkey) == Some(&task);
            let is_handed_in = ledger.live(now, &Key::Submission(task, hotkey)).is_some();
            let is_registered = ledger.live(now, &Key::Session(hotkey)).is_some();
            if is_registered && is_held == is_handed_in {
                return broken("AS-1", format!("{hotkey:?} neither holds {task} nor has handed it in"));
            }
        }
        Ok(())
    }

    /// TK-1: while sweeps are made, nothing stays overdue.
    pub(crate) fn check_not_overdue(&self, ledger: &MapLedger, now: UnixMs) -> Checked {
        let overdue = ledger.due(UnixMs(now.0.saturating_sub(2 * SWEEP_MS)), 1);
        match overdue.first() {
            Some(key) => broken("TK-1", format!("{key:?} is overdue, and no sweep has looked after it")),
            None => Ok(()),
        }
    }

    /// RW-1: rating × accepted results in (now − 4 h, now].
    fn check_reward(&self, hotkey: Hotkey, record: &Record, now: UnixMs, policy: &Policy) -> Checked {
        let window = policy.rewards.window_secs;
        let counts = |secs: &&u64| **secs + window > now.secs() && **secs <= now.secs();
        let accepted = self.accepted.get(&hotkey).map_or(0, |secs| secs.iter().filter(counts).count());
        let rating = record.paid_rating(now, policy);
        let expected = rating * f64::from(u32::try_from(accepted).unwrap_or(u32::MAX));
        let reward = record.accepted.reward(rating, now, &policy.rewards);
        if reward.to_bits() == expected.to_bits() {
            return Ok(());
        }
        broken("RW-1", format!("the reward of {hotkey:?} is {reward}, not {expected}"))
    }
}

fn broken(law: &'static str, what: String) -> Checked {
    Err(Broken { law, what })
}
