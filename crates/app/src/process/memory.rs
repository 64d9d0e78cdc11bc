//! The counts and the latest verdicts that a process shows to operators.

use std::collections::{BTreeMap, VecDeque};

use parking_lot::Mutex;
use sn17_core::UnixMs;
use sn17_wire::status::SettledSubmission;

use crate::App;

/// Number of recent verdicts that a process retains.
pub(crate) const VERDICTS_MAX: usize = 50;

/// The in-memory statistics of a process.
#[derive(Debug)]
pub(crate) struct Memory {
    pub(crate) started: UnixMs,
    /// Number of submissions settled since the start, by verdict.
    settled: Mutex<BTreeMap<String, u64>>,
    /// Number of tasks borrowed from other gateways since the start, by outcome.
    borrowed: Mutex<BTreeMap<&'static str, u64>>,
    /// Oldest first.
    verdicts: Mutex<VecDeque<SettledSubmission>>,
    /// Why this process cannot score yet.
    pub(crate) scoring_obstacle: Mutex<Option<String>>,
}

impl Memory {
    pub(crate) const fn new(started: UnixMs) -> Self {
        Self {
            started,
            settled: Mutex::new(BTreeMap::new()),
            borrowed: Mutex::new(BTreeMap::new()),
            verdicts: Mutex::new(VecDeque::new()),
            scoring_obstacle: Mutex::new(None),
        }
    }

    /// Counts a task of another gateway that was `taken`, and later `returned`, `refused` or `late`.
    pub(crate) fn note_borrowed(&self, event: &'static str) {
        *self.borrowed.lock().entry(event).or_default() += 1;
    }

    pub(crate) fn note(&self, verdict: SettledSubmission) {
        *self.settled.lock().entry(verdict.verdict.clone()).or_default() += 1;
        let mut verdicts = self.verdicts.lock();
        if verdicts.len() == VERDICTS_MAX {
            verdicts.pop_front();
        }
        verdicts.push_back(verdict);
    }

    pub(crate) fn latest_first(&self) -> Vec<SettledSubmission> {
        self.verdicts.lock().iter().rev().cloned().collect()
    }
}

impl App {
    /// Sets the status's warning that says why results are not scored yet. `None` removes the warning.
    pub fn note_scoring_obstacle(&self, warning: Option<String>) {
        *self.memory.scoring_obstacle.lock() = warning;
    }

    /// How many submissions this process has settled, by their verdicts: `accepted`, `rejected`, `empty` or `failed`.
    pub fn settled_submissions(&self) -> BTreeMap<String, u64> {
        self.memory.settled.lock().clone()
    }

    /// How many tasks this process has borrowed from other gateways (`taken`), and their outcomes: `returned`, `refused` or `late`.
    pub fn borrowed_tasks(&self) -> BTreeMap<&'static str, u64> {
        self.memory.borrowed.lock().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_verdict_is_forgotten_first() {
        let memory = Memory::new(UnixMs(0));
        for time in 0..=VERDICTS_MAX as u64 {
            let verdict = SettledSubmission {
                time,
                task: String::new(),
                miner: String::new(),
                verdict: "empty".to_owned(),
                score: None,
                models: None,
                reason: None,
            };
            memory.note(verdict);
        }
        let times: Vec<u64> = memory.latest_first().iter().map(|verdict| verdict.time).collect();
        assert_eq!(times, (1..=VERDICTS_MAX as u64).rev().collect::<Vec<_>>());
    }
}
