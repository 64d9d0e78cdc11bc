//! An hour of duels between five miners of known quality.

use anyhow::Context as _;
use sn17_app::App;
use sn17_models::Choice;
use sn17_splat::Damage;
use sn17_splat::procedural::{self, Quality};
use sn17_store::conformance::samples;

use crate::season::{self, Season};

/// The noise in each miner's objects, by uid: little enough that most are accepted, so that the judge decides.
const NOISE: [f32; 5] = [0.14, 0.28, 0.0, 0.21, 0.07];

pub(crate) async fn run(models: &Choice, seed: u64) -> anyhow::Result<()> {
    let season = Season { models, seed, minutes: 60, miners: 5, prompts: procedural::prompts() };
    let make = |uid: u8, prompt: &str, seed| {
        Damage::Noise.of(&procedural::object(prompt, Quality::Intact, seed), NOISE[usize::from(uid)], seed)
    };
    report(&season::play(season, make).await?).await
}

async fn report(app: &App) -> anyhow::Result<()> {
    let mut miners: Vec<(u8, f32)> = (0..).zip(NOISE).collect();
    miners.sort_by(|(_, one), (_, other)| one.total_cmp(other));
    println!("noise  duels  points  rating");
    for (uid, noise) in miners {
        let duels = app.history(samples::hotkey(uid)).await?.points;
        let last = duels.last().context("a miner has had no duel")?;
        let points: f64 = duels.iter().map(|duel| duel.score).sum();
        println!(
            "{noise:>5.2}  {:>5}  {points:>6.1}  {:.0} ± {:.0}",
            duels.len(),
            last.rating,
            last.deviation
        );
    }
    for ((ground, outcome), count) in app.judge_figures().verdicts {
        println!("{count:>3} duels: {outcome:?}, for the reason `{}`", ground.label());
    }
    Ok(())
}
