//! The indexes, in memory.
//!
//! They live in memory because a queue in a log-structured store is slow to read at its head: every task that
//! was taken leaves a tombstone there, which a scan must pass until it is compacted away.

mod message_order;
mod timeline;

use std::collections::BTreeSet;
use std::ops::Bound;

use sn17_app::ports::PUT_OFF_SECS_MAX;
use sn17_core::index::{OpenPosition, OpenQueue};
use sn17_core::ledger::QueueName;
use sn17_core::state::{DuelNonce, Key};
use sn17_core::{TaskId, UnixMs};

use crate::index_entries::IndexEntries;
pub(crate) use message_order::BACKGROUND_BIT;
use message_order::MessageOrder;
use timeline::{Line, Moment};

/// Open tasks, the due calendar, judged duels and queue messages, each in the order in which callers read them.
///
/// The writer updates them while it stages a batch, so they may be ahead of the committed rows. Readers must therefore
/// check each entry against the rows.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Indexes {
    anyone: Line,
    strong_only: Line,
    surplus: Line,
    due_tasks: BTreeSet<Moment>,
    /// Submissions and duels, whose keys are three times as long.
    due_others: BTreeSet<(UnixMs, Key)>,
    judged: BTreeSet<DuelNonce>,
    scoring: MessageOrder,
    timers: MessageOrder,
    judging: MessageOrder,
}

/// Index entries in any order. Sorting them at once is quicker than inserting one by one, and fills the trees' nodes.
#[derive(Default)]
pub(crate) struct Unsorted {
    anyone: Vec<Moment>,
    strong_only: Vec<Moment>,
    surplus: Vec<Moment>,
    due_tasks: Vec<Moment>,
    due_others: Vec<(UnixMs, Key)>,
    judged: Vec<DuelNonce>,
    scoring: Vec<(UnixMs, u64)>,
    timers: Vec<(UnixMs, u64)>,
    judging: Vec<(UnixMs, u64)>,
}

impl Unsorted {
    pub(crate) fn add_item(&mut self, key: Key, entries: &IndexEntries) {
        match entries.open {
            Some((OpenQueue::Anyone, position)) => self.anyone.push(position.into()),
            Some((OpenQueue::StrongOnly, position)) => self.strong_only.push(position.into()),
            Some((OpenQueue::Surplus, position)) => self.surplus.push(position.into()),
            None => {}
        }
        match (entries.due, key) {
            (Some(at), Key::Task(task)) => self.due_tasks.push(Moment::new(at, task)),
            (Some(at), _) => self.due_others.push((at, key)),
            (None, _) => {}
        }
        self.judged.extend(entries.judged);
    }

    pub(crate) fn add_message(&mut self, queue: QueueName, visible_at: UnixMs, number: u64) {
        let messages = match queue {
            QueueName::Scoring => &mut self.scoring,
            QueueName::Timers => &mut self.timers,
            QueueName::Judging => &mut self.judging,
        };
        messages.push((visible_at, number));
    }

    pub(crate) fn sorted(self) -> Indexes {
        Indexes {
            anyone: Line::of(self.anyone),
            strong_only: Line::of(self.strong_only),
            surplus: Line::of(self.surplus),
            due_tasks: BTreeSet::from_iter(self.due_tasks),
            due_others: BTreeSet::from_iter(self.due_others),
            judged: BTreeSet::from_iter(self.judged),
            scoring: MessageOrder::of(self.scoring),
            timers: MessageOrder::of(self.timers),
            judging: MessageOrder::of(self.judging),
        }
    }
}

impl Indexes {
    /// Combines the item indexes of `items` with the message indexes of `messages`.
    pub(crate) fn join(items: Self, messages: Self) -> Self {
        let Self { scoring, timers, judging, .. } = messages;
        Self { scoring, timers, judging, ..items }
    }

    /// Replaces an item's old index entries with its new ones.
    pub(crate) fn replace(&mut self, key: &Key, old: &IndexEntries, new: &IndexEntries) {
        if old.open != new.open {
            if let Some((queue, position)) = old.open {
                self.open_mut(queue).remove(position.into());
            }
            if let Some((queue, position)) = new.open {
                self.open_mut(queue).insert(position.into());
            }
        }
        if old.due != new.due {
            if let Key::Task(task) = *key {
                let moment = |at| Moment::new(at, task);
                exchange(&mut self.due_tasks, old.due.map(moment), new.due.map(moment));
            } else {
                exchange(&mut self.due_others, old.due.map(|at| (at, *key)), new.due.map(|at| (at, *key)));
            }
        }
        if old.judged != new.judged {
            exchange(&mut self.judged, old.judged, new.judged);
        }
    }

    /// How many open tasks there are.
    pub(crate) fn open_len(&self) -> usize {
        self.anyone.len() + self.strong_only.len() + self.surplus.len()
    }

    /// How many open tasks miners get before the one at this position.
    pub(crate) fn ahead_of(&self, queue: OpenQueue, position: OpenPosition) -> usize {
        match queue {
            OpenQueue::Anyone | OpenQueue::StrongOnly => self.anyone.ahead_of(position.into()),
            OpenQueue::Surplus => self.anyone.len() + self.surplus.ahead_of(position.into()),
        }
    }

