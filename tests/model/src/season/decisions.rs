//! Every decision of an eventful season: counted by what came of it, and hashed with all that it wrote and answered.

use std::collections::BTreeMap;
use std::fmt::{Debug, Write as _};
use std::ops::Range;

use crate::digest::EncodingError;
use serde::Serialize;
use sn17_core::Hotkey;
use sn17_core::duel::Ruled;
use sn17_core::ledger::{Change, Write};
use sn17_core::miner::Figures;
use sn17_core::pull::PullReply;
use sn17_core::record::RecordWrite;
use sn17_core::state::{Duel, DuelNonce, DuelState, Item, SubmissionState, Task, TaskKind, TaskState};
use sn17_core::submit::SubmitReply;

/// An hour of a season; two hosts that have come to the same one have decided everything alike up to its end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hour {
    /// Decisions made in it.
    pub decisions: u64,
    /// The hash of what every decision since the beginning wrote, caused and answered, with all bits of its floats.
    pub outcomes: blake3::Hash,
    /// The hash of the whole state at its end.
    pub state: blake3::Hash,
}

/// What the decisions of a season have come to so far.
#[derive(Debug, Default)]
pub(super) struct Decisions {
    /// By kind and by what came of them.
    pub(super) counts: BTreeMap<(&'static str, &'static str), u64>,
    pub(super) hours: Vec<Hour>,
    /// Since the last full hour.
    decisions: u64,
    outcomes: blake3::Hasher,
    /// The hours whose decisions are written down.
    pub(super) traced: Range<usize>,
    pub(super) trace: String,
}

impl Decisions {
    pub(super) fn note<R: Answer>(
        &mut self,
        kind: &'static str,
        writes: &[Write],
        records: &[RecordWrite],
        reply: &R,
    ) -> Result<(), EncodingError> {
        let name = if writes.is_empty() && !records.is_empty() { "done" } else { reply.name(writes) };
        let records: Vec<_> = records.iter().map(|record| (record.kind, &record.id, &record.json)).collect();
        *self.counts.entry((kind, name)).or_default() += 1;
        // Postcard writes a float as its 64 bits.
        let outcome = postcard::to_vec(&(kind, writes, &records, reply))?;
        self.outcomes.update(&outcome);
        if self.traced.contains(&self.hours.len()) {
            let (hour, number, hash) = (self.hours.len(), self.decisions, blake3::hash(&outcome));
            // Writing to a string cannot fail.
            let _ = writeln!(self.trace, "hour {hour}, decision {number}: {kind}, {name}");
            let _ = writeln!(self.trace, "{writes:#?}\n{records:#?}\n{reply:#?}\nBLAKE3 {hash}\n");
        }
        self.decisions += 1;
        Ok(())
    }

    pub(super) fn close_hour(&mut self, state: blake3::Hash) {
        let decisions = std::mem::take(&mut self.decisions);
        self.hours.push(Hour { decisions, outcomes: self.outcomes.finalize(), state });
    }
}

/// What a decision answers.
pub(super) trait Answer: Debug + PartialEq + Serialize {
    /// What came of the decision, in a few words.
    fn name(&self, writes: &[Write]) -> &'static str;
}

impl Answer for () {
    fn name(&self, writes: &[Write]) -> &'static str {
        if writes.is_empty() { "nothing to do" } else { duel(writes).map_or("done", duel_name) }
    }
}

/// The task whose results are to be reviewed.
impl Answer for Option<Task> {
    fn name(&self, writes: &[Write]) -> &'static str {
        if self.is_some() { "to be reviewed" } else { ().name(writes) }
    }
}

impl Answer for bool {
    fn name(&self, writes: &[Write]) -> &'static str {
        let submission = items(writes).find_map(|item| {
            let Item::Submission(submission) = item else { return None };
            Some(submission_name(&submission.state))
        });
        submission.map_or("nothing to do", |name| if *self { name } else { "postponed" })
    }
}

impl Answer for Option<DuelNonce> {
    fn name(&self, writes: &[Write]) -> &'static str {
        match self {
            Some(_) => "made",
            None if writes.is_empty() => "nothing to do",
            None => "begun",
        }
    }
}

impl Answer for Ruled {
    fn name(&self, writes: &[Write]) -> &'static str {
        match self {
            Self::Now => duel(writes).map_or("done", duel_name),
            Self::Before => "nothing to do",
        }
    }
}

impl Answer for PullReply {
    fn name(&self, writes: &[Write]) -> &'static str {
        match self {
            Self::Unregistered { .. } => "unregistered",
            Self::OnCooldown { .. } if writes.is_empty() => "on cooldown",
            Self::OnCooldown { .. } => "violation or withheld task",
            Self::Task { .. } => match assigned_kind(writes) {
                None => "the same task",
                Some(TaskKind::Synthetic) => "a synthetic task",
                Some(TaskKind::Duel(_)) => "a duel",
                Some(TaskKind::Organic) => "an organic task",
            },
        }
    }
}

impl Answer for SubmitReply {
    fn name(&self, _: &[Write]) -> &'static str {
        match self {
            Self::Unregistered => "unregistered",
            Self::NoTask => "no task",
            Self::Ignored { .. } => "ignored",
            Self::Closed => "closed",
            Self::Taken { again: true, .. } => "taken before",
            Self::Taken { submission, .. } => submission_name(&submission.state),
        }
    }
}

/// Who has left since the last metagraph, and who is strong in the new one.
impl Answer for (Vec<Hotkey>, Vec<u16>) {
    fn name(&self, _: &[Write]) -> &'static str {
        "compared"
    }
}

/// What a miner is told about itself.
impl Answer for Option<Figures> {
    fn name(&self, _: &[Write]) -> &'static str {
        if self.is_some() { "told" } else { "absent" }
    }
}

/// What a client reads of its task: how it stands, and whose results there are, best first.
impl Answer for Option<(TaskState, Vec<Hotkey>)> {
    fn name(&self, _: &[Write]) -> &'static str {
        match self {
            None => "absent",
            Some((TaskState::Open, _)) => "open",
            Some((TaskState::Success { .. }, _)) => "success",
            Some((TaskState::Failure { .. } | TaskState::Cancelled { .. }, _)) => "failure",
        }
    }
}

fn items(writes: &[Write]) -> impl Iterator<Item = &Item> {
    writes.iter().filter_map(|write| match &write.change {
        Change::Put(item, _) => Some(item),
        Change::Delete => None,
    })
}

fn assigned_kind(writes: &[Write]) -> Option<TaskKind> {
    items(writes).find_map(|item| {
        let Item::Session(session) = item else { return None };
        Some(session.assignment.as_ref()?.kind)
    })
}

fn duel(writes: &[Write]) -> Option<&Duel> {
    items(writes).find_map(|item| if let Item::Duel(duel) = item { Some(duel) } else { None })
}

const fn duel_name(duel: &Duel) -> &'static str {
    match duel.state {
        DuelState::Open => "open",
        DuelState::Awaiting { .. } => "to be judged",
        DuelState::Judged { .. } => "judged",
        DuelState::Void { .. } => "void",
    }
}

const fn submission_name(state: &SubmissionState) -> &'static str {
    match state {
        SubmissionState::Submitted { .. } => "to be scored",
        SubmissionState::Accepted(_) => "accepted",
        SubmissionState::Rejected { .. } => "rejected",
        SubmissionState::Empty => "empty",
        SubmissionState::Failed { .. } => "failed",
    }
}
