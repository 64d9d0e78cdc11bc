//! Opens what a data folder holds as the ports of the use cases.

use std::sync::Arc;

use anyhow::Context as _;
use sn17_app::ports::{Ledger, Queue};
use sn17_app::{App, KeySecret, Ports, PromptBook};
use sn17_core::policy::{Policy, TaskRules};
use sn17_program::host::{self, SystemClock};
use sn17_store::{Embedded, FolderBlobs, FolderOptions, Options};
use sn17_teams::model::uptime::FILE_AGE_SECS_MAX;

use crate::data::DataFolder;

/// The use cases over a data folder that no server has open.
pub fn app_over(folder: &DataFolder) -> anyhow::Result<App> {
    let clock = SystemClock::default();
    let store = open_store(folder, sn17_store::Clock::system(), Options::default())?;
    let Opened { ports, secret, .. } = open_ports(folder, &store, &Policy::default())?;
    // Only a start makes one, and says so if it replaces one that is lost.
    let validator = folder.clone().making_nothing().own_validator()?;
    Ok(App::new(ports, host::host(&clock), Policy::default(), validator, secret, PromptBook::default()))
}

/// What a data folder holds beside its store, opened.
pub(crate) struct Opened {
    pub(crate) blobs: Arc<FolderBlobs>,
    pub(crate) ports: Ports,
    pub(crate) secret: KeySecret,
}

pub(crate) fn open_store(
    folder: &DataFolder,
    clock: sn17_store::Clock,
    options: Options,
) -> anyhow::Result<Embedded> {
    let store = Embedded::open(&folder.ledger(), clock, options).context("cannot open the store")?;
    folder.note_writer();
    Ok(store)
}

pub(crate) fn open_ports(folder: &DataFolder, store: &Embedded, policy: &Policy) -> anyhow::Result<Opened> {
    let secret = folder.key_secret(store.has_api_keys().context("cannot read the store")?)?;
    let blobs = FolderBlobs::open(&folder.blobs(), blob_options(policy))
        .with_context(|| format!("cannot open {}", folder.blobs().display()))?;
    let blobs = Arc::new(blobs);
    let ports = Ports {
        ledger: Arc::new(store.clone()) as Arc<dyn Ledger>,
        blobs: Arc::clone(&blobs) as Arc<_>,
        queue: Arc::new(store.clone()) as Arc<dyn Queue>,
    };
    Ok(Opened { blobs, ports, secret })
}

/// How long blobs are kept: an hour longer than any item that refers to them (BL-1).
fn blob_options(policy: &Policy) -> FolderOptions {
    const SPARE_SECS: u64 = 3600;
    let Policy { tasks, submissions, duels, .. } = policy;
    // On demand a task may be open for longer, and has its files renewed.
    let tasks_secs = tasks.deadline_secs.max(FILE_AGE_SECS_MAX) + tasks.lifetime_secs;
    let kept_secs = tasks_secs.max(submissions.lifetime_secs).max(policy.duel_secs_max()) + SPARE_SECS;
    let kept = ["submissions", "prompts", "previews"].map(|name| (name, kept_secs));
    let records = ("duels", duels.lifetime_secs + SPARE_SECS);
    // A kept task ends at the start of the day after its last.
    let for_clients = ("kept", (u64::from(TaskRules::KEPT_DAYS_MAX) + 1) * 24 * 3600 + SPARE_SECS);
    let retention_secs =
        kept.into_iter().chain([records, for_clients]).map(|(name, secs)| (name.to_owned(), secs));
    FolderOptions { retention_secs: retention_secs.collect(), ..FolderOptions::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bl_1_blobs_outlive_every_task_that_the_policy_lets_live() {
        let mut policy = Policy::default();
        for lifetime_secs in [3600, 24 * 3600, 30 * 24 * 3600] {
            policy.tasks.lifetime_secs = lifetime_secs;
            let named_secs = policy.submissions.lifetime_secs.max(lifetime_secs + policy.tasks.deadline_secs);
            for (folder, kept_secs) in blob_options(&policy).retention_secs {
                assert!(kept_secs > named_secs, "{folder}");
            }
        }
    }
}
