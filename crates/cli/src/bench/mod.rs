//! `sn17 bench`: asks a generator for objects, and reports what a network would say of them.

mod comparison;
mod duel;
mod folder;
mod name;
mod page;
mod progress;
mod prompt;
mod prompts;
mod report;
mod row;
mod run;
mod summary;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Args;
use futures_util::future::select_ok;
use sn17_app::Judge;
use sn17_core::policy::Policy;
use sn17_environment::file::policy_file;
use sn17_generator::{ConsentArgs, Generator, GeneratorArgs};
use sn17_jobs::{BuiltInJudge, DeviceArgs, ScoringProcess};
use sn17_llm::JudgeArgs;
use sn17_models::Choice;
use sn17_models::sets::RETIRED_VERSIONS;
use sn17_outbound::address;
use sn17_program::exit_gate::stop_after_paid_responses;
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json};

use crate::judge;
use comparison::Comparison;
use folder::Folder;
use prompt::Prompt;
use report::{Against, Report, Settings};
use run::{Outage, Run, Until};

#[derive(Args, Debug)]
pub(crate) struct BenchArgs {
    /// The generator to benchmark, in the same form as for `sn17 miner`. `builtin:procedural` builds test objects from
    /// simple shapes, and variants such as `builtin:noise=0.3` add defects. Repeat the option to split the prompts
    /// across several instances of the same generator.
    #[arg(long, value_name = "NAME|URL|COMMAND", required = true)]
    generator: Vec<String>,
    /// Compare against another generator, or against the report folder of an earlier run.
    #[arg(long, value_name = "GENERATOR|REPORT")]
    against: Option<String>,
    /// The prompts to use: a built-in set, a file of prompts or a folder of images. The set `network` has the prompts
    /// that a competition gives to idle miners. The set `simple` describes objects that the built-in generator can
    /// build, and `pictures` has images of those objects. If --against names a report, the default is to reuse the
    /// report's prompts. Otherwise, built-in generators default to `simple`, and other generators to `network`.
    #[arg(long, value_name = "SET|FILE|DIR")]
    prompts: Option<PathBuf>,
    /// The number of prompts to run. With a built-in prompt set, the default is 50. With your own prompts, the default
    /// is all of them, up to 1000.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=i64::from(prompts::COUNT_MAX)))]
    count: Option<u16>,
    /// The random seed for the generator. If --against names a report, the default is the report's seed. Otherwise, the
    /// default is 17.
    #[arg(long)]
    seed: Option<u32>,
    #[command(flatten)]
    generating: GeneratorArgs,
    #[command(flatten)]
    consent: ConsentArgs,
    /// The output folder for the report and the objects [default: a numbered subfolder of sn17-bench].
    #[arg(long, short, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Print the report as JSON.
    #[arg(long)]
    json: bool,
    /// Open the HTML report in a browser.
    #[arg(long)]
    open: bool,
    /// The policy whose scoring rules apply: `default` (a competition), `small` (a small competition), `on-demand` (no
    /// anti-cheating checks) or a JSON file.
    #[arg(long, value_name = "POLICY", default_value = "default")]
    policy: PathBuf,
    /// The scoring models to use. Accepts a folder, `open` (the openly licensed models),
    /// `original` (404-GEN's models) or `synthetic` (test stubs) [default: open].
    #[arg(long, value_name = "SET|DIR", env = "SN17_MODELS")]
    models: Option<Choice>,
    #[command(flatten)]
    devices: DeviceArgs,
    #[command(flatten)]
    judge: JudgeArgs,
}

/// The seed that generators get unless `--seed` says otherwise.
const SEED: u32 = 17;

/// What `--against` names.
enum Rival {
    Generator(Generator),
    Report(Folder, Box<Report>),
}

pub(crate) fn run(args: &BenchArgs) -> anyhow::Result<()> {
    runtime()?.block_on(async {
        tokio::select! {
            ended = bench(args) => ended,
            told = stop_after_paid_responses() => told.and(Err(anyhow::anyhow!("interrupted; run the command again to resume"))),
        }
    })
}

