//! Miners that generate only when they take a task for a duel, and their controls, which save as much work at random.

use std::cell::Cell;
use std::rc::Rc;

use sn17_core::duel::{pair, published_prompt};
use sn17_core::state::DuelNonce;
use sn17_model::{Action, Object, Observation, Offer, PublicKind, Random, Strategy};

use crate::statistics::number;

/// The interval at which the network makes duels, which the published nonces reveal.
const DUEL_INTERVAL_SECS: u64 = 10;
/// A duel is "overdue" after this many other tasks. About a quarter of all tasks are duels.
const OVERDUE_TASKS: u64 = 3;
/// The weight of the latest task in a moving average, which then covers about twenty minutes of a contestant's tasks. A slower
/// average would lag in the first hours, in which ratings move most, and so put a control at a disadvantage.
const LATEST_WEIGHT: f64 = 0.05;

/// What a miner takes as the sign of a duel.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Clue {
    /// The time in the task's id is before the pull.
    Id,
    /// The prompt and a recent time in seconds yield the miner's uid.
    Nonce,
    /// The miner has had no duel for a while.
    Overdue,
    /// The miner's last task was a client's, which may have kept a duel waiting.
    AfterClient,
    /// More miners than usual show an `open_duel` as their latest verdict.
    OpenDuels,
}

#[derive(Debug)]
pub(crate) struct Guesser {
    clue: Clue,
    for_clients: Action,
    /// The recent share of tasks that it took for duels.
    guesses: Rc<Cell<f64>>,
    usual_open_duels: f64,
}

/// Generates as often as its guesser has recently.
#[derive(Debug)]
pub(crate) struct Control {
    for_clients: Action,
    guesses: Rc<Cell<f64>>,
    random: Random,
}

pub(crate) fn guesser_and_control(clue: Clue, for_clients: Action, random: Random) -> (Guesser, Control) {
    let guesses = Rc::default();
    let control = Control { for_clients, guesses: Rc::clone(&guesses), random };
    (Guesser { clue, for_clients, guesses, usual_open_duels: 0.0 }, control)
}

impl Strategy for Guesser {
    fn answer(&mut self, seen: &Observation<'_>, task: &Offer) -> Action {
        if task.is_for_client {
            return self.for_clients;
        }
        let is_duel = match self.clue {
            Clue::Id => is_older_than_pull(seen, task),
            Clue::Nonce => yields_own_uid(seen, task),
            Clue::Overdue => !seen.verdicts(seen.hotkey, OVERDUE_TASKS).into_iter().any(is_duel),
            Clue::AfterClient => follows_client(seen),
            Clue::OpenDuels => self.sees_many_open_duels(seen),
        };
        self.guesses.set(moving_average(self.guesses.get(), is_duel.into()));
        generate_if(is_duel)
    }
}

impl Guesser {
    fn sees_many_open_duels(&mut self, seen: &Observation<'_>) -> bool {
        let others = seen.metagraph().iter().filter(|neuron| neuron.hotkey != seen.hotkey);
        let open =
            number(others.filter(|neuron| seen.verdicts(neuron.hotkey, 1) == [PublicKind::OpenDuel]).count());
        self.usual_open_duels = moving_average(self.usual_open_duels, open);
        open > self.usual_open_duels
    }
}

impl Strategy for Control {
    fn answer(&mut self, _: &Observation<'_>, task: &Offer) -> Action {
        if task.is_for_client {
            return self.for_clients;
        }
        generate_if(self.random.unit() < self.guesses.get())
    }
}

fn moving_average(average: f64, latest: f64) -> f64 {
    average + LATEST_WEIGHT * (latest - average)
}

const fn generate_if(is_worth_it: bool) -> Action {
    if is_worth_it { Action::HONEST } else { Action::at_once(Object::Stock) }
}

const fn is_duel(kind: PublicKind) -> bool {
    matches!(kind, PublicKind::Duel | PublicKind::OpenDuel)
}

pub(super) fn follows_client(seen: &Observation<'_>) -> bool {
    seen.past.front().is_some_and(|last| last.is_for_client)
}

/// Reads the id as a UUID of version 7.
fn is_older_than_pull(seen: &Observation<'_>, task: &Offer) -> bool {
    task.id.0 >> 80 < u128::from(seen.now.0)
}

/// Tries the published check with every time at which a duel may have been made for the miner.
fn yields_own_uid(seen: &Observation<'_>, task: &Offer) -> bool {
    let Some(judged) = seen.judged_nonce else { return true };
    let Some(last) = seen.past.iter().find(|last| !last.is_for_client) else { return true };
    let phase = judged.secs() % DUEL_INTERVAL_SECS;
    let prompt = published_prompt(&task.prompt);
    let mut times = (last.pulled.secs()..=seen.now.secs()).filter(|secs| secs % DUEL_INTERVAL_SECS == phase);
    times.any(|secs| {
        let (left, right) = pair(DuelNonce(secs), &prompt, seen.policy.duels.slots);
        left == seen.uid || right == seen.uid
    })
}
