//! Compares the network's clock with the time that really passes, logs jumps, and limits removal to the trusted time (BL-2).

mod trusted_time;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use sn17_app::App;
use sn17_program::whole_file::write_whole;

use crate::data::DataFolder;
use trusted_time::{Jump, PROBATION_MS, TrustedTime};

const CHECK_EVERY: Duration = Duration::from_secs(1);
/// A kill loses at most this much of a probation.
const SAVE_EVERY: Duration = Duration::from_secs(30);
/// A longer stop is logged at the start, because the clock may be wrong.
const QUIET_STOP_SECS: u64 = 3600;

pub(crate) struct ClockWatch {
    app: Arc<App>,
    file: PathBuf,
    time: TrustedTime,
    checked: Instant,
}

impl ClockWatch {
    /// Continues from the time that the last run has saved. Call this before anything can be removed.
    pub(crate) fn start(app: Arc<App>, folder: &DataFolder) -> Self {
        let now = app.now();
        let saved = folder.trusted_time().and_then(|json| serde_json::from_str(&json).ok());
        let mut time = saved.unwrap_or_else(|| TrustedTime::new(now));
        match time.advance(0, now) {
            Some(Jump::Forward { secs: secs @ QUIET_STOP_SECS.. }) => tracing::info!(
                "by the clock, the network was stopped for {secs} s; what has expired since is removed after {} minutes",
                PROBATION_MS / 60_000
            ),
            Some(jump @ Jump::Back { .. }) => log_jump(jump),
            Some(Jump::Forward { .. }) | None => {}
        }
        app.limit_removal_to(time.removal_limit());
        Self { app, file: folder.trusted_time_file(), time, checked: Instant::now() }
    }

    pub(crate) async fn run(mut self) {
        let mut save_at = Instant::now();
        loop {
            if self.check().is_some() || Instant::now() >= save_at {
                self.save().await;
                save_at = Instant::now() + SAVE_EVERY;
            }
            tokio::time::sleep(CHECK_EVERY).await;
        }
    }

    fn check(&mut self) -> Option<Jump> {
        let previous = std::mem::replace(&mut self.checked, Instant::now());
        let elapsed_ms = u64::try_from((self.checked - previous).as_millis()).unwrap_or(u64::MAX);
        let jump = self.time.advance(elapsed_ms, self.app.now());
        self.app.limit_removal_to(self.time.removal_limit());
        jump.inspect(|jump| log_jump(*jump))
    }

    /// An older saved time only delays removal, so a failure needs no attention. A full disk is reported elsewhere.
    async fn save(&self) {
        let (file, time) = (self.file.clone(), self.time);
        let saved = tokio::task::spawn_blocking(move || write_whole(&file, &serde_json::to_vec(&time)?));
        if let Ok(Err(error)) = saved.await {
            tracing::debug!("cannot save the trusted time: {error:#}");
        }
    }
}

fn log_jump(jump: Jump) {
    match jump {
        Jump::Forward { secs } => tracing::warn!(
            "the clock has jumped forward by {secs} s; unless the machine was suspended, check its time synchronisation. \
             What has expired only by the new time is removed after {} minutes",
            PROBATION_MS / 60_000
        ),
        Jump::Back { secs } => tracing::warn!(
            "the clock was set back by {secs} s; unless that corrected the clock, check the machine's time synchronisation"
        ),
    }
}
