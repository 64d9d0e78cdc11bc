//! Loads and saves a [`TaskModel`], which is stored as an item and a record.

use crate::library::Shelving;
use crate::record::keys;
use crate::state::{Item, Key, Task, TaskState};
use crate::task::metadata::TaskMetadata;
use crate::task::model::{Schedule, TaskModel};
use crate::task::stored;
use crate::transaction::event::Event;
use crate::transaction::items::Staged;
use crate::transaction::{Decision, Transaction};
use crate::{TaskId, keeping};

impl<'a> Transaction<'a> {
    /// A task's item. Unlike [`Self::task`], this does not load the metadata.
    pub fn task_item(&self, id: TaskId) -> Decision<Option<&'a Task>> {
        Ok(self.load_keys([Key::Task(id)])?.task(id).map(|(_, task)| task))
    }

    /// A task's item as this decision has written it, or else as it was before.
    pub fn latest_task_item(&self, id: TaskId) -> Decision<Option<&Task>> {
        if let Some(Item::Task(task)) = self.staged(Key::Task(id)) {
            Ok(Some(task))
        } else {
            self.task_item(id)
        }
    }

    /// Writes a loaded task's item. Only [`ending`](crate::task::ending) ends a task.
    pub fn put_task_item(&mut self, id: TaskId, task: Task) -> Staged<'_> {
        if self.policy.presence_rules().is_none() && task.waits_for_miners(self.now, self.policy) {
            self.emit(Event::TaskIdle(id, Box::new(task.clone())));
        }
        self.put_item(Key::Task(id), Item::Task(task))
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
        if self.task_item(task.id)?.is_some() {
            self.put_metadata(&task)?;
            self.put_task_item(task.id, stored::encode(task));
        }
        Ok(())
    }

    /// Saves the metadata of a loaded task if it has changed, and leaves the item to another rule.
    pub fn put_metadata(&mut self, task: &TaskModel) -> Decision<()> {
        let key = keys::metadata(task.owner, task.id);
        let item = self.items.task(task.id).map(|(_, item)| item);
        let before = self.get(&key)?.unwrap_or_else(|| self.blank_metadata(item));
        if before == task.metadata { Ok(()) } else { self.put(&key, &task.metadata) }
    }

    /// The metadata of a task of a competition, or of a task that has no record.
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
