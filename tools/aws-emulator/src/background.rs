//! Programs that go on running when this one has ended, known by a file with their process id.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Context;
use fs_err::{self as fs, File};
use process_wrap::std::{CommandWrap, ProcessGroup, ProcessSession};

use sn17_deploy::installer::process;

/// A server answers within this after its start, on a machine that is busy.
const READY_WITHIN: Duration = Duration::from_secs(180);
const ANSWER_LIMIT: Duration = Duration::from_secs(30);
/// A program that is asked to end has so long before it is made to.
const ENDS_WITHIN: Duration = Duration::from_secs(10);
/// Bound on asking the system about a process.
const ASK_LIMIT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Debug)]
pub struct Background {
    /// Holds the process id.
    file: PathBuf,
    /// What the process's command line holds: a process id may belong to somebody else by now.
    sign: &'static str,
    has_own_session: bool,
}

impl Background {
    /// The program that `NAME.pid` in `folder` knows.
    pub fn new(folder: &Path, name: &str, sign: &'static str) -> Self {
        Self { file: folder.join(format!("{name}.pid")), sign, has_own_session: false }
    }

    /// For a server that busy tests would starve into timeouts: Linux's autogroups share the processors equally among
    /// sessions. Not for one that runs many processes beside a build, whose low priority counts only within a session.
    #[must_use]
    pub fn with_own_session(self) -> Self {
        Self { has_own_session: true, ..self }
    }

    /// Starts a server in a process group of its own, with both outputs in a file beside the one of its process id, and
    /// waits until it answers a GET with 200.
    pub fn start(&self, mut command: Command, address: SocketAddr, path: &str) -> anyhow::Result<()> {
        let log = self.log();
        let output = File::create(&log)?;
        let errors = output.try_clone()?;
        let name = command.get_program().to_string_lossy().into_owned();
        command.stdin(Stdio::null()).stdout(output.into_file()).stderr(errors.into_file());
        let mut command = CommandWrap::from(command);
        if self.has_own_session {
            command.wrap(ProcessSession);
        } else {
            command.wrap(ProcessGroup::leader());
        }
        let mut child = command.spawn().with_context(|| format!("cannot run `{name}`"))?;
        fs::write(&self.file, child.id().to_string())?;
        let started = Instant::now();
        // The child itself tells whether it has ended: `ps` shows no command line while a script gives way to its interpreter.
        while started.elapsed() < READY_WITHIN
            && child.try_wait().context("cannot watch a program")?.is_none()
        {
            if status(address, path).is_some_and(|status| status == "200") {
                return Ok(());
            }
            thread::sleep(POLL_INTERVAL);
        }
        let said = fs::read_to_string(&log).unwrap_or_default();
        anyhow::bail!("http://{address}{path} does not answer:\n{}", said.trim_end())
    }

    /// Its process id, if it runs.
    pub fn running(&self) -> anyhow::Result<Option<u32>> {
        let Ok(text) = fs::read_to_string(&self.file) else { return Ok(None) };
        let Ok(pid) = text.trim().parse() else { return Ok(None) };
        Ok(self.is_running(pid)?.then_some(pid))
    }

    pub fn log(&self) -> PathBuf {
        self.file.with_extension("log")
    }

    /// Ends it and whatever it has started; whether it ran.
    pub fn stop(&self) -> anyhow::Result<bool> {
        let Some(pid) = self.running()? else {
            let _ = fs::remove_file(&self.file);
            return Ok(false);
        };
        for signal in ["-TERM", "-KILL"] {
            // An error means that it has just ended by itself.
            process::run(Command::new("kill").args([signal, "--", &format!("-{pid}")]), ASK_LIMIT)?;
            let asked = Instant::now();
            while asked.elapsed() < ENDS_WITHIN {
                if !self.is_running(pid)? {
                    // After an interruption, two threads can stop the same process.
                    let _ = fs::remove_file(&self.file);
                    return Ok(true);
                }
                thread::sleep(POLL_INTERVAL);
            }
        }
        anyhow::bail!("process {pid} does not end")
    }

    fn is_running(&self, pid: u32) -> anyhow::Result<bool> {
        let mut command = Command::new("ps");
        let asked = process::run(command.args(["-o", "stat=,args=", "-p", &pid.to_string()]), ASK_LIMIT)?;
        let line = asked.stdout.trim();
        Ok(!line.starts_with('Z') && line.contains(self.sign))
    }
}

/// The status of the answer to a GET, if there is one.
fn status(address: SocketAddr, path: &str) -> Option<String> {
    let mut connection = TcpStream::connect(address).ok()?;
    connection.set_read_timeout(Some(ANSWER_LIMIT)).ok()?;
    write!(connection, "GET {path} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\r\n").ok()?;
    let mut answer = Vec::new();
    connection.read_to_end(&mut answer).ok()?;
    let line = String::from_utf8_lossy(answer.split(|byte| *byte == b'\r').next()?).into_owned();
    line.split(' ').nth(1).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, TcpListener};

    use rustix::process::{Pid, Signal, getsid, kill_process};

    use super::*;

    fn shell(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        command
    }

    #[test]
    fn a_server_is_waited_for_whatever_its_command_line_shows() {
        let folder = tempfile::tempdir().unwrap();
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let address = listener.local_addr().unwrap();
        let answered = thread::spawn(move || {
            let (mut connection, _) = listener.accept().unwrap();
            let mut request = Vec::new();
            // It comes in pieces, and a connection that ends with some of them unread loses its answer.
            while !request.ends_with(b"\r\n\r\n") {
                let mut piece = [0; 256];
                let read = connection.read(&mut piece).unwrap();
                request.extend_from_slice(&piece[..read]);
            }
            connection.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").unwrap();
            String::from_utf8(request).unwrap()
        });
        let server =
            Background::new(folder.path(), "server", "its interpreter shows this later").with_own_session();
        server.start(shell("exec sleep 120"), address, "/healthz").unwrap();
        let pid = Pid::from_raw(fs::read_to_string(&server.file).unwrap().parse().unwrap()).unwrap();
        let session = getsid(Some(pid));
        kill_process(pid, Signal::KILL).unwrap();
        assert_eq!(session, Ok(pid));
        assert!(answered.join().unwrap().starts_with("GET /healthz "));
    }

    #[test]
    fn a_server_that_ends_is_told_with_its_last_words() {
        let folder = tempfile::tempdir().unwrap();
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let address = listener.local_addr().unwrap();
        drop(listener);
        let server = Background::new(folder.path(), "server", "sh");
        let ended = server.start(shell("echo no such port; exit 1"), address, "/healthz");
        let message = ended.unwrap_err().to_string();
        assert!(message.ends_with("does not answer:\nno such port"), "{message}");
    }
}
