//! Removes a temporary folder, and ends the process that works in it, when the program is killed.
//!
//! A program that dies of a signal runs no destructors. But the system closes its pipes, so a shell that reads from one of them
//! learns of it. That works for SIGKILL too, and unlike Linux's `PR_SET_PDEATHSIG` it reaches the children of a child.

use std::io::{self, Write as _};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use tempfile::TempDir;

/// Each line of its input says what to kill, in place of the line before. It acts when the input ends.
const SCRIPT: &str = r#"while read -r line; do target=$line; done
[ -z "$target" ] || kill -s KILL -- "$target"
rm -rf -- "$1""#;

/// A temporary folder that is removed however the program ends.
#[derive(Debug)]
pub struct Scratch {
    folder: TempDir,
    /// None on a machine without a shell, where a killed program leaves the folder behind.
    shell: Option<Shell>,
}

impl Scratch {
    pub fn new(folder: TempDir) -> Self {
        Self { shell: Shell::start(folder.path()).ok(), folder }
    }

    pub fn path(&self) -> &Path {
        self.folder.path()
    }

    /// If the program is killed, so is this process.
    pub fn watch_process(&self, id: u32) {
        self.tell(&id.to_string());
    }

    /// If the program is killed, so is the process group with this leader.
    pub fn watch_group(&self, leader: u32) {
        self.tell(&format!("-{leader}"));
    }

    /// To be called when the process has ended, since another one may get its id.
    pub fn unwatch(&self) {
        self.tell("");
    }

    fn tell(&self, target: &str) {
        if let Some(mut input) = self.shell.as_ref().and_then(|shell| shell.0.stdin.as_ref()) {
            // It fails only if somebody has ended the shell, which the work does not depend on.
            let _ = input.write_all(format!("{target}\n").as_bytes());
        }
    }
}

/// Runs [`SCRIPT`], and ends without acting when it is dropped.
#[derive(Debug)]
struct Shell(Child);

impl Shell {
    fn start(folder: &Path) -> io::Result<Self> {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", SCRIPT, "sn17-cleanup"]).arg(folder);
        command.env_clear().envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
        // Out of the reach of signals to the program's group, such as a terminal's.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().map(Self)
    }
}

impl Drop for Shell {
    fn drop(&mut self) {
        // An error means that it has ended already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::os::unix::process::ExitStatusExt as _;

    use super::*;

    /// A folder, and a process in whose name it is watched, which succeeds when its input ends.
    fn watched() -> (Scratch, Child) {
        let scratch = Scratch::new(tempfile::Builder::new().prefix("a b'c-").tempdir().unwrap());
        std::fs::write(scratch.path().join("file"), "").unwrap();
        let child = Command::new("cat").stdin(Stdio::piped()).spawn().unwrap();
        scratch.watch_process(child.id());
        (scratch, child)
    }

    /// Closes the pipe, as the system does for a killed program, and waits for the shell.
    fn as_if_killed(scratch: &mut Scratch) {
        scratch.shell.as_mut().unwrap().0.wait().unwrap();
    }

    #[test]
    fn folder_and_process_end_with_a_killed_program() {
        let (mut scratch, mut child) = watched();
        as_if_killed(&mut scratch);
        assert_eq!((scratch.path().exists(), child.wait().unwrap().signal()), (false, Some(9)));
    }

    #[test]
    fn no_process_is_killed_once_it_is_not_watched_or_the_work_is_done() {
        let (mut scratch, mut child) = watched();
        scratch.unwatch();
        as_if_killed(&mut scratch);
        assert!(!scratch.path().exists() && child.wait().unwrap().success());

        let (scratch, mut child) = watched();
        let folder = scratch.path().to_owned();
        drop(scratch);
        assert!(!folder.exists() && child.wait().unwrap().success());
    }
}
