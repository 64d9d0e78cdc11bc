//! The decision on a miner's request for a task (a pull).

mod owners;
mod pulled;
mod rationing;
mod waiting_duel;

use serde::{Deserialize, Serialize};

use crate::cooldown::is_on_cooldown;
use crate::index::{OpenPosition, OpenQueue};
use crate::ledger::{LoadSpec, OpenPage, Step, Stored, View, Write};
use crate::policy::{MinerRules, Policy};
use crate::state::{Assignment, Item, Key, PendingDuel, Prompt, Session, Task, TaskKind};
use crate::{Hotkey, TaskId, UnixMs, task};
use rationing::is_abandoned;
use waiting_duel::{
    displaces_extra_copy, duel_keys, has_doubtful_first_result, needs_first_copy, would_come_too_late,
};

pub use owners::Owners;
pub use pulled::Pulled;

/// Number of tasks of a queue that one page holds.
pub const PAGE: usize = 8;
/// Minimum age of a task before a cursor may pass it. Until then another host may still commit a task with an earlier
/// position.
const CURSOR_AGE_MS: u64 = 10_000;
/// Number of tasks of each queue that a pull looks at before it gives up: a page and, if the miner can have none of its
/// tasks, one long page. Together with the session these are [`crate::ledger::LOADS_MAX`] loads.
///
/// The long page is needed only while more than [`PAGE`] tasks are open. On AWS each task is read by itself, and costs a read unit.
pub const SEARCH_MAX: usize = 256;

/// A miner's request, with a synthetic task that the host has generated in case no client's task is available.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pull {
    /// The miner: the hotkey of the verified header, never one from elsewhere (AU-1).
    pub hotkey: Hotkey,
    /// Id of the synthetic task.
    pub synthetic_id: TaskId,
    /// Prompt of the synthetic task.
    pub synthetic: Prompt,
    /// A task that this miner holds but whose prompt no longer exists: the miner gets another task instead.
    pub lost: Option<TaskId>,
}

/// The reply to the miner.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum PullReply {
    /// The miner is not registered on the subnet and should not ask again before this time.
    Unregistered {
        /// Unix seconds.
        cooldown_until: u64,
    },
    /// The miner is on cooldown.
    OnCooldown {
        /// Unix seconds.
        cooldown_until: u64,
        /// The miner's violations: pulls during the cooldown that were counted.
        violations: u32,
    },
    /// The miner's task: a new one, or the one it already holds (AS-1).
    Task {
        /// The task.
        id: TaskId,
        /// The prompt to make an object from.
        prompt: Prompt,
    },
}

/// What to load first for a pull.
pub fn load(hotkey: Hotkey) -> LoadSpec {
    LoadSpec::keys([Key::Session(hotkey)])
}

/// What the decision on a pull needs to know of the host and the network.
#[derive(Clone, Copy, Debug)]
pub struct PullRule<'a> {
    /// A simulation has scripted the miner's next prompt, which takes the place of a duel.
    pub is_scripted: bool,
    /// The host may have lost the miner's result, so an [`overdue`] task is replaced.
    pub replaces_overdue: bool,
    /// The tasks that the miner must not get (CD-3).
    pub withheld: Withheld,
    /// When a miner whose task is withheld may pull again.
    pub retry_at: UnixMs,
    /// Set if a task's copies go to different coldkeys (AS-2).
    pub owners: Option<&'a Owners>,
    /// The new end of the client's task that the miner gets, which waits for the miner (TK-3).
    pub task_end: Option<UnixMs>,
    /// Set while scoring is behind (LD-1).
    pub rationing: Option<Rationing>,
}

/// What goes ahead of clients' first copies while scoring is behind (LD-1).
#[derive(Clone, Copy, Debug, Default)]
pub struct Rationing {
    /// Since this time, the matchmaker has made no more duels than their reserved share of the capacity allows.
    pub duels_since: Option<UnixMs>,
    /// Whether this pull is in the random sample that gets a task's second copy.
    pub samples_second_copy: bool,
}

