//! Counts the waiting tasks that a miner no longer reads. They are still ahead of any task that it leaves to a better miner.

use serde::{Deserialize, Serialize};
use sn17_core::Hotkey;
use sn17_core::state::{Prompt, Task};

use crate::model::library::catalogue::Maker;
use crate::model::queue::presence::Presence;

/// The tasks before a cursor that wait for other miners.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backlog(Vec<Group>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Group {
    takers: Takers,
    is_surplus: bool,
    tasks: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Takers {
    OfTexts,
    OfPictures,
    Chosen(Hotkey),
}

impl Backlog {
    /// Counts a task for each miner that could take it, unless it has all its miners.
    pub(crate) fn add(&mut self, task: &Task, chosen: &[Maker]) {
        if task.holders.len() >= usize::from(task.copies) {
            return;
        }
        for miner in chosen.iter().filter(|miner| !task.has_holder(&miner.hotkey)) {
            self.count(Takers::Chosen(miner.hotkey), task.is_surplus());
        }
        if chosen.is_empty() {
            let takers = match task.prompt {
                Prompt::Text(_) => Takers::OfTexts,
                Prompt::Image { .. } => Takers::OfPictures,
            };
            self.count(takers, task.is_surplus());
        }
    }

    /// How many of them this miner may get before a later task.
    pub(crate) fn ahead_of(&self, task: &Task, miner: &Presence) -> u32 {
        let comes_first = |group: &&Group| task.is_surplus() || !group.is_surplus;
        let is_for_miner = |group: &&Group| match group.takers {
            Takers::OfTexts => miner.kinds_now().texts,
            Takers::OfPictures => miner.kinds_now().pictures,
            Takers::Chosen(hotkey) => hotkey == miner.hotkey,
        };
        self.0.iter().filter(comes_first).filter(is_for_miner).map(|group| group.tasks).sum()
    }

    fn count(&mut self, takers: Takers, is_surplus: bool) {
        match self.0.iter_mut().find(|group| group.takers == takers && group.is_surplus == is_surplus) {
            Some(group) => group.tasks += 1,
            None => self.0.push(Group { takers, is_surplus, tasks: 1 }),
        }
    }
}
