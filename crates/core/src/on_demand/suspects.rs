//! Whether a generator is broken, or only fails on some tasks.
//!
//! A broken generator must cost no task, and a task that breaks generators must end. So after a failure the miner gets the next
//! task in line. A failure counts against its task only if the generator has made another object since the task's last
//! failure, or has failed on nothing else.
//!
//! This is the rule of release 0.6.0, kept for programs that call it. The network uses `sn17_teams::model::miner::failures`.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::index::OpenPosition;
use crate::policy::OnDemandRules;
use crate::{TaskId, UnixMs};

/// Number of tasks whose failures are counted at a time. Others get their turn when these have ended.
const SUSPECTS_MAX: usize = 32;

/// The tasks that one miner's generator has failed on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Suspects {
    tasks: Vec<Suspect>,
    row: Option<Row>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Suspect {
    task: TaskId,
    /// The failures that count against it.
    strikes: u32,
    /// Whether it has failed in the current row.
    is_in_row: bool,
}

/// The failures since the generator's last object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Row {
    since: UnixMs,
    last: OpenPosition,
    has_several_tasks: bool,
    /// Number of tasks that were given up because the row lasts so long.
    given_up: u32,
}

/// What becomes of a task that a generator has failed on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Blame {
    /// It goes back into the queue, also for this miner.
    Generator,
    /// This miner has had its try.
    Task,
    /// The same, but only because its generator has long failed on everything. That costs no rating.
    Outage,
}

impl Suspects {
    /// Notes a failure on the task at this place in line.
    pub fn note_failure(&mut self, position: OpenPosition, now: UnixMs, rules: &OnDemandRules) -> Blame {
        let first = Row { since: now, last: position, has_several_tasks: false, given_up: 0 };
        let mut row = self.row.unwrap_or(first);
        row.has_several_tasks |= row.last.task != position.task;
        row.last = position;

        let strikes = self.strike(position.task, row.has_several_tasks);
        // Tasks that all break the generator look like a broken generator. They end one by one, ever more slowly.
        let patience_secs = rules.failing_secs.saturating_mul(2_u64.saturating_pow(row.given_up));
        let has_lasted = now >= row.since.plus_secs(patience_secs);
        row.given_up += u32::from(has_lasted);
        self.row = Some(row);

        if strikes < rules.tries_max && !has_lasted {
            return Blame::Generator;
        }
        self.tasks.retain(|suspect| suspect.task != position.task);
        if strikes < rules.tries_max && row.has_several_tasks { Blame::Outage } else { Blame::Task }
    }

    /// Notes that the generator has made an object for this task.
    pub fn note_object(&mut self, task: TaskId) {
        self.row = None;
        self.tasks.retain(|suspect| suspect.task != task);
        for suspect in &mut self.tasks {
            suspect.is_in_row = false;
        }
    }

    /// While the generator fails, its miner first looks for a task behind this place in line.
    pub fn last_failure(&self) -> Option<OpenPosition> {
        self.row.map(|row| row.last)
    }

    /// Returns the task's strikes.
    fn strike(&mut self, task: TaskId, may_be_broken: bool) -> u32 {
        if let Some(known) = self.tasks.iter_mut().find(|suspect| suspect.task == task) {
            known.strikes += u32::from(!known.is_in_row || !may_be_broken);
            known.is_in_row = true;
            return known.strikes;
        }
        // One that has not failed again has mostly been made by another miner.
        if self.tasks.len() == SUSPECTS_MAX
            && let Some(stale) = self.tasks.iter().position(|suspect| !suspect.is_in_row)
        {
            self.tasks.remove(stale);
        }
        if self.tasks.len() < SUSPECTS_MAX {
            self.tasks.push(Suspect { task, strikes: 1, is_in_row: true });
        }
        1
    }
}
