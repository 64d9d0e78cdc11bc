//! The contract between a host and its ledger: what a decision may read and what it may change.
//!
//! Rules use a [`Transaction`](crate::transaction::Transaction). The host shows a rule what the ledger has loaded, as a [`View`], and
//! tells the ledger the next [`Step`]: load more items, commit writes, or reply without a change.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::index::{OpenPosition, OpenQueue};
use crate::state::{DuelNonce, Item, Key};
use crate::{Hotkey, TaskId, UnixMs};

/// Maximum number of loads in one decision, the first included.
pub const LOADS_MAX: usize = 3;
/// Maximum number of items in one commit.
pub const WRITES_MAX: usize = 16;

/// Identifies one decision. A retry after a lost response uses it to detect that the commit has already happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct DecisionId(pub u128);

/// An item with its storage metadata. Each store has its own encoding of the metadata.
#[derive(Clone, Debug, PartialEq)]
pub struct Stored {
    /// The revision: 1 for a new item, incremented by each write.
    pub rev: u64,
    /// The decision that last wrote the item.
    pub decision: DecisionId,
    /// From this instant on the item counts as absent; none if it never expires.
    pub expires: Option<UnixMs>,
    /// The value.
    pub item: Item,
}

impl Stored {
    /// Whether the item counts as absent at `now`.
    pub fn is_expired(&self, now: UnixMs) -> bool {
        self.expires.is_some_and(|expires| expires <= now)
    }
}

/// What a decision asks the ledger to load.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LoadSpec {
    /// The items to load, by key.
    pub keys: Vec<Key>,
    /// Pages of the queues of open tasks. The tasks on them are loaded too.
    pub open_tasks: Vec<OpenPage>,
}

/// A request for one page of a queue of open tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenPage {
    /// Which queue.
    pub queue: OpenQueue,
    /// The page starts after this position; none to start at the head of the queue.
    pub after: Option<OpenPosition>,
    /// Maximum number of tasks on the page.
    pub limit: usize,
}

impl LoadSpec {
    /// Asks for the items of `keys`.
    pub fn keys(keys: impl IntoIterator<Item = Key>) -> Self {
        Self { keys: keys.into_iter().collect(), open_tasks: Vec::new() }
    }
}

/// The state loaded for a decision so far.
#[derive(Clone, Debug, Default)]
pub struct View {
    items: BTreeMap<Key, Option<Arc<Stored>>>,
    pages: Vec<(OpenPage, Vec<OpenPosition>)>,
    seen_to: Option<OpenPosition>,
}

impl View {
    /// The item of `key`; none if it is absent or has not been loaded.
    pub fn get(&self, key: &Key) -> Option<&Stored> {
        self.items.get(key)?.as_deref()
    }

    /// Whether `key` has been loaded, even if its item is absent.
    pub fn has_loaded(&self, key: &Key) -> bool {
        self.items.contains_key(key)
    }

    /// Every page of open tasks that was loaded, with the positions found on it, oldest first.
    pub fn pages(&self) -> &[(OpenPage, Vec<OpenPosition>)] {
        &self.pages
    }

    /// Adds an item, or records its absence. For ledgers and tests.
    pub fn insert(&mut self, key: Key, stored: Option<Stored>) {
        self.share(key, stored.map(Arc::new));
    }

    /// Like [`View::insert`], for an item that the ledger keeps in memory.
    pub fn share(&mut self, key: Key, stored: Option<Arc<Stored>>) {
        self.items.insert(key, stored);
    }

    /// Adds a page of open tasks; its tasks must be added with [`View::insert`]. For ledgers and tests.
    pub fn insert_page(&mut self, page: OpenPage, positions: Vec<OpenPosition>) {
        self.pages.push((page, positions));
    }

    /// The position up to which the pages are complete; none if they omit nothing.
    ///
    /// A ledger that splits a queue into shards may return the oldest tasks of some shards without having read the
    /// others.
    pub const fn seen_to(&self) -> Option<OpenPosition> {
        self.seen_to
    }

    /// Records that the pages may omit tasks after `position`. For ledgers and tests.
    pub fn limit_sight(&mut self, position: OpenPosition) {
        self.seen_to = Some(self.seen_to.map_or(position, |seen_to| seen_to.min(position)));
    }

    /// Every loaded key with its item, if it has one; for a ledger that searches what it has loaded.
    pub fn items(&self) -> impl Iterator<Item = (&Key, Option<&Stored>)> {
        self.items.iter().map(|(key, stored)| (key, stored.as_deref()))
    }
}

/// What a host tells its ledger after a run of a decision.
#[derive(Clone, Debug, PartialEq)]
pub enum Step<R> {
    /// Load this too, then run the decision again.
    Load(LoadSpec),
    /// Commit all of these writes or none, then reply.
    Commit {
        /// The writes, to at most [`WRITES_MAX`] distinct items.
        writes: Vec<Write>,
        /// The reply, sent once the writes are durable.
        reply: R,
    },
    /// Reply without changing anything.
    Reply(R),
}

