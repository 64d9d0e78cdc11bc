//! Results that their clients have made public.

use crate::TaskId;
use crate::ledger::{LoadSpec, Step, Stored, View, Write};
use crate::state::{Item, Key, ShareName, Shared, Task, TaskState};

/// Makes the result of this index public, or else the best one. A task that is shared already keeps its address. Replies
/// whether the task has ended and has such a result.
pub fn share(view: &View, id: TaskId, result: Option<u8>, name: ShareName) -> Step<bool> {
    let Some((stored, task)) = view.task(id).filter(|(_, task)| task.state != TaskState::Open) else {
        return Step::Reply(false);
    };
    let mut results = (0..=u8::MAX).zip(&task.results);
    let chosen =
        results.find(|(index, one)| result.map_or(task.best() == Some(one), |wanted| wanted == *index));
    let Some((result, _)) = chosen else { return Step::Reply(false) };
    let (earlier, mut task) = (task.extras().shared, task.clone());
    task.extras_mut().shared = Some(Shared { name: earlier.map_or(name, |earlier| earlier.name), result });
    let mut writes = vec![Write::replace(Key::Task(id), stored, Item::Task(task))];
    if earlier.is_none() {
        writes.push(Write::create(Key::Share(name), Item::Share(id), stored.expires));
    }
    Step::Commit { writes, reply: true }
}

/// Takes a result back. Its address is never used again.
pub fn unshare(view: &View, id: TaskId) -> Step<()> {
    let Some((stored, task)) = view.task(id) else { return Step::Reply(()) };
    let Some(key) = task.share_key() else { return Step::Reply(()) };
    if !view.has_loaded(&key) {
        return Step::Load(LoadSpec::keys([key]));
    }
    let mut task = task.clone();
    task.extras_mut().shared = None;
    let mut writes = vec![Write::replace(Key::Task(id), stored, Item::Task(task))];
    writes.extend(view.get(&key).map(|share| Write::delete(key, share)));
    Step::Commit { writes, reply: () }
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
        self.extras().shared.map(|shared| Key::Share(shared.name))
    }
}
