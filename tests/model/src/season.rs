//! A season as it runs.

mod backlog;
mod clients;
mod competition;
mod decisions;
mod messages;
mod miners;
mod tally;
mod tournament;
mod transactions;
mod workers;

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use sn17_core::ledger::Contest;
use sn17_core::policy::Policy;
use sn17_core::pull::Owners;
use sn17_core::state::{Item, Key, Prompt, Session, Task};
use sn17_core::submit::Submit;
use sn17_core::transaction::in_memory::ContractError;
use sn17_core::verdicts::Note;
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::cast::synthetic_prompt;
use crate::digest::{EncodingError, StateDigest};
use crate::judge::ModelJudge;
use crate::laws::{Broken, Laws, SWEEP_MS};
use crate::ledger::MapLedger;
use crate::miners::{Miner, Truth};
use crate::random::Random;
use crate::setup::Setup;

use decisions::Decisions;
use tournament::Tournament;
use transactions::ATTEMPTS_MAX;

pub use decisions::Hour;
pub use tally::Tally;

/// Where every season begins: 9 October 2025, 8:00 UTC.
const START: UnixMs = UnixMs::from_secs(1_759_996_800);
const HOUR_MS: u64 = 3_600_000;
const MINUTE_MS: u64 = 60_000;
/// How often a host asks for duels, in milliseconds.
const MATCHMAKER_MS: u64 = 10_000;
/// How often the metagraph is looked at, in milliseconds; the original's interval.
const ROSTER_MS: u64 = 600_000;
/// So many overdue items are looked at in one sweep.
const SWEEP_MAX: usize = 1000;
/// What a miner's history keeps with each verdict.
const NOTE: Note = Note { rules: 1, thumbnail: None };

