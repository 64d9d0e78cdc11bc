//! A heartbeat for the container's health check: a file that is touched while all loops are alive.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

use parking_lot::Mutex;

/// A loop that has been silent for this long counts as hanging. Loops beat about every ten seconds; a queue that does
/// not answer may delay one while the queue's client retries.
pub const SILENCE_MAX: Duration = Duration::from_secs(60);

/// The heartbeat file, and the time of each loop's last beat.
#[derive(Debug)]
pub struct Heartbeat {
    file: PathBuf,
    heard: Mutex<Vec<Instant>>,
}

/// Why a worker is considered dead.
#[derive(Debug, thiserror::Error)]
pub enum HeartbeatError {
    /// The file cannot be read: the worker has not started, or writes to another file.
    #[error("cannot read the heartbeat {}", file.display())]
    Unseen {
        file: PathBuf,
        /// The error of the operating system.
        source: io::Error,
    },
    /// The file is too old: a loop hangs, or the worker has ended.
    #[error("the last heartbeat is {} s old", .0.as_secs())]
    Silent(Duration),
}

impl Heartbeat {
    /// Creates a heartbeat for this number of loops, all of which count as alive now.
    pub fn new(file: PathBuf, loops: usize) -> Self {
        Self { file, heard: Mutex::new(vec![Instant::now(); loops]) }
    }

    /// Notes that a loop is alive, and touches the file unless another loop has been silent for [`SILENCE_MAX`].
    pub fn beat(&self, number: usize) {
        self.beat_at(number, Instant::now());
    }

    fn beat_at(&self, number: usize, now: Instant) {
        let all_live = {
            let mut heard = self.heard.lock();
            heard[number] = now;
            heard.iter().all(|last| now.saturating_duration_since(*last) < SILENCE_MAX)
        };
        if all_live && let Err(error) = touch(&self.file) {
            tracing::error!(file = %self.file.display(), %error, "the heartbeat cannot be written");
        }
    }
}

/// Checks whether the worker that writes `file` is alive.
///
/// # Errors
/// Says why the worker is considered dead.
pub fn check(file: &Path, now: SystemTime) -> Result<(), HeartbeatError> {
    let touched = file.metadata().and_then(|metadata| metadata.modified());
    let touched = touched.map_err(|source| HeartbeatError::Unseen { file: file.to_owned(), source })?;
    // If the clock was set back, the file's time may be in the future; it then counts as new.
    let age = now.duration_since(touched).unwrap_or_default();
    if age < SILENCE_MAX { Ok(()) } else { Err(HeartbeatError::Silent(age)) }
}

fn touch(file: &Path) -> io::Result<()> {
    let file = File::options().create(true).append(true).open(file)?;
    file.set_modified(SystemTime::now())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_is_touched_while_every_loop_lives() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("heartbeat");
        let heartbeat = Heartbeat::new(file.clone(), 2);
        let begun = Instant::now();
        let touched = |number: usize, secs: u64| {
            let _ = std::fs::remove_file(&file);
            heartbeat.beat_at(number, begun + Duration::from_secs(secs));
            file.exists()
        };
        assert!(touched(0, 10), "loop 1 lived 10 s ago");
        assert!(touched(0, 50));
        assert!(!touched(0, 70), "loop 1 has been silent for too long");
        assert!(touched(1, 75), "it was only slow");
        assert!(touched(0, 80));
    }

    #[test]
    fn a_worker_is_dead_once_its_file_is_old() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("heartbeat");
        let now = SystemTime::now();
        let unseen = check(&file, now).unwrap_err().to_string();
        assert!(unseen.starts_with("cannot read the heartbeat"), "{unseen}");
        Heartbeat::new(file.clone(), 1).beat(0);
        assert!(check(&file, now).is_ok());
        let later = check(&file, now + SILENCE_MAX + Duration::from_secs(30)).unwrap_err();
        assert!(matches!(later, HeartbeatError::Silent(age) if age > SILENCE_MAX), "{later}");
    }
}
