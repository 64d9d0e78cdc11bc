//! A task as the API returns it. [`TaskReply`] defines both the JSON and the `OpenAPI` schema, so add new fields there.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize, Serializer};
use sn17_core::state::{Prompt, Retention, Task, TaskRank, TaskState, Verdict};
use sn17_core::task::order::Merits;
use sn17_core::{Hotkey, TaskId, UnixMs, ss58};

use super::choices::ChoiceBody;
use super::generators::Cost;
use super::meshes::Original;
use super::task::{Comparison, Measured, Pictures, Splats, Status, TaskResult};
use super::waiting::Waiting;
use super::warning::Warning;
use super::{DeliveryBody, Meshes, Problem, SharedResult, TryBody, WebhookState, timestamp};

/// A task as its client sees it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
// Generated clients depend on this name.
#[cfg_attr(feature = "openapi", schema(as = TaskBody))]
pub struct TaskReply {
    /// The task's id.
    pub id: String,
    /// The task's URL.
    pub url: String,
    /// The task's status. `succeeded`, `failed` and `cancelled` are final.
    pub status: Status,
    /// The text prompt. Null for an image prompt.
    pub prompt: Option<String>,
    /// The URL of the prompt image. Null for a text prompt.
    pub image: Option<String>,
    /// When the task was created.
    pub created_at: String,
    /// When the task ended.
    pub ended_at: Option<String>,
    /// When the task and its files are deleted. Null while the task is open, and in the library.
    pub expires_at: Option<String>,
    /// The task's position in the queue, starting at 1. Null once a miner has the task, and on hosts that do not track
    /// positions.
    pub position: Option<u64>,
    /// The number of miners that may generate a result.
    pub wanted_results: u8,
    /// The number of miners that are working on the task.
    pub miners_at_work: usize,
    /// Why the task failed.
    pub failure: Option<String>,
    /// The results so far, best first.
    #[serde(serialize_with = "with_meshes")]
    pub results: Vec<TaskResult>,
    /// The seed that the miners get, if the request had one.
    #[cfg_attr(feature = "openapi", schema(format = Int64))]
    pub seed: Option<u32>,
    /// Whether the task is kept beyond the usual lifetime.
    #[serde(default)]
    pub kept: bool,
    /// The task's shared result.
    pub share: Option<SharedResult>,
    /// The files that go to the client's own storage.
    #[serde(default)]
    pub deliveries: Vec<DeliveryBody>,
    /// The webhook and its delivery attempts. Null in the webhook's own body.
    pub webhook: Option<WebhookState>,
    /// The results that were rejected. Only on an on-demand network, and not in lists.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refused: Vec<RefusedResult>,
    /// The names of the task's miners, by hotkey. Only on an on-demand network.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub miner_names: BTreeMap<String, String>,
    /// The source meshes, by the hotkeys of their results. Not in lists.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub originals: BTreeMap<String, Original>,
    /// What an open task is waiting for. Only on an on-demand network.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<Waiting>,
    /// The name that a client gave the task.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub name: Option<String>,
    /// The task's tags.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// The owner of the API key that requested the task. Only on an on-demand network.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub asked_by: Option<String>,
    /// The names of the miners to which the request restricted the task.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub miners: Vec<String>,
    /// The seed that each miner received, by hotkey. Only in the library.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    // Generated clients would overflow a signed 32-bit integer.
    #[cfg_attr(feature = "openapi", schema(value_type = BTreeMap<String, u64>))]
    pub seeds: BTreeMap<String, u32>,
    /// The task's cost so far. Absent without a paid call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Cost))]
    pub cost: Option<Cost>,
    /// The votes on the task's results, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<ChoiceBody>,
    /// The hotkey of the result that a vote most recently preferred. That result is the task's best result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub preferred: Option<String>,
    /// The hotkey of the best result before any vote. Absent without votes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub judges_best: Option<String>,
    /// Whether the judge cannot distinguish the best result from another result.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub too_close: bool,
    /// What was substituted, thinned or dropped. Only on an on-demand network.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
    /// The id of the asset in which this task is a version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub asset: Option<String>,
    /// The task's version number in that asset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub version: Option<u32>,
    /// The id of that asset's batch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub batch: Option<String>,
    /// When the task was moved to the trash.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub trashed_at: Option<String>,
    /// The owner of the API key that moved the task to the trash.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub trashed_by: Option<String>,
    /// When the task is deleted from the trash.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub purge_at: Option<String>,
    /// The URLs of the task's input images, by view: `front`, `left`, `back` or `right`. Absent unless the task has several views.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub views: BTreeMap<String, String>,
    /// The generator options in the request.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub options: BTreeMap<String, serde_json::Value>,
    /// The URLs of the images that miners generated from the text prompt, by hotkey.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub generated_images: BTreeMap<String, String>,
}

