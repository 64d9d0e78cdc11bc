//! Chooses a free miner's next task: a client's task, a duel or a synthetic task (TK-2).

mod rationing;
mod waiting_duel;

use super::Pull;
use super::owners::Owners;
use crate::index::{OpenPosition, OpenQueue};
use crate::ledger::{LoadSpec, OpenPage, View};
use crate::load::slowdown::{Rationing, Withheld};
use crate::policy::Policy;
use crate::state::{Duel, DuelNonce, PendingDuel, Session, Task};
use crate::transaction::{Decision, Interrupt, Transaction};
use crate::{Hotkey, TaskId, UnixMs};
use rationing::is_abandoned;
use waiting_duel::{
    displaces_extra_copy, duel_keys, has_doubtful_first_result, needs_first_copy, would_come_too_late,
};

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

/// The task that a miner is to get.
pub(super) enum Choice<'a> {
    Client(TaskId, &'a Task),
    Duel(DuelNonce, &'a Duel),
    Synthetic,
}

/// The inputs of one search.
#[derive(Clone, Copy)]
pub(super) struct Search<'a> {
    view: &'a View,
    now: UnixMs,
    policy: &'a Policy,
    hotkey: Hotkey,
    session: &'a Session,
    owners: &'a Owners,
    /// The oldest duel that waits for the miner. A scripted prompt takes its place.
    pending: Option<PendingDuel>,
    withheld: Withheld,
    /// Set while scoring is behind (LD-1).
    rationing: Option<Rationing>,
}

impl<'a> Search<'a> {
    pub(super) fn new(
        tx: &Transaction<'a>,
        view: &'a View,
        pull: &Pull,
        session: &'a Session,
        owners: &'a Owners,
    ) -> Self {
        let slowdown = pull.slowdown.as_ref();
        Self {
            view,
            now: tx.now,
            policy: tx.policy,
            hotkey: pull.hotkey,
            session,
            owners,
            pending: session.next_duel(tx.now).filter(|_| !pull.is_scripted),
            withheld: slowdown.map_or(Withheld::Nothing, |(slowdown, _)| slowdown.withheld),
            rationing: slowdown.map(|(slowdown, random)| slowdown.rationing(*random)),
        }
    }

    pub(super) fn choose(self) -> Decision<Choice<'a>> {
        let Self { view, now, policy, hotkey, .. } = self;
        let candidates = candidates(view, self.session.strong);
        let pages = self.next_pages();
        let next_in_turn = |is_wanted: &dyn Fn(&Task) -> bool| {
            first_in_turn(view, &candidates, is_wanted, &|task| self.goes_last(task), pages.is_empty())
        };
        if let Some((position, task)) = next_in_turn(&|task| self.is_preferred(task)) {
            return Ok(Choice::Client(position.task, task));
        }
        if let Some(unsampled) = self.without_sample().filter(|_| pages.is_empty()) {
            return unsampled.choose();
        }

        let prefers_timely = self.rationing.is_some() || (self.reserved().is_none() && self.has_few_miners());
        let is_timely =
            |task: &Task| prefers_timely && self.may_take(task) && !would_come_too_late(task, now, policy);
        let extra_copy = next_in_turn(&is_timely).or_else(|| next_in_turn(&|task| self.may_take(task)));
        let has_first_pages = pages.is_empty() || !view.pages().is_empty();
        let may_have_extra_copy = extra_copy.is_some() || !pages.is_empty();
        let may_displace = self.reserved().is_some() && has_first_pages && may_have_extra_copy;
        // The duel is read after the first pages, so that a client's task does not pay for the placeholder.
        let mut keys = duel_keys(hotkey, self.pending, may_displace);
        keys.retain(|key| has_first_pages && !view.has_loaded(key));
        if !pages.is_empty() || !keys.is_empty() {
            return Err(Interrupt::NeedsItems(LoadSpec { keys, open_tasks: pages }));
        }

