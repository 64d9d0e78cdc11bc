//! Decides which shards of a queue of open tasks to query, and merges what was found. It makes no requests itself.
//!
//! A queue is split into shards. One decision may make [`QUERIES_MAX`] queries, over all its pages, rounds and
//! attempts together, and each query asks for at least [`QUERY_ENTRIES`] entries. The shards with the oldest tasks by
//! the hints are queried first. Among those within [`SLACK_MS`] of the oldest the order is random: hints are half a
//! second old, and otherwise all miners would meet in one shard. A page merges the entries read so far, oldest first.
//! It ends at the first point where a partly read shard may hold more.
//!
//! So tasks are in order within a shard (TK-2 holds per shard). When a task is assigned, tasks of other shards may be
//! older, by up to the slack and the age of the hints.

use std::collections::BTreeMap;

use sn17_core::index::{OpenPosition, OpenQueue};
use sn17_core::ledger::OpenPage;
use sn17_core::{TaskId, UnixMs};

use super::hints::QueueHints;

/// Maximum number of queries of one decision.
pub const QUERIES_MAX: usize = 4;
/// Minimum number of entries that a query asks for. They fit into the 4 KiB that half a read unit pays for anyway, and
/// later rounds and attempts are served from them.
pub const QUERY_ENTRIES: usize = 24;
/// Shards are queried in random order when the ages of their oldest tasks differ by less than this, in milliseconds.
pub const SLACK_MS: u64 = 1000;
/// Maximum number of shards queried at the same time when there are hints about them.
const BATCH: usize = 2;
/// After a lost race for a task, a random number of leading entries of a page is skipped. This is its upper bound.
pub const SPREAD_MIN: u64 = 8;
/// The bound doubles with each further lost race, up to this.
pub const SPREAD_MAX: u64 = 32;

/// A query of a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenQuery {
    pub queue: OpenQueue,
    pub shard: u16,
    /// Only entries after this position.
    pub after: Option<OpenPosition>,
}

/// How far a shard has been read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Read {
    /// Not at all.
    Nothing,
    /// Up to this position; the shard has more entries.
    UpTo(OpenPosition),
    /// To its end.
    All,
}

/// What is known of a shard.
#[derive(Clone, Debug)]
struct Shard {
    /// The earliest time at which its oldest task can have been accepted.
    oldest: UnixMs,
    /// How many tasks wait there by the hints; 0 if that is unknown.
    depth: u64,
    read: Read,
    entries: Vec<OpenPosition>,
}

/// What is known of a queue: its shards, read from the position `after` on.
#[derive(Clone, Debug, Default)]
struct Queue {
    after: Option<OpenPosition>,
    shards: BTreeMap<u16, Shard>,
}

/// What one decision has read of the queues, over all its attempts.
#[derive(Clone, Debug)]
pub struct OpenReader {
    queries_left: usize,
    queues: [Option<Queue>; OpenQueue::ALL.len()],
    /// Leading entries to skip on the next page of each queue.
    skip: [usize; OpenQueue::ALL.len()],
}

impl Default for OpenReader {
    /// A reader that has seen nothing.
    fn default() -> Self {
        Self {
            queries_left: QUERIES_MAX,
            queues: OpenQueue::ALL.map(|_| None),
            skip: OpenQueue::ALL.map(|_| 0),
        }
    }
}

impl OpenReader {
    /// Begins to read a queue after the position `after`, unless it has been read from there or from an earlier
    /// position.
    ///
    /// Without hints every one of the `shards` may hold tasks.
    pub fn begin(
        &mut self,
        queue: OpenQueue,
        after: Option<OpenPosition>,
        shards: u16,
        hints: Option<&QueueHints>,
    ) {
        let known = &mut self.queues[queue.index()];
        if known.as_ref().is_some_and(|known| known.after <= after) {
            return;
        }
        let since = after.map_or(UnixMs(0), |after| after.created);
        let waiting = (0..shards).filter_map(|shard| {
            let (oldest, depth) = match hints.map(|hints| hints.shards(queue).get(usize::from(shard))) {
                Some(hint) => (hint?.oldest?.max(since), hint?.depth),
                None => (since, 0),
            };
            Some((shard, Shard { oldest, depth, read: Read::Nothing, entries: Vec::new() }))
        });
        *known = Some(Queue { after, shards: waiting.collect() });
    }

