//! The miners that clients have named for their tasks.

use std::collections::BTreeMap;

use sn17_core::{Hotkey, TaskId};

use crate::model::library::catalogue::Maker;

/// The choices of some tasks, from their entries. A choice never changes, so it is read outside of a decision.
#[derive(Clone, Debug, Default)]
pub struct ChosenMiners(BTreeMap<TaskId, Vec<Maker>>);

impl ChosenMiners {
    /// No miners stand for all.
    pub fn insert(&mut self, task: TaskId, miners: Vec<Maker>) {
        self.0.insert(task, miners);
    }

    /// Whether the task's entry has been looked for.
    pub fn knows(&self, task: TaskId) -> bool {
        self.0.contains_key(&task)
    }

    /// Whether this miner may answer the task.
    pub fn allows(&self, task: TaskId, hotkey: Hotkey) -> bool {
        let chosen = self.of(task);
        chosen.is_empty() || chosen.iter().any(|miner| miner.hotkey == hotkey)
    }

    /// Empty if any miner may answer the task.
    pub(crate) fn of(&self, task: TaskId) -> &[Maker] {
        self.0.get(&task).map_or(&[], Vec::as_slice)
    }
}

/// Their names, separated by commas.
pub fn names_of(miners: &[Maker]) -> String {
    miners.iter().map(|miner| miner.name.as_str()).collect::<Vec<_>>().join(", ")
}
