//! The miners of a network, and the places that a task has for them.

use std::collections::{BTreeMap, BTreeSet};

use sn17_core::policy::{OnDemandRules, Policy};
use sn17_core::random::mix;
use sn17_core::state::{Holder, Task};
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::model::queue::chosen::ChosenMiners;
use crate::model::queue::precedence::{Contender, Precedence};
use crate::model::queue::presence::{Activity, Presence};
use crate::model::votes::ratings::Ratings;

/// The miners that are present at an instant.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Crowd {
    pub(crate) miners: Vec<Presence>,
    /// The registered miners that are not present, as they were last seen.
    pub(crate) away: Vec<Presence>,
    /// The instant.
    pub now: UnixMs,
    pub(crate) rules: OnDemandRules,
    /// How long a miner may work on one task.
    pub(crate) work_secs: u64,
    /// Whether the network has just come back, so that its miners have had no time to pull.
    is_starting: bool,
    /// Why miners are paused, for the reason of a task that fails.
    pause_causes: BTreeMap<(Hotkey, Option<TaskId>), String>,
    parked: BTreeSet<(Hotkey, TaskId)>,
    /// The tasks whose paid jobs are running at their services without a problem.
    running: BTreeSet<(Hotkey, TaskId)>,
    /// The miners that work on more than one task at a time.
    concurrency: BTreeMap<Hotkey, u32>,
    pub(crate) chosen: ChosenMiners,
    pub(crate) precedence: Precedence,
}

/// How a miner stands that has a task and has not finished it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Progress {
    OnTime,
    /// Its generator is rented, so it is never replaced for being slow.
    Paying,
    /// It keeps the task while it cannot work, since it has paid for it.
    Paused,
    /// The miner has set its paid job aside, and keeps its place.
    Parked,
    /// The same after `failing_secs`, when other miners may take the task.
    ParkedTooLong,
    /// Its object waits for a score.
    HandedIn,
    Late,
    /// It has used up the time for one task.
    Overdue,
    Absent,
}

impl Crowd {
    /// Those of these miners that are present at `now`.
    pub fn new(miners: impl IntoIterator<Item = Presence>, now: UnixMs, rules: OnDemandRules) -> Self {
        let miners = miners.into_iter().filter(|miner| now < miner.until).collect();
        let pause_causes = BTreeMap::new();
        Self {
            miners,
            away: Vec::new(),
            now,
            rules,
            work_secs: u64::MAX,
            is_starting: false,
            pause_causes,
            parked: BTreeSet::new(),
            running: BTreeSet::new(),
            concurrency: BTreeMap::new(),
            chosen: ChosenMiners::default(),
            precedence: Precedence::default(),
        }
    }

    /// All miners of a network. A task waits also for those that are away.
    pub fn of_network(
        registered: impl Iterator<Item = Presence>,
        now: UnixMs,
        rules: OnDemandRules,
        policy: &Policy,
    ) -> Self {
        let (miners, away) = registered.partition(|miner| now < miner.until);
        let work_secs = policy.tasks.deadline_secs;
        Self {
            miners,
            away,
            now,
            rules,
            work_secs,
            is_starting: false,
            pause_causes: BTreeMap::new(),
            parked: BTreeSet::new(),
            running: BTreeSet::new(),
            concurrency: BTreeMap::new(),
            chosen: ChosenMiners::default(),
            precedence: Precedence::default(),
        }
    }

    /// Adds the cause of a miner's pause. If `task` is given, only that task's failure reason may quote the cause.
    pub fn add_pause_cause(&mut self, hotkey: Hotkey, task: Option<TaskId>, cause: String) {
        self.pause_causes.insert((hotkey, task), cause);
    }

    /// Adds the tasks whose paid jobs a miner has parked.
    pub fn add_parked(&mut self, hotkey: Hotkey, tasks: &[TaskId]) {
        self.parked.extend(tasks.iter().map(|task| (hotkey, *task)));
    }

    /// Adds the tasks whose paid jobs are running without a problem, and the number of jobs that their miner runs at once.
    pub fn add_running(&mut self, hotkey: Hotkey, tasks: &[TaskId], concurrency: Option<u32>) {
        self.running.extend(tasks.iter().map(|task| (hotkey, *task)));
        self.concurrency.extend(concurrency.map(|jobs| (hotkey, jobs)));
    }

    pub(crate) fn concurrency_of(&self, hotkey: Hotkey) -> u32 {
        self.concurrency.get(&hotkey).map_or(1, |jobs| (*jobs).max(1))
    }

    /// The same with the choices of the tasks that it will be asked about.
    #[must_use]
    pub fn with_chosen(self, chosen: ChosenMiners) -> Self {
        Self { chosen, ..self }
    }

    /// The same with people's ratings, which matter only for who gets a free place.
    #[must_use]
    pub fn with_peoples_ratings(self, people: &Ratings) -> Self {
        let contender = |miner: &Presence| Contender {
            hotkey: miner.hotkey,
            rating: miner.rating,
            accepted_share: miner.accepted_share,
        };
        let miners: Vec<Contender> = self.registered().map(contender).collect();
        Self { precedence: Precedence::new(&miners, people, &self.rules), ..self }
    }

    /// Why a miner is paused, in the words that this task's team may read.
    pub(crate) fn pause_cause(&self, hotkey: Hotkey, id: TaskId) -> Option<&String> {
        self.pause_causes.get(&(hotkey, Some(id))).or_else(|| self.pause_causes.get(&(hotkey, None)))
    }

