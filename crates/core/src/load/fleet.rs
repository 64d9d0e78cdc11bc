//! How many scoring containers a stack wants (`docs/design/aws.md`). The sweeper applies this rule once a minute.

use serde::{Deserialize, Serialize};

use crate::UnixMs;
use crate::record::Record;

/// More waiting messages than this for each worker are a shortage.
const WAITING_PER_WORKER: u64 = 10;
/// A shorter shortage is a burst, which would be over before a worker starts.
const SHORTAGE_SECS: u64 = 120;
/// The fleet shrinks after this long without a shortage.
const CALM_SECS_MIN: u64 = 900;
const CALM_SECS_MAX: u64 = 4 * 3600;
/// A shortage within this time shows that the fleet has shrunk too far.
const RELAPSE_SECS: u64 = 1800;
/// After this long without a sign of a wanted worker, the status warns.
const MISSING_SECS: u64 = 1200;
/// A restored or forgotten record must not start workers.
const LIFETIME_SECS: u64 = 3600;

#[derive(Clone, Copy, Debug)]
pub struct FleetRules {
    pub workers_min: u64,
    pub workers_max: u64,
    /// The time that a new worker needs to start and to affect the backlog.
    pub start_secs: u64,
    /// Whether the scoring function serves the same queues, so that work does not depend on a worker.
    pub has_function: bool,
}

/// What one sweep has observed.
#[derive(Clone, Copy, Debug, Default)]
pub struct Load {
    /// The messages that wait for a scorer.
    pub waiting: u64,
    /// Whether any message is waiting or in progress, or a result was scored in the last minutes.
    pub has_work: bool,
    /// Slowed miners keep the queue short, so its length hides the shortage.
    pub slows_miners: bool,
    /// Whether a worker has recently shown that it runs. `None` if the stack cannot tell.
    pub has_worker: Option<bool>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fleet {
    pub wanted: u64,
    at: UnixMs,
    grown_at: UnixMs,
    shrunk_at: UnixMs,
    short_since: Option<UnixMs>,
    /// When all wanted workers were last needed.
    needed_at: UnixMs,
    /// Doubles after each relapse, so that a fleet does not keep stopping and starting the same worker.
    calm_secs: u64,
    /// Since when workers have been wanted, and none has run.
    missing_since: Option<UnixMs>,
}

impl Record for Fleet {
    const KIND: &'static str = "fleet";

    fn expires(&self) -> Option<UnixMs> {
        Some(self.at.plus_secs(LIFETIME_SECS))
    }
}

impl Fleet {
    #[must_use]
    pub fn after(mut self, load: Load, rules: FleetRules, now: UnixMs) -> Self {
        let has_passed = |since: UnixMs, secs: u64| now >= since.plus_secs(secs);
        self.wanted = self.wanted.max(rules.workers_min);
        let is_short = load.slows_miners || load.waiting > WAITING_PER_WORKER * self.wanted.max(1);
        let needs_one = load.has_work && !rules.has_function;
        self.short_since = is_short.then(|| self.short_since.unwrap_or(now));
        self.calm_secs = self.calm_secs.max(CALM_SECS_MIN);
        if is_short || (needs_one && self.wanted <= 1) {
            self.needed_at = now;
        }

        let is_lasting = self.short_since.is_some_and(|since| has_passed(since, SHORTAGE_SECS));
        // More workers would not start either, and their instances would cost money.
        let is_stuck = self.wanted > 0 && load.has_worker != Some(true);
        let has_started = self.wanted == 0 || has_passed(self.grown_at, rules.start_secs);
        if needs_one && self.wanted == 0 {
            (self.wanted, self.grown_at) = (1, now);
        } else if is_lasting && has_started && !is_stuck {
            self.grow(load, now);
        } else if self.wanted > rules.workers_min && has_passed(self.needed_at, self.calm_secs) {
            self.shrink(load, now);
        }
        self.wanted = self.wanted.min(rules.workers_max).max(rules.workers_min);

        let is_missing = self.wanted > 0 && load.has_work && load.has_worker == Some(false);
        self.missing_since = is_missing.then(|| self.missing_since.unwrap_or(now));
        Self { at: now, ..self }
    }

    fn grow(&mut self, load: Load, now: UnixMs) {
        if self.shrunk_at > self.grown_at {
            let is_relapse = now < self.shrunk_at.plus_secs(RELAPSE_SECS);
            self.calm_secs = if is_relapse { CALM_SECS_MAX.min(2 * self.calm_secs) } else { CALM_SECS_MIN };
        }
        let for_backlog = load.waiting.div_ceil(WAITING_PER_WORKER).min(2 * self.wanted);
        self.wanted = for_backlog.max(self.wanted + self.wanted.div_ceil(4).max(1));
        self.grown_at = now;
    }

    fn shrink(&mut self, load: Load, now: UnixMs) {
        // One sample can miss the work of a moment, so even an idle fleet only halves.
        self.wanted -= self.wanted.div_ceil(if load.has_work { 4 } else { 2 });
        (self.shrunk_at, self.needed_at) = (now, now);
    }

