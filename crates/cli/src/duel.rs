//! `sn17 duel`: the verdict of a competition's built-in judge on two local files.

mod report;
mod side;

use std::fs::File;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Context as _;
use clap::Args;
use sn17_app::{LoadedPrompt, Question};
use sn17_core::duel::plain_outcome;
use sn17_core::glicko::Outcome;
use sn17_core::judging::{Answer, Worst};
use sn17_core::policy::Policy;
use sn17_environment::file::policy_file;
use sn17_import::Up;
use sn17_jobs::{BuiltInJudge, DeviceArgs, ScoringProcess};
use sn17_models::Choice;
use sn17_program::apart::keep_apart;
use sn17_program::output::{check_file, check_folder};
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json};

use crate::judge::measured_pair::decide;
use crate::local_files::{PromptArgs, submission};
use crate::picture_file::PictureFormat;
use report::Report;
use side::Side;

#[derive(Args, Debug)]
pub(crate) struct DuelArgs {
    /// The left object: a splat file (PLY, SPZ, .splat, .ksplat, .sog, glTF) or mesh (GLB, glTF, OBJ, PLY).
    first: PathBuf,
    /// The right object.
    second: PathBuf,
    #[command(flatten)]
    prompt: PromptArgs,
    /// The up axis of both files: y, -y, z, -z, x or -x [default: the file format's convention]. Pass the option twice to
    /// give each file its own axis.
    #[arg(long, value_name = "AXIS", allow_hyphen_values = true)]
    up: Vec<Up>,
    /// The image file to write: .png, .jpg or .webp [default: duel.png, with a number if that file exists].
    #[arg(short, long, value_name = "PICTURE")]
    output: Option<PathBuf>,
    /// Print the verdict and the values as JSON.
    #[arg(long)]
    json: bool,
    /// The policy whose threshold and margins apply: `default` (a competition), `small` (a small competition) or a JSON
    /// file.
    #[arg(long, value_name = "POLICY", default_value = "default")]
    policy: PathBuf,
    /// The scoring models to use. Accepts a folder, `open` (the openly licensed models),
    /// `original` (404-GEN's models) or `synthetic` (test stubs) [default: open].
    #[arg(long, value_name = "SET|DIR", env = "SN17_MODELS")]
    models: Option<Choice>,
    #[command(flatten)]
    devices: DeviceArgs,
}

pub(crate) fn run(args: &DuelArgs) -> anyhow::Result<()> {
    let policy = policy_file::read(&args.policy)?;
    policy.validate()?;
    anyhow::ensure!(
        policy.on_demand.is_none(),
        "an on-demand network has no duels; pass a competition's policy, or rank each file with `sn17 score --on-demand`"
    );
    let format = check_output(args)?;
    let ups = match args.up[..] {
        [] => [None; 2],
        [both] => [Some(both); 2],
        [first, second] => [Some(first), Some(second)],
        _ => anyhow::bail!("pass --up once for both files, or once for each file"),
    };
    let [first, second] = [submission(&args.first, false, ups[0])?, submission(&args.second, false, ups[1])?];
    let prompt = args.prompt.load(&policy.tasks)?;
    let report = runtime()?.block_on(async {
        let models = sn17_models::for_scoring(args.models.as_ref()).await?;
        let process = ScoringProcess::new(models, &policy, args.devices)?.quiet();
        let ready = process.start().await?;
        let mut sides = [
            Side::score(&args.first, first, &prompt, &process, &policy).await?,
            Side::score(&args.second, second, &prompt, &process, &policy).await?,
        ];
        let (outcome, reason) = verdict(&mut sides, prompt, process, &policy).await?;
        anyhow::Ok(Report {
            sides,
            outcome,
            reason,
            model_version: ready.model_version,
            is_synthetic: ready.synthetic,
        })
    })?;
    let picture = save(args.output.as_deref(), &format.encode(&report.picture()?)?)?;
    if args.json { print_json(&report.json(&picture)) } else { print(&report.text(&picture, &policy)) }
}

/// Returns the outcome with its reason, and gives the loser the judge's diagnosis.
async fn verdict(
    [left, right]: &mut [Side; 2],
    prompt: LoadedPrompt,
    process: ScoringProcess,
    policy: &Policy,
) -> anyhow::Result<(Outcome, String)> {
    if let Some((outcome, reason)) = plain_outcome(&left.entry(), &right.entry()) {
        return Ok((outcome, reason.to_owned()));
    }
    let views = left.views.clone().zip(right.views.clone());
    let (first, second) = views.context("the scoring process returned no images")?;
    let question = Question { prompt, first, second, seed: 0 };
    let judge = BuiltInJudge::new(Arc::new(process), *policy);
    let Answer { worst, issues, loss } =
        decide(&judge, &question, [left.findings(), right.findings()], policy).await?;
    let loser = if worst == Worst::First { left } else { right };
    loser.diagnosis = loss.map(|loss| loss.diagnosis);
    Ok((worst.outcome(), issues))
}

/// Fails before the models are loaded if the picture cannot be saved.
fn check_output(args: &DuelArgs) -> anyhow::Result<PictureFormat> {
    let Some(file) = &args.output else {
        check_folder(Path::new(".")).context("name a place for the picture with --output")?;
        return Ok(PictureFormat::Png);
    };
    keep_apart(
        file,
        [args.first.as_path(), args.second.as_path()].into_iter().chain(args.prompt.image.as_deref()),
    )?;
    let format = PictureFormat::of(file)?;
    check_file(file)?;
    Ok(format)
}

/// Only a file that the user has named is overwritten.
fn save(named: Option<&Path>, picture: &[u8]) -> anyhow::Result<PathBuf> {
    let (mut path, mut number) = (named.unwrap_or(Path::new("duel.png")).to_owned(), 1_u64);
    let created = loop {
        match if named.is_some() { File::create(&path) } else { File::create_new(&path) } {
            Err(error) if named.is_none() && error.kind() == ErrorKind::AlreadyExists => number += 1,
            created => break created,
        }
        path = format!("duel-{number}.png").into();
    };
    let written = created.and_then(|mut file| file.write_all(picture));
    written.with_context(|| format!("cannot write {}", path.display()))?;
    Ok(path)
}
