//! Registering and deregistering miners, and the figures that a miner is shown.

pub mod activity;
pub mod excuses;
pub mod sessions;
pub mod shortfalls;
pub mod track_record;

use serde::Serialize;

use crate::index::OpenPosition;
use crate::ledger::{Stored, View};
use crate::policy::Policy;
use crate::state::{Assignment, Item, Key, Neuron, Record, Roster, Session, TaskKind};
use crate::task::parts::{self, Part};
use crate::transaction::{Decision, Transaction};
use crate::window::RewardRules;
use crate::{Hotkey, UnixMs, duel};

/// A miner's figures, which are part of every reply to a submission.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Figures {
    /// Moving average of accepted scores.
    pub average_score: f64,
    /// Number of accepted results in the reward window.
    pub accepted: usize,
    /// Duel rating.
    pub rating: f64,
    /// RW-1: rating × accepted results in (now − 4 h, now].
    pub reward: f64,
    /// The miner gets no task before this time, in Unix seconds; 0 for no cooldown.
    pub cooldown_until: u64,
}

impl Figures {
    /// The figures of a miner at `now`.
    pub fn of(session: &Session, record: &Record, now: UnixMs, policy: &Policy) -> Self {
        let rating = record.paid_rating(now, policy);
        Self {
            average_score: record.average_score,
            accepted: record.accepted.count(now, &policy.rewards),
            rating,
            reward: record.accepted.reward(rating, now, &policy.rewards),
            cooldown_until: session.cooldown_until,
        }
    }
}

impl Record {
    /// The record of a newly registered miner.
    pub fn fresh(policy: &Policy) -> Self {
        Self::new(policy.glicko.initial, policy.rewards.average_initial)
    }

    /// When the last result was received that synthetic models may have scored, in Unix seconds; 0 if there is none.
    pub(crate) fn last_synthetic_secs(&self) -> u64 {
        self.last_synthetic.or(self.accepted.accepted_secs().last().copied()).unwrap_or_default()
    }

    /// Whether the reward at `now` may come from a result that synthetic models have scored.
    pub fn has_synthetic_reward(&self, now: UnixMs, rules: &RewardRules) -> bool {
        self.last_synthetic_secs().saturating_add(rules.window_secs) > now.secs()
    }
}

impl Session {
    /// The session of a newly registered miner.
    pub fn fresh(neuron: &Neuron, strong: bool) -> Self {
        Self {
            uid: neuron.uid,
            strong,
            stake: neuron.stake,
            assignment: None,
            cooldown_until: 0,
            violations: 0,
            violation_at: UnixMs(0),
            last_pull: UnixMs(0),
            duels: Vec::new(),
            passes: 0,
            passes_at: UnixMs(0),
            cursor: None,
            is_key_replaced: false,
            respites: Vec::new(),
        }
    }

    /// The session after this task has been assigned at `now`.
    #[must_use]
    pub fn holding(mut self, assignment: Assignment, cursor: Option<OpenPosition>, now: UnixMs) -> Self {
        self.last_pull = now;
        // The next waiting duel stays on the list only if the task is a client's. Otherwise it is either this very task
        // or, since duels come before synthetic tasks, no longer available.
        let offered = self.next_duel(now).map(|pending| pending.nonce);
        let is_gone = !matches!(assignment.kind, TaskKind::Organic);
        self.duels.retain(|pending| now < pending.pull_until && !(is_gone && offered == Some(pending.nonce)));
        self.assignment = Some(assignment);
        self.cursor = cursor;
        self
    }
}

impl View {
    /// A miner's session, with its stored row.
    pub fn session(&self, hotkey: &Hotkey) -> Option<(&Stored, &Session)> {
        let stored = self.get(&Key::Session(*hotkey))?;
        let Item::Session(session) = &stored.item else {
            return None;
        };
        Some((stored, session))
    }

    /// A miner's record, with its stored row.
    pub fn record(&self, hotkey: &Hotkey) -> Option<(&Stored, &Record)> {
        let stored = self.get(&Key::Record(*hotkey))?;
        let Item::Record(record) = &stored.item else {
            return None;
        };
        Some((stored, record))
    }

    /// The roster last applied, with its stored row.
    pub fn roster(&self) -> Option<(&Stored, &Roster)> {
        let stored = self.get(&Key::Roster)?;
        let Item::Roster(roster) = &stored.item else {
            return None;
        };
        Some((stored, roster))
    }
}

/// The uids of the strong miners: the `count` neurons of highest incentive; among equals, those with the higher uid.
pub fn strong_uids(neurons: &[Neuron], count: usize) -> Vec<u16> {
    let mut ranked: Vec<&Neuron> = neurons.iter().collect();
    ranked.sort_by(|a, b| b.incentive.total_cmp(&a.incentive).then(b.uid.cmp(&a.uid)));
    let mut uids: Vec<u16> = ranked.iter().take(count).map(|neuron| neuron.uid).collect();
    uids.sort_unstable();
    uids
}

