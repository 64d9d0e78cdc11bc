//! What all worker programs share around their loops: arguments, settings, and signals to stop.

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use clap::{Args, Subcommand};
use sn17_app::App;
use sn17_aws::clients::Clients;
use sn17_aws::native;
use sn17_aws::settings::{JudgeChoice, Role, Settings};
use sn17_jobs::Work;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

use crate::fleet::{DRAIN_SECS_DEFAULT, Fleet};
use crate::heartbeat::{self, Heartbeat};
use crate::protection::TaskProtection;

/// Options that all worker programs share. The queue, the table and the rest come from the environment
/// ([`sn17_aws::settings`]).
#[derive(Args, Clone, Debug)]
pub struct ProgramArgs {
    /// Seconds to wait for running scoring or judging jobs after this program receives SIGTERM. Jobs that do not finish
    /// in time return to the SQS queue.
    #[arg(long, default_value_t = DRAIN_SECS_DEFAULT, env = "SN17_DRAIN_SECS", value_name = "SECS")]
    #[arg(hide_short_help = true, help_heading = "Container")]
    drain_secs: u64,
    /// A file whose modification time this program updates regularly, to show that the program is alive. The `healthy`
    /// command checks this file.
    #[arg(long, env = "SN17_HEARTBEAT", value_name = "FILE")]
    #[arg(hide_short_help = true, help_heading = "Container")]
    heartbeat: Option<PathBuf>,
}

/// Commands that every worker program has besides working.
#[derive(Debug, Subcommand)]
pub enum Healthy {
    /// Check whether the scorer or duelist on this machine is alive, and exit with status 0 if so.
    Healthy {
        /// The file that you passed as --heartbeat when you started the scorer or duelist. The check passes if that
        /// program has updated the file recently.
        #[arg(long, env = "SN17_HEARTBEAT", value_name = "FILE")]
        heartbeat: PathBuf,
    },
}

impl Healthy {
    /// Checks whether the worker is alive.
    ///
    /// # Errors
    /// Says why the worker is considered dead.
    pub fn run(&self) -> anyhow::Result<()> {
        let Self::Healthy { heartbeat } = self;
        heartbeat::check(heartbeat, SystemTime::now()).map_err(Into::into)
    }
}

/// Converts a program's result to its exit code, and logs the error.
pub fn report(result: anyhow::Result<()>) -> ExitCode {
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            tracing::error!("{error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Runs a fleet for the work that `hire` returns until SIGTERM or Ctrl-C, then shuts it down as [`Fleet::run`]
/// describes. A second signal returns all messages to the queue at once.
pub(crate) fn run<H>(
    args: &ProgramArgs,
    role: Role,
    hire: impl FnOnce(Arc<App>, JudgeChoice) -> H,
) -> anyhow::Result<()>
where
    H: Future<Output = anyhow::Result<Vec<Work>>>,
{
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    runtime.context("cannot start the async runtime")?.block_on(async {
        let mut told = words_to_stop()?;
        let fleet = tokio::select! {
            fleet = fleet(args, role, hire) => fleet?,
            _ = told.recv() => return Ok(()),
        };
        fleet.run(told).await?;
        tracing::info!("stopped: no jobs are running");
        Ok(())
    })
}

async fn fleet<H>(
    args: &ProgramArgs,
    role: Role,
    hire: impl FnOnce(Arc<App>, JudgeChoice) -> H,
) -> anyhow::Result<Fleet>
where
    H: Future<Output = anyhow::Result<Vec<Work>>>,
{
    let settings = Settings::from_env(role)?;
    let app = Arc::new(native::app(&settings, &Clients::load().await, &native::host(), None)?);
    let work = hire(Arc::clone(&app), settings.deployment()?.judge).await?;
    let loops = work.len();
    let heartbeat = args.heartbeat.clone().map(|file| Arc::new(Heartbeat::new(file, loops)));
    tracing::info!(loops, table = settings.table, "working");
    let drain = Duration::from_secs(args.drain_secs);
    Ok(Fleet { app, work, heartbeat, drain, protection: TaskProtection::from_env() })
}

/// Sends a message for each SIGTERM and each Ctrl-C.
fn words_to_stop() -> anyhow::Result<mpsc::Receiver<()>> {
    let mut terminate = signal(SignalKind::terminate()).context("cannot listen for signals")?;
    let mut interrupt = signal(SignalKind::interrupt()).context("cannot listen for signals")?;
    let (tell, told) = mpsc::channel(1);
    tokio::spawn(async move {
        loop {
            tokio::select! {
                _ = terminate.recv() => {}
                _ = interrupt.recv() => {}
            }
            // If the channel is full, an earlier message to stop is still unread, so this one adds nothing.
            let _ = tell.try_send(());
        }
    });
    Ok(told)
}
