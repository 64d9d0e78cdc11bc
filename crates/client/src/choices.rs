//! `sn17 votes`: says which of a task's results is the best, and exports what a team has said.

mod blind;
pub mod dataset;
pub(crate) mod decision;
mod export;
mod lineup;
pub(crate) mod remarks;

use clap::{Args, Subcommand};
use sn17_program::runtime;
use sn17_program::terminal::{print, print_json};

use crate::login::AccessArgs;
use decision::Decision;

#[derive(Debug, Subcommand)]
pub enum ChoicesCommand {
    /// Vote on tasks interactively, with generator names and scores hidden until you vote.
    Blind(blind::BlindArgs),
    /// Vote for one result of a task. Your team then downloads that result by default, even if the scorer rejected it.
    Prefer {
        #[command(flatten)]
        task: TaskArgs,
        /// The generator whose result you prefer, as a name, UID or SS58 address.
        generator: String,
    },
    /// Vote that a task's results are equally good.
    Equal(TaskArgs),
    /// Reject a task: vote that none of its results is good. `sn17 objects list --rejected` finds such tasks.
    Neither(TaskArgs),
    /// Withdraw your vote on a task.
    Withdraw(TaskArgs),
    /// Export your team's votes as CSV or JSON, with prompts, generators and scores.
    Export(export::ExportArgs),
}

#[derive(Args, Debug)]
pub struct TaskArgs {
    /// The object's name, its task ID, or the task's URL in the web UI.
    task: String,
    /// Print the task as JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    access: AccessArgs,
}

pub fn run(command: &ChoicesCommand) -> anyhow::Result<()> {
    runtime()?.block_on(async {
        match command {
            ChoicesCommand::Blind(args) => blind::run(args).await,
            ChoicesCommand::Prefer { task, generator } => decide(task, Decision::Prefer(generator)).await,
            ChoicesCommand::Equal(task) => decide(task, Decision::Equal).await,
            ChoicesCommand::Neither(task) => decide(task, Decision::Neither).await,
            ChoicesCommand::Withdraw(task) => decide(task, Decision::Withdraw).await,
            ChoicesCommand::Export(args) => export::run(args).await,
        }
    })
}

async fn decide(args: &TaskArgs, decision: Decision<'_>) -> anyhow::Result<()> {
    let task = decision.record(&args.access.api()?, &args.task).await?;
    if args.json { print_json(&task) } else { print(&remarks::receipt(&task, &task.results)) }
}