async fn bench(args: &BenchArgs) -> anyhow::Result<()> {
    let policy = policy_file::read(&args.policy)?;
    let looks_for_tricks = policy.looks_for_tricks();
    policy.validate()?;
    let options = args.generating.for_each(args.generator.len() + args.against.iter().len())?;
    let (options, rival_options) = options.split_at(args.generator.len());
    let generators =
        args.generator.iter().zip(options).map(|(name, options)| Generator::named(name, options));
    let generators = generators.collect::<anyhow::Result<Vec<_>>>()?;
    let rival = args.against.as_ref().map(|name| match Folder::of_report(Path::new(name))? {
        Some((folder, report)) => Ok(Rival::Report(folder, Box::new(report))),
        None => Generator::named(name, &rival_options[0])
            .map(Rival::Generator)
            .map_err(|error| of_rival(args, &error)),
    });
    let rival = rival.transpose()?;
    let (prompts, seed) = wishes(args, &generators[0], rival.as_ref(), &policy)?;
    let vision_model = judge::vision_model(&args.judge, &policy)?;
    args.out.as_deref().map(Folder::check).transpose()?;
    check_generators(args, &generators, rival.as_ref()).await?;

    check_models_of_earlier_run(args, &prompts, seed)?;
    let process =
        ScoringProcess::new(sn17_models::for_scoring(args.models.as_ref()).await?, &policy, args.devices)?
            .quiet();
    let ready = process.start().await?;
    let timeout = args.generating.timeout.unwrap_or_else(|| generators[0].timeout().as_secs());
    let [settings, rival_settings] =
        [(&args.generator[..], options), (args.against.as_slice(), rival_options)].map(|(names, options)| {
            Settings::new(names, &ready, seed, timeout, &policy, looks_for_tricks, &prompts)
                .with_options(options)
        });
    let folder = Folder::choose(args.out.as_deref(), &settings)?;
    let is_synthetic = ready.synthetic;
    let run =
        Run { prompts: &prompts, seed, policy: &policy, looks_for_tricks, is_synthetic, scorer: &process };
    let (mut calls, mut left) = (run.paid_calls(&generators, &folder), generators[0].calls_left());
    if let Some(Rival::Generator(generator)) = &rival {
        calls += run.paid_calls(std::slice::from_ref(generator), &folder.for_rival(&rival_settings)?);
        left = left.into_iter().chain(generator.calls_left()).min();
    }
    args.consent.confirm(calls, left).await?;
    let rival_rows = async |generator: &Generator, until| {
        let folder = folder.for_rival(&rival_settings)?;
        let rows = run.rows(std::slice::from_ref(generator), &folder, until).await;
        let rows = rows.map_err(|error| if error.is::<Outage>() { of_rival(args, &error) } else { error })?;
        anyhow::Ok((folder, rows))
    };
    // A fault of the second generator would otherwise show only after the whole run of the first.
    if let Some(Rival::Generator(generator)) = &rival {
        rival_rows(generator, Until::FirstObject).await?;
    }
    let mut report = Report::new(settings, run.rows(&generators, &folder, Until::End).await?);

    let other = match rival {
        Some(Rival::Generator(generator)) => {
            let (folder, rows) = rival_rows(&generator, Until::End).await?;
            let report = Report::new(rival_settings.clone(), rows);
            folder.publish(&report, &page::write((&folder, &report), None))?;
            Some((folder, report))
        }
        Some(Rival::Report(folder, report)) => Some((folder, *report)),
        None => None,
    };
    if let Some((other_folder, other)) = &other {
        let (judge, name) = judge(vision_model, process, &args.judge, &policy);
        let sides = [(&folder, &report), (other_folder, other)];
        let duels = Comparison {
            prompts: &prompts,
            sides,
            judge: &*judge,
            judge_name: &name,
            policy: &policy,
            looks_for_tricks,
        }
        .duels()
        .await?;
        report.against = Some(Against::new(&report, other, name, duels));
    }
    let page = page::write((&folder, &report), other.as_ref().map(|(folder, other)| (folder, other)));
    let page = folder.publish(&report, &page)?;
    if args.json {
        eprintln!("page: {}", page.display());
        print_json(&report)?;
    } else {
        print(&report.table(&page))?;
    }
    if args.open && open::that_detached(&page).is_err() {
        eprintln!(
            "Cannot open a browser here. The report is a single file that you can open on any machine."
        );
    }
    Ok(())
}