impl Default for PullRule<'_> {
    fn default() -> Self {
        Self {
            is_scripted: false,
            replaces_overdue: false,
            withheld: Withheld::Nothing,
            retry_at: UnixMs(0),
            owners: None,
            task_end: None,
            rationing: None,
        }
    }
}

/// The tasks that miners do not get, because the scoring backlog has reached a limit. The slowdown's record stores this value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Withheld {
    /// Miners get every kind of task.
    #[default]
    Nothing,
    /// Includes duels.
    SyntheticTasks,
    /// Includes clients' tasks.
    AllTasks,
}

impl PullRule<'_> {
    /// Decides a pull. The first that applies is returned: unregistered, the task already held, on cooldown, a client's
    /// task, a duel, a synthetic task (TK-2).
    ///
    /// A miner that holds a task gets it even on cooldown: a penalty from the late verdict on an earlier submission must
    /// not affect the current task (SB-3).
    pub fn decide(self, view: &View, pull: &Pull, now: UnixMs, policy: &Policy) -> Step<PullReply> {
        let Some((stored, session)) = view.session(&pull.hotkey) else {
            let until = now.plus_secs(policy.miners.unregistered_secs);
            return Step::Reply(PullReply::Unregistered { cooldown_until: until.secs() });
        };
        let hotkey = pull.hotkey;
        let pending = session.next_duel(now).filter(|_| !self.is_scripted);
        // DU-4: only a first copy goes ahead of such a duel.
        let reserved = pending.filter(|_| policy.incentives.duel_share > 0.0);
        let may_take = |task: &Task| self.may_take(task, &hotkey, session, now, policy);
        let is_preferred =
            |task: &Task| may_take(task) && self.is_preferred(task, session, reserved, now, policy);
        let has_clients_tasks = policy.tasks.organic_route.has_miners();
        let next_pages = || {
            if has_clients_tasks {
                self.next_pages(view, session, &is_preferred, now, policy)
            } else {
                Vec::new()
            }
        };
        let lost = overdue(view, &pull.hotkey, now, policy).filter(|_| self.replaces_overdue).or(pull.lost);
        if let Some(assignment) = session.assignment.as_ref().filter(|held| lost != Some(held.task)) {
            // A miner that has submitted for an earlier task of the same id can submit nothing more for this one.
            let earlier = Key::Submission(assignment.task, pull.hotkey);
            if assignment.task.is_derived() && !view.has_loaded(&earlier) {
                // The pages are for a miner that needs another task: a load of their own would be one too many.
                return Step::Load(LoadSpec { keys: vec![earlier], open_tasks: next_pages() });
            }
            if view.get(&earlier).is_none() {
                // AS-1: nothing is written, so the assignment time does not change.
                let (id, prompt) = (assignment.task, assignment.prompt.clone());
                return Step::Reply(PullReply::Task { id, prompt });
            }
        }
        if is_on_cooldown(session.cooldown_until, now) {
            return match session.after_rollback(now) {
                Some(corrected) => correct_cooldown(stored, corrected, hotkey, now),
                None => too_early(stored, session, hotkey, now, &policy.miners),
            };
        }
        let candidates = candidates(view, session.strong);
        // The cursor never moves back, so it must not pass tasks that have not been loaded.
        let seen_to = horizon(view, &OpenQueue::ALL).into_iter().chain(view.seen_to()).min();
        let cursor = cursor_behind(&candidates, &pull.hotkey, seen_to, now).or(session.cursor);
        let pages = next_pages();
        let hand_out = |assignment, write: Option<Write>| {
            self.hand_out(stored, session, (hotkey, assignment), cursor, Vec::from_iter(write), policy)
        };
        let hand_out_copy = |candidate| {
            let (assignment, write) = self.copy_of(candidate, hotkey, session, now);
            hand_out(assignment, Some(write))
        };
        let goes_last = |task: &Task| self.goes_last(task, now);
        let next_in_turn = |is_wanted: &dyn Fn(&Task) -> bool| {
            first_in_turn(view, &candidates, is_wanted, &goes_last, pages.is_empty())
        };
        if let Some(candidate) = next_in_turn(&is_preferred) {
            return hand_out_copy(candidate);
        }
        if let Some(unsampled) = self.without_sample().filter(|_| pages.is_empty()) {
            return unsampled.decide(view, pull, now, policy);
        }
        let is_timely = |task: &Task| {
            let prefers_first_copies =
                self.rationing.is_some() || (reserved.is_none() && self.has_few_miners(policy));
            prefers_first_copies && may_take(task) && !would_come_too_late(task, now, policy)
        };
        let extra_copy = next_in_turn(&is_timely).or_else(|| next_in_turn(&may_take));
        let has_first_pages = pages.is_empty() || !view.pages().is_empty();
        let may_have_extra_copy = extra_copy.is_some() || !pages.is_empty();
        let may_displace = reserved.is_some() && has_first_pages && may_have_extra_copy;
        // The duel is read after the first pages, so that a client's task does not pay for the placeholder.
        let mut keys = duel_keys(hotkey, pending, may_displace);
        keys.retain(|key| has_first_pages && !view.has_loaded(key));
        if !pages.is_empty() || !keys.is_empty() {
            return Step::Load(LoadSpec { keys, open_tasks: pages });
        }
        let displaces = |pending| {
            self.has_rationed_duel(session, now, policy)
                || displaces_extra_copy(view, &hotkey, pending, now, policy)
        };
        if let Some(candidate) = extra_copy.filter(|_| !reserved.is_some_and(displaces)) {
            return hand_out_copy(candidate);
        }
        let offer = pending.and_then(|PendingDuel { nonce, .. }| Some((nonce, view.duel(nonce)?.1)));
        if let Some((nonce, duel)) = offer.filter(|(_, duel)| duel.is_open_to(&hotkey, now)) {
            let assignment = Assignment {
                task: duel.task,
                assigned_at: now,
                kind: TaskKind::Duel(nonce),
                prompt: duel.prompt.clone(),
            };
            // Writing the duel would reveal it by the response time (DU-3). The session drops the duel from its list, so the miner
            // gets the duel only once.
            return hand_out(assignment, None);
        }
        let assignment = Assignment {
            task: pull.synthetic_id,
            assigned_at: now,
            kind: TaskKind::Synthetic,
            prompt: pull.synthetic.clone(),
        };
        hand_out(assignment, None)
    }

    /// Whether the miner gets this task before its `reserved` duel, and before other tasks' extra copies.
    fn is_preferred(
        self,
        task: &Task,
        session: &Session,
        reserved: Option<PendingDuel>,
        now: UnixMs,
        policy: &Policy,
    ) -> bool {
        match (self.rationing, reserved) {
            (Some(rationing), _) => self.is_rationed_first(rationing, task, session, reserved, now, policy),
            (None, Some(pending)) => {
                needs_first_copy(task) && !self.yields_to_duel(task, pending, now, policy)
            }
            // TK-2: each extra copy takes one of few turns, and the next first copy may then find no miner in time. A doubtful
            // result still gets a rival, without which its miner could not be charged (RW-2).
            (None, None) if self.has_few_miners(policy) => {
                needs_first_copy(task)
                    || is_abandoned(task, now, policy)
                    || has_doubtful_first_result(task, policy)
            }
            (None, None) => !would_come_too_late(task, now, policy),
        }
    }

    fn has_few_miners(self, policy: &Policy) -> bool {
        self.owners.is_some_and(|owners| owners.miners() < policy.duels.few_miners.below)
    }

    /// The assignment of a client's task, and the write that records the assignment in the task.
    fn copy_of(
        self,
        (position, row, task): Candidate<'_>,
        hotkey: Hotkey,
        session: &Session,
        now: UnixMs,
    ) -> (Assignment, Write) {
        let id = position.task;
        let mut assigned = task::assign(task, hotkey, session.strong, now);
        let timer = self.task_end.and_then(|end| assigned.end_wait_at(id, end));
        let write = Write::replace(Key::Task(id), row, Item::Task(assigned));
        let assignment =
            Assignment { task: id, assigned_at: now, kind: TaskKind::Organic, prompt: task.prompt.clone() };
        (assignment, timer.into_iter().fold(write, Write::causing))
    }

    /// AS-2: whether the miner may get a copy of the task.
    fn may_take(self, task: &Task, hotkey: &Hotkey, session: &Session, now: UnixMs, policy: &Policy) -> bool {
        let is_reserved =
            now < task.created.plus_secs(policy.incentives.other_owners_secs) && !needs_first_copy(task);
        let owners = self.owners.filter(|_| is_reserved);
        task.is_assignable(hotkey, session.strong, now)
            && !owners.is_some_and(|owners| owners.would_crowd_out(hotkey, task))
    }

    /// Assigns a task. CD-3: a withheld task gives a new cooldown instead, which is stored, so that polling faster gains nothing.
    fn hand_out(
        self,
        stored: &Stored,
        session: &Session,
        (hotkey, assignment): (Hotkey, Assignment),
        cursor: Option<OpenPosition>,
        mut writes: Vec<Write>,
        policy: &Policy,
    ) -> Step<PullReply> {
        let now = assignment.assigned_at;
        let is_withheld = match self.withheld {
            Withheld::Nothing => false,
            Withheld::SyntheticTasks => assignment.kind != TaskKind::Organic,
            Withheld::AllTasks => true,
        };
        if is_withheld {
            let cooldown_until = self.retry_at.secs();
            // Dates the cooldown, so that a rollback of the clock is noticed (CD-5).
            let (passes, passes_at) = session.passes_at(now, policy);
            // Any assignment that the session still has was about to be replaced, because it is lost or overdue.
            let deferred = Session { cooldown_until, assignment: None, passes, passes_at, ..session.clone() };
            return Step::Commit {
                writes: vec![Write::replace(Key::Session(hotkey), stored, Item::Session(deferred))],
                reply: PullReply::OnCooldown { cooldown_until, violations: session.violations },
            };
        }
        let reply = PullReply::Task { id: assignment.task, prompt: assignment.prompt.clone() };
        let updated = session.clone().holding(assignment, cursor, now);
        writes.push(Write::replace(Key::Session(hotkey), stored, Item::Session(updated)));
        Step::Commit { writes, reply }
    }
}

