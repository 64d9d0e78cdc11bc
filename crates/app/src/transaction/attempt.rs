//! One attempt to commit a decision.
//!
//! A ledger loads only items for a decision. This module therefore runs the decision outside the ledger until the decision has
//! the records that it needs, and inside the ledger to load items and to commit.

use std::sync::Arc;

use futures_util::future::try_join_all;
use parking_lot::Mutex;
use sn17_core::UnixMs;
use sn17_core::ledger::{DecisionId, LoadSpec, Step, Stored, View};
use sn17_core::policy::Policy;
use sn17_core::record::RecordWrite;
use sn17_core::transaction::event::Event;
use sn17_core::transaction::{Changes, Decision, Interrupt, Snapshot, Transaction};

use crate::ports::{Ledger, PortError, PortErrorKind, PortResult};
use crate::retry::Attempt;

/// The source of the decisions' ids.
pub(super) type Random<'a> = &'a (dyn Fn() -> u128 + Sync);
pub(super) type ErasedDecision = Box<dyn Fn(&mut Transaction<'_>) -> Decision<()> + Send + Sync>;

/// A decision with its fixed inputs.
pub(super) struct Decider {
    pub(super) decide: ErasedDecision,
    pub(super) now: UnixMs,
    pub(super) policy: Arc<Policy>,
}

/// How the last run inside the ledger ended.
enum Outcome {
    Finished {
        events: Vec<Event>,
        writes_records: bool,
    },
    /// The decision continues outside the ledger, with these items.
    Loaded(View),
    Outdated,
}

pub(super) async fn run(
    ledger: &dyn Ledger,
    random: Random<'_>,
    decider: &Arc<Decider>,
) -> PortResult<Attempt<Vec<Event>>> {
    let now = decider.now;
    let mut snapshot = Snapshot::default();
    // Each pass that does not return adds to the snapshot something that the decision lacked, so the loop ends.
    loop {
        let missing_items = match decider.run(&snapshot, &snapshot.items) {
            Ok(changes) if needs_ledger(&changes) => LoadSpec::default(),
            Ok(changes) => return write_single_record(ledger, now, changes).await,
            Err(Interrupt::NeedsItems(spec) | Interrupt::NeedsExtraItems(spec)) => spec,
            Err(Interrupt::NeedsRecords(names)) => {
                let values =
                    try_join_all(names.iter().map(|(kind, id)| ledger.read_record(now, kind, id))).await?;
                snapshot.records.extend(names.into_iter().zip(values));
                continue;
            }
            Err(Interrupt::NeedsList(kind)) => {
                snapshot.lists.insert(kind, ledger.list_records(now, kind).await?);
                continue;
            }
            Err(Interrupt::Corrupt(error)) => return Err(error.into()),
        };
        match run_in_ledger(
            ledger,
            DecisionId(random()),
            Arc::clone(decider),
            snapshot.clone(),
            missing_items,
        )
        .await?
        {
            Outcome::Finished { events, .. } => return Ok(Attempt::Done(events)),
            Outcome::Outdated => return Ok(Attempt::Outdated),
            Outcome::Loaded(items) => snapshot.items = items,
        }
    }
}

/// A single record is written without the ledger's transaction, which would cost twice as much on `DynamoDB`.
const fn needs_ledger(changes: &Changes) -> bool {
    !changes.items.is_empty() || changes.records.len() > 1
}

async fn write_single_record(
    ledger: &dyn Ledger,
    now: UnixMs,
    mut changes: Changes,
) -> PortResult<Attempt<Vec<Event>>> {
    if let Some(write) = changes.records.pop()
        && !ledger.write_record(now, write).await?
    {
        return Ok(Attempt::Outdated);
    }
    Ok(Attempt::Done(changes.events))
}

async fn run_in_ledger(
    ledger: &dyn Ledger,
    id: DecisionId,
    decider: Arc<Decider>,
    snapshot: Snapshot,
    mut load: LoadSpec,
) -> PortResult<Outcome> {
    load.keys.retain(|key| !snapshot.items.has_loaded(key));
    load.keys.extend(snapshot.items.items().map(|(key, _)| *key));
    let now = decider.now;
    let last_outcome = Arc::new(Mutex::new(None));
    let outcome_slot = Arc::clone(&last_outcome);
    let decide = Box::new(move |items: &View| decider.step(id, &snapshot, items, &mut outcome_slot.lock()));
    let result = ledger.transact(id, now, load, decide).await;
    let outcome = last_outcome.lock().take();
    match (result, outcome) {
        (Ok(()), Some(outcome)) => Ok(outcome),
        (Ok(()), None) => {
            Err(PortError::new(PortErrorKind::Corrupt, "the ledger returned without a decision"))
        }
        // The ledger retries conflicts on items itself, but it cannot reload a record.
        (Err(error), Some(Outcome::Finished { writes_records: true, .. }))
            if error.kind == PortErrorKind::Conflict =>
        {
            Ok(Outcome::Outdated)
        }
        (Err(error), _) => Err(error),
    }
}

impl Decider {
    fn run(&self, snapshot: &Snapshot, items: &View) -> Decision<Changes> {
        let mut tx = Transaction::new(snapshot, self.now, &self.policy).with_items(items);
        (self.decide)(&mut tx)?;
        Ok(tx.into_changes())
    }

    /// Runs the decision on the items that the ledger has loaded.
    fn step(
        &self,
        id: DecisionId,
        snapshot: &Snapshot,
        items: &View,
        outcome: &mut Option<Outcome>,
    ) -> Step<Vec<RecordWrite>> {
        if outcome.is_some() && items.items().any(|(_, item)| item.is_some_and(|item| item.decision == id)) {
            // The previous run was committed, and the ledger's response was lost. That run's reply and events stand.
            return Step::Reply(Vec::new());
        }
        if snapshot.items.items().any(|(key, seen)| seen.map(version) != items.get(key).map(version)) {
            // The records were loaded for an older version of an item, and may have changed with the item.
            *outcome = Some(Outcome::Outdated);
            return Step::Reply(Vec::new());
        }
        match self.run(snapshot, items) {
            Err(Interrupt::NeedsItems(spec)) => return Step::Load(spec),
            Ok(changes) if needs_ledger(&changes) => {
                *outcome = Some(Outcome::Finished {
                    events: changes.events,
                    writes_records: !changes.records.is_empty(),
                });
                return Step::Commit { writes: changes.items, reply: changes.records };
            }
            Ok(changes) if changes.records.is_empty() => {
                *outcome = Some(Outcome::Finished { events: changes.events, writes_records: false });
            }
            Ok(_) | Err(_) => *outcome = Some(Outcome::Loaded(items.clone())),
        }
        Step::Reply(Vec::new())
    }
}

const fn version(item: &Stored) -> (u64, DecisionId) {
    (item.rev, item.decision)
}
