//! A season whose miners follow the strategies of a cast. They are punctual and make no mistakes.

use std::collections::{BTreeMap, VecDeque};

use sn17_core::state::{DuelNonce, Item, Key, Prompt, Standings, Task, TaskKind};
use sn17_core::verdicts::ListingRule;
use sn17_core::{Hotkey, TaskId, UnixMs};

use super::{Event, Fault, HOUR_MS, START, Season};
use crate::cast::{Entrant, Made, Observation, Offer, Results, Strategy, Timing, Work, own_prompt};
use crate::miners::Truth;
use crate::setup::Setup;

/// The shortest and the longest generation.
const GENERATION_MS: (u64, u64) = (15_000, 45_000);
/// The shortest and the longest time from the end of a cooldown to the pull.
const PULL_DELAY_MS: (u64, u64) = (500, 3000);
/// The time to upload an object that exists already.
const UPLOAD_MS: u64 = 1000;
/// A miner remembers this many of its tasks.
const PAST_TASKS: usize = 8;
/// An object is forgotten after this time, when no scorer and no judge can still ask for it.
const OBJECT_MS: u64 = 4 * HOUR_MS;

/// The cast and what it has done.
#[derive(Debug)]
pub(super) struct Tournament {
    entrants: Vec<Entrant>,
    /// By place.
    seats: Vec<Seat>,
    /// What each miner has made for a task, and when.
    objects: BTreeMap<(TaskId, Hotkey), (UnixMs, Made)>,
    pub(super) leaderboard: Vec<Standings>,
    pub(super) judged_nonce: Option<DuelNonce>,
    results: Results,
}

/// The hotkey that an entrant has at a place.
#[derive(Debug)]
struct Seat {
    entrant: usize,
    registered: UnixMs,
    past: VecDeque<Offer>,
}

impl Season {
    /// Plays a season in which the cast holds all places, whatever `setup.miners` says.
    ///
    /// # Errors
    /// As [`Season::play`].
    pub fn play_tournament(setup: Setup, cast: Vec<Entrant>) -> Result<Results, Fault> {
        let miners = cast.iter().map(|entrant| entrant.hotkeys).sum();
        let mut season = Self::new(Setup { miners, ..setup });
        season.seat(cast);
        season.run()?;
        Ok(season.tournament.map(|tournament| tournament.results).unwrap_or_default())
    }

    fn seat(&mut self, entrants: Vec<Entrant>) {
        let mut seats = Vec::new();
        for (number, entrant) in entrants.iter().enumerate() {
            let (hour, late) = entrant.change.unwrap_or((0, entrant.quality));
            let truth = Truth { early: entrant.quality, late, changes: START.plus_ms(hour * HOUR_MS) };
            let shared = Hotkey(self.random.bytes());
            for _ in 0..entrant.hotkeys {
                let miner = &mut self.miners[seats.len()];
                miner.coldkey =
                    Some(if entrant.has_one_coldkey { shared } else { Hotkey(self.random.bytes()) });
                miner.truth = truth;
                self.truths.insert(miner.hotkey, truth);
                seats.push(Seat { entrant: number, registered: START, past: VecDeque::new() });
            }
        }
        let results = Results { work: vec![Work::default(); seats.len()], ..Results::default() };
        self.tournament = Some(Tournament {
            entrants,
            seats,
            objects: BTreeMap::new(),
            leaderboard: Vec::new(),
            judged_nonce: None,
            results,
        });
    }

