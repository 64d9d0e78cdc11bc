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
    /// Go through undecided tasks, with generators and scores hidden until you have chosen.
    Blind(blind::BlindArgs),
    /// Prefer one result of a task. Your team's downloads give it from then on.
    Prefer {
        #[command(flatten)]
        task: TaskArgs,
        /// The generator that has made it, by name, uid or address.
        generator: String,
    },
    /// Say that a task's results are equally good.
    Equal(TaskArgs),
    /// Say that none of a task's results is good.
    Neither(TaskArgs),
    /// Take your choice back.
    Withdraw(TaskArgs),
    /// Write your team's choices with their prompts, generators and scores, as CSV or JSON.
    Export(export::ExportArgs),
}

#[derive(Args, Debug)]
pub struct TaskArgs {
    /// The task's id, or the address of its page.
    task: String,
    /// Print the task as one JSON object.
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
