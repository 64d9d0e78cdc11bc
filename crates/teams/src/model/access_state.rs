//! Who has access to a network, as one of its stores or backups says.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sn17_core::bans::Bans;
use sn17_core::ledger::Stored;
use sn17_core::record::{CorruptRecord, Record, parse};
use sn17_core::state::{ApiKey, Item, Key, KeyHash, Roster, ShareName};
use sn17_core::{TaskId, UnixMs};

use crate::model::access::{LoginLink, SMOKE_OWNER, key_of_membership};
use crate::model::miner::member::Member;
use crate::model::team::Membership;
use crate::model::uptime::Uptime;

/// The API keys, login links, miners, bans and shared pages that have not expired.
#[derive(Debug, Default)]
pub struct AccessState {
    now: UnixMs,
    /// The valid keys.
    pub(crate) keys: BTreeMap<KeyHash, ApiKey>,
    pub(crate) memberships: BTreeMap<KeyHash, Membership>,
    pub(crate) links: BTreeMap<String, LoginLink>,
    pub(crate) members: BTreeMap<String, Member>,
    pub(crate) pages: BTreeMap<ShareName, TaskId>,
    pub(crate) bans: Bans,
    pub(crate) roster: Roster,
    roster_revision: u64,
    /// When the network last ran or changed a key. No deletion lowers this time.
    active_at: UnixMs,
    pub(crate) last_restore: LastRestore,
}

/// The restore that has filled a store. Each restore starts a new branch of the network's history, and backups carry this record,
/// so the record tells whether a store and a backup are on the same branch. The default stands for the network's first store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LastRestore {
    pub at: UnixMs,
}

impl Record for LastRestore {
    const KIND: &'static str = "last-restore";
}

/// The time in a stored [`Uptime`].
#[derive(Deserialize)]
struct Heartbeat {
    seen: UnixMs,
}

impl AccessState {
    pub fn new(now: UnixMs) -> Self {
        Self { now, ..Self::default() }
    }

    pub fn add_item(&mut self, key: Key, stored: &Stored) {
        match (key, &stored.item) {
            (Key::ApiKey(hash), Item::ApiKey(key)) => {
                // A smoke test's key leaves no record when it is revoked.
                if key.owner != SMOKE_OWNER {
                    self.note_activity(key.created);
                }
                self.keys.insert(hash, key.clone());
            }
            (Key::Share(name), Item::Share(task)) if !stored.is_expired(self.now) => {
                self.pages.insert(name, *task);
            }
            (_, Item::Roster(roster)) => {
                self.roster.clone_from(roster);
                self.roster_revision = stored.rev;
            }
            (_, Item::Leaderboard(leaderboard)) => self.note_activity(leaderboard.taken),
            _ => {}
        }
    }

    /// # Errors
    /// If a record that grants or revokes access is damaged.
    pub fn add_record(
        &mut self,
        kind: &str,
        id: &str,
        json: &str,
        expires: Option<UnixMs>,
    ) -> Result<(), CorruptRecord> {
        if kind == Uptime::KIND {
            self.note_activity(
                serde_json::from_str::<Heartbeat>(json).map(|beat| beat.seen).unwrap_or_default(),
            );
        }
        if expires.is_some_and(|at| at <= self.now) {
            return Ok(());
        }
        if kind == LoginLink::KIND {
            self.links.insert(id.to_owned(), parse(id, json)?);
        } else if kind == LastRestore::KIND {
            self.last_restore = parse(id, json)?;
        } else if kind == Bans::KIND {
            self.bans = parse(id, json)?;
        } else if kind == Member::KIND {
            self.members.insert(id.to_owned(), parse(id, json)?);
        } else if kind == Membership::KIND
            && let Some(hash) = key_of_membership(id)
        {
            let membership: Membership = parse(id, json)?;
            self.note_activity(membership.revoked.as_ref().map(|revoked| revoked.at).unwrap_or_default());
            self.memberships.insert(hash, membership);
        }
        Ok(())
    }

    /// Whether this state has come from `backup`, so that what it lacks was removed. A store that is older than the backup, or
    /// is on another branch, lacks things that it never had.
    pub(crate) fn continues(&self, backup: &Self) -> bool {
        let is_known = |(hash, key): (&KeyHash, &ApiKey)| key.owner == SMOKE_OWNER || self.knows(*hash);
        self.last_restore == backup.last_restore
            && self.active_at >= backup.active_at
            && self.roster_revision >= backup.roster_revision
            && backup.keys.iter().all(is_known)
    }

    pub(crate) fn knows(&self, key: KeyHash) -> bool {
        self.keys.contains_key(&key) || self.memberships.contains_key(&key)
    }

    pub(crate) fn membership(&self, key: KeyHash) -> Membership {
        self.memberships.get(&key).cloned().unwrap_or(Membership::alone(key))
    }

    fn note_activity(&mut self, at: UnixMs) {
        self.active_at = self.active_at.max(at);
    }
}