/// The task of a miner that has held it beyond a client's deadline, and for longer than a refused result would have cost. So
/// waiting for another task gains nothing.
pub fn overdue(view: &View, hotkey: &Hotkey, now: UnixMs, policy: &Policy) -> Option<TaskId> {
    let held = view.session(hotkey)?.1.assignment.as_ref()?;
    let refused_secs = policy.miners.cooldown_secs.saturating_add(policy.miners.penalty_secs);
    (now >= held.assigned_at.plus_secs(refused_secs.max(policy.tasks.deadline_secs))).then_some(held.task)
}

/// Adds the seed of a client's task to the decision on a pull.
pub fn with_seed(view: &View, hotkey: &Hotkey, step: Step<PullReply>) -> Step<(PullReply, Option<u32>)> {
    // A miner that pulls again is answered from its session, which has no seed.
    let held = view.session(hotkey).and_then(|(_, session)| session.assignment.as_ref());
    if let Step::Reply(PullReply::Task { id, .. }) = step
        && held.is_some_and(|held| held.kind == TaskKind::Organic)
        && !view.has_loaded(&Key::Task(id))
    {
        return Step::Load(LoadSpec::keys([Key::Task(id)]));
    }
    step.map(|reply| {
        let task = if let PullReply::Task { id, .. } = reply { view.task(id) } else { None };
        (reply, task.and_then(|(_, task)| task.extras().seed))
    })
}

