//! Lists and copies the files of a data folder or a backup.

use std::collections::BTreeSet;
use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use indicatif::{ProgressBar, ProgressStyle};
use sn17_serve::data::{COPIED, Finding};

use super::stop::Stop;
use super::sums::{self, Sums};

/// The files that a backup has of a folder, as `serve` reads them: through links.
#[derive(Debug, Default)]
pub(super) struct Listing {
    pub(super) files: Vec<PathBuf>,
    /// Links that lead nowhere.
    pub(super) findings: Vec<Finding>,
}

impl Listing {
    pub(super) fn of(root: &Path) -> anyhow::Result<Self> {
        let mut listing = Self::default();
        COPIED.into_iter().try_for_each(|name| listing.add(root, name.into(), &mut Vec::new()))?;
        Ok(listing)
    }

    /// `above` are the folders that the path leads through, to which a link may lead back.
    fn add(&mut self, root: &Path, path: PathBuf, above: &mut Vec<(u64, u64)>) -> anyhow::Result<()> {
        let whole = root.join(&path);
        let unreadable = || format!("cannot read {}", whole.display());
        let found = match (fs::metadata(&whole), fs::read_link(&whole)) {
            (Ok(found), _) => found,
            (Err(error), Ok(target)) => {
                let what = format!("is a link to {}, which cannot be read: {error}", target.display());
                self.findings.push(Finding::of(root, path, &what, true));
                return Ok(());
            }
            (Err(error), _) if error.kind() == ErrorKind::NotFound => return Ok(()),
            (Err(error), _) => return Err(error).with_context(unreadable),
        };
        if found.is_file() {
            self.files.push(path);
        } else if found.is_dir() && !above.contains(&(found.dev(), found.ino())) {
            let entries = match fs::read_dir(&whole) {
                Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
                entries => entries.with_context(unreadable)?,
            };
            above.push((found.dev(), found.ino()));
            for entry in entries {
                let name = entry.with_context(unreadable)?.file_name();
                // What is hidden is unfinished.
                let is_ours = |name: &str| {
                    !name.starts_with('.') && !name.contains(char::is_control) && name != "lost+found"
                };
                if name.to_str().is_some_and(is_ours) {
                    self.add(root, path.join(name), above)?;
                }
            }
            above.pop();
        }
        Ok(())
    }
}

/// Copies a file with its time, by which blobs expire. Returns its checksum; none if it has been deleted meanwhile.
pub(super) fn copy(from: &Path, to: &Path, path: &Path, stop: &Stop) -> anyhow::Result<Option<String>> {
    let (from, to) = (from.join(path), to.join(path));
    let source = match File::open(&from) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        source => source.with_context(|| format!("cannot read {}", from.display()))?,
    };
    let (time, target) = (source.metadata()?.modified()?, create(&to)?);
    let copied = sums::copy(stop.reading(&source), &target).and_then(|sum| {
        sn17_store::carry_checksum(&source, &target);
        target.set_modified(time)?;
        target.sync_all()?;
        Ok(Some(sum))
    });
    copied.with_context(|| format!("cannot copy {} to {}", from.display(), to.display()))
}

/// Whether a blob is empty, or has another checksum than it was written with.
pub(super) fn is_damaged_blob(root: &Path, path: &Path) -> bool {
    let is_damaged =
        |file: File| io::Result::Ok(file.metadata()?.len() == 0 || !sn17_store::is_intact(&file)?);
    path.starts_with(super::BLOBS) && File::open(root.join(path)).and_then(is_damaged).unwrap_or(false)
}

pub(super) fn create(file: &Path) -> anyhow::Result<File> {
    file.parent().map(make_folders).transpose()?;
    let created = File::options().write(true).create_new(true).mode(0o600).open(file);
    created.with_context(|| format!("cannot write {}", file.display()))
}

pub(super) fn make_folders(folder: &Path) -> anyhow::Result<()> {
    DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(folder)
        .with_context(|| format!("cannot create {}", folder.display()))
}

/// A private folder in `parent` that goes when it is dropped.
pub(super) fn draft(parent: &Path, prefix: &str) -> anyhow::Result<tempfile::TempDir> {
    let made = tempfile::Builder::new().prefix(prefix).permissions(private()).tempdir_in(parent);
    made.with_context(|| format!("cannot write into {}", parent.display()))
}

pub(super) fn private() -> fs::Permissions {
    std::os::unix::fs::PermissionsExt::from_mode(0o700)
}

/// Whether nothing is at this path, or a folder with no more than a new disk has.
pub(super) fn is_free(folder: &Path) -> anyhow::Result<bool> {
    match fs::read_dir(folder) {
        Ok(entries) => Ok(entries.flatten().all(|entry| entry.file_name() == "lost+found")),
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            if let Ok(target) = fs::read_link(folder).map(PathBuf::into_os_string)
                && !folder.exists()
            {
                anyhow::bail!("{} is a link to {}, which does not exist", folder.display(), target.display());
            }
            Ok(!folder.exists())
        }
        Err(error) => Err(error).with_context(|| format!("cannot read {}", folder.display())),
    }
}

/// Makes the names of the files outlast a loss of power, as their contents do.
pub(super) fn sync_folders(root: &Path, sums: &Sums) -> io::Result<()> {
    let folders: BTreeSet<&Path> = sums.0.keys().flat_map(|path| path.ancestors().skip(1)).collect();
    folders.into_iter().try_for_each(|folder| File::open(root.join(folder))?.sync_all())
}

/// A progress bar for copying files. The bar appears only on a terminal, and is erased when the copy ends.
pub(super) fn progress_bar(file_count: usize) -> ProgressBar {
    let style =
        ProgressStyle::with_template("{bar:24} copying file {pos} of {len}").expect("the template is valid");
    ProgressBar::new(file_count as u64).with_style(style)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn links_are_followed_once_and_named_if_they_lead_nowhere() {
        let folder = tempfile::tempdir().unwrap();
        let (root, disk) = (folder.path().join("data"), folder.path().join("disk"));
        for file in [root.join("blobs/.uploads/1"), disk.join("task/1"), disk.join("lost+found/2")] {
            create(&file).unwrap();
        }
        symlink(&disk, root.join("blobs/kept")).unwrap();
        symlink(&disk, disk.join("task/back")).unwrap();
        symlink("nowhere", root.join("tls")).unwrap();
        let Listing { files, findings } = Listing::of(&root).unwrap();
        assert_eq!(files, [Path::new("blobs/kept/task/1")]);
        assert!(
            matches!(&findings[..], [one] if one.text.contains("tls is a link to nowhere")),
            "{findings:?}"
        );
    }
}
