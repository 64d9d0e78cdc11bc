//! Unmodified miners of the Python SDK, clients of HTTP/3, and a tester of APIs, against our server.

use std::path::Path;
use std::time::{Duration, Instant};

use crate::hand_over::give_fixtures;
use crate::process;
use crate::report::{Outcome, Report};
use crate::test::libtest;
use crate::tools::environment::{self, Environment};
use crate::workspace::Workspace;

/// The program that runs the miners.
const SCRIPT: &str = "tests/python/run.py";
/// Bound on one run of the miners.
const RUN_LIMIT: Duration = Duration::from_secs(900);

/// One version of the SDK and where it is installed.
struct Sdk {
    version: &'static str,
    environment: Environment,
}

/// The versions whose dendrite talks to an axon: 9.9.0 is the original's, 10.5.0 the last one that has it.
///
/// A fresh install of 9.x today takes a substrate interface that brings `cyscale`, whose module hides that of
/// `scalecodec`: hence the pin, and the repair of both should another package bring it in.
const SDKS: [Sdk; 2] = [
    Sdk {
        version: "9.9.0",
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
    Sdk {
        version: "10.5.0",
        environment: Environment {
            name: "bittensor-10.5.0",
            recipe: &[&["install", "bittensor==10.5.0"]],
            module: "bittensor",
        },
    },
];

/// Runs `tests/python/run.py` under every version of the SDK, then the scripts of [`USERS`].
///
/// The script finds the server program in `SN17_BIN` and prints a line `test NAME ... ok`, `... FAILED` or
/// `... ignored, REASON` for each of its tests.
pub(crate) fn run(workspace: &Workspace, report: &mut Report) -> anyhow::Result<()> {
    let script = workspace.root.join(SCRIPT);
    if !script.is_file() {
        let reason = format!("{} is not there", workspace.relative(&script).display());
        report.house("python miners", Outcome::Skipped(reason), Duration::ZERO);
        return Ok(());
    }
    for sdk in &SDKS {
        let start = Instant::now();
        let host = format!("bittensor {}", sdk.version);
        let programs = match sdk.environment.programs(workspace)? {
            Ok(programs) => programs,
            Err(reason) => {
                report.house(&format!("python miners, {host}"), Outcome::Skipped(reason), start.elapsed());
                continue;
            }
        };
        let mut command = environment::command(&programs.join("python"));
        command.arg(&script).current_dir(&workspace.root).env("SN17_BIN", workspace.program("sn17"));
        give_fixtures(workspace, &mut command);
        let finished = process::run(&mut command, RUN_LIMIT)?;
        let tests = libtest::read("python miners", &host, &finished);
        report.suite(&format!("python miners, {host}"), tests, start.elapsed());
    }
    USERS.iter().try_for_each(|users| users.run(workspace, report))
}

/// Users that others have written, with a script of the same form.
struct Users {
    name: &'static str,
    host: &'static str,
    script: &'static str,
    environment: Environment,
}

const USERS: [Users; 2] = [
    // The original's validators use this version of aioquic.
    Users {
        name: "http3 clients",
        host: "aioquic",
        script: "tests/python/http3.py",
        environment: Environment {
            name: "http3",
            recipe: &[&["install", "aioquic==1.2.0", "curl_cffi==0.17.1"]],
            module: "aioquic",
        },
    },
    Users {
        name: "api description",
        host: "schemathesis",
        script: "tests/python/api.py",
        environment: Environment {
            name: "schemathesis",
            recipe: &[&["install", "schemathesis==4.32.5"]],
            module: "schemathesis",
        },
    },
];

impl Users {
    fn run(&self, workspace: &Workspace, report: &mut Report) -> anyhow::Result<()> {
        let start = Instant::now();
        let programs = match self.environment.programs(workspace)? {
            Ok(programs) => programs,
            Err(reason) => {
                report.house(self.name, Outcome::Skipped(reason), start.elapsed());
                return Ok(());
            }
        };
        let mut command = environment::command(&programs.join("python"));
        command.arg(workspace.root.join(self.script)).current_dir(&workspace.root);
        let finished = process::run(command.env("SN17_BIN", workspace.program("sn17")), RUN_LIMIT)?;
        report.suite(self.name, libtest::read(self.name, self.host, &finished), start.elapsed());
        Ok(())
    }
}

/// Runs the same miners of the SDK's last version against the functions that `outputs` describes.
pub(crate) fn run_deployed(workspace: &Workspace, outputs: &Path, report: &mut Report) -> anyhow::Result<()> {
    run_last(workspace, "lambda", outputs, None, report)
}

/// Runs them against the redirector in front of the edge that `outputs` describes.
pub(crate) fn run_redirected(
    workspace: &Workspace,
    edge: &str,
    outputs: &Path,
    report: &mut Report,
) -> anyhow::Result<()> {
    let redirector = workspace.program("sn17");
    run_last(workspace, &format!("{edge} behind redirector"), outputs, Some(&redirector), report)
}

/// Runs the miners of the SDK's last version against a deployment, behind a redirector if one is given.
fn run_last(
    workspace: &Workspace,
    host: &str,
    outputs: &Path,
    redirector: Option<&Path>,
    report: &mut Report,
) -> anyhow::Result<()> {
    let [.., sdk] = &SDKS;
    let start = Instant::now();
    let host = format!("{host}, bittensor {}", sdk.version);
    let label = format!("python miners, {host}");
    let programs = match sdk.environment.programs(workspace)? {
        Ok(programs) => programs,
        Err(reason) => {
            report.house(&label, Outcome::Skipped(reason), start.elapsed());
            return Ok(());
        }
    };
    let worker = workspace.program("examples/scripted_worker");
    let mut command = environment::command(&programs.join("python"));
    command.arg(workspace.root.join(SCRIPT)).current_dir(&workspace.root);
    command.env("SN17_AWS_OUTPUTS", outputs).env("SN17_SCRIPTED_WORKER", worker);
    if let Some(redirector) = redirector {
        command.env("SN17_REDIRECTOR", redirector);
    }
    give_fixtures(workspace, &mut command);
    let finished = process::run(&mut command, RUN_LIMIT)?;
    report.suite(&label, libtest::read("python miners", &host, &finished), start.elapsed());
    Ok(())
}
