//! Tasks in the order of a time of theirs. There may be many millions.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use sn17_core::index::OpenPosition;
use sn17_core::{TaskId, UnixMs};

/// Open tasks are counted by periods of 2^4, 2^12 and 2^20 milliseconds.
const PERIOD_BITS: [u32; 3] = [4, 12, 20];

/// A time and a task in 24 bytes. The alignment of a `u128` would make them 32.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Moment {
    pub(super) at: UnixMs,
    task: [u64; 2],
}

impl Moment {
    #[expect(clippy::cast_possible_truncation, reason = "the id is split in two")]
    pub(super) const fn new(at: UnixMs, TaskId(id): TaskId) -> Self {
        Self { at, task: [(id >> 64) as u64, id as u64] }
    }

    pub(super) const fn task(self) -> TaskId {
        TaskId((self.task[0] as u128) << 64 | self.task[1] as u128)
    }
}

impl From<OpenPosition> for Moment {
    fn from(position: OpenPosition) -> Self {
        Self::new(position.created, position.task)
    }
}

/// A queue of open tasks that knows a task's place without counting all those before it.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Line {
    tasks: BTreeSet<Moment>,
    /// For each of [`PERIOD_BITS`], how many tasks were created in each period that has any.
    counts: [BTreeMap<u64, usize>; 3],
}

impl Line {
    pub(super) fn of(mut tasks: Vec<Moment>) -> Self {
        tasks.sort_unstable();
        let counts = PERIOD_BITS.map(|bits| {
            let periods = tasks.chunk_by(|one, other| one.at.0 >> bits == other.at.0 >> bits);
            periods.map(|period| (period[0].at.0 >> bits, period.len())).collect()
        });
        Self { tasks: tasks.into_iter().collect(), counts }
    }

    pub(super) fn len(&self) -> usize {
        self.tasks.len()
    }

    pub(super) fn insert(&mut self, task: Moment) {
        if self.tasks.insert(task) {
            for (counts, bits) in self.counts.iter_mut().zip(PERIOD_BITS) {
                *counts.entry(task.at.0 >> bits).or_default() += 1;
            }
        }
    }

    pub(super) fn remove(&mut self, task: Moment) {
        if self.tasks.remove(&task) {
            for (counts, bits) in self.counts.iter_mut().zip(PERIOD_BITS) {
                let count = counts.entry(task.at.0 >> bits).or_default();
                *count -= 1;
                if *count == 0 {
                    counts.remove(&(task.at.0 >> bits));
                }
            }
        }
    }

    /// Adds up the long periods before a task's, then the shorter ones within that, then the tasks of the shortest.
    pub(super) fn ahead_of(&self, task: Moment) -> usize {
        let (mut ahead, mut counted_ms) = (0, 0);
        for (counts, bits) in self.counts.iter().zip(PERIOD_BITS).rev() {
            ahead +=
                counts.range(counted_ms >> bits..task.at.0 >> bits).map(|(_, count)| count).sum::<usize>();
            counted_ms = task.at.0 >> bits << bits;
        }
        ahead + self.tasks.range(Moment::new(UnixMs(counted_ms), TaskId(0))..task).count()
    }

    /// The next `max` tasks after the position `after`.
    pub(super) fn page(&self, after: Option<OpenPosition>, max: usize) -> Vec<OpenPosition> {
        let from = after.map_or(Bound::Unbounded, |after| Bound::Excluded(Moment::from(after)));
        let tasks = self.tasks.range((from, Bound::Unbounded)).take(max);
        tasks.map(|moment| OpenPosition { created: moment.at, task: moment.task() }).collect()
    }
}

#[cfg(test)]
mod tests {
    use sn17_core::random::SplitMix;

    use super::*;

    #[test]
    fn a_place_in_line_is_the_number_of_tasks_before_it() {
        let (mut random, mut line) = (SplitMix(17), Line::default());
        // Times of all orders of magnitude, so that periods of each length are shared.
        let mut task =
            || Moment::new(UnixMs(random.bits() >> (40 + random.bits() % 24)), TaskId(random.bits().into()));
        let tasks: Vec<Moment> = std::iter::repeat_with(&mut task).take(900).collect();
        tasks.iter().for_each(|task| line.insert(*task));
        tasks[..300].iter().for_each(|task| line.remove(*task));
        assert_eq!(line, Line::of(tasks[300..].to_vec()));
        for asked in &tasks {
            assert_eq!(line.ahead_of(*asked), tasks[300..].iter().filter(|other| *other < asked).count());
        }
    }
}
