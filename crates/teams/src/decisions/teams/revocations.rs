//! Finds what a network has revoked since a backup.

use std::collections::BTreeSet;

use sn17_core::bans::Bans;
use sn17_core::{Hotkey, TaskId, miner, ss58};

use super::FoundKey;
use crate::model::access::SMOKE_OWNER;
use crate::model::access_state::AccessState;
use crate::model::miner::member::{JoinedMember, Member};
use crate::model::team::Membership;

/// The changes that keep a restore from giving access back.
#[derive(Debug, Default)]
pub struct Revocations {
    changes: Vec<Change>,
    /// What the changes mean, for the operator.
    carried_over: BTreeSet<String>,
    /// What works after the restore, although it may have been revoked.
    unchecked: Vec<String>,
    /// Whether the network's latest state is unknown.
    may_lack_bans: bool,
}

/// One write to the restored network.
#[derive(Debug)]
pub enum Change {
    Key(FoundKey),
    RevokeLink(String),
    /// Removes a miner, or the invitation of a new miner.
    RemoveMember(String),
    ReplaceMinerKey(String, JoinedMember),
    CloseInvitation(String, JoinedMember),
    Unshare(TaskId),
    /// Takes a hotkey from the operator's metagraph.
    Deregister(Hotkey),
    /// The latest entry of each address.
    Bans(Bans),
}

impl Revocations {
    /// Compares a backup with the other stores of the same network, which may be older or newer than the backup.
    pub fn since(backup: &AccessState, others: &[AccessState]) -> Self {
        let mut found = Self::default();
        for other in others {
            let is_later = other.continues(backup);
            found.compare_keys(backup, other, is_later);
            found.compare_links(backup, other, is_later);
            found.compare_members(backup, other, is_later);
            // The next read of the chain corrects a roster that has come from there.
            if is_later && backup.roster.block.is_none() {
                found.compare_rosters(backup, other);
            }
        }
        found.compare_bans(backup, others);
        // Only the store that was restored last has seen the latest revocations.
        let last_restore = others.iter().map(|other| other.last_restore).max();
        let mut restored_last = others.iter().filter(|other| Some(other.last_restore) == last_restore);
        if !restored_last.any(|other| other.continues(backup)) {
            found.list_unchecked(backup);
            found.may_lack_bans = true;
        }
        found
    }

    pub fn changes(&self) -> &[Change] {
        &self.changes
    }

