//! Reports the tasks and duels that a rule of `sn17-core` ends or leaves idle.
//!
//! Decisions emit all other events themselves. Many released rules can end a task, and their frozen replies cannot say so.

use crate::TaskId;
use crate::ledger::{Change, Write};
use crate::state::{Duel, DuelNonce, DuelState, Entry, Item, Key, Task, TaskKind, TaskState};
use crate::transaction::Transaction;
use crate::transaction::event::{Event, Stage};

impl Transaction<'_> {
    pub(super) fn report_ending(&mut self, write: &Write) {
        match (write.key, &write.change) {
            (Key::Task(id), Change::Put(Item::Task(task), _)) => self.report_task(id, task),
            (Key::Duel(nonce), Change::Put(Item::Duel(duel), _)) => self.report_duel(nonce, duel),
            _ => {}
        }
    }

    fn report_task(&mut self, id: TaskId, task: &Task) {
        if self.policy.presence_rules().is_none() && task.waits_for_miners(self.now, self.policy) {
            self.emit(Event::TaskIdle(id, Box::new(task.clone())));
        }
        let Some(ended) = task.state.ended() else { return };
        // An ended task may be written again, for example when it is shared.
        if self.items.task(id).is_some_and(|(_, before)| before.state == TaskState::Open) {
            let stage = Stage::Ended {
                reason: task.state.failure().map(str::to_owned),
                miners: task.holders.len(),
                results: task.results.len(),
                duration_ms: ended.ms_since(task.created),
            };
            self.emit(Event::stage(id, stage));
        }
    }

    fn report_duel(&mut self, nonce: DuelNonce, duel: &Duel) {
        // An ended duel is never written again.
        let (ended, reason) = match &duel.state {
            DuelState::Open | DuelState::Awaiting { .. } => return,
            DuelState::Judged { ended, .. } => (ended, None),
            DuelState::Void { ended, reason } => (ended, Some(reason.clone())),
        };
        let sides = duel.sides();
        let stage = Stage::Ended {
            reason,
            miners: sides.iter().filter(|side| side.pulled.is_some()).count(),
            results: sides.iter().filter(|side| matches!(side.entry, Entry::Delivered { .. })).count(),
            duration_ms: ended.ms_since(duel.created),
        };
        self.emit(Event::Stage { task: duel.task, kind: TaskKind::Duel(nonce), stage });
    }
}
