//! Times the stages of scoring on a built-in test object.

use std::mem;
use std::time::Instant;

use cpu_time::ProcessTime;
use serde::Serialize;
use sn17_app::{LoadedPrompt, ScoringJob};
use sn17_core::scoring::{MetricRules, Metrics, score};
use sn17_core::settle::Finding;
use sn17_core::state::ModelSet;
use sn17_core::{Hotkey, TaskId};
use sn17_render::{
    BBOX_DEFAULT, CpuRenderer, OWN_VIEWS, RenderBudget, Renderer, Views, WHITE, normalise, scoring_views,
};
use sn17_score::manifest::Role;
use sn17_score::{Frames, Manifest, PromptRef, Scorer, VIEW_COUNT, VIEW_SIZE_PX, VIEWS_BYTES, dot, ssim};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Splats, SpzDialect, encode_spz};

use crate::devices::graph_kind;
use crate::error::JobError;
use crate::measure::measure_by_stage;

const PROMPT: &str = "a red robot";
/// It shares no phrase with [`PROMPT`], so the scorer has not cached its embedding.
const UNSEEN_PHRASE: &str = "a wooden chair";

/// The result of scoring the test object.
#[derive(Debug, Serialize)]
pub(crate) struct Timing {
    pub(crate) model_version: String,
    pub(crate) synthetic: bool,
    pub(crate) graphs: &'static str,
    pub(crate) prompt: &'static str,
    pub(crate) splats: usize,
    /// The stages of one result, and their total.
    pub(crate) stages: Vec<Stage>,
    /// Each model and SSIM, timed separately.
    pub(crate) models: Vec<Stage>,
    pub(crate) metrics: Metrics,
    /// Between the prompt and the first view. It shows differences between devices that the alignment's upper limit hides.
    pub(crate) cosine: f32,
    pub(crate) score: f64,
}

#[derive(Debug, Serialize)]
pub(crate) struct Stage {
    pub(crate) name: &'static str,
    #[serde(skip)]
    pub(crate) label: String,
    pub(crate) wall_secs: f64,
    /// Of all threads together.
    pub(crate) cpu_secs: f64,
}

struct Stopwatch {
    wall: Instant,
    cpu: ProcessTime,
}

impl Stopwatch {
    fn start() -> Self {
        Self { wall: Instant::now(), cpu: ProcessTime::now() }
    }

    fn stage(&self, name: &'static str, label: impl Into<String>) -> Stage {
        let (wall_secs, cpu_secs) = (self.wall.elapsed().as_secs_f64(), self.cpu.elapsed().as_secs_f64());
        Stage { name, label: label.into(), wall_secs, cpu_secs }
    }
}

impl Timing {
    /// Scores the test object twice. The first run compiles the GPU's kernels and caches the prompt's embeddings.
    pub(crate) fn measure(
        renderer: &mut dyn Renderer,
        scorer: &mut Scorer,
        budget: RenderBudget,
    ) -> Result<Self, JobError> {
        let splats = object(PROMPT, Quality::Intact, 1);
        let job = test_job(&splats)?;
        time_job(&job, budget, renderer, scorer)?;
        let (stages, metrics) = time_job(&job, budget, renderer, scorer)?;
        let scene = normalise(&splats, BBOX_DEFAULT).map_err(about_test_object)?;
        // Rendered on the CPU, so that the cosine depends only on the device of the models.
        let views = CpuRenderer.views(&scene, &scoring_views(), WHITE, &budget)?;
        let (models, first_view) = time_models(&views, scorer)?;
        let prompt = scorer.embedding(PromptRef::Text(PROMPT))?;
        Ok(Self {
            model_version: scorer.version().to_owned(),
            synthetic: scorer.is_synthetic(),
            graphs: graph_kind(scorer),
            prompt: PROMPT,
            splats: splats.positions.len(),
            stages,
            models,
            metrics,
            cosine: dot(&first_view, &prompt),
            score: score(&metrics, &job.rules),
        })
    }
}

fn about_test_object(reason: impl ToString) -> JobError {
    JobError::TestObject(reason.to_string())
}

