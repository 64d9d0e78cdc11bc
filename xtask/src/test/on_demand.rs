//! Tests the policy `on-demand` on a deployment: a guest joins, answers a client with a splat and with a mesh, and is removed.
//! Then a colleague finds that mesh in the team's library, and a person chooses among the results of several guests.

use std::path::Path;
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use fs_err as fs;
use serde_json::Value;

use super::paid_job;
use crate::aws::deployment::{Outputs, Setup};
use crate::aws::local::Local;
use crate::edge::Build;
use crate::process;
use crate::report::Report;
use crate::workspace::Workspace;

/// No miner seems absent, not even before its first pull, however slow the machine is.
const POLICY: &str = r#"{"on_demand":{"absent_secs":300,"reserve_secs":120}}"#;
const COMMAND_LIMIT: Duration = Duration::from_secs(600);
const LOOK_EVERY: Duration = Duration::from_secs(1);

pub(super) fn test_functions(workspace: &Workspace, report: &Report) {
    with_deployment(workspace, report, |_, outputs| {
        report.check("on demand, lambda", || visit(workspace, outputs));
    });
}

pub(super) fn test_edges(workspace: &Workspace, edges: &[Build], report: &Report) {
    with_deployment(workspace, report, |local, outputs| {
        for edge in edges {
            report.check(&format!("on demand, {}", edge.name()), || {
                edge.serving(workspace, local, outputs, |served, _| visit(workspace, served))
            });
        }
    });
}

fn with_deployment(workspace: &Workspace, report: &Report, test: impl FnOnce(&Local, &Outputs)) {
    let local = Local::named(workspace, "aws-on-demand");
    let setup = Setup { parameters: &[("Policy", POLICY)], ..Setup::FOR_TESTS };
    if let Some(outputs) = report.check("on demand, deployment", || local.deploy(workspace, setup)) {
        test(&local, &outputs);
        report.check("on demand, down", || local.down());
    }
}

fn visit(workspace: &Workspace, network: &Outputs) -> anyhow::Result<()> {
    let (home, url) = (tempfile::tempdir()?, network.url.as_str());
    let sn17 = |arguments: &[&str]| {
        let mut command = Command::new(workspace.program("sn17"));
        command.args(arguments).current_dir(home.path()).env("XDG_CONFIG_HOME", home.path());
        command.env("SN17_ADMIN_KEY", network.access().admin_key);
        command
    };
    let succeed = |arguments: &[&str]| process::succeed(&mut sn17(arguments), COMMAND_LIMIT);
    let key = succeed(&["keys", "add", "--owner", "client", "--team", "props", "--url", url])?;
    let make = |options: &[&str], expected: &str| {
        let mut make = sn17(&["make", "a red wooden robot", "--url", url]);
        let said = process::run(make.args(options).env("SN17_KEY", key.trim()), COMMAND_LIMIT)?.output();
        ensure!(said.contains(expected), "no `{expected}` in:\n{said}");
        Ok(())
    };
    make(&[], "no miner is present")?;

    let link = succeed(&["invite", "Zoë", "--url", url])?;
    let mine =
        |submissions| succeed(&["miner", "--join", &link, "--procedural", "--submissions", submissions]);
    mine("0")?;
    thread::scope(|scope| {
        let miner = scope.spawn(|| mine("1"));
        make(&["--triangles", "2000", "-o", "meshes/robot.glb"], "by miner Zoë")?;
        miner.join().expect("it returns its errors")
    })?;
    succeed(&["miners", "price", "Zoë", "0.25", "--url", url])?;
    thread::scope(|scope| {
        let miner =
            scope.spawn(|| succeed(&["miner", "--join", &link, "--splats", "meshes", "--submissions", "1"]));
        let options = ["--mesh", "--keep", "--name", "Wächter", "--generator", "Zoë", "-o", "fetched.glb"];
        make(&options, "this is the generator's own mesh")?;
        miner.join().expect("it returns its errors")
    })?;
    let [sent, fetched] = ["meshes/robot.glb", "fetched.glb"].map(|name| fs::read(home.path().join(name)));
    ensure!(sent? == fetched?, "the generator's mesh has changed on its way");
    succeed(&["miners", "remove", "Zoë", "--url", url])?;
    ensure!(
        mine("0").is_err_and(|error| error.to_string().contains("removed its miner")),
        "a removed guest has joined"
    );
    use_library(url, home.path(), &succeed)?;
    choose(url, key.trim(), home.path(), &succeed)?;
    paid_job::run(url, key.trim(), home.path(), &succeed)
}

