//! The manifest of an export, as JSON and as CSV. Every path is relative to the export folder.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sn17_teams::model::batch::responses::{AssetBody, BatchSummary};
use sn17_wire::v1::{ChoiceBody, Cost, Status, TaskReply, Warning};

use super::catalogue::Catalogue;
use crate::spreadsheet::csv_of;

/// Increases if a field is removed or changes its meaning.
const FORMAT: u32 = 1;

#[rustfmt::skip]
const COLUMNS: [&str; 32] = [
    "name", "prompt", "tags", "status", "batch_name", "version", "current", "generator", "best", "rejected", "score", "synthetic",
    "seed", "source_mesh", "splat", "preview", "generated_image", "images", "options", "requester", "created_at", "paid_calls",
    "usd", "votes", "trashed_at", "failure", "missing", "from_earlier_export", "folder", "id", "asset", "batch",
];

/// A task and its files. The journal stores this type, so a new field needs a default.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct TaskRecord {
    pub(super) id: String,
    name: Option<String>,
    prompt: Option<String>,
    tags: Vec<String>,
    status: Status,
    failure: Option<String>,
    requester: Option<String>,
    created_at: String,
    ended_at: Option<String>,
    /// The seed in the request. Each result has the seed that its generator received.
    seed: Option<u32>,
    options: BTreeMap<String, Value>,
    cost: Option<Cost>,
    votes: Vec<ChoiceBody>,
    warnings: Vec<Warning>,
    batch: Option<String>,
    batch_name: Option<String>,
    asset: Option<String>,
    version: Option<u32>,
    /// Whether the task is its asset's current version.
    current: Option<bool>,
    trashed_at: Option<String>,
    trashed_by: Option<String>,
    pub(super) folder: String,
    /// The input images, by view. A single image is the `front`.
    pub(super) images: BTreeMap<String, String>,
    /// Best first, and rejected results last.
    pub(super) results: Vec<ResultRecord>,
    /// A message for each file that could not be downloaded.
    pub(super) missing: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct ResultRecord {
    pub(super) generator: String,
    pub(super) hotkey: String,
    pub(super) best: bool,
    /// Why the network rejected the result.
    pub(super) rejected: Option<String>,
    pub(super) score: Option<f64>,
    pub(super) synthetic: bool,
    pub(super) seed: Option<u32>,
    pub(super) source_mesh: Option<String>,
    pub(super) splat: Option<String>,
    pub(super) preview: Option<String>,
    pub(super) generated_image: Option<String>,
}

#[derive(Debug, Serialize)]
pub(super) struct Manifest<'a> {
    format: u32,
    /// Whether the run reached every task, and got every file.
    complete: bool,
    tasks: Vec<ListedTask<'a>>,
    batches: Vec<&'a BatchSummary>,
    assets: Vec<&'a AssetBody>,
}

#[derive(Debug, Serialize)]
struct ListedTask<'a> {
    #[serde(flatten)]
    record: &'a TaskRecord,
    /// Whether the library no longer lists the task. Its files stay in the folder, so they still need their description.
    from_earlier_export: bool,
}

impl TaskRecord {
    /// A record without files.
    pub(super) fn new(task: &TaskReply, catalogue: &Catalogue, folder: String) -> Self {
        Self {
            id: task.id.clone(),
            name: task.name.clone(),
            prompt: task.prompt.clone(),
            tags: task.tags.clone(),
            status: task.status,
            failure: task.failure.clone(),
            requester: task.asked_by.clone(),
            created_at: task.created_at.clone(),
            ended_at: task.ended_at.clone(),
            seed: task.seed,
            options: task.options.clone(),
            cost: task.cost,
            votes: task.choices.clone(),
            warnings: task.warnings.clone(),
            batch: task.batch.clone(),
            batch_name: catalogue.batch_of(task).map(|batch| batch.name.clone()),
            asset: task.asset.clone(),
            version: task.version,
            current: catalogue.asset_of(task).map(|asset| asset.current == task.version),
            trashed_at: task.trashed_at.clone(),
            trashed_by: task.trashed_by.clone(),
            folder,
            images: BTreeMap::new(),
            results: Vec::new(),
            missing: Vec::new(),
        }
    }

    /// Such as `ann: prefer meshy`.
    fn describe_vote(&self, vote: &ChoiceBody) -> String {
        let preferred = self.results.iter().find(|result| Some(&result.hotkey) == vote.hotkey.as_ref());
        let generator = preferred.map_or("", |result| &result.generator);
        let verdict = json!(vote.verdict);
        format!("{}: {} {generator}", vote.by, verdict.as_str().unwrap_or_default()).trim_end().to_owned()
    }
}

impl<'a> Manifest<'a> {
    /// `exported` has the ids of this run's tasks, or is None if the run has stopped early.
    pub(super) fn new(
        records: impl Iterator<Item = &'a TaskRecord>,
        catalogue: &'a Catalogue,
        exported: Option<&BTreeSet<String>>,
    ) -> Self {
        let listed: BTreeSet<&String> =
            exported.map_or_else(|| catalogue.task_ids.iter().collect(), BTreeSet::from_iter);
        let mut tasks: Vec<ListedTask<'a>> = records
            .map(|record| ListedTask { record, from_earlier_export: !listed.contains(&record.id) })
            .collect();
        tasks.sort_by_key(|task| &task.record.created_at);
        let has_all_files =
            tasks.iter().all(|task| task.from_earlier_export || task.record.missing.is_empty());
        Self {
            format: FORMAT,
            complete: exported.is_some() && has_all_files,
            tasks,
            batches: catalogue.batches.values().collect(),
            assets: catalogue.assets.values().collect(),
        }
    }

    pub(super) fn to_csv(&self) -> anyhow::Result<Vec<u8>> {
        csv_of(&COLUMNS, self.tasks.iter().flat_map(ListedTask::rows))
    }
}

impl ListedTask<'_> {
    /// One row for each result, or one row for a task without results.
    fn rows(&self) -> Vec<Value> {
        let record = self.record;
        let mut task = json!(self);
        task["images"] = record.images.values().cloned().collect();
        task["options"] = json!((!record.options.is_empty()).then(|| json!(record.options).to_string()));
        task["votes"] = record.votes.iter().map(|vote| record.describe_vote(vote)).collect();
        let mut rows: Vec<Value> = record.results.iter().map(|result| merged(&task, json!(result))).collect();
        if rows.is_empty() {
            rows.push(task);
        }
        // Only a task's first row has the cost, so that the column's sum is the bill.
        rows[0]["paid_calls"] = json!(record.cost.map(|cost| cost.calls));
        rows[0]["usd"] = json!(record.cost.and_then(sn17_teams::model::cost::complete_usd));
        rows
    }
}

fn merged(task: &Value, result: Value) -> Value {
    let mut row = task.clone();
    if let (Some(row), Value::Object(result)) = (row.as_object_mut(), result) {
        row.extend(result);
    }
    row
}
