//! The output folder's journal: one small file for each row, with the files that sn17 has written for the row.
//!
//! On a network without batches, the journal is also the only record of the row's task. The journal has no URL and no API key, so
//! it stays valid if the network moves. Later releases must be able to read it.

use std::collections::BTreeMap;
use std::io::ErrorKind;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use sn17_environment::file::{TextFile, WRITTEN_BYTES_MAX};
use sn17_program::host;
use sn17_teams::decisions::batch::pairing::is_same_list_name;
use sn17_teams::model::cost;
use sn17_teams::model::file_name::stem_of_prompt;
use sn17_teams::model::id::AssetId;
use sn17_wire::labels::Labels;
use sn17_wire::v1::{Cost, TaskReply, Warning};

use super::folder::Folder;
use crate::choices::remarks;
use crate::warnings::attributed;

/// One object, through all the tasks that it takes.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Job {
    /// Random. It is the name of its file.
    #[serde(skip)]
    id: u128,
    /// That of its row.
    pub(super) fingerprint: String,
    /// Where its row stood at first, which keeps equal rows in their order.
    pub(super) line: usize,
    /// Its row's name and tags, as the network last got them.
    pub(super) labels: Labels,
    /// The number of its tasks that were given up.
    retries: u32,
    /// A request that may have arrived, though its answer has not.
    pub(super) unanswered: Option<Request>,
    pub(super) task: Option<String>,
    /// Whether that task was seen to end without an object.
    pub(super) has_failed: bool,
    /// What that task has cost.
    pub(super) cost: Cost,
    /// What the tasks before it have cost.
    earlier_cost: Cost,
    pub(super) object: Option<Object>,
    /// Each is noted before it is written.
    pub(super) files: Vec<SavedFile>,
    #[serde(default)]
    pub(super) warnings: TaskWarnings,
    /// Set once a batch has the row.
    #[serde(default)]
    pub(super) asset: Option<AssetId>,
    /// Whether the task has become an earlier version of another job's asset.
    #[serde(default)]
    pub(super) is_adopted: bool,
}

/// The warnings of a job's current task.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct TaskWarnings {
    /// What this client has changed in the request.
    pub(super) request: Vec<Warning>,
    /// The network's warnings. A message begins with the name of the generator that it concerns.
    pub(super) network: Vec<Warning>,
    /// Whether the task was read again after its file was saved, with no source mesh pending.
    pub(super) are_final: bool,
}

impl TaskWarnings {
    pub(super) fn update(&mut self, task: &TaskReply) {
        self.network.clone_from(&task.warnings);
        for warning in &mut self.network {
            warning.message = attributed(task, warning);
        }
        self.are_final = false;
    }
}

/// What must be the same when a request is repeated, even if the command's options are not.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Request {
    pub(super) results: Option<u8>,
    pub(super) seed: Option<i64>,
    pub(super) generators: Vec<String>,
}

/// What the reports say of a saved result.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Object {
    #[serde(default)]
    pub(super) task: String,
    pub(super) maker: String,
    pub(super) score: Option<f64>,
    pub(super) is_synthetic: bool,
    pub(super) seed: Option<u32>,
    pub(super) note: String,
    #[serde(default)]
    pub(super) choice: Choice,
}

/// What people have made of a task's results.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Choice {
    /// Whether anybody has chosen.
    pub(super) is_made: bool,
    /// Whether nobody has, and the judge finds the results too close to call.
    pub(super) is_needed: bool,
    /// The hotkey of the preferred result; none for the judge's best.
    pub(super) overruling: Option<String>,
    pub(super) label: String,
}

