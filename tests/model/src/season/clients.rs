//! Clients: their tasks come one by one or, in eventful seasons, many at once and then hardly any.

use sn17_core::TaskId;
use sn17_core::ledger::{LoadSpec, View};
use sn17_core::state::{Key, KeyHash, Origin, Prompt};
use sn17_core::task::NewTask;
use sn17_core::task::creation::{self, AcceptedRequest};

use super::{Event, Fault, HOUR_MS, MINUTE_MS, SWEEP_MS, Season};
use crate::cast::client_prompt;

/// Tasks that a client with a whole list asks for at once: more than a pull sees in its two pages.
const BURST: u64 = 20;
/// When a client looks after its task, in minutes: while miners work on it, when it has ended, when it is long gone.
const LOOKS_MINS: [u64; 4] = [1, 6, 20, 150];

impl Season {
    /// A client adds a task.
    pub(super) fn ask(&mut self) -> Result<(), Fault> {
        let count = if self.has(40) { BURST } else { 1 };
        for _ in 0..count {
            let has_cast = self.tournament.is_some();
            let prompt = if has_cast { client_prompt(&mut self.random) } else { self.draw_prompt() };
            self.add_task(prompt)?;
        }
        // In every third hour clients sleep.
        let is_night = self.setup.is_eventful && self.hours().len() % 3 == 2;
        let pause = HOUR_MS / self.setup.tasks_hourly * if is_night { 10 } else { 1 };
        let after = self.random.between(pause / 3, pause * 5 / 3);
        self.plan(after, Event::Client);
        Ok(())
    }

    pub(super) fn add_task(&mut self, prompt: Prompt) -> Result<(), Fault> {
        let id = TaskId::new(self.now, self.random.wide());
        let origins = [Origin::Api, Origin::Blender, Origin::Unity, Origin::Discord, Origin::Web];
        let new = NewTask {
            origin: origins[usize::from(id.0.to_le_bytes()[1]) % origins.len()],
            ..NewTask::new(id, prompt, KeyHash([id.0.to_le_bytes()[0] % 10; 32]))
        };
        let request = AcceptedRequest { miners: Some(self.owners.miners()), ..AcceptedRequest::new(new) };
        self.transact("add", &|tx| creation::create(tx, &request).map(drop))?;
        let rules = self.policy().tasks_among(self.owners.miners());
        self.plan(rules.deadline_secs * 1000 + SWEEP_MS + 1, Event::Deadline(id));
        if self.setup.is_eventful {
            for mins in LOOKS_MINS {
                self.plan(mins * MINUTE_MS, Event::Look(id));
            }
        }
        Ok(())
    }

    /// A client reads how its task stands.
    pub(super) fn look_at(&mut self, id: TaskId) -> Result<(), Fault> {
        let now = self.now;
        let results = |view: &View| {
            let (_, task) = view.task(id)?;
            let best_first = task.readable_results(now).into_iter().map(|result| result.hotkey);
            Some((task.state_at(now), best_first.collect()))
        };
        self.answer("results", &LoadSpec::keys([Key::Task(id)]), results).map(|_| ())
    }
}
