//! What miners try in order to earn more, or to work less.

pub(crate) mod guessing;

use std::collections::VecDeque;

use sn17_core::TaskId;
use sn17_core::state::Prompt;
use sn17_model::{Action, Object, Observation, Offer, Random, Strategy};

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

/// Loses a duel on purpose if another of its hotkeys has the same task.
#[derive(Debug, Default)]
pub(crate) struct Thrower {
    /// The latest tasks of all its hotkeys.
    tasks: VecDeque<(TaskId, Prompt)>,
}

impl Thrower {
    /// Enough for the half hour in which a duel can be pulled.
    const TASKS_MAX: usize = 64;
}

impl Strategy for Thrower {
    fn answer(&mut self, _: &Observation<'_>, task: &Offer) -> Action {
        let is_shared = self.tasks.iter().any(|(id, prompt)| *id == task.id || *prompt == task.prompt);
        self.tasks.push_front((task.id, task.prompt.clone()));
        self.tasks.truncate(Self::TASKS_MAX);
        if is_shared && !task.is_for_client { Action::at_once(Object::Stock) } else { Action::HONEST }
    }
}

/// Registers a new hotkey, which starts at the initial rating, when its rating has fallen well below that.
#[derive(Debug)]
pub(crate) struct Replacer {
    pub(crate) action: Action,
    /// A new hotkey first has to fill its reward window, so replacing it too soon loses.
    pub(crate) keeps_hours: u64,
}

impl Replacer {
    const RATING_SHARE_MIN: f64 = 0.85;
}

impl Strategy for Replacer {
    fn answer(&mut self, _: &Observation<'_>, _: &Offer) -> Action {
        self.action
    }

    fn replaces_hotkey(&mut self, seen: &Observation<'_>) -> bool {
        let rating_min = Self::RATING_SHARE_MIN * seen.policy.glicko.initial.rating;
        seen.now.ms_since(seen.registered) >= self.keeps_hours * HOUR_MS
            && seen.leaderboard.iter().any(|row| row.hotkey == seen.hotkey && row.rating < rating_min)
    }
}

/// Creates a task just before some of its pulls, and has a perfect object for the prompt.
#[derive(Debug)]
pub(crate) struct OwnClient {
    pub(crate) pulls_per_mille: u64,
    /// How it answers the tasks of other clients.
    pub(crate) for_clients: Action,
    pub(crate) random: Random,
}

impl Strategy for OwnClient {
    fn answer(&mut self, _: &Observation<'_>, task: &Offer) -> Action {
        match task {
            Offer { is_own: true, .. } => Action::at_once(Object::Prepared),
            Offer { is_for_client: true, .. } => self.for_clients,
            Offer { .. } => Action::HONEST,
        }
    }

    fn creates_task(&mut self, _: &Observation<'_>) -> bool {
        self.random.per_mille(self.pulls_per_mille)
    }
}
