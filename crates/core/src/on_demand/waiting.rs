//! What an open task waits for, as its client is told.

use super::attendance::{Attendance, Availability, kind_of};
use super::crowd::Crowd;
use super::presence::Activity;
use crate::state::Task;
use crate::{Hotkey, TaskId};

/// What an open task waits for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Wait {
    /// Whether an object has arrived, and is being scored or compared.
    pub is_being_scored: bool,
    /// The miners that have the task.
    pub holders: Vec<(Hotkey, Availability)>,
    /// The others that could take it. Empty if it needs no further miner.
    pub candidates: Vec<(Hotkey, Availability)>,
    /// Whether its client has named the miners that may answer it.
    pub has_choice: bool,
    /// The better miner that the free ones leave it to.
    pub awaited: Option<Hotkey>,
}

impl Wait {
    /// `miners` are all that are registered, and `crowd` is made of them.
    pub fn of(id: TaskId, task: &Task, miners: &[Attendance], crowd: &Crowd) -> Self {
        let has_choice = !crowd.chosen.of(id).is_empty();
        let mut wait = Self { is_being_scored: task.judging, has_choice, ..Self::default() };
        for miner in miners {
            let hotkey = miner.presence.hotkey;
            let availability = miner.availability(Some(kind_of(&task.prompt)), crowd.now);
            let is_unfinished = task.holders.iter().any(|holder| holder.hotkey == hotkey && !holder.finished);
            let has_moved_on = match miner.presence.activity {
                Activity::Working { task, .. } => task != id,
                Activity::Free | Activity::BackingOff { .. } => true,
                Activity::Expected { .. } => false,
            };
            if is_unfinished && has_moved_on {
                wait.is_being_scored = true;
            } else if is_unfinished {
                wait.holders.push((hotkey, availability));
            } else if miner.presence.could_ever_take(task) && crowd.chosen.allows(id, hotkey) {
                wait.candidates.push((hotkey, availability));
            }
        }
        // A miner that is paused with a task has paid for it, so nobody takes its place.
        let is_present =
            |(_, availability): &(Hotkey, Availability)| !matches!(availability, Availability::Away { .. });
        let is_in_hand = wait.is_being_scored || wait.holders.iter().any(is_present);
        if is_in_hand {
            wait.candidates.clear();
        } else {
            wait.awaited = crowd.awaited_miner(id, task);
        }
        wait
    }

    /// Whether nothing happens until a miner comes back or its pause ends.
    pub fn is_blocked(&self) -> bool {
        let mut miners = self.holders.iter().chain(&self.candidates);
        let can_work = |(_, availability): &(Hotkey, Availability)| {
            matches!(availability, Availability::Ready | Availability::Working)
        };
        !self.is_being_scored && !miners.any(can_work)
    }
}
