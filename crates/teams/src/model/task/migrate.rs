//! Store formats up to 7 kept the rankings and the depths of a task's results in the task's metadata.

use sn17_core::migrate::order;
use sn17_core::state::Task;

use crate::model::task::metadata::TaskMetadata;

/// Call this before reading the order or the doubts of a task's results. A newer task does not change.
pub fn complete_results(task: &mut Task, metadata: &TaskMetadata) {
    order::complete(task, &metadata.rankings, &metadata.depths);
}

#[cfg(test)]
mod tests {
    use sn17_core::ledger::{DecisionId, Stored};
    use sn17_core::policy::{OnDemandRules, Policy};
    use sn17_core::record::Versioned;
    use sn17_core::state::{Item, Key, KeyHash, Priority, Prompt, TaskResult};
    use sn17_core::task::NewTask;
    use sn17_core::task::ending::{self, Ending};
    use sn17_core::task::order::Merits;
    use sn17_core::transaction::{Snapshot, Transaction};
    use sn17_core::{Hotkey, TaskId, UnixMs};

    use super::*;
    use crate::model::keys;

    const ID: TaskId = TaskId(17);
    const NOW: UnixMs = UnixMs(1_000_000);
    const MINERS: [Hotkey; 2] = [Hotkey([1; 32]), Hotkey([2; 32])];

    /// The first miner has the higher score, and the second miner the better ranking.
    fn old_task() -> (Task, String) {
        let new = NewTask::new(ID, Prompt::Text("a robot".to_owned()), KeyHash([3; 32]));
        let mut task = Task::new(&new, Priority::Normal, NOW, &Policy::default().tasks);
        task.results = [(MINERS[0], 0.9), (MINERS[1], 0.8)]
            .map(|(miner, score)| TaskResult::new(miner, score, String::new(), 1))
            .into();
        let [first, second] = ["01", "02"].map(|byte| byte.repeat(32));
        let worse = r#"{"alignment":1.0,"agreement":1.0,"quality":0.4}"#;
        let better = r#"{"alignment":1.0,"agreement":1.0,"quality":0.6}"#;
        let rankings = format!(r#"[["{first}",{worse}],["{second}",{better}]]"#);
        (task, format!(r#"{{"rankings":{rankings},"due_without_judge":5,"shelving":"Unfiled"}}"#))
    }

    fn on_demand() -> Policy {
        Policy { on_demand: Some(OnDemandRules::default()), ..Policy::default() }
    }

    #[test]
    fn old_rankings_order_the_results_after_their_record_is_written_again() {
        let (mut task, entry) = old_task();
        let rewritten =
            serde_json::to_string(&serde_json::from_str::<TaskMetadata>(&entry).unwrap()).unwrap();
        complete_results(&mut task, &serde_json::from_str(&rewritten).unwrap());
        assert_eq!(task.best_first(&Merits::of(&task, &on_demand()))[0].hotkey, MINERS[1]);
    }

    #[test]
    fn old_rankings_choose_the_best_result_of_a_task_that_ends() {
        let (task, entry) = old_task();
        let mut snapshot = Snapshot::default();
        let stored =
            Stored { rev: 1, decision: DecisionId(1), expires: None, item: Item::Task(task.clone()) };
        snapshot.items.insert(Key::Task(ID), Some(stored));
        snapshot
            .records
            .insert(keys::metadata(task.owner, ID).name(), Some(Versioned { rev: 1, value: entry }));
        let policy = on_demand();
        let mut tx = Transaction::new(&snapshot, NOW, &policy);

        ending::end(&mut tx, ID, task, Ending::BY_RESULTS).unwrap();

        assert_eq!(tx.latest_task(ID).unwrap().unwrap().best().unwrap().hotkey, MINERS[1]);
    }
}
