//! What a folder is that a command was pointed at. Nothing here changes it.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use sn17_program::apart::real_path;
use sn17_store::Found;

use super::{
    ADMIN_KEY, BLOBS, HOTKEY, JUDGED_BY, LEDGER, RUNBOOK, RUNNING, SCORED_BY, SECRET, SECRET_HASH, TLS,
};

/// The store's dump, which only a backup has.
pub const DUMP: &str = "ledger.dump";
/// How the folder's name begins that `restore` makes first and removes last.
pub const RESTORING: &str = ".restoring-";
/// The file by which an operator says that a new network is to begin in this folder. Unlike an option it holds for one start.
pub(super) const BEGIN_ANEW: &str = "begin-anew";
/// An upgrade that was interrupted may have moved the store here, and is finished when that is opened.
pub(super) const UPGRADE: &str = "ledger-upgrade-in-progress";
/// What a network writes only after it has made its store.
const AFTER_STORE: [&str; 5] = [SECRET_HASH, JUDGED_BY, SCORED_BY, RUNNING, "blobs/.uploads"];
/// The blobs that no network has before its first commit.
const RESULTS: [&str; 5] = ["kept", "objects", "submissions", "previews", "duels"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Network,
    /// It does not exist, or has nothing that a new network would harm.
    Free,
    File,
    Backup,
    /// A restore has begun here and not ended.
    HalfRestored,
    /// A network that has lost its store, with a file that shows it.
    WithoutStore(PathBuf),
    /// It serves another purpose, with a file that shows it.
    Other(PathBuf),
}

impl Kind {
    /// Fails for a network that cannot be used as it is.
    pub(super) fn of(root: &Path) -> anyhow::Result<Self> {
        check_reachable(root)?;
        if !root.is_dir() {
            return Ok(if root.exists() { Self::File } else { Self::Free });
        }
        for name in [LEDGER, BLOBS, SECRET, SECRET_HASH, ADMIN_KEY, HOTKEY] {
            check_reachable(&root.join(name))?;
        }
        let store = root.join(LEDGER);
        let found = sn17_store::found_in(&store);
        if found == (Found::Unused { is_counted: false })
            && store.join("0.jnl").exists()
            && let Some(blob) = RESULTS.iter().find_map(|kind| inside(&root.join(BLOBS).join(kind)).next())
        {
            let (journal, blob) = (store.join("0.jnl"), blob.display());
            anyhow::bail!(
                "{} is damaged: it has no commit, but there is {blob}; see {RUNBOOK}",
                journal.display()
            );
        }
        if found != Found::Nothing || inside(&root.join(UPGRADE)).next().is_some() {
            return Ok(Self::Network);
        }
        if root.join(DUMP).symlink_metadata().is_ok() {
            return Ok(Self::Backup);
        }
        if inside(root).any(|path| name_of(&path).starts_with(RESTORING)) {
            return Ok(Self::HalfRestored);
        }
        let own = AFTER_STORE.map(|name| root.join(name)).into_iter().filter(|path| path.exists());
        let blobs = RESULTS.iter().flat_map(|kind| inside(&root.join(BLOBS).join(kind)));
        let older = inside(root).filter(|path| name_of(path).starts_with("ledger-format-"));
        if let Some(trace) = own.chain(blobs).chain(older).next() {
            return Ok(Self::WithoutStore(trace));
        }
        Ok(foreign(root).map_or(Self::Free, Self::Other))
    }

    /// Why no network can be opened or started in `root`. None if one can.
    pub(super) fn refusal(&self, root: &Path) -> Option<String> {
        let (store, anew) = (root.join(LEDGER), root.join(BEGIN_ANEW));
        let (root, store, anew) = (root.display(), store.display(), anew.display());
        Some(match self {
            Self::Network | Self::Free => return None,
            Self::File => format!("{root} is a file: choose a folder with --data"),
            Self::Backup => {
                format!(
                    "{root} is a backup, not a data folder: restore it with `sn17 restore {root} --data NEW`"
                )
            }
            Self::HalfRestored => format!(
                "a restore into {root} has not finished: wait for it, or if it was killed, run `sn17 restore` again"
            ),
            Self::WithoutStore(trace) => format!(
                "{root} has had a network ({} is there), but its store {store} is missing or empty. Mount its disk, or restore \
                 a backup ({RUNBOOK}). To start over, without its API keys, tasks and standings: `touch {anew}`, and start \
                 `sn17 serve`",
                trace.display()
            ),
            Self::Other(file) => format!(
                "{root} contains no network, and {} shows that it has another use: choose another folder with --data. To start \
                 a network there anyway: `touch {anew}`",
                file.display()
            ),
        })
    }
}