    /// How many queries the first of `pages` may make, so that enough are left for the others. A page of a queue that
    /// is empty by the hints needs none. Without hints, the queue that is served last gets what the others leave.
    pub fn allowance(&self, pages: &[OpenPage], hints: Option<&QueueHints>) -> usize {
        let is_waited_in = |queue: OpenQueue| {
            hints.map_or(queue != OpenQueue::Surplus, |hints| {
                hints.shards(queue).iter().any(|shard| shard.oldest.is_some())
            })
        };
        let waited_in = pages.iter().filter(|page| is_waited_in(page.queue)).count();
        self.queries_left.div_ceil(waited_in.max(1))
    }

    /// The queries to make next, at most `allowance`, so that `wanted` entries after the position `after` are known.
    /// Empty if enough are known or there is nothing left to read. `random` chooses among shards of about the same
    /// age. A shard that holds enough tasks by the hints is queried alone: the fewer shards are merged, the fewer
    /// miners compete for the same first task.
    pub fn next_queries(
        &mut self,
        queue: OpenQueue,
        after: Option<OpenPosition>,
        wanted: usize,
        allowance: usize,
        has_hints: bool,
        random: &mut dyn FnMut(u64) -> u64,
    ) -> Vec<OpenQuery> {
        let batch = if has_hints { BATCH } else { QUERIES_MAX };
        let most = allowance.min(self.queries_left).min(batch);
        let missing = wanted.saturating_sub(self.entries(queue, after).len());
        if most == 0 || missing == 0 {
            return Vec::new();
        }
        let mut missing = u64::try_from(missing).unwrap_or(u64::MAX);
        let Some(known) = &self.queues[queue.index()] else { return Vec::new() };
        // For each shard, the time from which it may hold entries that have not been read.
        let mut open: Vec<(UnixMs, OpenQuery, u64)> = known
            .shards
            .iter()
            .filter_map(|(shard, state)| {
                let (since, after) = match state.read {
                    Read::Nothing => (state.oldest, known.after),
                    Read::UpTo(end) => (end.created, Some(end)),
                    Read::All => return None,
                };
                Some((since, OpenQuery { queue, shard: *shard, after }, state.depth))
            })
            .collect();
        let mut queries = Vec::with_capacity(most);
        while queries.len() < most && missing > 0 {
            let Some(oldest) = open.iter().map(|(since, ..)| *since).min() else { break };
            let close: Vec<usize> =
                (0..open.len()).filter(|&place| open[place].0.ms_since(oldest) < SLACK_MS).collect();
            let drawn = random(u64::try_from(close.len()).unwrap_or(u64::MAX));
            let place = usize::try_from(drawn).ok().and_then(|drawn| close.get(drawn)).copied().unwrap_or(0);
            let (_, query, depth) = open.swap_remove(place);
            missing = missing.saturating_sub(depth);
            queries.push(query);
        }
        self.queries_left -= queries.len();
        queries
    }

    /// Records what a query found, in the order of the index. `up_to` is where the query ended if the shard has more
    /// entries.
    pub fn take(&mut self, query: &OpenQuery, found: Vec<OpenPosition>, up_to: Option<OpenPosition>) {
        let known = self.queues[query.queue.index()].as_mut();
        let Some(shard) = known.and_then(|known| known.shards.get_mut(&query.shard)) else { return };
        shard.entries.extend(found);
        shard.read = up_to.map_or(Read::All, Read::UpTo);
    }

    /// The entries read after the position `after`, oldest first, up to the first point where a partly read shard may
    /// hold more.
    pub fn entries(&self, queue: OpenQueue, after: Option<OpenPosition>) -> Vec<OpenPosition> {
        let Some(known) = &self.queues[queue.index()] else { return Vec::new() };
        let ends = known.shards.values().filter_map(|shard| match shard.read {
            Read::UpTo(end) => Some(end),
            Read::Nothing | Read::All => None,
        });
        let horizon =
            ends.min().unwrap_or(OpenPosition { created: UnixMs(u64::MAX), task: TaskId(u128::MAX) });
        let seen = known.shards.values().flat_map(|shard| shard.entries.iter().copied());
        let mut entries: Vec<OpenPosition> =
            seen.filter(|position| Some(*position) > after && *position <= horizon).collect();
        entries.sort_unstable();
        entries
    }

