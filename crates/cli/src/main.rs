//! The `sn17` binary: every role of the network in one program.

#![expect(clippy::print_stdout, reason = "a command-line program speaks on its terminal")]

// Its `eprintln!` replaces the standard one, so that a log that cannot be written ends no command.
#[macro_use]
extern crate sn17_program;

mod admin;
mod backup;
mod bench;
mod check_generators;
mod check_prompts;
mod demo;
mod devices;
mod duel;
mod duel_picture;
mod help;
mod judge;
mod keys;
mod library;
mod local_files;
mod manual;
mod miners;
mod models;
mod own_network;
mod picture_file;
mod policy;
mod price;
mod prompts;
mod proportion;
mod render;
mod score;

use std::io::IsTerminal as _;
use std::process::ExitCode;

use clap::{CommandFactory as _, Parser, Subcommand};
use sn17_client::{assets, batches, choices, generators, login, mcp, objects, spz};
use sn17_program::log::{self, Log};
use sn17_program::{failure, terminal};
use sn17_score::runtime;
use sn17_serve::signer;
use tracing_subscriber::EnvFilter;

/// The store's writer frees what requests allocate on other threads. With glibc's allocator that takes a sixth of `add_task`.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Run your own network of 3D generators, which turn text and images into Gaussian splats and meshes.
#[derive(Debug, Parser)]
#[command(name = "sn17", version, propagate_version = true)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a local demo in which two miners compete on a few tasks.
    Demo(demo::DemoArgs),
    /// Run a network on this machine, optionally with your own generators.
    Serve(Box<own_network::NetworkArgs>),
    /// Invite, list and manage the miners of your network.
    Miners(miners::MinersArgs),
    /// Generate 3D objects from text or images and save them as files.
    #[command(override_usage = "sn17 make [OPTIONS] <PROMPT|IMAGE|LIST|--task <NAME|ID>>")]
    Make(Box<own_network::MakeCommand>),
    /// List, cancel, retry and download the batches that lists of prompts have created.
    Batches(Box<batches::BatchesArgs>),
    /// Show an asset's versions, select a version or generate a new version.
    #[command(subcommand)]
    Assets(assets::AssetsCommand),
    /// Search, rename, tag and delete your generated objects.
    #[command(subcommand)]
    Objects(objects::ObjectsCommand),
    /// Vote for the best result of a task, or export your team's votes.
    #[command(subcommand)]
    Votes(choices::ChoicesCommand),
    /// List the generators that you can use, with status, rating and price.
    Generators(generators::GeneratorsArgs),
    /// Log in to a network with an API key or a login link.
    Login(login::LoginArgs),
    /// Run an MCP server on stdio, so that an AI assistant can generate objects.
    Mcp(mcp::McpArgs),
    /// Run a miner, which pulls tasks, runs your generator and submits the results.
    Miner(sn17_miner::MinerArgs),
    /// Benchmark a generator with the network's scoring, or compare two generators.
    Bench(Box<bench::BenchArgs>),
    /// Manage a network's API keys and teams.
    Keys(keys::KeysArgs),
    /// Show or set an on-demand network's storage quota, and whether objects expire.
    Storage(library::LibraryArgs),
    /// Show a network's queues, miners and latest scoring results.
    Status(admin::StatusArgs),
    /// Run maintenance commands on a local or remote network.
    Admin(admin::AdminArgs),
    /// Create and verify a backup of a data folder, even while the network is running.
    Backup(backup::BackupArgs),
    /// Restore a backup into a data folder.
    Restore(backup::RestoreArgs),
    /// Print a policy (a network's rules and limits) as JSON, to copy and edit.
    Policy(policy::PolicyArgs),
    /// Run the signing service that a validator needs to pull other networks' tasks.
    Signer(signer::SignerArgs),
    /// Redirect miners' requests from a fixed IP address to a serverless deployment.
    Redirector(sn17_listen::redirector::RedirectorArgs),
    /// Render a splat or mesh file to an image.
    Render(render::RenderArgs),
    /// Score a splat or mesh file against its prompt, as a network would.
    Score(score::ScoreArgs),
    /// Replay a duel between two splat or mesh files, and save a picture of both.
    Duel(duel::DuelArgs),
    /// Measure the accuracy of a judge, which picks the better of two results.
    #[command(subcommand)]
    Judge(Box<judge::JudgeCommand>),
    /// Inspect splat files and convert them to other formats or to meshes.
    Spz(spz::SpzArgs),
    /// Generate and distribute prompts for synthetic (network-created) tasks.
    Prompts(prompts::PromptsArgs),
    /// Download, export and verify the scoring models.
    Models(models::ModelsArgs),
    /// Check the GPU, and time each stage of scoring on this machine.
    Devices(devices::DevicesArgs),
    /// Print a shell completion script.
    Completions(manual::CompletionsArgs),
    /// Generate man pages.
    Manual(manual::ManualArgs),
    /// Check the hosted generators of an AWS stack, for `sn17-aws deploy`.
    #[command(hide = true)]
    CheckGenerators(check_generators::CheckGeneratorsArgs),
    /// Check that a file of prompts is not a key file, for `sn17-aws deploy`.
    #[command(hide = true)]
    CheckPrompts(check_prompts::CheckPromptsArgs),
    /// Score splats for the process that started this one, over standard input and output.
    #[command(name = "worker", hide = true)]
    ScoringProcess(sn17_jobs::ChildArgs),
}