    /// The next `max` open tasks after the position `after`.
    pub(crate) fn open_page(
        &self,
        queue: OpenQueue,
        after: Option<OpenPosition>,
        max: usize,
    ) -> Vec<OpenPosition> {
        let tasks = match queue {
            OpenQueue::Anyone => &self.anyone,
            OpenQueue::StrongOnly => &self.strong_only,
            OpenQueue::Surplus => &self.surplus,
        };
        tasks.page(after, max)
    }

    /// The next `max` entries of the due calendar after the entry `after`, as far as they are due by `now`.
    pub(crate) fn due_page(
        &self,
        after: Option<(UnixMs, Key)>,
        now: UnixMs,
        max: usize,
    ) -> Vec<(UnixMs, Key)> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let others = self.due_others.range((from, Bound::Unbounded)).copied();
        // At the same time, tasks come before all else.
        let from = after.map_or(Bound::Unbounded, |(at, key)| {
            Bound::Excluded(Moment::new(at, if let Key::Task(task) = key { task } else { TaskId(u128::MAX) }))
        });
        let tasks = self.due_tasks.range((from, Bound::Unbounded)).map(|due| (due.at, Key::Task(due.task())));
        let is_due = |(at, _): &(UnixMs, Key)| *at <= now;
        let mut page: Vec<_> =
            tasks.take_while(is_due).take(max).chain(others.take_while(is_due).take(max)).collect();
        page.sort_unstable();
        page.truncate(max);
        page
    }

    /// The last `max` judged duels whose nonces are at least `since` and below `before`, latest first.
    pub(crate) fn judged_page(
        &self,
        since: DuelNonce,
        before: Option<DuelNonce>,
        max: usize,
    ) -> Vec<DuelNonce> {
        if before.is_some_and(|before| before <= since) {
            return Vec::new();
        }
        let to = before.map_or(Bound::Unbounded, Bound::Excluded);
        self.judged.range((Bound::Included(since), to)).rev().take(max).copied().collect()
    }

    /// How many messages a queue holds, visible or not.
    pub(crate) fn messages_len(&self, queue: QueueName) -> usize {
        self.messages(queue).len()
    }

    pub(crate) fn client_messages_len(&self, queue: QueueName) -> usize {
        self.messages(queue).clients.len()
    }

    /// The earliest time at which a message of a queue is visible.
    pub(crate) fn next_visible(&self, queue: QueueName) -> Option<UnixMs> {
        self.messages(queue).next_visible()
    }

    /// The first `max` messages of a queue that are visible at `now`, with clients' work first.
    pub(crate) fn visible(&self, queue: QueueName, now: UnixMs, max: usize) -> Vec<(UnixMs, u64)> {
        self.messages(queue).visible(now, max)
    }

    /// Like [`Self::visible`], for a consumer that hides its messages for `visibility_secs`.
    ///
    /// Work is put off for [`PUT_OFF_SECS_MAX`] at most, so only a clock that was set back explains a longer wait (CD-5). Such work is
    /// due at once. A timer may have any time.
    pub(crate) fn deliverable(
        &self,
        queue: QueueName,
        now: UnixMs,
        visibility_secs: u32,
        max: usize,
    ) -> Vec<(UnixMs, u64)> {
        let horizon = match queue {
            QueueName::Scoring | QueueName::Judging => {
                now.plus_secs(PUT_OFF_SECS_MAX + u64::from(visibility_secs))
            }
            QueueName::Timers => UnixMs(u64::MAX),
        };
        self.messages(queue).deliverable(now, horizon, max)
    }

    /// Changes the time at which a message becomes visible. `old` is `None` for a new message, and `new` is `None` for
    /// a removed one.
    pub(crate) fn move_message(
        &mut self,
        queue: QueueName,
        number: u64,
        old: Option<UnixMs>,
        new: Option<UnixMs>,
    ) {
        let messages = match queue {
            QueueName::Scoring => &mut self.scoring,
            QueueName::Timers => &mut self.timers,
            QueueName::Judging => &mut self.judging,
        };
        exchange(messages.class_mut(number), old.map(|at| (at, number)), new.map(|at| (at, number)));
    }

    const fn messages(&self, queue: QueueName) -> &MessageOrder {
        match queue {
            QueueName::Scoring => &self.scoring,
            QueueName::Timers => &self.timers,
            QueueName::Judging => &self.judging,
        }
    }

    const fn open_mut(&mut self, queue: OpenQueue) -> &mut Line {
        match queue {
            OpenQueue::Anyone => &mut self.anyone,
            OpenQueue::StrongOnly => &mut self.strong_only,
            OpenQueue::Surplus => &mut self.surplus,
        }
    }
}

fn exchange<T: Ord>(set: &mut BTreeSet<T>, old: Option<T>, new: Option<T>) {
    if let Some(old) = old {
        set.remove(&old);
    }
    set.extend(new);
}
