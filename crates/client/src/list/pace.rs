//! The pauses between a run's rounds, and the reasons for requesting no further tasks.

use std::time::Duration;

use sn17_program::terminal::printable;
use tokio::time::Instant;

use crate::api::error::CallError;
use crate::full_queue::QueueWait;
use crate::patience::Blockage;

/// The pause between two rounds grows from the minimum to the maximum while nothing happens.
pub(super) const PAUSE_MIN: Duration = Duration::from_secs(1);
pub(super) const PAUSE_MAX: Duration = Duration::from_secs(20);
/// The pause before a retry if the library is full, or if a quota does not say when it is renewed.
pub(super) const HOLD_SECS: u64 = 60;
/// No quota lasts longer.
const HOLD_SECS_MAX: u64 = 24 * 3600;

/// Why no task is requested at present.
pub(super) struct Hold {
    pub(super) reason: String,
    pub(super) until: Instant,
}

#[derive(Default)]
pub(super) struct Pace {
    pub(super) hold: Option<Hold>,
    /// Set from a refusal for a full queue until the next accepted row.
    pub(super) queue_wait: Option<QueueWait>,
    pub(super) rounds: u64,
    pub(super) consecutive_failures: usize,
    pub(super) pause: Duration,
    pub(super) blockage: Blockage,
    /// The last line about waiting, which is not repeated.
    told: String,
}

impl Hold {
    /// `None` unless the error is an exhausted quota, a full library or a full disk.
    fn after(error: &CallError) -> Option<Self> {
        let secs = error.retry_secs.filter(|secs| *secs > 0).unwrap_or(HOLD_SECS).min(HOLD_SECS_MAX);
        let minutes = secs.div_ceil(60);
        let reason = if error.is("quota-exceeded") {
            format!("the key's quota is used up, and is renewed in {} h {} min", minutes / 60, minutes % 60)
        } else if error.is("forbidden") || error.is_disk_full() {
            error.words.clone()
        } else {
            return None;
        };
        Some(Self { reason, until: Instant::now() + Duration::from_secs(secs) })
    }
}

impl Pace {
    /// Holds back all rows if the error concerns them all. Returns whether it does.
    pub(super) fn hold_back_after(&mut self, error: &CallError) -> bool {
        if error.is_queue_full() {
            let pause = self.queue_wait.get_or_insert_with(QueueWait::begin).pause_after(error);
            self.hold = Some(Hold { reason: error.words.clone(), until: Instant::now() + pause });
            return true;
        }
        Hold::after(error).map(|hold| self.hold_back(hold)).is_some()
    }

    pub(super) fn hold_back(&mut self, hold: Hold) {
        self.queue_wait = None;
        self.tell(format!("not submitting more rows for now: {}", hold.reason));
        self.hold = Some(hold);
    }

    /// Fails if only a run with `--wait` would wait for the hold's end.
    pub(super) fn check_hold(&mut self) -> anyhow::Result<()> {
        if let (Some(hold), Some(wait)) = (&self.hold, &self.queue_wait) {
            return wait.check_patience(&hold.reason, Instant::now());
        }
        self.hold.take().map_or(Ok(()), |hold| Err(anyhow::anyhow!(hold.reason)))
    }

    /// Shortens the pause, because the new task may end soon.
    pub(super) const fn note_accepted(&mut self) {
        self.pause = PAUSE_MIN;
        self.queue_wait = None;
    }

    /// The pause, or the time until the queue may have room if that is sooner.
    pub(super) fn sleep_time(&self) -> Duration {
        let retry = self.hold.as_ref().filter(|_| self.queue_wait.is_some());
        let left = retry.map_or(PAUSE_MAX, |hold| hold.until.saturating_duration_since(Instant::now()));
        self.pause.min(left).max(PAUSE_MIN)
    }

    pub(super) fn tell(&mut self, line: String) {
        // A paused generator gets a new end time at each attempt, which is not worth a line.
        let gist = line.replace(char::is_numeric, "");
        if gist != self.told {
            eprintln!("{}", printable(&line));
            self.told = gist;
        }
    }
}
