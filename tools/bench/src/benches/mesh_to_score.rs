//! CPU time from a generator's mesh to its score and its checked original, by stage: on demand, and in a competition.
//!
//! `SN17_BENCH_MESH` names a GLB and `SN17_BENCH_PICTURE` its prompt. Without them a ball is scored against a view of itself.

use std::cell::RefCell;
use std::io::Cursor;
use std::rc::Rc;
use std::{env, fs};

use anyhow::{Context as _, anyhow, ensure};
use cpu_time::ProcessTime;
use image::{ImageFormat, RgbaImage};
use sn17_app::{LoadedPrompt, ScoringJob};
use sn17_core::policy::OnDemandRules;
use sn17_core::regime::Regime;
use sn17_core::scoring::MetricRules;
use sn17_core::settle::Finding;
use sn17_core::{Hotkey, TaskId};
use sn17_render::{CpuRenderer, Framed, RenderBudget, WHITE};
use sn17_score::{PromptRef, Scorer, ScorerOptions, runtime};
use sn17_splat_file::{Shading, encode_for_network, glb_without_metadata, splats_of_glb};

use super::mesh_import::small_glb;
use super::score::models_folder;
use crate::contest::{Benchmark, Contest, Figure, Missing, Run, Size};

pub(crate) const BENCHMARK: Benchmark = Benchmark {
    figures: &[
        stage("mesh_to_score.convert"),
        stage("mesh_to_score.prompt"),
        stage("mesh_to_score.unpack"),
        stage("mesh_to_score.render"),
        stage("mesh_to_score.models"),
        stage("mesh_to_score.pictures"),
        stage("mesh_to_score.original"),
        stage("mesh_to_score.all"),
    ],
    prepare,
};

const fn stage(name: &'static str) -> Figure {
    Figure { name, unit: "CPU s", budget: None }
}

/// What both sides share.
struct Way {
    glb: Vec<u8>,
    picture: RgbaImage,
    scorer: Scorer,
    runs: u16,
}

fn prepare(_: Size) -> anyhow::Result<Contest> {
    runtime::ensure_library().map_err(|error| Missing(format!("mesh_to_score: {error}")))?;
    let scorer = Scorer::load(&models_folder(env::var_os("SN17_MODELS"))?, &ScorerOptions::default())?;
    let glb = file_named_by("SN17_BENCH_MESH").unwrap_or_else(small_glb)?;
    let picture = file_named_by("SN17_BENCH_PICTURE").unwrap_or_else(|| view_of(&glb))?;
    let picture =
        image::load_from_memory(&picture).context("SN17_BENCH_PICTURE names no picture")?.into_rgba8();
    let note = format!(
        "a GLB of {} bytes for a new picture, models {}, on demand; baseline: in a competition, which stops early at a trick",
        glb.len(),
        scorer.version()
    );
    let way = Rc::new(RefCell::new(Way { glb, picture, scorer, runs: 0 }));
    let side = |on_demand| -> Run {
        let way = Rc::clone(&way);
        Box::new(move || way.borrow_mut().run(&Regime::new(on_demand)))
    };
    Ok(Contest { variant: side(Some(OnDemandRules::default())), baseline: side(None), note, is_judged: true })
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

impl Way {
    /// Changes a pixel of the picture, so that the scorer does not remember it, and returns it as PNG.
    fn new_picture(&mut self) -> anyhow::Result<Vec<u8>> {
        self.runs += 1;
        self.picture.get_pixel_mut(0, 0).0[..2].copy_from_slice(&self.runs.to_le_bytes());
        let mut png = Vec::new();
        self.picture.write_to(&mut Cursor::new(&mut png), ImageFormat::Png)?;
        Ok(png)
    }

    fn run(&mut self, regime: &Regime) -> anyhow::Result<Vec<f64>> {
        let prompt = LoadedPrompt::Image(self.new_picture()?.into());
        let budget = RenderBudget::default();
        let mut stages = Vec::new();
        let mut start = ProcessTime::now();
        let mut stage_done = || {
            stages.push(start.elapsed().as_secs_f64());
            start = ProcessTime::now();
        };

        let splat = encode_for_network(&splats_of_glb(&self.glb, Shading::WhereNeeded)?)?;
        let original = glb_without_metadata(&self.glb)?;
        stage_done();

        // Only the first of a task's results pays for this.
        self.scorer.subject(PromptRef::Image {
            rgba: self.picture.as_raw(),
            width: self.picture.width() as usize,
            height: self.picture.height() as usize,
        })?;
        stage_done();

        let job = ScoringJob {
            task: TaskId(0),
            hotkey: Hotkey([1; 32]),
            splat: splat.into(),
            prompt,
            rules: MetricRules::default(),
            wants_pictures: true,
            wants_likeness: regime.looks_for_tricks(),
            looks_for_tricks: regime.looks_for_tricks(),
        };
        let scored =
            sn17_jobs::measure_by_stage(&job, budget, &mut CpuRenderer, &mut self.scorer, &mut stage_done)?;
        ensure!(matches!(scored.finding, Finding::Measured { .. }), "{:?}", scored.finding);

        sn17_jobs::check_original(&original, &job.splat, &budget).map_err(|reason| anyhow!(reason))?;
        stage_done();

        stages.push(stages.iter().sum());
        Ok(stages)
    }
}
