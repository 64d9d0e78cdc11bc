//! Which task a free miner gets.

use sn17_core::TaskId;
use sn17_core::random::mix;
use sn17_core::state::Task;

use crate::model::queue::backlog::Backlog;
use crate::model::queue::crowd::Crowd;
use crate::model::queue::patience::BetterMiners;
use crate::model::queue::presence::{Activity, Presence};

/// What a search for a miner's task has found.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Choice {
    /// The task that it shall get.
    pub task: Option<TaskId>,
    /// Whether it was passed over for a miner that may not come, and so should look again soon.
    pub is_deferred: bool,
}

impl Crowd {
    /// The first of the `candidates`, in the order in which they are served (TK-2), that has a place for this miner. The places of a new task are reserved for the free
    /// miners that it prefers, each of whom can take only one. A task with one result may be left to a better miner that is busy.
    pub fn choose(&self, candidates: &[(TaskId, Task)], miner: &Presence) -> Choice {
        let line: Vec<_> = candidates.iter().map(|(id, task)| (*id, task)).collect();
        self.choose_behind(&Backlog::default(), &line, miner)
    }

    /// Like [`Self::choose`]. `line` may have tasks that do not suit the miner: like the `backlog`, they keep better miners busy.
    pub fn choose_behind(&self, backlog: &Backlog, line: &[(TaskId, &Task)], miner: &Presence) -> Choice {
        let mut better = BetterMiners::than(miner, self, backlog);
        let is_rival = |other: &&Presence| other.activity == Activity::Free && other.hotkey != miner.hotkey;
        let (mut rivals, mut is_deferred): (Vec<_>, _) =
            (self.miners.iter().filter(is_rival).collect(), false);
        for (id, task) in line {
            let places = self.places(*id, task);
            if places == 0 {
                continue;
            }
            if !self.suits(*id, task, miner) {
                better.expect(*id, task, places);
                continue;
            }
            if let Some(awaited) = better.leave(*id, task) {
                rivals.retain(|rival| rival.hotkey != awaited);
                continue;
            }
            let (own, is_new) =
                (self.rank(*id, task, miner), self.now < task.created.plus_secs(self.rules.reserve_secs));
            let suited = rivals.iter().filter(|rival| is_new && self.suits(*id, task, rival));
            let mut ahead: Vec<_> = suited
                .map(|rival| (self.rank(*id, task, rival), rival.hotkey))
                .filter(|(rank, _)| *rank > own)
                .collect();
            if ahead.len() < places {
                return Choice { task: Some(*id), is_deferred };
            }
            ahead.sort_by(|(a, _), (b, _)| b.0.total_cmp(&a.0).then(b.1.cmp(&a.1)));
            rivals.retain(|rival| ahead[..places].iter().all(|(_, hotkey)| *hotkey != rival.hotkey));
            is_deferred = true;
        }
        Choice { task: None, is_deferred }
    }

    /// A task prefers the higher one. Chance comes from the task's id, so that all hosts agree.
    fn rank(&self, id: TaskId, task: &Task, miner: &Presence) -> (f64, u64) {
        let seed = hash(0, &id.0.to_le_bytes());
        let [a, b, ..] = seed.to_le_bytes();
        let is_drawn = f64::from(u16::from_le_bytes([a, b])) < self.rules.random_share * 65_536.0;
        // A single result is compared with nothing, so chance would rate nobody.
        let is_random = is_drawn && task.copies > 1;
        (if is_random { 0.0 } else { self.priority(miner) }, hash(seed, &miner.hotkey.0))
    }
}

fn hash(seed: u64, bytes: &[u8]) -> u64 {
    bytes.as_chunks().0.iter().fold(seed, |hash, word| mix(hash ^ u64::from_le_bytes(*word)))
}
