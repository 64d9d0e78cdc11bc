//! What a tournament measures. No strategy sees this.

use sn17_core::state::{Standings, Task, TaskState};

use super::objects::is_from_real_client;
use super::{Made, Object, Offer};

/// The measurements of a season with a cast. Lists of miners are by uid, so a replaced hotkey continues its entry.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Results {
    /// The leaderboard at the end of each hour.
    pub hours: Vec<Vec<Standing>>,
    pub(crate) work: Vec<Work>,
    pub clients: ClientResults,
}

/// A miner's row of a leaderboard, and its work.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Standing {
    pub rating: f64,
    pub reward: f64,
    /// The miner's share of the weights.
    pub weight: f64,
    pub duels: u32,
    /// Since the season began.
    pub work: Work,
}

/// What a miner did with its tasks.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Work {
    pub tasks: u32,
    /// Tasks for which the generator did its best.
    pub generated: u32,
    pub duels: u32,
    pub generated_duels: u32,
    /// Objects for clients that are not miners.
    pub for_clients: u32,
    /// The sum of those objects' qualities.
    pub quality_for_clients: f64,
}

/// The ended tasks of clients that are not miners.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ClientResults {
    pub failures: u32,
    /// The accepted results that all successes had at their ends.
    pub results: usize,
    /// For each success, the milliseconds from the task's creation to its end.
    pub waits_ms: Vec<u64>,
    /// For each success, the quality of the result that came first in the task's order.
    pub qualities: Vec<f64>,
}

impl Results {
    pub(crate) fn note_hour(&mut self, rows: &[Standings]) {
        let mut by_uid = vec![Standing::default(); self.work.len()];
        for &Standings { uid, rating, reward, weight, duels, .. } in rows {
            let uid = usize::from(uid);
            by_uid[uid] = Standing { rating, reward, weight, duels, work: self.work[uid] };
        }
        self.hours.push(by_uid);
    }
}

impl Work {
    pub(crate) fn note(&mut self, task: &Offer, is_duel: bool, object: Object, made: Option<Made>) {
        let is_generated = matches!(object, Object::Generated | Object::Screened(_));
        self.tasks += 1;
        self.generated += u32::from(is_generated);
        self.duels += u32::from(is_duel);
        self.generated_duels += u32::from(is_duel && is_generated);
        if let Some(made) = made.filter(|_| is_from_real_client(&task.prompt)) {
            self.for_clients += 1;
            self.quality_for_clients += made.quality;
        }
    }
}

impl ClientResults {
    /// `quality` is that of the task's best result.
    pub(crate) fn note(&mut self, task: &Task, quality: Option<f64>) {
        if !is_from_real_client(&task.prompt) {
            return;
        }
        match task.state {
            TaskState::Open => {}
            TaskState::Success { ended, .. } => {
                self.waits_ms.push(ended.ms_since(task.created));
                self.results += task.results.len();
                self.qualities.extend(quality);
            }
            TaskState::Failure { .. } | TaskState::Cancelled { .. } => self.failures += 1,
        }
    }
}
