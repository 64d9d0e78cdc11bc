//! `sn17 backup` and `sn17 restore`.
//!
//! A backup is a folder: the store's dump, the blobs, the data folder's small files, the open paid jobs, and the checksums of
//! them all. A blob is written before the item that names it and never changes, so the blobs that are copied after the dump
//! are all that it names.

mod check;
mod files;
mod previous;
mod restore;
mod stop;
mod sums;

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use sn17_environment::Scratch;
use sn17_program::apart::real_path;
use sn17_program::runtime;
use sn17_serve::data::{BLOBS, COPIED, DUMP, DataFolder, Finding, LEDGER, PaidFile, inside};
use tokio::runtime::Runtime;

use crate::admin::Admin;
use check::Contents;
use files::Listing;
pub(crate) use restore::{RestoreArgs, restore};
use stop::Stop;
use sums::Sums;

#[derive(Args, Debug)]
pub(crate) struct BackupArgs {
    /// The folder to write the backup to, which must be new or empty. The backup contains the network's secrets, in
    /// files that only your user account can read.
    backup: PathBuf,
    /// The network's data folder.
    #[arg(long, default_value = "data", env = "SN17_DATA")]
    data: PathBuf,
    /// Print the report as JSON.
    #[arg(long)]
    json: bool,
}

pub(crate) fn back_up(args: &BackupArgs) -> anyhow::Result<()> {
    let folder = DataFolder::open(&args.data)?.making_nothing();
    let (backup, shown) = (real_path(&args.backup), args.backup.display());
    anyhow::ensure!(
        backup != real_path(&args.data),
        "{shown} is the network's data folder; name a new folder to write the backup to, as in `sn17 backup my-backup`"
    );
    anyhow::ensure!(files::is_free(&args.backup)?, "{shown} already exists; choose a new or empty folder");
    if let Some(part) = parts(&args.data).find(|part| backup.starts_with(real_path(part))) {
        anyhow::bail!(
            "{shown} would be lost with the data folder; choose a folder outside {}",
            part.display()
        );
    }
    folder.check_key_secret().context("no backup was made")?;

    let runtime = runtime()?;
    // A stopped network stays stopped until this is dropped.
    let source = Source { admin: Admin::open(&folder)?, data: &args.data, runtime: &runtime };
    let stop = Stop::listen(&runtime);
    let (contents, findings) = stop.explain(write(source, &backup, &stop), "no backup was made")?;
    let sentences = [format!("{shown} is written and checked"), format!("{shown} is written")];
    contents.print(args.json, &findings, sentences)?;
    let has_losses = findings.iter().any(|finding| finding.is_loss);
    anyhow::ensure!(!has_losses, "{shown} is an incomplete backup: keep the earlier backups");
    Ok(())
}

/// The data folder, and what in it may be a link to another place.
fn parts(data: &Path) -> impl Iterator<Item = PathBuf> {
    let own = COPIED.into_iter().chain([LEDGER]).map(|name| data.join(name));
    [data.to_owned()].into_iter().chain(own).chain(inside(&data.join(BLOBS)))
}

/// The network that is copied.
struct Source<'a> {
    admin: Admin,
    data: &'a Path,
    runtime: &'a Runtime,
}

impl Source<'_> {
    fn dump(&self, dump: &Path, stop: &Stop) -> anyhow::Result<()> {
        let mut file = files::create(dump)?;
        self.runtime.block_on(stop.or(self.admin.dump(&mut file))).context("cannot copy the store")?;
        Ok(file.sync_all()?)
    }
}

/// Writes into a hidden folder, whose files get their place only after the check.
fn write(source: Source<'_>, backup: &Path, stop: &Stop) -> anyhow::Result<(Contents, Vec<Finding>)> {
    // A folder that exists may be a disk of its own.
    let is_new = !backup.exists();
    let parent = backup.parent().filter(|_| is_new).unwrap_or(backup);
    fs::create_dir_all(parent).with_context(|| format!("cannot write into {}", parent.display()))?;
    let draft = Scratch::new(files::draft(parent, ".sn17-backup-")?);
    let (sums, findings) = copy(&source, draft.path(), stop)?;
    drop(source);

    let failed = "the backup failed verification, and was deleted";
    let bytes = sums.check(draft.path(), stop).context(failed)?;
    DataFolder::at(draft.path()).check_key_secret().context(failed)?;
    let trial = tempfile::tempdir_in(draft.path())?;
    let items =
        check::make_store(&draft.path().join(DUMP), &trial.path().join(LEDGER), stop).context(failed)?;
    trial.close()?;
    sums.write(draft.path())?;
    files::sync_folders(draft.path(), &sums)?;
    stop.check()?;
    let placed = if is_new { fs::rename(draft.path(), backup) } else { move_up(draft.path(), backup) };
    placed
        .and_then(|()| File::open(parent)?.sync_all())
        .with_context(|| format!("cannot create {}", backup.display()))?;
    Ok((Contents { files: sums.0.len(), bytes, items: Some(items) }, findings))
}

