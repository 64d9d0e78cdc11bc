//! What all worker programs share around their loops: arguments, settings, and signals to stop.

use std::path::PathBuf;
use std::pin::pin;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use clap::{Args, Subcommand};
use sn17_app::App;
use sn17_aws::clients::Clients;
use sn17_aws::native;
use sn17_aws::settings::{JudgeChoice, Role, Settings};
use sn17_aws::stack_settings::SettingsRow;
use sn17_jobs::Work;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

use crate::fleet::{DRAIN_SECS_DEFAULT, Fleet};
use crate::heartbeat::{self, Heartbeat};
use crate::protection::TaskProtection;
use crate::release::StackRelease;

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
    /// The release of the stack that has started this container. Only the stack's templates pass this option.
    #[arg(long, env = "SN17_STACK_RELEASE", value_name = "VERSION", hide = true)]
    stack_release: Option<String>,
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
/// describes. A second signal returns all messages to the queue at once, and so does an upgrade of the stack.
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
        let (tell, mut told) = mpsc::channel(1);
        forward_signals(tell.clone())?;
        let (fleet, release) = tokio::select! {
            hired = Box::pin(fleet(args, role, hire)) => hired?,
            _ = told.recv() => return Ok(()),
        };
        let mut working = pin!(fleet.run(told));
        tokio::select! {
            ended = &mut working => ended?,
            other_release = release.changed() => {
                // The second message ends the running jobs. Sending fails if the fleet has ended by then.
                let stop = async { tell.send(()).await.and(tell.send(()).await) };
                if let (Err(error), _) = tokio::join!(working, stop) {
                    tracing::error!("{error}");
                }
                return Err(other_release);
            }
        }
        tracing::info!("stopped: no jobs are running");
        Ok(())
    })
}

async fn fleet<H>(
    args: &ProgramArgs,
    role: Role,
    hire: impl FnOnce(Arc<App>, JudgeChoice) -> H,
) -> anyhow::Result<(Fleet, StackRelease)>
where
    H: Future<Output = anyhow::Result<Vec<Work>>>,
{
    let settings = Settings::from_env(role)?;
    let clients = Clients::load().await;
    let published = || StackRelease::Published(SettingsRow::new(clients.dynamodb(), &settings.table));
    let release = args.stack_release.clone().map_or_else(published, StackRelease::Named);
    release.check().await?;
    let app = Arc::new(native::app(&settings, &clients, &native::host(), None)?);
    let work = hire(Arc::clone(&app), settings.deployment()?.judge).await?;
    // Loading the models can take minutes.
    release.check().await?;
    let loops = work.len();
    let heartbeat = args.heartbeat.clone().map(|file| Arc::new(Heartbeat::new(file, loops)));
    tracing::info!(loops, table = settings.table, "working");
    let drain = Duration::from_secs(args.drain_secs);
    Ok((Fleet { app, work, heartbeat, drain, protection: TaskProtection::from_env() }, release))
}

/// Sends a message for each SIGTERM and each Ctrl-C.
fn forward_signals(tell: mpsc::Sender<()>) -> anyhow::Result<()> {
    let mut terminate = signal(SignalKind::terminate()).context("cannot listen for signals")?;
    let mut interrupt = signal(SignalKind::interrupt()).context("cannot listen for signals")?;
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
    Ok(())
}
