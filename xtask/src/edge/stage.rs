//! The stages of the tests that are about an edge.

use super::{Build, Built};
use crate::aws::{Local, Outputs};
use crate::report::{Outcome, Report};
use crate::test::house;
use crate::test::programs;
use crate::test::programs::Program;
use crate::test::python;
use crate::workspace::Workspace;

/// Reports what came of building an edge and holds its size against the budget; the edge, if it could be built.
pub(crate) fn judge((edge, built, took): Built, report: &mut Report) -> Option<Build> {
    let (build, outcome) = match built {
        Ok(Ok(build)) => {
            let size = build.size();
            println!("{}", size.row(edge));
            let outcome = if size.is_within() { Outcome::Passed } else { Outcome::Failed(size.row(edge)) };
            (Some(build), outcome)
        }
        Ok(Err(reason)) => (None, Outcome::Skipped(reason)),
        Err(error) => (None, Outcome::Failed(format!("{error:#}"))),
    };
    report.house(&format!("edge {}, build and size", edge.name()), outcome, took);
    build
}

/// Runs an edge over a deployment, and what there is to run against it.
pub(crate) fn test(
    workspace: &Workspace,
    local: &Local,
    outputs: &Outputs,
    build: &Build,
    programs: &[Program],
    report: &mut Report,
) -> anyhow::Result<()> {
    let edge = build.edge;
    let name = edge.name();
    let mut is_up = false;
    house(report, &format!("edge {name}, start"), || {
        build.up(workspace, local, outputs)?;
        is_up = true;
        Ok(Outcome::Passed)
    });
    if !is_up {
        return Ok(());
    }
    let outputs_file = edge.outputs_file(local);
    let tested = python::run_redirected(workspace, name, &outputs_file, report)
        .and_then(|()| programs::run_deployed(workspace, edge.host(), &outputs_file, programs, report));
    house(report, &format!("edge {name}, end"), || {
        let was_running = edge.down(local)?;
        let ended = || Outcome::Failed(format!("it ended by itself: {}", edge.last_words(local)));
        Ok(if was_running { Outcome::Passed } else { ended() })
    });
    tested
}
