//! Admission control: which new tasks a competition accepts while scoring is behind (LD-2).
//!
//! The network has places for as many unfinished tasks as it can finish in time. A key may add a task while the free places exceed
//! a third of its own unfinished tasks. One busy key therefore fills three quarters of the places, and a quiet key finds room.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::load::backlog::{Backlog, CLIENTS_SHARE, ratio};
use crate::policy::Policy;
use crate::record::keys::short_hex;
use crate::scale;
use crate::state::KeyHash;

/// The places are the tasks that finish in this share of the deadline. The rest is for generating, also by a second miner.
const DEADLINE_SHARE: f64 = 0.65;
/// A key leaves one place free for this many of its own tasks.
const TASKS_PER_SPARE_PLACE: u64 = 3;
/// The places of the slowest network, so that it still accepts some tasks.
const PLACES_MIN: u64 = 3;
/// The other keys count as having no unfinished task.
const BUSY_KEYS_MAX: usize = 64;
const RETRY_SECS_MIN: u64 = 5;
const RETRY_SECS_MAX: u64 = 300;

/// The published limit on new tasks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Intake {
    /// The tasks that the network finishes in a second. 0 if scoring has stopped.
    tasks_per_sec: f64,
    places: u64,
    /// The places that were taken at the measurement. May exceed `places`.
    taken: u64,
    /// The unfinished tasks of the busiest keys.
    busy_keys: BTreeMap<String, u64>,
}

/// The most tasks that may have been added since the measurement, including a key's new task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Allowance {
    /// By the same key. The measurement does not know a key that has only just become busy.
    pub own: u32,
    /// By all keys.
    pub total: u32,
}

impl Intake {
    /// The limit for a network that generates and scores `capacity` results in a second.
    pub(crate) fn of(backlog: &Backlog, capacity: f64, policy: &Policy) -> Self {
        let tasks_per_sec = CLIENTS_SHARE * capacity;
        let places = if capacity > 0.0 { places(backlog, tasks_per_sec, policy) } else { 0 };
        let mut by_key = BTreeMap::new();
        for task in &backlog.unfinished {
            *by_key.entry(short_hex(task.owner)).or_insert(0) += 1;
        }
        let mut busiest = Vec::from_iter(by_key);
        busiest.sort_by_key(|(_, tasks)| Reverse(*tasks));
        let taken = taken_places(&Vec::from_iter(busiest.iter().map(|(_, tasks)| *tasks)), places);
        let busy_keys = busiest.into_iter().take(BUSY_KEYS_MAX).collect();
        Self { tasks_per_sec, places, taken, busy_keys }
    }

    /// The allowances of a key, of which the first applies that the key's own tasks fit. Empty if the key may add no task.
    ///
    /// A key's first few tasks may take any free place. A burst leaves a fifth of the places, also if several keys send one. The
    /// allowances grow as tasks finish during the `elapsed_secs` since the measurement.
    pub fn allowances(&self, owner: KeyHash, elapsed_secs: u64) -> Vec<Allowance> {
        let places = self.places + scale(elapsed_secs, self.tasks_per_sec);
        let free = u32::try_from(places.saturating_sub(self.closed_places(owner))).unwrap_or(u32::MAX);
        let few = Allowance { own: free.div_ceil(12), total: free };
        let burst = Allowance { own: free - free / 4, total: free - free / 5 };
        if free > 0 { vec![few, burst] } else { Vec::new() }
    }

    /// The time after which enough tasks should have finished for this key to add a task.
    pub fn retry_after_secs(&self, owner: KeyHash) -> u64 {
        let excess = self.closed_places(owner).saturating_sub(self.places);
        scale(excess + 1, self.tasks_per_sec.recip()).clamp(RETRY_SECS_MIN, RETRY_SECS_MAX)
    }

    /// Whether the busiest key is refused, or nearly so.
    pub fn is_full(&self) -> bool {
        let busiest = self.busy_keys.values().copied().max().unwrap_or(0);
        self.taken + busiest / TASKS_PER_SPARE_PLACE >= self.places - self.places / 10
    }

    pub const fn has_stopped(&self) -> bool {
        self.places == 0
    }

    /// The places that are taken, or that this key must leave to others.
    fn closed_places(&self, owner: KeyHash) -> u64 {
        self.taken + self.busy_keys.get(&short_hex(owner)).map_or(0, |tasks| tasks / TASKS_PER_SPARE_PLACE)
    }
}

