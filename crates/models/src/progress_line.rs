//! Shows how far a download of models is, on a command's terminal.

use std::io::{Write as _, stderr};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};
use parking_lot::Mutex;

use crate::download::Progress;
use crate::sets;
use crate::sets::{Choice, SetError};

/// The time between two progress lines when standard error is not a terminal.
const LOG_INTERVAL: Duration = Duration::from_secs(10);
const BAR_TEMPLATE: &str = "{bar:24} {wide_msg}";

/// Reports progress on standard error: as a bar on a terminal, and as periodic lines elsewhere.
#[derive(Debug, Default)]
pub struct ProgressLine {
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// Dropping the bar erases it from the terminal.
    bar: Option<ProgressBar>,
    /// When the last line was printed.
    printed: Option<Instant>,
    is_muted: bool,
}

impl State {
    fn print_line(&mut self, line: &str) {
        self.bar = None;
        say(&format!("{line}\n"));
        self.printed = Some(Instant::now());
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
            state.print_line(&announcement(progress));
        }
        let is_line_due = state.printed.is_some_and(|printed| printed.elapsed() >= LOG_INTERVAL);
        let bar = state.bar.get_or_insert_with(|| download_bar(progress.bytes_total));
        if progress.bytes_there == progress.bytes_total || (bar.is_hidden() && is_line_due) {
            state.print_line(&progress.to_string());
        } else {
            bar.set_message(progress.to_string());
            bar.set_position(progress.bytes_there);
        }
    }

    /// Shows nothing from now on.
    pub fn mute(&self) {
        let mut state = self.state.lock();
        state.is_muted = true;
        state.bar = None;
    }
}

fn download_bar(bytes_total: u64) -> ProgressBar {
    let style = ProgressStyle::with_template(BAR_TEMPLATE).expect("the template is valid");
    ProgressBar::new(bytes_total).with_style(style)
}

/// The download goes on if this cannot be written.
fn say(text: &str) {
    let _ = stderr().write_all(text.as_bytes());
}

fn announcement(progress: Progress) -> String {
    let left = megabytes(progress.bytes_total - progress.bytes_there);
    format!(
        "the scoring models are downloaded from Hugging Face: {left} MB, once for all networks on this machine"
    )
}

fn megabytes(bytes: u64) -> u64 {
    bytes.div_ceil(1_000_000)
}

/// Returns the folder of the models that a command scores with: those that the user names, or else the open set.
pub async fn for_scoring(named: Option<&Choice>) -> Result<PathBuf, SetError> {
    let line = ProgressLine::default();
    Ok(sets::ready(named, &|progress| line.show(progress)).await?.folder)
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
