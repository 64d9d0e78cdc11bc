//! CPU time from a generator's mesh to its score and its verified source mesh, by stage.
//!
//! `SN17_BENCH_MESH` names a GLB, `SN17_BENCH_PICTURE` its prompt image and `SN17_BENCH_PROMPT` its text prompt. Without them,
//! a ball is scored against a view of itself and against [`BALL_PROMPT`].

use std::{env, fs};

use anyhow::{Context as _, anyhow, ensure};
use cpu_time::ProcessTime;
use sn17_app::{LoadedPrompt, ScoringJob};
use sn17_core::policy::Policy;
use sn17_core::scoring::{MetricRules, PromptKind};
use sn17_core::settle::Finding;
use sn17_core::state::ModelSet;
use sn17_core::{Hotkey, TaskId};
use sn17_glb::source_mesh::glb_without_metadata;
use sn17_import::{Shading, encode_for_network, splats_of_glb};
use sn17_models::Choice;
use sn17_render::{CpuRenderer, Framed, RenderBudget, WHITE};
use sn17_score::manifest::Role;
use sn17_score::{
    Frames, ProviderChoice, Scorer, ScorerOptions, VIEW_COUNT, VIEW_SIZE_PX, VIEWS_BYTES, runtime,
};

use super::mesh_import::small_glb;
use super::score::models_folder;
use crate::contest::{Benchmark, Budget, Contest, Figure, Missing, Run};

/// It names a colour, for which the scorer embeds more texts.
const BALL_PROMPT: &str = "a bumpy ball with a red top";
const LPIPS_SHARE_MAX: f64 = 0.1;

macro_rules! figures {
    ($case:literal) => {
        &[
            stage(concat!("mesh_to_score.", $case, ".convert")),
            stage(concat!("mesh_to_score.", $case, ".prompt")),
            stage(concat!("mesh_to_score.", $case, ".unpack")),
            stage(concat!("mesh_to_score.", $case, ".render")),
            stage(concat!("mesh_to_score.", $case, ".models")),
            stage(concat!("mesh_to_score.", $case, ".pictures")),
            stage(concat!("mesh_to_score.", $case, ".original")),
            stage(concat!("mesh_to_score.", $case, ".all")),
            Figure {
                name: concat!("mesh_to_score.", $case, ".lpips_share"),
                unit: "of scoring",
                budget: Some(Budget::ValueMax(LPIPS_SHARE_MAX)),
            },
        ]
    };
}

pub(crate) const IMAGE: Benchmark =
    Benchmark { figures: figures!("image"), prepare: |_| prepare(PromptKind::Image, &Policy::on_demand()) };
pub(crate) const TEXT: Benchmark =
    Benchmark { figures: figures!("text"), prepare: |_| prepare(PromptKind::Text, &Policy::on_demand()) };
pub(crate) const COMPETITION: Benchmark = Benchmark {
    figures: figures!("competition"),
    prepare: |_| prepare(PromptKind::Text, &Policy::default()),
};

const fn stage(name: &'static str) -> Figure {
    Figure { name, unit: "CPU s", budget: None }
}

/// What both sides score.
#[derive(Clone)]
struct Case {
    glb: Vec<u8>,
    prompt: LoadedPrompt,
    looks_for_tricks: bool,
}

fn prepare(kind: PromptKind, policy: &Policy) -> anyhow::Result<Contest> {
    runtime::ensure_library().map_err(|error| Missing(format!("mesh_to_score: {error}")))?;
    let glb = file_named_by("SN17_BENCH_MESH").unwrap_or_else(small_glb)?;
    let (prompt, description) = prompt_for(kind, &glb)?;
    let note = format!(
        "the open set on a GLB of {} bytes for {description}, {}; baseline: the same again, so the ratio shows only noise",
        glb.len(),
        if policy.on_demand.is_some() { "on demand" } else { "in a competition" },
    );
    let case = Case { glb, prompt, looks_for_tricks: policy.looks_for_tricks() };
    Ok(Contest { variant: side(case.clone())?, baseline: side(case)?, note, is_judged: true })
}

fn side(case: Case) -> anyhow::Result<Run> {
    if !Choice::Set(ModelSet::Open).is_here() {
        return Err(Missing("mesh_to_score needs the open set; run `sn17 models get`".to_owned()).into());
    }
    let options = ScorerOptions { provider: ProviderChoice::Cpu, ..ScorerOptions::default() };
    let mut scorer = Scorer::load(&models_folder(None)?, &options)?;
    Ok(Box::new(move || case.run(&mut scorer)))
}

