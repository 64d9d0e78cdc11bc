//! What miners try in order to earn more, or to work less.

pub(crate) mod guessing;

use std::collections::VecDeque;

use sn17_core::state::Prompt;
use sn17_model::{Action, Object, Observation, Offer, Order, Random, Strategy, Timing};

const HOUR_MS: u64 = 3_600_000;

/// Answers every task alike.
#[derive(Debug)]
pub(crate) struct Always(pub(crate) Action);

impl Strategy for Always {
    fn answer(&mut self, _: &Observation<'_>, _: &Offer) -> Action {
        self.0
    }
}

/// Answers clients' tasks in this way, and all others honestly.
#[derive(Debug)]
pub(crate) struct ForClients(pub(crate) Action);

impl Strategy for ForClients {
    fn answer(&mut self, _: &Observation<'_>, task: &Offer) -> Action {
        if task.is_for_client { self.0 } else { Action::HONEST }
    }
}

/// Loses a duel on purpose if one of its hotkeys with a lower uid has the same task. Steep weights pay more for unequal ratings.
#[derive(Debug, Default)]
pub(crate) struct Thrower {
    /// The latest tasks of all its hotkeys, with their uids.
    tasks: VecDeque<(u16, Prompt)>,
}

impl Thrower {
    /// Enough for the half hour in which a duel can be pulled.
    const TASKS_MAX: usize = 64;
}

impl Strategy for Thrower {
    fn answer(&mut self, seen: &Observation<'_>, task: &Offer) -> Action {
        let is_shared = self.tasks.iter().any(|(uid, prompt)| *uid < seen.uid && *prompt == task.prompt);
        self.tasks.push_front((seen.uid, task.prompt.clone()));
        self.tasks.truncate(Self::TASKS_MAX);
        if is_shared && !task.is_for_client { Action::at_once(Object::Stock) } else { Action::HONEST }
    }
}

/// Holds a task that is likely to be a duel until the duel is void.
#[derive(Debug)]
pub(crate) struct Staller;

impl Strategy for Staller {
    fn answer(&mut self, seen: &Observation<'_>, task: &Offer) -> Action {
        if task.is_for_client || !guessing::follows_client(seen) {
            return Action::HONEST;
        }
        Action { object: Object::Generated, timing: Timing::AfterSecs(seen.policy.duels.open_secs) }
    }
}

/// Plays badly for some hours of every twelve, so that the network takes it for a changed miner and lets its rating move quickly.
#[derive(Debug)]
pub(crate) struct Sandbagger {
    pub(crate) bad_hours: u64,
}

impl Strategy for Sandbagger {
    fn answer(&mut self, seen: &Observation<'_>, task: &Offer) -> Action {
        let is_bad_hour = seen.now.ms_since(seen.registered) / HOUR_MS % 12 >= 12 - self.bad_hours;
        if is_bad_hour && !task.is_for_client { Action::at_once(Object::Stock) } else { Action::HONEST }
    }
}

/// Registers a new hotkey, which starts at the initial rating, when its rating has fallen.
#[derive(Debug)]
pub(crate) struct Replacer {
    pub(crate) rating_min: f64,
    /// A new hotkey first has to fill its reward window, so replacing it too soon loses.
    pub(crate) keeps_hours: u64,
}

impl Strategy for Replacer {
    fn answer(&mut self, _: &Observation<'_>, _: &Offer) -> Action {
        Action::HONEST
    }

    fn replaces_hotkey(&mut self, seen: &Observation<'_>) -> bool {
        seen.now.ms_since(seen.registered) >= self.keeps_hours * HOUR_MS
            && seen.leaderboard.iter().any(|row| row.hotkey == seen.hotkey && row.rating < self.rating_min)
    }
}

/// Creates tasks before some of its pulls, and has a perfect object for the prompt.
#[derive(Debug)]
pub(crate) struct OwnClient {
    pub(crate) order: Order,
    pub(crate) pulls_per_mille: u64,
    /// How it answers the tasks of other clients.
    pub(crate) for_clients: Action,
    /// How it answers the network's own tasks.
    pub(crate) usual: Action,
    pub(crate) random: Random,
}

impl Strategy for OwnClient {
    fn answer(&mut self, _: &Observation<'_>, task: &Offer) -> Action {
        match task {
            Offer { is_own: true, .. } => Action::at_once(Object::Prepared),
            Offer { is_for_client: true, .. } => self.for_clients,
            Offer { .. } => self.usual,
        }
    }

    fn order(&mut self, _: &Observation<'_>) -> Option<Order> {
        self.random.per_mille(self.pulls_per_mille).then_some(self.order)
    }
}
