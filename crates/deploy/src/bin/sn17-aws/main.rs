//! `sn17-aws` runs a network's stack on AWS, with the operator's credentials.
//!
//! It is a program of its own so that `sn17` builds without AWS's SDK. Deploying is in `sn17-deploy`.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command line talks to its user")]

mod backup;
mod bucket;
mod cloud;
mod delete;
mod folder;
mod generators;
mod pause;
mod restore;
mod revocations;
mod table;

use std::io::{self, Write as _};
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use sn17_deploy::deploy::{self, DeployCommand};
use sn17_deploy::edges::{self, EdgeArgs};
use sn17_deploy::release::Release;
use sn17_deploy::target::Target;

#[derive(Debug, Parser)]
#[command(name = "sn17-aws", version, about = "Deploy and operate a network on AWS")]
#[command(
    after_help = "Credentials come from AWS_PROFILE or AWS_ACCESS_KEY_ID, as with the AWS CLI.\nIf a command is interrupted, run it again."
)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Create or update a network's CloudFormation stack, then run a smoke test.
    Deploy(DeployCommand),
    /// Print a stack's URL, validator hotkey and admin key (the operator's credential) as shell variables, for use with
    /// `eval`.
    Env(Target),
    /// Deploy or update the Cloudflare Worker, or rotate an edge's AWS access key.
    Edge(EdgeArgs),
    /// Upload the scoring models to a stack that was created without `sn17-aws deploy`.
    Models(Target),
    /// Pause a stack: wait for unfinished tasks, then reject all writes and stop scheduled jobs.
    Pause(pause::PauseArgs),
    /// Resume a paused stack.
    Resume(Target),
    /// Back up a stack to a local folder, in the same format as `sn17 backup`.
    Backup(backup::BackupArgs),
    /// Restore a backup into a new or empty stack. The command also deploys the stack.
    Restore(restore::RestoreArgs),
    /// Delete a stack, then list the AWS resources that remain. The command also deletes the stack's redirector, and
    /// the IAM users that were created for Cloudflare or Spin.
    Delete(delete::DeleteArgs),
}

fn main() -> ExitCode {
    let Err(error) = run(Arguments::parse().command) else { return ExitCode::SUCCESS };
    // Where this cannot be written, the exit code still tells.
    let _ = writeln!(io::stderr(), "error: {error:#}");
    ExitCode::FAILURE
}

fn run(command: Command) -> anyhow::Result<()> {
    let release = &Release::installed()?;
    match command {
        Command::Deploy(arguments) => deploy::run(release, &arguments),
        Command::Env(target) => deploy::print_variables(&target),
        Command::Edge(arguments) => edges::run(release, &arguments),
        Command::Models(target) => deploy::upload_models(release, &target.open()?, &target.stack),
        Command::Pause(arguments) => pause::run(&arguments),
        Command::Resume(target) => pause::resume(&target),
        Command::Backup(arguments) => backup::run(release, &arguments),
        Command::Restore(arguments) => restore::run(release, arguments),
        Command::Delete(arguments) => delete::run(release, &arguments),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::Arguments;

    #[test]
    fn the_help_matches_its_snapshot() {
        sn17_snapshots::check_help(Arguments::command());
    }

    #[test]
    fn the_options_page_describes_everything() {
        sn17_snapshots::check_page(Arguments::command());
    }

    #[test]
    fn short_help_shows_only_the_main_options() {
        let mut command = Arguments::command().find_subcommand("deploy").unwrap().clone();
        let short = command.render_help().to_string();
        assert!(short.contains("--hotkey") && !short.contains("--s3-bucket"), "{short}");
        let long = command.render_long_help().to_string();
        assert!(long.contains("Deployment:") && long.contains("--s3-bucket"), "{long}");
    }
}
