//! When a miner's owner should be told that something is wrong. `sn17 miner` and the feed of a miner's history decide
//! this alike.

use std::collections::VecDeque;

/// Number of refusals, or of empty results, in a row that is worth an alert.
pub const IN_A_ROW: u32 = 3;
/// Number of latest cooldowns that are compared with the usual one. A single penalty does not double their mean.
const LATEST: usize = 3;
/// Number of cooldowns before these whose median is the usual one.
const EARLIER_MAX: usize = 20;
/// Cooldowns must grow by this many seconds too: those of a few seconds double by rounding alone.
const GROWTH_SECS_MIN: u64 = 30;

/// What a miner's owner is told.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Alert {
    /// The hotkey is not registered any more.
    Unregistered,
    /// The operator has banned the hotkey or its coldkey.
    Banned {
        /// In the operator's words.
        reason: String,
    },
    /// [`IN_A_ROW`] results were refused.
    Refusals {
        /// Why the last one was.
        reason: String,
    },
    /// The latest cooldowns are more than twice as long as usual.
    Cooldowns {
        /// Their mean.
        secs: u64,
        /// The median of those before them.
        usual_secs: u64,
    },
    /// The generator makes nothing.
    GeneratorAway {
        /// How that shows.
        reason: String,
    },
    /// The validator follows other rules than before.
    NewRules {
        /// What has changed, as far as it is known.
        change: String,
    },
}

impl Alert {
    /// Its name for programs.
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Unregistered => "unregistered",
            Self::Banned { .. } => "banned",
            Self::Refusals { .. } => "refusals",
            Self::Cooldowns { .. } => "cooldowns",
            Self::GeneratorAway { .. } => "generator_away",
            Self::NewRules { .. } => "new_rules",
        }
    }

    /// What has happened and what to do, for people.
    pub fn words(&self) -> String {
        match self {
            Self::Unregistered => {
                "The hotkey is not registered, and gets no tasks. `sn17 miner doctor` says how to register it.".into()
            }
            Self::Banned { reason } => format!(
                "The miner is banned, and gets no tasks or weight until the validator's operator lifts the ban. \
                 The reason: {reason}"
            ),
            Self::Refusals { reason } => format!(
                "{IN_A_ROW} results in a row were rejected; the last reason: {reason}. `sn17 bench` shows what \
                 the generator makes."
            ),
            Self::Cooldowns { secs, usual_secs } => format!(
                "Cooldowns have grown from {usual_secs} s to {secs} s. Rejected results, many empty submissions \
                 and early pulls make them longer, as does a scoring backlog."
            ),
            Self::GeneratorAway { reason } => format!("The generator makes nothing: {reason}."),
            Self::NewRules { change } => format!("New rules are in force: {change}."),
        }
    }
}

/// What became of a submission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome<'a> {
    /// It was accepted.
    Accepted,
    /// It was refused, for this reason.
    Refused(&'a str),
    /// The miner passed on the task.
    Empty,
}

/// Follows one miner's submissions to one validator, the oldest first. Each trouble gives one alert, until it is over.
#[derive(Clone, Debug, Default)]
pub struct Watch {
    refusals: u32,
    empty: u32,
    /// In seconds, the oldest first.
    cooldowns: VecDeque<u64>,
    are_cooldowns_long: bool,
}

impl Watch {
    /// Notes what became of a submission. An empty result neither adds to a row of refusals nor ends it.
    pub fn note_outcome(&mut self, outcome: Outcome<'_>) -> Option<Alert> {
        match outcome {
            Outcome::Accepted => {
                (self.refusals, self.empty) = (0, 0);
                None
            }
            Outcome::Refused(reason) => {
                (self.refusals, self.empty) = (self.refusals.saturating_add(1), 0);
                (self.refusals == IN_A_ROW).then(|| Alert::Refusals { reason: reason.into() })
            }
            Outcome::Empty => {
                self.empty = self.empty.saturating_add(1);
                let reason = || format!("{IN_A_ROW} results in a row were empty");
                (self.empty == IN_A_ROW).then(|| Alert::GeneratorAway { reason: reason() })
            }
        }
    }

    /// Notes how many seconds the miner had to wait after a submission.
    pub fn note_cooldown(&mut self, secs: u64) -> Option<Alert> {
        if self.cooldowns.len() == EARLIER_MAX + LATEST {
            self.cooldowns.pop_front();
        }
        self.cooldowns.push_back(secs);
        let mut earlier: Vec<u64> = self.cooldowns.iter().copied().collect();
        let latest = earlier.split_off(earlier.len().checked_sub(LATEST)?);
        earlier.sort_unstable();
        let usual_secs = *earlier.get(earlier.len().saturating_sub(1) / 2)?;
        let secs = latest.into_iter().fold(0, u64::saturating_add) / LATEST as u64;
        let are_long = secs > usual_secs.saturating_mul(2) && secs - usual_secs >= GROWTH_SECS_MIN;
        let were_long = std::mem::replace(&mut self.are_cooldowns_long, are_long);
        (are_long && !were_long).then_some(Alert::Cooldowns { secs, usual_secs })
    }
}

#[cfg(test)]
mod tests {
    use super::Outcome::{Accepted, Empty, Refused};
    use super::*;

    /// The positions at which alerts come, with their kinds.
    fn alerts<T>(
        steps: impl IntoIterator<Item = T>,
        note: impl Fn(&mut Watch, T) -> Option<Alert>,
    ) -> Vec<(usize, &'static str)> {
        let mut watch = Watch::default();
        let alerts = steps.into_iter().map(|step| note(&mut watch, step));
        alerts.enumerate().filter_map(|(at, alert)| Some((at, alert?.kind()))).collect()
    }

    #[test]
    fn a_row_gives_one_alert_until_it_is_over() {
        let no = Refused("too few splats");
        let outcomes = [no, no, Accepted, no, Empty, no, no, no, Accepted, no, no, no];
        assert_eq!(alerts(outcomes, Watch::note_outcome), [(6, "refusals"), (11, "refusals")]);
        let outcomes = [Empty, Empty, no, Empty, Empty, Empty, Empty];
        assert_eq!(alerts(outcomes, Watch::note_outcome), [(5, "generator_away")]);
    }

    #[test]
    fn one_penalty_is_no_growth_but_two_are() {
        assert_eq!(alerts([280, 280, 280, 880, 280, 280, 280], Watch::note_cooldown), []);
        let twice = [280, 280, 280, 880, 880, 880, 280, 280, 280, 3600];
        assert_eq!(alerts(twice, Watch::note_cooldown), [(4, "cooldowns"), (9, "cooldowns")]);
    }

    #[test]
    fn short_cooldowns_must_grow_by_half_a_minute() {
        assert_eq!(alerts([1, 30, 30, 30], Watch::note_cooldown), []);
        assert_eq!(alerts([1, 31, 31, 31], Watch::note_cooldown), [(3, "cooldowns")]);
        assert_eq!(alerts([u64::MAX; 30], Watch::note_cooldown), []);
    }
}
