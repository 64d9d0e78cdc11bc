//! Results that their clients have made public.

use crate::TaskId;
use crate::ledger::{Stored, View};
use crate::state::{Item, Key, ShareName, Shared, Task, TaskState};
use crate::transaction::{Decision, Transaction};

/// Makes the result of this index public, or else the best one. A task that is shared already keeps its address. Returns
/// whether the task has ended and has such a result.
pub fn share(tx: &mut Transaction<'_>, id: TaskId, result: Option<u8>, name: ShareName) -> Decision<bool> {
    let Some((stored, task)) =
        tx.load_keys([Key::Task(id)])?.task(id).filter(|(_, task)| task.state != TaskState::Open)
    else {
        return Ok(false);
    };
    let mut results = (0..=u8::MAX).zip(&task.results);
    let chosen =
        results.find(|(index, one)| result.map_or(task.best() == Some(one), |wanted| wanted == *index));
    let Some((result, _)) = chosen else { return Ok(false) };
    let (earlier, mut task) = (task.shared, task.clone());
    task.shared = Some(Shared { name: earlier.map_or(name, |earlier| earlier.name), result });
    tx.put_task(id, task);
    if earlier.is_none() {
        tx.create_item(Key::Share(name), Item::Share(id)).with_expiry(stored.expires);
    }
    Ok(true)
}

/// Takes a result back. Its address is never used again.
pub fn unshare(tx: &mut Transaction<'_>, id: TaskId) -> Decision<()> {
    let Some(mut task) = tx.task(id)?.cloned() else { return Ok(()) };
    let Some(key) = task.share_key() else { return Ok(()) };
    tx.load_keys([key])?;
    task.shared = None;
    tx.put_task(id, task);
    tx.delete_item(key);
    Ok(())
}

impl View {
    /// The task that a name was given to.
    pub fn shared_task(&self, name: ShareName) -> Option<TaskId> {
        let Stored { item: Item::Share(id), .. } = self.get(&Key::Share(name))? else { return None };
        Some(*id)
    }
}

impl Task {
    /// The key of its public result, if it has one.
    pub fn share_key(&self) -> Option<Key> {
        self.shared.map(|shared| Key::Share(shared.name))
    }
}
