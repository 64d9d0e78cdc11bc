//! What an open task waits for, as its client is told.

use sn17_core::state::Task;
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::v1::{MinerState, Waiting, timestamp};

use crate::model::audience::Audience;
use crate::model::miner::availability::Availability;
use crate::model::miner::status::MinerStatus;
use crate::model::queue::crowd::Crowd;
use crate::model::queue::presence::{Activity, kind_of};

/// Number of miners that a waiting task lists.
const MINERS_MAX: usize = 8;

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
    pub fn of(id: TaskId, task: &Task, miners: &[&MinerStatus], crowd: &Crowd, reader: Audience<'_>) -> Self {
        let has_choice = !crowd.chosen.of(id).is_empty();
        let mut wait = Self { is_being_scored: task.judging, has_choice, ..Self::default() };
        for miner in miners {
            let hotkey = miner.presence.hotkey;
            let availability = miner.availability_for(Some(kind_of(&task.prompt)), reader, crowd.now);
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

    /// Explains why a task waits.
    pub fn explained(&self, fails_at: Option<UnixMs>, name_of: impl Fn(&Hotkey) -> String) -> Waiting {
        let listed = self.holders.iter().chain(&self.candidates).take(MINERS_MAX);
        let miners: Vec<MinerState> =
            listed.map(|(hotkey, availability)| availability.state_of(name_of(hotkey))).collect();
        let blocked = self.is_blocked();
        let reason = if self.is_being_scored && self.holders.is_empty() {
            "its objects are being scored and compared".to_owned()
        } else if miners.is_empty() && self.has_choice {
            "none of the selected generators is available any more: cancel the task, and select another generator".to_owned()
        } else if miners.is_empty() {
            "no generator of this network supports the task: ask the operator to add one".to_owned()
        } else if blocked || self.candidates.is_empty() {
            miners.iter().map(MinerState::words).collect::<Vec<_>>().join("; ")
        } else if let Some(awaited) = &self.awaited {
            format!("it waits for {}, which is rated higher than the free generators", name_of(awaited))
        } else {
            "it waits for its turn".to_owned()
        };
        Waiting { reason, blocked, fails_at: fails_at.map(timestamp), miners, no_miner_online: false }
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