/// Whether a client's task was cancelled, was deleted or has failed. It must have been loaded, as by [`with_seed`].
pub fn is_withdrawn(view: &View, task: TaskId) -> bool {
    view.has_loaded(&Key::Task(task))
        && view.task(task).is_none_or(|(_, task)| task.state.failure().is_some())
}

/// CD-1: refuses a pull during the cooldown. It counts as a violation unless one was counted less than
/// `violation_interval_ms` ago; each violation beyond `violations_allowed` extends the cooldown.
fn too_early(
    stored: &Stored,
    session: &Session,
    hotkey: Hotkey,
    now: UnixMs,
    rules: &MinerRules,
) -> Step<PullReply> {
    let counts = now.ms_since(session.violation_at) >= rules.violation_interval_ms;
    if !counts {
        let (cooldown_until, violations) = (session.cooldown_until, session.violations);
        return Step::Reply(PullReply::OnCooldown { cooldown_until, violations });
    }
    let violations = session.violations.saturating_add(1);
    let penalty_secs = if violations > rules.violations_allowed { rules.violation_penalty_secs } else { 0 };
    let cooldown_until = session.cooldown_until.saturating_add(penalty_secs);
    let updated = Session { violations, violation_at: now, cooldown_until, ..session.clone() };
    let write = Write::replace(Key::Session(hotkey), stored, Item::Session(updated));
    Step::Commit { writes: vec![write], reply: PullReply::OnCooldown { cooldown_until, violations } }
}