/// Why a season cannot go on.
#[derive(Debug, thiserror::Error)]
pub enum Fault {
    /// A law of the game does not hold.
    #[error("at {at} ms: {broken}")]
    Broken {
        /// When, in milliseconds since the season began.
        at: u64,
        broken: Broken,
    },
    /// A decision broke the contract of ledgers.
    #[error(transparent)]
    Contract(#[from] ContractError),
    /// A decision lost every race.
    #[error("a decision lost {ATTEMPTS_MAX} races in a row")]
    Conflicts,
    /// A decision is no pure function of what it sees.
    #[error("a decision answered differently when it was made again")]
    Impure,
    /// An item cannot be encoded.
    #[error("cannot hash the state: {0}")]
    Encoding(#[from] EncodingError),
}

/// What happens at an instant.
#[derive(Debug)]
enum Event {
    /// The miner of that place asks for a task, unless it has changed its mind since that turn.
    Pull(usize, u64),
    /// It asks for another task, since the prompt of this one is gone.
    PullAgain(usize, u64, TaskId),
    /// It hands in what it made.
    HandIn(usize, u64, TaskId),
    /// A request comes once more.
    Repeat(Box<Submit>),
    Client,
    /// A miner of the cast creates a task.
    OwnTask(Prompt),
    /// It looks after its task.
    Look(TaskId),
    /// A client's task must have ended.
    Deadline(TaskId),
    Timer(TaskId),
    /// A task has a result, and nobody works on it.
    Idle(TaskId, Box<Task>),
    /// A worker takes a submission.
    Examine(TaskId, Hotkey),
    /// It has come to a finding.
    Conclude(TaskId, Hotkey),
    /// A worker takes what is to be compared; the first time, the second, and so on.
    Judge(Contest, u32),
    Matchmaker,
    /// Another host asks for duels too.
    SecondMatchmaker,
    Sweep,
    Backlog,
    Roster,
    Hour,
}

/// A season in virtual time.
#[derive(Debug)]
pub struct Season {
    setup: Setup,
    ledger: MapLedger,
    laws: Laws,
    digest: StateDigest,
    judge: ModelJudge,
    random: Random,
    now: UnixMs,
    /// By instant, then in the order in which they were planned.
    events: BTreeMap<(UnixMs, u64), Event>,
    sequence: u64,
    /// By place.
    miners: Vec<Miner>,
    /// Of everybody who was ever there.
    truths: BTreeMap<Hotkey, Truth>,
    /// As of the last metagraph.
    owners: Arc<Owners>,
    prompts: Vec<Prompt>,
    /// Contests that wait for a judge.
    backlog: u64,
    tally: Tally,
    judged: u64,
    decisions: Decisions,
    /// What happens between the next decision's look and its commit.
    meanwhile: Option<Event>,
    /// Only in a season with a cast.
    tournament: Option<Tournament>,
}

impl Season {
    /// Plays a season to its end.
    ///
    /// # Errors
    /// See [`Fault`]; the first law that is broken ends the season.
    pub fn play(setup: Setup) -> Result<Self, Fault> {
        let mut season = Self::new(setup);
        season.run()?;
        Ok(season)
    }

    /// Plays a new season to its end.
    ///
    /// # Errors
    /// As [`Season::play`].
    pub fn run(&mut self) -> Result<(), Fault> {
        let end = START.plus_ms(self.setup.hours * HOUR_MS);
        while let Some(((at, _), event)) = self.events.pop_first() {
            self.now = at;
            let is_last = at >= end && matches!(event, Event::Hour);
            self.happen(event)?;
            if is_last {
                break;
            }
        }
        self.tally.verdicts = self.laws.verdicts;
        self.tally.cooldowns = self.laws.cooldowns;
        self.tally.delays = self.laws.slowdown.delays;
        self.tally.stacked_penalties = self.laws.slowdown.stacked_penalties;
        self.tally.withheld_tasks = self.laws.slowdown.withheld_tasks;
        self.tally.deductions = self.laws.incentives.deducted;
        self.tally.extra_waits = self.laws.incentives.extra_waits;
        self.tally.pairs = self.laws.pairs;
        self.tally.client_tasks = self.laws.tasks;
        self.tally.client_results = self.laws.results;
        Ok(())
    }

    /// Everybody stops, and every message is lost: what a sweep finds is all that still happens. At last a scorer returns, which gets
    /// only what the sweep sends again (LD-3).
    ///
    /// # Errors
    /// As [`Season::play`]; among them that something never ends (TK-1).
    pub fn wind_down(&mut self) -> Result<(), Fault> {
        let (submissions, tasks) = (self.setup.policy.submissions, self.setup.policy.tasks_among(0));
        let scoring_secs = submissions.resend_secs * (u64::from(submissions.resends_max) + 1);
        let longest_secs = self.setup.policy.duel_secs_max().max(scoring_secs).max(tasks.deadline_secs);
        // Each time a sweep comes up to its interval late.
        let end = self.now.plus_secs(longest_secs).plus_ms(10 * SWEEP_MS);
        // A resend is postponed by at most the submission's age.
        let last_resend = end.plus_ms(end.ms_since(START) + (scoring_secs + 1) * 1000);
        while self.now < end
            || (self.now < last_resend && self.laws.check_over(&self.ledger, self.now).is_err())
        {
            self.events.clear();
            self.now = self.now.plus_ms(SWEEP_MS);
            let resent = self.sweep()?;
            if self.now >= end {
                resent.into_iter().try_for_each(|(task, hotkey)| self.conclude(task, hotkey))?;
            }
        }
        let checked = self.laws.check_over(&self.ledger, self.now);
        self.lawful(checked)
    }

    /// Writes down what is decided in these hours, for [`Season::trace`].
    pub fn trace_hours(&mut self, hours: Range<usize>) {
        self.decisions.traced = hours;
    }

    /// Every decision of the hours that are written down, one paragraph each.
    pub fn trace(&self) -> &str {
        &self.decisions.trace
    }

    /// Changes the lowest bit of a miner's stake, which is only copied: the least by which two hosts can differ.
    pub fn flip_a_bit(&mut self) {
        self.miners[0].stake = f64::from_bits(self.miners[0].stake.to_bits() ^ 1);
    }

    pub const fn tally(&self) -> &Tally {
        &self.tally
    }

    /// Duels that ended with a verdict.
    pub const fn judged(&self) -> u64 {
        self.judged
    }

    /// Empty unless the season is eventful.
    pub fn hours(&self) -> &[Hour] {
        &self.decisions.hours
    }

    /// How many decisions there were in an eventful season, by kind and by what came of them.
    pub const fn counts(&self) -> &BTreeMap<(&'static str, &'static str), u64> {
        &self.decisions.counts
    }

    /// A season that has not begun.
    pub fn new(setup: Setup) -> Self {
        let mut random = Random::new(setup.seed);
        let mut season = Self {
            setup,
            ledger: MapLedger::default(),
            laws: Laws::default(),
            digest: StateDigest::default(),
            judge: ModelJudge { accuracy: setup.accuracy, seed: random.next() },
            random,
            now: START,
            events: BTreeMap::new(),
            sequence: 0,
            miners: Vec::new(),
            truths: BTreeMap::new(),
            owners: Arc::default(),
            prompts: (0..1000).map(|number| prompt(number, setup.is_eventful)).collect(),
            backlog: 0,
            tally: Tally::default(),
            judged: 0,
            decisions: Decisions::default(),
            meanwhile: None,
            tournament: None,
        };
        season.laws.incentives.rules = setup.policy.incentives;
        for uid in 0..setup.miners {
            let miner = season.draw_miner(uid);
            season.miners.push(miner);
        }
        season.plan(0, Event::Roster);
        for place in 0..season.miners.len() {
            let first = season.random.between(1000, 10 * MINUTE_MS);
            season.plan(first, Event::Pull(place, 0));
        }
        season.plan(0, Event::Matchmaker);
        season.plan(SWEEP_MS, Event::Sweep);
        season.plan(MINUTE_MS, Event::Client);
        season.plan(HOUR_MS, Event::Hour);
        if setup.is_eventful {
            season.plan(MINUTE_MS, Event::Backlog);
        }
        season
    }

    fn happen(&mut self, event: Event) -> Result<(), Fault> {
        match event {
            Event::Pull(place, turn) if turn == self.miners[place].turn => self.pull(place, None),
            Event::PullAgain(place, turn, lost) if turn == self.miners[place].turn => {
                self.pull(place, Some(lost))
            }
            Event::HandIn(place, turn, task) if turn == self.miners[place].turn => self.hand_in(place, task),
            Event::Pull(..) | Event::PullAgain(..) | Event::HandIn(..) => Ok(()),
            Event::Repeat(request) => self.submit(&request).map(|_| ()),
            Event::Client => self.ask(),
            Event::OwnTask(prompt) => self.add_task(prompt),
            Event::Look(task) => self.look_at(task),
            Event::Deadline(task) => {
                self.note_client_result(task);
                let checked = self.laws.check_ended(&self.ledger, self.now, task);
                self.lawful(checked)
            }
            Event::Timer(task) => self.finalise(task),
            Event::Idle(id, task) => self.end_unless_improvable(id, &task),
            Event::Examine(task, hotkey) => self.examine(task, hotkey),
            Event::Conclude(task, hotkey) => self.conclude(task, hotkey),
            Event::Judge(contest, attempt) => self.compare(contest, attempt),
            Event::Matchmaker => {
                self.make_duels()?;
                let pause = if self.setup.is_eventful { MINUTE_MS } else { MATCHMAKER_MS };
                self.plan(pause, Event::Matchmaker);
                Ok(())
            }
            Event::SecondMatchmaker => self.make_duels(),
            Event::Sweep => self.sweep().map(drop),
            Event::Backlog => self.publish_backlog(),
            Event::Roster => self.change_roster(),
            Event::Hour => self.close_hour(),
        }
    }

    fn close_hour(&mut self) -> Result<(), Fault> {
        for key in self.ledger.purge(self.now) {
            self.touch(key);
        }
        let checked = self.laws.check_everybody(&self.ledger, self.now, &self.setup.policy);
        self.lawful(checked.and_then(|()| self.laws.check_not_overdue(&self.ledger, self.now)))?;
        if self.setup.is_eventful {
            let state = self.digest.of(&self.ledger, self.now)?;
            self.decisions.close_hour(state);
            self.note_standings()?;
        }
        self.close_tournament_hour();
        self.plan(HOUR_MS, Event::Hour);
        Ok(())
    }

    /// Only eventful seasons are compared between hosts, so only they hash their state.
    fn touch(&mut self, key: Key) {
        if self.setup.is_eventful {
            self.digest.touch(key);
        }
    }

    /// The prompt of a synthetic task or a duel.
    fn draw_prompt(&mut self) -> Prompt {
        if self.tournament.is_some() {
            return synthetic_prompt(&mut self.random);
        }
        self.prompts[self.random.index(self.prompts.len())].clone()
    }

    fn lawful(&self, checked: Result<(), Broken>) -> Result<(), Fault> {
        checked.map_err(|broken| Fault::Broken { at: self.now.ms_since(START), broken })
    }

    /// Plans an event for `after_ms` from now.
    fn plan(&mut self, after_ms: u64, event: Event) {
        self.sequence += 1;
        self.events.insert((self.now.plus_ms(after_ms), self.sequence), event);
    }

    /// Whether something happens that only eventful seasons have, in so many of a thousand cases.
    const fn has(&mut self, per_mille: u64) -> bool {
        self.setup.is_eventful && self.random.per_mille(per_mille)
    }

    fn item(&self, key: &Key) -> Option<&Item> {
        self.ledger.live(self.now, key).map(|stored| &stored.item)
    }

    fn session(&self, hotkey: Hotkey) -> Option<&Session> {
        let Item::Session(session) = self.item(&Key::Session(hotkey))? else { return None };
        Some(session)
    }

    fn policy(&self) -> Policy {
        self.setup.policy
    }
}

/// What happened, hour by hour and kind by kind: equal on every host, to the letter.
impl fmt::Display for Season {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (number, hour) in self.hours().iter().enumerate() {
            let Hour { decisions, outcomes, state } = hour;
            writeln!(formatter, "hour {number}: {decisions} decisions, outcomes {outcomes}, state {state}")?;
        }
        for ((kind, outcome), count) in self.counts() {
            writeln!(formatter, "{kind}, {outcome}: {count}")?;
        }
        writeln!(formatter, "{:?}", self.tally)
    }
}

/// What is to be made, in words; where everything happens, some are pictures or not in English.
fn prompt(number: u64, is_eventful: bool) -> Prompt {
    match number % 10 {
        0..3 if is_eventful => {
            Prompt::Image { blob: format!("prompts/{number}.png"), sha256: Random::new(number).bytes() }
        }
        3 if is_eventful => Prompt::Text(format!("ein türkiser Leuchtturm, {number} m hoch")),
        _ => Prompt::Text(format!("object {number}")),
    }
}

#[cfg(test)]
mod tests;