/// A result that the network has rejected. The client can still download it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RefusedResult {
    /// The miner's hotkey.
    pub hotkey: String,
    /// Why the result was rejected.
    pub reason: String,
    /// Null if the result could not be rendered.
    pub score: Option<f64>,
    /// Whether synthetic models made the score, which then means nothing.
    pub synthetic: bool,
    /// The URL of the file as the miner submitted it.
    pub file: String,
    /// Null if the result could not be rendered.
    pub pictures: Option<Pictures>,
    /// Null if the result could not be rendered.
    pub splats: Option<Splats>,
    /// The source mesh, if the generator returned one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub original: Option<Original>,
}

impl TaskReply {
    /// The reply for a task whose state is that of the present, `ahead` the number of tasks before it in line, and
    /// `verdicts` those on its results.
    #[must_use]
    pub fn new(
        id: TaskId,
        task: &Task,
        expires: Option<UnixMs>,
        ahead: Option<u64>,
        verdicts: &BTreeMap<Hotkey, Verdict>,
    ) -> Self {
        let url = format!("/v1/tasks/{id}");
        let (ended, failure) = (task.state.ended(), task.state.failure().map(str::to_owned));
        let (prompt, image) = match &task.prompt {
            Prompt::Text(text) => (Some(text.clone()), None),
            Prompt::Image { .. } => (None, Some(format!("{url}/image"))),
        };
        let has_splats = ended.is_some();
        let mut results: Vec<(usize, &sn17_core::state::TaskResult)> =
            task.results.iter().enumerate().collect();
        results.sort_by(|(_, a), (_, b)| task.order(a, b, &Merits::SCORES));
        let results = results.into_iter().enumerate().map(|(rank, (index, result))| {
            let folder = format!("{url}/results/{}", index + 1);
            let (uid, rating) = result.registration().unzip();
            TaskResult {
                uid,
                hotkey: ss58::encode(&task.maker(result)),
                rating,
                best: rank == 0,
                score: result.score,
                synthetic: result.synthetic,
                models: result.models.name().to_owned(),
                metrics: verdicts.get(&result.hotkey).map(Measured::of),
                comparison: comparison(result.standing),
                splat_bytes: result.bytes,
                pictures: Pictures::in_folder(&folder),
                splats: has_splats.then(|| Splats::in_folder(&folder)),
            }
        });
        let results = results.collect();
        let tries = task.webhook_tries.iter().map(TryBody::of).collect();
        Self {
            seed: task.seed,
            kept: task.retention != Retention::Expires,
            share: task.shared.map(SharedResult::of),
            deliveries: task
                .deliveries
                .iter()
                .map(|delivery| DeliveryBody::of(delivery, &task.state))
                .collect(),
            webhook: task.webhook.as_ref().map(|webhook| WebhookState { url: webhook.url.clone(), tries }),
            status: status(task),
            prompt,
            image,
            created_at: timestamp(task.created),
            ended_at: ended.map(timestamp),
            expires_at: expires.map(timestamp),
            position: ahead.map(|ahead| ahead + 1),
            wanted_results: task.copies,
            miners_at_work: if has_splats { 0 } else { at_work(task) },
            failure,
            results,
            id: id.to_string(),
            url,
            refused: Vec::new(),
            miner_names: BTreeMap::new(),
            originals: BTreeMap::new(),
            waiting: None,
            name: None,
            tags: Vec::new(),
            asked_by: None,
            miners: Vec::new(),
            seeds: BTreeMap::new(),
            cost: None,
            choices: Vec::new(),
            preferred: None,
            judges_best: None,
            too_close: false,
            warnings: Vec::new(),
            asset: None,
            version: None,
            batch: None,
            trashed_at: None,
            trashed_by: None,
            purge_at: None,
            views: BTreeMap::new(),
            options: BTreeMap::new(),
            generated_images: BTreeMap::new(),
        }
    }

