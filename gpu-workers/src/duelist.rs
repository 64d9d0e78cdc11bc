//! The `duelist` program: leases pairs of results from SQS, has a judge compare them, and writes the ratings to
//! DynamoDB.

use std::sync::Arc;

use anyhow::Context as _;
use clap::{Args, Parser};
use sn17_app::Judge;
use sn17_aws::native;
use sn17_aws::settings::Role;
use sn17_jobs::Work;
use sn17_llm::JudgeArgs;

use crate::fleet::PROCESSES_MAX;
use crate::minutes;
use crate::program::{self, Healthy, ProgramArgs};

/// Judge pairs of miners' results for a network on AWS. The duelist reads the pairs from the SQS queue at
/// `SN17_JUDGING_QUEUE_URL`.
#[derive(Debug, Parser)]
#[command(name = "duelist", version, args_conflicts_with_subcommands = true)]
pub struct Cli {
    #[command(flatten)]
    args: DuelistArgs,
    #[command(subcommand)]
    command: Option<Healthy>,
}

impl Cli {
    /// Runs what the command line asks for.
    pub fn run(&self) -> anyhow::Result<()> {
        match &self.command {
            None => run(&self.args),
            Some(healthy) => healthy.run(),
        }
    }
}

/// How the worker runs.
#[derive(Args, Clone, Debug)]
pub struct DuelistArgs {
    /// The number of pairs of results to judge concurrently.
    #[arg(
        long, default_value_t = 4, env = "SN17_PAIRS",
        value_parser = clap::value_parser!(u16).range(1..=i64::from(PROCESSES_MAX)),
    )]
    pairs: u16,
    #[command(flatten)]
    judge: JudgeArgs,
    #[command(flatten)]
    program: ProgramArgs,
}

/// Judges until it receives a signal to stop.
///
/// # Errors
/// Fails if a setting in the environment is missing or invalid, if no judge is configured, or if a loop fails.
pub fn run(args: &DuelistArgs) -> anyhow::Result<()> {
    program::run(&args.program, Role::Duelist, |app, _| async move {
        let judge = args.judge.judge(
            native::host(),
            Arc::clone(&app.ports().ledger),
            &app.policy().judge,
            args.pairs,
        )?;
        let judge = judge.context("SN17_JUDGE_URL names no judge")?;
        anyhow::ensure!(
            app.policy().judge.enabled,
            "the policy says that there is no judge: set SN17_JUDGE_URL for every program"
        );
        tokio::spawn(minutes::log(Arc::clone(&app)));
        let judge: Arc<dyn Judge> = Arc::new(judge);
        Ok(vec![Work::Judging(Some(judge)); usize::from(args.pairs)])
    })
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
        assert!(short.contains("--judge-url") && !short.contains("--judge-extra-body"), "{short}");
        let long = command.render_long_help().to_string();
        assert!(long.contains("Judge:") && long.contains("--judge-extra-body"), "{long}");
    }
}
