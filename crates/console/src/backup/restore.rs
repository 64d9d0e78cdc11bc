//! `sn17 restore`.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use sn17_app::PolicyKind;
use sn17_core::policy::FullPolicy;
use sn17_input_file::{TextFile, WRITTEN_BYTES_MAX, policy_file};
use sn17_program::runtime;
use sn17_serve::data::{BLOBS, COPIED, DUMP, DataFolder, Finding, LEDGER, Leftovers, RESTORING};

use super::check::Contents;
use super::files::Listing;
use super::stop::Stop;
use super::sums::Sums;
use super::{check, files, sums};

/// Only the backup of a stack has this file: the stack's parameter `Policy`.
const STACK_POLICY: &str = "policy.json";
/// Miners keep these outside of the data folder.
const LEFT_BEHIND: &str = "left behind, if the network had --generator: open paid jobs, the day's count of paid calls, and \
    generators' meshes that are not uploaded yet. To take them along, copy the folder of --paid-jobs (~/.local/state/sn17/paid-jobs)";

#[derive(Args, Debug)]
pub struct RestoreArgs {
    /// A backup folder created by `sn17 backup`.
    backup: PathBuf,
    /// The data folder to restore into, which must be new or empty.
    #[arg(long, default_value = "data", env = "SN17_DATA")]
    data: PathBuf,
    /// Verify that the backup is complete, without restoring it.
    #[arg(long)]
    dry_run: bool,
    /// Print the report as JSON.
    #[arg(long)]
    json: bool,
}

pub fn restore(args: &RestoreArgs) -> anyhow::Result<()> {
    let (backup, data) = (&args.backup, &args.data);
    anyhow::ensure!(
        args.dry_run || files::is_free(data)?,
        "{} is not empty: stop the network and move that folder away, or choose another --data",
        data.display()
    );
    let runtime = runtime()?;
    let stop = Stop::listen(&runtime);
    let left = "nothing is restored";
    let (sums, mut contents, findings) = stop.explain(examine(backup, &stop), left)?;
    if let Some(warning) = DataFolder::at(backup).newer_backup_warning() {
        eprintln!("warning: {warning}");
    }
    let (backup_shown, data_shown) = (backup.display(), data.display());
    if args.dry_run {
        let sentences = [format!("{backup_shown} is complete"), format!("{backup_shown} can be restored")];
        contents.print(args.json, &findings, sentences)?;
        let has_losses = findings.iter().any(|finding| finding.is_loss);
        anyhow::ensure!(!has_losses, "a network that is restored from {backup_shown} is incomplete");
        return Ok(());
    }
    contents.items = Some(stop.explain(fill(data, backup, &sums, &stop), left)?);
    contents.print(args.json, &findings, [(); 2].map(|()| format!("{data_shown} is restored")))?;
    let stack_policy = stack_policy(data);
    if stack_policy.is_none() {
        eprintln!("{LEFT_BEHIND}");
    }
    let policy = stack_policy.map(|policy| format!(" --policy {}", policy.display())).unwrap_or_default();
    eprintln!("next: sn17 serve --data {data_shown}{policy}");
    Ok(())
}

/// What `--policy` must name to go on as the stack has that this folder is restored from. None if it is not from a stack.
fn stack_policy(data: &Path) -> Option<PathBuf> {
    let file = data.join(STACK_POLICY);
    let text = TextFile::read(&file, WRITTEN_BYTES_MAX).ok()?;
    // A stack that was deployed by hand may have had the name of a built-in policy.
    let text = text.as_str().trim();
    Some(if FullPolicy::named(text).is_some() { text.into() } else { file })
}

/// Lets a stack's network keep its kind of policy even if `serve` is not told of the stack's file.
fn note_stack_policy(data: &Path) -> anyhow::Result<()> {
    // A policy that this release cannot read must not keep the data from being restored. `serve` says what is wrong with it.
    let Some(Ok(policy)) = stack_policy(data).as_deref().map(policy_file::read_full) else { return Ok(()) };
    DataFolder::at(data).note_policy_kind(PolicyKind::of(&policy))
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

/// Fills a free folder, or leaves it as it was. Returns the number of items.
fn fill(data: &Path, backup: &Path, sums: &Sums, stop: &Stop) -> anyhow::Result<u64> {
    let is_new = !data.exists();
    files::make_folders(data)?;
    // While this is there, `serve` knows that the folder is not complete.
    let draft = files::draft(data, RESTORING)?;
    // Another restore may have begun meanwhile, whose files must not be removed.
    let is_alone = sn17_serve::data::inside(data).count() == 1;
    anyhow::ensure!(is_alone, "{} is not empty any more: something else writes there", data.display());
    let filled = File::open(data).and_then(|data| data.sync_all()).map_err(Into::into);
    let filled = filled.and_then(|()| copy_all(data, backup, sums, draft.path(), stop));
    if filled.is_err() {
        for path in COPIED
            .into_iter()
            .map(Path::new)
            .chain(sums.0.keys().map(PathBuf::as_path))
            .map(|name| data.join(name))
        {
            // The first error says more.
            let _ = fs::remove_dir_all(&path).or_else(|_| fs::remove_file(&path));
        }
        drop(draft);
        let _ = is_new.then(|| fs::remove_dir(data));
    }
    filled.with_context(|| format!("cannot restore into {}", data.display()))
}

/// The store comes last and by a rename, so that a folder with a store is complete.
fn copy_all(data: &Path, backup: &Path, sums: &Sums, draft: &Path, stop: &Stop) -> anyhow::Result<u64> {
    let entries = files::progress_bar(sums.0.len()).wrap_iter(sums.0.iter());
    for (path, sum) in entries.filter(|(path, _)| *path != DUMP) {
        let copied = files::copy(backup, data, path, stop)?;
        anyhow::ensure!(
            copied.as_ref() == Some(sum),
            "{} changed while it was being read",
            backup.join(path).display()
        );
    }
    note_stack_policy(data)?;
    files::sync_folders(data, sums)?;
    let store = draft.join(LEDGER);
    let items = check::make_store(&backup.join(DUMP), &store, stop)?;
    fs::set_permissions(&store, files::private())?;
    Leftovers::hand_over_all(data)?;
    stop.check()?;
    fs::rename(&store, data.join(LEDGER))?;
    File::open(data)?.sync_all()?;
    Ok(items)
}
