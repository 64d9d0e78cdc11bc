//! `sn17 judge try`: measures a judge on pairs with a known answer.

mod choices;
pub(crate) mod measured_pair;
mod question;
mod report;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use anyhow::Context as _;
use clap::{Args, Subcommand};
use sn17_app::{Judge, JudgeKind};
use sn17_core::judging::Worst;
use sn17_core::policy::Policy;
use sn17_environment::file::policy_file;
use sn17_import::encode_for_network;
use sn17_jobs::{BuiltInJudge, DeviceArgs, ScoringProcess};
use sn17_llm::JudgeArgs;
use sn17_models::Choice;
use sn17_program::host::{self, SystemClock};
use sn17_program::output::check_folder;
use sn17_program::terminal::{print, print_json};
use sn17_program::{runtime, stop_signal};
use sn17_score::Manifest;
use sn17_serve::pairs;
use sn17_store::{Clock, Embedded, Options};

use choices::ChoicesArgs;
use question::{ask, draw};
use report::{Asked, Report};

#[derive(Debug, Subcommand)]
pub(crate) enum JudgeCommand {
    /// Test the built-in judge or a vision model on pairs of objects whose winner is known.
    Try(TryArgs),
}

#[derive(Args, Debug)]
pub(crate) struct TryArgs {
    /// The number of pairs to judge. Without --votes, each pair has one good object and one bad object. Half of the bad
    /// objects do not match the prompt, and the other half are damaged. Press Ctrl-C to stop early and print the
    /// results so far.
    #[arg(long, value_name = "N", default_value_t = 36, value_parser = clap::value_parser!(u16).range(1..))]
    pairs: u16,
    /// The output folder for images of the pairs that the judge gets wrong.
    #[arg(long, short, value_name = "DIR", default_value = "sn17-judge")]
    out: PathBuf,
    /// Print the report as JSON.
    #[arg(long)]
    json: bool,
    /// The policy that defines when a comparison is a draw: `default` (a competition), `small` (a small competition) or
    /// a JSON file.
    #[arg(long, value_name = "POLICY", default_value = "default")]
    policy: PathBuf,
    /// The scoring models for the built-in judge. Accepts a folder, `open` (the openly licensed models), `original`
    /// (404-GEN's models) or `synthetic` (test stubs) [default: open].
    #[arg(long, value_name = "SET|DIR", env = "SN17_MODELS")]
    models: Option<Choice>,
    #[command(flatten)]
    devices: DeviceArgs,
    #[command(flatten)]
    model: JudgeArgs,
    #[command(flatten)]
    people: ChoicesArgs,
}

pub(crate) fn run(JudgeCommand::Try(args): &JudgeCommand) -> anyhow::Result<()> {
    check_folder(&args.out).context("--out")?;
    runtime()?.block_on(async {
        // First, since opening the judge may download models.
        let trial = args.people.trial(args.pairs, &args.out).await?;
        let candidate = open(args).await?;
        let (judge, name) = (&*candidate.judge, &candidate.name);
        if let Some(trial) = trial {
            return trial.run(judge, name, args.json).await;
        }
        let mut report = Report::default();
        tokio::select! {
            asked = ask_all(args, &candidate, &mut report) => asked?,
            told = stop_signal() => told?,
        }
        (report.tokens, report.cost) = (judge.tokens(), judge.cost());
        if args.json { print_json(&report.json(name)) } else { print(&report.table(name)) }
    })
}

/// The vision model that the options name, if any, for a command that runs no network.
pub(crate) fn vision_model(args: &JudgeArgs, policy: &Policy) -> anyhow::Result<Option<Box<dyn Judge>>> {
    let ledger = Arc::new(Embedded::memory(Clock::system(), Options::default())?);
    let judge = args.judge(host::host(&SystemClock::default()), ledger, &policy.judge, 1)?;
    Ok(judge.map(|judge| Box::new(judge) as _))
}

/// The judge under test.
struct Candidate {
    judge: Box<dyn Judge>,
    name: String,
    /// Present if a competition with this judge would compare the scorer's measurements instead of images.
    splat_judge: Option<BuiltInJudge>,
}

async fn open(args: &TryArgs) -> anyhow::Result<Candidate> {
    let policy = policy_file::read(&args.policy)?;
    policy.validate()?;
    if let Some(judge) = vision_model(&args.model, &policy)? {
        let sees =
            if judge.kind() == JudgeKind::Pair { "both results at once" } else { "one result at a time" };
        return Ok(Candidate {
            judge,
            name: format!("{}, {sees}", args.model.judge_model),
            splat_judge: None,
        });
    }
    let models = sn17_models::for_scoring(args.models.as_ref()).await?;
    let process = Arc::new(ScoringProcess::new(models.clone(), &policy, args.devices)?);
    let ready = process.start().await?;
    let label = if ready.synthetic { " (SYNTHETIC weights, its verdicts mean nothing)" } else { "" };
    let has_own_views = Manifest::read(&models)?.tricks.is_some();
    Ok(Candidate {
        splat_judge: has_own_views.then(|| BuiltInJudge::new(Arc::clone(&process), policy)),
        judge: Box::new(BuiltInJudge::new(process, policy)),
        name: format!("built-in, {}{label}", ready.model_version),
    })
}

async fn ask_all(args: &TryArgs, candidate: &Candidate, report: &mut Report) -> anyhow::Result<()> {
    let judge = &*candidate.judge;
    eprintln!("asking about {} pairs; in their images, the better result is on the left", args.pairs);
    for number in 0..usize::from(args.pairs) {
        let pair = pairs::nth(number)?;
        let mut orders =
            vec![(Worst::Second, pair.question.clone()), (Worst::First, pair.question.swapped())];
        if judge.kind() != JudgeKind::Pair {
            // The other order would be the same two questions, so the orders take turns.
            orders.remove(number.div_ceil(2) % 2);
        }
        let mut asked = Vec::new();
        for (known, question) in orders {
            let begun = Instant::now();
            let answer = if let Some(judge) = &candidate.splat_judge {
                let [better, worse] = pair.objects.each_ref().map(encode_for_network);
                let (first, second) =
                    if known == Worst::Second { (better?, worse?) } else { (worse?, better?) };
                judge.compare_splats(&question.prompt, [first.as_slice(), second.as_slice()]).await
            } else {
                ask(judge, &question).await
            };
            let answer = answer.map(|answer| answer.worst);
            asked.push(Asked { known, answer, seconds: begun.elapsed().as_secs_f64() });
        }
        let fault = report.note(pair.damage.is_some(), asked);
        anyhow::ensure!(!report.is_silent(), "{}", report.trouble().unwrap_or_default());
        let against = pair.damage.map_or("another object", |damage| damage.name());
        let mut line =
            format!("{:>3}  {:<13}  {}: {against}", number + 1, fault.unwrap_or("right"), pair.prompt);
        if fault.is_some() {
            let file =
                args.out.join(format!("{:03} {} {against}.png", number + 1, pair.prompt).replace(' ', "-"));
            draw(&pair.question, &file)
                .with_context(|| format!("cannot write {} (--out)", file.display()))?;
            line = format!("{line}  {}", file.display());
        }
        eprintln!("{line}");
    }
    Ok(())
}
