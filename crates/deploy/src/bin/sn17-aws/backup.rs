//! `sn17-aws backup`.
//!
//! A blob is written before the item that names it, so the table is read first. A run that continues another one reads the table
//! anew, and keeps the files.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{File, Permissions};
use std::io::{BufReader, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;
use fs_err as fs;
use secrecy::ExposeSecret as _;
use sn17_app::{Mode, sha256};
use sn17_aws::settings::key_secret;
use sn17_deploy::release::Release;
use sn17_deploy::sn17::Sn17;
use sn17_deploy::source::Source;
use sn17_deploy::stack::Stack;
use sn17_deploy::target::Target;
use sn17_deploy::{models, plan, table_format};
use sn17_store::transfer::DumpWriter;
use sn17_store::{Clock, Embedded, Options};
use tempfile::NamedTempFile;
use walkdir::WalkDir;

use crate::bucket::Bucket;
use crate::cloud::Cloud;
use crate::folder::{
    self, ADMIN_KEY, BLOBS, Checked, DUMP, HOTKEY, JUDGED_BY, POLICY, SCORED_BY, SECRET, SECRET_HASH,
    STARTED_WITH, SUMS, WRITTEN_BY,
};
use crate::generators;
use crate::table::Table;

#[derive(Args, Debug)]
pub(crate) struct BackupArgs {
    /// The folder to write the backup to, which must be new or empty. The backup contains the network's secrets, in
    /// files that only your user account can read.
    backup: PathBuf,
    #[command(flatten)]
    target: Target,
    /// Back up this DynamoDB table instead of the stack's table, for example after a point-in-time recovery. The backup
    /// then includes deleted files, if S3 still has their old versions.
    #[arg(long, value_name = "NAME")]
    #[arg(hide_short_help = true, help_heading = "Resources")]
    table: Option<String>,
    /// The S3 bucket to back up, if the stack has already been deleted. Use the name that `sn17-aws delete` printed.
    #[arg(long, value_name = "NAME", requires_all = ["table", "secret"])]
    #[arg(hide_short_help = true, help_heading = "Resources")]
    bucket: Option<String>,
    /// The Secrets Manager secret to back up, if the stack has already been deleted. The network needs this secret to
    /// verify API keys. Use the ARN that `sn17-aws delete` printed.
    #[arg(long, value_name = "ARN", requires = "bucket")]
    #[arg(hide_short_help = true, help_heading = "Resources")]
    secret: Option<String>,
}

/// What is backed up.
pub(crate) struct Network<'a> {
    cloud: &'a Cloud,
    table: Table<'a>,
    bucket: Bucket<'a>,
    with_deleted: bool,
    small_files: BTreeMap<&'static str, String>,
}

pub(crate) fn run(release: &Release, arguments: &BackupArgs) -> anyhow::Result<()> {
    let cloud = &Cloud::open(&arguments.target)?;
    let mut network = match arguments {
        BackupArgs { table: Some(table), bucket: Some(bucket), secret: Some(secret), .. } => {
            Network::new(cloud, table.clone(), bucket.clone(), secret)?
        }
        _ => Network::of(cloud, &cloud.network(&arguments.target.stack)?)?,
    };
    if let Some(table) = &arguments.table {
        (network.table, network.with_deleted) = (Table::new(cloud, table.clone()), true);
    }
    network.back_up(&release.sn17(cloud.progress)?, network.draft(&arguments.backup)?)
}

impl<'a> Network<'a> {
    fn new(cloud: &'a Cloud, table: String, bucket: String, secret: &str) -> anyhow::Result<Self> {
        let secret = *key_secret(&cloud.account.secret(secret)?).expose_secret();
        // An empty list of a last start's files: no certificate is missed then.
        let small_files = [
            (SECRET, hex::encode(secret)),
            (SECRET_HASH, hex::encode(sha256(&secret))),
            (STARTED_WITH, String::new()),
        ]
        .into();
        Ok(Self {
            cloud,
            table: Table::new(cloud, table),
            bucket: Bucket::new(cloud, bucket),
            with_deleted: false,
            small_files,
        })
    }

    pub(crate) fn of(cloud: &'a Cloud, stack: &Stack) -> anyhow::Result<Self> {
        let account = &cloud.account;
        let mut network = Self::new(
            cloud,
            stack.output("TableName")?,
            stack.output("BucketName")?,
            &stack.physical_id(account, "ApiKeySecret")?,
        )?;
        network.small_files.extend([
            (ADMIN_KEY, stack.secret(account, "AdminKeySecret")?),
            (HOTKEY, stack.parameter(plan::HOTKEY).to_owned()),
            (JUDGED_BY, stack.output("Judge")?),
            (POLICY, stack.parameter("Policy").to_owned()),
            (SCORED_BY, models::VERSION.to_owned()),
        ]);
        Ok(network)
    }

    /// Takes a free folder, or one with an unfinished backup of this table.
    pub(crate) fn draft(&self, root: &Path) -> anyhow::Result<Draft> {
        let scratch = root.join(format!(".unfinished-{}", self.table.name));
        let is_free =
            !root.exists() || fs::read_dir(root)?.flatten().all(|entry| entry.file_name() == "lost+found");
        anyhow::ensure!(
            is_free || scratch.is_dir(),
            "{} already exists; choose a new or empty folder",
            root.display()
        );
        for folder in [&scratch, &root.join(BLOBS)] {
            fs::create_dir_all(folder)?;
            fs::set_permissions(folder, Permissions::from_mode(0o700))?;
        }
        let lock = File::open(&scratch)?;
        lock.try_lock().with_context(|| {
            format!("another backup is writing to {}: wait for it to finish", root.display())
        })?;
        Ok(Draft { root: root.to_owned(), scratch, _lock: lock })
    }

