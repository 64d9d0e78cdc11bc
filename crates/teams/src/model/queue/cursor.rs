//! Where a miner's search for a task begins, so that its idle pulls do not read the whole queue.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sn17_core::index::OpenPosition;
use sn17_core::pull::search::{PAGE, may_pass};
use sn17_core::state::{Task, TaskState};
use sn17_core::{TaskId, UnixMs};

use crate::model::queue::backlog::Backlog;
use crate::model::queue::chosen::ChosenMiners;
use crate::model::queue::crowd::Crowd;
use crate::model::queue::patience::end_of_wait;
use crate::model::queue::presence::{Kinds, Presence};

/// A task that moves to another queue while these are read can be missed, so a cursor holds only so long.
const CURSOR_SECS: u64 = 600;
/// A task behind a shortcut whose result is refused waits at most so long for the next miner.
const SHORTCUT_SECS: u64 = 60;

/// The open tasks that a search has read.
#[derive(Debug, Default)]
pub struct Line {
    /// They begin behind the search's cursor.
    pub tasks: BTreeMap<OpenPosition, Task>,
    /// None is missing up to here. None if they reach to the end.
    pub seen_to: Option<OpenPosition>,
    /// Known for those that would suit the miner otherwise.
    pub chosen: ChosenMiners,
}

/// A place in line up to which a miner gets no task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor {
    /// The last task that it has passed.
    pub after: OpenPosition,
    /// Those that do not suit it.
    pub backlog: Backlog,
    /// The kinds that it could take when it passed them.
    kinds: Kinds,
    until: UnixMs,
}

/// A miner's two cursors.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursors {
    /// Behind the leading tasks that do not suit it.
    lasting: Option<Cursor>,
    shortcut: Option<Shortcut>,
}

/// Also passes the tasks that other miners have, or that are left to them. So it holds only while those go on as they did.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Shortcut {
    cursor: Cursor,
    crowd_digest: u64,
}

impl Line {
    /// Those that suit a miner as far as is known.
    pub fn suiting<'a>(
        &'a self,
        miner: &'a Presence,
        now: UnixMs,
    ) -> impl Iterator<Item = (TaskId, &'a Task)> {
        self.with_ids().filter(move |(id, task)| self.suits(*id, task, miner, now))
    }

    /// In the order in which they are served (TK-2).
    pub fn in_turn(&self) -> Vec<(TaskId, &Task)> {
        let mut tasks: Vec<_> = self.with_ids().collect();
        tasks.sort_by_key(|(_, task)| task.is_surplus());
        tasks
    }

    /// The oldest first, whether surplus or not.
    pub fn with_ids(&self) -> impl Iterator<Item = (TaskId, &Task)> {
        self.tasks.iter().map(|(position, task)| (position.task, task))
    }

    fn suits(&self, id: TaskId, task: &Task, miner: &Presence, now: UnixMs) -> bool {
        miner.suits(task, now) && self.chosen.allows(id, miner.hotkey)
    }

    /// Those behind `start` that no other task can still appear before.
    fn passable(&self, start: Option<&Cursor>, now: UnixMs) -> Vec<(&OpenPosition, &Task)> {
        let behind =
            self.tasks.iter().filter(|(position, _)| start.is_none_or(|start| **position > start.after));
        behind.take_while(|(position, _)| may_pass(**position, self.seen_to, now)).collect()
    }
}

impl Cursors {
    /// Without those that have expired, or that were set while the miner took other kinds.
    #[must_use]
    pub fn live(mut self, miner: &Presence, now: UnixMs) -> Self {
        let is_live = |cursor: &Cursor| {
            let is_clock_set_back = cursor.until > now.plus_secs(2 * CURSOR_SECS);
            now < cursor.until && !is_clock_set_back && cursor.kinds == miner.kinds_now()
        };
        self.lasting = self.lasting.filter(is_live);
        self.shortcut = self.shortcut.filter(|shortcut| is_live(&shortcut.cursor));
        self
    }

    /// If so, it must be [checked](Self::check_shortcut) before a search.
    pub const fn has_shortcut(&self) -> bool {
        self.shortcut.is_some()
    }

    /// Drops the shortcut if a miner has come, gone, paused or become late since it was set.
    pub fn check_shortcut(&mut self, crowd: &Crowd) {
        self.shortcut.take_if(|shortcut| shortcut.crowd_digest != crowd.digest());
    }

    /// Starts over if a task that suits the miner again has been passed, as happens while the task is parked.
    pub fn rewind_to(&mut self, position: OpenPosition) {
        if self.start().is_some_and(|cursor| position <= cursor.after) {
            *self = Self::default();
        }
    }

    /// Where a search begins. None at the head of the line.
    pub fn start(&self) -> Option<&Cursor> {
        self.shortcut.as_ref().map(|shortcut| &shortcut.cursor).or(self.lasting.as_ref())
    }

    /// Moves behind the leading tasks that do not suit the miner. `line` was read from the [start](Self::start).
    pub fn pass_unsuited(&mut self, line: &Line, miner: &Presence, now: UnixMs) {
        let mut moved = self.start().cloned();
        for (position, task) in line.passable(self.start(), now) {
            if task.state != TaskState::Open || line.suits(position.task, task, miner, now) {
                break;
            }
            let cursor = moved.get_or_insert_with(|| Cursor::at(*position, miner, now));
            cursor.after = *position;
            cursor.backlog.add(task, line.chosen.of(position.task));
        }
        match (&mut self.shortcut, moved) {
            (Some(shortcut), Some(moved)) => shortcut.cursor = moved,
            (_, moved) => self.lasting = moved,
        }
    }

    /// Sets the shortcut behind all of `line`, in which `crowd` has found nothing for the miner.
    pub fn pass_all(&mut self, line: &Line, miner: &Presence, crowd: &Crowd) {
        let now = crowd.now;
        let passed = line.passable(self.start(), now);
        // Less than a page is cheap to read again, and a free place in it is then seen at once.
        let Some((first, _)) = passed.first().filter(|_| passed.len() >= PAGE) else { return };
        let mut cursor = self.start().cloned().unwrap_or_else(|| Cursor::at(**first, miner, now));
        cursor.until = cursor.until.min(now.plus_secs(SHORTCUT_SECS));
        for (position, task) in passed {
            cursor.after = *position;
            let fails_at = end_of_wait(task);
            if !line.suits(position.task, task, miner, now) {
                cursor.backlog.add(task, line.chosen.of(position.task));
            } else if now < fails_at {
                // The miner looks at it again while there is still time to take it.
                cursor.until = cursor.until.min(UnixMs(now.0.midpoint(fails_at.0)));
            }
        }
        let crowd_digest =
            self.shortcut.as_ref().map_or_else(|| crowd.digest(), |earlier| earlier.crowd_digest);
        self.shortcut = Some(Shortcut { cursor, crowd_digest });
    }
}

impl Cursor {
    fn at(after: OpenPosition, miner: &Presence, now: UnixMs) -> Self {
        Self {
            after,
            backlog: Backlog::default(),
            kinds: miner.kinds_now(),
            until: now.plus_secs(CURSOR_SECS),
        }
    }
}