impl<R> Step<R> {
    /// The same step with another reply.
    pub fn map<T>(self, change: impl FnOnce(R) -> T) -> Step<T> {
        match self {
            Self::Load(load) => Step::Load(load),
            Self::Commit { writes, reply } => Step::Commit { writes, reply: change(reply) },
            Self::Reply(reply) => Step::Reply(change(reply)),
        }
    }
}

/// A conditional change of one item.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Write {
    /// Which item.
    pub key: Key,
    /// The condition. If it no longer holds, the whole commit fails.
    pub expect: Expect,
    /// The change.
    pub change: Change,
    /// Messages that are queued in the same commit and delivered at least once.
    pub effects: Vec<Effect>,
}

/// The condition of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Expect {
    /// The item does not exist, or has expired.
    Absent,
    /// The item is still at this revision.
    Rev(u64),
}

/// The change of a write.
#[expect(clippy::large_enum_variant, reason = "almost every change is a put")]
#[derive(Clone, Debug, PartialEq, Serialize)]
pub enum Change {
    /// Store this value, with its expiry time if it has one.
    Put(Item, Option<UnixMs>),
    /// Delete the item.
    Delete,
}

impl Write {
    /// Creates an item that must not exist.
    pub fn create(key: Key, item: Item, expires: Option<UnixMs>) -> Self {
        Self { key, expect: Expect::Absent, change: Change::Put(item, expires), effects: Vec::new() }
    }

    /// Replaces the item that was loaded as `old` and keeps its expiry time.
    pub fn replace(key: Key, old: &Stored, item: Item) -> Self {
        Self {
            key,
            expect: Expect::Rev(old.rev),
            change: Change::Put(item, old.expires),
            effects: Vec::new(),
        }
    }

    /// Deletes the item that was loaded as `old`.
    pub fn delete(key: Key, old: &Stored) -> Self {
        Self { key, expect: Expect::Rev(old.rev), change: Change::Delete, effects: Vec::new() }
    }

    /// Sets the item's expiry time to `at`.
    #[must_use]
    pub fn expiring(mut self, at: UnixMs) -> Self {
        if let Change::Put(_, expires) = &mut self.change {
            *expires = Some(at);
        }
        self
    }

    /// Adds an effect.
    #[must_use]
    pub fn causing(mut self, effect: Effect) -> Self {
        self.effects.push(effect);
        self
    }
}

/// Why a commit is invalid whatever the stored state is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MalformedCommit {
    /// More than [`WRITES_MAX`] items.
    #[error("a decision wrote {0} items, {WRITES_MAX} are allowed")]
    TooManyWrites(usize),
    /// The same item more than once.
    #[error("a decision wrote {0:?} twice")]
    WrittenTwice(Key),
    /// The item's type does not match its key.
    #[error("a decision wrote something else under {0:?}")]
    WrongKind(Key),
}

/// Checks that the writes form a valid commit.
///
/// # Errors
/// See [`MalformedCommit`].
pub fn check_writes(writes: &[Write]) -> Result<(), MalformedCommit> {
    if writes.len() > WRITES_MAX {
        return Err(MalformedCommit::TooManyWrites(writes.len()));
    }
    for (position, write) in writes.iter().enumerate() {
        if writes.iter().skip(position + 1).any(|other| other.key == write.key) {
            return Err(MalformedCommit::WrittenTwice(write.key));
        }
        if let Change::Put(item, _) = &write.change
            && !write.key.names(item)
        {
            return Err(MalformedCommit::WrongKind(write.key));
        }
    }
    Ok(())
}

/// A queue message caused by a change of an item. Delivery is at least once: consumers check the item's state, so that
/// processing a message twice has no further effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Effect {
    /// A worker must score this submission.
    Score {
        /// The task.
        task: TaskId,
        /// The miner whose submission it is.
        hotkey: Hotkey,
    },
    /// The task must be checked at `at`, because it may have to end then.
    Timer {
        /// The task.
        task: TaskId,
        /// The message is not delivered before this instant.
        at: UnixMs,
    },
    /// The judge must compare the results of two miners.
    Judge(Contest),
    /// The task's client must be told of its end.
    Notify {
        /// The task.
        task: TaskId,
        /// How many tries have failed before.
        attempt: u8,
        /// The message is not delivered before this instant.
        at: UnixMs,
    },
}

/// What the judge must compare.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Contest {
    /// The two sides of a duel.
    Duel(DuelNonce),
    /// The best two results of a client's task that have yet to be compared.
    Task(TaskId),
}

/// The queues that effects go to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum QueueName {
    /// Submissions to score.
    Scoring,
    /// Tasks to check at a later time, and clients to tell of the end of one.
    Timers,
    /// Results to compare.
    Judging,
}

impl Effect {
    /// The queue this effect goes to.
    pub const fn queue(&self) -> QueueName {
        match self {
            Self::Score { .. } => QueueName::Scoring,
            Self::Timer { .. } | Self::Notify { .. } => QueueName::Timers,
            Self::Judge(_) => QueueName::Judging,
        }
    }

    /// The instant before which it must not be delivered.
    pub const fn not_before(&self) -> Option<UnixMs> {
        match self {
            Self::Score { .. } | Self::Judge(_) => None,
            Self::Timer { at, .. } | Self::Notify { at, .. } => Some(*at),
        }
    }
}