/// Fails if the run would continue one of a retired model set, unless the user has named the models. It would start again, and pay
/// its generator twice.
fn check_models_of_earlier_run(args: &BenchArgs, prompts: &[Prompt], seed: u32) -> anyhow::Result<()> {
    let mut earlier = Folder::runs_of(args.out.as_deref(), &args.generator);
    earlier.retain(|settings| settings.asks_for(prompts, seed));
    let are_all_retired = earlier.iter().all(|settings| RETIRED_VERSIONS.contains(&settings.models.as_str()));
    match earlier.first() {
        Some(settings) if are_all_retired && args.models.is_none() => anyhow::bail!(
            "an earlier run of these prompts was scored with {}, which sn17 no longer runs; finish it with the release that began \
             it, or pass `--models open` and another --out to generate all objects again",
            settings.models
        ),
        Some(_) | None => Ok(()),
    }
}

/// Fails if a side has no generator that runs, before models are downloaded or a folder is made. Asks for no object.
async fn check_generators(
    args: &BenchArgs,
    generators: &[Generator],
    rival: Option<&Rival>,
) -> anyhow::Result<()> {
    let is_new = |names| Folder::runs_of(args.out.as_deref(), names).is_empty();
    if is_new(&args.generator) {
        select_ok(generators.iter().map(|generator| Box::pin(generator.check_for(run::TASKS))))
            .await
            .map(drop)?;
    }
    if let Some(Rival::Generator(generator)) = rival
        && is_new(args.against.as_slice())
    {
        generator.check_for(run::TASKS).await.map_err(|error| of_rival(args, &error))?;
    }
    Ok(())
}

/// The error of the generator that `--against` names. A name without a port or a placeholder may be a mistyped folder.
fn of_rival(args: &BenchArgs, error: &anyhow::Error) -> anyhow::Error {
    let words = format!("{error:#}").replace("--generator", "--against");
    match args.against.as_deref().filter(|name| !name.contains([':', '{'])) {
        Some(name) => {
            let name = address::shown(name);
            anyhow::anyhow!(
                "--against {name}: there is no such folder, and it is not a working generator: {words}"
            )
        }
        None => anyhow::anyhow!("--against: {words}"),
    }
}

/// The prompts and the seed: those that are named, else those of the earlier report, else the usual ones.
fn wishes(
    args: &BenchArgs,
    generator: &Generator,
    rival: Option<&Rival>,
    policy: &Policy,
) -> anyhow::Result<(Vec<Prompt>, u32)> {
    let usual = Path::new(if generator.is_built_in() { prompts::SIMPLE } else { prompts::NETWORK });
    let named = |source: &Path| prompts::named(source, args.count, &policy.tasks);
    let Some(Rival::Report(folder, earlier)) = rival else {
        return Ok((named(args.prompts.as_deref().unwrap_or(usual))?, args.seed.unwrap_or(SEED)));
    };
    let prompts = match &args.prompts {
        Some(source) => named(source)?,
        None => prompts::of_report(folder, earlier, args.count)?,
    };
    anyhow::ensure!(
        prompts.iter().any(|prompt| earlier.row_of(&prompt.key).is_some()),
        "the earlier report has none of these prompts; without --prompts, the report's prompts are used"
    );
    Ok((prompts, args.seed.unwrap_or(earlier.settings.seed)))
}

/// The judge and its name.
fn judge(
    vision_model: Option<Box<dyn Judge>>,
    process: ScoringProcess,
    args: &JudgeArgs,
    policy: &Policy,
) -> (Box<dyn Judge>, String) {
    match vision_model {
        Some(judge) => (judge, args.judge_model.clone()),
        None => (Box::new(BuiltInJudge::new(Arc::new(process), *policy)), "built-in".to_owned()),
    }
}
