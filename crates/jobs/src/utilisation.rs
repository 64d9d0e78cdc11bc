//! Measures how busy each stage of scoring is, which shows the bottleneck of a worker.

use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// Minimum time between two log lines; nothing is logged while there is no work.
const EVERY: Duration = Duration::from_secs(60);

/// A stage of the scoring pipeline; it works on one job at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// Decode, check and normalise.
    Unpack,
    /// Render the views and the surface.
    Render,
    Models,
    /// Wait for pictures that are not ready when the models are.
    Pictures,
}

/// How long each stage has worked since the last log line.
#[derive(Debug)]
pub(crate) struct Utilisation(Mutex<Busy>);

#[derive(Debug)]
struct Busy {
    since: Instant,
    stages: [Duration; 4],
    jobs: u64,
}

impl Default for Utilisation {
    fn default() -> Self {
        Self(Mutex::new(Busy { since: Instant::now(), stages: [Duration::ZERO; 4], jobs: 0 }))
    }
}

impl Utilisation {
    /// Runs a stage's work and adds its duration.
    pub(crate) fn during<T>(&self, stage: Stage, work: impl FnOnce() -> T) -> T {
        let begun = Instant::now();
        let done = work();
        let mut busy = self.0.lock();
        busy.stages[stage as usize] += begun.elapsed();
        busy.jobs += u64::from(stage == Stage::Models);
        done
    }

    /// Logs, at most once a minute, what percentage of the time each stage was busy, and the number of jobs.
    ///
    /// The field names have no dots, since the selectors of CloudWatch's metric filters read dots as nested objects.
    pub(crate) fn log_minute(&self) {
        let mut busy = self.0.lock();
        let elapsed = busy.since.elapsed();
        if elapsed < EVERY {
            return;
        }
        let [unpack, render, models, pictures] = busy.stages.map(|stage| percent(stage, elapsed));
        tracing::info!(
            unpack_percent = unpack,
            render_percent = render,
            models_percent = models,
            pictures_percent = pictures,
            jobs = busy.jobs,
            seconds = elapsed.as_secs(),
            "utilisation of the scoring process"
        );
        *busy = Busy { since: Instant::now(), stages: [Duration::ZERO; 4], jobs: 0 };
    }
}

fn percent(part: Duration, whole: Duration) -> u64 {
    let percent = part.as_millis().saturating_mul(100).checked_div(whole.as_millis()).unwrap_or_default();
    u64::try_from(percent).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_are_percent_of_the_time() {
        let secs = Duration::from_secs;
        assert_eq!(percent(secs(15), secs(60)), 25);
        assert_eq!(percent(secs(60), secs(60)), 100);
        assert_eq!(percent(secs(1), Duration::ZERO), 0);
    }
}
