//! Waits while a network refuses new tasks because its queue is full. A refusal costs no quota.

use std::time::Duration;

use sn17_program::terminal::printable;
use sn17_program::{host, stop_signal};
use tokio::time::Instant;

use crate::api::error::CallError;
use crate::api::new_task::{FullQueue, TaskRequest};
use crate::api::{Api, Ordered};

/// How long a command without `--wait` waits. A busy key can be refused for more than an hour, but a script must end even if the
/// network's scorers have stopped.
const PATIENCE_HOURS: u64 = 3;
/// The limits of the pause that a network can ask for.
const PAUSE_SECS_MIN: u64 = 1;
const PAUSE_SECS_MAX: u64 = 600;
/// A pause is longer by up to this share, so that clients that were refused together do not return together.
const JITTER: f64 = 0.2;
/// Further refusals are reported at most this often.
const REPORT_EVERY: Duration = Duration::from_secs(60);

/// A run of refusals.
#[derive(Debug)]
pub(crate) struct QueueWait {
    begun: Instant,
    report_at: Instant,
}

impl QueueWait {
    pub(crate) fn begin() -> Self {
        let now = Instant::now();
        Self { begun: now, report_at: now }
    }

    /// Returns the pause before the next attempt, and tells the user about the wait.
    pub(crate) fn pause_after(&mut self, refusal: &CallError) -> Duration {
        let pause = pause(refusal.retry_secs.unwrap_or(0), host::random().to_le_bytes()[0]);
        if let Some(line) = self.report(refusal, pause, Instant::now()) {
            eprintln!("{}", printable(&line));
        }
        pause
    }

    /// Fails if the wait has lasted too long for a command without `--wait`.
    pub(crate) fn check_patience(&self, reason: &str, now: Instant) -> anyhow::Result<()> {
        anyhow::ensure!(
            now - self.begun < Duration::from_hours(PATIENCE_HOURS),
            "the network has refused new tasks for {PATIENCE_HOURS} hours (--wait keeps waiting): {reason}"
        );
        Ok(())
    }

    fn report(&mut self, refusal: &CallError, pause: Duration, now: Instant) -> Option<String> {
        if now < self.report_at {
            return None;
        }
        self.report_at = now + REPORT_EVERY;
        let waiting = match (now - self.begun).as_secs() / 60 {
            0 => "waiting".to_owned(),
            minutes => format!("still waiting after {minutes} min"),
        };
        let reason = refusal.words.trim_end_matches('.');
        Some(format!(
            "{waiting}: {reason}; retrying in {} s, which uses no quota (Ctrl+C stops)",
            pause.as_secs()
        ))
    }
}

fn pause(asked_secs: u64, random: u8) -> Duration {
    let asked = Duration::from_secs(asked_secs.clamp(PAUSE_SECS_MIN, PAUSE_SECS_MAX));
    asked.mul_f64(1.0 + JITTER * f64::from(random) / f64::from(u8::MAX))
}

/// Creates one task as soon as the queue has room, unless the user stops the command first.
pub(crate) async fn submit_when_room(
    api: &Api,
    request: &TaskRequest,
    key: &str,
    waits: bool,
) -> anyhow::Result<Ordered> {
    let outcome = api.submit(request, key, FullQueue::Fail).await;
    if refusal_in(&outcome).is_none() {
        return outcome;
    }
    tokio::select! {
        biased;
        _ = stop_signal() => anyhow::bail!("stopped while waiting for room in the network's queue"),
        outcome = retry(api, request, key, waits, outcome) => outcome,
    }
}

async fn retry(
    api: &Api,
    request: &TaskRequest,
    key: &str,
    waits: bool,
    mut outcome: anyhow::Result<Ordered>,
) -> anyhow::Result<Ordered> {
    let mut wait = QueueWait::begin();
    while let Some(refusal) = refusal_in(&outcome) {
        if !waits {
            wait.check_patience(&refusal.words, Instant::now())?;
        }
        tokio::time::sleep(wait.pause_after(refusal)).await;
        outcome = api.submit(request, key, FullQueue::Fail).await;
    }
    outcome
}

fn refusal_in(outcome: &anyhow::Result<Ordered>) -> Option<&CallError> {
    CallError::of(outcome.as_ref().err()?).filter(|call| call.is_queue_full())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_is_never_shorter_than_the_network_asks() {
        let secs = |(asked, random)| (pause(asked, random).as_millis() + 500) / 1000;
        assert_eq!([(300, 0), (300, u8::MAX), (0, 0), (601, 0)].map(secs), [300, 360, 1, 600]);
    }

    #[test]
    fn patience_lasts_three_hours() {
        let wait = QueueWait::begin();
        let is_patient = |secs| wait.check_patience("full", wait.begun + Duration::from_secs(secs)).is_ok();
        assert_eq!([10_799, 10_800].map(is_patient), [true, false]);
    }

    #[test]
    fn a_long_wait_is_reported_once_a_minute() {
        let refusal = CallError { words: "Task queue is full: why.".to_owned(), ..CallError::default() };
        let mut wait = QueueWait::begin();
        let [first, second, third] = [0, 59, 60].map(|secs| {
            wait.report(&refusal, Duration::from_secs(5), wait.begun + Duration::from_secs(secs))
        });
        assert!(first.unwrap().starts_with("waiting: Task queue is full: why; retrying in 5 s"));
        assert_eq!(second, None);
        assert!(third.unwrap().starts_with("still waiting after 1 min: Task queue is full"));
    }
}
