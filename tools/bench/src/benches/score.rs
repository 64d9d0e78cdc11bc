//! Submissions a second through the scoring process, compared with one after the other as the original network scores
//! them.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use sn17_app::{LoadedPrompt, Scorer as _, ScoringJob};
use sn17_core::scoring::MetricRules;
use sn17_core::settle::Finding;
use sn17_core::state::ModelSet;
use sn17_core::{Hotkey, TaskId};
use sn17_jobs::{ChildArgs, DeviceArgs, ScoringProcess};
use sn17_models::Choice;
use sn17_render::{BBOX_DEFAULT, RenderBudget, Renderer, WHITE, scoring_views};
use sn17_score::manifest::{Manifest, Role};
use sn17_score::{
    Frames, LoadedModel, Provider, Tokenizer, VIEW_COUNT, VIEW_SIZE_PX, VIEWS_BYTES, runtime, ssim,
};
use sn17_splat::{Limits, SpzDialect};
use tokio::task::JoinSet;

use super::render_cpu;
use crate::contest::{Benchmark, Contest, Figure, Missing, Size};
use crate::load;

pub(crate) const BENCHMARK: Benchmark = Benchmark {
    figures: &[Figure { name: "score.throughput", unit: "submissions/s", budget: None }],
    prepare,
};

/// Submissions that the process has in hand, as a worker has unless told otherwise.
const IN_FLIGHT: usize = 4;
const SPLATS_MAX: usize = 2_000_000;

fn prepare(size: Size) -> anyhow::Result<Contest> {
    // Of one run, all for one task.
    let submissions = if size == Size::Full { 3 * IN_FLIGHT } else { IN_FLIGHT };
    runtime::ensure_library().map_err(|error| Missing(format!("score.throughput: {error}")))?;
    let folder = models_folder(env::var_os("SN17_MODELS"))?;
    let (splats, source) = render_cpu::splats()?;
    let splat = Bytes::from(sn17_splat::encode_spz(&splats, SpzDialect::Network, 1)?);
    let devices = DeviceArgs::default();
    let mut original = OneAtATime::load(&folder, devices)?;
    let note = format!(
        "{source}, {} splats, {}; baseline: one at a time, quality image by image, by the same renderer and graphs",
        splats.len(),
        original.description
    );

    let child = ChildArgs { models: folder, splats_max: SPLATS_MAX, devices };
    let process = Arc::new(ScoringProcess::of_program(env::current_exe()?, child));
    let tokio = load::runtime()?;
    let same_splat = splat.clone();
    let mut runs = 0..;
    Ok(Contest {
        variant: Box::new(move || {
            let task = TaskId(runs.next().context("too many runs")?);
            let start = Instant::now();
            tokio.block_on(score_all(&process, task, &splat, submissions))?;
            Ok(vec![per_second(submissions, start)])
        }),
        baseline: Box::new(move || {
            let start = Instant::now();
            for _ in 0..submissions {
                original.score(&same_splat, "a hamburger")?;
            }
            Ok(vec![per_second(submissions, start)])
        }),
        note,
        is_judged: true,
    })
}

/// The models that the variable names, or else the open set if it is on this machine, or the synthetic one.
pub(super) fn models_folder(named: Option<OsString>) -> anyhow::Result<PathBuf> {
    let open = Choice::Set(ModelSet::Open);
    let choice = match named {
        Some(named) => Choice::from(named),
        None if open.is_here() => open,
        None => Choice::Set(ModelSet::Synthetic),
    };
    Ok(load::runtime()?.block_on(choice.ready(&|_| {}))?)
}

#[expect(clippy::cast_precision_loss, reason = "a dozen is exact")]
fn per_second(submissions: usize, start: Instant) -> f64 {
    submissions as f64 / start.elapsed().as_secs_f64()
}

/// Hands in a run's submissions like a worker's loops, each of which has one in hand.
async fn score_all(
    process: &Arc<ScoringProcess>,
    task: TaskId,
    splat: &Bytes,
    submissions: usize,
) -> anyhow::Result<()> {
    let mut loops = JoinSet::new();
    for _ in 0..IN_FLIGHT {
        let (process, splat) = (Arc::clone(process), splat.clone());
        loops.spawn(async move {
            for _ in 0..submissions / IN_FLIGHT {
                let scored = process.score(ScoringJob {
                    task,
                    hotkey: Hotkey([1; 32]),
                    splat: splat.clone(),
                    // The first submission of a task pays for its embedding.
                    prompt: LoadedPrompt::Text(format!("hamburger number {}", task.0)),
                    rules: MetricRules::default(),
                    wants_pictures: false,
                    wants_likeness: false,
                    wants_neutral: false,
                    looks_for_tricks: true,
                });
                let finding = scored.await.finding;
                ensure!(matches!(finding, Finding::Measured { .. }), "{finding:?}");
            }
            Ok(())
        });
    }
    while let Some(ended) = loops.join_next().await {
        ended??;
    }
    Ok(())
}

/// What the original's one thread does with a submission (github.com/404-Repo/three-gen-subnet, validation service 2.4.0):
/// every step waits for the one before it, the prompt is embedded each time, and `DINOv2` sees one image at a time.
struct OneAtATime {
    renderer: Box<dyn Renderer>,
    provider: Provider,
    tokenizer: Tokenizer,
    /// Number of tokens of a text.
    context: usize,
    clip_text: LoadedModel,
    clip_image: LoadedModel,
    iqa: LoadedModel,
    lpips: LoadedModel,
    /// The device and the models.
    description: String,
}

impl OneAtATime {
    fn load(folder: &Path, devices: DeviceArgs) -> anyhow::Result<Self> {
        let manifest = Manifest::read(folder)?;
        let renderer = devices.renderer()?;
        let options = devices.scorer_options();
        let provider = Provider::choose(options.provider)?;
        let model = |role| LoadedModel::load(folder, &manifest, role, provider, options.intra_threads.get());
        Ok(Self {
            provider,
            tokenizer: manifest.tokenizer(folder)?,
            context: manifest.models.clip_text.context(),
            clip_text: model(Role::ClipText)?,
            clip_image: model(Role::ClipImage)?,
            iqa: model(Role::Iqa)?,
            lpips: model(Role::Lpips)?,
            description: format!(
                "rendered by {}, models {}{} on {}",
                renderer.device(),
                manifest.version,
                if manifest.synthetic { " (synthetic)" } else { "" },
                provider.name()
            ),
            renderer,
        })
    }

    fn score(&mut self, splat: &[u8], prompt: &str) -> anyhow::Result<()> {
        let splats = sn17_splat::decode(splat, &Limits::default())?;
        let scene = sn17_render::normalise(&splats, BBOX_DEFAULT)?;
        let views = self.renderer.views(&scene, &scoring_views(), WHITE, &RenderBudget::default())?.pixels;
        self.clip_text.of_tokens(&self.tokenizer.encode(prompt, self.context))?;
        let size = [VIEW_SIZE_PX; 2];
        let frames = Frames::new(&views, VIEW_COUNT, size, self.provider)?;
        self.clip_image.of_frames(&[Role::ClipImage], &frames)?;
        self.lpips.of_frames(&[Role::Lpips], &frames)?;
        for view in views.as_chunks::<{ VIEWS_BYTES / VIEW_COUNT }>().0 {
            self.iqa.of_frames(&[Role::Iqa], &Frames::new(view, 1, size, self.provider)?)?;
        }
        std::hint::black_box(ssim::cyclic_pairs(&views, VIEW_SIZE_PX, VIEW_SIZE_PX));
        Ok(())
    }
}
