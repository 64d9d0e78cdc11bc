//! `sn17 backup` and `sn17 restore`.
//!
//! A backup is a folder: the store's dump, the blobs, the data folder's small files, and the checksums of them all. A blob is
//! written before the item that names it and never changes, so the blobs that are copied after the dump are all that it names.

mod sums;

use std::fs::{self, DirBuilder, File};
use std::io::{self, BufReader, ErrorKind, IsTerminal as _, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use serde::Serialize;
use sn17_store::{Clock, Embedded, Options};

use crate::admin::Admin;
use crate::serve::data::DataFolder;
use crate::serve::runtime;
use crate::terminal::{print, print_json};
use sums::Sums;

const DUMP: &str = "ledger.dump";
const BLOBS: &str = "blobs";
/// What is copied of a data folder besides the blobs, as far as it is there.
const SMALL: [&str; 8] = [
    "admin-key",
    "api-key-secret",
    "api-key-secret-hash",
    "judged-by",
    "metagraph.json",
    "scored-by",
    "tls",
    "validator-hotkey",
];

#[derive(Args, Debug)]
pub(crate) struct BackupArgs {
    /// The folder to make. It holds the network's secrets, and only you can enter it.
    backup: PathBuf,
    /// The network's data folder.
    #[arg(long, default_value = "data", env = "SN17_DATA")]
    data: PathBuf,
    /// Print one JSON object.
    #[arg(long)]
    json: bool,
}

#[derive(Args, Debug)]
pub(crate) struct RestoreArgs {
    /// A folder that `sn17 backup` has made.
    backup: PathBuf,
    /// The data folder to fill, which must be empty or not exist.
    #[arg(long, default_value = "data", env = "SN17_DATA")]
    data: PathBuf,
    /// Only check the backup's files against their checksums.
    #[arg(long)]
    dry_run: bool,
    /// Print one JSON object.
    #[arg(long)]
    json: bool,
}

/// What a check has found in a backup.
#[derive(Debug, Serialize)]
struct Contents {
    files: usize,
    bytes: u64,
    /// None if the store was not opened.
    items: Option<u64>,
}

impl Contents {
    fn print(&self, is_json: bool, sentence: &str) -> anyhow::Result<()> {
        if is_json {
            return print_json(self);
        }
        let items = self.items.map(|items| format!("{items} items, ")).unwrap_or_default();
        print(&format!("{sentence}: {items}{} files, {} MB\n", self.files, self.bytes.div_ceil(1_000_000)))
    }
}

pub(crate) fn back_up(args: &BackupArgs) -> anyhow::Result<()> {
    let folder = DataFolder::open(&args.data)?;
    let (backup, shown) = (std::path::absolute(&args.backup)?, args.backup.display());
    anyhow::ensure!(!backup.exists(), "{shown} is there already; name a new folder");
    let is_inside = backup.starts_with(std::path::absolute(&args.data)?);
    anyhow::ensure!(!is_inside, "{shown} would be lost with the data folder; name a folder outside of it");
    let parent = backup.parent().unwrap_or(&backup);
    let draft = fs::create_dir_all(parent)
        .and_then(|()| {
            tempfile::Builder::new().prefix(".sn17-backup-").permissions(private()).tempdir_in(parent)
        })
        .with_context(|| format!("cannot write into {}", parent.display()))?;

    // A stopped network stays stopped until this is dropped.
    let runtime = runtime()?;
    let admin = Admin::open(&folder)?;
    let dump = draft.path().join(DUMP);
    let mut file = create(&dump)?;
    runtime.block_on(admin.dump(&mut file)).context("cannot copy the store")?;
    file.sync_all()?;
    let mut sums = Sums(vec![(DUMP.into(), sums::copy(File::open(&dump)?, io::sink())?)]);
    let mut files = Vec::new();
    for name in SMALL.into_iter().chain([BLOBS]) {
        list(&args.data, name.into(), &mut files)?;
    }
    for (number, path) in files.iter().enumerate() {
        show_progress(number, files.len());
        sums.0.extend(copy(&args.data, draft.path(), path)?.map(|sum| (path.clone(), sum)));
    }
    drop(admin);

    let bytes = sums.check(draft.path())?;
    let trial = tempfile::tempdir_in(draft.path())?;
    let items =
        open(&dump, &trial.path().join("ledger")).context("the backup fails its check, and is not kept")?;
    trial.close()?;
    sums.write(draft.path())?;
    sync_folders(draft.path(), &sums)?;
    fs::rename(draft.keep(), &backup)
        .and_then(|()| File::open(parent)?.sync_all())
        .with_context(|| format!("cannot make {shown}"))?;
    Contents { files: sums.0.len(), bytes, items: Some(items) }
        .print(args.json, &format!("{shown} is written and checked"))
}

pub(crate) fn restore(args: &RestoreArgs) -> anyhow::Result<()> {
    let (backup, data) = (&args.backup, &args.data);
    let is_empty =
        fs::read_dir(data).into_iter().flatten().flatten().all(|entry| entry.file_name() == "lost+found");
    anyhow::ensure!(
        is_empty || args.dry_run,
        "{} is not empty: stop the network and move that folder away, or name another --data",
        data.display()
    );
    let sums = Sums::read(backup)?;
    let needed = [DUMP, "api-key-secret"]
        .into_iter()
        .find(|name| sums.0.iter().all(|(path, _)| path != Path::new(name)));
    anyhow::ensure!(
        needed.is_none(),
        "{} has no checksum of {}; take another backup",
        backup.display(),
        needed.unwrap_or_default()
    );
    let mut contents = Contents { files: sums.0.len(), bytes: sums.check(backup)?, items: None };
    if args.dry_run {
        return contents.print(args.json, &format!("{} is whole", backup.display()));
    }
    let unfinished = || format!("{} is not complete; empty it before you try again", data.display());
    contents.items = Some(fill(data, backup, &sums).with_context(unfinished)?);
    contents.print(args.json, &format!("{} is restored", data.display()))?;
    eprintln!("next: sn17 serve --data {}", data.display());
    Ok(())
}

/// The store comes last and by a rename, so that a folder with a store is complete. Returns the number of items.
fn fill(data: &Path, backup: &Path, sums: &Sums) -> anyhow::Result<u64> {
    make_folders(data)?;
    for (number, (path, sum)) in sums.0.iter().enumerate().filter(|(_, (path, _))| path != DUMP) {
        show_progress(number, sums.0.len());
        let copied = copy(backup, data, path)?;
        anyhow::ensure!(
            copied.as_ref() == Some(sum),
            "{} has changed while it was read",
            backup.join(path).display()
        );
    }
    sync_folders(data, sums)?;
    let draft = tempfile::Builder::new().prefix(".restoring-").permissions(private()).tempdir_in(data)?;
    let store = draft.path().join("ledger");
    let items = open(&backup.join(DUMP), &store)?;
    fs::set_permissions(&store, private())?;
    fs::rename(&store, data.join("ledger"))?;
    File::open(data)?.sync_all()?;
    Ok(items)
}

/// Makes a store of a dump, opens it as `serve` does and reads all of it. Returns the number of its items.
fn open(dump: &Path, store: &Path) -> anyhow::Result<u64> {
    let items = || {
        sn17_store::load_dump(BufReader::new(File::open(dump)?), store)?;
        anyhow::Ok(Embedded::open(store, Clock::system(), Options::default())?.count_items()?)
    };
    items().with_context(|| format!("cannot make a store of {}", dump.display()))
}

/// Adds the files at and below a path within `root`. What is hidden is unfinished, and links within folders are not ours.
fn list(root: &Path, path: PathBuf, files: &mut Vec<PathBuf>) -> anyhow::Result<()> {
    let entries = match fs::read_dir(root.join(&path)) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) if error.kind() == ErrorKind::NotADirectory => {
            files.push(path);
            return Ok(());
        }
        entries => entries.with_context(|| format!("cannot read {}", root.join(&path).display()))?,
    };
    for entry in entries {
        let entry = entry?;
        let is_plain = entry
            .file_name()
            .to_str()
            .is_some_and(|name| !name.starts_with('.') && !name.contains(char::is_control));
        if is_plain && entry.file_type().is_ok_and(|kind| kind.is_file() || kind.is_dir()) {
            list(root, path.join(entry.file_name()), files)?;
        }
    }
    Ok(())
}

