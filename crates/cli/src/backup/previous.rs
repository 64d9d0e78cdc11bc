//! The network in the folder that a backup is restored into.
//!
//! Its files move to a subfolder. The data folder itself may be a mount point or a link, and may hold the operator's own files.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_app::AccessState;
use sn17_core::UnixMs;
use sn17_serve::data::{ADMIN_KEY, DataFolder, LEDGER, METAGRAPH, REPLACED, RESTORING, TLS, inside};
use sn17_store::{Clock, Embedded, Found, Options};

use super::files;

/// Nothing can start the network while this exists.
#[derive(Debug)]
pub(super) struct Previous {
    data: PathBuf,
    /// The folders that have a store of the network: the data folder, and those of earlier restores, the latest first.
    folders: Vec<PathBuf>,
    _store_lock: Option<File>,
}

impl Previous {
    /// Fails unless the folder is free or has a stopped network. Changes nothing.
    pub(super) fn find(data: &Path) -> anyhow::Result<Self> {
        let (store, shown) = (data.join(LEDGER), data.display());
        let has_store = |folder: &PathBuf| sn17_store::found_in(&folder.join(LEDGER)) != Found::Nothing;
        let earlier = replaced_numbers(data).into_iter().rev().map(|number| data.join(replaced_name(number)));
        let folders: Vec<PathBuf> = [data.to_owned()].into_iter().chain(earlier).filter(has_store).collect();
        let was_killed = drafts(data).next().is_some()
            && (!folders.is_empty() || inside(data).all(|path| is_draft(&path)));
        anyhow::ensure!(
            files::is_free(data)? || was_killed || folders.iter().any(|folder| folder == data),
            "{shown} is not empty, and has no network's store: move that folder away, or choose another --data"
        );
        let lock = match sn17_store::keep_closed(&store) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                anyhow::bail!("the network in {shown} is running: stop it first, or choose another --data")
            }
            lock => lock.with_context(|| format!("cannot lock {}", store.display()))?,
        };
        Ok(Self { data: data.to_owned(), folders, _store_lock: lock })
    }

    /// Fails if the backup would displace another network.
    pub(super) fn check_is_network_of(&self, backup: &Path) -> anyhow::Result<()> {
        let is_same = |folder: &PathBuf| DataFolder::at(folder).is_network_of(&DataFolder::at(backup));
        // A restore that was killed may have moved the store, but not yet the secret.
        let is_split = self.folders.first() != Some(&self.data);
        anyhow::ensure!(
            self.folders.is_empty()
                || is_same(&self.data)
                || (is_split && self.folders.iter().take(1).any(is_same)),
            "{} is not empty, and its network has another api-key-secret than {}: move that folder away, or choose another --data",
            self.data.display(),
            backup.display()
        );
        Ok(())
    }

    pub(super) fn folders(&self) -> impl Iterator<Item = DataFolder> {
        self.folders.iter().map(|folder| DataFolder::at(folder))
    }

    /// The name of the subfolder that the network moves to. `None` if there is no network.
    pub(super) fn subfolder(&self) -> Option<String> {
        let number = replaced_numbers(&self.data).last().map_or(1, |last| last + 1);
        (!self.folders.is_empty()).then(|| replaced_name(number))
    }

    /// Moves the network to `subfolder`, and the draft's files into its place. After a failure, the network is back.
    ///
    /// The store goes first and comes last, so that a folder with a store is always complete. The draft must have the empty subfolder.
    pub(super) fn replace_with(&self, draft: &Path, subfolder: Option<&str>) -> anyhow::Result<()> {
        let (data, mut moves) = (&self.data, Vec::new());
        let mut new = names(draft);
        // The target of such a link is kept up to date elsewhere, which a copy from the backup would not be.
        let is_linked = |name: &&str| data.join(name).is_symlink() && data.join(name).exists();
        let linked: Vec<&str> = [TLS, ADMIN_KEY, METAGRAPH].into_iter().filter(is_linked).collect();
        let stays = |name: &String| linked.contains(&name.as_str());
        new.retain(|name| Some(&**name) != subfolder && !stays(name));
        if let Some(subfolder) = subfolder {
            let mut old = names(data);
            old.retain(|name| (DataFolder::is_network_file(name) && !stays(name)) || new.contains(name));
            old.sort_by_key(|name| name != LEDGER);
            moves.push((draft.join(subfolder), data.join(subfolder)));
            moves.extend(old.iter().map(|name| (data.join(name), data.join(subfolder).join(name))));
        }
        new.sort_by_key(|name| name == LEDGER);
        moves.extend(new.iter().map(|name| (draft.join(name), data.join(name))));
        for (done, (from, to)) in moves.iter().enumerate() {
            if let Err(error) = rename(from, to) {
                for (from, to) in moves[..done].iter().rev() {
                    // The draft is deleted, so the subfolder must not go back into it unless it is empty again.
                    rename(to, from).with_context(|| {
                        format!("cannot move {} back after this error: {error}", to.display())
                    })?;
                }
                anyhow::bail!("cannot move {} to {}: {error}", from.display(), to.display());
            }
        }
        if let Some(subfolder) = subfolder {
            mend_links(&data.join(subfolder), &linked)?;
        }
        // This restore holds the data folder's lock, so every other draft is left from a restore that was killed.
        for stale in drafts(data).filter(|other| other.file_name() != draft.file_name()) {
            let _ = fs::remove_dir_all(stale);
        }
        Ok(())
    }
}

/// Reads a copy of the store, because opening a store may repair or upgrade it.
pub(super) fn access(folder: &DataFolder, scratch: &Path, now: UnixMs) -> anyhow::Result<AccessState> {
    let scratch = tempfile::tempdir_in(scratch)?;
    let copy = scratch.path().join(LEDGER);
    sn17_store::copy_to_read(&folder.ledger(), &copy)?;
    let store = Embedded::open(&copy, Clock::system(), Options::default())?;
    Ok(store.access(now)?)
}

/// Makes the links of a network work that has moved one level down, and gives it the `shared` entries that have stayed above.
fn mend_links(moved: &Path, shared: &[&str]) -> io::Result<()> {
    let above = Path::new("..");
    for link in inside(moved).collect::<Vec<_>>() {
        if let Ok(target) = fs::read_link(&link)
            && target.is_relative()
        {
            fs::remove_file(&link)?;
            symlink(above.join(target), &link)?;
        }
    }
    shared.iter().try_for_each(|name| symlink(above.join(name), moved.join(name)))
}

/// Each move is durable before the next begins.
fn rename(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    // Not every file system can do this, and the move has succeeded.
    let _ = File::open(to.with_file_name(".")).and_then(|folder| folder.sync_all());
    Ok(())
}

fn names(folder: &Path) -> Vec<String> {
    inside(folder).filter_map(|path| Some(path.file_name()?.to_str()?.to_owned())).collect()
}

/// In ascending order.
fn replaced_numbers(data: &Path) -> Vec<u32> {
    let mut numbers: Vec<u32> =
        names(data).iter().filter_map(|name| name.strip_prefix(REPLACED)?.parse().ok()).collect();
    numbers.sort_unstable();
    numbers
}

fn replaced_name(number: u32) -> String {
    format!("{REPLACED}{number}")
}

fn drafts(data: &Path) -> impl Iterator<Item = PathBuf> {
    inside(data).filter(|path| is_draft(path))
}

fn is_draft(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(RESTORING.as_bytes()))
}
