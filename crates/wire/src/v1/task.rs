//! A task's status and its results.

use serde::{Deserialize, Serialize};
use sn17_core::state::Verdict;

use super::Meshes;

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
