//! A task and its results.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize, Serializer};
use sn17_core::state::{Prompt, Task, TaskRank, TaskState, Verdict};
use sn17_core::{Hotkey, TaskId, UnixMs, ss58};

use super::{DeliveryBody, Meshes, Problem, SharedResult, TryBody, WebhookState, timestamp};

/// The pictures of a result, by the names of their files.
pub const RESULT_PICTURES: [&str; 3] = ["front.png", "grid.png", "turntable.webp"];

/// The status of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// No miner has it yet.
    Queued,
    /// Miners work on it, or have done so. It may have results already.
    Running,
    /// It has ended with a result.
    Succeeded,
    /// It has ended without one.
    Failed,
    /// Its client has ended it.
    Cancelled,
}

/// Reads the name of a status.
#[must_use]
pub fn read_status(name: &str) -> Option<Status> {
    serde_json::from_value(name.into()).ok()
}

/// A task as its client sees it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TaskBody {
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
}

/// One miner's result for a task.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TaskResult {
    /// The miner's uid in the subnet; null if it is not registered there, as the miners of other validators may be.
    pub uid: Option<u16>,
    /// The miner's hotkey.
    pub hotkey: String,
    /// The miner's rating at that time; null if it is not registered.
    pub rating: Option<f64>,
    /// Whether this is the best result so far, or the result that a vote has preferred.
    pub best: bool,
    /// The score, at most 1.
    pub score: f64,
    /// Whether the score was made with synthetic model weights, and so says nothing about quality.
    pub synthetic: bool,
    /// The models that made the score: `original`, `open`, `synthetic` or `other`. Scores of different models cannot be compared.
    #[serde(default)]
    pub models: String,
    /// The components of the score. Null in lists, and if another validator scored the result.
    pub metrics: Option<Measured>,
    /// How the judge compared this result with the other results. Null without a comparison.
    pub comparison: Option<Comparison>,
    /// The size of the SPZ file in bytes.
    pub splat_bytes: u64,
    /// The URLs of the result's images.
    pub pictures: Pictures,
    /// The URLs of the result's splat. Null while the task is open, so that no miner can submit a copy.
    pub splats: Option<Splats>,
}

impl TaskResult {
    /// The addresses of its mesh, which the JSON of a task has as `meshes`; none while the task is open.
    #[must_use]
    pub fn meshes(&self) -> Option<Meshes> {
        Some(Meshes::in_folder(self.splats.as_ref()?.spz.rsplit_once('/')?.0))
    }
}

/// A result as it is written. [`TaskResult`] is released, and so gains no field.
#[derive(Serialize)]
struct WithMeshes<'a> {
    #[serde(flatten)]
    result: &'a TaskResult,
    meshes: Option<Meshes>,
}

fn with_meshes<S: Serializer>(results: &[TaskResult], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(results.iter().map(|result| WithMeshes { result, meshes: result.meshes() }))
}

/// What a score was computed from.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Measured {
    /// Agreement with the prompt.
    pub alignment: f64,
    /// Quality of the rendered views.
    pub iqa: f64,
    /// Perceptual similarity of neighbouring views. Model sets before `open-5` compute it by SSIM instead of LPIPS.
    pub lpips: f64,
    /// Structural similarity of neighbouring views.
    pub ssim: f64,
}

/// The outcome of the judge's comparison of a result with the other results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Comparison {
    /// It won its last comparison.
    Won,
    /// It drew.
    Drew,
    /// It lost.
    Lost,
    /// It is a copy of another miner's earlier result.
    Copy,
}

/// The URLs of a result's images.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Pictures {
    /// The front view, PNG.
    pub front: String,
    /// Four views, PNG.
    pub grid: String,
    /// One turn, animated WebP.
    pub turntable: String,
}

/// The URLs of a result's splat. +Y is up, except in `sog` and `splat`, whose viewers expect +Y to be down.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Splats {
    /// Niantic's SPZ version 2, which most engines read.
    #[serde(default)]
    pub spz_v2: String,
    /// Niantic's SPZ version 4.
    #[serde(default)]
    pub spz_v4: String,
    /// Binary glTF with `KHR_gaussian_splatting`.
    #[serde(default)]
    pub glb: String,
    /// SOG.
    #[serde(default)]
    pub sog: String,
    /// SPZ as miners send it: compressed with zstd.
    pub spz: String,
    /// PLY.
    pub ply: String,
    /// `.splat`, as many viewers read it.
    pub splat: String,
    /// The uncompressed content of the SPZ file, for viewers in browsers. The response may be encoded with zstd, which browsers
    /// decode automatically.
    pub unpacked: String,
}

/// The outcome of each task in one request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BatchReply {
    /// One item for each task, in the same order.
    pub items: Vec<BatchItem>,
}

/// An accepted task, or the reason for its rejection.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BatchItem {
    /// The task.
    pub task: Option<TaskBody>,
    /// Why the task was rejected.
    pub problem: Option<Problem>,
}

/// A page of a list of tasks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TaskPage {
    /// The tasks, the latest first.
    pub tasks: Vec<TaskBody>,
    /// The `cursor` of the next page. Null on the last page.
    pub next_cursor: Option<String>,
}

impl TaskBody {
    /// The body for a task whose state is that of the present, `ahead` the number of tasks before it in line, and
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
        results.sort_by(|(_, a), (_, b)| task.order(a, b));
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
        let (results, extras) = (results.collect(), task.extras());
        let tries = extras.webhook_tries.iter().map(TryBody::of).collect();
        Self {
            seed: extras.seed,
            kept: extras.kept.is_some(),
            share: extras.shared.map(SharedResult::of),
            deliveries: extras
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
        }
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

impl Measured {
    pub(crate) const fn of(verdict: &Verdict) -> Self {
        let metrics = verdict.metrics;
        Self { alignment: metrics.alignment, iqa: metrics.iqa, lpips: metrics.lpips, ssim: metrics.ssim }
    }
}

impl Pictures {
    pub(super) fn in_folder(folder: &str) -> Self {
        let [front, grid, turntable] = RESULT_PICTURES.map(|name| format!("{folder}/{name}"));
        Self { front, grid, turntable }
    }
}

impl Splats {
    pub(super) fn in_folder(folder: &str) -> Self {
        Self {
            spz_v2: format!("{folder}/splat.v2.spz"),
            spz_v4: format!("{folder}/splat.v4.spz"),
            glb: format!("{folder}/splat.glb"),
            sog: format!("{folder}/splat.sog"),
            spz: format!("{folder}/splat.spz"),
            ply: format!("{folder}/splat.ply"),
            splat: format!("{folder}/splat.splat"),
            unpacked: format!("{folder}/unpacked.spz"),
        }
    }
}
