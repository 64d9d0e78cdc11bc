//! `sn17 restore`.

use std::fs::{self, File, TryLockError};
use std::io::{self, BufReader, ErrorKind};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use sn17_app::records::{self, ONLY};
use sn17_app::{LastRestore, Revocations};
use sn17_program::host::SystemClock;
use sn17_program::runtime;
use sn17_program::terminal::printable;
use sn17_program::whole_file::write_whole;
use sn17_serve::data::{BLOBS, DUMP, DataFolder, Finding, LEDGER, Leftovers, RESTORING, SAVED_POLICY};
use sn17_store::{Clock, Embedded, OpenError, Options};
use tokio::runtime::Runtime;

use super::check::Contents;
use super::files::Listing;
use super::previous::{self, Previous};
use super::stop::Stop;
use super::sums::Sums;
use super::{check, files, sums};

/// Only the backup of a stack has this file: the stack's parameter `Policy`.
const STACK_POLICY: &str = "policy.json";

#[derive(Args, Debug)]
pub(crate) struct RestoreArgs {
    /// A backup folder created by `sn17 backup`.
    backup: PathBuf,
    /// The data folder to restore into. If the folder has the same network, which must be stopped, its files move to a
    /// subfolder, and everything that it has revoked stays revoked. Any other folder must be new or empty.
    #[arg(long, default_value = "data", env = "SN17_DATA")]
    data: PathBuf,
    /// Verify that the backup is complete, without restoring it.
    #[arg(long)]
    dry_run: bool,
    /// Print the report as JSON.
    #[arg(long)]
    json: bool,
}

pub(crate) fn restore(args: &RestoreArgs) -> anyhow::Result<()> {
    let (backup, data) = (&args.backup, &args.data);
    let previous = (!args.dry_run).then(|| Previous::find(data)).transpose()?;
    let runtime = runtime()?;
    let stop = Stop::listen(&runtime);
    let left = "nothing is restored";
    let (sums, mut contents, findings) = stop.explain(examine(backup, &stop), left)?;
    if let Some(warning) = DataFolder::at(backup).newer_backup_warning() {
        eprintln!("warning: {warning}");
    }
    let (backup_shown, data_shown) = (backup.display(), data.display());
    let Some(previous) = previous else {
        let sentences = [format!("{backup_shown} is complete"), format!("{backup_shown} can be restored")];
        contents.print(args.json, &findings, sentences)?;
        let has_losses = findings.iter().any(|finding| finding.is_loss);
        anyhow::ensure!(!has_losses, "a network that is restored from {backup_shown} is incomplete");
        return Ok(());
    };
    previous.check_is_network_of(backup)?;
    let restore = Restore { data, backup, sums: &sums, previous: &previous, runtime: &runtime, stop: &stop };
    let (items, notes) = stop.explain(restore.run(), left)?;
    contents.items = Some(items);
    contents.print(args.json, &findings, [(); 2].map(|()| format!("{data_shown} is restored")))?;
    notes.iter().for_each(|note| eprintln!("{}", printable(note)));
    eprintln!("next: sn17 serve --data {data_shown}");
    Ok(())
}

