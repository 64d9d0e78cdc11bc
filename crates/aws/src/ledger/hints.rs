//! Hints about the queues of open tasks: which shards hold tasks, since when, and how many.
//!
//! One process at a time reads them from the index and stores them in the table for all. Each process keeps a copy and
//! adds its own commits to it, so that it sees its own tasks at once. Hints may be wrong. The tasks themselves are
//! always looked up, and a task that the hints miss is found when they are next refreshed.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;
use sn17_core::index::OpenQueue;

/// How long a process adds its own commits to hints from the index, in milliseconds. The index lags behind the table.
const OWN_MS: u64 = 2000;
/// Maximum time for which old hints are used after a look at the table that brought no new ones, in milliseconds.
const CHECK_MS_MAX: u64 = 500;
/// Time after which an unfinished refresh counts as dead, in milliseconds. A platform may end a request without
/// dropping its futures, and then the refresh never reports its end.
const REFRESH_MS_MAX: u64 = 20_000;
/// Maximum time between two counts of the queues, in milliseconds.
const COUNT_MS_MAX: u64 = 60_000;

/// What is known of one shard of one queue.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardHint {
    /// When its oldest task was accepted; none when nothing waits.
    #[serde(rename = "o", default, skip_serializing_if = "Option::is_none")]
    pub oldest: Option<UnixMs>,
    /// How many tasks wait.
    #[serde(rename = "d", default, skip_serializing_if = "is_zero")]
    pub depth: u64,
    /// An unfinished count: how many tasks so far, and up to which range key of the index. It is stored separately, in
    /// [`CountProgress`].
    #[serde(skip)]
    pub counting: Option<(u64, String)>,
}

/// The unfinished counts of open tasks. They are stored separately from the hints, because every process reads the
/// hints, but only the one that refreshes them needs the counts.
///
/// Each entry holds the queue, the shard, how many tasks were counted so far, and up to which range key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CountProgress(pub Vec<(OpenQueue, u16, u64, String)>);

const fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// The hints about all queues.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueHints {
    /// When the hints were read from the index.
    pub taken: UnixMs,
    /// When the tasks were last counted.
    pub counted: UnixMs,
    /// Whether there are unfinished counts.
    #[serde(default)]
    pub is_counting: bool,
    /// The shards of the queue for anyone, in order.
    pub anyone: Vec<ShardHint>,
    /// The shards of the queue for strong miners, in order.
    pub strong_only: Vec<ShardHint>,
    /// The shards of the queue that is served last, in order.
    pub surplus: Vec<ShardHint>,
}

impl QueueHints {
    /// Hints that no task waits anywhere. They date from the Unix epoch, so they are not fresh.
    pub fn new(shards: u16) -> Self {
        let empty = vec![ShardHint::default(); usize::from(shards)];
        Self {
            taken: UnixMs(0),
            counted: UnixMs(0),
            is_counting: false,
            anyone: empty.clone(),
            strong_only: empty.clone(),
            surplus: empty,
        }
    }

    /// The shards of a queue.
    pub const fn shards(&self, queue: OpenQueue) -> &Vec<ShardHint> {
        match queue {
            OpenQueue::Anyone => &self.anyone,
            OpenQueue::StrongOnly => &self.strong_only,
            OpenQueue::Surplus => &self.surplus,
        }
    }

    /// One shard of a queue, to be changed.
    pub fn shard_mut(&mut self, queue: OpenQueue, shard: u16) -> Option<&mut ShardHint> {
        let shards = match queue {
            OpenQueue::Anyone => &mut self.anyone,
            OpenQueue::StrongOnly => &mut self.strong_only,
            OpenQueue::Surplus => &mut self.surplus,
        };
        shards.get_mut(usize::from(shard))
    }

    /// When the oldest task of a shard was accepted; none when nothing waits there.
    pub fn oldest(&self, queue: OpenQueue, shard: u16) -> Option<UnixMs> {
        self.shards(queue).get(usize::from(shard))?.oldest
    }

    /// How many tasks wait in all.
    pub fn depth(&self) -> u64 {
        OpenQueue::ALL.iter().flat_map(|queue| self.shards(*queue)).map(|shard| shard.depth).sum()
    }