impl Roster {
    /// Whether this roster is older than another one: both were read from the chain, and the other at a later block. A
    /// roster supplied by an operator is never older or newer, so it applies until the chain is read again.
    pub fn is_older_than(&self, other: &Self) -> bool {
        matches!((self.block, other.block), (Some(own), Some(others)) if own < others)
    }
}

/// The hotkeys of `old` that are missing from `new`, and must be deregistered. A hotkey with a new uid has not departed: the
/// chain renumbers the remaining hotkeys when an owner trims the subnet.
pub fn departed(old: &Roster, new: &Roster) -> Vec<Hotkey> {
    let has_left = |neuron: &&Neuron| new.neurons.iter().all(|other| other.hotkey != neuron.hotkey);
    old.neurons.iter().filter(has_left).map(|neuron| neuron.hotkey).collect()
}

/// Updates or creates the session of a registered neuron. A miner that returns before its record has expired keeps that record.
pub fn register(tx: &mut Transaction<'_>, neuron: &Neuron, strong: bool) -> Decision<()> {
    register_with(tx, neuron, strong, |_| {})
}

/// Like [`register`], with a further change of the session.
pub fn register_with(
    tx: &mut Transaction<'_>,
    neuron: &Neuron,
    strong: bool,
    change: impl FnOnce(&mut Session),
) -> Decision<()> {
    let Neuron { uid, hotkey, stake, .. } = *neuron;
    let view = tx.load_keys([Key::Session(hotkey), Key::Record(hotkey)])?;
    let stored = view.session(&hotkey).map(|(_, session)| session);
    let mut session = match stored {
        Some(stored) => {
            // When `strong` changes, so do the tasks that the miner may take, and some may lie before its cursor.
            let cursor = stored.cursor.filter(|_| stored.strong == strong);
            Session { uid, strong, stake, cursor, ..stored.clone() }
        }
        None => Session::fresh(neuron, strong),
    };
    change(&mut session);
    if stored != Some(&session) {
        tx.put_session(hotkey, session);
    }
    match view.record(&hotkey) {
        None => _ = tx.create_item(Key::Record(hotkey), Item::Record(Record::fresh(tx.policy))),
        Some((stored, _)) if stored.expires.is_some() => set_record_expiry(tx, hotkey, None)?,
        Some(_) => {}
    }
    Ok(())
}

/// Ends the session of a miner that has left the metagraph. Its record and history expire together with its verdicts (RW-3), so
/// that a slip in the metagraph erases no earnings, and registering again resets no rating.
pub fn deregister(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<()> {
    let view = tx.load_keys([Key::Session(hotkey), Key::Record(hotkey), Key::History(hotkey)])?;
    end_session(tx, hotkey)?;
    if view.record(&hotkey).is_some_and(|(stored, _)| stored.expires.is_none()) {
        set_record_expiry(tx, hotkey, Some(tx.now.plus_secs(tx.policy.history.lifetime_secs)))?;
    }
    Ok(())
}

/// Ends a miner's session, and deletes its record and history.
pub fn remove(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<()> {
    tx.load_keys([Key::Session(hotkey), Key::Record(hotkey), Key::History(hotkey)])?;
    end_session(tx, hotkey)?;
    tx.delete_item(Key::Record(hotkey));
    tx.delete_item(Key::History(hotkey));
    Ok(())
}

/// Finishes the miner's part of a client's task. A duel that the miner is working on ends without a verdict.
fn end_session(tx: &mut Transaction<'_>, hotkey: Hotkey) -> Decision<()> {
    if let Some(held) = tx.session(hotkey)?.and_then(|session| session.assignment.as_ref()) {
        match held.kind {
            TaskKind::Organic => drop(parts::finish(tx, held.task, Part::abandoned(hotkey))?),
            TaskKind::Duel(nonce) => duel::void(tx, nonce, "a miner has left the subnet".to_owned())?,
            TaskKind::Synthetic => {}
        }
    }
    tx.delete_item(Key::Session(hotkey));
    Ok(())
}

/// Sets the expiry of a miner's record and history.
fn set_record_expiry(tx: &mut Transaction<'_>, hotkey: Hotkey, expiry: Option<UnixMs>) -> Decision<()> {
    let keys = [Key::Record(hotkey), Key::History(hotkey)];
    let view = tx.load_keys(keys)?;
    for key in keys {
        if let Some(stored) = view.get(&key) {
            tx.put_item(key, stored.item.clone()).with_expiry(expiry);
        }
    }
    Ok(())
}

/// Stores the roster that has been applied, unless one of a later block is already stored.
pub fn note_roster(tx: &mut Transaction<'_>, roster: &Roster) -> Decision<()> {
    let noted = tx.load_keys([Key::Roster])?.roster();
    if noted.is_none_or(|(_, noted)| roster != noted && !roster.is_older_than(noted)) {
        tx.put_item(Key::Roster, Item::Roster(roster.clone()));
    }
    Ok(())
}
