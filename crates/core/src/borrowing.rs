//! Tasks of other gateways, which this network's miners work on.
//!
//! Such a task is a client's task like any other, owned by [`KeyHash::GATEWAY`]. A list says which of them are still to be
//! returned, so that none is forgotten when a process ends.

use crate::ledger::{LoadSpec, Step, View, Write};
use crate::policy::{Policy, TaskRules};
use crate::state::{BorrowedTask, Item, Key, KeyHash, Origin, Prompt};
use crate::task::{self, NewTask};
use crate::{TaskId, UnixMs};

/// What to load first.
pub fn load(task: TaskId) -> LoadSpec {
    LoadSpec::keys([Key::Borrowed, Key::Task(task)])
}

impl View {
    /// The borrowed tasks that are still to be returned, the oldest first.
    pub fn borrowed(&self) -> &[BorrowedTask] {
        match self.get(&Key::Borrowed).map(|stored| &stored.item) {
            Some(Item::Borrowed(tasks)) => tasks,
            Some(_) | None => &[],
        }
    }

    fn with_borrowed(&self, tasks: Vec<BorrowedTask>) -> Write {
        match self.get(&Key::Borrowed) {
            Some(stored) => Write::replace(Key::Borrowed, stored, Item::Borrowed(tasks)),
            None => Write::create(Key::Borrowed, Item::Borrowed(tasks), None),
        }
    }
}

/// Adds a task of another gateway. It ends early enough for its result to arrive there in time.
///
/// The reply is false if the gateway has given the task before, and it is still to be returned.
pub fn add(view: &View, new: &BorrowedTask, prompt: &Prompt, now: UnixMs, policy: &Policy) -> Step<bool> {
    let mut borrowed = view.borrowed().to_vec();
    let is_same = |known: &&BorrowedTask| (&known.gateway, known.id) == (&new.gateway, new.id);
    if let Some(known) = borrowed.iter().find(is_same) {
        return Step::Reply(known.task == new.task);
    }
    let request = NewTask {
        id: new.task,
        prompt: prompt.clone(),
        owner: KeyHash::GATEWAY,
        origin: Origin::Api,
        webhook: None,
    };
    let deadline_secs = policy.gateways.deadline_secs;
    let assignable_secs = policy.tasks.assignable_secs.min(deadline_secs);
    let rules = TaskRules { deadline_secs, assignable_secs, ..policy.tasks };
    match task::add(view, &request, now, &rules) {
        Step::Commit { mut writes, reply: () } => {
            borrowed.push(new.clone());
            writes.push(view.with_borrowed(borrowed));
            Step::Commit { writes, reply: true }
        }
        Step::Load(load) => Step::Load(load),
        Step::Reply(()) => Step::Reply(true),
    }
}

/// Removes a task from the list: it was returned, or its result is worth nothing any more.
pub fn forget(view: &View, task: TaskId) -> Step<()> {
    let kept: Vec<BorrowedTask> =
        view.borrowed().iter().filter(|known| known.task != task).cloned().collect();
    if kept.len() == view.borrowed().len() {
        return Step::Reply(());
    }
    Step::Commit { writes: vec![view.with_borrowed(kept)], reply: () }
}
