//! Where a command writes its result, and whether it can: that is found out before the work, not after it.

use std::fmt;
use std::fs::{self, File};
use std::io::{self, ErrorKind, IsTerminal as _, Write as _};
use std::os::fd::AsFd as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::builder::{PathBufValueParser, TypedValueParser};

use crate::apart::keep_apart;

/// A file, or `-` for standard output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    Standard,
    File(PathBuf),
}

impl Output {
    pub fn parser() -> impl TypedValueParser<Value = Self> {
        PathBufValueParser::new().try_map(|path| match path.to_str() {
            Some("-" | "/dev/stdout") => Ok(Self::Standard),
            _ => sn17_environment::from_home(&path).map(Self::File),
        })
    }

    pub fn file(&self) -> Option<&Path> {
        match self {
            Self::Standard => None,
            Self::File(file) => Some(file),
        }
    }

    /// Fails if it cannot be written, or is the file that the command reads.
    pub fn check(&self, input: Option<&Path>) -> anyhow::Result<()> {
        let Some(file) = self.file() else {
            anyhow::ensure!(
                !io::stdout().is_terminal(),
                "standard output is a terminal, and the result is binary: redirect it, or name a file"
            );
            return Ok(());
        };
        keep_apart(file, input)?;
        check_file(file)
    }

    pub fn create(&self) -> anyhow::Result<File> {
        let created = match self {
            Self::Standard => io::stdout().as_fd().try_clone_to_owned().map(File::from),
            Self::File(file) => File::create(file),
        };
        created.with_context(|| format!("cannot write {self}"))
    }

    pub fn write(&self, bytes: &[u8]) -> anyhow::Result<()> {
        self.create()?.write_all(bytes).map_err(|error| self.failure(error.into()))
    }

    /// The error of a write. The program ends quietly instead if nobody reads its output any more, and no paid work is at risk.
    pub fn failure(&self, error: anyhow::Error) -> anyhow::Error {
        let mut causes = error.chain().filter_map(|cause| cause.downcast_ref::<io::Error>());
        if *self == Self::Standard && causes.any(|cause| cause.kind() == ErrorKind::BrokenPipe) {
            crate::exit_gate::exit_unless_busy();
        }
        error.context(format!("cannot write {self}"))
    }

    /// Prints a line for people, where it does not get into the result.
    pub fn say(&self, line: &str) -> anyhow::Result<()> {
        if self.file().is_some() {
            return crate::terminal::print(&format!("{line}\n"));
        }
        crate::eprintln!("{line}");
        Ok(())
    }
}

impl fmt::Display for Output {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Standard => formatter.write_str("standard output"),
            Self::File(file) => file.display().fmt(formatter),
        }
    }
}

/// Fails if the file cannot be written. One that exists stays as it is, and no new one is left.
pub fn check_file(file: &Path) -> anyhow::Result<()> {
    try_file(file).map_err(|error| cannot_write(file, &error))
}

/// Fails if no file can be made in the folder, or if the folder is missing and cannot be made. Nothing is left.
pub fn check_folder(folder: &Path) -> anyhow::Result<()> {
    try_folder(folder).map_err(|error| cannot_write(folder, &error))
}

/// Only trying tells: rights say nothing of a disk that is full or read-only, or of names that it refuses.
fn try_file(file: &Path) -> io::Result<()> {
    match fs::metadata(file) {
        Ok(found) if found.is_file() || found.is_dir() => File::options().write(true).open(file).map(drop),
        // The reader of a pipe would take its closing for the end.
        Ok(_) => Ok(rustix::fs::access(file, rustix::fs::Access::WRITE_OK)?),
        Err(error) if error.kind() == ErrorKind::NotFound => {
            // A link to a file that is still missing is written through, and stays.
            let mut made = if file.is_symlink() { File::create(file) } else { File::create_new(file) }?;
            let written = made.write_all(&[0]);
            fs::remove_file(file.canonicalize()?).and(written)
        }
        Err(error) => Err(error),
    }
}

fn try_folder(folder: &Path) -> io::Result<()> {
    let folder = Path::new(".").join(folder);
    let is_missing =
        |path: &Path| path.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound);
    let nearest = folder.ancestors().find(|path| !is_missing(path)).unwrap_or(&folder);
    try_file(&nearest.join(format!(".sn17-{:x}", crate::host::random())))
}

fn cannot_write(path: &Path, error: &io::Error) -> anyhow::Error {
    let advice = [
        (ErrorKind::IsADirectory, "name a file in that folder"),
        (ErrorKind::NotFound, "create its folder first"),
        (ErrorKind::InvalidFilename, "choose a shorter name"),
        (ErrorKind::StorageFull, "free some disk space"),
    ];
    let advice = advice.iter().find(|(kind, _)| *kind == error.kind());
    let advice = advice.map_or("choose another path", |(_, advice)| advice);
    anyhow::anyhow!("cannot write {}: {error}; {advice}", path.display())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_tells_what_writing_would_and_changes_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        fs::write(path("old.glb"), "old").unwrap();
        std::os::unix::fs::symlink(path("missing.glb"), path("link.glb")).unwrap();
        std::os::unix::fs::symlink(path("unmounted/objects"), path("away")).unwrap();
        let long = "a".repeat(300);
        for name in ["old.glb", "new.glb", "link.glb", "/dev/null"] {
            check_file(&path(name)).unwrap();
        }
        for (name, advice) in [
            (".", "name a file"),
            ("no/a.glb", "create its folder"),
            ("away", "create its folder"),
            ("old.glb/a.glb", "another path"),
            (&long, "shorter"),
        ] {
            let error = check_file(&path(name)).unwrap_err().to_string();
            assert!(error.contains(advice), "{error}");
        }
        for (name, works) in [
            (".", true),
            ("new/deeper", true),
            ("old.glb", false),
            ("old.glb/a", false),
            ("away", false),
            (&long, false),
        ] {
            assert_eq!(check_folder(&path(name)).is_ok(), works, "{name}");
        }
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 3);
        assert_eq!(fs::read_to_string(path("old.glb")).unwrap(), "old");
    }
}
