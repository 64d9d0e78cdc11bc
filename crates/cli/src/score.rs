//! `sn17 score`: the four metrics and the score of a splat file.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use sn17_app::{LoadedPrompt, Scored, ScoringJob};
use sn17_core::acceptance::Assessment;
use sn17_core::policy::{SubmissionRules, TaskRules};
use sn17_core::scoring::{MetricRules, Metrics};
use sn17_core::settle::Finding;
use sn17_core::state::{Doubt, Ranking};
use sn17_environment::file::{PICTURE_BYTES_MAX, read_within};
use sn17_import::Up;
use sn17_jobs::{DeviceArgs, JobError, measure};
use sn17_lists::prompt_set::pictures::fitted;
use sn17_miner::precheck;
use sn17_models::Choice;
use sn17_program::runtime;
use sn17_program::terminal::printable;
use sn17_render::RenderError;
use sn17_score::subject::Subject;
use sn17_score::{PromptRef, Scorer};
use sn17_splat::{Limits, Normals, inspect, transcode_to_ply};

/// Maximum number of splats that the network accepts, by its default policy.
const SPLATS_MAX: usize = 2_000_000;

/// Scores a splat file as the network does.
#[derive(Args, Debug)]
pub(crate) struct ScoreArgs {
    /// A splat file (PLY, SPZ, .splat, .ksplat, .sog, glTF) or mesh (GLB, glTF, OBJ, PLY).
    file: PathBuf,
    /// Rotate the object 180° around the x axis. Most PLY scans need this rotation. Files in .splat and .ksplat format
    /// are rotated automatically.
    #[arg(long)]
    upside_down: bool,
    /// The up axis of the input file: y, -y, z, -z, x or -x [default: the file format's convention].
    #[arg(long, value_name = "AXIS", allow_hyphen_values = true, conflicts_with = "upside_down")]
    up: Option<Up>,
    /// The text prompt that the object was generated from.
    #[arg(long, value_name = "TEXT", required_unless_present = "image", conflicts_with = "image")]
    prompt: Option<String>,
    /// The image that the object was generated from (PNG, JPEG, WebP).
    #[arg(long, value_name = "FILE")]
    image: Option<PathBuf>,
    /// The scoring models to use. Accepts a folder, `open` (the openly licensed models),
    /// `original` (404-GEN's models) or `synthetic` (test stubs) [default: open].
    #[arg(long, value_name = "SET|DIR", env = "SN17_MODELS")]
    models: Option<Choice>,
    /// Score as an on-demand network does: skip the anti-cheating checks, and also print the figures that rank the
    /// result, with any warnings.
    #[arg(long)]
    on_demand: bool,
    #[command(flatten)]
    devices: DeviceArgs,
    /// Print the scores as JSON.
    #[arg(long)]
    json: bool,
}

fn picture_as_miners_get_it(file: &Path) -> anyhow::Result<Vec<u8>> {
    let bytes = read_within(file, PICTURE_BYTES_MAX)?;
    let picture = fitted(&bytes, &TaskRules::default());
    Ok(picture.with_context(|| format!("{} cannot be used as a prompt", file.display()))?.into_owned())
}