fn main() -> ExitCode {
    let command = sn17_environment::parse_with_paths_in::<Cli, sn17_models::Choice>(help::arranged).command;
    let level = if let Command::Demo(args) = &command {
        args.log_filter()
    } else if matches!(command, Command::Make(_)) {
        // It may run a network, whose routine log would hide the task's progress.
        "warn,sn17_models::download=info"
    } else {
        "info,fjall=warn,lsm_tree=warn,ort=warn,rmcp=warn"
    };
    let chosen = std::env::var(EnvFilter::DEFAULT_ENV).ok().filter(|chosen| !chosen.is_empty());
    let filter = chosen.and_then(|chosen| chosen.parse().ok()).unwrap_or_else(|| EnvFilter::new(level));
    let has_colours =
        terminal::has_colours(std::io::stderr().is_terminal(), std::env::var_os("NO_COLOR").as_deref());
    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(|| Log)
        .with_ansi(has_colours)
        .with_target(false)
        .init();
    end_when_nothing_can_be_printed();
    if matches!(command, Command::Score(_) | Command::Models(_) | Command::Miner(_) | Command::Devices(_)) {
        start_again_for_scoring(&command);
    }
    let result = match command {
        Command::Demo(args) => demo::run(&args),
        Command::Serve(args) => own_network::run(*args),
        Command::Miners(args) => miners::run(args),
        Command::Make(args) => own_network::make(*args),
        Command::Batches(args) => batches::run(&args),
        Command::Assets(command) => assets::run(&command),
        Command::Objects(command) => objects::run(&command),
        Command::Votes(command) => choices::run(&command),
        Command::Generators(args) => generators::run(&args),
        Command::Login(args) => login::run(&args),
        Command::Mcp(args) => mcp::run(args),
        Command::Miner(args) => sn17_miner::run(&args),
        Command::Bench(args) => bench::run(&args),
        Command::Keys(args) => keys::run(args),
        Command::Storage(args) => library::run(args),
        Command::Status(args) => admin::show_status(args),
        Command::Admin(args) => admin::run(args),
        Command::Backup(args) => backup::back_up(&args),
        Command::Restore(args) => backup::restore(&args),
        Command::Policy(args) => policy::run(&args),
        Command::Signer(args) => signer::run(&args),
        Command::Redirector(args) => sn17_listen::redirector::run(args),
        Command::Render(args) => render::run(&args),
        Command::Score(args) => score::run(&args),
        Command::Duel(args) => duel::run(&args),
        Command::Judge(command) => judge::run(&command),
        Command::Spz(args) => spz::run(&args),
        Command::Prompts(args) => prompts::run(args),
        Command::Models(args) => models::run(&args),
        Command::Devices(args) => devices::run(&args),
        Command::Completions(args) => {
            manual::complete(&args, Cli::command());
            Ok(())
        }
        Command::Manual(args) => manual::write(&args, Cli::command()),
        Command::CheckGenerators(args) => check_generators::run(&args),
        Command::CheckPrompts(args) => check_prompts::run(&args),
        Command::ScoringProcess(args) => sn17_jobs::run_child(&args).map_err(Into::into),
    };
    log::flush();
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // The message may contain a server's answer.
            eprintln!("error: {}", terminal::printable_lines(&failure::describe(&error)));
            ExitCode::FAILURE
        }
    }
}