    /// Records that a task accepted at `created` waits in a shard.
    pub fn note_open(&mut self, queue: OpenQueue, shard: u16, created: UnixMs) {
        if let Some(hint) = self.shard_mut(queue, shard) {
            hint.oldest = Some(hint.oldest.map_or(created, |oldest| oldest.min(created)));
        }
    }

    /// Whether the hints were taken less than `age_ms` before or after `now`. They can be from the future, as another
    /// host's clock may be ahead.
    pub fn is_fresh(&self, now: UnixMs, age_ms: u64) -> bool {
        now.0.abs_diff(self.taken.0) < age_ms
    }

    /// The shards whose tasks must be counted now. All shards are counted once in a second for each thousand open
    /// tasks, but not more often than hints are refreshed, and at least once a minute. In between, only the shards
    /// with unfinished counts are returned.
    pub fn shards_to_count(&self, now: UnixMs, hints_ms: u64) -> Vec<(OpenQueue, u16)> {
        let interval = self.depth().clamp(hints_ms.min(COUNT_MS_MAX), COUNT_MS_MAX);
        let is_due = now.0.abs_diff(self.counted.0) >= interval;
        let mut shards = Vec::new();
        for queue in OpenQueue::ALL {
            let numbered = (0..).zip(self.shards(queue));
            let chosen = numbered.filter(|(_, hint)| is_due || hint.counting.is_some());
            shards.extend(chosen.map(|(shard, _)| (queue, shard)));
        }
        shards
    }

    pub fn progress(&self) -> CountProgress {
        let counting = OpenQueue::ALL.into_iter().flat_map(|queue| {
            (0..).zip(self.shards(queue)).filter_map(move |(shard, hint)| {
                let (count, resume) = hint.counting.as_ref()?;
                Some((queue, shard, *count, resume.clone()))
            })
        });
        CountProgress(counting.collect())
    }

    /// Adds unfinished counts, to continue them.
    pub fn resume(&mut self, progress: CountProgress) {
        for (queue, shard, count, resume) in progress.0 {
            if let Some(hint) = self.shard_mut(queue, shard) {
                hint.counting = Some((count, resume));
            }
        }
    }

    /// Adds a page of `count` entries to the count of a shard. `resume` is the range key at which the page ended, or
    /// `None` if the shard is counted to its end.
    pub fn note_count(&mut self, queue: OpenQueue, shard: u16, count: u64, resume: Option<String>) {
        let Some(hint) = self.shard_mut(queue, shard) else { return };
        let total = hint.counting.take().map_or(0, |(before, _)| before).saturating_add(count);
        match resume {
            // The shard holds at least as many tasks as were counted so far.
            Some(resume) => {
                hint.depth = hint.depth.max(total);
                hint.counting = Some((total, resume));
            }
            None => hint.depth = total,
        }
    }
}

/// A task's entry that a commit of this process added to a queue or took from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OwnChange {
    pub queue: OpenQueue,
    pub shard: u16,
    /// When the task was accepted.
    pub created: UnixMs,
    /// Whether the entry was added to the queue, and not removed.
    pub came: bool,
}

/// A process's copy of the hints.
#[derive(Debug)]
pub struct HintCache {
    hints: Option<Arc<QueueHints>>,
    /// When the copy was last compared with the table.
    checked: UnixMs,
    /// When the running refresh of this process began.
    busy_since: Option<UnixMs>,
    /// For each shard of each queue, the oldest task that this process added recently: when the task was accepted, and
    /// when it was added.
    own: [Vec<Option<(UnixMs, UnixMs)>>; OpenQueue::ALL.len()],
}

/// What a caller that needs hints must do.
#[derive(Debug)]
pub enum Lookup {
    Use(Arc<QueueHints>),
    /// There are no hints yet. Another caller is fetching them, or has just failed to find any.
    Unknown,
    /// Fetch new hints, then call [`HintCache::refreshed`] or [`HintCache::failed`].
    Refresh,
}

