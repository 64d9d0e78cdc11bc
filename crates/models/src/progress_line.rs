//! Shows how far a download of models is, on a command's terminal.

use std::io::{IsTerminal as _, Write as _, stderr};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::download::{DownloadError, Progress};
use crate::sets;
use crate::sets::{Choice, Ready, SetError};

/// How often a line is printed where it cannot be replaced, as in a log.
const EVERY: Duration = Duration::from_secs(10);

/// Prints the progress to standard error: one line that changes in place on a terminal, else a line now and then.
#[derive(Debug)]
pub struct ProgressLine {
    is_terminal: bool,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// When the last line was printed.
    printed: Option<Instant>,
    is_muted: bool,
}

impl Default for ProgressLine {
    fn default() -> Self {
        Self { is_terminal: stderr().is_terminal(), state: Mutex::default() }
    }
}

impl ProgressLine {
    /// Shows the progress. The first call says how much there is to download, and why.
    pub fn show(&self, progress: Progress) {
        let mut state = self.state.lock();
        if state.is_muted {
            return;
        }
        if state.printed.is_none() {
            say(&format!("{}\n", announcement(progress)));
        }
        let is_whole = progress.bytes_there == progress.bytes_total;
        if self.is_terminal {
            say(&format!("\r\u{1b}[K{progress}"));
            if is_whole {
                say("\n");
            }
        } else if is_whole || state.printed.is_some_and(|printed| printed.elapsed() >= EVERY) {
            say(&format!("{progress}\n"));
        } else if state.printed.is_some() {
            return;
        }
        state.printed = Some(Instant::now());
    }

    /// Shows nothing from now on.
    pub fn mute(&self) {
        let mut state = self.state.lock();
        state.is_muted = true;
        if self.is_terminal && state.printed.is_some() {
            say("\n");
        }
    }
}

/// The download goes on if this cannot be written.
fn say(text: &str) {
    let _ = stderr().write_all(text.as_bytes());
}

fn announcement(progress: Progress) -> String {
    let left = megabytes(progress.bytes_total - progress.bytes_there);
    format!(
        "the models that score are downloaded from Hugging Face: {left} MB, once for all networks on this machine"
    )
}

fn megabytes(bytes: u64) -> u64 {
    bytes.div_ceil(1_000_000)
}

/// Returns the folder of the models that a command scores with: those that the user names, or else the open set. Without a
/// network this says so, and takes the synthetic ones.
pub async fn for_scoring(named: Option<&Choice>) -> Result<PathBuf, SetError> {
    let line = ProgressLine::default();
    let Ready { folder, unreachable, .. } = sets::ready(named, &|progress| line.show(progress)).await?;
    if let Some(error) = unreachable {
        say(&format!("{}\n", without_network(&error)));
    }
    Ok(folder)
}

/// Says why scores are synthetic.
pub fn without_network(error: &DownloadError) -> String {
    format!("{error}. Until then scores are SYNTHETIC and say nothing about quality")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_size_is_said_first() {
        let progress = Progress {
            bytes_there: 0,
            bytes_total: 903_321_637,
            bytes_per_second: None,
            time_left: None,
            by_another_program: false,
        };
        assert!(announcement(progress).contains("904 MB, once for all networks"));
    }
}
