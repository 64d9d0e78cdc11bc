//! Whether the chain applies the weights that a validator commits.
//!
//! With commit and reveal, the chain counts a validator as active from its commit on, and drops a reveal that fails without telling
//! anybody. A reveal that succeeds leaves two traces: the validator's row of weights changes, and the block has an event.

use serde::{Deserialize, Serialize};

use crate::UnixMs;

/// Seconds from one block to the next.
pub const BLOCK_SECS: u64 = 12;

/// A validator's weights in the chain's storage: pairs of a uid and its weight.
pub type Row = Vec<(u16, u16)>;

/// What the chain says about one validator's weights at one block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reading {
    /// The block's number.
    pub block: u64,
    /// When the block was made.
    pub made_at: UnixMs,
    /// The block at which the validator last set or committed weights, or else registered.
    pub last_update: u64,
    /// Blocks after `last_update` from which consensus ignores the validator.
    pub activity_cutoff: u64,
    /// The first block of the current epoch.
    pub epoch_block: u64,
    /// The block at which the commit of `last_update` is to be revealed. None if the subnet takes weights in plain text.
    pub due_block: Option<u64>,
    /// The likeliest reason for which the chain would drop a reveal, with its remedy.
    pub likely_cause: String,
    /// None if the node did not answer.
    pub traces: Option<Traces>,
}

/// What commits and reveals have left on the chain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Traces {
    /// The weights that miners are paid by.
    pub row: Row,
    /// False if the validator has sent no weights since it registered.
    pub has_sent: bool,
    /// What the events around the start of the current epoch say.
    pub event: RevealEvent,
    /// The round of drand whose key a commit that is due still waits for.
    pub awaited_round: Option<u64>,
}

/// Whether the chain has announced a reveal of the validator's weights.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RevealEvent {
    /// It has, at this block.
    At(u64),
    /// It has not.
    Absent,
    /// The node no longer has those events.
    Unknown,
}

/// What is known after a series of readings. It is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watch {
    /// The block at which weights were last seen to be applied.
    pub applied_block: Option<u64>,
    /// Why a commit that is due has not been applied.
    pub problem: Option<String>,
    first_block: u64,
    last_block: u64,
    row: Option<Row>,
    /// The oldest commit since `applied_block`. Later ones must not hide that it is overdue.
    pending: Option<Commit>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Commit {
    block: u64,
    due_block: u64,
    /// Remembered, since nodes forget the events that show it.
    is_dropped: bool,
}

impl Reading {
    /// When an earlier block was made, if all blocks since were on time.
    pub const fn time_of(&self, block: u64) -> UnixMs {
        let age_ms = self.block.saturating_sub(block).saturating_mul(BLOCK_SECS * 1000);
        UnixMs(self.made_at.0.saturating_sub(age_ms))
    }
}

impl Watch {
    /// Adds a reading to what was known before.
    pub fn after(before: Option<Self>, reading: &Reading) -> Self {
        // Block numbers only fall if the operator has named another chain.
        let before = before.filter(|before| before.first_block <= reading.block);
        let mut watch = before.unwrap_or(Self {
            applied_block: None,
            problem: None,
            first_block: reading.block,
            last_block: reading.block,
            row: None,
            pending: None,
        });
        let Some(traces) = &reading.traces else { return watch };
        watch.applied_block = watch.last_applied(reading, traces);
        watch.pending = watch.oldest_pending(reading, traces);
        let overdue = watch.pending.as_mut().filter(|commit| commit.due_block <= reading.epoch_block);
        watch.problem = overdue.map(|commit| commit.explain(reading, traces));
        watch.row = Some(traces.row.clone());
        watch.last_block = reading.block;
        watch
    }

    /// Whether to raise the alarm: no weights were applied for half of the activity cutoff, or the chain has dropped a reveal and has no
    /// earlier weights to pay by.
    pub fn is_alarming(&self, reading: &Reading) -> bool {
        let pays_nobody = self.row.as_ref().is_some_and(Vec::is_empty);
        let is_dropped = self.pending.is_some_and(|commit| commit.is_dropped);
        if pays_nobody && is_dropped {
            return true;
        }
        // The cutoff counts from the commit, which comes before its reveal.
        let fresh_at = self.applied_block.unwrap_or(self.first_block).min(reading.last_update);
        reading.block.saturating_sub(fresh_at) >= reading.activity_cutoff / 2
    }

    fn last_applied(&self, reading: &Reading, traces: &Traces) -> Option<u64> {
        if traces.row.is_empty() {
            return None;
        }
        if reading.due_block.is_none() {
            return Some(reading.last_update);
        }
        let by_event = match traces.event {
            RevealEvent::At(block) => Some(block),
            RevealEvent::Absent | RevealEvent::Unknown => None,
        };
        let is_new_row = self.row.as_ref().is_some_and(|old| is_replaced(old, &traces.row));
        let is_new_epoch = reading.epoch_block > self.last_block;
        let by_row = is_new_row.then_some(if is_new_epoch { reading.epoch_block } else { reading.block });
        self.applied_block.max(by_event).max(by_row)
    }

    fn oldest_pending(&self, reading: &Reading, traces: &Traces) -> Option<Commit> {
        let due_block = reading.due_block.filter(|_| traces.has_sent)?;
        // A reveal before the first reading may have made the row that is there.
        let can_be_judged = due_block > self.first_block || traces.row.is_empty();
        let latest =
            can_be_judged.then_some(Commit { block: reading.last_update, due_block, is_dropped: false });
        let is_open = |commit: &Commit| self.applied_block.is_none_or(|applied| applied <= commit.block);
        self.pending.into_iter().chain(latest).find(is_open)
    }
}

impl Commit {
    /// Says why this overdue commit was not applied, and notes if it was dropped.
    fn explain(&mut self, reading: &Reading, traces: &Traces) -> String {
        let weights = format!("the weights committed at block {}", self.block);
        if let Some(round) = traces.awaited_round.filter(|_| !self.is_dropped) {
            return format!(
                "{weights} are late: the chain lacks round {round} of drand, and waits for it until the epoch ends"
            );
        }
        self.is_dropped |= traces.row.is_empty() || traces.event == RevealEvent::Absent;
        if !self.is_dropped {
            return format!(
                "{weights} have changed nothing, and the node no longer knows whether they were revealed: read the chain \
                 at least every 30 minutes, or from an archive node"
            );
        }
        let effect = if traces.row.is_empty() { "has no weights to pay by" } else { "pays by older weights" };
        format!("the chain has dropped {weights}, and {effect}: {}", reading.likely_cause)
    }
}

/// Whether the validator has written a new row. The chain itself sets a weight to 0 when its uid goes to another miner.
fn is_replaced(old: &[(u16, u16)], new: &[(u16, u16)]) -> bool {
    let is_kept = |(old, new): (&(u16, u16), &(u16, u16))| new == old || *new == (old.0, 0);
    old.len() != new.len() || !old.iter().zip(new).all(is_kept)
}