/// Copies the store and the files, and finds what a network that is restored from them would lack.
fn copy(source: &Source<'_>, draft: &Path, stop: &Stop) -> anyhow::Result<(Sums, Vec<Finding>)> {
    let (data, dump) = (source.data, draft.join(DUMP));
    let mut sums = Sums::default();
    // Before and after the dump, because a job may end or begin meanwhile.
    let paid_before = copy_paid_jobs(data, draft, &mut sums, stop);
    source.dump(&dump, stop)?;
    let paid_after = copy_paid_jobs(data, draft, &mut sums, stop);
    sums.0.insert(DUMP.into(), sums::of_file(&dump, stop)?);
    let Listing { mut files, mut findings } = Listing::of(data)?;
    findings.extend(paid_before.and(paid_after).err());
    files.retain(|path| !sums.0.contains_key(path));
    for path in files::progress_bar(files.len()).wrap_iter(files.iter()) {
        sums.0.extend(files::copy(data, draft, path, stop)?.map(|sum| (path.clone(), sum)));
        findings.extend(files::is_damaged_blob(data, path).then(|| Finding::damaged(data, path)));
    }
    let inventory = check::inventory(&dump, stop)?;
    let mut lacking = inventory.compare(draft, data, |path| sums.0.get(path));
    // A client may have deleted a task since the dump. A later one does not name its files.
    if !lacking.is_empty() && matches!(source.admin, Admin::Server(_)) {
        let later = draft.join("later.dump");
        source.dump(&later, stop)?;
        let still = check::inventory(&later, stop)?.compare(draft, data, |path| sums.0.get(path));
        let still: std::collections::BTreeSet<PathBuf> =
            still.into_iter().map(|finding| finding.file).collect();
        lacking.retain(|finding| still.contains(&finding.file));
        fs::remove_file(later)?;
    }
    let folder = DataFolder::at(data).making_nothing();
    findings
        .extend(folder.faults(inventory.has_real_scores).into_iter().chain(folder.changes()).chain(lacking));
    Ok((sums, Finding::distinct(findings)))
}

/// Copies the files of the `--paid-jobs` folder that the draft lacks. A failure must not cost the backup of the store.
fn copy_paid_jobs(data: &Path, draft: &Path, sums: &mut Sums, stop: &Stop) -> Result<(), Finding> {
    // A folder that is gone has no jobs, as after a move of the data folder to another machine.
    let Some(folder) =
        DataFolder::at(data).paid_jobs().filter(|folder| !matches!(folder.try_exists(), Ok(false)))
    else {
        return Ok(());
    };
    let mut copy = || {
        for PaidFile { path, saved_in } in PaidFile::list(&folder)? {
            let name = saved_in.join(&path);
            if !sums.0.contains_key(&name) {
                sums.0
                    .extend(files::copy(&folder, &draft.join(saved_in), &path, stop)?.map(|sum| (name, sum)));
            }
        }
        anyhow::Ok(())
    };
    copy().map_err(|error| {
        Finding::of(data, &folder, &format!("has open paid jobs that cannot be copied: {error:#}"), true)
    })
}

/// Moves a finished draft's files into the folder that it is in. The checksums come last: without them it is no backup.
fn move_up(draft: &Path, backup: &Path) -> std::io::Result<()> {
    if inside(backup).count() > 1 {
        return Err(std::io::ErrorKind::DirectoryNotEmpty.into());
    }
    let names = [DUMP].into_iter().chain(COPIED).filter(|name| draft.join(name).exists());
    names.into_iter().try_for_each(|name| fs::rename(draft.join(name), backup.join(name)))?;
    File::open(backup)?.sync_all()?;
    fs::rename(draft.join(sums::FILE), backup.join(sums::FILE))
}
