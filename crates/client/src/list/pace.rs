//! The pauses between a run's rounds, and the reasons for requesting no further tasks.

use std::time::Duration;

use sn17_program::terminal::printable;
use tokio::time::Instant;

use crate::api::error::CallError;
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
    pub(super) rounds: u64,
    pub(super) consecutive_failures: usize,
    pub(super) pause: Duration,
    pub(super) blockage: Blockage,
    /// The last line about waiting, which is not repeated.
    told: String,
}

impl Hold {
    /// `None` unless the error is an exhausted quota or a full library.
    pub(super) fn after(error: &CallError) -> Option<Self> {
        let secs = error.retry_secs.filter(|secs| *secs > 0).unwrap_or(HOLD_SECS).min(HOLD_SECS_MAX);
        let minutes = secs.div_ceil(60);
        let reason = if error.is("quota-exceeded") {
            format!("the key's quota is used up, and is renewed in {} h {} min", minutes / 60, minutes % 60)
        } else if error.is("forbidden") {
            error.words.clone()
        } else {
            return None;
        };
        Some(Self { reason, until: Instant::now() + Duration::from_secs(secs) })
    }
}

impl Pace {
    pub(super) fn hold_back(&mut self, hold: Hold) {
        self.tell(format!("not submitting more rows for now: {}", hold.reason));
        self.hold = Some(hold);
    }

    /// Shortens the pause, because a new task may end soon.
    pub(super) const fn hurry(&mut self) {
        self.pause = PAUSE_MIN;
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