    pub const fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }

    /// The lines that tell the operator what stays revoked, and what to check. They contain no secret.
    pub fn report(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if !self.carried_over.is_empty() {
            lines.push("these changes since the backup are carried over:".to_owned());
            lines.extend(self.carried_over.iter().map(|line| format!("  {line}")));
        }
        if !self.unchecked.is_empty() {
            lines.push(
                "no later state of this network was found, so all of these work, even if you revoked them after the backup. \
                 Revoke them again with `sn17 keys revoke` or `sn17 miners remove`:"
                    .to_owned(),
            );
            lines.extend(self.unchecked.iter().map(|line| format!("  {line}")));
            lines.push("make sure that the admin key is not one that you have replaced".to_owned());
        }
        if self.may_lack_bans {
            lines.push("bans from after the backup may be lost: check `sn17 miners bans`".to_owned());
        }
        lines
    }

    fn add(&mut self, change: Change, meaning: String) {
        self.changes.push(change);
        self.carried_over.insert(meaning);
    }

    fn compare_keys(&mut self, backup: &AccessState, other: &AccessState, is_later: bool) {
        for (hash, later) in &other.memberships {
            let (hash, earlier) = (*hash, backup.membership(*hash));
            let revoked = later.revoked.as_ref().map(|revoked| &revoked.key);
            let Some(key) = revoked.or_else(|| other.keys.get(&hash)).filter(|_| earlier.revoked.is_none())
            else {
                continue;
            };
            // A key that joined its first team later has its tasks outside that team in the backup.
            let had_team =
                backup.memberships.values().any(|one| one.account == later.account && one.team.is_some());
            let membership = Membership { team: later.team.clone().filter(|_| had_team), ..later.clone() };
            let has_left_team = earlier.team != membership.team;
            let change = Change::Key(FoundKey { hash, key: key.clone(), membership });
            let name = key_name(&key.prefix, &key.owner);
            match (backup.keys.contains_key(&hash), revoked.is_some()) {
                (true, true) => self.add(change, format!("{name} is revoked")),
                // The record keeps the key revoked if a newer backup is restored next.
                (false, true) => self.changes.push(change),
                (true, false) if is_later && has_left_team => {
                    self.add(change, format!("{name} has left its team"));
                }
                (false, false) if backup.knows(later.account) => {
                    self.add(change, format!("{name} replaces an earlier key"));
                }
                (true | false, false) => {}
            }
        }
    }

    fn compare_links(&mut self, backup: &AccessState, other: &AccessState, is_later: bool) {
        for (id, link) in backup.links.iter().filter(|(_, link)| !link.is_used) {
            if other.links.get(id).map_or(is_later, |later| later.is_used) {
                let meaning = format!("{} is revoked or used", link_name(id, &link.owner));
                self.add(Change::RevokeLink(id.clone()), meaning);
            }
        }
        for (name, task) in &backup.pages {
            if is_later && !other.pages.contains_key(name) {
                self.add(Change::Unshare(*task), format!("the task {task} is not shared"));
            }
        }
    }

    fn compare_members(&mut self, backup: &AccessState, other: &AccessState, is_later: bool) {
        let joined = || other.members.values().filter_map(Member::joined);
        for (name, member) in &backup.members {
            let removal = || Change::RemoveMember(name.clone());
            match member {
                Member::Invited { proof, .. } => {
                    let is_used = joined().any(|later| later.proof == Some(*proof));
                    let is_withdrawn = is_later && other.members.get(name) != Some(member);
                    if is_used || is_withdrawn {
                        self.add(removal(), format!("the invitation of the miner {name} is revoked or used"));
                    }
                }
                // The miner may have been renamed.
                Member::Joined(earlier) => match joined().find(|later| later.hotkey == earlier.hotkey) {
                    Some(later) => self.compare_miner(name, earlier, later, is_later),
                    None if is_later => self.add(removal(), format!("the miner {name} is removed")),
                    None => {}
                },
                Member::Leaving { .. } => {}
            }
        }
    }

    fn compare_miner(&mut self, name: &str, earlier: &JoinedMember, later: &JoinedMember, is_later: bool) {
        let has_replaced = |new: &JoinedMember, old: &JoinedMember| {
            old.signing_key()
                .is_some_and(|key| new.signing_key() != Some(key) && new.former_keys.contains(&key))
        };
        // A miner that has returned to an earlier key seems to have replaced its key in both directions.
        let is_order_known = is_later || !has_replaced(earlier, later);
        let is_invitation_closed =
            is_later && earlier.new_link.is_some() && earlier.new_link != later.new_link;
        if is_order_known && has_replaced(later, earlier) {
            let change = Change::ReplaceMinerKey(name.to_owned(), later.clone());
            self.add(change, format!("the key of the miner {name} is replaced"));
        } else if is_invitation_closed {
            let change = Change::CloseInvitation(name.to_owned(), later.clone());
            self.add(change, format!("the invitation of the miner {name} is revoked or used"));
        }
    }

    fn compare_rosters(&mut self, backup: &AccessState, later: &AccessState) {
        let is_named = |hotkey| backup.members.values().any(|member| member.hotkey() == Some(hotkey));
        for hotkey in miner::departed(&backup.roster, &later.roster) {
            if !is_named(hotkey) {
                let meaning = format!("the hotkey {} has left the metagraph", ss58::encode(&hotkey));
                self.add(Change::Deregister(hotkey), meaning);
            }
        }
    }

    /// Each entry has its own time, so stores of any age and branch count.
    fn compare_bans(&mut self, backup: &AccessState, others: &[AccessState]) {
        let mut latest = backup.bans.clone();
        for other in others {
            latest.merge(&other.bans);
        }
        self.carried_over
            .extend(only_in(&latest, &backup.bans).map(|address| format!("{address} is banned")));
        self.carried_over
            .extend(only_in(&backup.bans, &latest).map(|address| format!("the ban of {address} is lifted")));
        if latest != backup.bans {
            self.changes.push(Change::Bans(latest));
        }
    }

    fn list_unchecked(&mut self, backup: &AccessState) {
        let keys = backup.keys.values().filter(|key| key.owner != SMOKE_OWNER);
        self.unchecked.extend(keys.map(|key| key_name(&key.prefix, &key.owner)));
        let links = backup.links.iter().filter(|(_, link)| !link.is_used);
        self.unchecked.extend(links.map(|(id, link)| link_name(id, &link.owner)));
        for (name, member) in &backup.members {
            let is_invited = member.joined().is_none_or(|joined| joined.new_link.is_some());
            self.unchecked.extend(member.hotkey().map(|_| format!("the miner {name}")));
            self.unchecked.extend(is_invited.then(|| format!("the invitation of the miner {name}")));
        }
        self.unchecked.retain(|name| {
            !self.carried_over.iter().any(|line| line.starts_with(&format!("{name} is revoked")))
        });
        if !backup.pages.is_empty() {
            self.unchecked.push(format!("shared pages: {}", backup.pages.len()));
        }
    }
}

/// The addresses that `bans` has banned, and `others` has not.
fn only_in(bans: &Bans, others: &Bans) -> impl Iterator<Item = String> {
    let addresses = bans.in_force().map(|(address, _)| address);
    addresses
        .filter(move |address| others.find(*address, None).is_none())
        .map(|address| ss58::encode(&address))
}

fn key_name(prefix: &str, owner: &str) -> String {
    format!("the API key {prefix} of {}", owner.escape_debug())
}

fn link_name(id: &str, owner: &str) -> String {
    format!("the login link {id} for {}", owner.escape_debug())
}
