//! The progress of a download, and its speed.

use std::fmt::{self, Display};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// How often a program without a terminal logs the progress.
const LOGGED_EVERY: Duration = Duration::from_secs(10);

/// How far a download is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The bytes that are there, of all files.
    pub bytes_there: u64,
    /// The bytes of all files.
    pub bytes_total: u64,
    /// The average speed in bytes per second, without what was there before; `None` until it is known.
    pub bytes_per_second: Option<u64>,
    /// The time that the rest takes at this speed; `None` until it is known.
    pub time_left: Option<Duration>,
    /// Whether another program is downloading, and this one waits for it.
    pub by_another_program: bool,
}

impl Display for Progress {
    /// Such as `312 of 904 MB, 45.3 MB/s, 13 s left`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [there, total] = [self.bytes_there, self.bytes_total].map(|bytes| bytes.div_ceil(1_000_000));
        write!(formatter, "{there} of {total} MB")?;
        if let Some(speed) = self.bytes_per_second {
            write!(formatter, ", {}.{} MB/s", speed / 1_000_000, speed / 100_000 % 10)?;
        }
        match self.time_left.map_or(0, |left| left.as_secs()) {
            0 => {}
            secs @ ..120 => write!(formatter, ", {secs} s left")?,
            secs => write!(formatter, ", {} min left", secs.div_ceil(60))?,
        }
        formatter.write_str(if self.by_another_program { " (by another program)" } else { "" })
    }
}

/// What a program without a terminal does with the progress: logs it now and then.
pub fn logged() -> impl Fn(Progress) + Send + Sync {
    let last = Mutex::new(None::<Instant>);
    move |progress| {
        let mut last = last.lock();
        if last.is_none_or(|last| last.elapsed() >= LOGGED_EVERY) {
            tracing::info!("downloading the scoring models: {progress}");
            *last = Some(Instant::now());
        }
    }
}

/// Reports the progress, at most once in a while.
pub(super) struct Meter<'a> {
    report: &'a (dyn Fn(Progress) + Send + Sync),
    bytes_total: u64,
    by_another_program: bool,
    every: Duration,
    /// The state at the previous call; `None` before the first.
    previous: Option<State>,
}

#[derive(Clone, Copy)]
struct State {
    started: Instant,
    reported: Instant,
    bytes_there: u64,
    bytes_came: u64,
}

impl<'a> Meter<'a> {
    pub(super) fn new(
        report: &'a (dyn Fn(Progress) + Send + Sync),
        bytes_total: u64,
        by_another_program: bool,
        every: Duration,
    ) -> Self {
        Self { report, bytes_total, by_another_program, every, previous: None }
    }

    /// Takes note of the bytes that are there now. The first and the last state are always reported.
    pub(super) fn at(&mut self, bytes_there: u64) {
        self.at_time(bytes_there, Instant::now());
    }

    fn at_time(&mut self, bytes_there: u64, now: Instant) {
        let is_due = match self.previous {
            Some(previous) => {
                bytes_there == self.bytes_total || now.duration_since(previous.reported) >= self.every
            }
            None => true,
        };
        let mut state =
            self.previous.unwrap_or(State { started: now, reported: now, bytes_there, bytes_came: 0 });
        // A file that starts anew has fewer bytes than before.
        state.bytes_came += bytes_there.saturating_sub(state.bytes_there);
        state.bytes_there = bytes_there;
        if is_due {
            state.reported = now;
            (self.report)(self.progress(&state, now));
        }
        self.previous = Some(state);
    }

    fn progress(&self, state: &State, now: Instant) -> Progress {
        let millis = now.duration_since(state.started).as_millis();
        let speed = (u128::from(state.bytes_came) * 1000).checked_div(millis);
        let bytes_per_second = speed.and_then(|speed| u64::try_from(speed).ok()).filter(|speed| *speed > 0);
        let bytes_left = self.bytes_total.saturating_sub(state.bytes_there);
        Progress {
            bytes_there: state.bytes_there,
            bytes_total: self.bytes_total,
            bytes_per_second,
            time_left: bytes_per_second.map(|speed| Duration::from_secs(bytes_left.div_ceil(speed))),
            by_another_program: self.by_another_program,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_is_said_in_words() {
        let progress = Progress {
            bytes_there: 312_000_000,
            bytes_total: 903_321_637,
            bytes_per_second: Some(45_300_000),
            time_left: Some(Duration::from_secs(13)),
            by_another_program: false,
        };
        assert_eq!(progress.to_string(), "312 of 904 MB, 45.3 MB/s, 13 s left");
        let slow = Progress { time_left: Some(Duration::from_secs(601)), bytes_per_second: None, ..progress };
        assert_eq!(slow.to_string(), "312 of 904 MB, 11 min left");
    }

    #[test]
    fn speed_and_time_left_come_from_the_bytes_that_came() {
        let seen = Mutex::new(Vec::new());
        let report = |progress: Progress| seen.lock().push(progress);
        let mut meter = Meter::new(&report, 1000, false, Duration::from_secs(1));
        let start = Instant::now();
        let at = |millis| start + Duration::from_millis(millis);
        // 600 bytes were there before, 100 come in two seconds; then the file starts anew.
        for (bytes_there, millis) in [(600, 0), (650, 900), (700, 2000), (0, 3000), (100, 4000), (1000, 4001)]
        {
            meter.at_time(bytes_there, at(millis));
        }
        let seen = seen.into_inner();
        let seconds = |progress: &Progress| progress.time_left.map(|time| time.as_secs());
        let found: Vec<_> =
            seen.iter().map(|seen| (seen.bytes_there, seen.bytes_per_second, seconds(seen))).collect();
        let expected = [
            (600, None, None),
            (700, Some(50), Some(6)),
            (0, Some(33), Some(31)),
            (100, Some(50), Some(18)),
            (1000, Some(274), Some(0)),
        ];
        assert_eq!(found, expected);
    }
}