/// Copies a file with its time, by which blobs expire. Returns its checksum; none if it has been deleted meanwhile.
fn copy(from: &Path, to: &Path, path: &Path) -> anyhow::Result<Option<String>> {
    let (from, to) = (from.join(path), to.join(path));
    let source = match File::open(&from) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        source => source.with_context(|| format!("cannot read {}", from.display()))?,
    };
    let (time, target) = (source.metadata()?.modified()?, create(&to)?);
    let copied = sums::copy(&source, &target).and_then(|sum| {
        if !sn17_store::carry_checksum(&source, &target)? {
            eprintln!(
                "{} is damaged, and is copied as it is: see docs/runbooks/damaged-store.md",
                from.display()
            );
        }
        target.set_modified(time)?;
        target.sync_all()?;
        Ok(Some(sum))
    });
    copied.with_context(|| format!("cannot copy {} to {}", from.display(), to.display()))
}

fn create(file: &Path) -> anyhow::Result<File> {
    file.parent().map(make_folders).transpose()?;
    let created = File::options().write(true).create_new(true).mode(0o600).open(file);
    created.with_context(|| format!("cannot write {}", file.display()))
}

fn make_folders(folder: &Path) -> anyhow::Result<()> {
    DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(folder)
        .with_context(|| format!("cannot make {}", folder.display()))
}

fn private() -> fs::Permissions {
    std::os::unix::fs::PermissionsExt::from_mode(0o700)
}

/// Makes the names of the files outlast a loss of power, as their contents do.
fn sync_folders(root: &Path, sums: &Sums) -> io::Result<()> {
    let folders: std::collections::BTreeSet<&Path> =
        sums.0.iter().flat_map(|(path, _)| path.ancestors().skip(1)).collect();
    folders.into_iter().try_for_each(|folder| File::open(root.join(folder))?.sync_all())
}

/// Shows on a terminal how many files are copied, until the last one.
fn show_progress(done: usize, all: usize) {
    let mut terminal = io::stderr();
    if terminal.is_terminal() && (done.is_multiple_of(16) || done + 1 == all) {
        let line =
            if done + 1 == all { String::new() } else { format!("copying file {} of {all}", done + 1) };
        // The copy does not depend on it.
        let _ = write!(terminal, "\r{line:<40}\r");
    }
}