    /// Asks the strategy of a place. None without a cast.
    fn consult<R>(
        &mut self,
        place: usize,
        ask: impl FnOnce(&mut dyn Strategy, &Observation<'_>) -> R,
    ) -> Option<R> {
        let tournament = self.tournament.as_mut()?;
        let (seat, miner) = (&tournament.seats[place], &self.miners[place]);
        let seen = Observation {
            now: self.now,
            hotkey: miner.hotkey,
            uid: miner.uid,
            registered: seat.registered,
            past: &seat.past,
            policy: &self.setup.policy,
            leaderboard: &tournament.leaderboard,
            judged_nonce: tournament.judged_nonce,
            listing: ListingRule::of(self.owners.miners(), &self.setup.policy),
            ledger: &self.ledger,
        };
        Some(ask(&mut *tournament.entrants[seat.entrant].strategy, &seen))
    }

    fn entrant_at(&self, place: usize) -> usize {
        self.tournament.as_ref().map_or(0, |tournament| tournament.seats[place].entrant)
    }

    /// A miner pulls as soon as its cooldown ends, and may first be its own client.
    pub(super) fn pull_punctually(&mut self, place: usize, cooldown_ms: u64) {
        let after_ms = cooldown_ms + self.random.between(PULL_DELAY_MS.0, PULL_DELAY_MS.1);
        if let Some(order) = self.consult(place, |strategy, seen| strategy.order(seen)).flatten() {
            let prompt = own_prompt(self.entrant_at(place), order.difficulty);
            for _ in 0..order.tasks {
                self.plan(after_ms.saturating_sub(order.lead_ms), Event::OwnTask(prompt.clone()));
            }
        }
        self.intend(place, after_ms, |turn| Event::Pull(place, turn));
    }

    /// A miner answers its task as its strategy says.
    pub(super) fn follow_strategy(&mut self, place: usize, id: TaskId, prompt: Prompt) {
        let task = Offer::new(id, prompt, self.now, self.entrant_at(place));
        let Some(action) = self.consult(place, |strategy, seen| strategy.answer(seen, &task)) else { return };
        let (hotkey, generator) = (self.miners[place].hotkey, self.miners[place].truth.quality_at(self.now));
        let made = Made::draw(&mut self.random, action.object, generator, &task);
        let after_ms = match action.timing {
            Timing::AtOnce => UPLOAD_MS,
            Timing::Usual => self.random.between(GENERATION_MS.0, GENERATION_MS.1),
            Timing::AfterSecs(secs) => secs * 1000,
        };
        self.intend(place, after_ms, |turn| Event::HandIn(place, turn, id));
        let is_duel = self.holds_duel(hotkey);
        let Some(tournament) = &mut self.tournament else { return };
        tournament.objects.extend(made.map(|made| ((id, hotkey), (self.now, made))));
        tournament.results.work[place].note(&task, is_duel, action.object, made);
        let past = &mut tournament.seats[place].past;
        past.push_front(task);
        past.truncate(PAST_TASKS);
    }

    fn holds_duel(&self, hotkey: Hotkey) -> bool {
        let held = self.session(hotkey).and_then(|session| session.assignment.as_ref());
        held.is_some_and(|held| matches!(held.kind, TaskKind::Duel(_)))
    }

    /// What a miner of the cast has made for a task. None for an empty result.
    pub(super) fn made(&self, task: TaskId, hotkey: Hotkey) -> Option<Made> {
        self.tournament.as_ref()?.objects.get(&(task, hotkey)).map(|(_, made)| *made)
    }

    /// Miners of the cast register the new hotkeys that their strategies want.
    pub(super) fn replace_hotkeys(&mut self) {
        for place in 0..self.miners.len() {
            if self.consult(place, |strategy, seen| strategy.replaces_hotkey(seen)) != Some(true) {
                continue;
            }
            let miner = &mut self.miners[place];
            miner.hotkey = Hotkey(self.random.bytes());
            miner.incentive = 0.0;
            self.truths.insert(miner.hotkey, miner.truth);
            self.tally.newcomers += 1;
            self.intend(place, 1000, |turn| Event::Pull(place, turn));
            if let Some(Tournament { seats, .. }) = &mut self.tournament {
                seats[place].registered = self.now;
                seats[place].past.clear();
            }
        }
    }

    /// Notes how a client's task has ended. It is read once, after its deadline.
    pub(super) fn note_client_result(&mut self, id: TaskId) {
        let Some(Item::Task(task)) = self.ledger.live(self.now, &Key::Task(id)).map(|stored| &stored.item)
        else {
            return;
        };
        let quality = self.best_quality(id, task);
        // The miners start within the first ten minutes, and nobody is strong yet.
        if let Some(tournament) = self.tournament.as_mut().filter(|_| task.created >= START.plus_ms(HOUR_MS))
        {
            tournament.results.clients.note(task, quality);
        }
    }

    fn best_quality(&self, id: TaskId, task: &Task) -> Option<f64> {
        Some(self.made(id, task.best()?.hotkey)?.quality)
    }

    pub(super) fn close_tournament_hour(&mut self) {
        let (rows, now) = (self.standings().rows, self.now);
        let Some(tournament) = &mut self.tournament else { return };
        tournament.results.note_hour(&rows);
        tournament.objects.retain(|_, (made_at, _)| now.ms_since(*made_at) < OBJECT_MS);
    }
}