    pub(crate) fn back_up(&self, sn17: &Sn17, draft: Draft) -> anyhow::Result<()> {
        let (mode, shown) = (self.table.mode()?, draft.root.display());
        anyhow::ensure!(
            mode != Mode::Restoring,
            "the stack has an unfinished restore: run `sn17-aws restore` again first"
        );
        let is_live = mode < Mode::Paused && !self.with_deleted;
        let copy = || {
            self.copy(sn17, &draft)
                .with_context(|| format!("{shown} is not finished; the same command continues it"))
        };
        let (mut items, mut checked) = copy()?;
        // A client may have deleted a task since the table was read.
        if is_live && !checked.is_whole {
            (items, checked) = copy()?;
        }
        fs::remove_dir_all(&draft.scratch)?;
        eprint!("{}", checked.faults);
        println!(
            "{shown} is written{}: {items} items, {}",
            if checked.faults.is_empty() { " and checked" } else { ", with errors" },
            checked.size
        );
        generators::describe_backup(&draft.root)?;
        if is_live {
            println!("the network was running: to move it, back it up after `sn17-aws pause`");
        }
        anyhow::ensure!(checked.is_whole, "{shown} is an incomplete backup: keep the earlier backups");
        Ok(())
    }

    /// Returns the number of items, and what the check says.
    fn copy(&self, sn17: &Sn17, draft: &Draft) -> anyhow::Result<(u64, Checked)> {
        let progress = self.cloud.progress;
        draft.unseal()?;
        let sorting = tempfile::tempdir_in(&draft.scratch)?;
        let (mut dump, mut rows) = (DumpWriter::new(sorting.path())?, 0);
        progress.during("table", &format!("reading {}", self.table.name), |state| {
            self.table.read(|entries| {
                rows += entries.len();
                *state.lock() = format!("{rows} entries are read");
                Ok(dump.add(entries)?)
            })
        })?;
        draft.write(DUMP, |file| Ok(dump.finish(file)?))?;
        sorting.close()?;
        let mut small_files = self.small_files.clone();
        let writer = table_format::writer(&self.cloud.account, &self.table.name)?;
        small_files.extend(writer.map(|version| (WRITTEN_BY, version)));
        for (name, text) in &small_files {
            draft.write(name, |file| Ok(writeln!(file, "{text}")?))?;
        }
        let blobs = self.bucket.download(&draft.root.join(BLOBS), &draft.scratch, self.with_deleted)?;
        let items = progress.during("check", "opening the store as `serve` does", |_| draft.count_items())?;
        progress.during("check", "computing the checksums", |_| {
            draft.seal(small_files.keys().copied(), &blobs)
        })?;
        let checked =
            folder::check(sn17, &draft.root, progress).or_else(|error| draft.unseal().and(Err(error)))?;
        Ok((items, checked))
    }
}

/// A backup while it is written. Without its checksums nothing restores it.
pub(crate) struct Draft {
    root: PathBuf,
    scratch: PathBuf,
    _lock: File,
}

impl Draft {
    /// Writes a file whole or not at all, for its owner alone.
    fn write(&self, name: &str, fill: impl FnOnce(&mut File) -> anyhow::Result<()>) -> anyhow::Result<()> {
        let mut file = NamedTempFile::new_in(&self.scratch)?;
        fill(file.as_file_mut()).with_context(|| format!("cannot write {name}"))?;
        file.as_file().sync_all()?;
        file.persist(self.root.join(name))?;
        Ok(File::open(&self.root)?.sync_all()?)
    }

    fn count_items(&self) -> anyhow::Result<u64> {
        let trial = tempfile::tempdir_in(&self.scratch)?;
        let store = trial.path().join("ledger");
        sn17_store::load_dump(BufReader::new(fs::File::open(self.root.join(DUMP))?), &store)?;
        Ok(Embedded::open(&store, Clock::system(), Options::default())?.count_items()?)
    }

    /// Writes the checksums, and removes blobs of an earlier run that the bucket no longer has.
    fn seal(
        &self,
        small_files: impl Iterator<Item = &'static str>,
        blobs: &BTreeSet<String>,
    ) -> anyhow::Result<()> {
        let line = |name: &str| Ok(format!("{}  {name}\n", models::sha256(&self.root.join(name))?));
        let mut sums = small_files.chain([DUMP]).map(line).collect::<anyhow::Result<String>>()?;
        let folder = self.root.join(BLOBS);
        for entry in WalkDir::new(&folder).sort_by_file_name() {
            let path = entry?.into_path();
            let name = path.strip_prefix(&folder)?.to_string_lossy();
            if path.is_dir() {
                File::open(&path)?.sync_all()?;
            } else if blobs.contains(&*name) {
                sums += &line(&format!("{BLOBS}/{name}"))?;
            } else {
                fs::remove_file(&path)?;
            }
        }
        self.write(SUMS, |file| Ok(file.write_all(sums.as_bytes())?))
    }

    fn unseal(&self) -> anyhow::Result<()> {
        let sums = self.root.join(SUMS);
        if sums.exists() {
            fs::remove_file(sums)?;
        }
        Ok(())
    }
}