    pub(crate) fn priority(&self, miner: &Presence) -> f64 {
        self.precedence.priority(miner.hotkey, miner.rating)
    }

    /// Whether a miner is away that may have a task. Only then does it matter whether the network [is starting](Self::starting).
    pub fn misses_a_holder(&self) -> bool {
        self.away.iter().any(|miner| {
            matches!(miner.activity, Activity::Working { .. } | Activity::Expected { .. })
                || self.running.iter().any(|(hotkey, _)| *hotkey == miner.hotkey)
        })
    }

    /// The same while the network has just come back: nobody loses a task for being away.
    #[must_use]
    pub fn starting(self) -> Self {
        Self { is_starting: true, ..self }
    }

    pub(crate) fn registered(&self) -> impl Iterator<Item = &Presence> {
        self.miners.iter().chain(&self.away)
    }

    /// Whether a miner could get a task now, if that has a place.
    pub(crate) fn suits(&self, id: TaskId, task: &Task, miner: &Presence) -> bool {
        miner.suits(task, self.now) && self.chosen.allows(id, miner.hotkey)
    }

    /// The registered miners that could ever take a task, the present ones first.
    pub(crate) fn takers<'a>(&'a self, id: TaskId, task: &'a Task) -> impl Iterator<Item = &'a Presence> {
        self.registered()
            .filter(move |miner| miner.could_ever_take(task) && self.chosen.allows(id, miner.hotkey))
    }

    /// Changes when a miner comes, goes, pauses or becomes late, but not when it goes on to its next task.
    pub(crate) fn digest(&self) -> u64 {
        let facts_of = |miner: &Presence| {
            let kinds = miner.kinds_now();
            let state = [kinds.texts, kinds.pictures, miner.is_on_schedule(self.now)];
            miner.hotkey.0.into_iter().chain(state.map(u8::from))
        };
        self.miners.iter().flat_map(facts_of).fold(0, |hash, byte| mix(hash ^ u64::from(byte)))
    }

    pub(crate) fn find(&self, hotkey: Hotkey) -> Option<&Presence> {
        self.registered().find(|miner| miner.hotkey == hotkey)
    }

    fn counts_as_online(&self, hotkey: Hotkey) -> bool {
        self.is_starting || self.miners.iter().any(|miner| miner.hotkey == hotkey)
    }

    pub(crate) fn progress(&self, id: TaskId, holder: &Holder) -> Progress {
        let is_running = !holder.finished && self.running.contains(&(holder.hotkey, id));
        // The miner itself decides when a running job has become too slow.
        if is_running && self.counts_as_online(holder.hotkey) {
            return Progress::Paying;
        }
        if !holder.finished && self.parked.contains(&(holder.hotkey, id)) {
            let keeps_place = self.now < holder.assigned_at.plus_secs(self.rules.failing_secs);
            return if keeps_place { Progress::Parked } else { Progress::ParkedTooLong };
        }
        // It may have come, or got the task, after the crowd was read.
        let is_new = self.now < holder.assigned_at.plus_secs(self.rules.absent_secs);
        let silent = if is_new || self.is_starting { Progress::OnTime } else { Progress::Absent };
        let Some(miner) = self.find(holder.hotkey) else { return silent };
        let is_present = self.now < miner.until;
        match miner.activity {
            Activity::Working { task, late_at, since } if task == id => {
                let overdue_at = since.max(holder.assigned_at).plus_secs(self.work_secs);
                if is_present { self.progress_at_work(miner, late_at, overdue_at) } else { silent }
            }
            Activity::Expected { .. } if !is_present => silent,
            Activity::Expected { .. } => Progress::OnTime,
            _ if is_new => Progress::OnTime,
            // A miner's presence changes in the commit of its submission.
            Activity::Working { .. } | Activity::Free | Activity::BackingOff { .. } => Progress::HandedIn,
        }
    }

    fn progress_at_work(&self, miner: &Presence, late_at: UnixMs, overdue_at: UnixMs) -> Progress {
        if miner.is_paused() {
            Progress::Paused
        } else if self.now >= overdue_at {
            Progress::Overdue
        } else if miner.abilities.paid {
            Progress::Paying
        } else if self.now >= late_at {
            Progress::Late
        } else {
            Progress::OnTime
        }
    }

    /// Whether a miner has used up its time for this task.
    pub fn is_overdue(&self, id: TaskId, task: &Task, hotkey: Hotkey) -> bool {
        task.holders
            .iter()
            .any(|holder| holder.hotkey == hotkey && self.progress(id, holder) == Progress::Overdue)
    }

    /// How many more miners may get a task: one for each result that it lacks and nobody is on time with (OD-2).
    pub fn places(&self, id: TaskId, task: &Task) -> usize {
        let is_coming = |holder: &&Holder| match self.progress(id, holder) {
            Progress::OnTime
            | Progress::Paying
            | Progress::Paused
            | Progress::Parked
            | Progress::HandedIn => !holder.finished,
            Progress::ParkedTooLong | Progress::Late | Progress::Overdue | Progress::Absent => false,
        };
        let covered = task.results.len() + task.holders.iter().filter(is_coming).count();
        let holders_max = usize::from(task.copies) + usize::from(self.rules.replacements_max);
        usize::from(task.copies).saturating_sub(covered).min(holders_max.saturating_sub(task.holders.len()))
    }
}