    /// Gives the addresses of splats also while the task is open.
    pub fn offer_splats(&mut self, task: &Task) {
        for number in 1..=task.results.len() {
            let folder = format!("{}/results/{number}", self.url);
            let pictures = Pictures::in_folder(&folder);
            if let Some(result) = self.results.iter_mut().find(|result| result.pictures == pictures) {
                result.splats = Some(Splats::in_folder(&folder));
            }
        }
    }

    /// Adds the refused result of the task's miner with this number.
    pub fn add_refused(&mut self, number: usize, hotkey: &Hotkey, reason: &str, verdict: Option<&Verdict>) {
        let folder = format!("{}/refused/{number}", self.url);
        let splats = Splats::in_folder(&folder);
        self.refused.push(RefusedResult {
            hotkey: ss58::encode(hotkey),
            reason: reason.to_owned(),
            score: verdict.map(|verdict| verdict.score),
            synthetic: verdict.is_some_and(|verdict| verdict.synthetic),
            file: splats.spz.clone(),
            pictures: verdict.map(|_| Pictures::in_folder(&folder)),
            splats: verdict.map(|_| splats),
            original: None,
        });
    }
}

/// Who has the task and has not finished.
fn at_work(task: &Task) -> usize {
    let miners = task.holders.iter().filter(|holder| !holder.finished).count();
    miners + task.loans.iter().filter(|loan| !loan.finished).count()
}

/// How far a task is whose state is that of the present.
fn status(task: &Task) -> Status {
    match &task.state {
        TaskState::Open if task.holders.is_empty() && task.loans.is_empty() => Status::Queued,
        TaskState::Open => Status::Running,
        TaskState::Success { .. } => Status::Succeeded,
        TaskState::Cancelled { .. } => Status::Cancelled,
        TaskState::Failure { .. } => Status::Failed,
    }
}

const fn comparison(standing: TaskRank) -> Option<Comparison> {
    match standing {
        TaskRank::Won => Some(Comparison::Won),
        TaskRank::Drew => Some(Comparison::Drew),
        TaskRank::Lost => Some(Comparison::Lost),
        TaskRank::Duplicate => Some(Comparison::Copy),
        TaskRank::NotJudged => None,
    }
}

/// A result as it is written, with the addresses of its mesh.
#[derive(Serialize)]
struct WithMeshes<'a> {
    #[serde(flatten)]
    result: &'a TaskResult,
    meshes: Option<Meshes>,
}

fn with_meshes<S: Serializer>(results: &[TaskResult], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(results.iter().map(|result| WithMeshes { result, meshes: result.meshes() }))
}

/// A page of a list of tasks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TaskPage {
    /// The tasks, the latest first.
    pub tasks: Vec<TaskReply>,
    /// The `cursor` of the next page. Null on the last page.
    pub next_cursor: Option<String>,
}

/// An accepted task, or the reason for its rejection.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BatchItem {
    /// The task.
    pub task: Option<TaskReply>,
    /// Why the task was rejected.
    pub problem: Option<Problem>,
}

/// The outcome of each task in one request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BatchReply {
    /// One item for each task, in the same order.
    pub items: Vec<BatchItem>,
}