/// CD-5: stores a session that was corrected after a rollback of the clock. The pull is no violation.
fn correct_cooldown(stored: &Stored, corrected: Session, hotkey: Hotkey, now: UnixMs) -> Step<PullReply> {
    // Miners take 0 for a missing time.
    let cooldown_until = corrected.cooldown_until.max(now.secs());
    let reply = PullReply::OnCooldown { cooldown_until, violations: corrected.violations };
    let item = Item::Session(Session { cooldown_until, ..corrected });
    Step::Commit { writes: vec![Write::replace(Key::Session(hotkey), stored, item)], reply }
}

type Candidate<'a> = (OpenPosition, &'a Stored, &'a Task);

/// TK-2: the wanted task that is next in turn. None if a task with precedence may be on a page that has not been loaded yet.
fn first_in_turn<'a>(
    view: &View,
    candidates: &[Candidate<'a>],
    is_wanted: &dyn Fn(&Task) -> bool,
    goes_last: &impl Fn(&Task) -> bool,
    has_all_pages: bool,
) -> Option<Candidate<'a>> {
    let wanted = candidates.iter().filter(|(_, _, task)| is_wanted(task));
    let first @ (position, _, task) =
        *wanted.min_by_key(|(position, _, task)| (goes_last(task), *position))?;
    let in_turn = horizon(view, &[OpenQueue::Anyone, OpenQueue::StrongOnly]);
    let is_certain = if goes_last(task) { in_turn.is_none() } else { is_within(position, in_turn) };
    (has_all_pages || is_certain).then_some(first)
}

/// The open tasks loaded so far from queues that this miner may take tasks from, oldest first.
fn candidates(view: &View, strong: bool) -> Vec<Candidate<'_>> {
    let mut positions: Vec<OpenPosition> = view
        .pages()
        .iter()
        .filter(|(page, _)| strong || page.queue != OpenQueue::StrongOnly)
        .flat_map(|(_, positions)| positions.iter().copied())
        .collect();
    positions.sort_unstable();
    positions.dedup();
    let with_task = |position: OpenPosition| {
        let (stored, task) = view.task(position.task)?;
        Some((position, stored, task))
    };
    positions.into_iter().filter_map(with_task).collect()
}

