//! `cargo xtask aws`: its arguments, and who does what they ask for.

use std::ffi::OsString;
use std::net::SocketAddr;

use clap::{Args, Subcommand};
use sn17_deploy::progress::Progress;
use sn17_deploy::target::Target;
use sn17_deploy::{deploy, emulator_proxy};

use crate::aws::checkout::{Build, Checkout};
use crate::aws::local::Local;
use crate::aws::{build, dev_build, functions, up};
use crate::aws_demo;
use crate::edge::kind::{Edge, Profile};
use crate::report::Report;
use crate::test;
use crate::workspace::Workspace;

/// What to do with the deployment.
#[derive(Debug, Subcommand)]
pub(crate) enum Action {
    /// Deploys the network to an AWS account, or updates it there, and checks that it scores a task.
    Deploy {
        #[command(flatten)]
        arguments: Box<deploy::DeployCommand>,
        /// Which programs are deployed.
        #[arg(long, default_value = "shipped")]
        build: Build,
    },
    /// Deploys or updates the Cloudflare Worker, or rotates an edge's AWS access key.
    Edge {
        #[command(flatten)]
        arguments: sn17_deploy::edges::EdgeArgs,
        /// Which programs are deployed.
        #[arg(long, default_value = "shipped", global = true)]
        build: Build,
    },
    /// Builds the functions as they are shipped, where template.yaml looks for them.
    Build(build::BuildArgs),
    /// Uploads the scoring function's models, for a stack that was deployed by hand.
    Models(Target),
    /// Prints a stack's address, hotkey and admin key as variables, for `eval` in a shell.
    Env {
        #[command(flatten)]
        target: Target,
        /// Those of the emulated network of `aws up`, as also if `AWS_ENDPOINT_URL` names its emulator.
        #[arg(long)]
        local: bool,
    },
    /// Runs `sn17-aws pause`.
    Pause(Forwarded),
    /// Runs `sn17-aws resume`.
    Resume(Forwarded),
    /// Runs `sn17-aws backup`.
    Backup(Forwarded),
    /// Builds the functions, and runs `sn17-aws restore`.
    Restore(Forwarded),
    /// Runs `sn17-aws delete`.
    Delete(Forwarded),
    /// Starts the emulator and deploys template.yaml to it, or updates what runs; writes target/aws/outputs.json.
    Up(up::UpArgs),
    /// Shows the network's main job on a deployment of its own: tasks, real scores, a duel, a webhook and a trace.
    Demo(aws_demo::DemoArgs),
    /// Runs the stage of the tests that needs a deployment, with one of its own.
    Test {
        /// Test only `aws deploy`; with `SN17_FULL=1` also a deployment that is broken off at each step.
        #[arg(long)]
        deploy: bool,
    },
    /// Stops the emulator, and with it everything that was deployed.
    Down,
    /// Tells whether they run, and where.
    Status,
    /// Builds the functions as they are shipped, and measures their archives and their starts.
    Functions,
    /// Forwards requests to the emulator under the name of the deployment.
    #[command(hide = true)]
    Front {
        /// Where clients and miners connect.
        #[arg(long)]
        listen: SocketAddr,
        /// The emulator's address.
        #[arg(long)]
        engine: SocketAddr,
        /// The name of the deployment.
        #[arg(long)]
        host: String,
    },
}

#[derive(Args, Debug)]
pub(crate) struct Forwarded {
    /// Which programs are used; before all other arguments.
    #[arg(long, default_value = "shipped")]
    build: Build,
    /// The arguments of `sn17-aws`.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

/// Does it; whether everything is as it should be.
pub(crate) fn run(workspace: &Workspace, action: &Action) -> anyhow::Result<bool> {
    let local = Local::new(workspace);
    let forward = |command, given: &Forwarded| {
        Checkout { workspace, build: given.build }.forward(command, &given.arguments)
    };
    match action {
        Action::Edge { arguments, build } => {
            if *build == Build::Shipped && arguments.uploads_worker() {
                Progress::shown()
                    .during("build", "the Worker", |_| Edge::Worker.build(workspace, Profile::Shipped))?;
            }
            sn17_deploy::edges::run(&Checkout { workspace, build: *build }, arguments).map(|()| true)
        }
        Action::Pause(given) => forward("pause", given),
        Action::Resume(given) => forward("resume", given),
        Action::Backup(given) => forward("backup", given),
        Action::Restore(given) => forward("restore", given),
        Action::Delete(given) => forward("delete", given),
        Action::Deploy { arguments, build } => {
            deploy::run(&Checkout { workspace, build: *build }, arguments).map(|()| true)
        }
        Action::Build(arguments) => build::run(workspace, arguments).map(|()| true),
        Action::Models(target) => {
            let account = target.open()?;
            let build = if account.emulator.is_some() { Build::Dev } else { Build::Done };
            deploy::upload_models(&Checkout { workspace, build }, &account, &target.stack).map(|()| true)
        }
        Action::Env { target, local: is_local } => {
            up::print_variables(&local, target, *is_local).map(|()| true)
        }
        Action::Up(arguments) => up::run(workspace, &local, arguments),
        Action::Test { deploy: true } => {
            let report = Report::default();
            dev_build::compile(workspace)?;
            test::deploy::run_alone(workspace, &report);
            report.close(workspace)
        }
        Action::Test { deploy: false } => {
            let report = Report::default();
            test::test_hosts(workspace, &report);
            report.close(workspace)
        }
        Action::Demo(arguments) => aws_demo::run(workspace, arguments),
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
