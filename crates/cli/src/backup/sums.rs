//! The checksums of a backup's files, in the format of `sha256sum`.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs::{self, File};
use std::io;
use std::path::{Component, Path, PathBuf};

use anyhow::Context as _;
use sha2::{Digest as _, Sha256};
use sn17_program::whole_file::write_secret;

use super::stop::Stop;

/// It is written last, so a backup that has it is whole.
pub(super) const FILE: &str = "SHA256SUMS";

/// Each file by its path within the backup, with its SHA-256 in hexadecimal.
#[derive(Debug, Default)]
pub(super) struct Sums(pub(super) BTreeMap<PathBuf, String>);

impl Sums {
    pub(super) fn write(&self, backup: &Path) -> anyhow::Result<()> {
        let mut text = String::new();
        for (path, sum) in &self.0 {
            writeln!(text, "{sum}  {}", path.display())?;
        }
        write_secret(&backup.join(FILE), text.as_bytes())
    }

    pub(super) fn read(backup: &Path) -> anyhow::Result<Self> {
        anyhow::ensure!(
            !backup.is_file(),
            "{} is not a complete backup, because a backup is a folder; if this file is an archive, unpack it first",
            backup.display()
        );
        let file = backup.join(FILE);
        let text = fs::read_to_string(&file).with_context(|| {
            format!(
                "{} is not a complete backup; pass a folder that `sn17 backup` wrote: cannot read {}",
                backup.display(),
                file.display()
            )
        })?;
        let entry = |(line, number): (&str, usize)| {
            let (sum, path) = line.split_once("  ").unwrap_or_default();
            let path = PathBuf::from(path);
            let is_inside = path.components().all(|part| matches!(part, Component::Normal(_)));
            anyhow::ensure!(
                sum.len() == 64 && sum.bytes().all(|digit| digit.is_ascii_hexdigit()) && is_inside,
                "line {number} of {} is damaged; use another backup",
                file.display()
            );
            Ok((path, sum.to_owned()))
        };
        text.lines().zip(1..).map(entry).collect::<anyhow::Result<_>>().map(Self)
    }

    /// Reads every file. Returns the number of their bytes.
    pub(super) fn check(&self, backup: &Path, stop: &Stop) -> anyhow::Result<u64> {
        self.0.keys().map(|path| self.check_file(backup, path, stop)).sum()
    }

    pub(super) fn check_file(&self, backup: &Path, path: &Path, stop: &Stop) -> anyhow::Result<u64> {
        let (file, list) = (backup.join(path), backup.join(FILE));
        let fault = |what: &str| {
            let advice = if path.starts_with(super::BLOBS) {
                format!(
                    "use another backup, or do without this file by deleting it and its line in {}",
                    list.display()
                )
            } else {
                format!("use another backup, unless the file's line in {} is wrong", list.display())
            };
            format!("{} {what}; {advice}", file.display())
        };
        let found = of_file(&file, stop).with_context(|| fault("cannot be read"))?;
        anyhow::ensure!(Some(&found) == self.0.get(path), fault("is damaged"));
        Ok(file.metadata()?.len())
    }
}

pub(super) fn of_file(file: &Path, stop: &Stop) -> io::Result<String> {
    copy(stop.reading(File::open(file)?), io::sink())
}

/// Returns the checksum of what it has copied.
pub(super) fn copy(mut from: impl io::Read, mut to: impl io::Write) -> io::Result<String> {
    let (mut hash, mut buffer) = (Sha256::new(), vec![0; 256 << 10]);
    loop {
        let length = from.read(&mut buffer)?;
        if length == 0 {
            return Ok(hex::encode(hash.finalize()));
        }
        hash.update(&buffer[..length]);
        to.write_all(&buffer[..length])?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_line_leads_out_of_the_backup() {
        let backup = tempfile::tempdir().unwrap();
        for (path, is_taken) in
            [("blobs/a.spz", true), ("../a", false), ("blobs/../../a", false), ("/a", false)]
        {
            fs::write(backup.path().join(FILE), format!("{}  {path}\n", "0".repeat(64))).unwrap();
            assert_eq!(Sums::read(backup.path()).is_ok(), is_taken, "{path}");
        }
    }
}
