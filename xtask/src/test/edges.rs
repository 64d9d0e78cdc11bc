//! The stages of the tests that are about an edge.

use crate::aws::deployment::Outputs;
use crate::aws::local::Local;
use crate::edge::{Build, Built};
use crate::report::Report;
use crate::test::black_box;
use crate::test::build::Programs;
use crate::workspace::Workspace;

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
    black_box::run_deployed(workspace, edge.host(), &edge.outputs_file(local), programs, report);
    report.check(&format!("edge {name}, end"), || {
        anyhow::ensure!(edge.down(local)?, "it ended by itself: {}", edge.last_words(local));
        Ok(())
    });
}