/// Reads all of a backup. Fails unless a network with working API keys can be made of it, and finds what that would lack.
fn examine(backup: &Path, stop: &Stop) -> anyhow::Result<(Sums, Contents, Vec<Finding>)> {
    let sums = Sums::read(backup)?;
    let list = backup.join(sums::FILE);
    // First, since the last line of a list that is cut may name a file that never was.
    let mut unlisted = Listing::of(backup)?.files;
    unlisted.insert(0, DUMP.into());
    unlisted.retain(|path| !sums.0.contains_key(path));
    let (blobs, others): (Vec<PathBuf>, _) =
        unlisted.iter().cloned().partition(|path| path.starts_with(BLOBS));
    let refuse = |paths: &[PathBuf]| {
        let named = |path| Finding::of(backup, path, "has no checksum", true);
        let lines = Finding::lines(&paths.iter().map(named).collect::<Vec<_>>()).join("\n");
        anyhow::anyhow!(
            "{} lacks files that the backup has, as when a copy of it was cut. Take another backup; or add their lines if \
             you trust them (`sha256sum PATH >> {}`, in the backup), or delete the files to do without them.\n{lines}",
            list.display(),
            sums::FILE
        )
    };
    if !others.is_empty() {
        return Err(refuse(&unlisted));
    }
    // The line of a damaged blob may have been deleted, to do without it.
    let inventory = sums
        .check_file(backup, Path::new(DUMP), stop)
        .and_then(|_| check::inventory(&backup.join(DUMP), stop))?;
    let mut all = Sums(sums.0.clone());
    for path in &blobs {
        all.0.insert(path.clone(), sums::of_file(&backup.join(path), stop)?);
    }
    let mut findings = inventory.compare(backup, backup, |path| all.0.get(path));
    let damaged = all.0.keys().filter(|path| files::is_damaged_blob(backup, path));
    findings.extend(damaged.map(|path| Finding::damaged(backup, path)));
    unlisted.retain(|path| findings.iter().all(|finding| finding.file != *path));
    if !unlisted.is_empty() {
        return Err(refuse(&unlisted));
    }

    let bytes = sums.check(backup, stop)?;
    let folder = DataFolder::at(backup);
    folder.check_key_secret().with_context(|| format!("{} cannot be restored", backup.display()))?;
    findings.extend(folder.faults(inventory.has_real_scores).into_iter().chain(folder.changes()));
    let contents = Contents { files: sums.0.len(), bytes, items: None };
    Ok((sums, contents, Finding::distinct(findings)))
}

/// The restore of a backup that has been examined.
struct Restore<'a> {
    data: &'a Path,
    backup: &'a Path,
    sums: &'a Sums,
    previous: &'a Previous,
    runtime: &'a Runtime,
    stop: &'a Stop,
}

