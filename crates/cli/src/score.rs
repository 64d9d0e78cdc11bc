//! `sn17 score`: the four metrics and the score of a splat file.

use std::path::PathBuf;

use clap::Args;
use sn17_app::{Scored, ScoringJob};
use sn17_core::acceptance::{Assessment, UNCHECKED};
use sn17_core::diagnosis::Diagnosis;
use sn17_core::flaw::Flaw;
use sn17_core::policy::{SubmissionRules, TaskRules};
use sn17_core::scoring::{MetricRules, Metrics};
use sn17_core::settle::Finding;
use sn17_core::state::{Doubt, Ranking};
use sn17_import::Up;
use sn17_jobs::{DeviceArgs, JobError, measure};
use sn17_miner::precheck;
use sn17_models::Choice;
use sn17_program::runtime;
use sn17_program::terminal::printable;
use sn17_render::RenderError;
use sn17_score::subject::Subject;
use sn17_score::{PromptRef, Scorer};
use sn17_splat::inspect;

use crate::local_files::{PromptArgs, submission};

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
    #[command(flatten)]
    prompt: PromptArgs,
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

/// Measures the file and prints the result.
///
/// # Errors
/// Fails if a file cannot be read, if it is no splat that can be scored, or if the models fail.
pub(crate) fn run(args: &ScoreArgs) -> anyhow::Result<()> {
    let prompt = args.prompt.load(&TaskRules::default())?;
    let splat = submission(&args.file, args.upside_down, args.up)?;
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
    anyhow::ensure!(args.on_demand || !remarks.is_unchecked, UNCHECKED);
    let threshold = SubmissionRules::default().threshold;
    let assessment = Assessment::new(&metrics, &remarks, &rules, threshold);
    let (score, reason) = (assessment.score, assessment.reason());
    // An accepted result still loses duels by its flaw.
    let remedy = assessment.diagnosis.map(Diagnosis::remedy).or_else(|| remarks.flaw.map(Flaw::remedy));
    let Metrics { alignment, iqa, lpips, ssim } = metrics;
    let found =
        args.prompt.text.as_deref().map(|text| scorer.subject(PromptRef::Text(text))).transpose()?.flatten();
    let subject = if let Some(Subject::Text(subject)) = found { Some(subject.phrase) } else { None };
    if args.json {
        let mut result = serde_json::json!({
            "score": score,
            "reason": reason,
            "cause": assessment.diagnosis.map(|diagnosis| diagnosis.cause),
            "flaw": remarks.flaw,
            "remedy": remedy,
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
    let note = if remarks.is_unchecked { "  not measured: the prompt cannot be checked" } else { "" };
    println!("alignment  {alignment:.4}{note}");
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
    } else if let Some(flaw) = remarks.flaw {
        println!("flaw       {}", flaw.words());
    }
    if let Some(remedy) = remedy {
        println!("remedy     {remedy}");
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
