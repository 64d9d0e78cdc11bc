//! Reads and writes clients' tasks.

use crate::TaskId;
use crate::state::{Item, Key, Task};
use crate::transaction::event::Event;
use crate::transaction::items::Staged;
use crate::transaction::{Decision, Transaction};

impl<'a> Transaction<'a> {
    /// A task as it was before this decision.
    pub fn task(&self, id: TaskId) -> Decision<Option<&'a Task>> {
        Ok(self.load_keys([Key::Task(id)])?.task(id).map(|(_, task)| task))
    }

    /// A task as this decision has written it, or else as it was before.
    pub fn latest_task(&self, id: TaskId) -> Decision<Option<&Task>> {
        if let Some(Item::Task(task)) = self.staged(Key::Task(id)) { Ok(Some(task)) } else { self.task(id) }
    }

    /// Writes a loaded task. Only [`ending`](crate::task::ending) ends a task.
    pub fn put_task(&mut self, id: TaskId, task: Task) -> Staged<'_> {
        if self.policy.presence_rules().is_none() && task.waits_for_miners(self.now, self.policy) {
            self.emit(Event::TaskIdle(id, Box::new(task.clone())));
        }
        self.put_item(Key::Task(id), Item::Task(task))
    }
}
