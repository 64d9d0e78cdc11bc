//! The history from which an operator sees whether the network works (`docs/design/server.md`).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::UnixMs;
use crate::record::Record;
use crate::state::{CANCELLED, TaskKind};
use crate::transaction::event::{Event, Stage};

pub const PERIOD_SECS: u64 = 600;
pub const HOUR_SECS: u64 = 3600;
pub const DAY_SECS: u64 = 24 * HOUR_SECS;
/// The upper bounds of the latency histogram, in seconds. Longer durations are rounded up to whole days.
const LATENCY_BOUNDS_SECS: [u64; 24] = [
    1, 2, 3, 5, 7, 10, 15, 20, 30, 45, 60, 90, 120, 180, 240, 300, 450, 600, 900, 1200, 1800, 3600, 7200,
    21_600,
];
/// Fewer failures than this may be one client's impossible prompt.
const FAILURES_MIN: u64 = 3;

/// The start of the period that contains `at`, in Unix seconds.
pub const fn period_start(at: UnixMs) -> u64 {
    at.secs() - at.secs() % PERIOD_SECS
}

/// The start of the oldest period in a span that ends with the current period.
pub const fn span_start(now: UnixMs, span_secs: u64) -> u64 {
    (period_start(now) + PERIOD_SECS).saturating_sub(span_secs)
}

/// What has happened in a period.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Counts {
    /// The successful tasks of clients, by the upper bound of their duration in seconds.
    succeeded: BTreeMap<u64, u64>,
    failed: u64,
    cancelled: u64,
    /// The requests for a task that were refused, by cause.
    refused: BTreeMap<String, u64>,
    duels_judged: u64,
    duels_void: u64,
}

impl Counts {
    /// The tasks and duels that a commit has ended.
    pub fn of_events(events: &[Event]) -> Self {
        let mut counts = Self::default();
        for event in events {
            let Event::Stage { kind, stage: Stage::Ended { reason, duration_ms, .. }, .. } = event else {
                continue;
            };
            let count = match (kind, reason.as_deref()) {
                (TaskKind::Organic, None) => counts.succeeded.entry(latency_bound(*duration_ms)).or_default(),
                (TaskKind::Organic, Some(CANCELLED)) => &mut counts.cancelled,
                (TaskKind::Organic, Some(_)) => &mut counts.failed,
                (TaskKind::Duel(_), None) => &mut counts.duels_judged,
                (TaskKind::Duel(_), Some(_)) => &mut counts.duels_void,
                (TaskKind::Synthetic, _) => continue,
            };
            *count += 1;
        }
        counts
    }

    pub fn of_refusal(cause: &str) -> Self {
        Self { refused: BTreeMap::from([(cause.to_owned(), 1)]), ..Self::default() }
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn add(&mut self, more: &Self) {
        for (bound, count) in &more.succeeded {
            *self.succeeded.entry(*bound).or_default() += count;
        }
        for (cause, count) in &more.refused {
            *self.refused.entry(cause.clone()).or_default() += count;
        }
        self.failed += more.failed;
        self.cancelled += more.cancelled;
        self.duels_judged += more.duels_judged;
        self.duels_void += more.duels_void;
    }

    fn summary(&self) -> Summary {
        Summary {
            succeeded: self.succeeded.values().sum(),
            failed: self.failed,
            cancelled: self.cancelled,
            refused: self.refused.clone(),
            median_secs: self.latency_percentile(50),
            p95_secs: self.latency_percentile(95),
            duels_judged: self.duels_judged,
            duels_void: self.duels_void,
        }
    }

    fn latency_percentile(&self, percent: u64) -> Option<u64> {
        let rank = (self.succeeded.values().sum::<u64>() * percent).div_ceil(100);
        let mut seen = 0;
        self.succeeded.iter().find_map(|(bound, count)| {
            seen += count;
            (seen >= rank).then_some(*bound)
        })
    }
}

fn latency_bound(duration_ms: u64) -> u64 {
    let secs = duration_ms.div_ceil(1000);
    LATENCY_BOUNDS_SECS.into_iter().find(|bound| secs <= *bound).unwrap_or(secs.next_multiple_of(DAY_SECS))
}

/// The state of the network at one time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Gauges {
    pub miners_online: u64,
    pub open_tasks: u64,
    /// The results that wait for a score.
    pub scoring: u64,
    /// The comparisons that wait for the judge.
    pub judging: u64,
}

/// A part of one period: either the gauges, or a shard of the counts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct HealthRecord {
    /// The period's start, in Unix seconds.
    pub start: u64,
    #[serde(skip_serializing_if = "Counts::is_empty")]
    pub counts: Counts,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gauges: Option<Gauges>,
}

impl HealthRecord {
    /// Ids sort by time.
    pub fn id(start: u64, part: &str) -> String {
        format!("{start:012}-{part}")
    }
}

impl Record for HealthRecord {
    const KIND: &'static str = "health";

    fn expires(&self) -> Option<UnixMs> {
        Some(UnixMs::from_secs(self.start + DAY_SECS + PERIOD_SECS))
    }
}

/// The counts of a span of time, as operators see them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Summary {
    pub succeeded: u64,
    pub failed: u64,
    pub cancelled: u64,
    pub refused: BTreeMap<String, u64>,
    /// Half of the successful tasks took at most this long.
    pub median_secs: Option<u64>,
    pub p95_secs: Option<u64>,
    pub duels_judged: u64,
    pub duels_void: u64,
}

