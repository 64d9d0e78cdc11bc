//! Records beside a journal which generator it belongs to, so that its jobs can be finished after the generator has changed.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sn17_outbound::address;

use super::journal::Journal;
use super::{Job, JobOptions};
use crate::key::KeyUse;
use crate::service::Service;
use crate::storage::StateFolder;

const SETUP: &str = "generator.json";

/// What it takes to rebuild a [`Job`], except for its secrets.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Setup {
    pub(crate) name: String,
    /// With the model, the URL and the axes that the options have set.
    pub(crate) preset: Value,
    pub(crate) is_intermediate: bool,
    /// Whether the URL had a user, a password or a query.
    pub(crate) has_login: bool,
    /// All keys that the journal's host has been given.
    pub(crate) key_uses: BTreeSet<KeyUse>,
}

impl Setup {
    /// `None` if the file is missing or damaged.
    pub(crate) fn of(folder: &StateFolder) -> Option<Self> {
        serde_json::from_slice(&folder.storage.read(&folder.path.join(SETUP)).ok()?).ok()
    }
}

impl Job {
    pub(crate) fn folder(&self) -> Option<&StateFolder> {
        self.journal.as_ref().map(|journal| &journal.folder)
    }

    /// `preset` must describe exactly this job.
    pub(crate) fn record_setup(&self, name: &str, mut preset: Value, options: &JobOptions) {
        let Some(folder) = self.folder().filter(|_| self.is_paid() && options.records_setups) else { return };
        preset["url"] = address::shown(self.service.base.as_str()).into();
        let stored = Setup::of(folder);
        let known_keys = stored.iter().flat_map(|stored| &stored.key_uses);
        let setup = Setup {
            name: name.to_owned(),
            preset,
            is_intermediate: self.is_intermediate,
            has_login: self.service.has_login(),
            key_uses: known_keys.chain(&self.service.key_uses).cloned().collect(),
        };
        if stored.as_ref() != Some(&setup)
            && let Err(error) =
                folder.storage.write(&folder.path.join(SETUP), json!(setup).to_string().as_bytes())
        {
            tracing::warn!("paid jobs could not be finished after a change of the generator: {error:#}");
        }
    }

    /// Stands for the jobs in a journal whose steps are unknown. `service` must be banned.
    pub(crate) fn unknown(
        service: Service,
        folder: StateFolder,
        options: &JobOptions,
    ) -> anyhow::Result<Self> {
        let paid = json!([{ "request": "POST /", "paid": true }]);
        let steps = serde_json::from_value(json!({ "text": paid, "picture": paid }))?;
        let journal = Journal::open(folder, options.calls_per_day)?;
        Ok(Self::with_journal(service, steps, Some(journal), options))
    }
}

/// Whether a folder is a journal with a job that has cost money, and is neither delivered nor cancelled.
pub(crate) fn has_paid_jobs(folder: &StateFolder) -> bool {
    Journal::unchecked(folder.clone(), 0).entries().iter().any(|entry| entry.job.sent > 0)
}
