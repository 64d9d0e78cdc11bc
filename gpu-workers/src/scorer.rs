//! The `scorer` program: leases submissions from SQS, has child processes measure them, and writes the verdicts to
//! DynamoDB. With `SN17_JUDGE=built-in` the same processes judge duels.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context as _;
use clap::{Args, Parser, Subcommand};
use sn17_app::App;
use sn17_aws::settings::{JudgeChoice, Role};
use sn17_core::state::ModelSet;
use sn17_jobs::{
    ChildArgs, DeviceArgs, DeviceCheckArgs, ModelProvider, PoolArgs, RendererChoice, ScoringPool,
    ScoringProcess, Work,
};
use sn17_models::Choice;
use sn17_models::download::logged;
use sn17_models::sets::{self, open_set};

use crate::function::{self, FunctionArgs};
use crate::program::{self, Healthy, ProgramArgs};
use crate::timed::Timed;

/// Higher than on `sn17 serve`, because a worker also waits for S3 and DynamoDB.
const IN_FLIGHT_DEFAULT: u16 = 4;

/// Score miners' submissions for a network on AWS. The scorer reads the submissions from the SQS queue at
/// `SN17_SCORING_QUEUE_URL`.
#[derive(Debug, Parser)]
#[command(name = "scorer", version, args_conflicts_with_subcommands = true)]
pub struct Cli {
    #[command(flatten)]
    args: ScorerArgs,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    #[command(flatten)]
    Healthy(Healthy),
    /// Download the openly licensed scoring models in advance, for example while building a container image.
    GetModels {
        /// The scoring models to download. Both names select the same set.
        #[arg(value_parser = ["open", sn17_models::open::VERSION], default_value = "open")]
        set: String,
    },
    /// Check the GPU, and time each stage of scoring on this machine. The command needs no AWS settings.
    Devices {
        /// The scoring models to time. Accepts a folder, `open` (the openly licensed models),
        /// `original` (404-GEN's models) or `synthetic` (test stubs) [default: open].
        #[arg(long, env = "SN17_MODELS", value_name = "SET|DIR")]
        models: Option<Choice>,
        /// Fail unless a GPU both renders and runs the models, as a worker with this option does.
        #[arg(long, env = "SN17_REQUIRE_GPU")]
        require_gpu: bool,
        #[command(flatten)]
        check: DeviceCheckArgs,
    },
    /// Run as an AWS Lambda function that scores submissions and judges results. The function loads the scoring models
    /// from S3.
    Function(Box<FunctionArgs>),
    /// Score splats for the process that started this one, over standard input and output.
    #[command(hide = true)]
    Worker(ChildArgs),
}

impl Cli {
    /// Runs what the command line asks for.
    ///
    /// # Errors
    /// Those of [`run`], of [`function::run`], of [`Healthy::run`] and of [`sn17_jobs::run_child`].
    pub fn run(&self) -> anyhow::Result<()> {
        match &self.command {
            None => run(&self.args),
            Some(Command::Healthy(healthy)) => healthy.run(),
            Some(Command::GetModels { .. }) => get_models(),
            Some(Command::Devices { models, require_gpu, check }) => {
                let mut check = *check;
                check.devices = required_devices(check.devices, *require_gpu);
                check_devices(&check, models.as_ref())
            }
            Some(Command::Function(args)) => function::run(args),
            Some(Command::Worker(args)) => sn17_jobs::run_child(args).map_err(Into::into),
        }
    }
}

fn get_models() -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    Ok(runtime.block_on(open_set::get(&sets::folder(ModelSet::Open)?, &logged()))?)
}

fn check_devices(check: &DeviceCheckArgs, models: Option<&Choice>) -> anyhow::Result<()> {
    // ONNX Runtime and Mesa read these variables when they are loaded, and a running process cannot set them safely.
    let mut unset = sn17_score::runtime::variables();
    unset.retain(|(name, _)| std::env::var_os(name).is_none());
    if !unset.is_empty() {
        return Err(sn17_environment::start_again_with(&unset)).context("cannot restart this program");
    }
    check.run(|| models_folder(models))
}

fn models_folder(named: Option<&Choice>) -> anyhow::Result<PathBuf> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    Ok(runtime.block_on(sn17_models::for_scoring(named))?)
}

/// How the worker runs.
#[derive(Args, Clone, Debug)]
pub struct ScorerArgs {
    #[command(flatten)]
    pool: PoolArgs,
    /// The scoring models to use. Accepts a folder, `open` (the openly licensed models), `original` (404-GEN's models) or
    /// `synthetic` (test stubs). The scorer downloads the openly licensed models if its container image lacks them
    /// [default: open].
    #[arg(long, env = "SN17_MODELS", value_name = "SET|DIR")]
    models: Option<Choice>,
    /// Exit at startup unless a GPU both renders and runs the models. Overrides --renderer with `gpu`, and --provider
    /// with `cuda`.
    #[arg(long, env = "SN17_REQUIRE_GPU")]
    require_gpu: bool,
    #[command(flatten)]
    devices: DeviceArgs,
    #[command(flatten)]
    program: ProgramArgs,
}

impl ScorerArgs {
    const fn devices(&self) -> DeviceArgs {
        required_devices(self.devices, self.require_gpu)
    }
}

const fn required_devices(devices: DeviceArgs, require_gpu: bool) -> DeviceArgs {
    if require_gpu {
        DeviceArgs { renderer: RendererChoice::Gpu, provider: ModelProvider::Cuda, ..devices }
    } else {
        devices
    }
}

/// Scores until it receives a signal to stop.
///
/// # Errors
/// Fails if a setting in the environment is missing or invalid, or if scoring cannot start or fails.
pub fn run(args: &ScorerArgs) -> anyhow::Result<()> {
    program::run(&args.program, Role::Scorer, |app, judge| async move { scorers(args, &app, judge).await })
}

/// Starts the scoring processes, and returns the work of each lease loop.
async fn scorers(args: &ScorerArgs, app: &App, judge: JudgeChoice) -> anyhow::Result<Vec<Work>> {
    let (policy, devices) = (app.policy(), args.devices());
    // Before any download.
    sn17_jobs::check_required_devices(devices, None).await.context("scoring cannot start")?;
    let chosen = args.models.clone().unwrap_or(Choice::Set(ModelSet::Open));
    let models = chosen.ready(&logged()).await.context("scoring has no models")?;
    let template = ScoringProcess::new(models, policy, devices)?;
    let size = PoolArgs { in_flight: args.pool.in_flight.or(Some(IN_FLIGHT_DEFAULT)), ..args.pool };
    let (pool, ready) = ScoringPool::start(&template, size).await.context("scoring cannot start")?;
    tracing::info!(models.version = ready.model_version, models.synthetic = ready.synthetic, "models loaded");
    let mut loops = pool.scoring(|process| Arc::new(Timed(process)));
    if judge == JudgeChoice::BuiltIn {
        loops.extend(pool.judging(policy));
    }
    Ok(loops)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::Cli;

    #[test]
    fn the_help_matches_its_snapshot() {
        sn17_snapshots::check_help(Cli::command());
    }

    #[test]
    fn the_options_page_describes_everything() {
        sn17_snapshots::check_page(Cli::command());
    }

    #[test]
    fn short_help_shows_only_the_main_options() {
        let mut command = Cli::command();
        let short = command.render_help().to_string();
        assert!(short.contains("--models") && !short.contains("--render-secs"), "{short}");
        let long = command.render_long_help().to_string();
        assert!(long.contains("Scoring:") && long.contains("--render-secs"), "{long}");
    }
}
