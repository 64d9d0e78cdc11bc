//! Loads and saves a [`TaskModel`], which is stored as an item and a record.

use crate::ledger::Write;
use crate::library::Shelving;
use crate::record::keys;
use crate::state::{Item, Key, Task, TaskState};
use crate::task::metadata::TaskMetadata;
use crate::task::model::{Schedule, TaskModel};
use crate::task::stored;
use crate::transaction::{Decision, Transaction};
use crate::{TaskId, keeping};

impl<'a> Transaction<'a> {
    /// A task in the form that the rules of `sn17-core` take. Unlike [`Self::task`], this does not load the metadata.
    pub fn task_item(&self, id: TaskId) -> Decision<Option<&'a Task>> {
        Ok(self.load_keys([Key::Task(id)])?.task(id).map(|(_, task)| task))
    }

    pub fn task(&self, id: TaskId) -> Decision<Option<TaskModel>> {
        let Some(item) = self.task_item(id)? else { return Ok(None) };
        let metadata =
            self.get(&keys::metadata(item.owner, id))?.unwrap_or_else(|| self.blank_metadata(Some(item)));
        Ok(Some(stored::decode(id, item.clone(), metadata)))
    }

    /// Saves a loaded task.
    ///
    /// The item is written even if only the metadata has changed. The write wakes the clients that follow the task, and
    /// conflicts with a concurrent move or deletion.
    pub fn put_task(&mut self, task: TaskModel) -> Decision<()> {
        let key = Key::Task(task.id);
        let Some(row) = self.load_keys([key])?.get(&key) else { return Ok(()) };
        self.put_metadata(&task)?;
        self.write(Write::replace(key, row, Item::Task(stored::encode(task))));
        Ok(())
    }

    /// Saves the metadata of a loaded task if it has changed, and leaves the item to another rule.
    pub fn put_metadata(&mut self, task: &TaskModel) -> Decision<()> {
        let key = keys::metadata(task.owner, task.id);
        let item = self.items.task(task.id).map(|(_, item)| item);
        let before = self.get(&key)?.unwrap_or_else(|| self.blank_metadata(item));
        if before == task.metadata { Ok(()) } else { self.put(&key, &task.metadata) }
    }

    /// The metadata of a task of a competition or of an earlier release.
    ///
    /// An ended task can be kept concurrently, so its record lasts as long as a task that is kept today. In a competition, an open
    /// task's record expires with the task, and keeping the task later extends the record.
    fn blank_metadata(&self, item: Option<&Task>) -> TaskMetadata {
        let open =
            item.filter(|item| item.state == TaskState::Open && !stored::has_labels(item, self.policy));
        let until = match open.map(Schedule::of) {
            Some(Schedule::Deadline { deadline, .. }) => deadline.plus_secs(self.policy.tasks.lifetime_secs),
            Some(Schedule::Queued { .. }) | None => keeping::until(self.now, &self.policy.tasks),
        };
        TaskMetadata { archival: Shelving::Expiring(until), ..TaskMetadata::default() }
    }
}
