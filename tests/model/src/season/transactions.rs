//! Runs and commits a decision as the use cases do: in a transaction that loads the items and records that the decision asks for.

use sn17_core::TaskId;
use sn17_core::ledger::{DecisionId, LoadSpec, View, Write};
use sn17_core::record::RecordWrite;
use sn17_core::state::{Key, Task};
use sn17_core::transaction::event::Event as FollowUp;
use sn17_core::transaction::in_memory::{self, State as _};
use sn17_core::transaction::{Changes, Decision, Transaction};

use super::decisions::Answer;
use super::{Event, Fault, Season};
use crate::laws::Before;
use crate::ledger::Committed;

/// A decision that loses so many races in a row is a fault of the simulation.
pub(super) const ATTEMPTS_MAX: u8 = 3;

/// A decision that is not committed yet.
#[derive(PartialEq)]
struct Decided<R> {
    writes: Vec<Write>,
    records: Vec<RecordWrite>,
    /// The tasks that the host is asked to end early.
    idle: Vec<(TaskId, Box<Task>)>,
    reply: R,
}

impl Season {
    /// Makes a decision; now and then another host makes the same.
    pub(super) fn transact<R: Answer>(
        &mut self,
        kind: &'static str,
        decide: &impl Fn(&mut Transaction<'_>) -> Decision<R>,
    ) -> Result<R, Fault> {
        let id = DecisionId(self.random.wide());
        let races = if self.setup.is_eventful { 80 } else { 5 };
        let is_race = self.random.per_mille(races);
        self.decide_as(id, kind, decide, is_race)
    }

    /// Makes a decision; now and then its host dies before the answer, and it is made again as it was.
    pub(super) fn decide_as<R: Answer>(
        &mut self,
        id: DecisionId,
        kind: &'static str,
        decide: &impl Fn(&mut Transaction<'_>) -> Decision<R>,
        is_race: bool,
    ) -> Result<R, Fault> {
        let reply = self.attempt(id, kind, decide, is_race)?;
        if !self.random.per_mille(5) {
            return Ok(reply);
        }
        self.tally.hosts_died += 1;
        self.attempt(id, kind, decide, false)
    }

    /// Commits a decision. In a race the same request is decided on another host between this one's look and its commit.
    fn attempt<R: Answer>(
        &mut self,
        id: DecisionId,
        kind: &'static str,
        decide: &impl Fn(&mut Transaction<'_>) -> Decision<R>,
        mut is_race: bool,
    ) -> Result<R, Fault> {
        for _ in 0..ATTEMPTS_MAX {
            self.tally.decisions += 1;
            let decided = self.run_decision(decide)?;
            let is_raced = std::mem::take(&mut is_race);
            if is_raced && self.run_decision(decide)? != decided {
                return Err(Fault::Impure);
            }
            let Decided { writes, records, idle, reply } = decided;
            if let Some(event) = self.meanwhile.take() {
                self.happen(event)?;
            }
            if is_raced {
                let rival = DecisionId(self.random.wide());
                self.attempt(rival, kind, decide, false)?;
                if self.commit_with(id, &writes, &records)? == Committed::Conflict {
                    self.tally.conflicts += 1;
                }
                // Whatever became of it, the host asks again, as after a lost answer.
                continue;
            }
            if self.commit_with(id, &writes, &records)? != Committed::Conflict {
                self.note(kind, &writes, &records, &reply)?;
                for (id, task) in idle {
                    self.plan(0, Event::Idle(id, task));
                }
                return Ok(reply);
            }
            self.tally.conflicts += 1;
        }
        Err(Fault::Conflicts)
    }

    /// Notes a decision. Tournaments are quicker without that.
    fn note<R: Answer>(
        &mut self,
        kind: &'static str,
        writes: &[Write],
        records: &[RecordWrite],
        reply: &R,
    ) -> Result<(), Fault> {
        if self.setup.is_eventful {
            self.decisions.note(kind, writes, records, reply)?;
        }
        Ok(())
    }

    /// Answers a question, which changes nothing.
    pub(super) fn answer<R: Answer>(
        &mut self,
        kind: &'static str,
        asked: &LoadSpec,
        answer: impl Fn(&View) -> R,
    ) -> Result<R, Fault> {
        let mut view = View::default();
        self.ledger.load(self.now, asked, &mut view);
        let reply = answer(&view);
        self.note(kind, &[], &[], &reply)?;
        Ok(reply)
    }

    /// Commits items and records together.
    fn commit_with(
        &mut self,
        id: DecisionId,
        writes: &[Write],
        records: &[RecordWrite],
    ) -> Result<Committed, Fault> {
        if !self.ledger.are_current(self.now, records) {
            return Ok(Committed::Conflict);
        }
        let committed = if writes.is_empty() { Committed::Now } else { self.commit(id, writes)? };
        if committed == Committed::Now {
            self.ledger.write_records(records);
        }
        Ok(committed)
    }

    /// Commits, checks the laws and sends what follows from it.
    pub(super) fn commit(&mut self, id: DecisionId, writes: &[Write]) -> Result<Committed, Fault> {
        let item = |write: &Write| {
            // Histories are long, and no law speaks of their past.
            let is_needed = !matches!(write.key, Key::History(_) | Key::Verdicts(..));
            let stored = if is_needed { self.ledger.live(self.now, &write.key) } else { None };
            (write.key, stored.map(|stored| stored.item.clone()))
        };
        let before: Vec<Before> = writes.iter().map(item).collect();
        let committed = self.ledger.commit(id, self.now, writes);
        if committed != Committed::Now {
            return Ok(committed);
        }
        self.laws.slowdown.published = self.slowdown();
        let checked = self.laws.check_commit(&self.ledger, self.now, &self.setup.policy, &before, writes);
        self.lawful(checked)?;
        for write in writes {
            self.touch(write.key);
            self.note_duel(write);
            for effect in &write.effects {
                self.send(*effect);
            }
        }
        Ok(committed)
    }

    fn run_decision<R>(
        &self,
        decision: &impl Fn(&mut Transaction<'_>) -> Decision<R>,
    ) -> Result<Decided<R>, Fault> {
        let (reply, Changes { items, records, events }) =
            in_memory::decide(&self.ledger, self.now, &self.setup.policy, decision)?;
        Ok(Decided {
            writes: items,
            records,
            idle: events.into_iter().filter_map(idle_task).collect(),
            reply,
        })
    }
}

/// In a competition, no other follow-up changes the state.
fn idle_task(follow_up: FollowUp) -> Option<(TaskId, Box<Task>)> {
    if let FollowUp::TaskIdle(id, task) = follow_up { Some((id, task)) } else { None }
}