/// Two guests make a teapot, and a third hands in the robot that [`visit`] has saved in `home`.
/// The client prefers the runner-up, and withdraws that choice.
fn choose(
    url: &str,
    key: &str,
    home: &Path,
    succeed: &(dyn Fn(&[&str]) -> anyhow::Result<String> + Sync),
) -> anyhow::Result<()> {
    let json_of = |arguments: &[&str]| -> anyhow::Result<Value> {
        Ok(serde_json::from_str(&succeed(&[arguments, &["--url", url, "--json"]].concat())?)?)
    };
    let client = |arguments: &[&str]| json_of(&[arguments, &["--key", key]].concat());
    let guests = [("Ada", "--procedural"), ("Ben", "--procedural"), ("Cleo", "--splats=meshes")];
    thread::scope(|scope| {
        let mut miners = Vec::new();
        for (name, source) in guests {
            let link = succeed(&["invite", name, "--url", url])?;
            let mine = move |count| succeed(&["miner", "--join", &link, source, "--submissions", count]);
            mine("0")?;
            miners.push(scope.spawn(move || mine("1")));
        }
        client(&["make", "a blue ceramic teapot"])?;
        miners.into_iter().try_for_each(|miner| miner.join().expect("it returns its errors").map(drop))
    })?;

    let task = client(&["objects", "list", "--undecided"])?["tasks"][0].take();
    let id = task["id"].as_str().context("no task is undecided")?;
    let runner_up = task["results"][1]["hotkey"].as_str().context("the task has no runner-up")?;
    let download = |name: &str| -> anyhow::Result<Vec<u8>> {
        client(&["make", "--task", id, "-o", name])?;
        Ok(fs::read(home.join(name))?)
    };
    let judges_best = download("undecided.spz")?;
    let chosen = client(&["choices", "prefer", id, runner_up])?;
    ensure!(chosen["results"][0]["hotkey"] == runner_up, "the preferred result is not the best: {chosen}");
    ensure!(download("preferred.spz")? != judges_best, "the download ignores the choice");

    let leaderboard = json_of(&["miners", "list"])?;
    let rows = leaderboard["rows"].as_array().context("the leaderboard has no rows")?;
    let has_won = |row: &Value| row["hotkey"] == runner_up && row["people"]["wins"] == 1;
    ensure!(rows.iter().any(has_won), "the choice has rated nobody: {leaderboard}");
    let has_forfeited = |row: &Value| row["name"] == "Cleo" && row["duels"] == 2 && row["win_rate"] == 0.0;
    ensure!(rows.iter().any(has_forfeited), "the refused answer has not lost twice: {leaderboard}");

    client(&["choices", "withdraw", id])?;
    ensure!(download("withdrawn.spz")? == judges_best, "the download follows a withdrawn choice");

    // The next edge finds the network without miners.
    guests.iter().try_for_each(|(name, _)| succeed(&["miners", "remove", name, "--url", url]).map(drop))
}

/// A colleague finds, tags, fetches and deletes the mesh that [`visit`] has saved in `home`.
fn use_library(
    url: &str,
    home: &Path,
    succeed: &dyn Fn(&[&str]) -> anyhow::Result<String>,
) -> anyhow::Result<()> {
    let key = succeed(&["keys", "add", "--owner", "colleague", "--team", "props", "--url", url])?;
    let colleague = |arguments: &[&str]| succeed(&[arguments, &["--url", url, "--key", key.trim()]].concat());
    let find = |filter: &[&str]| -> anyhow::Result<Value> {
        let page: Value =
            serde_json::from_str(&colleague(&[&["objects", "list", "--json"], filter].concat())?)?;
        Ok(page["tasks"][0].clone())
    };
    let used_bytes = || -> anyhow::Result<u64> {
        let library: Value = serde_json::from_str(&succeed(&["library", "--json", "--url", url])?)?;
        library["used_bytes"].as_u64().context("the library has no size")
    };

    let task = find(&["wachter", "--generator", "Zoë", "--status", "succeeded"])?;
    ensure!(task["asked_by"] == "client" && task["cost"]["usd"] == 0.25, "the colleague has found {task}");
    let id = task["id"].as_str().context("a task has no id")?;
    colleague(&["objects", "tag", id, "approved"])?;
    ensure!(find(&["--tag", "approved"])?["id"] == id, "the task is not found by its new tag");
    colleague(&["make", "--task", id, "--mesh", "-o", "found.glb"])?;
    let mesh = fs::read(home.join("found.glb"))?;
    ensure!(mesh == fs::read(home.join("fetched.glb"))?, "the mesh has changed in the library");

    // Nobody has asked to keep the first task, so only the sweeper can have filed what is left.
    colleague(&["objects", "delete", id])?;
    let deadline = Instant::now() + COMMAND_LIMIT;
    while used_bytes()? == 0 {
        ensure!(Instant::now() < deadline, "the sweeper has filed no task");
        thread::sleep(LOOK_EVERY);
    }
    Ok(())
}
