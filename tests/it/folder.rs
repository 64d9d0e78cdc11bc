//! Folders as an operator handles them: copied, compared, and started from.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use sn17_test_support::harness::{Process, announced_url};

use crate::binary;

pub(crate) fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

/// With times and checksums.
pub(crate) fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-a").args([from, to]).status().unwrap().success());
}

/// All at and below a path, with mode, length and the time of its last change. A file that is made and removed again changes that
/// of its folder.
pub(crate) fn state(root: &Path) -> BTreeMap<PathBuf, (u32, u64, i64, i64)> {
    let entry = |entry: Result<walkdir::DirEntry, walkdir::Error>| {
        let (found, entry) = (entry.as_ref().unwrap().path().symlink_metadata().unwrap(), entry.unwrap());
        (entry.into_path(), (found.mode(), found.len(), found.ctime(), found.ctime_nsec()))
    };
    walkdir::WalkDir::new(root).into_iter().map(entry).collect()
}

/// Whether a command has succeeded, and all that it has said.
pub(crate) fn outcome(arguments: &[&str]) -> (bool, String) {
    let output = binary::run(arguments);
    let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(matches!(output.status.code(), Some(0 | 1)), "sn17 {arguments:?}: {}: {said}", output.status);
    (output.status.success(), said)
}

/// `serve` over a folder that it does not own, with no models named. It is killed when this is dropped.
pub(crate) struct Started {
    process: Process,
    pub(crate) url: String,
}

impl Started {
    /// Fails with the log if the start does.
    pub(crate) fn over(data: &Path, arguments: &[&str]) -> Result<Self, String> {
        Self::by(Command::new(binary::path()), data, arguments)
    }

    pub(crate) fn by(mut command: Command, data: &Path, arguments: &[&str]) -> Result<Self, String> {
        command.args(["serve", "--listen", "127.0.0.1:0", "--data"]).arg(data).args(arguments);
        command.env("RUST_LOG", "warn").env_remove(binary::MODELS.0).stdin(Stdio::null());
        let mut process = Process::start(&mut command);
        let Ok(url) = process.wait_until(|process| announced_url(data, process.id())) else {
            assert_eq!(process.exit_status().and_then(|status| status.code()), Some(1));
            return Err(process.stderr());
        };
        Ok(Self { process, url })
    }

    pub(crate) fn log(&self) -> String {
        self.process.stderr()
    }
}

/// Why `serve` does not start over a folder.
pub(crate) fn refusal(data: &Path, arguments: &[&str]) -> String {
    Started::over(data, arguments).err().unwrap_or_else(|| panic!("serve {arguments:?} starts in {data:?}"))
}