impl Restore<'_> {
    /// Fills the data folder, or leaves it as it was. Returns the number of items, and lines for the operator.
    fn run(&self) -> anyhow::Result<(u64, Vec<String>)> {
        let (data, is_new) = (self.data, !self.data.exists());
        files::make_folders(data)?;
        let restored = self.fill();
        if restored.is_err() && is_new {
            // The first error says more.
            let _ = fs::remove_dir(data);
        }
        restored.with_context(|| format!("cannot restore into {}", data.display()))
    }

    fn fill(&self) -> anyhow::Result<(u64, Vec<String>)> {
        let Self { data, previous, .. } = *self;
        let lock = File::open(data)?;
        // Some network drives cannot lock a folder.
        anyhow::ensure!(
            !matches!(lock.try_lock(), Err(TryLockError::WouldBlock)),
            "another restore is writing there"
        );
        // While this is there, `serve` starts no new network in the folder.
        let draft = files::draft(data, RESTORING)?;
        let subfolder = previous.subfolder();
        anyhow::ensure!(
            subfolder.is_some() || !data.join(LEDGER).exists(),
            "{} is not empty any more: something else writes there",
            data.display()
        );
        lock.sync_all()?;

        let items = self.copy_into(draft.path())?;
        let mut notes = self.carry_over_access(draft.path())?;
        notes.extend(self.settle_policy(draft.path())?);
        if let Some(subfolder) = &subfolder {
            files::make_folders(&draft.path().join(subfolder))?;
            let moved = data.join(subfolder);
            notes.push(format!(
                "the replaced network is in {}, with its secrets: delete that folder when you no longer need it",
                moved.display()
            ));
        }
        Leftovers::hand_over_all(draft.path(), data)?;
        self.stop.check()?;
        previous.replace_with(draft.path(), subfolder.as_deref())?;
        Ok((items, notes))
    }

    /// Returns the number of items.
    fn copy_into(&self, draft: &Path) -> anyhow::Result<u64> {
        let Self { backup, sums, stop, .. } = *self;
        let entries = files::progress_bar(sums.0.len()).wrap_iter(sums.0.iter());
        for (path, sum) in entries.filter(|(path, _)| *path != DUMP) {
            let copied = files::copy(backup, draft, path, stop)?;
            anyhow::ensure!(
                copied.as_ref() == Some(sum),
                "{} changed while it was being read",
                backup.join(path).display()
            );
        }
        files::sync_folders(draft, sums)?;
        let store = draft.join(LEDGER);
        let items = check::make_store(&backup.join(DUMP), &store, stop)?;
        self.note_restore(&store)?;
        fs::set_permissions(&store, files::private())?;
        Ok(items)
    }

    fn note_restore(&self, store: &Path) -> anyhow::Result<()> {
        let store = Embedded::open(store, Clock::system(), Options::default())?;
        let at = SystemClock::default().now();
        self.runtime.block_on(records::update(&store, at, ONLY, |_| Some(LastRestore { at })))?;
        Ok(())
    }

    /// Revokes what the previous network has revoked. A damaged store does not stop the restore, because it is the usual
    /// reason for one.
    fn carry_over_access(&self, draft: &Path) -> anyhow::Result<Vec<String>> {
        let (now, folder) = (SystemClock::default().now(), DataFolder::at(draft).making_nothing());
        let dump = BufReader::new(self.stop.reading(File::open(self.backup.join(DUMP))?));
        let backup = sn17_store::transfer::access(dump, now)?;
        let (mut notes, mut others) = (Vec::new(), Vec::new());
        for other in self.previous.folders() {
            match previous::access(&other, draft, now) {
                Ok(access) => others.push(access),
                Err(error) if is_disk_full(&error) => {
                    return Err(error.context(
                        "the disk has no room to read the replaced network's revocations: free some space",
                    ));
                }
                Err(error) => {
                    let store = other.ledger().display().to_string();
                    notes.push(format!("warning: the revocations in {store} cannot be read: {error:#}"));
                }
            }
        }
        let file_notes =
            self.previous.folders().next().map(|latest| folder.keep_common_access(&latest)).transpose()?;
        let revocations = Revocations::since(&backup, &others);
        if !revocations.is_empty() {
            let app = sn17_serve::app_over(&folder)?;
            self.runtime.block_on(app.carry_over(&revocations))?;
        }
        notes.extend(revocations.report());
        notes.extend(file_notes.unwrap_or_default());
        Ok(notes)
    }

    /// Gives the network the backup's policy, or else the previous network's. Returns what the operator must know about it.
    fn settle_policy(&self, draft: &Path) -> anyhow::Result<Option<String>> {
        let (folder, of_stack) = (DataFolder::at(draft), draft.join(STACK_POLICY));
        if of_stack.exists() {
            // A policy that this release cannot read must not stop the restore. `serve` says what is wrong with it.
            write_whole(&draft.join(SAVED_POLICY), &fs::read(of_stack)?)?;
        }
        let earlier = self
            .previous
            .folders()
            .filter(DataFolder::has_saved_policy)
            .find_map(|other| other.policy().ok()?);
        let note = match (folder.has_saved_policy(), earlier) {
            (true, Some(earlier))
                if folder.policy().ok().flatten().is_some_and(|own| own.policy != earlier.policy) =>
            {
                "the backup's policy differs from the replaced network's: if you want the newer one, pass --policy again"
            }
            (true, _) => return Ok(None),
            (false, Some(earlier)) => {
                folder.save_policy(&earlier)?;
                "the backup has no saved policy, so the replaced network's policy is kept"
            }
            (false, None) => {
                "the backup has no saved policy: if the network ran with --policy, pass that option once more"
            }
        };
        Ok(Some(note.to_owned()))
    }
}

/// A full disk says nothing about the store, whose revocations must then not be skipped.
fn is_disk_full(error: &anyhow::Error) -> bool {
    let cause =
        error.downcast_ref::<io::Error>().or_else(|| error.downcast_ref::<OpenError>()?.system_error());
    cause.is_some_and(|cause| matches!(cause.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_disk_during_an_upgrade_is_not_taken_for_damage() {
        let failure =
            |kind| OpenError::Format { path: "ledger".into(), source: io::Error::from(kind).into() };
        assert!(is_disk_full(&failure(ErrorKind::StorageFull).into()));
        assert!(!is_disk_full(&failure(ErrorKind::InvalidData).into()));
    }
}
