//! A model ledger that runs decisions exactly by their contract.

use std::fmt::Debug;

use sn17_core::UnixMs;
use sn17_core::index::{OpenPosition, open_entry};
use sn17_core::ledger::{Change, DecisionId, Effect, Expect, LoadSpec, OpenPage, Stored, View, Write};
use sn17_core::record::{RecordName, RecordWrite, Versioned};
use sn17_core::state::Key;
use sn17_core::transaction::in_memory::{self, State};
use sn17_core::transaction::{Changes, Decision, Transaction};

use crate::world::World;

/// A condition of a commit did not hold.
#[derive(Debug)]
struct Conflict;

impl World {
    /// Runs a decision until its commit succeeds.
    #[track_caller]
    pub(crate) fn transact<R: PartialEq + Debug>(
        &mut self,
        decision: impl Fn(&mut Transaction<'_>) -> Decision<R>,
    ) -> R {
        self.transact_at(self.now, decision)
    }

    /// As of another time than the world's.
    #[track_caller]
    pub(crate) fn transact_at<R: PartialEq + Debug>(
        &mut self,
        now: UnixMs,
        decision: impl Fn(&mut Transaction<'_>) -> Decision<R>,
    ) -> R {
        let (reply, changes) = self.plan(now, decision);
        self.commit(changes).expect("nobody else writes");
        reply
    }

    /// Runs decisions that all see the same state; whoever loses the race is run again.
    pub(crate) fn race<R: PartialEq + Debug>(
        &mut self,
        decisions: &[impl Fn(&mut Transaction<'_>) -> Decision<R>],
    ) -> Vec<R> {
        let planned: Vec<_> =
            decisions.iter().map(|decision| (decision, self.plan(self.now, decision))).collect();
        let finish = |(decision, (reply, changes))| match self.commit(changes) {
            Ok(()) => reply,
            Err(Conflict) => self.transact(decision),
        };
        planned.into_iter().map(finish).collect()
    }

    /// Runs a decision without committing it.
    #[track_caller]
    pub(crate) fn plan<R: PartialEq + Debug>(
        &self,
        now: UnixMs,
        decision: impl Fn(&mut Transaction<'_>) -> Decision<R>,
    ) -> (R, Changes) {
        let run = || {
            in_memory::decide(self, now, &self.policy, &decision).expect("the decision keeps its contract")
        };
        let ((reply, changes), (again, repeated)) = (run(), run());
        assert_eq!(
            (&reply, &changes.items, &changes.records),
            (&again, &repeated.items, &repeated.records),
            "a decision is a pure function of the state"
        );
        (reply, changes)
    }

    fn open_tasks(&self, page: &OpenPage) -> Vec<OpenPosition> {
        let stands_there = |(key, stored): (&Key, &Stored)| {
            let Key::Task(id) = key else { return None };
            let (queue, position) = open_entry(*id, &stored.item)?;
            let is_behind = page.after.is_none_or(|after| position > after);
            (queue == page.queue && is_behind).then_some(position)
        };
        let mut positions: Vec<OpenPosition> = self.live().filter_map(stands_there).collect();
        positions.sort_unstable();
        positions.truncate(page.limit);
        positions
    }

    fn commit(&mut self, changes: Changes) -> Result<(), Conflict> {
        let holds = |write: &Write| match write.expect {
            Expect::Absent => !self.has(&write.key),
            Expect::Rev(rev) => self.row(&write.key).is_some_and(|stored| stored.rev == rev),
        };
        let is_current = |write: &RecordWrite| {
            self.read_record(self.now, &write.name()).map(|stored| stored.rev) == write.expect
        };
        if !changes.items.iter().all(holds) || !changes.records.iter().all(is_current) {
            return Err(Conflict);
        }
        self.decisions += u128::from(!changes.items.is_empty());
        for write in changes.items {
            self.apply(write);
        }
        self.records.extend(changes.records.into_iter().map(|write| (write.name(), write)));
        Ok(())
    }

    fn apply(&mut self, write: Write) {
        match write.change {
            Change::Put(item, expires) => {
                let rev = match write.expect {
                    Expect::Absent => 1,
                    Expect::Rev(rev) => rev + 1,
                };
                let decision = DecisionId(self.decisions);
                let stored = Stored { rev, decision, expires, item };
                self.rows.insert(write.key, stored);
            }
            Change::Delete => {
                self.rows.remove(&write.key);
            }
        }
        for effect in write.effects {
            match effect {
                Effect::Score { task, hotkey } => self.scoring.push((task, hotkey)),
                Effect::Timer { task, at } => self.timers.push((at, task)),
                Effect::Judge(contest) => self.judging.push(contest),
                Effect::Notify { task, .. } => self.notified.push(task),
            }
        }
    }
}

impl State for World {
    fn load(&self, _: UnixMs, spec: &LoadSpec, view: &mut View) {
        for key in &spec.keys {
            view.insert(*key, self.row(key).cloned());
        }
        for page in &spec.open_tasks {
            let positions = self.open_tasks(page);
            for position in &positions {
                let key = Key::Task(position.task);
                view.insert(key, self.row(&key).cloned());
            }
            view.insert_page(*page, positions);
        }
    }

    fn read_record(&self, _: UnixMs, name: &RecordName) -> Option<Versioned<String>> {
        self.records.get(name)?.stored(self.now)
    }
}
