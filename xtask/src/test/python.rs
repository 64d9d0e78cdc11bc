//! Unmodified miners of the Python SDK, clients of HTTP/3, and a tester of APIs, against our server.

use std::path::Path;
use std::sync::LazyLock;
use std::time::Duration;

use crate::hand_over::give_fixtures;
use crate::report::Report;
use crate::test::libtest;
use crate::test::suites::Host;
use crate::tools::Variables;
use crate::tools::environment::{self, Environment};
use crate::workspace::Workspace;

const RUN_LIMIT: Duration = Duration::from_secs(900);

/// A script that uses the server through what others have written.
///
/// It prints a line `test NAME ... ok`, `... FAILED` or `... ignored, REASON` for each of its tests.
struct Script {
    suite: &'static str,
    client: &'static str,
    path: &'static str,
    environment: Environment,
}

/// The versions whose dendrite talks to an axon: 9.9.0 is the original's, 10.5.0 the last one that has it.
///
/// A fresh install of 9.x today takes a substrate interface that brings `cyscale`, whose module hides that of
/// `scalecodec`: hence the pin, and the repair of both should another package bring it in.
const MINERS: [Script; 2] = [
    Script {
        suite: "python miners",
        client: "bittensor 9.9.0",
        path: "tests/python/run.py",
        environment: Environment {
            name: "bittensor-9.9.0",
            recipe: &[
                &["install", "bittensor==9.9.0", "async-substrate-interface==1.5.2"],
                &["uninstall", "--yes", "cyscale"],
                &["install", "--force-reinstall", "--no-deps", "scalecodec==1.2.12"],
            ],
            module: "bittensor",
        },
    },
    Script {
        suite: "python miners",
        client: "bittensor 10.5.0",
        path: "tests/python/run.py",
        environment: Environment {
            name: "bittensor-10.5.0",
            recipe: &[&["install", "bittensor==10.5.0"]],
            module: "bittensor",
        },
    },
];

/// The manual's miner. The recipe lists the requirements instead of their file, so that a changed pin renews the environment.
static EXAMPLE_MINER: LazyLock<Script> = LazyLock::new(|| {
    let requirements = include_str!("../../../docs/miners/python-miner/requirements.txt");
    let mut install = vec!["install"];
    install.extend(requirements.lines().filter(|line| !line.is_empty() && !line.starts_with('#')));
    let install: &[&str] = install.leak();
    Script {
        suite: "python miners",
        client: "bittensor 11",
        path: "tests/python/example_miner.py",
        environment: Environment { name: "bittensor-11", recipe: vec![install].leak(), module: "bittensor" },
    }
});

const CLIENTS: [Script; 2] = [
    // The original's validators use this version of aioquic.
    Script {
        suite: "http3 clients",
        client: "aioquic",
        path: "tests/python/http3.py",
        environment: Environment {
            name: "http3",
            recipe: &[&["install", "aioquic==1.2.0", "curl_cffi==0.17.1"]],
            module: "aioquic",
        },
    },
    Script {
        suite: "api description",
        client: "schemathesis",
        path: "tests/python/api.py",
        environment: Environment {
            name: "schemathesis",
            recipe: &[&["install", "schemathesis==4.32.5"]],
            module: "schemathesis",
        },
    },
];

/// Runs every script against `sn17 serve`.
pub(crate) fn run(workspace: &Workspace, report: &Report) {
    for script in MINERS.iter().chain([&*EXAMPLE_MINER]).chain(&CLIENTS) {
        script.run(workspace, script.client, vec![("SN17_BIN", workspace.program("sn17"))], report);
    }
}

/// Installs the SDKs that [`run_deployed`] uses.
pub(super) fn install_deployed() -> anyhow::Result<()> {
    let [.., miners] = &MINERS;
    EXAMPLE_MINER.environment.programs()?;
    miners.environment.programs().map(drop)
}

/// Runs the manual's miner and the last dendrite against the deployment that `outputs` describes: against an edge from
/// behind the redirector.
pub(crate) fn run_deployed(workspace: &Workspace, host: Host, outputs: &Path, report: &Report) {
    let [.., miners] = &MINERS;
    let worker = workspace.program("examples/scripted_worker");
    let mut variables = vec![("SN17_AWS_OUTPUTS", outputs.to_owned()), ("SN17_SCRIPTED_WORKER", worker)];
    let mut name = host.name().to_owned();
    if host != Host::Lambda {
        variables.push(("SN17_REDIRECTOR", workspace.program("sn17")));
        name += " behind redirector";
    }
    for script in [&*EXAMPLE_MINER, miners] {
        script.run(workspace, &format!("{name}, {}", script.client), variables.clone(), report);
    }
}

impl Script {
    fn run(&self, workspace: &Workspace, host: &str, variables: Variables, report: &Report) {
        libtest::run(report, self.suite, host, RUN_LIMIT, || {
            let mut command = environment::command(&self.environment.programs()?.join("python"));
            command.arg(workspace.root.join(self.path)).current_dir(&workspace.root).envs(variables);
            give_fixtures(workspace, &mut command);
            Ok(command)
        });
    }
}