/// As on an on-demand network, where no anti-cheating rule can end the job before all models have run.
fn test_job(splats: &Splats) -> Result<ScoringJob, JobError> {
    Ok(ScoringJob {
        task: TaskId(0),
        hotkey: Hotkey([0; 32]),
        splat: encode_spz(splats, SpzDialect::Network, 1).map_err(about_test_object)?.into(),
        prompt: LoadedPrompt::Text(PROMPT.to_owned()),
        rules: MetricRules::default(),
        wants_pictures: true,
        wants_likeness: false,
        wants_neutral: false,
        looks_for_tricks: false,
    })
}

fn time_job(
    job: &ScoringJob,
    budget: RenderBudget,
    renderer: &mut dyn Renderer,
    scorer: &mut Scorer,
) -> Result<(Vec<Stage>, Metrics), JobError> {
    const STAGES: [(&str, &str); 4] = [
        ("decode", "decode"),
        ("render", "render"),
        ("models", "models and SSIM"),
        ("previews", "preview images"),
    ];
    let mut stages = Vec::new();
    let (total, mut current) = (Stopwatch::start(), Stopwatch::start());
    let mut stage_done = || {
        let (name, label) = STAGES[stages.len()];
        stages.push(mem::replace(&mut current, Stopwatch::start()).stage(name, label));
    };
    let scored = measure_by_stage(job, budget, renderer, scorer, &mut stage_done)?;
    stages.push(total.stage("total", "total"));
    match scored.finding {
        Finding::Measured { metrics, .. } => Ok((stages, metrics)),
        Finding::Invalid { reason } | Finding::Failed { reason } => Err(about_test_object(reason)),
    }
}

/// Also returns the embedding of the first view.
fn time_models(views: &Views, scorer: &mut Scorer) -> Result<(Vec<Stage>, Vec<f32>), JobError> {
    let stopwatch = Stopwatch::start();
    scorer.embedding(PromptRef::Text(UNSEEN_PHRASE))?;
    let label = format!("{}, 1 phrase", model_name(scorer.manifest(), Role::ClipText));
    let mut stages = vec![stopwatch.stage(Role::ClipText.name(), label)];

    let mut first_view = Vec::new();
    for role in [Role::ClipImage, Role::Iqa, Role::Lpips] {
        let count = view_count(scorer.manifest(), role);
        let pixels = &views.pixels[..count * (VIEWS_BYTES / VIEW_COUNT)];
        let label = format!("{}, {count} views", model_name(scorer.manifest(), role));
        let stopwatch = Stopwatch::start();
        let frames = Frames::new(pixels, count, [VIEW_SIZE_PX; 2], scorer.provider())?;
        let outputs = scorer.model(role)?.of_frames(&[role], &frames)?.concat();
        stages.push(stopwatch.stage(role.name(), label));
        if role == Role::ClipImage {
            first_view = outputs[..outputs.len() / count].to_vec();
        }
    }

    let stopwatch = Stopwatch::start();
    let label = if scorer.manifest().tricks.is_some() {
        format!("SSIM, {} pair of views", ssim::of_pair(&views.pixels).len())
    } else {
        format!("SSIM, {} pairs of views", ssim::of_scoring_views(&views.pixels).len())
    };
    stages.push(stopwatch.stage("ssim", label));
    Ok((stages, first_view))
}

/// How many views of a result a model usually gets.
fn view_count(manifest: &Manifest, role: Role) -> usize {
    let listed = manifest.models.get(role).views.len();
    if role == Role::Iqa && manifest.tricks.is_some() {
        OWN_VIEWS
    } else if listed == 0 {
        VIEW_COUNT
    } else {
        listed
    }
}

fn model_name(manifest: &Manifest, role: Role) -> &'static str {
    match (role, manifest.set() == ModelSet::Open) {
        (Role::ClipText, true) => "SigLIP text",
        (Role::ClipText, false) => "text model",
        (Role::ClipImage, true) => "SigLIP image",
        (Role::ClipImage, false) => "image model",
        (Role::Iqa | Role::ImageImage, true) => "DINOv2",
        (Role::Iqa | Role::ImageImage, false) => "quality model",
        (Role::Lpips, _) => "LPIPS",
    }
}