fn places(backlog: &Backlog, tasks_per_sec: f64, policy: &Policy) -> u64 {
    let wait_secs = scale(policy.tasks.deadline_secs, DEADLINE_SHARE);
    let by_capacity = scale(wait_secs, tasks_per_sec);
    // If a long queue's oldest tasks are late, the capacity is lower than measured. A few old tasks have just lost their miners.
    let mut ages: Vec<u64> =
        backlog.unfinished.iter().map(|task| backlog.at.ms_since(task.created) / 1000).collect();
    ages.sort_unstable_by_key(|secs| Reverse(*secs));
    let old_secs =
        ages.get(usize::try_from(by_capacity / 10).unwrap_or(usize::MAX).max(2)).copied().unwrap_or(0);
    let timeliness = ratio(wait_secs, old_secs.max(wait_secs).max(1));
    scale(by_capacity, timeliness * timeliness).max(PLACES_MIN)
}

/// Counts each key's tasks up to the most that the limit would have admitted. Any further tasks were accepted before the limit
/// existed, and a quiet key's tasks overtake them (TK-2).
fn taken_places(tasks_by_key: &[u64], places: u64) -> u64 {
    let up_to = |level: u64| tasks_by_key.iter().map(|tasks| level.min(*tasks)).sum::<u64>();
    let busiest = tasks_by_key.iter().copied().max().unwrap_or(0);
    // Among many equally busy keys, no task overtakes another, so all tasks count.
    let lowest = places.div_ceil(4);
    let level =
        (lowest..=busiest).rev().find(|level| up_to(*level) + level / TASKS_PER_SPARE_PLACE <= places);
    up_to(level.unwrap_or(lowest))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::UnixMs;
    use crate::load::backlog::UnfinishedTask;

    /// Gives 100 places under the default policy.
    const CAPACITY: f64 = 100.0 / (600.0 * DEADLINE_SHARE * CLIENTS_SHARE);
    const NEW_KEY: KeyHash = KeyHash([255; 32]);

    /// The limit if key number n has `tasks_by_key[n]` unfinished tasks of this age.
    fn intake(tasks_by_key: &[usize], age_secs: u64, capacity: f64) -> Intake {
        let task = |key| UnfinishedTask {
            owner: KeyHash([key; 32]),
            created: UnixMs(0),
            copies: 4,
            has_miner: false,
        };
        let unfinished = (0..).zip(tasks_by_key).flat_map(|(key, tasks)| vec![task(key); *tasks]).collect();
        let backlog = Backlog { at: UnixMs::from_secs(age_secs), unfinished, ..Backlog::default() };
        Intake::of(&backlog, capacity, &Policy::default())
    }

    /// Whether the first key and a new key may add a task.
    fn admits(intake: &Intake) -> [bool; 2] {
        [KeyHash([0; 32]), NEW_KEY].map(|key| !intake.allowances(key, 0).is_empty())
    }

    #[test]
    fn ld_2_the_busiest_key_is_refused_first() {
        for (tasks_by_key, expected) in [
            (&[74][..], [true, true]),
            (&[75], [false, true]),
            (&[70, 10], [false, true]),
            (&[10, 70], [true, true]),
            (&[1000], [false, true]),
            (&[1000, 1000, 1000], [false, true]),
            (&[1; 99], [true, true]),
            (&[1; 100], [false, false]),
        ] {
            assert_eq!(admits(&intake(tasks_by_key, 0, CAPACITY)), expected, "{tasks_by_key:?}");
        }
    }

    #[test]
    fn a_key_that_becomes_busy_between_measurements_leaves_room() {
        assert_eq!(
            intake(&[], 0, CAPACITY).allowances(NEW_KEY, 0),
            [Allowance { own: 9, total: 100 }, Allowance { own: 75, total: 80 }]
        );
    }

    #[test]
    fn a_refused_key_is_admitted_after_the_wait_that_it_was_told() {
        let (intake, key) = (intake(&[90], 0, CAPACITY), KeyHash([0; 32]));
        let secs = intake.retry_after_secs(key);
        assert_eq!([secs / 2, secs].map(|secs| !intake.allowances(key, secs).is_empty()), [false, true]);
    }

    #[test]
    fn a_late_queue_lowers_the_limit_and_a_few_late_tasks_do_not() {
        assert_eq!(intake(&[50], 390, CAPACITY).places, 100);
        assert_eq!(intake(&[50], 540, CAPACITY).places, 52);
        assert_eq!(intake(&[10], 540, CAPACITY).places, 100);
    }

    #[test]
    fn the_slowest_scorer_gets_tasks_and_a_stopped_scorer_gets_none() {
        assert_eq!(admits(&intake(&[], 0, 1e-6)), [true, true]);
        let stopped = intake(&[], 0, 0.0);
        assert_eq!(
            (stopped.allowances(NEW_KEY, 100), stopped.retry_after_secs(NEW_KEY)),
            (vec![], RETRY_SECS_MAX)
        );
    }
}
