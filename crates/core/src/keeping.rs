//! Tasks that are kept beyond the usual time, within their API key's storage.
//!
//! Stores delete blobs by their folder and age, so the host copies a task's blobs to the folder `kept` before the task is kept.

use crate::ledger::View;
use crate::policy::TaskRules;
use crate::state::{Item, Kept, Key, KeyHash, Prompt, Task, TaskState};
use crate::transaction::{Decision, Transaction};
use crate::{TaskId, UnixMs};

/// What the names of kept blobs begin with.
pub const FOLDER: &str = "kept/";
const DAY_SECS: u64 = 24 * 3600;

/// Why a task is not kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotKept {
    /// It is open, has no result, or is gone.
    #[error("only a task that has ended with a result can be kept")]
    NoResult,
    /// Its key keeps too much.
    #[error("the task needs at least {needed} bytes, and the key has {free} left: delete some kept tasks")]
    Full {
        /// Bytes of the task.
        needed: u64,
        /// Bytes that are left.
        free: u64,
    },
}

/// When a task expires that is kept from now on: at the start of a day, so that a key has one sum for each day.
pub fn until(now: UnixMs, rules: &TaskRules) -> UnixMs {
    UnixMs::from_secs((now.secs() / DAY_SECS + u64::from(rules.kept_days) + 1) * DAY_SECS)
}

/// The task with the names that its blobs have when it is kept.
pub fn renamed(id: TaskId, task: &Task) -> Task {
    let mut task = task.clone();
    let name = |part: &dyn std::fmt::Display| -> String { format!("{FOLDER}{id}/{part}") };
    for (number, result) in (1_usize..).zip(&mut task.results) {
        result.blob = name(&number);
    }
    if let Prompt::Image { blob, .. } = &mut task.prompt {
        *blob = name(&"prompt");
    }
    task
}

/// Whether a task of so many bytes can be kept. The view has its key's storage.
///
/// # Errors
/// Why not.
pub fn check(view: &View, task: &Task, needed: u64, now: UnixMs, rules: &TaskRules) -> Result<(), NotKept> {
    if task.state == TaskState::Open || task.results.is_empty() {
        return Err(NotKept::NoResult);
    }
    let own = task.retention.kept().map_or(0, |kept| kept.bytes);
    let free = rules.kept_bytes_max.saturating_sub(view.kept_bytes(task.owner, now).saturating_sub(own));
    if needed > free { Err(NotKept::Full { needed, free }) } else { Ok(()) }
}

/// Loads the items that change with a shared or kept task.
pub fn load_beside<'a>(tx: &Transaction<'a>, task: &Task) -> Decision<&'a View> {
    let keys = [task.share_key(), task.retention.kept().map(|_| Key::Storage(task.owner))];
    tx.load_keys(keys.into_iter().flatten())
}

/// Changes an owner's storage: `old` is what a task has taken of the storage, and `new` what the task takes from now on.
pub fn recount(
    tx: &mut Transaction<'_>,
    owner: KeyHash,
    old: Option<Kept>,
    new: Option<Kept>,
) -> Decision<()> {
    let (key, now) = (Key::Storage(owner), tx.now);
    let mut days: Vec<Kept> = tx.load_keys([key])?.kept(owner, now).collect();
    if let Some(old) = old
        && let Some(day) = days.iter_mut().find(|day| day.until == old.until)
    {
        day.bytes = day.bytes.saturating_sub(old.bytes);
    }
    if let Some(new) = new {
        match days.iter_mut().find(|day| day.until == new.until) {
            Some(day) => day.bytes += new.bytes,
            None => days.push(new),
        }
    }
    let expires = days.iter().map(|day| day.until).max().unwrap_or(now);
    tx.put_item(key, Item::Storage(days)).expiring(expires);
    Ok(())
}

impl View {
    /// The bytes that an API key keeps.
    pub fn kept_bytes(&self, owner: KeyHash, now: UnixMs) -> u64 {
        self.kept(owner, now).map(|day| day.bytes).sum()
    }

    fn kept(&self, owner: KeyHash, now: UnixMs) -> impl Iterator<Item = Kept> {
        let days = match self.get(&Key::Storage(owner)).map(|stored| &stored.item) {
            Some(Item::Storage(days)) => &days[..],
            Some(_) | None => &[],
        };
        days.iter().copied().filter(move |day| now < day.until)
    }
}
