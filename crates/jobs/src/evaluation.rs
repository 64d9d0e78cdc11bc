//! Measures one splat for several prompts and model sets, for the tools that evaluate models.

use sn17_app::{LoadedPrompt, Scored};
use sn17_core::scoring::MetricRules;
use sn17_core::settle::Finding;
use sn17_render::{RenderBudget, Renderer};
use sn17_score::Scorer;

use crate::drawing::Needs;
use crate::error::JobError;
use crate::measure::{Drawn, Unpacked};
use crate::wanted::Wanted;

/// Measures a splat against several prompts, as a competition does and without pictures. It is rendered once.
///
/// # Errors
/// As [`measure`](crate::measure()).
pub fn measure_for_each(
    splat: &[u8],
    prompts: &[&LoadedPrompt],
    rules: &MetricRules,
    budget: RenderBudget,
    renderer: &mut dyn Renderer,
    scorer: &mut Scorer,
) -> Result<Vec<Scored>, JobError> {
    Ok(measure_by_each(splat, prompts, rules, budget, renderer, std::slice::from_mut(scorer))?.remove(0))
}

/// Like [`measure_for_each`], by several sets of models. Neighbours in the list that have the same graphs share the views
/// and what the graphs say of them.
///
/// # Errors
/// As [`measure`](crate::measure()).
pub fn measure_by_each(
    splat: &[u8],
    prompts: &[&LoadedPrompt],
    rules: &MetricRules,
    budget: RenderBudget,
    renderer: &mut dyn Renderer,
    scorers: &mut [Scorer],
) -> Result<Vec<Vec<Scored>>, JobError> {
    let wanted = Wanted { trick_rules: true, for_judge: true, ..Wanted::default() };
    measure_all(splat, prompts, rules, budget, wanted, renderer, scorers)
}

/// Like [`measure_by_each`], as an on-demand network measures. The result for the first prompt of each group of sets has pictures.
///
/// # Errors
/// As [`measure`](crate::measure()).
pub fn measure_on_demand_by_each(
    splat: &[u8],
    prompts: &[&LoadedPrompt],
    rules: &MetricRules,
    budget: RenderBudget,
    renderer: &mut dyn Renderer,
    scorers: &mut [Scorer],
) -> Result<Vec<Vec<Scored>>, JobError> {
    let wanted = Wanted { pictures: true, ..Wanted::default() };
    measure_all(splat, prompts, rules, budget, wanted, renderer, scorers)
}

fn measure_all(
    splat: &[u8],
    prompts: &[&LoadedPrompt],
    rules: &MetricRules,
    budget: RenderBudget,
    wanted: Wanted,
    renderer: &mut dyn Renderer,
    scorers: &mut [Scorer],
) -> Result<Vec<Vec<Scored>>, JobError> {
    let mut by_each = Vec::new();
    for alike in scorers.chunk_by_mut(|one, other| one.manifest().files() == other.manifest().files()) {
        let mut drawn = match Unpacked::new(splat, budget, wanted, Needs::of(alike[0].manifest())) {
            Ok(unpacked) => unpacked.draw(renderer)?,
            Err(reason) => Err(reason),
        };
        for scorer in alike {
            let scored = prompts.iter().map(|prompt| match &mut drawn {
                Ok(drawn) => drawn.measure(prompt, rules, scorer)?.finish(),
                Err(reason) => Ok(Finding::Invalid { reason: reason.clone() }.into()),
            });
            by_each.push(scored.collect::<Result<_, _>>()?);
        }
    }
    Ok(by_each)
}

/// Measures the picture that a judge sees, as the built-in judge does if the scorer has stored no measurement.
///
/// # Errors
/// If the prompt's image cannot be decoded, or a model fails.
pub fn measure_grid(
    png: &[u8],
    prompt: &LoadedPrompt,
    rules: &MetricRules,
    scorer: &mut Scorer,
) -> Result<Scored, JobError> {
    match Drawn::of_grid(png) {
        Some(mut grid) => grid.measure(prompt, rules, scorer)?.finish(),
        None => Ok(Finding::Invalid { reason: "the image is not a judge's grid".to_owned() }.into()),
    }
}