/// Fails for a link that leads nowhere, and for what this user may not read.
fn check_reachable(path: &Path) -> anyhow::Result<()> {
    let Err(error) = path.metadata().and_then(|found| {
        // Opening a pipe would wait for a writer.
        if found.is_dir() || found.is_file() { File::open(path).map(drop) } else { Ok(()) }
    }) else {
        return Ok(());
    };
    let shown = path.display();
    if error.kind() == ErrorKind::PermissionDenied {
        let own = rustix::process::geteuid().as_raw();
        let owner = path.ancestors().find_map(|path| Some((path.display(), path.metadata().ok()?.uid())));
        let (closed, owner) = owner.with_context(|| format!("cannot open {shown}: {error}"))?;
        anyhow::bail!(
            "cannot open {shown}: {error}. {closed} belongs to user {owner}, and this is user {own}: run this as the \
             network's user, or give that user the whole data folder with `sudo chown -R`"
        );
    }
    if let Ok(target) = fs::read_link(path) {
        anyhow::bail!(
            "{shown} is a link to {}, which does not exist: mount its disk, or fix the link",
            target.display()
        );
    }
    if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) {
        return Ok(());
    }
    Err(error).with_context(|| format!("cannot open {shown}"))
}

/// What shows that a folder without a store was not meant for a new network: files in the places where one would delete them,
/// models, or a network or backup of which it is a part or the parent. Other files do no harm.
fn foreign(root: &Path) -> Option<PathBuf> {
    let is_ours = |folder: &Path| folder.join(DUMP).exists() || folder.join(SECRET_HASH).exists();
    let real = real_path(root);
    if [LEDGER, BLOBS, TLS].contains(&name_of(&real).as_str()) && real.parent().is_some_and(is_ours) {
        return Some(real.with_file_name(SECRET));
    }
    let is_foreign = |path: &PathBuf| match name_of(path).as_str() {
        "models.json" => true,
        // A first start that was killed leaves files in the one, and no blobs in the other.
        LEDGER => inside(path).next().is_some() && !path.join("format").exists(),
        BLOBS => inside(path).any(|kind| kind.is_file() || inside(&kind).next().is_some()),
        _ => is_ours(path),
    };
    inside(root).filter(is_foreign).min()
}

/// What is in a folder, but for what every disk has. Nothing if it cannot be read.
pub fn inside(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter(|entry| entry.file_name() != "lost+found").map(|entry| entry.path())
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folder_with(files: &[&str]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        for file in files.iter().map(|file| folder.path().join(file)) {
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, "").unwrap();
        }
        folder
    }

    #[test]
    fn what_is_prepared_or_left_by_a_first_start_is_free() {
        for files in [
            &[][..],
            &["lost+found/1", "ledger/lost+found/1", "blobs/lost+found/1"],
            &["tls/key.pem", "policy.json", "validator-hotkey", "api-key-secret", "prompts.txt", "serve.log"],
            &[".bashrc", ".cache/sn17/models", "notes.txt", "pictures/cat.png"],
            &[
                ".owner-17",
                "ledger/format",
                "ledger/commits",
                "ledger/lock",
                "ledger/0.jnl",
                "ledger/version",
            ],
        ] {
            assert_eq!(Kind::of(folder_with(files).path()).unwrap(), Kind::Free, "{files:?}");
        }
    }

    #[test]
    fn every_trace_of_a_network_counts() {
        for trace in AFTER_STORE.into_iter().chain(["blobs/kept/task", "ledger-format-2-backup"]) {
            let folder = folder_with(&[trace, "ledger/format"]);
            assert_eq!(Kind::of(folder.path()).unwrap(), Kind::WithoutStore(folder.path().join(trace)));
        }
    }

    #[test]
    fn what_could_be_lost_or_mistaken_counts() {
        for file in [
            "ledger/2026.csv",
            "blobs/sha256/ab",
            "models.json",
            "data/api-key-secret-hash",
            "monday/ledger.dump",
        ] {
            let folder = folder_with(&[file]);
            assert!(matches!(Kind::of(folder.path()).unwrap(), Kind::Other(_)), "{file}");
        }
        let backup = folder_with(&["ledger.dump", "blobs/kept/task"]);
        assert!(matches!(Kind::of(&backup.path().join("blobs")).unwrap(), Kind::Other(_)));
    }
}
