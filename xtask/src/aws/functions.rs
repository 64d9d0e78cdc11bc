//! The functions as they are shipped: the size of each one's archive, and the time until it asks for work.

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::Context;
use fs_err as fs;
use serde_json::json;
use sn17_aws_emulator::engine;
use sn17_aws_emulator::runtime_api::RuntimeApi;

use super::build::{PACKAGES, PROFILE, build_shipped};
use super::programs::{self, SCORER, program_of};
use crate::workspace::Workspace;

/// Starts of each function, after one that fills the caches.
const STARTS: usize = 20;
/// A function asks for work within this, or something is wrong.
const START_LIMIT: Duration = Duration::from_secs(20);

/// Builds the shipped archives and native twins of the functions, and measures both; false when an archive is too large.
///
/// The scorer loads its models in its first invocation, so only its archive is measured. Starts are measured on this machine's processor, with everything that a function asks for at
/// its start answered at once, over plain HTTP on loopback.
pub(crate) fn measure(workspace: &Workspace) -> anyhow::Result<bool> {
    let functions = build_shipped(workspace)?;
    build_native(workspace)?;
    let folder = workspace.target.join(PROFILE);
    let mut rows = Vec::new();
    let mut is_within = true;
    for function in functions {
        let (name, zip_bytes) = (function.name, function.zip_bytes()?);
        is_within &= zip_bytes <= function.zip_bytes_max();
        if name == SCORER {
            println!("{}", function.size(zip_bytes));
            rows.push(json!({ "name": name, "zip_bytes": zip_bytes }));
            continue;
        }
        let code = tempfile::tempdir()?;
        fs::copy(folder.join(program_of(name)), code.path().join("bootstrap"))?;
        programs::write_name(name, code.path())?;
        let mut starts = starts(&code.path().join("bootstrap"))?;
        starts.sort_unstable();
        let ms = |duration: &Duration| duration.as_secs_f64() * 1000.0;
        let (least, median, most) =
            (ms(&starts[0]), ms(&starts[starts.len() / 2]), ms(&starts[starts.len() - 1]));
        println!("{}, init {median:.1} ms of 30 ({least:.1}-{most:.1})", function.size(zip_bytes));
        rows.push(json!({ "name": name, "zip_bytes": zip_bytes, "init_ms": median, "init_ms_range": [least, most] }));
    }
    let report = workspace.target.join("report/functions.json");
    fs::create_dir_all(report.parent().context("a report lies in a folder")?)?;
    fs::write(&report, serde_json::to_vec_pretty(&rows)?)?;
    println!("written to {}", report.display());
    Ok(is_within)
}

fn build_native(workspace: &Workspace) -> anyhow::Result<()> {
    let mut build = workspace.cargo(&["build", "--profile", PROFILE, "--bins"]);
    build.args(PACKAGES);
    anyhow::ensure!(build.status().context("cannot run cargo")?.success(), "the functions do not build");
    Ok(())
}

/// The times from the start of the process to its first request for work.
fn starts(program: &PathBuf) -> anyhow::Result<Vec<Duration>> {
    let mut starts = Vec::with_capacity(STARTS + 1);
    for _ in 0..=STARTS {
        let api = RuntimeApi::start()?;
        let address = api.address().to_string();
        let mut command = Command::new(program);
        command.env_clear().envs(environment(&address)).stdin(Stdio::null()).stdout(Stdio::null());
        let started = Instant::now();
        let mut function = command.spawn().with_context(|| format!("cannot run {}", program.display()))?;
        let asked = api.asked_for_work(START_LIMIT);
        function.kill()?;
        function.wait()?;
        let asked = asked.with_context(|| format!("{} does not ask for work", program.display()))?;
        starts.push(asked.duration_since(started));
    }
    // The first one reads the program from the disk.
    starts.remove(0);
    Ok(starts)
}

fn environment(address: &str) -> Vec<(&'static str, String)> {
    let endpoint = format!("http://{address}");
    let queue = format!("{endpoint}/000000000000/queue");
    let mut variables: Vec<(&'static str, String)> = [
        ("AWS_LAMBDA_FUNCTION_NAME", "measured"),
        ("AWS_LAMBDA_FUNCTION_VERSION", "1"),
        ("AWS_LAMBDA_FUNCTION_MEMORY_SIZE", "512"),
        ("AWS_REGION", engine::REGION),
        ("AWS_ACCESS_KEY_ID", engine::KEY),
        ("AWS_SECRET_ACCESS_KEY", engine::KEY),
        ("SN17_TABLE", "table"),
        ("SN17_BUCKET", "bucket"),
        // Alice, the well-known development key of Substrate.
        ("SN17_VALIDATOR_HOTKEY", "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"),
        ("SN17_API_KEY_SECRET_ID", "api-key"),
        ("SN17_ADMIN_KEY_SECRET_ID", "admin-key"),
        // A node is asked when there is work, not at the start.
        ("SN17_SUBTENSOR", "https://node.invalid"),
    ]
    .map(|(name, value)| (name, value.to_owned()))
    .into();
    variables.push(("AWS_LAMBDA_RUNTIME_API", address.to_owned()));
    variables.push(("AWS_ENDPOINT_URL", endpoint));
    for name in [
        "SN17_SCORING_QUEUE_URL",
        "SN17_SCORING_DEAD_LETTERS_URL",
        "SN17_TIMERS_QUEUE_URL",
        "SN17_JUDGING_QUEUE_URL",
        "SN17_GENERATORS_QUEUE_URL",
    ] {
        variables.push((name, queue.clone()));
    }
    variables
}