impl Summary {
    /// Sums the periods that begin at `since` or later.
    pub fn of(records: &[HealthRecord], since: u64) -> Self {
        let mut total = Counts::default();
        for record in records.iter().filter(|record| record.start >= since) {
            total.add(&record.counts);
        }
        total.summary()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Period {
    /// In Unix seconds.
    pub start: u64,
    pub counts: Summary,
    /// The period's last measurement. `None` if the network was stopped or paused.
    pub gauges: Option<Gauges>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Health {
    pub miners_online: u64,
    pub last_hour: Summary,
    pub last_day: Summary,
    pub period_secs: u64,
    /// The periods of the last day that have data, oldest first.
    pub history: Vec<Period>,
}

impl Health {
    /// `records` are those of the last day, oldest first.
    pub fn of(records: &[HealthRecord], miners_online: u64, now: UnixMs) -> Self {
        let period_of = |parts: &[HealthRecord]| Period {
            start: parts[0].start,
            counts: Summary::of(parts, 0),
            gauges: parts.iter().find_map(|part| part.gauges),
        };
        Self {
            miners_online,
            last_hour: Summary::of(records, span_start(now, HOUR_SECS)),
            last_day: Summary::of(records, 0),
            period_secs: PERIOD_SECS,
            history: records.chunk_by(|one, other| one.start == other.start).map(period_of).collect(),
        }
    }

    /// What the operator must act on. `needs_miners` is false if validators do the network's work.
    pub fn warnings(&self, registered: usize, needs_miners: bool) -> Vec<String> {
        let mut warnings = Vec::new();
        if needs_miners && self.miners_online == 0 {
            let remedy = match registered {
                0 => "invite a miner with `sn17 miners invite NAME`",
                _ => {
                    "ask the registered miners to start, and check that they can reach the network; `sn17 miners list` lists them"
                }
            };
            warnings.push(format!("no miner is online, so clients get no results: {remedy}"));
        }
        let Summary { succeeded, failed, .. } = self.last_hour;
        if failed >= FAILURES_MIN && failed >= succeeded {
            warnings.push(format!(
                "{failed} of {} clients' tasks have failed in the last hour: check the miners online, the scoring backlog and the last verdicts",
                failed + succeeded
            ));
        }
        warnings
    }
}

/// Whether the operator should get an alarm. A network that nobody uses raises none, because the alarm's metric costs money.
/// `last_hour` are the records of the last hour.
pub fn is_alarming(gauges: Gauges, last_hour: &[HealthRecord], expects_idle_miners: bool) -> bool {
    let had_miners =
        last_hour.iter().filter_map(|record| record.gauges).any(|earlier| earlier.miners_online > 0);
    let has_failures = last_hour.iter().any(|record| record.counts.failed > 0);
    gauges.miners_online == 0
        && (gauges.open_tasks > 0 || expects_idle_miners && (had_miners || has_failures))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::TaskId;

    fn ended(reason: Option<&str>, duration_ms: u64) -> Event {
        let stage = Stage::Ended { reason: reason.map(str::to_owned), miners: 1, results: 1, duration_ms };
        Event::stage(TaskId(1), stage)
    }

    fn record(start: u64, events: &[Event]) -> HealthRecord {
        HealthRecord { start, counts: Counts::of_events(events), gauges: None }
    }

    #[test]
    fn latency_is_the_upper_bound_of_a_bucket_and_ignores_failures() {
        let mut events = vec![ended(None, 10_000); 19];
        events.extend([ended(None, 10_001), ended(Some("late"), 600_000), ended(Some(CANCELLED), 1)]);
        let summary = Counts::of_events(&events).summary();
        assert_eq!((summary.succeeded, summary.failed, summary.cancelled), (20, 1, 1));
        assert_eq!((summary.median_secs, summary.p95_secs), (Some(10), Some(10)));
        assert_eq!(Counts::of_events(&events[1..]).summary().p95_secs, Some(15));
        assert_eq!(latency_bound(25 * 3_600_000), 2 * DAY_SECS);
        assert_eq!(Counts::default().summary().median_secs, None);
    }

    #[test]
    fn only_the_last_hours_failures_raise_a_warning() {
        let failures = |count| vec![ended(Some("late"), 1); count];
        let records = [record(0, &failures(1)), record(600, &failures(1)), record(600, &failures(1))];
        let health_at = |secs| Health::of(&records, 1, UnixMs::from_secs(secs));
        assert_eq!([3599, 3600].map(|secs| health_at(secs).warnings(1, true).len()), [1, 0]);
        let failed: Vec<u64> = health_at(3600).history.iter().map(|period| period.counts.failed).collect();
        assert_eq!(failed, [1, 2]);
    }

    #[test]
    fn an_unused_network_raises_no_alarm() {
        let nobody = Gauges::default();
        let earlier =
            [HealthRecord { gauges: Some(Gauges { miners_online: 2, ..nobody }), ..record(0, &[]) }];
        assert!(!is_alarming(nobody, &[], true));
        assert!(is_alarming(nobody, &earlier, true) && !is_alarming(nobody, &earlier, false));
        assert!(is_alarming(Gauges { open_tasks: 1, ..nobody }, &[], false));
        assert!(!is_alarming(Gauges { open_tasks: 1, miners_online: 1, ..nobody }, &earlier, true));
    }
}