/// Measures the file and prints the result.
///
/// # Errors
/// Fails if a file cannot be read, if it is no splat that can be scored, or if the models fail.
pub(crate) fn run(args: &ScoreArgs) -> anyhow::Result<()> {
    if let Some(file) = args.prompt.as_deref().filter(|text| Path::new(text).is_file()) {
        let file = printable(file);
        eprintln!(
            "warning: --prompt takes text, so the file {file} is not read; for an image, use --image {file}"
        );
    }
    let splat = submission(&args.file, args.upside_down, args.up)?;
    let prompt = match (&args.prompt, &args.image) {
        (Some(text), _) => LoadedPrompt::Text(text.clone()),
        (None, Some(path)) => LoadedPrompt::Image(picture_as_miners_get_it(path)?.into()),
        (None, None) => anyhow::bail!("give --prompt or --image"),
    };
    let folder = runtime()?.block_on(sn17_models::for_scoring(args.models.as_ref()))?;
    let mut scorer = Scorer::load(&folder, &args.devices.scorer_options())?;
    let rules = MetricRules::default();
    let splats = inspect(&splat).map_or(0, |info| usize::try_from(info.splats).unwrap_or(usize::MAX));
    if splats > SPLATS_MAX {
        eprintln!(
            "{}: the network rejects more than {SPLATS_MAX} splats, and this object has {splats}",
            args.file.display()
        );
    }
    let budget = args.devices.render_budget(SPLATS_MAX.max(splats));
    let mut renderer = args.devices.renderer()?;
    // A competition reports the damage only for a result that a judge may see.
    let is_judged = !args.on_demand && scorer.manifest().damage.is_some();
    let job =
        ScoringJob { looks_for_tricks: !args.on_demand, ..precheck::job(&splat, prompt, rules, is_judged) };
    let Scored { finding, remarks, ranking, for_judge, .. } =
        measure(&job, budget, &mut *renderer, &mut scorer).map_err(with_advice)?;
    let damage = ranking
        .as_ref()
        .or(for_judge.as_ref().map(|found| &found.ranking))
        .and_then(|ranking| ranking.damage);
    let (metrics, synthetic) = match finding {
        Finding::Measured { metrics, synthetic, .. } => (metrics, synthetic),
        Finding::Invalid { reason } | Finding::Failed { reason } => {
            anyhow::bail!("`{}` cannot be scored: {reason}", args.file.display())
        }
    };
    let threshold = SubmissionRules::default().threshold;
    let assessment = Assessment::new(&metrics, remarks.refusal.as_deref(), &rules, threshold);
    let (score, reason) = (assessment.score, assessment.reason());
    let Metrics { alignment, iqa, lpips, ssim } = metrics;
    let found =
        args.prompt.as_deref().map(|text| scorer.subject(PromptRef::Text(text))).transpose()?.flatten();
    let subject = if let Some(Subject::Text(subject)) = found { Some(subject.phrase) } else { None };
    if args.json {
        let mut result = serde_json::json!({
            "score": score,
            "reason": reason,
            "subject": subject,
            "alignment": alignment,
            "iqa": iqa,
            "lpips": lpips,
            "ssim": ssim,
            "ranking": ranking.as_ref().map(|ranking| ranking_as_json(ranking, &rules)),
            "synthetic": synthetic,
            "models": scorer.manifest().set().name(),
            "model_version": scorer.version(),
        });
        if let Some(damage) = damage {
            result["damage"] = damage.into();
        }
        println!("{result}");
        return Ok(());
    }
    println!("alignment  {alignment:.4}");
    println!("iqa        {iqa:.4}");
    println!("lpips      {lpips:.4}");
    println!("ssim       {ssim:.4}");
    let set = scorer.manifest().set().name();
    let label = if synthetic { ", which says nothing about quality" } else { "" };
    println!("score      {score:.4}  by the set `{set}`{label}");
    if let Some(subject) = subject {
        println!("subject    {}", printable(&subject));
    }
    if let Some(damage) = damage.filter(|damage| *damage > 0.0) {
        println!("damage     {damage:.4}  it looks noisy or speckled, which lowers its quality");
    }
    if let Some(reason) = reason {
        println!("rejected   {reason}");
    }
    if let Some(ranking) = ranking {
        print_ranking(&ranking, &rules);
    }
    Ok(())
}

fn print_ranking(ranking: &Ranking, rules: &MetricRules) {
    let Ranking { agreement, quality, doubts, .. } = ranking;
    println!(
        "merit      {:.4}  ranks results for this prompt (agreement {agreement:.2}, strict quality {quality:.2})",
        ranking.merit(rules)
    );
    for doubt in doubts {
        println!("warning    {}", doubt.message());
    }
}

fn ranking_as_json(ranking: &Ranking, rules: &MetricRules) -> serde_json::Value {
    let as_json = |doubt: &Doubt| serde_json::json!({ "code": doubt.code(), "message": doubt.message() });
    serde_json::json!({
        "merit": ranking.merit(rules),
        "agreement": ranking.agreement,
        "quality": ranking.quality,
        "warnings": ranking.doubts.iter().map(as_json).collect::<Vec<_>>(),
    })
}

/// Names the option that helps if the time was too short.
fn with_advice(error: JobError) -> anyhow::Error {
    let is_late = matches!(error, JobError::Render(RenderError::TooLong { .. }));
    let error = anyhow::Error::from(error);
    if is_late { error.context("give it more time with --render-secs") } else { error }
}

/// The file as a miner would submit it.
fn submission(file: &Path, is_upside_down: bool, up: Option<Up>) -> anyhow::Result<Vec<u8>> {
    let splat = if is_upside_down || up.is_some() {
        let mut splats = sn17_import::read_upright_and_tell(file, up)?.splats;
        if is_upside_down {
            splats.turn_upside_down();
        }
        sn17_import::encode_for_network(&splats)?
    } else {
        sn17_import::read_for_network(file)?
    };
    if splat.len() as u64 <= Limits::default().compressed_bytes_max {
        return Ok(splat);
    }
    // Nobody could submit it, but the same splats in PLY can be measured, whatever their size.
    let mut ply = Vec::new();
    transcode_to_ply(&splat[..], &sn17_import::own_limits(), Normals::Omit, &mut ply)?;
    Ok(ply)
}

#[cfg(test)]
mod tests {
    use sn17_splat::{Splats, decode, encode_ply};

    use super::*;

    #[test]
    fn a_scan_can_be_turned_before_it_is_scored() {
        let folder = tempfile::tempdir().unwrap();
        let scan = folder.path().join("scan.ply");
        let splats = Splats {
            positions: vec![[1.0, 2.0, 3.0]],
            scales: vec![[-3.0; 3]],
            rotations: vec![[1.0, 0.0, 0.0, 0.0]],
            opacities: vec![2.0],
            colors: vec![[0.0; 3]],
            ..Splats::default()
        };
        std::fs::write(&scan, encode_ply(&splats).unwrap()).unwrap();
        for (is_upside_down, position) in [(false, [1.0, 2.0, 3.0]), (true, [1.0, -2.0, -3.0])] {
            let submitted = submission(&scan, is_upside_down, None).unwrap();
            assert_eq!(decode(&submitted, &Limits::default()).unwrap().positions, [position]);
        }
    }
}
