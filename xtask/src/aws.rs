//! The network on AWS: deployed to an account, or on this machine to engines in place of AWS.

mod account;
mod background;
mod build;
mod checks;
mod demo;
mod deploy;
mod deployment;
mod dev_build;
mod edges;
mod edition;
mod engine;
mod front;
mod functions;
mod hotkey;
mod identities;
mod libraries;
mod models;
mod parameters;
mod progress;
mod quotas;
mod revision;
mod runtime_api;
mod sam;
mod sdk;
mod sn17;
mod stack;
mod stage;

use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::{Args, Subcommand};
use fs_err as fs;

use crate::report::Report;
use crate::test::build::{Packages, Programs};
use crate::workspace::Workspace;
use deploy::Build;
use deployment::Setup;
use engine::Engine;
use progress::Progress;

pub(crate) use background::Background;
pub(crate) use deployment::Outputs;
pub(crate) use engine::free_address;
pub(crate) use stage::{images_alone, run as stage, run_alone as stage_alone};

/// What to do with the deployment.
#[derive(Debug, Subcommand)]
pub(crate) enum Action {
    /// Deploys the network to an AWS account, or updates it there, and checks that it scores a task.
    Deploy(deploy::DeployArgs),
    /// Builds the functions as they are shipped, where template.yaml looks for them.
    Build(build::BuildArgs),
    /// Uploads the scoring function's models, for a stack that was deployed by hand.
    Models(deploy::Target),
    /// Prints a stack's address, hotkey and admin key as variables, for `eval` in a shell.
    Env(deploy::Target),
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
    /// The network's rules: `default`, `small` (for two to ten miners) or a JSON file.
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
        Action::Deploy(arguments) => deploy::run(workspace, arguments).map(|()| true),
        Action::Build(arguments) => build::run(workspace, arguments).map(|()| true),
        Action::Models(target) => deploy::upload_models(workspace, target).map(|()| true),
        Action::Env(target) => deploy::print_variables(workspace, target).map(|()| true),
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
        Action::Front { listen, engine, host } => front::run(*listen, *engine, host).map(|()| true),
    }
}

fn up(workspace: &Workspace, local: &Local, arguments: &UpArgs) -> anyhow::Result<bool> {
    dev_build::compile(workspace)?;
    let (sn17, progress) = (Build::Dev.sn17(workspace)?, Progress::shown());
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
        println!("{}", deploy::welcome(workspace, &sn17, &outputs.url, key.as_deref()));
    }
    println!("{}", local.advice(&outputs));
    Ok(outputs.failed().is_empty())
}

/// What runs here and where its files are.
#[derive(Debug)]
pub(crate) struct Local {
    folder: PathBuf,
    engine: Background,
    front: Background,
}

impl Local {
    /// The deployment of the developer's commands.
    pub(crate) fn new(workspace: &Workspace) -> Self {
        Self::named(workspace, "aws")
    }

    /// One of several side by side, whose files lie in the folder `target/NAME`.
    fn named(workspace: &Workspace, name: &str) -> Self {
        let folder = workspace.keep().join(name);
        let engine = Background::new(&folder, "engine", "aws_engine.py");
        let front = Background::new(&folder, "front", "aws front");
        Self { folder, engine, front }
    }

    /// Deploys anew what the black-box tests need.
    pub(crate) fn up(&self, workspace: &Workspace) -> anyhow::Result<Outputs> {
        self.deploy(workspace, Setup::FOR_TESTS)
    }

    /// Deploys the network anew, with the programs that the tests' build or [`dev_build::compile`] has made.
    fn deploy(&self, workspace: &Workspace, setup: Setup<'_>) -> anyhow::Result<Outputs> {
        let deploy = |engine: &Engine| {
            let outputs = deployment::deploy(workspace, engine, setup)?;
            self.front.start(&mut outputs.front(engine)?, outputs.address()?, "/healthz")?;
            outputs.write(&self.outputs_file())?;
            Ok(outputs)
        };
        self.start(workspace, setup.engine, deploy)
    }

    /// Starts the engines and deploys nothing; their address.
    fn up_empty(&self, workspace: &Workspace) -> anyhow::Result<String> {
        self.start(workspace, &[], |engine| Ok(engine.endpoint()))
    }

    /// Starts the engines anew and does with them what is to be done; they end again if that fails.
    fn start<T>(
        &self,
        workspace: &Workspace,
        variables: &[(&str, &str)],
        then: impl FnOnce(&Engine) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        self.down()?;
        fs::create_dir_all(&self.folder)?;
        let engine = Engine::prepare(workspace, &self.folder)?;
        let done = engine.start(&self.engine, variables).and_then(|()| then(&engine));
        if done.is_err() {
            self.down()?;
        }
        done
    }

    /// Ends what runs, also what a run that was cut off has left; whether anything ran.
    pub(crate) fn down(&self) -> anyhow::Result<bool> {
        let had_front = self.front.stop()?;
        let had_engine = self.engine.stop()?;
        let _ = fs::remove_file(self.outputs_file());
        Ok(had_front || had_engine)
    }

    /// The deployment that runs, if one does.
    pub(crate) fn running(&self) -> anyhow::Result<Option<Outputs>> {
        if self.engine.running()?.is_none() || self.front.running()?.is_none() {
            return Ok(None);
        }
        Outputs::read(&self.outputs_file()).map(Some)
    }

    fn status(&self) -> anyhow::Result<bool> {
        let (engine, front) = (self.engine.running()?, self.front.running()?);
        let (Some(engine), Some(front)) = (engine, front) else {
            println!("not running: `cargo xtask aws up` starts it");
            return Ok(false);
        };
        let outputs = Outputs::read(&self.outputs_file())?;
        println!("engine  process {engine}, {}, log {}", outputs.endpoint, self.engine.log().display());
        println!("network process {front}, {}", outputs.url);
        println!("{}", self.advice(&outputs));
        Ok(true)
    }

    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    pub(crate) fn outputs_file(&self) -> PathBuf {
        self.folder.join("outputs.json")
    }

    fn advice(&self, outputs: &Outputs) -> String {
        if !outputs.is_for_tests() {
            let file = self.outputs_file();
            return format!(
                "the network is at {}; its admin key and all else are in {}",
                outputs.url,
                file.display()
            );
        }
        format!(
            "the network is at {}; tests against it: SN17_AWS_OUTPUTS={} cargo test -p sn17-tests ::lambda::",
            outputs.url,
            self.outputs_file().display()
        )
    }
}