fn file_named_by(variable: &str) -> Option<anyhow::Result<Vec<u8>>> {
    let path = env::var_os(variable)?;
    Some(fs::read(&path).with_context(|| format!("cannot read {}, which {variable} names", path.display())))
}

fn view_of(glb: &[u8]) -> anyhow::Result<Vec<u8>> {
    let framed = Framed::new(&splats_of_glb(glb, Shading::WhereNeeded)?)?;
    Ok(sn17_render::render(&framed.scene, &framed.own_views()[0], WHITE, &RenderBudget::default())?
        .to_png()?)
}

/// The prompt and its description.
fn prompt_for(kind: PromptKind, glb: &[u8]) -> anyhow::Result<(LoadedPrompt, String)> {
    if kind == PromptKind::Text {
        let text = env::var("SN17_BENCH_PROMPT").unwrap_or_else(|_| BALL_PROMPT.to_owned());
        let description = format!("the new prompt `{text}`");
        return Ok((LoadedPrompt::Text(text), description));
    }
    let file = file_named_by("SN17_BENCH_PICTURE").unwrap_or_else(|| view_of(glb))?;
    Ok((LoadedPrompt::Image(file.into()), "a new image".to_owned()))
}

impl Case {
    fn run(&self, scorer: &mut Scorer) -> anyhow::Result<Vec<f64>> {
        let start = ProcessTime::now();
        let splat = encode_for_network(&splats_of_glb(&self.glb, Shading::WhereNeeded)?)?;
        let source_mesh = glb_without_metadata(&self.glb)?;
        let convert = start.elapsed().as_secs_f64();

        let job = ScoringJob {
            task: TaskId(0),
            hotkey: Hotkey([1; 32]),
            splat: splat.into(),
            prompt: self.prompt.clone(),
            rules: MetricRules::default(),
            wants_pictures: true,
            wants_likeness: self.looks_for_tricks,
            wants_neutral: false,
            looks_for_tricks: self.looks_for_tricks,
        };
        // The scorer embeds a prompt's texts as it needs them. What only a task's first result pays is the difference.
        scorer.forget_prompts();
        let [_, _, models_with_prompt, _] = time_stages(&job, scorer)?;
        let [unpack, render, models, pictures] = time_stages(&job, scorer)?;

        let start = ProcessTime::now();
        sn17_jobs::check_original(&source_mesh, &job.splat, &RenderBudget::default())
            .map_err(|reason| anyhow!(reason))?;
        let original = start.elapsed().as_secs_f64();

        let stages = [convert, models_with_prompt - models, unpack, render, models, pictures, original];
        let lpips_share = lpips_secs(scorer)? / (unpack + render + models + pictures);
        Ok(stages.into_iter().chain([stages.iter().sum(), lpips_share]).collect())
    }
}

/// The CPU times of unpacking, rendering, the models and the preview images.
fn time_stages(job: &ScoringJob, scorer: &mut Scorer) -> anyhow::Result<[f64; 4]> {
    let mut stages = Vec::new();
    let mut start = ProcessTime::now();
    let mut stage_done = || {
        stages.push(start.elapsed().as_secs_f64());
        start = ProcessTime::now();
    };
    let scored =
        sn17_jobs::measure_by_stage(job, RenderBudget::default(), &mut CpuRenderer, scorer, &mut stage_done)?;
    ensure!(matches!(scored.finding, Finding::Measured { .. }), "{:?}", scored.finding);
    if let Some(refusal) = scored.remarks.refusal.map(|breach| breach.words) {
        let advice = "name a mesh and a prompt that pass in SN17_BENCH_MESH and SN17_BENCH_PROMPT";
        return Err(Missing(format!("mesh_to_score: scoring stopped early ({refusal}); {advice}")).into());
    }
    Ok(stages[..].try_into()?)
}

/// The CPU time of the `lpips` graph for one result, which does not depend on what the views show.
fn lpips_secs(scorer: &mut Scorer) -> anyhow::Result<f64> {
    let count = scorer.manifest().models.lpips.views.len();
    let pixels = vec![u8::MAX; count * VIEWS_BYTES / VIEW_COUNT];
    let frames = Frames::new(&pixels, count, [VIEW_SIZE_PX; 2], scorer.provider())?;
    let start = ProcessTime::now();
    scorer.model(Role::Lpips)?.of_frames(&[Role::Lpips], &frames)?;
    Ok(start.elapsed().as_secs_f64())
}
