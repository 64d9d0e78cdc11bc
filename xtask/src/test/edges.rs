//! Tests the edges in their runtimes, over an emulated deployment.

use std::thread;
use std::time::Duration;

use super::suites::Host;
use super::{libtest, on_demand, page};
use crate::aws::deployment::{Outputs, Setup};
use crate::aws::local::Local;
use crate::aws_demo;
use crate::edge::{Build, Built};
use crate::report::Report;
use crate::test::black_box;
use crate::test::build::Programs;
use crate::workspace::Workspace;

/// The longest that SQS waits for a message: for so long the engine may still give one to a worker that has ended.
const LONG_POLL_MAX: Duration = Duration::from_secs(20);
/// The browser test's meshes are spheres, whatever the prompt says.
const BROWSER_POLICY: &str = r#"{"on_demand":{"absent_secs":300},"submissions":{"threshold":0}}"#;

/// Runs the black-box suite against one edge after the other, and then the demo, a network on demand and a browser through each.
pub(crate) fn run(workspace: &Workspace, built: Vec<Built>, programs: &Programs, report: &Report) {
    let edges: Vec<Build> = built.into_iter().filter_map(|built| judge(built, report)).collect();
    // It may run beside the browser and the tests of `sn17 serve`.
    let local = Local::named(workspace, "aws-edges").with_own_session();
    if let Some(outputs) = report.check("aws for the edges, deployment", || local.up(workspace)) {
        for (index, edge) in edges.iter().enumerate() {
            if index > 0 {
                thread::sleep(LONG_POLL_MAX);
            }
            test(workspace, &local, &outputs, edge, programs, report);
        }
        report.check("aws for the edges, down", || local.down());
    }
    for edge in &edges {
        aws_demo::test(workspace, Some(edge), report);
    }
    on_demand::test_edges(workspace, &edges, report);
    test_in_browser(workspace, &edges, report);
}

/// A team's work in the web UI: two days with a batch on Lambda, and a shorter visit at each edge's URL.
fn test_in_browser(workspace: &Workspace, edges: &[Build], report: &Report) {
    let (local, folder) = (Local::named(workspace, "aws-edges-browser"), workspace.root.join(page::FOLDER));
    let setup = Setup { parameters: &[("Policy", BROWSER_POLICY)], ..Setup::FOR_TESTS };
    let deploy = || page::install(&folder).and_then(|()| local.deploy(workspace, setup));
    let Some(outputs) = report.check("edges in a browser, deployment", deploy) else { return };
    let run_script = |name: &str, network: &Outputs, script: &str| {
        libtest::run(report, name, "chromium", page::RUN_LIMIT, || {
            let mut node = page::node_tests(workspace, &folder)?;
            node.env("SN17_TEST_URL", &network.url).env("SN17_TEST_ADMIN_KEY", network.access().admin_key);
            node.env("SN17_TEST_BUCKET", "1").arg(script);
            Ok(node)
        });
    };
    run_script("two days on lambda", &outputs, "two-days.page.test.js");
    for build in edges {
        let name = format!("edge {} in a browser", build.name());
        let start = || build.up(workspace, &local, &outputs);
        let Some(served) = report.check(&format!("{name}, start"), start) else { continue };
        run_script(&name, &served, "any-host.page.test.js");
        report.check(&format!("{name}, end"), || build.edge.down(&local));
    }
    report.check("edges in a browser, down", || local.down());
}

/// Reports what came of building an edge and holds its size against the budget; the edge, if it could be built.
pub(crate) fn judge((edge, built, took): Built, report: &Report) -> Option<Build> {
    let name = format!("edge {}, build and size", edge.name());
    let build = match built {
        Ok(build) => build,
        Err(error) => return report.note(&name, Err(error), took),
    };
    let row = build.size().row(edge);
    println!("{row}");
    // One that is too large is tested all the same.
    report.note(&name, if build.size().is_within() { Ok(()) } else { Err(anyhow::anyhow!(row)) }, took);
    Some(build)
}

/// Runs an edge over a deployment, and what there is to run against it.
pub(crate) fn test(
    workspace: &Workspace,
    local: &Local,
    outputs: &Outputs,
    build: &Build,
    programs: &Programs,
    report: &Report,
) {
    let edge = build.edge;
    let name = edge.name();
    if report.check(&format!("edge {name}, start"), || build.up(workspace, local, outputs)).is_none() {
        return;
    }
    black_box::run_deployed(workspace, Host::of(edge), &edge.outputs_file(local), programs, report);
    report.check(&format!("edge {name}, end"), || {
        anyhow::ensure!(edge.down(local)?, "it ended by itself: {}", edge.last_words(local));
        Ok(())
    });
}
