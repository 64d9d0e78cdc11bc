//! Tasks of other gateways, which this network's miners work on.
//!
//! Such a task is a client's task like any other, owned by [`KeyHash::GATEWAY`]. A list says which of them are still to be
//! returned, so that none is forgotten when a process ends.

use crate::TaskId;
use crate::ledger::{Effect, View};
use crate::policy::TaskRules;
use crate::state::{BorrowedTask, Item, Key, KeyHash, Priority, Prompt, Task};
use crate::task::NewTask;
use crate::transaction::event::{Event, Stage};
use crate::transaction::{Decision, Transaction};

impl View {
    /// The borrowed tasks that are still to be returned, the oldest first.
    pub fn borrowed(&self) -> &[BorrowedTask] {
        match self.get(&Key::Borrowed).map(|stored| &stored.item) {
            Some(Item::Borrowed(tasks)) => tasks,
            Some(_) | None => &[],
        }
    }
}

/// Adds a task of another gateway. The task ends early enough for its result to arrive there in time.
///
/// Returns false if the gateway has lent the task before, and the task is still to be returned.
pub fn borrow(tx: &mut Transaction<'_>, new: &BorrowedTask, prompt: &Prompt) -> Decision<bool> {
    let (id, now, policy) = (new.task, tx.now, tx.policy);
    let view = tx.load_keys([Key::Borrowed, Key::Task(id)])?;
    let is_same = |known: &&BorrowedTask| (&known.gateway, known.id) == (&new.gateway, new.id);
    if let Some(known) = view.borrowed().iter().find(is_same) {
        return Ok(known.task == id);
    }
    if view.task(id).is_some() {
        return Ok(true);
    }
    let request = NewTask::new(id, prompt.clone(), KeyHash::GATEWAY);
    let deadline_secs = policy.gateways.deadline_secs;
    let assignable_secs = policy.tasks.assignable_secs.min(deadline_secs);
    let task = Task::new(
        &request,
        Priority::Normal,
        now,
        &TaskRules { deadline_secs, assignable_secs, ..policy.tasks },
    );
    let timer = task.clock().map(|clock| Effect::Timer { task: id, at: clock.closes() });
    tx.create_item(Key::Task(id), Item::Task(task)).causing(timer);
    tx.put_item(Key::Borrowed, Item::Borrowed(view.borrowed().iter().chain([new]).cloned().collect()));
    tx.emit(Event::stage(id, Stage::Created { began: now }));
    Ok(true)
}

/// Removes a task from the list: it was returned, or its result is worth nothing any more.
pub fn forget(tx: &mut Transaction<'_>, task: TaskId) -> Decision<()> {
    let borrowed = tx.load_keys([Key::Borrowed])?.borrowed();
    let kept: Vec<BorrowedTask> = borrowed.iter().filter(|known| known.task != task).cloned().collect();
    if kept.len() < borrowed.len() {
        tx.put_item(Key::Borrowed, Item::Borrowed(kept));
    }
    Ok(())
}