/// The scoring process is started with these variables. A command that loads the libraries itself cannot set them safely, so it
/// takes its own place with them set.
fn start_again_for_scoring(command: &Command) {
    let mut unset = runtime::variables();
    unset.retain(|(name, _)| std::env::var_os(name).is_none());
    if matches!(command, Command::Miner(_)) {
        // A generator would inherit the variable, and might move to another GPU.
        unset.retain(|(name, _)| *name != runtime::GPU_ORDER_VARIABLE);
    }
    if !unset.is_empty() {
        let error = sn17_environment::start_again_with(&unset);
        tracing::warn!(%error, "ONNX Runtime may report its use; set {}=1", runtime::NO_TELEMETRY_VARIABLE);
    }
}

/// Without this, `println!` panics when it fails. Instead, the program ends: quietly when nobody reads its output any more,
/// as in `sn17 keys list | head`, and else with an error, such as that of a full disk.
fn end_when_nothing_can_be_printed() {
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        let words = panic.payload_as_str().unwrap_or_default();
        if words.starts_with("failed printing to std") && words.contains("Broken pipe") {
            std::process::exit(0);
        }
        if let Some(cause) = words.strip_prefix("failed printing to stdout: ") {
            eprintln!("error: cannot write to standard output: {}", failure::without_os_codes(cause));
            std::process::exit(1);
        }
        report(panic);
    }));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_matches_its_snapshot() {
        sn17_snapshots::check_help(help::arranged(Cli::command()));
    }

    #[test]
    fn the_options_page_describes_everything() {
        sn17_snapshots::check_page(Cli::command());
    }

    /// Returns the parsed command in its `Debug` form, because the argument types do not implement `PartialEq`.
    fn parsed(line: &str) -> String {
        format!("{:?}", Cli::try_parse_from(line.split(' ')).unwrap().command)
    }

    #[test]
    fn usual_spellings_parse_like_those_in_the_help() {
        for (usual, taught) in [
            ("sn17 make props.csv -y", "sn17 make props.csv --yes"),
            ("sn17 batches retry props -y", "sn17 batches retry props --yes"),
            ("sn17 assets use Chair v2", "sn17 assets use Chair 2"),
        ] {
            assert_eq!(parsed(usual), parsed(taught));
        }
    }

    /// Commands whose output is no list for people: nothing, one line, a log, a script, or JSON in any case.
    const WITHOUT_A_LIST: [&str; 43] = [
        "sn17 miners invite",
        "sn17 miners add",
        "sn17 miners remove",
        "sn17 miners price",
        "sn17 miners ban",
        "sn17 miners unban",
        "sn17 admin export",
        "sn17 admin metagraph get",
        "sn17 admin metagraph put",
        "sn17 admin redrive",
        "sn17 admin remove",
        "sn17 completions",
        "sn17 keys add",
        "sn17 keys invite",
        "sn17 keys move",
        "sn17 keys remove",
        "sn17 keys replace",
        "sn17 keys revoke",
        "sn17 login",
        "sn17 manual",
        "sn17 mcp",
        "sn17 miner new-key",
        "sn17 models get",
        "sn17 models remove",
        "sn17 models synthetic",
        "sn17 objects delete",
        "sn17 objects empty-trash",
        "sn17 objects export",
        "sn17 objects name",
        "sn17 objects restore",
        "sn17 objects tag",
        "sn17 objects trash",
        "sn17 prompts images",
        "sn17 prompts serve",
        "sn17 redirector",
        "sn17 render",
        "sn17 serve",
        "sn17 signer",
        "sn17 spz convert",
        "sn17 spz mesh",
        // It prints JSON anyway.
        "sn17 policy",
        // A dialogue.
        "sn17 votes blind",
        // A show for people.
        "sn17 demo",
    ];

    /// Adds the commands that have none below them.
    fn collect(command: &clap::Command, called: &str, found: &mut Vec<(String, bool)>) {
        let below: Vec<&clap::Command> =
            command.get_subcommands().filter(|below| !below.is_hide_set()).collect();
        if below.is_empty() {
            let mut shown = command.get_arguments().filter(|argument| !argument.is_hide_set());
            let has_json = shown.any(|argument| argument.get_long() == Some("json"));
            found.push((called.to_owned(), has_json));
        }
        for below in below {
            collect(below, &format!("{called} {}", below.get_name()), found);
        }
    }

    #[test]
    fn every_list_can_be_had_as_json() {
        let mut found = Vec::new();
        collect(&Cli::command(), "sn17", &mut found);
        for (command, has_json) in &found {
            assert!(
                *has_json != WITHOUT_A_LIST.contains(&command.as_str()),
                "`{command}` needs --json if it prints a list, and else a line in WITHOUT_A_LIST"
            );
        }
        assert!(WITHOUT_A_LIST.iter().all(|name| found.iter().any(|(command, _)| command == name)));
    }
}
