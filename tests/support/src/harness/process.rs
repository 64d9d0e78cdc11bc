//! A child process that does not outlive its test.

use std::fs;
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use tempfile::NamedTempFile;

use super::wait::{TIME_LIMIT, pause_since, until_async};

/// Enough for the demo on a busy machine. The first command that scores may also have to download ONNX Runtime.
const COMMAND_LIMIT: Duration = Duration::from_secs(900);

/// Dropping this kills the process, and prints its log if the test is failing.
#[derive(Debug)]
pub struct Process {
    pub child: Child,
    description: String,
    stdout: Option<NamedTempFile>,
    stderr: Option<NamedTempFile>,
}

impl Process {
    /// Captures both output streams in files, which cannot fill up as a pipe does.
    pub fn start(command: &mut Command) -> Self {
        let stderr = NamedTempFile::new().unwrap();
        let mut process = Self::start_logging_to(command, stderr.reopen().unwrap());
        process.stderr = Some(stderr);
        process
    }

    /// Captures only standard output.
    pub fn start_logging_to(command: &mut Command, stderr: impl Into<Stdio>) -> Self {
        let stdout = NamedTempFile::new().unwrap();
        let mut process = Self::start_uncaptured(command.stdout(stdout.reopen().unwrap()).stderr(stderr));
        process.stdout = Some(stdout);
        process
    }

    pub fn start_uncaptured(command: &mut Command) -> Self {
        let description =
            format!("{} {:?}", command.get_program().display(), Vec::from_iter(command.get_args()));
        let child = command.spawn().unwrap_or_else(|error| panic!("cannot start {description}: {error}"));
        Self { child, description, stdout: None, stderr: None }
    }

    pub fn id(&self) -> u32 {
        self.child.id()
    }

    pub fn stdout(&self) -> String {
        String::from_utf8_lossy(&captured(self.stdout.as_ref())).into_owned()
    }

    pub fn stderr(&self) -> String {
        String::from_utf8_lossy(&captured(self.stderr.as_ref())).into_owned()
    }

    /// `None` while the process runs.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().unwrap()
    }

    /// Waits until `find` returns a value. Fails with the log if the process exits first.
    pub fn wait_until<T>(&mut self, mut find: impl FnMut(&Self) -> Option<T>) -> Result<T> {
        let start = Instant::now();
        loop {
            // Read before `find`, which then sees everything that an exited process has done.
            let status = self.exit_status();
            if let Some(found) = find(self) {
                return Ok(found);
            }
            if let Some(status) = status {
                bail!("the process ended with {status}:\n{}", self.stderr());
            }
            ensure!(start.elapsed() < TIME_LIMIT, "timed out waiting for the process:\n{}", self.stderr());
            std::thread::sleep(pause_since(start));
        }
    }

    /// Waits until either output stream contains `text`.
    #[track_caller]
    pub fn wait_for(&mut self, text: &str) {
        let found = self.wait_until(|process| (process.stdout() + &process.stderr()).find(text));
        assert!(found.is_ok(), "{} did not print {text:?}", self.description);
    }

    #[track_caller]
    pub fn wait(&mut self) -> ExitStatus {
        let start = Instant::now();
        loop {
            if let Some(status) = self.exit_status() {
                return status;
            }
            assert!(start.elapsed() < COMMAND_LIMIT, "{} does not end", self.description);
            std::thread::sleep(pause_since(start));
        }
    }

    pub async fn wait_async(&mut self) -> ExitStatus {
        until_async("the process exits", async || self.exit_status()).await
    }

    #[track_caller]
    pub fn finish(mut self) -> Output {
        let status = self.wait();
        Output { status, stdout: captured(self.stdout.as_ref()), stderr: captured(self.stderr.as_ref()) }
    }

    /// Waits for a successful exit, and returns the standard output.
    #[track_caller]
    pub fn succeed(mut self) -> String {
        let status = self.wait();
        assert!(status.success(), "{} ended with {status}:\n{}", self.description, self.stdout());
        String::from_utf8(captured(self.stdout.as_ref())).unwrap()
    }

    pub fn signal(&self, name: &str) {
        signal(name, self.id());
    }

    /// Sends `SIGTERM`, and waits for the exit.
    pub async fn stop(&mut self) -> ExitStatus {
        self.signal("TERM");
        self.wait_async().await
    }

    pub fn kill(&mut self) {
        // Errors mean that the process has already ended.
        let _ = (self.child.kill(), self.child.wait());
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() && self.stderr.is_some() {
            eprintln!("log of {}:\n{}", self.description, self.stderr());
        }
    }
}

fn captured(stream: Option<&NamedTempFile>) -> Vec<u8> {
    stream.map(|file| fs::read(file).unwrap()).unwrap_or_default()
}

/// Sends a signal such as `TERM` with the shell's built-in `kill`, because not every Linux has the program of that name.
pub fn signal(name: &str, pid: u32) {
    let kill = format!("kill -s {name} {pid}");
    assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success(), "`{kill}` failed");
}
