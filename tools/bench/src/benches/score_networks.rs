//! Splats a second that the scorer measures, compared with ONNX Runtime alone on the same graphs and views.

use std::env;
use std::time::Instant;

use ort::session::Session;
use ort::session::builder::GraphOptimizationLevel;
use ort::value::TensorRef;
use sn17_render::{BBOX_DEFAULT, RenderBudget, WHITE, scoring_views};
use sn17_render::{CpuRenderer, Renderer as _};
use sn17_score::manifest::{File, Manifest, Role};
use sn17_score::{PromptRef, Scorer, ScorerOptions, VIEW_COUNT, VIEW_SIZE_PX, VIEWS_BYTES, runtime, ssim};

use super::render_cpu;
use super::score::models_folder;
use crate::contest::{Benchmark, Budget, Contest, Figure, Missing, Size};

pub(crate) const BENCHMARK: Benchmark = Benchmark {
    figures: &[Figure { name: "score.networks", unit: "splats/s", budget: Some(Budget::RatioMin(0.9)) }],
    prepare,
};

/// Splats in each run.
const SPLATS: usize = 3;

fn prepare(_: Size) -> anyhow::Result<Contest> {
    runtime::ensure_library().map_err(|error| Missing(format!("score.networks: {error}")))?;
    let folder = models_folder(env::var_os("SN17_MODELS"))?;
    let (splats, source) = render_cpu::splats()?;
    let scene = sn17_render::normalise(&splats, BBOX_DEFAULT)?;
    let views = CpuRenderer.views(&scene, &scoring_views(), WHITE, &RenderBudget::default())?.pixels;
    let mut scorer = Scorer::load(&folder, &ScorerOptions::default())?;
    let manifest = scorer.manifest().clone();
    let mut alone = Alone::load(&folder, &manifest, &views)?;
    // The prompt's embedding is remembered, as that of a task is.
    scorer.metrics(&views, PromptRef::Text("a hamburger"))?;
    let note =
        format!("{source}, models {}; baseline: SSIM and the graphs, one after the other", manifest.version);
    let same_views = views.clone();
    Ok(Contest {
        variant: Box::new(move || {
            let start = Instant::now();
            for _ in 0..SPLATS {
                scorer.metrics(&views, PromptRef::Text("a hamburger"))?;
            }
            Ok(vec![per_second(start)])
        }),
        baseline: Box::new(move || {
            let start = Instant::now();
            for _ in 0..SPLATS {
                // The scorer computes it too, and without a spare core that takes time from the networks.
                std::hint::black_box(ssim::of_scoring_views(&same_views));
                alone.run()?;
            }
            Ok(vec![per_second(start)])
        }),
        note,
        is_judged: !manifest.synthetic,
    })
}

#[expect(clippy::cast_precision_loss, reason = "a few are exact")]
fn per_second(start: Instant) -> f64 {
    SPLATS as f64 / start.elapsed().as_secs_f64()
}

/// One session for each graph, with the name of its input and the views that it looks at.
struct Alone(Vec<(Session, String, Vec<u8>)>);

impl Alone {
    fn load(folder: &std::path::Path, manifest: &Manifest, views: &[u8]) -> anyhow::Result<Self> {
        let mut seen: Vec<&File> = Vec::new();
        let mut sessions = Vec::new();
        for role in [Role::ClipImage, Role::Iqa, Role::Lpips] {
            let model = manifest.models.get(role);
            if seen.contains(&&model.file) {
                continue;
            }
            seen.push(&model.file);
            let environment = runtime::environment()?;
            let load = || -> Result<Session, ort::Error> {
                Session::builder(&environment)?
                    .with_optimization_level(GraphOptimizationLevel::All)?
                    .with_intra_threads(ScorerOptions::default().intra_threads.get())?
                    .commit_from_file(folder.join(&model.file.name))
            };
            let session = load()?;
            let all: Vec<usize> = (0..VIEW_COUNT).collect();
            let chosen = if model.views.is_empty() { &all } else { &model.views };
            let bytes = VIEWS_BYTES / VIEW_COUNT;
            let pixels = chosen.iter().flat_map(|view| &views[view * bytes..(view + 1) * bytes]);
            sessions.push((session, model.inputs[0].name.clone(), pixels.copied().collect()));
        }
        Ok(Self(sessions))
    }

    fn run(&mut self) -> anyhow::Result<()> {
        for (session, input, pixels) in &mut self.0 {
            let shape = [pixels.len() * VIEW_COUNT / VIEWS_BYTES, VIEW_SIZE_PX, VIEW_SIZE_PX, 3];
            let frames = TensorRef::from_array_view((shape, &**pixels))?;
            std::hint::black_box(session.run(vec![(input.as_str(), frames)])?);
        }
        Ok(())
    }
}