impl PullRule<'_> {
    /// The position in a queue before which all tasks are too old to be assigned. Pages start there, so that tasks which
    /// only wait for their deadline are not loaded.
    fn too_old(self, queue: OpenQueue, now: UnixMs, policy: &Policy) -> OpenPosition {
        let rules = self.owners.map_or(policy.tasks, |owners| policy.tasks_among(owners.miners()));
        let secs = match queue {
            OpenQueue::Anyone if self.rationing.is_none() => rules.assignable_secs,
            // A surplus task is assignable until its deadline, and so is a task that was created while scoring was behind.
            OpenQueue::Anyone | OpenQueue::StrongOnly | OpenQueue::Surplus => rules.deadline_secs,
        };
        let oldest_ms = now.0.saturating_sub(secs.saturating_mul(1000));
        OpenPosition { created: UnixMs(oldest_ms), task: TaskId(0) }
    }

    /// The pages to load next: first the one after the cursor and after the tasks that are too old. If that is full and the
    /// miner wants none of its tasks, then a long one, up to [`SEARCH_MAX`] tasks per queue.
    fn next_pages(
        self,
        view: &View,
        session: &Session,
        is_wanted: &impl Fn(&Task) -> bool,
        now: UnixMs,
        policy: &Policy,
    ) -> Vec<OpenPage> {
        let queues: &[OpenQueue] =
            if session.strong { &OpenQueue::ALL } else { &[OpenQueue::Anyone, OpenQueue::Surplus] };
        let next = |queue: &OpenQueue| {
            let mut seen = view.pages().iter().filter(|(page, _)| page.queue == *queue);
            let Some((page, positions)) = seen.next_back() else {
                let floor = self.too_old(*queue, now, policy);
                let after = session.cursor.map_or(floor, |cursor| cursor.max(floor));
                return Some(OpenPage { queue: *queue, after: Some(after), limit: PAGE });
            };
            let is_first = seen.next_back().is_none();
            let is_full = positions.len() >= page.limit;
            let has_wanted =
                |position: &OpenPosition| view.task(position.task).is_some_and(|(_, task)| is_wanted(task));
            let goes_on = is_first && is_full && !positions.iter().any(has_wanted);
            let after = positions.last().copied();
            goes_on.then_some(OpenPage { queue: *queue, after, limit: SEARCH_MAX - PAGE })
        };
        queues.iter().filter_map(next).collect()
    }
}

/// The position up to which all of these queues have been loaded: the earliest end of a full last page. None if every
/// queue has been loaded to its end.
fn horizon(view: &View, queues: &[OpenQueue]) -> Option<OpenPosition> {
    let last_page_of = |queue: &OpenQueue| view.pages().iter().rfind(|(page, _)| page.queue == *queue);
    queues
        .iter()
        .filter_map(last_page_of)
        .filter(|(page, positions)| positions.len() >= page.limit)
        .filter_map(|(_, positions)| positions.last().copied())
        .min()
}

fn is_within(position: OpenPosition, horizon: Option<OpenPosition>) -> bool {
    horizon.is_none_or(|horizon| position <= horizon)
}

/// Whether a cursor may pass a position: all tasks up to there have been loaded, and none can still be added before it.
pub(crate) fn may_pass(position: OpenPosition, seen_to: Option<OpenPosition>, now: UnixMs) -> bool {
    now.ms_since(position.created) >= CURSOR_AGE_MS && is_within(position, seen_to)
}

/// The position of the last task in the leading run of tasks that this miner can never get; none if there is no such
/// run.
fn cursor_behind(
    candidates: &[Candidate<'_>],
    hotkey: &Hotkey,
    seen_to: Option<OpenPosition>,
    now: UnixMs,
) -> Option<OpenPosition> {
    let is_behind = |(position, _, task): &&Candidate<'_>| {
        let is_out_of_reach = task.has_holder(hotkey) || now > task.assignable_until;
        is_out_of_reach && may_pass(*position, seen_to, now)
    };
    let leading = candidates.iter().take_while(is_behind);
    leading.last().map(|(position, _, _)| *position)
}
