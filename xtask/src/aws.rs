//! The network on AWS: deployed to an account, or on this machine to engines in place of AWS.

pub(crate) mod background;
mod build;
mod checkout;
mod checks;
mod demo;
pub(crate) mod deployment;
mod dev_build;
pub(crate) mod engine;
mod functions;
mod identities;
mod libraries;
pub(crate) mod local;
mod on_demand;
mod runtime_api;
mod stage;

use std::ffi::OsString;
use std::net::SocketAddr;

use anyhow::Context;
use clap::{Args, Subcommand};
use sn17_deploy::progress::Progress;
use sn17_deploy::source::Source;
use sn17_deploy::target::Target;
use sn17_deploy::{deploy, emulator_proxy, parameters};

use crate::report::Report;
use crate::test::build::{Packages, Programs};
use crate::workspace::Workspace;
use checkout::{Build, Checkout};
use deployment::Setup;
use local::Local;

pub(crate) use stage::{images_alone, run as stage, run_alone as stage_alone};

/// What to do with the deployment.
#[derive(Debug, Subcommand)]
pub(crate) enum Action {
    /// Deploys the network to an AWS account, or updates it there, and checks that it scores a task.
    Deploy {
        #[command(flatten)]
        arguments: Box<deploy::DeployArgs>,
        /// Which programs are deployed.
        #[arg(long, default_value = "shipped")]
        build: Build,
    },
    /// Builds the functions as they are shipped, where template.yaml looks for them.
    Build(build::BuildArgs),
    /// Uploads the scoring function's models, for a stack that was deployed by hand.
    Models(Target),
    /// Prints a stack's address, hotkey and admin key as variables, for `eval` in a shell.
    Env(Target),
    /// Starts the engines and deploys template.yaml to them; writes target/aws/outputs.json.
    Up(UpArgs),
    /// Shows the network's main job on a deployment of its own: tasks, real scores, a duel, a webhook and a trace.
    Demo(demo::DemoArgs),
    /// Runs the stage of the tests that needs a deployment, with one of its own.
    Test {
        /// Test only `aws deploy`; with `SN17_FULL=1` also a deployment that is broken off at each step.
        #[arg(long)]
        deploy: bool,
    },
    /// Ends the engines, and with them everything that was deployed.
    Down,
    /// Tells whether they run, and where.
    Status,
    /// Builds the functions as they are shipped, and measures their archives and their starts.
    Functions,
    /// Passes requests on to the engines under the name of the deployment.
    #[command(hide = true)]
    Front {
        /// Where clients and miners connect.
        #[arg(long)]
        listen: SocketAddr,
        /// Where the engines listen.
        #[arg(long)]
        engine: SocketAddr,
        /// The name of the deployment.
        #[arg(long)]
        host: String,
    },
}

#[derive(Args, Debug)]
pub(crate) struct UpArgs {
    /// Deploy what the black-box tests need: nothing that scores, and rules with short times.
    #[arg(long)]
    for_tests: bool,
    /// The network's rules: `default`, `small` (for two to ten miners), `on-demand` or a JSON file.
    #[arg(long, value_name = "NAME|FILE")]
    policy: Option<OsString>,
    /// Parameters of template.yaml.
    #[arg(value_name = "NAME=VALUE", value_parser = parameters::pair)]
    parameters: Vec<(String, String)>,
}

/// Does it; whether everything is as it should be.
pub(crate) fn run(workspace: &Workspace, action: &Action) -> anyhow::Result<bool> {
    let local = Local::new(workspace);
    match action {
        Action::Deploy { arguments, build } => {
            deploy::run(&Checkout { workspace, build: *build }, arguments).map(|()| true)
        }
        Action::Build(arguments) => build::run(workspace, arguments).map(|()| true),
        Action::Models(target) => {
            let account = target.open()?;
            let build = if account.emulator.is_some() { Build::Dev } else { Build::Done };
            deploy::upload_models(&Checkout { workspace, build }, &account, &target.stack).map(|()| true)
        }
        Action::Env(target) => deploy::print_variables(target).map(|()| true),
        Action::Up(arguments) => up(workspace, &local, arguments),
        Action::Test { deploy: true } => {
            let report = Report::default();
            dev_build::compile(workspace)?;
            checks::run_alone(workspace, &report);
            report.close(workspace)
        }
        Action::Test { deploy: false } => {
            let report = Report::default();
            let programs = Programs::of(workspace, Packages::All, &report);
            stage_alone(workspace, &programs, &report);
            report.close(workspace)
        }
        Action::Demo(arguments) => demo::run(workspace, arguments),
        Action::Down => {
            let was_running = local.down()?;
            println!("{}", if was_running { "ended" } else { "nothing was running" });
            Ok(true)
        }
        Action::Status => local.status(),
        Action::Functions => functions::measure(workspace),
        Action::Front { listen, engine, host } => emulator_proxy::run(*listen, *engine, host).map(|()| true),
    }
}

fn up(workspace: &Workspace, local: &Local, arguments: &UpArgs) -> anyhow::Result<bool> {
    dev_build::compile(workspace)?;
    let progress = Progress::shown();
    let sn17 = Checkout::dev(workspace).sn17(progress)?;
    let policy = arguments.policy.as_deref().map(|policy| sn17.policy(policy)).transpose()?;
    let mut parameters = if arguments.for_tests { Setup::FOR_TESTS.parameters.to_vec() } else { Vec::new() };
    parameters.extend(policy.as_deref().map(|policy| ("Policy", policy)));
    parameters.extend(arguments.parameters.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    let outputs = local.deploy(workspace, Setup { parameters: &parameters, engine: &[], progress })?;
    println!("{}", outputs.table());
    if outputs.scoring == "Lambda" {
        sn17.smoke(outputs.access(), progress).with_context(|| {
            format!(
                "the smoke test has failed; the network still runs, with its logs in {}",
                local.folder.display()
            )
        })?;
        let key = sn17.first_key(outputs.access())?;
        println!("{}", deploy::welcome(&sn17, &outputs.url, key.as_deref()));
    }
    println!("{}", local.advice(&outputs));
    Ok(outputs.failed().is_empty())
}
