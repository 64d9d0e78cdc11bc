//! Carries a generator's open paid jobs between `sn17 serve` and a stack. The generator's record is the carrier, because it is
//! part of every backup.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use sn17_app::App;
use sn17_generator::{Generator, JobOwner, StateFolder};
use sn17_teams::decisions::stack_generator::schedule::Message;
use sn17_teams::model::stack_generator::{GeneratorState, Phase};

use super::lease::{Claim, Lease};
use super::{TASK_PREFIX, files};
use crate::link::Link;
use crate::outbox;
use crate::work::task_prefix;

/// A job that starts later than this before a backup is missing from the backup.
const EXPORT_EVERY: Duration = Duration::from_secs(1);

/// One of the miners of `sn17 serve`.
#[derive(Debug)]
pub struct Handover {
    app: Arc<App>,
    name: String,
    generator: Arc<Generator>,
    folder: StateFolder,
    prefix: String,
}

impl Handover {
    /// `None` if a stack could not run the generator.
    pub fn new(app: &Arc<App>, name: &str, link: &Link, generator: &Arc<Generator>) -> Option<Self> {
        let folder =
            generator.state_folder().filter(|_| generator.is_hosted() && app.on_demand().is_some())?.clone();
        let (app, generator) = (Arc::clone(app), Arc::clone(generator));
        Some(Self { app, name: name.to_owned(), generator, folder, prefix: task_prefix(link) })
    }

    /// Takes over the jobs and source meshes that a restored backup has for this miner. Must end before the miner starts.
    pub async fn import(&self) -> anyhow::Result<()> {
        if self.app.record::<GeneratorState>(&self.name).await?.is_none() {
            return Ok(());
        }
        self.with_record(|carrier| {
            self.generator.copy_jobs(
                JobOwner { folder: carrier, prefix: TASK_PREFIX },
                self.owner(),
                false,
            )?;
            move_files(
                &outbox::folder_of(carrier, TASK_PREFIX),
                &outbox::folder_of(&self.folder, &self.prefix),
            )
        })
        .await
    }

    /// Keeps the record's copy of the miner's open jobs current, and exports once more after `stop`. An outdated copy would
    /// bring ended jobs back at the next start.
    pub async fn keep_exporting(self, stop: impl Future) {
        let mut stop = std::pin::pin!(stop);
        let mut exported = None;
        let mut has_stopped = false;
        loop {
            let current = Some(self.open_jobs());
            if current != exported {
                let export = |carrier: &StateFolder| {
                    self.generator.copy_jobs(
                        self.owner(),
                        JobOwner { folder: carrier, prefix: TASK_PREFIX },
                        true,
                    )
                };
                match self.with_record(export).await {
                    Ok(()) => exported = current,
                    Err(error) => tracing::warn!("a backup would lack the open paid jobs: {error:#}"),
                }
            }
            if has_stopped {
                return;
            }
            has_stopped = tokio::time::timeout(EXPORT_EVERY, &mut stop).await.is_ok();
        }
    }

    fn owner(&self) -> JobOwner<'_> {
        JobOwner { folder: &self.folder, prefix: &self.prefix }
    }

    fn open_jobs(&self) -> BTreeSet<String> {
        self.generator.job_stages(&self.prefix)
    }

    async fn with_record(&self, work: impl FnOnce(&StateFolder) -> anyhow::Result<()>) -> anyhow::Result<()> {
        // Only this process uses the store, so a lease in the record is left over from a stack or a crash. Without an identity
        // in the record, a stack that restores the record adopts the miner anew.
        let stop = |old: Option<GeneratorState>| {
            let old = old.unwrap_or_default();
            let stopped =
                GeneratorState { phase: Phase::Stopped, hotkey: None, definition: None, ..old.clone() };
            (stopped != old).then_some(stopped)
        };
        self.app.update_record(&self.name, stop).await?;
        let Claim::Held(lease) = Lease::claim(&self.app, &self.name, &Message::default(), |_| true).await?
        else {
            anyhow::bail!("the record of {} is in use", self.name);
        };
        let done = work(&files::state_folder(&lease, ""));
        lease.update(|state| state.release(Phase::Stopped)).await?;
        done
    }
}

/// Moves the meshes before their notes, because a note without its mesh would be discarded.
fn move_files(from: &StateFolder, to: &StateFolder) -> anyhow::Result<()> {
    let mut files = from.files();
    files.sort_by_key(|file| file.extension().is_some_and(|extension| extension == "json"));
    for file in &files {
        match from.storage.read(file) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            content => to.storage.write(&to.path.join(file.file_name().unwrap_or_default()), &content?)?,
        }
    }
    files.iter().rev().for_each(|file| from.storage.remove(file));
    Ok(())
}
