//! Rebuilds the generators whose paid jobs are still open after a change of the model, the URL or the image server.
//!
//! A job is only ever asked for at the host that has it, and only with a key that was given for that host.

use anyhow::{Context as _, ensure};
use sn17_import::UpAxes;

use crate::adapter::Adapter;
use crate::job::{Job, JobOptions, Setup, has_paid_jobs};
use crate::key::Environment;
use crate::preset::Preset;
use crate::service::{Service, parse_url};
use crate::storage::StateFolder;

/// Lets an adapter be built, so that it can deliver the files that it has already fetched. The value is never sent.
const MISSING_KEY: &str = "missing-key";

/// Starts no job. It only finishes the jobs in its journal.
#[derive(Debug)]
pub(crate) struct Earlier {
    pub(crate) adapter: Adapter,
    pub(crate) up: UpAxes,
    pub(crate) kind: Kind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// The same generator, with a built-in preset from `presets/superseded`.
    Superseded,
    Changed,
    /// The journal does not say what its generator was, so its tasks can only wait.
    Unknown,
}

/// The generators of all journals in `state_folder` that have paid jobs, apart from those of the `current` jobs. The journals may
/// belong to other miners, whose task IDs have other prefixes.
pub(crate) fn find(
    state_folder: &StateFolder,
    current: &Current,
    options: &JobOptions,
    environment: Environment<'_>,
) -> Vec<Earlier> {
    let entries = std::fs::read_dir(&state_folder.path).into_iter().flatten().flatten();
    let folders = entries.map(|entry| state_folder.subfolder(entry.file_name()));
    let restore = |folder: StateFolder| {
        let earlier = rebuild(&folder, current, options, environment)
            .or_else(|error| unknown(&folder, &error, options));
        earlier.inspect_err(|error| tracing::warn!("{error:#}")).ok()
    };
    let is_current = |folder: &StateFolder| current.folders.iter().any(|own| own.path == folder.path);
    folders.filter(|folder| !is_current(folder) && has_paid_jobs(folder)).filter_map(restore).collect()
}

/// What all generators of a miner use now.
pub(crate) struct Current {
    pub(crate) folders: Vec<StateFolder>,
    pub(crate) services: Vec<Service>,
}

fn rebuild(
    folder: &StateFolder,
    current: &Current,
    options: &JobOptions,
    environment: Environment<'_>,
) -> anyhow::Result<Earlier> {
    let setup = Setup::of(folder).context("the folder does not record its generator")?;
    let mut preset: Preset = serde_json::from_value(setup.preset)?;
    preset.apply_model_settings();
    let mut url = parse_url(preset.url.as_deref().unwrap_or_default())?;
    let same_host = current.services.iter().find(|service| service.base.origin() == url.origin());
    if let Some(service) = same_host {
        let path = url.path().to_owned();
        url.clone_from(&service.base);
        url.set_path(&path);
    }
    preset.url = Some(url.into());
    let up = preset.up;
    let key_of = |variable: &str| {
        environment(variable).filter(|key| !key.trim().is_empty()).or_else(|| Some(MISSING_KEY.to_owned()))
    };
    let mut adapter = Adapter::of_preset(&setup.name, preset, options, &key_of)?;
    if let Adapter::Job(job) = &mut adapter {
        job.is_intermediate = setup.is_intermediate;
    }
    let job = adapter.job().context("the generator has no journal")?;
    ensure!(job.folder().is_some_and(|own| own.path == folder.path), "its generator has another journal now");

    let given_now = current.services.iter().flat_map(|service| &service.key_uses);
    let is_given = |key| setup.key_uses.contains(key) || given_now.clone().any(|given| given == key);
    if !job.service.key_uses.iter().all(is_given) || setup.has_login && same_host.is_none() {
        ban(&job.service, &job.service.name, "the miner no longer has the key or the login for that host");
    }
    Ok(Earlier { adapter, up, kind: Kind::Changed })
}

fn unknown(folder: &StateFolder, cause: &anyhow::Error, options: &JobOptions) -> anyhow::Result<Earlier> {
    let preset = Preset { url: Some("localhost".to_owned()), ..Preset::default() };
    let service = Service::new("an earlier generator", &preset, &|_| None)?;
    ban(&service, &format!("the generator of {}", folder.path.display()), &format!("{cause:#}"));
    let adapter = Adapter::Job(Job::unknown(service, folder.clone(), options)?);
    Ok(Earlier { adapter, up: UpAxes::default(), kind: Kind::Unknown })
}

fn ban(service: &Service, name: &str, cause: &str) {
    service.ban(format!(
        "the task has a paid job at {name}, but {cause}; restart with the earlier generator and its key until the job \
         is done, or cancel the task"
    ));
}