    /// A warning for the operator, if the wanted workers do not start.
    pub fn warning(&self, now: UnixMs) -> Option<String> {
        let minutes = now.ms_since(self.missing_since?) / 60_000;
        (60 * minutes >= MISSING_SECS).then(|| {
            format!(
                "the stack needs a scoring container, but none has run for {minutes} minutes: check the events of the ECS service, \
                 and the account's quotas (docs/runbooks/aws.md#no-worker)"
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: UnixMs = UnixMs(1_800_000_000_000);
    const GPUS: FleetRules =
        FleetRules { workers_min: 0, workers_max: 10, start_secs: 600, has_function: true };
    const FARGATE: FleetRules =
        FleetRules { workers_min: 0, workers_max: 10, start_secs: 180, has_function: false };
    const IDLE: Load = Load { waiting: 0, has_work: false, slows_miners: false, has_worker: Some(true) };
    const CALM: Load = Load { has_work: true, ..IDLE };
    const BACKLOG: Load = Load { waiting: 400, ..CALM };

    /// Applies each load for its minutes. Returns the last fleet, and each change as the minute and the wanted number.
    fn play(rules: FleetRules, phases: &[(Load, usize)]) -> (Fleet, Vec<(u64, u64)>) {
        let mut fleet = Fleet::default();
        let mut changes = Vec::new();
        let loads = phases.iter().flat_map(|(load, minutes)| std::iter::repeat_n(*load, *minutes));
        for (minute, load) in (0..).zip(loads) {
            let next = fleet.after(load, rules, START.plus_secs(60 * minute));
            if next.wanted != fleet.wanted {
                changes.push((minute, next.wanted));
            }
            fleet = next;
        }
        (fleet, changes)
    }

    #[test]
    fn without_a_function_any_work_keeps_one_worker() {
        assert_eq!(play(FARGATE, &[(IDLE, 5), (CALM, 100), (IDLE, 30)]).1, [(5, 1), (119, 0)]);
    }

    #[test]
    fn beside_a_function_only_a_lasting_shortage_starts_a_worker() {
        let [enough, short] = [10, 11].map(|waiting| Load { waiting, ..CALM });
        assert_eq!(play(GPUS, &[(enough, 60), (BACKLOG, 2), (CALM, 60)]).1, []);
        assert_eq!(play(GPUS, &[(short, 3), (CALM, 60)]).1, [(2, 1), (17, 0)]);
    }

    #[test]
    fn a_backlog_doubles_the_fleet_once_per_start_time() {
        assert_eq!(play(GPUS, &[(BACKLOG, 60)]).1, [(2, 1), (12, 2), (22, 4), (32, 8), (42, 10)]);
    }

    #[test]
    fn the_fleet_grows_while_slowed_miners_keep_the_queue_short() {
        let changes = play(FARGATE, &[(Load { slows_miners: true, ..CALM }, 16)]).1;
        assert_eq!(changes, [(0, 1), (3, 2), (6, 3), (9, 4), (12, 5), (15, 7)]);
    }

    #[test]
    fn a_busy_fleet_shrinks_by_a_quarter_and_an_idle_fleet_by_half() {
        let changes = play(FARGATE, &[(BACKLOG, 10), (CALM, 15), (IDLE, 60)]).1;
        assert_eq!(changes[3..], [(9, 8), (24, 6), (39, 3), (54, 1), (69, 0)]);
    }

    #[test]
    fn a_worker_that_is_needed_again_at_once_stays_twice_as_long() {
        let changes = play(GPUS, &[(BACKLOG, 3), (CALM, 16), (BACKLOG, 3), (CALM, 60)]).1;
        assert_eq!(changes, [(2, 1), (17, 0), (21, 1), (51, 0)]);
    }

    #[test]
    fn a_permanent_worker_counts_towards_the_fleet() {
        let rules = FleetRules { workers_min: 1, ..GPUS };
        assert_eq!(play(rules, &[(BACKLOG, 3), (CALM, 60)]).1, [(0, 1), (2, 2), (17, 1)]);
    }

    #[test]
    fn a_fleet_that_cannot_be_observed_has_one_worker() {
        assert_eq!(play(GPUS, &[(Load { has_worker: None, ..BACKLOG }, 60)]).1, [(2, 1)]);
    }

    #[test]
    fn a_fleet_that_never_starts_does_not_grow_and_is_reported() {
        let (fleet, changes) = play(GPUS, &[(Load { has_worker: Some(false), ..BACKLOG }, 60)]);
        assert_eq!(changes, [(2, 1)]);
        let warns = |minute: u64| fleet.warning(START.plus_secs(60 * minute)).is_some();
        assert_eq!([21, 22].map(warns), [false, true]);
        let later = START.plus_secs(3600);
        assert_eq!(fleet.after(BACKLOG, GPUS, later).warning(later), None);
    }
}
