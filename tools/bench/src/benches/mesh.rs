//! A mesh of one large splat, up to its GLB.

use std::hint::black_box;
use std::time::Instant;

use sn17_export::mesh::{Mesh, Options};
use sn17_splat::{Limits, MeshFormat, Splats, decode};

use crate::contest::{Benchmark, Budget, Contest, Figure, Run, Size};
use crate::inputs;

/// The time that it takes, compared with that on one thread.
pub(crate) const BENCHMARK: Benchmark = Benchmark { figures: &[MESH], prepare };
/// Seven times as many splats take less than seven times as long.
pub(crate) const GROWTH: Benchmark = Benchmark { figures: &[MANY], prepare: prepare_growth };

const MESH: Figure = Figure { name: "mesh.270k", unit: "s", budget: Some(Budget::TimeMax(2.0)) };
const MANY: Figure = Figure { name: "mesh.1890k", unit: "s", budget: Some(Budget::RatioMax(7.0)) };
const SPLATS: usize = 270_000;

fn prepare(_: Size) -> anyhow::Result<Contest> {
    let (splats, source) = match inputs::sample("robocop with hammer in one hand.spz")? {
        Some(bytes) => (decode(&bytes, &Limits::default())?, "the sample file"),
        None => (inputs::made(SPLATS), "made splats"),
    };
    let note = format!("{source}, {} splats; baseline: the same on one thread", splats.len());
    Ok(Contest { variant: run(splats.clone(), 0)?, baseline: run(splats, 1)?, note, is_judged: true })
}

fn prepare_growth(_: Size) -> anyhow::Result<Contest> {
    let (variant, baseline) = (run(inputs::made(7 * SPLATS), 0)?, run(inputs::made(SPLATS), 0)?);
    Ok(Contest {
        variant,
        baseline,
        note: "made splats; baseline: a seventh of them".to_owned(),
        is_judged: true,
    })
}

/// On so many threads; 0 for one on each core.
fn run(splats: Splats, threads: usize) -> anyhow::Result<Run> {
    let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build()?;
    Ok(Box::new(move || {
        let (splats, start) = (splats.clone(), Instant::now());
        black_box(pool.install(|| Mesh::of(splats, Options::default())?.encode(MeshFormat::Glb))?);
        Ok(vec![start.elapsed().as_secs_f64()])
    }))
}
