//! Runs a decision as the use cases do: in a transaction that loads the items and records that the decision asks for.

use sn17_core::ledger::{LoadSpec, Step, View, Write};
use sn17_core::regime::Regime;
use sn17_domain::model::record::{RecordName, RecordWrite, Versioned};
use sn17_domain::transaction::{Changes, Decision, Interrupt, Snapshot, Transaction};

use super::{Fault, Season};

/// A decision that is not committed yet.
#[derive(PartialEq)]
pub(super) struct Decided<R> {
    /// The first load.
    pub(super) asked: LoadSpec,
    pub(super) writes: Vec<Write>,
    pub(super) records: Vec<RecordWrite>,
    pub(super) reply: R,
}

impl Season {
    pub(super) fn run_decision<R>(
        &self,
        decision: &impl Fn(&mut Transaction<'_>) -> Decision<R>,
    ) -> Result<Decided<R>, Fault> {
        let mut snapshot = Snapshot::default();
        let mut asked = match self.step(&snapshot, &View::default(), decision) {
            Step::Load(spec) => spec,
            Step::Commit { .. } | Step::Reply(_) => LoadSpec::default(),
        };
        loop {
            let (writes, outcome) =
                self.ledger.decide(self.now, asked.clone(), |items| self.step(&snapshot, items, decision))?;
            match outcome {
                Ok((records, reply)) => return Ok(Decided { asked, writes, records, reply }),
                Err(Interrupt::NeedsItems(spec) | Interrupt::NeedsExtraItems(spec)) => {
                    asked.keys.extend(spec.keys);
                }
                Err(Interrupt::NeedsRecords(names)) => {
                    snapshot
                        .records
                        .extend(names.iter().map(|name| (name.clone(), self.stored_record(name))));
                }
                Err(other @ (Interrupt::NeedsList(_) | Interrupt::Corrupt(_))) => {
                    return Err(Fault::Interrupted(other));
                }
            }
        }
    }

    fn step<R>(
        &self,
        snapshot: &Snapshot,
        items: &View,
        decision: &impl Fn(&mut Transaction<'_>) -> Decision<R>,
    ) -> Step<Decision<(Vec<RecordWrite>, R)>> {
        let competition = Regime::new(None);
        let mut tx = Transaction::new(snapshot, self.now, &self.setup.policy, &competition).with_items(items);
        match decision(&mut tx) {
            Ok(reply) => {
                let Changes { items: writes, records, .. } = tx.into_changes();
                Step::Commit { writes, reply: Ok((records, reply)) }
            }
            Err(Interrupt::NeedsItems(spec)) => Step::Load(spec),
            Err(other) => Step::Reply(Err(other)),
        }
    }

    pub(super) fn stored_record(&self, name: &RecordName) -> Option<Versioned<String>> {
        let last =
            self.records.get(name).filter(|last| last.expires.is_none_or(|expires| self.now < expires))?;
        Some(Versioned { rev: last.next_rev(), value: last.json.clone()? })
    }

    /// Whether the record is still as the decision has read it.
    pub(super) fn is_current(&self, write: &RecordWrite) -> bool {
        self.stored_record(&(write.kind, write.id.clone())).map(|stored| stored.rev) == write.expect
    }
}