impl HintCache {
    pub fn new(shards: u16) -> Self {
        let own = OpenQueue::ALL.map(|_| vec![None; usize::from(shards)]);
        Self { hints: None, checked: UnixMs(0), busy_since: None, own }
    }

    /// What to do when hints of at most `age_ms` are wanted.
    pub fn look(&mut self, now: UnixMs, age_ms: u64) -> Lookup {
        let was_checked = now.0.abs_diff(self.checked.0) < age_ms.div_ceil(2).min(CHECK_MS_MAX);
        let is_busy = self.busy_since.is_some_and(|since| now.0.abs_diff(since.0) < REFRESH_MS_MAX);
        match &self.hints {
            Some(hints) if hints.is_fresh(now, age_ms) || was_checked || is_busy => {
                Lookup::Use(Arc::clone(hints))
            }
            None if was_checked || is_busy => Lookup::Unknown,
            Some(_) | None => {
                self.busy_since = Some(now);
                Lookup::Refresh
            }
        }
    }

    /// Stores the hints that were read from the table or the index, and returns the hints to use. `None` if there are
    /// none yet.
    pub fn refreshed(&mut self, now: UnixMs, hints: Option<QueueHints>) -> Option<Arc<QueueHints>> {
        self.busy_since = None;
        self.checked = now;
        // An eventually consistent read may return hints that are older than the cached ones.
        let is_newer =
            |hints: &QueueHints| self.hints.as_ref().is_none_or(|known| known.taken <= hints.taken);
        if let Some(mut hints) = hints.filter(is_newer) {
            for (queue, own) in OpenQueue::ALL.into_iter().zip(&self.own) {
                for (shard, note) in (0..).zip(own) {
                    if let Some((created, noted)) = note
                        && hints.taken.0.saturating_sub(noted.0) < OWN_MS
                    {
                        hints.note_open(queue, shard, *created);
                    }
                }
            }
            self.hints = Some(Arc::new(hints));
        }
        self.hints.clone()
    }

    /// Records that a refresh failed. Another caller may try again after half the age.
    pub fn failed(&mut self, now: UnixMs) {
        self.busy_since = None;
        self.checked = now;
    }

    /// The cached hints, however old.
    pub fn at_hand(&self) -> Option<Arc<QueueHints>> {
        self.hints.clone()
    }

