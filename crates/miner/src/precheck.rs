//! Checks an object as the network will. A refused result costs its miner a longer cooldown than an empty one.

use anyhow::Context as _;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use sn17_app::{LoadedPrompt, Scored, Scorer, ScoringJob};
use sn17_core::acceptance::Assessment;
use sn17_core::diagnosis::Diagnosis;
use sn17_core::policy::SubmissionRules;
use sn17_core::scoring::MetricRules;
use sn17_core::settle::Finding;
use sn17_core::{Hotkey, TaskId};
use sn17_render::{
    BBOX_DEFAULT, CpuRenderer, RenderBudget, Renderer as _, Surface, ValidityRules, WHITE, depth_of_sides,
    scoring_views,
};
use sn17_splat::Limits;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use super::rules::Rules;

/// Of the network's views only each fourth is rendered here: an object that is too costly is so from most sides.
const VIEWS_STEP: usize = 4;
/// An object with less depth is as flat as a card. Whole objects have 0.1 to 0.9.
const DEPTH_MIN: f64 = 0.05;
/// An object that misses the threshold by less is still submitted if there is no better one: the validator's models may differ.
const SCORE_MARGIN: f64 = 0.05;

/// Why another object should be made.
#[derive(Debug)]
pub(super) struct Flaw {
    pub(super) reason: String,
    pub(super) remedy: Option<&'static str>,
    /// Of flawed objects, the one with the highest worth is submitted. None if an empty result is better.
    pub(super) worth: Option<f64>,
}

/// Checks an object, and its score if there is a scorer. One that cannot be scored is not held back for that.
pub(super) async fn examine(
    spz: &[u8],
    task: &ProtocolTask,
    rules: &Rules,
    scorer: Option<&dyn Scorer>,
) -> Result<(), Flaw> {
    // On demand a miner hands in every object unchecked.
    let looks_for_tricks = true;
    let depth = check(spz, &rules.submissions, looks_for_tricks).await;
    let depth = depth.map_err(|error| Flaw { reason: format!("{error:#}"), remedy: None, worth: None })?;
    let threshold = rules.submissions.threshold;
    let assessed = match scorer {
        Some(scorer) => assess(spz, task, rules, scorer).await,
        None => None,
    };
    let (score, is_trick) =
        assessed.as_ref().map_or((threshold, false), |(found, trick)| (found.score, *trick));
    let remedy = assessed.as_ref().and_then(|(found, _)| found.diagnosis).map(Diagnosis::remedy);
    let reason = assessed.and_then(|(found, _)| found.reason()).or_else(|| too_flat(depth));
    let worth = (!is_trick && score >= threshold - SCORE_MARGIN).then_some(score);
    reason.map_or(Ok(()), |reason| Err(Flaw { reason, remedy, worth }))
}

/// What the network would say, and whether the object breaks a rule against tricks.
async fn assess(
    spz: &[u8],
    task: &ProtocolTask,
    rules: &Rules,
    scorer: &dyn Scorer,
) -> Option<(Assessment, bool)> {
    let prompt = match task.kind {
        PromptKind::Text => LoadedPrompt::Text(task.prompt.clone()),
        PromptKind::Image => LoadedPrompt::Image(BASE64_STANDARD.decode(&task.prompt).ok()?.into()),
    };
    let Scored { finding, remarks, .. } = scorer.score(job(spz, prompt, rules.metrics, false)).await;
    match finding {
        // The network excuses such a result, and would count an empty one as a skipped task.
        Finding::Measured { .. } if remarks.is_unchecked => None,
        Finding::Measured { metrics, .. } => {
            let assessment = Assessment::new(&metrics, &remarks, &rules.metrics, rules.submissions.threshold);
            Some((assessment, remarks.refusal.is_some()))
        }
        Finding::Invalid { reason } | Finding::Failed { reason } => {
            tracing::warn!("an object is submitted without a score from this machine: {reason}");
            None
        }
    }
}

/// The job of scoring an object outside a network, as a competition would.
pub fn job(spz: &[u8], prompt: LoadedPrompt, rules: MetricRules, wants_pictures: bool) -> ScoringJob {
    ScoringJob {
        task: TaskId(0),
        hotkey: Hotkey([0; 32]),
        splat: spz.to_vec().into(),
        prompt,
        rules,
        wants_pictures,
        wants_likeness: wants_pictures,
        wants_neutral: false,
        looks_for_tricks: true,
    }
}

/// What is wrong with an object of this depth, if anything.
pub fn too_flat(depth: f64) -> Option<String> {
    (depth < DEPTH_MIN)
        .then(|| format!("the object is flat (depth {depth:.2}), and wins no duel against a deep one"))
}