        let displaces =
            |pending| self.has_rationed_duel() || displaces_extra_copy(view, &hotkey, pending, now, policy);
        if let Some((position, task)) = extra_copy.filter(|_| !self.reserved().is_some_and(displaces)) {
            return Ok(Choice::Client(position.task, task));
        }
        let offer = self.pending.and_then(|PendingDuel { nonce, .. }| Some((nonce, view.duel(nonce)?.1)));
        Ok(match offer {
            Some((nonce, duel)) if duel.is_open_to(&hotkey, now) => Choice::Duel(nonce, duel),
            Some(_) | None => Choice::Synthetic,
        })
    }

    /// CD-3: whether the scoring backlog keeps the miner from this task.
    pub(super) const fn withholds(self, choice: &Choice<'_>) -> bool {
        match self.withheld {
            Withheld::Nothing => false,
            Withheld::SyntheticTasks => !matches!(choice, Choice::Client(..)),
            Withheld::AllTasks => true,
        }
    }

    /// Where the miner's next search starts. The cursor never moves back, so it must not pass tasks that have not been loaded.
    pub(super) fn cursor(self) -> Option<OpenPosition> {
        let seen_to = horizon(self.view, &OpenQueue::ALL).into_iter().chain(self.view.seen_to()).min();
        let candidates = candidates(self.view, self.session.strong);
        cursor_behind(&candidates, &self.hotkey, seen_to, self.now).or(self.session.cursor)
    }

    /// The pages to load next: first the page after the cursor and after the tasks that are too old. If that page is full and the
    /// miner prefers none of its tasks, then a long page, up to [`SEARCH_MAX`] tasks per queue.
    pub(super) fn next_pages(self) -> Vec<OpenPage> {
        let Self { view, session, .. } = self;
        if !self.policy.tasks.organic_route.has_miners() {
            return Vec::new();
        }
        let queues: &[OpenQueue] =
            if session.strong { &OpenQueue::ALL } else { &[OpenQueue::Anyone, OpenQueue::Surplus] };
        let next = |queue: &OpenQueue| {
            let mut seen = view.pages().iter().filter(|(page, _)| page.queue == *queue);
            let Some((page, positions)) = seen.next_back() else {
                let floor = self.too_old(*queue);
                let after = session.cursor.map_or(floor, |cursor| cursor.max(floor));
                return Some(OpenPage { queue: *queue, after: Some(after), limit: PAGE });
            };
            let is_first = seen.next_back().is_none();
            let is_full = positions.len() >= page.limit;
            let has_wanted = |position: &OpenPosition| {
                view.task(position.task).is_some_and(|(_, task)| self.is_preferred(task))
            };
            let goes_on = is_first && is_full && !positions.iter().any(has_wanted);
            let after = positions.last().copied();
            goes_on.then_some(OpenPage { queue: *queue, after, limit: SEARCH_MAX - PAGE })
        };
        queues.iter().filter_map(next).collect()
    }

    /// The position in a queue before which all tasks are too old to be assigned. Pages start there, so that tasks which
    /// only wait for their deadline are not loaded.
    fn too_old(self, queue: OpenQueue) -> OpenPosition {
        let rules = self.policy.tasks_among(self.owners.miners());
        let secs = match queue {
            OpenQueue::Anyone if self.rationing.is_none() => rules.assignable_secs,
            // A surplus task is assignable until its deadline, and so is a task that was created while scoring was behind.
            OpenQueue::Anyone | OpenQueue::StrongOnly | OpenQueue::Surplus => rules.deadline_secs,
        };
        let oldest_ms = self.now.0.saturating_sub(secs.saturating_mul(1000));
        OpenPosition { created: UnixMs(oldest_ms), task: TaskId(0) }
    }

    /// DU-4: the waiting duel, if only a first copy goes ahead of it.
    fn reserved(self) -> Option<PendingDuel> {
        self.pending.filter(|_| self.policy.incentives.duel_share > 0.0)
    }

    /// Whether the miner gets this task before its reserved duel, and before other tasks' extra copies.
    fn is_preferred(self, task: &Task) -> bool {
        let Self { now, policy, .. } = self;
        if !self.may_take(task) {
            return false;
        }
        match (self.rationing, self.reserved()) {
            (Some(rationing), _) => self.is_rationed_first(rationing, task),
            (None, Some(pending)) => needs_first_copy(task) && !self.yields_to_duel(task, pending),
            // TK-2: each extra copy takes one of few turns, and the next first copy may then find no miner in time. A doubtful
            // result still gets a rival, without which its miner could not be charged (RW-2).
            (None, None) if self.has_few_miners() => {
                needs_first_copy(task)
                    || is_abandoned(task, now, policy)
                    || has_doubtful_first_result(task, policy)
            }
            (None, None) => !would_come_too_late(task, now, policy),
        }
    }

    /// AS-2: whether the miner may get a copy of the task.
    fn may_take(self, task: &Task) -> bool {
        let Self { now, hotkey, .. } = self;
        let is_reserved =
            now < task.created.plus_secs(self.policy.incentives.other_owners_secs) && !needs_first_copy(task);
        // A miner without rivals loses no weight by failing, and its clients have nobody else.
        let has_respite =
            self.owners.miners() > 1 && self.session.has_respite_from(task.owner, now, self.policy);
        task.is_assignable(&hotkey, self.session.strong, now)
            && !has_respite
            && !(is_reserved && self.owners.would_crowd_out(&hotkey, task))
    }

    const fn has_few_miners(self) -> bool {
        self.owners.miners() < self.policy.duels.few_miners.below
    }
}

type Candidate<'a> = (OpenPosition, &'a Task);

/// TK-2: the wanted task that is next in turn. None if a task with precedence may be on a page that has not been loaded yet.
fn first_in_turn<'a>(
    view: &View,
    candidates: &[Candidate<'a>],
    is_wanted: &dyn Fn(&Task) -> bool,
    goes_last: &impl Fn(&Task) -> bool,
    has_all_pages: bool,
) -> Option<Candidate<'a>> {
    let wanted = candidates.iter().filter(|(_, task)| is_wanted(task));
    let first @ (position, task) = *wanted.min_by_key(|(position, task)| (goes_last(task), *position))?;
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
    let with_task = |position: OpenPosition| Some((position, view.task(position.task)?.1));
    positions.into_iter().filter_map(with_task).collect()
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
pub fn may_pass(position: OpenPosition, seen_to: Option<OpenPosition>, now: UnixMs) -> bool {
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
    let is_behind = |(position, task): &&Candidate<'_>| {
        let is_out_of_reach = task.has_holder(hotkey) || task.is_too_old(now);
        is_out_of_reach && may_pass(*position, seen_to, now)
    };
    let leading = candidates.iter().take_while(is_behind);
    leading.last().map(|(position, _)| *position)
}
