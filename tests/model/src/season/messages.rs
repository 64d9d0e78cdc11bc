//! The queues, which delay, lose and repeat messages.

use sn17_core::ledger::Effect;

use super::{Event, Season};

impl Season {
    /// Sends a message: it arrives, or twice, or never.
    pub(super) fn send(&mut self, effect: Effect) {
        let lost = if self.setup.is_eventful { 10 } else { 2 };
        // Some submissions stop every worker that takes them.
        let is_deadly = matches!(effect, Effect::Score { task, .. } if task.0 % 64 == 0);
        let copies = match self.random.between(1, 200) {
            _ if is_deadly && self.setup.is_eventful => 0,
            drawn if drawn <= lost => 0,
            drawn if drawn <= lost + 4 => 2,
            _ => 1,
        };
        self.tally.messages_lost += u64::from(copies == 0);
        self.tally.messages_doubled += u64::from(copies == 2);
        for _ in 0..copies {
            match effect {
                Effect::Score { task, hotkey } => {
                    let after = self.random.between(500, 10_000);
                    self.plan(after, Event::Examine(task, hotkey));
                }
                Effect::Timer { task, at } => {
                    let after = at.ms_since(self.now) + self.random.between(0, 1000);
                    self.plan(after, Event::Timer(task));
                }
                // No client of the season has a server.
                Effect::Notify { .. } => {}
                Effect::Judge(contest) => {
                    let after = self.random.between(1000, 20_000);
                    self.backlog += 1;
                    self.plan(after, Event::Judge(contest, 1));
                }
            }
        }
    }
}
