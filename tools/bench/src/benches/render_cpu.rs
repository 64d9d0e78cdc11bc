//! The judge's sixteen views by the CPU renderer, in wall-clock time.

use std::hint::black_box;
use std::time::Instant;

use anyhow::Context;
use rayon::ThreadPoolBuilder;
use sn17_render::{BBOX_DEFAULT, RenderBudget, RenderError, Scene, normalise, render_views, scoring_views};
use sn17_splat::{Limits, Splats, decode};

use crate::contest::{Benchmark, Budget, Contest, Figure, Size};
use crate::inputs;

/// Sixteen views of 518 × 518 with every thread, compared with one thread alone.
pub(crate) const BENCHMARK: Benchmark = Benchmark { figures: &[VIEWS], prepare };

/// The same on one thread, compared with the arithmetic of blending alone.
pub(crate) const AGAINST_LIMIT: Benchmark = Benchmark {
    figures: &[Figure { name: "render.cpu.limit", unit: "s", budget: None }],
    prepare: against_limit,
};

const VIEWS: Figure =
    Figure { name: "render.cpu.hamburger16", unit: "s", budget: Some(Budget::TimeMax(10.0)) };

/// The sample's number of splats, and so that of its stand-in.
const SPLATS: usize = 52_709;
const SAMPLE: &str = "hamburger.ply";

fn prepare(_: Size) -> anyhow::Result<Contest> {
    let (splats, source) = splats()?;
    let scene = normalise(&splats, BBOX_DEFAULT)?;
    let note = format!("{source}, {} splats; baseline: the same on one thread", splats.len());
    let single = ThreadPoolBuilder::new().num_threads(1).build().context("cannot start a thread")?;
    let same_scene = scene.clone();
    Ok(Contest {
        variant: Box::new(move || render(&scene)),
        baseline: Box::new(move || single.install(|| render(&same_scene))),
        note,
        is_judged: true,
    })
}

/// The baseline blends a few faint splats that cover the whole picture. There is next to nothing to project or sort, and no
/// part of a vector is unused. Its time is scaled to the number of pixels that the object's splats cover.
fn against_limit(_: Size) -> anyhow::Result<Contest> {
    const LAYERS: usize = 200;
    let (splats, source) = splats()?;
    let layers = Splats {
        positions: [[-1.0; 3], [1.0; 3]].repeat(LAYERS / 2),
        scales: vec![[3.0; 3]; LAYERS],
        rotations: vec![[1.0, 0.0, 0.0, 0.0]; LAYERS],
        opacities: vec![-4.5; LAYERS],
        colors: vec![[0.0; 3]; LAYERS],
        ..Splats::default()
    };
    let (scene, layers) = (normalise(&splats, BBOX_DEFAULT)?, normalise(&layers, BBOX_DEFAULT)?);
    let (depth, layers_depth) = (overdraw(&scene), overdraw(&layers));
    let single = || ThreadPoolBuilder::new().num_threads(1).build().context("cannot start a thread");
    let (one, other) = (single()?, single()?);
    Ok(Contest {
        variant: Box::new(move || one.install(|| render(&scene))),
        baseline: Box::new(move || Ok(vec![other.install(|| render(&layers))?[0] * depth / layers_depth])),
        note: format!(
            "{source}, one thread, {depth:.0} splats over a pixel; baseline: as many that fill the picture"
        ),
        is_judged: true,
    })
}

/// The splats over a pixel, on average over the views. The renderer says it when it refuses them.
#[expect(clippy::cast_precision_loss, reason = "a few hundred")]
fn overdraw(scene: &Scene) -> f64 {
    let (views, budget) = (scoring_views(), RenderBudget { overdraw_max: 0, ..RenderBudget::default() });
    let found = views.chunks(1).filter_map(|view| match render_views(scene, view, &budget) {
        Err(RenderError::TooMuchOverdraw { found, .. }) => Some(found),
        Ok(_) | Err(_) => None,
    });
    found.sum::<u64>() as f64 / views.len() as f64
}

/// The sample, or as many made splats where there are no sample files, and which of them it is.
pub(super) fn splats() -> anyhow::Result<(Splats, &'static str)> {
    Ok(match inputs::sample(SAMPLE)? {
        Some(bytes) => (decode(&bytes, &Limits::default())?, "the sample file"),
        None => (inputs::made(SPLATS), "made splats"),
    })
}

/// Seconds that the views take.
fn render(scene: &Scene) -> anyhow::Result<Vec<f64>> {
    let start = Instant::now();
    black_box(render_views(black_box(scene), &scoring_views(), &RenderBudget::default())?);
    Ok(vec![start.elapsed().as_secs_f64()])
}
