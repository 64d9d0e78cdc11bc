//! Finds the network's ids of the model's batches, assets and tasks.
//!
//! A missing or extra record is no difference yet. It becomes one when it changes a file or the bill.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;
use sn17_list_model::{AssetId, BatchId, Field, Task, TaskId, Team, is_image};
use sn17_test_support::harness::Client;

use crate::history::{describe_asset, describe_task};
use crate::wait::eventually;

pub(crate) struct Links {
    client: Client,
    /// For each of the model's batches.
    batches: Vec<Option<String>>,
    /// For each of the model's tasks.
    tasks: Vec<Option<String>>,
    /// The network's batches and tasks that existed before the current step.
    known: BTreeSet<String>,
    /// The network's assets as last read, in the order of their rows.
    assets: Vec<Value>,
    /// The tasks that the current run of `make` accepts only when it saves them.
    pub(crate) accepting: Vec<TaskId>,
    /// Describes a task whose state never reached its assets.
    unsettled: Option<String>,
}

impl Links {
    pub(crate) const fn new(client: Client) -> Self {
        Self {
            client,
            batches: Vec::new(),
            tasks: Vec::new(),
            known: BTreeSet::new(),
            assets: Vec::new(),
            accepting: Vec::new(),
            unsettled: None,
        }
    }

    /// Links what a step has created, and waits until the assets show every task that has ended.
    pub(crate) fn update(&mut self, team: &Team) -> Result<()> {
        self.read_assets()?;
        self.link_batches(team);
        self.link_tasks(team);
        if self.unsettled.is_none() && self.unsettled_version(team).is_some() {
            eventually(|| self.read_assets().map(|()| self.unsettled_version(team).is_none()))?;
            self.unsettled = self.unsettled_version(team);
        }
        Ok(())
    }

    pub(crate) fn check_all_ended(&mut self) -> Result<()> {
        ensure!(self.unsettled.is_none(), "{}", self.unsettled.as_deref().unwrap_or_default());
        let has_ended = eventually(|| {
            self.read_assets().map(|()| self.versions().all(|(_, version)| version["status"] != "open"))
        })?;
        ensure!(has_ended, "a task is still open after the last step");
        Ok(())
    }

    pub(crate) fn batch(&self, id: BatchId) -> Result<&str> {
        self.batches[id].as_deref().with_context(|| format!("the network has not started batch {id}"))
    }

    pub(crate) fn asset(&self, team: &Team, id: AssetId) -> Result<&str> {
        Ok(text(&self.asset_body(team, id)?["id"]))
    }

    pub(crate) fn version_number(&self, team: &Team, id: AssetId, task: TaskId) -> Result<&Value> {
        let (versions, linked) = (items(&self.asset_body(team, id)?["versions"]), self.task(task)?);
        let version = versions.iter().find(|version| version["task"] == linked);
        Ok(&version.with_context(|| format!("{} lacks task {task}", describe_asset(team, id)))?["number"])
    }

    pub(crate) fn task(&self, id: TaskId) -> Result<&str> {
        self.tasks[id].as_deref().with_context(|| format!("the network has not created task {id}"))
    }

    pub(crate) fn is_cancelled(&self, id: TaskId) -> Result<bool> {
        Ok(self.client.get(&format!("/v1/tasks/{}", self.task(id)?))?["status"] == "cancelled")
    }

    pub(crate) fn model_task(&self, id: &str) -> Option<TaskId> {
        self.tasks.iter().position(|linked| linked.as_deref() == Some(id))
    }

    fn asset_body(&self, team: &Team, id: AssetId) -> Result<&Value> {
        let (batch, file) = (self.batch(team.assets[id].batch)?, &team.assets[id].file);
        let body = self.assets.iter().find(|asset| asset["batch"] == batch && asset["file"] == *file);
        body.with_context(|| format!("the network has no asset {}", describe_asset(team, id)))
    }

    fn read_assets(&mut self) -> Result<()> {
        self.assets.clear();
        for batch in items(&self.client.get("/v1/batches")?["batches"]) {
            let page = self.client.get(&format!("/v1/batches/{}/assets", text(&batch["id"])))?;
            self.assets.extend_from_slice(items(&page["assets"]));
        }
        self.assets.sort_by_key(|asset| asset["position"].as_u64());
        Ok(())
    }

    /// A step starts at most one batch.
    fn link_batches(&mut self, team: &Team) {
        let batches = Vec::from_iter(self.assets.iter().map(|asset| text(&asset["batch"]).to_owned()));
        let new = batches.iter().find(|batch| !self.known.contains(*batch));
        self.batches.resize(team.batches.len(), new.cloned());
        self.known.extend(batches);
    }

    fn link_tasks(&mut self, team: &Team) {
        let new = self.versions().filter(|(_, version)| !self.known.contains(text(&version["task"])));
        let mut new: BTreeMap<String, (Value, Value)> = new
            .map(|(asset, version)| {
                (text(&version["task"]).to_owned(), (asset["file"].clone(), version["prompt"].clone()))
            })
            .collect();
        self.known.extend(new.keys().cloned());
        let first = self.tasks.len();
        self.tasks.resize(team.tasks.len(), None);
        // The file name tells identical rows apart. A task of another asset still counts, and shows up in the wrong file.
        for needs_file in [true, false] {
            for (id, link) in self.tasks.iter_mut().enumerate().skip(first).filter(|(_, link)| link.is_none())
            {
                let (file, prompt) = file_and_prompt(team, id);
                let found =
                    new.iter().find(|(_, found)| found.1 == prompt && (found.0 == file || !needs_file));
                *link = found.map(|(task, _)| task.clone());
                new.retain(|task, _| Some(task) != link.as_ref());
            }
        }
    }

    fn unsettled_version(&self, team: &Team) -> Option<String> {
        self.versions().find_map(|(asset, version)| {
            let (id, status) = (self.model_task(text(&version["task"]))?, text(&version["status"]));
            let (task, state) = (describe_task(team, id), team.tasks[id].state);
            (!shows(status, &team.tasks[id]) && !self.accepting.contains(&id))
                .then(|| format!("{task} is {state:?}, but stays {status} in {}", asset["file"]))
        })
    }

    fn versions(&self) -> impl Iterator<Item = (&Value, &Value)> {
        self.assets
            .iter()
            .flat_map(|asset| items(&asset["versions"]).iter().map(move |version| (asset, version)))
    }
}

/// An open task counts as cancelled in an asset that no longer wants it, so its status is not compared.
fn shows(status: &str, task: &Task) -> bool {
    if task.is_open() {
        task.is_trashed || status != "deleted"
    } else {
        status != "open"
            && task.has_object() == (status == "done")
            && task.is_trashed == (status == "deleted")
    }
}

/// As the API shows them for a new task.
fn file_and_prompt(team: &Team, id: TaskId) -> (Value, Value) {
    let asset =
        team.assets.iter().find(|asset| asset.versions.iter().any(|version| version.task == id)).unwrap();
    let prompt = Some(team.tasks[id].request[&Field::Content].as_str()).filter(|content| !is_image(content));
    (asset.file.as_str().into(), prompt.into())
}

fn items(array: &Value) -> &[Value] {
    array.as_array().unwrap()
}

fn text(string: &Value) -> &str {
    string.as_str().unwrap()
}
