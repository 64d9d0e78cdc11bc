//! Standard error as a log. Lines are written at once, except in a flood: a system call for each would then take a tenth
//! of a server's time, so they are written in batches.

use std::io::{self, Write as _};
use std::sync::LazyLock;
use std::thread;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};

/// Lines in each second that are not batched.
const DIRECT_LINES: u32 = 200;
/// The longest that a line waits, and so what a kill can lose.
const DELAY_MAX: Duration = Duration::from_millis(20);
/// `PIPE_BUF` of Linux: the scoring process's lines cannot come between the bytes of one write.
const BATCH_BYTES: usize = 4096;

static BATCH: LazyLock<Mutex<Batch>> = LazyLock::new(|| Mutex::new(Batch::new(Instant::now())));
static BEGUN: Condvar = Condvar::new();
/// Whether the thread runs that writes the last batch of a flood.
static HAS_FLUSHER: LazyLock<bool> =
    LazyLock::new(|| thread::Builder::new().name("log".into()).spawn(flush_late_lines).is_ok());

/// Takes one whole line with each write.
#[derive(Debug)]
pub struct Log;

impl io::Write for Log {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut batch = BATCH.lock();
        batch.add(line, Instant::now(), write_out);
        if !batch.bytes.is_empty() {
            if *HAS_FLUSHER {
                BEGUN.notify_one();
            } else {
                batch.flush(write_out);
            }
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        flush();
        Ok(())
    }
}

/// Writes the lines that still wait.
pub fn flush() {
    BATCH.lock().flush(write_out);
}

/// Takes the place of the standard macro, which panics if standard error cannot be written. This one drops the line.
#[macro_export]
macro_rules! eprintln {
    () => {
        $crate::log::write_out(b"\n")
    };
    ($($words:tt)+) => {
        $crate::log::write_out((::std::format!($($words)+) + "\n").as_bytes())
    };
}

/// The same without a line break.
#[macro_export]
macro_rules! eprint {
    ($($words:tt)+) => {
        $crate::log::write_out(::std::format!($($words)+).as_bytes())
    };
}

fn flush_late_lines() {
    loop {
        BEGUN.wait_while(&mut BATCH.lock(), |batch| batch.bytes.is_empty());
        thread::sleep(DELAY_MAX);
        flush();
    }
}

/// Writes to standard error. What a full disk, a full pipe or a reader that has gone does not take is dropped: the work matters
/// more than its log, and there is no other place to say so.
pub fn write_out(bytes: &[u8]) {
    let _ = io::stderr().write_all(bytes);
}

struct Batch {
    bytes: Vec<u8>,
    second_began: Instant,
    lines_in_second: u32,
}

impl Batch {
    const fn new(now: Instant) -> Self {
        Self { bytes: Vec::new(), second_began: now, lines_in_second: 0 }
    }

    fn add(&mut self, line: &[u8], now: Instant, mut write: impl FnMut(&[u8])) {
        if now - self.second_began >= Duration::from_secs(1) {
            self.second_began = now;
            self.lines_in_second = 0;
        }
        self.lines_in_second += 1;
        if self.bytes.len() + line.len() > BATCH_BYTES {
            self.flush(&mut write);
        }
        self.bytes.extend_from_slice(line);
        if self.lines_in_second <= DIRECT_LINES {
            self.flush(write);
        }
    }

    fn flush(&mut self, write: impl FnOnce(&[u8])) {
        write(&self.bytes);
        self.bytes.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_of_a_flood_is_written_without_another_line() {
        let deadline = Instant::now() + Duration::from_secs(60);
        // Twice, since the second flood has to wake the thread.
        for _ in 0..2 {
            *BATCH.lock() = Batch { lines_in_second: DIRECT_LINES, ..Batch::new(deadline) };
            Log.write_all(b"\n").unwrap();
            while !BATCH.lock().bytes.is_empty() {
                assert!(Instant::now() < deadline, "the line still waits");
                thread::sleep(Duration::from_millis(1));
            }
        }
    }

    #[test]
    fn only_a_flood_is_batched_and_its_lines_stay_whole_and_in_order() {
        let (start, mut writes) = (Instant::now(), Vec::new());
        let mut batch = Batch::new(start);
        let lines: Vec<String> = (0..=1000).map(|number| format!("{number:099}\n")).collect();
        for (number, line) in (0..).zip(&lines) {
            let write = |bytes: &[u8]| writes.push(String::from_utf8(bytes.to_vec()).unwrap());
            batch.add(line.as_bytes(), start + Duration::from_millis(number), write);
        }
        let counts: Vec<usize> = writes.iter().map(|write| write.lines().count()).collect();
        assert_eq!(counts, [&[1; 200][..], &[40; 20], &[1]].concat());
        assert_eq!(writes.concat(), lines.concat());
    }
}
