//! Estimates how fast results are scored, and how long a submission waits for its verdict.

use std::sync::atomic::{AtomicU64, Ordering};

use sn17_core::UnixMs;

use crate::App;

/// The assumed scoring time before the first measurement, based on a CPU without an accelerator. If no scorer runs, this
/// value lets at most five submissions wait for a verdict.
pub(crate) const PACE_UNKNOWN_MS: u64 = 5_000;

/// One job counts as at most this multiple of the average.
const PACE_JUMP: u64 = 4;

/// How fast the scoring jobs of this process finish together.
#[derive(Debug, Default)]
pub(crate) struct Throughput {
    running: AtomicU64,
    /// Average time between two verdicts while jobs are running; 0 before the first one.
    interval_ms: AtomicU64,
    /// When the last job finished, in Unix milliseconds.
    finished_ms: AtomicU64,
}

/// What is known of the scorers' speed.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Pace {
    /// While the scorers are busy.
    pub(crate) results_per_sec: Option<f64>,
    /// No job has finished after this time.
    pub(crate) last_scored: UnixMs,
}

/// The speed of `jobs` parallel jobs of this duration. `None` if either number is unknown, and therefore 0.
pub(crate) fn results_per_sec(jobs: u64, job_ms: u64) -> Option<f64> {
    let [jobs, job_ms] = [jobs, job_ms].map(|number| f64::from(u32::try_from(number).unwrap_or(u32::MAX)));
    (jobs > 0.0 && job_ms > 0.0).then(|| jobs * 1000.0 / job_ms)
}

/// The speed of this process's jobs. A process that has just started has not had the time to finish a job.
pub(crate) fn own_pace(app: &App) -> Pace {
    Pace {
        results_per_sec: results_per_sec(1, app.throughput.interval_ms.load(Ordering::Relaxed)),
        last_scored: UnixMs(app.throughput.finished_ms.load(Ordering::Relaxed)).max(app.memory.started),
    }
}

/// A scoring job, which counts as running until it is dropped.
pub(crate) struct RunningJob<'a> {
    throughput: &'a Throughput,
    started: UnixMs,
    running_at_start: u64,
}

impl Throughput {
    pub(crate) fn start_job(&self, now: UnixMs) -> RunningJob<'_> {
        let running_at_start = self.running.fetch_add(1, Ordering::Relaxed) + 1;
        RunningJob { throughput: self, started: now, running_at_start }
    }
}

impl RunningJob<'_> {
    /// Returns the job's duration. By Little's law, the time between verdicts is that duration divided by the number of
    /// running jobs, whether they run in parallel or wait for each other.
    fn finish(self, now: UnixMs) -> u64 {
        let took_ms = now.ms_since(self.started);
        let running = self.running_at_start.max(self.throughput.running.load(Ordering::Relaxed));
        add_to_average(&self.throughput.interval_ms, took_ms / running);
        self.throughput.finished_ms.store(now.0, Ordering::Relaxed);
        took_ms
    }
}

impl Drop for RunningJob<'_> {
    fn drop(&mut self) {
        self.throughput.running.fetch_sub(1, Ordering::Relaxed);
    }
}

/// The expected delay of a verdict for each submission ahead in the queue. The delay is measured on this process's
/// scoring jobs or, if other processes score, on the requests that waited for verdicts. The initial value is
/// [`PACE_UNKNOWN_MS`].
pub(crate) fn pace_ms(app: &App) -> u64 {
    match app.throughput.interval_ms.load(Ordering::Relaxed) {
        0 => app.wait_pace_ms.load(Ordering::Relaxed),
        known => known,
    }
}

/// Updates the expected delay after a wait that began behind `ahead` other submissions.
pub(crate) fn note_wait(app: &App, ahead: u64, waited_ms: u64, is_settled: bool) {
    let known = app.wait_pace_ms.load(Ordering::Relaxed);
    app.wait_pace_ms.store(wait_pace_ms(known, ahead, waited_ms, is_settled), Ordering::Relaxed);
}

/// Lowers the expected delay a little after a wait was skipped as hopeless. A process that never waits would
/// otherwise never learn that scoring has become faster.
pub(crate) fn note_hopeless(app: &App) {
    let known = app.wait_pace_ms.load(Ordering::Relaxed);
    app.wait_pace_ms.store(known - known / 8, Ordering::Relaxed);
}

pub(crate) fn note_pace(app: &App, job: RunningJob<'_>) {
    add_to_average(&app.pace_ms, job.finish(app.now()));
}

fn add_to_average(average_ms: &AtomicU64, took_ms: u64) {
    // Concurrent updates may lose one measurement, which does no harm.
    average_ms.store(next_pace_ms(average_ms.load(Ordering::Relaxed), took_ms), Ordering::Relaxed);
}

/// A moving average with weight 1/4, initialised by the first job. A job counts as at most [`PACE_JUMP`] times the
/// average plus one second, because a clock change during a job must not make every wait look hopeless.
fn next_pace_ms(pace_ms: u64, took_ms: u64) -> u64 {
    let usual_ms = if pace_ms == 0 { PACE_UNKNOWN_MS } else { pace_ms };
    let counted_ms = took_ms.min(usual_ms.saturating_mul(PACE_JUMP).saturating_add(1000));
    let average_ms =
        if pace_ms == 0 { counted_ms } else { pace_ms.saturating_mul(3).saturating_add(counted_ms) / 4 };
    average_ms.max(1)
}

/// Adds one wait to the average delay per submission. A wait that ended without a verdict is only a lower bound, so it
/// cannot lower the average.
fn wait_pace_ms(known: u64, ahead: u64, waited_ms: u64, is_settled: bool) -> u64 {
    let pace = waited_ms / ahead.saturating_add(1);
    let pace = if is_settled { pace } else { pace.max(known) };
    (known.saturating_mul(3).saturating_add(pace) / 4).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_jobs_shorten_the_interval_and_abandoned_jobs_do_not() {
        let throughput = Throughput::default();
        drop(throughput.start_job(UnixMs(0)));
        for job in [UnixMs(0); 2].map(|now| throughput.start_job(now)) {
            assert_eq!(job.finish(UnixMs(4_000)), 4_000);
        }
        assert_eq!(throughput.interval_ms.load(Ordering::Relaxed), 2_000);
    }

    #[test]
    fn waits_teach_the_pace_of_workers_elsewhere() {
        let quick = (0..20).fold(5_000, |known, _| wait_pace_ms(known, 9, 2_000, true));
        assert!(quick < 250, "ten submissions in two seconds, but {quick} ms each");
        assert_eq!(wait_pace_ms(400, 0, 25_000, false), (3 * 400 + 25_000) / 4, "nobody scores");
        assert_eq!(wait_pace_ms(400, 99, 25_000, false), 400, "a wait cut short is no good news");
    }

    #[test]
    fn the_pace_follows_jobs_and_not_a_clock_that_is_moved() {
        let after = |jobs: &[u64]| jobs.iter().fold(0, |pace, took| next_pace_ms(pace, *took));
        assert_eq!([after(&[200]), after(&[0])], [200, 1], "the first job says it");
        assert!(after(&[60_000; 20]) > 55_000, "a slow host is known soon");
        assert!(after(&[3 * 24 * 3_600_000]) < 5 * PACE_UNKNOWN_MS);
        let usual = after(&[2_000; 20]);
        let jumped = next_pace_ms(usual, 3 * 24 * 3_600_000);
        assert!(jumped < 2 * usual + 1_000, "{jumped} after {usual}");
        assert_eq!(next_pace_ms(u64::MAX, u64::MAX), u64::MAX / 4, "no overflow");
    }
}
