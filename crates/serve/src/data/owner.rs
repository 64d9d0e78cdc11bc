//! Whose files a process makes in a data folder. Files that root leaves there cannot be read by the service's own user, who
//! could then store nothing more.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use std::os::fd::OwnedFd;

use anyhow::Context as _;
use rustix::fs::{AtFlags, Dir, FileType, Gid, Mode, OFlags, Uid, chownat, openat, statat};
use rustix::io::Errno;

/// Opens folders only, and no links to them.
const FOLDER: OFlags = OFlags::RDONLY.union(OFlags::DIRECTORY).union(OFlags::NOFOLLOW);

/// Fails if root would leave files that the store's owner cannot read, or if somebody else has left such files to this user.
/// Other users than root can be let in by group or by a drive's rules, and these then hold for what they write too.
pub(super) fn check(store: &Path) -> anyhow::Result<()> {
    let (owner, own) = users(store)?;
    anyhow::ensure!(
        owner == own || own != Uid::ROOT.as_raw(),
        "{} belongs to user {owner}, who could not read what root writes there. Start this as that user, as in \
         `sudo -u '#{owner}' sn17 …`, or give the whole data folder to root with `chown -R`",
        store.display()
    );
    if let Some(closed) = closed_to_us(store, own)? {
        let folder = store.parent().unwrap_or(store).display();
        anyhow::bail!(
            "{} was written by another user, and user {own} may not change it: give everything back with \
             `sudo chown -R {own} {folder}`",
            closed.display()
        );
    }
    Ok(())
}

/// A file or folder of another user below this folder that this process may not write. A start as root may have left
/// some.
fn closed_to_us(folder: &Path, own: u32) -> io::Result<Option<PathBuf>> {
    for entry in fs::read_dir(folder)
        .map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", folder.display())))?
    {
        let path = entry?.path();
        // The store may be at work, and removes files.
        let Ok(metadata) = fs::symlink_metadata(&path) else { continue };
        // That of a disk's own belongs to root.
        if path.ends_with("lost+found") {
            continue;
        }
        if metadata.uid() != own && !is_writable(&path, metadata.is_dir()) {
            return Ok(Some(path));
        }
        if metadata.is_dir()
            && let Some(closed) = closed_to_us(&path, own)?
        {
            return Ok(Some(closed));
        }
    }
    Ok(None)
}

fn is_writable(path: &Path, is_folder: bool) -> bool {
    let probe = path.join(".probe");
    let opened = if is_folder { File::create(&probe) } else { File::options().write(true).open(path) };
    if is_folder && opened.is_ok() {
        // It was just made, so it can be removed.
        let _ = fs::remove_file(&probe);
    }
    opened.is_ok()
}

/// What root makes in another user's data folder while it uses the stopped network. It is given to the folder's owner, when
/// root says so and again when this is dropped. Drop the store before.
#[derive(Debug)]
pub struct Leftovers {
    root: PathBuf,
    owner: Uid,
    group: Gid,
}

impl Leftovers {
    /// None if the store belongs to this process's user. Fails for a user who could not give files away.
    pub(super) fn expect(root: &Path, store: &Path) -> anyhow::Result<Option<Self>> {
        let (owner, own) = users(store)?;
        if owner == own || own != Uid::ROOT.as_raw() {
            return check(store).map(|()| None);
        }
        let group = Gid::from_raw(fs::metadata(store)?.gid());
        Ok(Some(Self { root: root.to_owned(), owner: Uid::from_raw(owner), group }))
    }

    /// Gives all that root has written into `draft` to the owner of the folder `data`.
    pub fn hand_over_all(draft: &Path, data: &Path) -> anyhow::Result<()> {
        let (root, folder) = (draft.canonicalize()?, fs::metadata(data)?);
        let (owner, group) = (Uid::from_raw(folder.uid()), Gid::from_raw(folder.gid()));
        if owner == Uid::ROOT || rustix::process::geteuid() != Uid::ROOT {
            return Ok(());
        }
        let opened = rustix::fs::open(&root, FOLDER | OFlags::CLOEXEC, Mode::empty());
        let leftovers = Self { root, owner, group };
        let given = opened.and_then(|opened| leftovers.give(&opened, true));
        given.with_context(|| format!("cannot give the files to user {}", folder.uid()))
    }

    /// Gives the owner what is there by now.
    pub fn hand_over(&self) {
        // Blobs that were there before are many, and root does not touch them.
        for (below, is_deep) in [("", false), ("ledger", true), ("blobs", false), ("blobs/.uploads", false)] {
            let folder = self.root.join(below);
            let opened = rustix::fs::open(&folder, FOLDER | OFlags::CLOEXEC, Mode::empty());
            match opened.and_then(|opened| self.give(&opened, is_deep)) {
                Err(Errno::NOENT) | Ok(()) => {}
                Err(error) => tracing::warn!(%error, "root keeps files in {}", folder.display()),
            }
        }
    }

    /// Follows no links, which the owner may have laid to files elsewhere.
    fn give(&self, folder: &OwnedFd, is_deep: bool) -> rustix::io::Result<()> {
        for entry in Dir::read_from(folder)? {
            let entry = entry?;
            let name = entry.file_name();
            if matches!(name.to_bytes(), b"." | b".." | b"lost+found") {
                continue;
            }
            let stat = statat(folder, name, AtFlags::SYMLINK_NOFOLLOW)?;
            let is_folder = FileType::from_raw_mode(stat.st_mode).is_dir();
            if Uid::from_raw(stat.st_uid) == Uid::ROOT && (is_folder || stat.st_nlink == 1) {
                chownat(folder, name, Some(self.owner), Some(self.group), AtFlags::SYMLINK_NOFOLLOW)?;
            }
            if is_folder && is_deep {
                self.give(&openat(folder, name, FOLDER | OFlags::CLOEXEC, Mode::empty())?, true)?;
            }
        }
        Ok(())
    }
}

impl Drop for Leftovers {
    fn drop(&mut self) {
        self.hand_over();
    }
}

/// The store's owner, and the owner of a file that this process makes beside it. On some network drives that is not the
/// process's own user.
fn users(store: &Path) -> anyhow::Result<(u32, u32)> {
    let owner = fs::metadata(store).with_context(|| format!("cannot access {}", store.display()))?.uid();
    let probe = store.with_file_name(format!(".owner-{}", std::process::id()));
    let own = || -> io::Result<u32> {
        let own = File::create(&probe)?.metadata()?.uid();
        fs::remove_file(&probe)?;
        Ok(own)
    };
    Ok((owner, own().with_context(|| format!("cannot write {}", probe.display()))?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_could_not_share_the_store_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let store = folder.path().join("ledger");
        fs::create_dir(&store).unwrap();
        check(&store).unwrap();
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1, "nothing is left behind");
        // Only root can give files away.
        if std::os::unix::fs::chown(&store, Some(65_534), None).is_ok() {
            let error = check(&store).unwrap_err().to_string();
            assert!(
                error.contains("ledger belongs to user 65534") && error.contains("sudo -u '#65534'"),
                "{error}"
            );
        }
    }
}