    /// Records what a commit of this process changed in the queues.
    pub fn note(&mut self, now: UnixMs, change: OwnChange) {
        let OwnChange { queue, shard, created, came } = change;
        if came {
            let own = &mut self.own[queue.index()];
            if let Some(note) = own.get_mut(usize::from(shard)) {
                let is_recent = |noted: UnixMs| now.ms_since(noted) < OWN_MS;
                let oldest =
                    note.filter(|(_, noted)| is_recent(*noted)).map_or(created, |(old, _)| old.min(created));
                *note = Some((oldest, now));
            }
        }
        let Some(hints) = self.hints.as_mut().map(Arc::make_mut) else { return };
        if came {
            hints.note_open(queue, shard, created);
        }
        if let Some(hint) = hints.shard_mut(queue, shard) {
            hint.depth = if came { hint.depth.saturating_add(1) } else { hint.depth.saturating_sub(1) };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUEUE: OpenQueue = OpenQueue::Anyone;
    const NOW: UnixMs = UnixMs(1_000_000);

    fn taken(at: UnixMs) -> QueueHints {
        QueueHints { taken: at, counted: at, ..QueueHints::new(2) }
    }

    #[test]
    fn one_caller_refreshes_and_the_others_go_on() {
        let mut cache = HintCache::new(2);
        assert!(matches!(cache.look(NOW, 500), Lookup::Refresh));
        assert!(matches!(cache.look(NOW, 500), Lookup::Unknown));
        cache.refreshed(NOW, Some(taken(NOW)));
        assert!(matches!(cache.look(NOW.plus_ms(499), 500), Lookup::Use(_)));
        assert!(matches!(cache.look(NOW.plus_ms(500), 500), Lookup::Refresh));
        assert!(matches!(cache.look(NOW.plus_ms(500), 500), Lookup::Use(_)));
        cache.failed(NOW.plus_ms(500));
        assert!(matches!(cache.look(NOW.plus_ms(749), 500), Lookup::Use(_)), "not again at once");
        assert!(matches!(cache.look(NOW.plus_ms(750), 500), Lookup::Refresh));
        // Another process is refreshing the hints. Its earlier ones are used for half the age.
        cache.refreshed(NOW.plus_ms(750), Some(taken(NOW)));
        assert!(matches!(cache.look(NOW.plus_ms(999), 500), Lookup::Use(_)));
        assert!(matches!(cache.look(NOW.plus_ms(1000), 500), Lookup::Refresh));
    }

    #[test]
    fn a_refresh_that_never_ends_is_made_again() {
        let mut cache = HintCache::new(2);
        assert!(matches!(cache.look(NOW, 500), Lookup::Refresh));
        assert!(matches!(cache.look(NOW.plus_ms(REFRESH_MS_MAX - 1), 500), Lookup::Unknown));
        assert!(matches!(cache.look(NOW.plus_ms(REFRESH_MS_MAX), 500), Lookup::Refresh));
    }

    #[test]
    fn own_tasks_are_seen_at_once_and_outlive_a_refresh() {
        let mut cache = HintCache::new(2);
        let came = OwnChange { queue: QUEUE, shard: 1, created: NOW, came: true };
        cache.note(NOW, came);
        let hints = cache.refreshed(NOW.plus_ms(10), Some(taken(NOW.plus_ms(10)))).unwrap();
        assert_eq!(hints.oldest(QUEUE, 1), Some(NOW), "the index may be behind");
        cache.note(NOW.plus_ms(20), OwnChange { created: NOW.plus_ms(20), ..came });
        let Lookup::Use(hints) = cache.look(NOW.plus_ms(20), 500) else { panic!("fresh") };
        assert_eq!((hints.oldest(QUEUE, 1), hints.depth()), (Some(NOW), 1));
        cache.note(NOW.plus_ms(30), OwnChange { came: false, ..came });
        let late = NOW.plus_ms(20 + OWN_MS);
        let hints = cache.refreshed(late, Some(taken(late))).unwrap();
        assert_eq!((hints.oldest(QUEUE, 1), hints.depth()), (None, 0));
    }

    #[test]
    fn counts_go_on_where_they_ended() {
        let mut hints = taken(NOW);
        hints.note_count(QUEUE, 0, 8000, Some("a".to_owned()));
        assert_eq!(hints.shards_to_count(NOW, 500), [(QUEUE, 0)], "it goes on");
        hints.note_count(QUEUE, 0, 8000, Some("b".to_owned()));
        assert_eq!(hints.depth(), 16_000);
        let text = serde_json::to_string(&(&hints, hints.progress())).unwrap();
        let (mut hints, progress): (QueueHints, CountProgress) = serde_json::from_str(&text).unwrap();
        assert_eq!(hints.progress().0, [], "the hints alone do not carry them");
        hints.resume(progress);
        hints.note_count(QUEUE, 0, 5, None);
        hints.note_count(QUEUE, 1, 3, None);
        assert_eq!(hints.depth(), 16_008);
        assert_eq!(hints.shards_to_count(NOW.plus_ms(16_007), 500), []);
        assert_eq!(hints.shards_to_count(NOW.plus_ms(16_008), 500).len(), 6);
        hints.note_count(QUEUE, 0, 2, None);
        assert_eq!(hints.depth(), 5);
        assert_eq!(hints.shards_to_count(NOW.plus_ms(500), 500).len(), 6);
    }

    #[test]
    fn they_are_small_as_text() {
        let mut hints = QueueHints::new(128);
        for shard in 0..128 {
            hints.note_open(QUEUE, shard, UnixMs(1_700_000_000_000));
            hints.note_count(QUEUE, shard, 1234, None);
        }
        let text = serde_json::to_string(&hints).unwrap();
        assert!(text.len() < 6 * 1024, "{}", text.len());
        assert_eq!(serde_json::from_str::<QueueHints>(&text).unwrap(), hints);
    }
}
