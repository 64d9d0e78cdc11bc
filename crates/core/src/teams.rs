//! Whose tasks an API key sees: its own, those of the keys that it replaces, or a team's.

use serde::{Deserialize, Serialize};

use crate::ledger::{LoadSpec, Step, View, Write};
use crate::state::{ApiKey, Item, Key, KeyHash};
use crate::{TaskId, UnixMs, keeping};

/// Keys that share their tasks. It outlasts all of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Team {
    /// As it was first written.
    pub name: String,
    /// The owner of its tasks. No API key has this hash.
    pub library: KeyHash,
}

/// The record beside an API key. A key without one is [alone](Self::alone).
///
/// Every move, replacement and revocation writes it, so of two at once only one takes effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Membership {
    /// The hash of the first key in a chain of replacements. It owns the tasks that are asked for outside of a team.
    pub account: KeyHash,
    /// The key's team.
    pub team: Option<Team>,
    /// None while the key is valid.
    pub revoked: Option<Revocation>,
}

/// What is left of a revoked key, so that another can take its place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revocation {
    /// Its owner, prefix and limits.
    pub key: ApiKey,
    /// When it was revoked.
    pub at: UnixMs,
    /// The prefix of the key that has taken its place.
    pub replaced_by: Option<String>,
}

impl Membership {
    /// That of a key which is in no team and replaces no other.
    pub const fn alone(key: KeyHash) -> Self {
        Self { account: key, team: None, revoked: None }
    }

    /// The owner of the tasks that the key lists and asks for.
    pub fn library(&self) -> KeyHash {
        self.team.as_ref().map_or(self.account, |team| team.library)
    }
}

/// Revokes a key, creates one, or does both in one commit.
#[derive(Clone, Debug)]
pub struct KeyChange {
    /// It may be gone already.
    pub revoked: Option<KeyHash>,
    /// The new key, by its hash.
    pub created: Option<(KeyHash, ApiKey)>,
}

impl KeyChange {
    /// What [`Self::decide`] needs.
    pub fn load(&self) -> LoadSpec {
        let created = self.created.as_ref().map(|(hash, _)| *hash);
        LoadSpec::keys(self.revoked.into_iter().chain(created).map(Key::ApiKey))
    }

    /// Commits nothing if there is neither a key to delete nor one to create.
    pub fn decide(&self, view: &View) -> Step<()> {
        let mut writes = Vec::new();
        if let Some(key) = self.revoked.map(Key::ApiKey) {
            writes.extend(view.get(&key).map(|stored| Write::delete(key, stored)));
        }
        if let Some((hash, key)) = &self.created {
            writes.push(Write::create(Key::ApiKey(*hash), Item::ApiKey(key.clone()), None));
        }
        if writes.is_empty() { Step::Reply(()) } else { Step::Commit { writes, reply: () } }
    }
}

/// Gives a task to another owner. False unless it still has the revision `rev`. `view` has the task.
///
/// A kept task takes its bytes along, even beyond the new owner's limit: a move loses nothing.
pub fn hand_over(view: &View, id: TaskId, rev: u64, new_owner: KeyHash, now: UnixMs) -> Step<bool> {
    let Some((stored, before)) = view.task(id).filter(|(stored, _)| stored.rev == rev) else {
        return Step::Reply(false);
    };
    let mut task = before.clone();
    task.owner = new_owner;
    let mut writes = Vec::new();
    // The library's room is the whole network's.
    if let Some(kept) = before.extras().kept.filter(|_| !before.is_in_library()) {
        let storages = [before.owner, new_owner].map(Key::Storage);
        if !storages.iter().all(|key| view.has_loaded(key)) {
            return Step::Load(LoadSpec::keys(storages));
        }
        let mut uncounted = task.clone();
        uncounted.extras_mut().kept = None;
        writes.push(keeping::storage(view, before, None, now));
        writes.push(keeping::storage(view, &uncounted, Some(kept), now));
    }
    writes.push(Write::replace(Key::Task(id), stored, Item::Task(task)));
    Step::Commit { writes, reply: true }
}