impl Choice {
    pub(super) fn of(task: &TaskReply) -> Self {
        Self {
            is_made: !task.choices.is_empty(),
            is_needed: remarks::needs_a_choice(task),
            overruling: remarks::overruling(task).map(str::to_owned),
            label: remarks::label(task),
        }
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct SavedFile {
    pub(super) name: String,
    /// The name that was wanted, without number and extension.
    pub(super) stem: String,
    /// With the mesh's options.
    pub(super) format: String,
    /// Which result it holds, as in [`Choice`].
    pub(super) overruling: Option<String>,
    /// That of its object, for when a choice returns to it.
    #[serde(default)]
    pub(super) note: String,
    /// What this client has substituted or dropped in the file.
    #[serde(default)]
    pub(super) warnings: Vec<Warning>,
    #[serde(default)]
    pub(super) task: String,
    /// The command's format, without the row's own settings. Empty if the journal lacks this field.
    #[serde(default)]
    pub(super) requested_format: String,
    /// The hotkey of the result's miner. A journal may lack this field.
    #[serde(default)]
    pub(super) hotkey: Option<String>,
    /// The number of the asset's version. `None` outside a batch.
    #[serde(default)]
    pub(super) version: Option<u32>,
    /// The hashes of the file and its companions as they were written, by name. A journal may lack them.
    #[serde(default)]
    pub(super) hashes: BTreeMap<String, String>,
}

impl SavedFile {
    pub(super) fn has_extension(&self, extension: &str) -> bool {
        self.name.rsplit_once('.').is_some_and(|(_, own)| own == extension)
    }

    pub(super) fn is_numbered(&self) -> bool {
        self.name.rsplit_once('.').is_none_or(|(stem, _)| stem != self.stem)
    }

    /// Files are moved by these names, and a journal may come from a shared drive.
    fn has_plain_names(&self) -> bool {
        let mut names = self.hashes.keys().chain([&self.name]);
        names.all(|name| !name.is_empty() && !name.starts_with('.') && !name.contains(['/', '\\']))
    }
}

impl Job {
    pub(super) fn new(fingerprint: String, line: usize) -> Self {
        Self { id: host::random(), fingerprint, line, ..Self::default() }
    }

    /// It changes only when a task is given up, so no request that is sent twice makes two tasks.
    pub(super) fn idempotency_key(&self) -> String {
        format!("list-{:032x}-{}", self.id, self.retries)
    }

    /// Forgets its task, if it has one, so that the next request makes another.
    pub(super) fn give_up_task(&mut self) {
        if self.task.take().is_none() {
            return;
        }
        self.retries += 1;
        self.has_failed = false;
        self.earlier_cost = self.total_cost();
        self.cost = Cost::default();
        self.object = None;
        self.warnings = TaskWarnings::default();
    }

    /// Whether the row was last run in a list with this tag. A row's first tag is the name of its list.
    pub(super) fn is_of_list(&self, tag: &str) -> bool {
        self.labels.tags.first().is_some_and(|own| is_same_list_name(own, tag))
    }

    /// A stored file or object that names no task belongs to the job's own task.
    fn name_tasks(&mut self) {
        let of_files = self.files.iter_mut().map(|file| &mut file.task);
        for task in of_files.chain(self.object.as_mut().map(|object| &mut object.task)) {
            if task.is_empty() {
                *task = self.task.clone().unwrap_or_default();
            }
        }
    }

    /// Whether the job has nothing that a later run could need.
    pub(super) const fn is_blank(&self) -> bool {
        self.task.is_none() && self.asset.is_none() && self.object.is_none()
    }

    pub(super) const fn is_retry(&self) -> bool {
        self.retries > 0
    }

    pub(super) fn total_cost(&self) -> Cost {
        cost::sum([self.earlier_cost, self.cost])
    }

    /// The name of its picture for the contact sheet.
    pub(super) fn thumbnail(&self) -> String {
        let overruling = self.object.as_ref().and_then(|object| object.choice.overruling.as_deref());
        let result = overruling.map(|hotkey| format!("-{}", stem_of_prompt(hotkey))).unwrap_or_default();
        format!("{:032x}-{}{result}.jpg", self.id, self.retries)
    }

    pub(super) fn write(&self, folder: &Folder) -> anyhow::Result<()> {
        folder.write_own(&format!("{:032x}.json", self.id), &serde_json::to_vec_pretty(self)?)
    }
}

/// The jobs of earlier runs. Of equal rows, those that were paid for come first.
pub(super) fn read(folder: &Folder) -> anyhow::Result<Vec<Job>> {
    let entries = match std::fs::read_dir(folder.own()) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.with_context(|| format!("cannot read {}", folder.own().display()))?,
    };
    let mut jobs = Vec::new();
    for entry in entries {
        let file = entry?.path();
        let stem = file.file_name().and_then(|name| name.to_str()?.strip_suffix(".json"));
        let Some(id) = stem.and_then(|stem| u128::from_str_radix(stem, 16).ok()) else {
            continue;
        };
        let mut job: Job =
            TextFile::read(&file, WRITTEN_BYTES_MAX).and_then(|text| text.json()).with_context(|| {
                format!("{} is damaged; restore it, or delete it to generate its row again", file.display())
            })?;
        job.name_tasks();
        job.files.retain(SavedFile::has_plain_names);
        jobs.push(Job { id, ..job });
    }
    jobs.sort_by_key(|job| (job.has_failed, job.task.is_none(), job.line, job.id));
    Ok(jobs)
}