    /// The position up to which [`OpenReader::entries`] contain everything that may wait in the queue, considering
    /// unread shards too. `None` if they contain the whole queue.
    pub fn seen_to(&self, queue: OpenQueue) -> Option<OpenPosition> {
        let known = self.queues[queue.index()].as_ref()?;
        let ends = known.shards.values().filter_map(|shard| match shard.read {
            Read::Nothing => Some(OpenPosition { created: shard.oldest, task: TaskId(0) }),
            Read::UpTo(end) => Some(end),
            Read::All => None,
        });
        ends.min()
    }

    /// Skips this number of leading entries on the next first page of each queue, though never the last one found.
    ///
    /// Other miners are competing for the skipped entries.
    pub fn skip_leading(&mut self, entries: usize) {
        self.skip = [entries; OpenQueue::ALL.len()];
    }

    /// How many entries to skip on this page. It is 0 until the next call of [`OpenReader::skip_leading`].
    pub fn take_skip(&mut self, queue: OpenQueue) -> usize {
        std::mem::take(&mut self.skip[queue.index()])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUEUE: OpenQueue = OpenQueue::Anyone;
    const PAGE: OpenPage = OpenPage { queue: QUEUE, after: None, limit: 8 };

    fn position(created: u64, task: u128) -> OpenPosition {
        OpenPosition { created: UnixMs(created), task: TaskId(task) }
    }

    fn queries(reader: &mut OpenReader, wanted: usize, has_hints: bool) -> Vec<OpenQuery> {
        let allowance = reader.allowance(&[PAGE], None);
        reader.next_queries(QUEUE, None, wanted, allowance, has_hints, &mut |_| 0)
    }

    fn shards(queries: &[OpenQuery]) -> Vec<u16> {
        let mut shards: Vec<u16> = queries.iter().map(|query| query.shard).collect();
        shards.sort_unstable();
        shards
    }

    #[test]
    fn without_hints_four_shards_are_read_at_once() {
        let mut reader = OpenReader::default();
        reader.begin(QUEUE, None, 4, None);
        let first = queries(&mut reader, 8, false);
        assert_eq!(shards(&first), [0, 1, 2, 3]);
        for query in &first {
            let task = u128::from(query.shard);
            reader.take(query, vec![position(10 - u64::from(query.shard), task)], None);
        }
        let entries = reader.entries(QUEUE, None);
        assert_eq!(entries, [position(7, 3), position(8, 2), position(9, 1), position(10, 0)]);
        assert_eq!(reader.entries(QUEUE, Some(position(8, 2))), entries[2..]);
        assert_eq!(queries(&mut reader, 8, false), []);
    }

    #[test]
    fn the_oldest_shards_are_read_first_and_empty_ones_never() {
        let mut hints = QueueHints::new(8);
        for (shard, oldest) in [(1, 90_000), (3, 20_000), (4, 10_000), (7, 60_000)] {
            hints.note_open(QUEUE, shard, UnixMs(oldest));
        }
        let mut reader = OpenReader::default();
        reader.begin(QUEUE, None, 8, Some(&hints));
        reader.begin(OpenQueue::StrongOnly, None, 8, Some(&hints));
        assert_eq!(reader.next_queries(OpenQueue::StrongOnly, None, 8, 4, true, &mut |_| 0), []);
        let first = queries(&mut reader, 8, true);
        assert_eq!(shards(&first), [3, 4]);
        reader.take(&first[0], vec![position(10_000, 1)], None);
        reader.take(&first[1], Vec::new(), None);
        assert_eq!(reader.seen_to(QUEUE), Some(position(60_000, 0)), "two shards have not been looked into");
        assert_eq!(shards(&queries(&mut reader, 8, true)), [1, 7]);
        assert_eq!(queries(&mut reader, 8, true), [], "four queries have been made");
    }

    #[test]
    fn shards_of_about_the_same_age_are_drawn() {
        let mut hints = QueueHints::new(8);
        for shard in 0..8 {
            hints.note_open(QUEUE, shard, UnixMs(10_000 + u64::from(shard) * 200));
        }
        let mut first_shards = Vec::new();
        for draw in 0..10 {
            let mut reader = OpenReader::default();
            reader.begin(QUEUE, None, 8, Some(&hints));
            let found = reader.next_queries(QUEUE, None, 8, 1, true, &mut |bound| draw % bound);
            first_shards.extend(shards(&found));
        }
        assert_eq!(first_shards, [0, 1, 2, 3, 4, 0, 1, 2, 3, 4], "those within a second");
    }

    #[test]
    fn a_deep_shard_is_read_alone() {
        let mut hints = QueueHints::new(4);
        for (shard, depth) in [(0, 5), (1, 4), (2, 8), (3, 0)] {
            hints.note_open(QUEUE, shard, UnixMs(10_000 * u64::from(shard)));
            hints.note_count(QUEUE, shard, depth, None);
        }
        for (wanted, expected) in [(5, &[0][..]), (8, &[0, 1])] {
            let mut reader = OpenReader::default();
            reader.begin(QUEUE, None, 4, Some(&hints));
            assert_eq!(shards(&queries(&mut reader, wanted, true)), expected);
        }
    }

    #[test]
    fn a_page_ends_where_a_shard_goes_on() {
        let mut reader = OpenReader::default();
        reader.begin(QUEUE, None, 2, None);
        let first = queries(&mut reader, 3, false);
        reader.take(&first[0], vec![position(1, 0), position(4, 0)], Some(position(4, 0)));
        reader.take(&first[1], vec![position(2, 0), position(9, 0)], None);
        assert_eq!(reader.entries(QUEUE, None), [position(1, 0), position(2, 0), position(4, 0)]);
        assert_eq!(queries(&mut reader, 3, false), []);
        let next = queries(&mut reader, 4, false);
        assert_eq!(next, [OpenQuery { after: Some(position(4, 0)), ..first[0] }]);
        reader.take(&next[0], vec![position(5, 0)], None);
        assert_eq!(reader.entries(QUEUE, Some(position(2, 0))).len(), 3);
    }

    #[test]
    fn two_queues_share_the_queries() {
        let mut reader = OpenReader::default();
        let pages = [PAGE, OpenPage { queue: OpenQueue::StrongOnly, ..PAGE }];
        for (position, OpenPage { queue, .. }) in pages.into_iter().enumerate() {
            reader.begin(queue, None, 100, None);
            let allowance = reader.allowance(&pages[position..], None);
            assert_eq!(reader.next_queries(queue, None, 8, allowance, false, &mut |_| 0).len(), 2);
        }
        assert_eq!(reader.allowance(&[PAGE], None), 0);
    }

    #[test]
    fn a_queue_in_which_nothing_waits_leaves_its_queries_to_the_others() {
        let mut hints = QueueHints::new(2);
        hints.note_open(QUEUE, 1, UnixMs(5));
        let pages = [PAGE, OpenPage { queue: OpenQueue::Surplus, ..PAGE }];
        assert_eq!(OpenReader::default().allowance(&pages, Some(&hints)), QUERIES_MAX);
        hints.note_open(OpenQueue::Surplus, 0, UnixMs(5));
        assert_eq!(OpenReader::default().allowance(&pages, Some(&hints)), QUERIES_MAX / 2);
        assert_eq!(OpenReader::default().allowance(&pages, None), QUERIES_MAX);
    }

    #[test]
    fn an_earlier_place_is_read_anew() {
        let mut reader = OpenReader::default();
        reader.begin(QUEUE, Some(position(5, 0)), 1, None);
        let first = queries(&mut reader, 8, false);
        reader.take(&first[0], vec![position(6, 0)], None);
        reader.begin(QUEUE, Some(position(6, 0)), 1, None);
        assert_eq!(queries(&mut reader, 8, false), [], "known already");
        reader.begin(QUEUE, Some(position(4, 0)), 1, None);
        assert_eq!(queries(&mut reader, 8, false).len(), 1);
    }
}
