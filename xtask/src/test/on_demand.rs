//! Tests the policy `on-demand` on a deployment: a guest joins, answers a client with a splat and with a mesh, and is removed.

use std::process::Command;
use std::thread;
use std::time::Duration;

use anyhow::ensure;
use fs_err as fs;

use crate::aws::deployment::{Outputs, Setup};
use crate::aws::local::Local;
use crate::edge::Build;
use crate::process;
use crate::report::Report;
use crate::workspace::Workspace;

/// No miner seems absent, not even before its first pull, however slow the machine is.
const POLICY: &str = r#"{"on_demand":{"absent_secs":300,"reserve_secs":120}}"#;
const COMMAND_LIMIT: Duration = Duration::from_secs(600);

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
    let key = succeed(&["keys", "add", "--owner", "client", "--url", url])?;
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
    thread::scope(|scope| {
        let miner =
            scope.spawn(|| succeed(&["miner", "--join", &link, "--splats", "meshes", "--submissions", "1"]));
        make(&["--mesh", "--keep", "-o", "fetched.glb"], "this is the generator's own mesh")?;
        miner.join().expect("it returns its errors")
    })?;
    let [sent, fetched] = ["meshes/robot.glb", "fetched.glb"].map(|name| fs::read(home.path().join(name)));
    ensure!(sent? == fetched?, "the generator's mesh has changed on its way");
    succeed(&["miners", "remove", "Zoë", "--url", url])?;
    ensure!(
        mine("0").is_err_and(|error| error.to_string().contains("removed its miner")),
        "a removed guest has joined"
    );
    Ok(())
}