/// The object, thinned if it exceeds the limits. One that cannot be made to fit stays as it is, for the checks to refuse.
pub async fn fitted(spz: Vec<u8>, rules: &SubmissionRules) -> Vec<u8> {
    let (given, SubmissionRules { splat_bytes_max, splats_max, .. }) = (spz.clone(), *rules);
    let fit =
        move || sn17_import::fit(&given, splat_bytes_max, splats_max, ValidityRules::default().splats_min);
    match async { tokio::task::spawn_blocking(fit).await? }.await {
        Ok(Some(thinned)) => {
            tracing::info!(
                "thinned an object from {} to {} bytes, to fit the limits",
                spz.len(),
                thinned.len()
            );
            thinned
        }
        Ok(None) => spz,
        Err(error) => {
            tracing::warn!("an object cannot be thinned to fit the limits: {error:#}");
            spz
        }
    }
}

/// Fails if a file is too large to be submitted.
pub fn check_size(spz: &[u8], rules: &SubmissionRules) -> anyhow::Result<()> {
    let (bytes, most) = (spz.len() as u64, rules.splat_bytes_max);
    anyhow::ensure!(bytes <= most, "it has {bytes} bytes when compressed, at most {most} are accepted");
    Ok(())
}

/// Fails if the network would refuse this object whatever it was asked for. Returns its depth.
pub async fn check(spz: &[u8], rules: &SubmissionRules, looks_for_tricks: bool) -> anyhow::Result<f64> {
    let (spz, rules) = (spz.to_vec(), *rules);
    tokio::task::spawn_blocking(move || draw(&spz, &rules, looks_for_tricks))
        .await?
        .context("the network would reject this splat")
}

fn draw(spz: &[u8], rules: &SubmissionRules, looks_for_tricks: bool) -> anyhow::Result<f64> {
    check_size(spz, rules)?;
    let limits = Limits::default().with_splats_max(u32::try_from(rules.splats_max).unwrap_or(u32::MAX));
    let splats = sn17_splat::decode(spz, &limits)?;
    sn17_jobs::check_validity(&splats, looks_for_tricks)?;
    let scene = sn17_render::normalise(&splats, BBOX_DEFAULT)?;
    let views: Vec<_> = scoring_views().into_iter().step_by(VIEWS_STEP).collect();
    let budget = RenderBudget { splats_max: rules.splats_max, ..RenderBudget::default() };
    let drawn = CpuRenderer.views(&scene, &views, WHITE, &budget);
    match drawn.and_then(|_| Surface::of(&scene, &mut CpuRenderer, &budget)) {
        Ok(surface) => Ok(depth_of_sides(&surface)),
        // This machine is too slow, which says nothing against the object.
        Err(error) if error.is_ours() => Ok(DEPTH_MIN),
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use sn17_splat::procedural::{Quality, object};
    use sn17_splat::{Splats, encode_ply};

    use super::*;
    use sn17_generator::network_splat;

    fn said(splats: &Splats) -> String {
        let spz = network_splat(&encode_ply(splats).unwrap()).unwrap();
        draw(&spz, &SubmissionRules::default(), true)
            .err()
            .map(|error| format!("{error:#}"))
            .unwrap_or_default()
    }

    #[test]
    fn what_the_network_refuses_unseen_is_refused_here() {
        let good = object("a lamp", Quality::Intact, 1);
        assert_eq!(said(&good), "");

        let mut large = good.clone();
        large.scales.iter_mut().step_by(2).for_each(|scales| *scales = [2.0; 3]);
        assert!(said(&large).contains("can be rendered"), "{}", said(&large));

        let faint = Splats { opacities: vec![-12.0; good.len()], ..good.clone() };
        assert!(said(&faint).contains("are transparent"), "{}", said(&faint));

        let few = |count: usize| Splats {
            positions: good.positions[..count].to_vec(),
            scales: good.scales[..count].to_vec(),
            rotations: good.rotations[..count].to_vec(),
            opacities: good.opacities[..count].to_vec(),
            colors: good.colors[..count].to_vec(),
            sh: Vec::new(),
            sh_degree: 0,
            antialiased: false,
        };
        let least = ValidityRules::default().splats_min;
        let words = "the object has 6999 splats, at least 7000 are needed";
        assert_eq!(said(&few(least - 1)), words);
        assert_eq!(said(&few(least)), "");
        assert!(draw(b"no splat", &SubmissionRules::default(), true).is_err());
    }
}
