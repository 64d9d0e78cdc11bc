//! The files of a backup. `sn17 restore --dry-run` checks them, so that both hosts' backups pass the same check.

use std::io::BufReader;
use std::path::Path;
use std::process::Command;

use anyhow::Context;
use fs_err as fs;
use sn17_deploy::progress::Progress;
use sn17_deploy::sn17::Sn17;
use sn17_store::transfer::{self, Entry};

pub(crate) const ADMIN_KEY: &str = "admin-key";
pub(crate) const BLOBS: &str = "blobs";
pub(crate) const DUMP: &str = "ledger.dump";
pub(crate) const HOTKEY: &str = "validator-hotkey";
pub(crate) const JUDGED_BY: &str = "judged-by";
pub(crate) const POLICY: &str = "policy.json";
pub(crate) const POLICY_KIND: &str = "policy-kind";
pub(crate) const SAVED_PAID_JOBS: &str = "saved-paid-jobs";
pub(crate) const SAVED_POLICY: &str = "saved-policy";
pub(crate) const SCORED_BY: &str = "scored-by";
pub(crate) const SECRET: &str = "api-key-secret";
pub(crate) const SECRET_HASH: &str = "api-key-secret-hash";
pub(crate) const STARTED_WITH: &str = "started-with";
pub(crate) const SUMS: &str = "SHA256SUMS";
pub(crate) const WRITTEN_BY: &str = "written-by";

/// What the check says of a backup that can be restored.
pub(crate) struct Checked {
    pub(crate) is_whole: bool,
    /// Lines that name the faulty files.
    pub(crate) faults: String,
    pub(crate) size: String,
}

pub(crate) fn entries(backup: &Path) -> anyhow::Result<impl Iterator<Item = anyhow::Result<Entry>>> {
    Ok(transfer::entries(BufReader::new(fs::File::open(backup.join(DUMP))?))?
        .map(|entry| entry.context(DUMP)))
}

pub(crate) fn check(sn17: &Sn17, backup: &Path, progress: Progress) -> anyhow::Result<Checked> {
    #[derive(serde::Deserialize)]
    struct Contents {
        files: u64,
        bytes: u64,
    }
    let mut command = Command::new(&sn17.program);
    command.args(["restore", "--dry-run", "--json", "--"]).arg(backup);
    let output =
        progress.during("check", "reading every file", |_| command.output()).context("cannot run sn17")?;
    let said = String::from_utf8_lossy(&output.stderr);
    let Ok(Contents { files, bytes }) = serde_json::from_slice(&output.stdout) else {
        anyhow::bail!("{}", said.trim().trim_start_matches("error: "));
    };
    Ok(Checked {
        is_whole: output.status.success(),
        faults: said.split_inclusive('\n').filter(|line| !line.starts_with("error: ")).collect(),
        size: format!("{files} files, {} MB", bytes.div_ceil(1_000_000)),
    })
}
