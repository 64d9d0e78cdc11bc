//! Tells an operator what a deployment is doing.

use std::io::{self, Write as _};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// A long step says after this how far it is.
const INTERVAL: Duration = Duration::from_secs(10);

/// Lines on standard error, each with the time since the start.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// None if nothing is shown.
    start: Option<Instant>,
}

impl Progress {
    pub fn shown() -> Self {
        Self { start: Some(Instant::now()) }
    }

    pub const fn hidden() -> Self {
        Self { start: None }
    }

    pub fn say(self, step: &str, words: &str) {
        if let Some(start) = self.start {
            let secs = start.elapsed().as_secs();
            // A deployment is not broken off for a line that cannot be written.
            let _ = writeln!(io::stderr(), "{:>2}:{:02}  {step:<8} {words}", secs / 60, secs % 60);
        }
    }

    /// Does long work, and says again and again what that has last put into its argument.
    pub fn during<T>(self, step: &str, first: &str, work: impl FnOnce(&Mutex<String>) -> T) -> T {
        self.say(step, first);
        let state = Mutex::new(first.to_owned());
        let (working, ended) = mpsc::channel::<()>();
        thread::scope(|scope| {
            let state = &state;
            scope.spawn(move || {
                while ended.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                    self.say(step, &state.lock());
                }
            });
            let _working = working;
            work(state)
        })
    }
}
