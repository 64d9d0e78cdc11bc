//! Running of programs whose output is wanted.

use std::io::{self, BufRead, BufReader, Read};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::thread::{self, Scope, ScopedJoinHandle};
use std::time::{Duration, Instant};

use anyhow::Context;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// What Unix lets anyone add to a thread's niceness: 19 is the most that there is.
#[cfg(unix)]
const LOWEST_PRIORITY: i32 = 19;

/// Bound on a program that may run [`beside`] others, which can leave it little of the processors for long.
pub const BESIDE_LIMIT: Duration = Duration::from_secs(7200);

#[derive(Debug)]
pub struct Finished {
    /// Whether it ended by itself and with status 0.
    pub is_success: bool,
    /// How it ended, in words.
    pub ending: String,
    pub stdout: String,
    pub stderr: String,
}

impl Finished {
    /// Both outputs, for messages.
    pub fn output(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }

    pub fn last_words(&self) -> &str {
        self.stderr.trim().lines().last().unwrap_or("no reason given")
    }
}

/// Runs a program without input and collects its output; ends it when it takes longer than `limit`.
pub fn run(command: &mut Command, limit: Duration) -> anyhow::Result<Finished> {
    run_with(command, limit, |_| {})
}

/// As [`run`], for a program that must succeed; its standard output.
pub fn succeed(command: &mut Command, limit: Duration) -> anyhow::Result<String> {
    let finished = run(command, limit)?;
    let name = command.get_program().display();
    anyhow::ensure!(finished.is_success, "{}\n`{name}`: {}", finished.output().trim_end(), finished.ending);
    Ok(finished.stdout)
}

/// As [`run`], and hands each line of the standard output to `on_line` as soon as it is there.
pub fn run_with(
    command: &mut Command,
    limit: Duration,
    on_line: impl FnMut(&str) + Send,
) -> anyhow::Result<Finished> {
    let name = command.get_program().to_string_lossy().into_owned();
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .with_context(|| format!("cannot run `{name}`"))?;
    let stdout = child.stdout.take().context("the child has no output")?;
    let stderr = child.stderr.take().context("the child has no output")?;
    thread::scope(|scope| {
        let stdout = scope.spawn(move || read_lines(stdout, on_line));
        let stderr = scope.spawn(move || read_lines(stderr, |_| {}));
        let status = wait(&mut child, limit).with_context(|| format!("cannot wait for `{name}`"))?;
        let ending = match status {
            Some(status) => status.to_string(),
            None => format!("ended after {} s", limit.as_secs()),
        };
        Ok(Finished {
            is_success: status.is_some_and(|status| status.success()),
            ending,
            stdout: stdout.join().unwrap_or_default(),
            stderr: stderr.join().unwrap_or_default(),
        })
    })
}

/// Does work beside that of the caller: its thread, and the programs that it runs, take what others leave of the processors.
pub fn beside<'scope, T: Send + 'scope>(
    scope: &'scope Scope<'scope, '_>,
    work: impl FnOnce() -> T + Send + 'scope,
) -> ScopedJoinHandle<'scope, T> {
    scope.spawn(|| {
        // Where this is refused, the work is only less polite.
        #[cfg(unix)]
        let _ = rustix::process::nice(LOWEST_PRIORITY);
        work()
    })
}

/// The status, or none when the program had to be killed.
fn wait(child: &mut Child, limit: Duration) -> io::Result<Option<ExitStatus>> {
    let start = Instant::now();
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(Some(status));
        }
        if start.elapsed() >= limit {
            child.kill()?;
            child.wait()?;
            return Ok(None);
        }
        thread::sleep(POLL_INTERVAL);
    }
}

fn read_lines(source: impl Read, mut on_line: impl FnMut(&str)) -> String {
    let mut source = BufReader::new(source);
    let (mut text, mut line) = (String::new(), Vec::new());
    // What arrived before a broken pipe is still worth showing.
    while source.read_until(b'\n', &mut line).is_ok_and(|bytes| bytes > 0) {
        let read = String::from_utf8_lossy(&line);
        on_line(read.trim_end_matches(['\r', '\n']));
        text.push_str(&read);
        line.clear();
    }
    text
}
