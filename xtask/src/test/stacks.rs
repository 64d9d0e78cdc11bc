//! The emulated stacks that Lambda and the edges share. Each stack is deployed once, and tested through one host at a time.

use std::path::Path;
use std::thread;
use std::time::Duration;

use anyhow::ensure;

use super::programs::{Programs, Run};
use super::suites::{BLACK_BOX, Host, ON_DEMAND_FILTER, binary};
use super::{black_box, deploy, deployed, sdk};
use crate::aws::deployment::{Outputs, Setup};
use crate::aws::local::Local;
use crate::aws::{checkout, table};
use crate::aws_demo::Network;
use crate::edge::Build;
use crate::report::Report;
use crate::workspace::Workspace;

/// SQS's longest poll. For this long, the emulator may still give a message to a worker that has ended.
const LONG_POLL_MAX: Duration = Duration::from_secs(20);
/// No miner seems absent, not even before its first pull, however slow the machine is.
const ON_DEMAND_POLICY: &str = r#"{"on_demand":{"absent_secs":300,"reserve_secs":120}}"#;
/// Every result is accepted, duels start at once, and the first generated prompts make a whole batch.
const BEDROCK_POLICY: &str = r#"{"miners":{"cooldown_secs":20,"throttle_secs":1,"penalty_secs":2,"text_share":0.5},"submissions":{"threshold":0},"duels":{"start_delay_secs":0},"collector":{"batch_prompts_min":10,"retry_secs":5}}"#;
const OVERLOAD_POLICY: &str = include_str!("../../../tests/it/overload_policy.json");

/// Where clients and miners connect to a stack.
#[derive(Debug)]
pub(crate) struct EntryPoint<'a> {
    /// `None` for the Lambda functions.
    pub(crate) edge: Option<&'a Build>,
    /// The report of the job that tests this host.
    pub(crate) report: Report,
}

/// Runs the Python miners and the black-box tests, which take results from the scoring queue themselves.
pub(crate) fn test_competition(workspace: &Workspace, entry_points: &[EntryPoint<'_>], programs: &Programs) {
    let Some(EntryPoint { report, .. }) = entry_points.first() else { return };
    let mut local = Local::new(workspace);
    // The job `edges` may run beside the browser and the tests of `sn17 serve`.
    if entry_points.iter().any(|entry_point| entry_point.edge.is_some_and(Build::is_shipped)) {
        local = local.with_own_session();
    }
    let Some(outputs) = report.check("competition, deployment", || local.up(workspace)) else { return };
    report.suite("competition, resources", || Ok(deployed::parts(&outputs)));
    for (index, entry_point) in entry_points.iter().enumerate() {
        if index > 0 {
            thread::sleep(LONG_POLL_MAX);
        }
        entry_point.test_black_box(workspace, &local, &outputs, programs);
    }
    // This comes last, because it marks the table with a later store format.
    deploy::refuse_downgrade(workspace, &outputs, report);
    report.check("competition, down", || local.down());
}

/// Runs a team's workflow with real scoring. Each host starts with an empty table, because a network's first task stores
/// settings that an edge may not write.
pub(crate) fn test_on_demand(workspace: &Workspace, entry_points: &[EntryPoint<'_>], programs: &Programs) {
    let Some(EntryPoint { report, .. }) = entry_points.first() else { return };
    let local = Local::named(workspace, "aws-on-demand");
    let setup = Setup { parameters: &[("Policy", ON_DEMAND_POLICY)], ..Setup::FOR_TESTS };
    let Some(outputs) = report.check("on demand, deployment", || local.deploy(workspace, setup)) else {
        return;
    };
    for entry_point in entry_points {
        entry_point.test_team_workflow(workspace, &local, &outputs, programs);
        if entry_point.host() == Host::Worker {
            entry_point.test_client_packages(workspace, &local, &outputs);
        }
    }
    report.check("on demand, down", || local.down());
}

/// Lets scoring fall behind and recover. Each host waits for two of the sweeps that run once a minute.
pub(crate) fn test_overload(workspace: &Workspace, entry_points: &[EntryPoint<'_>], programs: &Programs) {
    let Some(EntryPoint { report, .. }) = entry_points.first() else { return };
    let local = Local::named(workspace, "aws-overload").with_own_session();
    let parameters = [("Worker", "none"), ("Policy", OVERLOAD_POLICY.trim())];
    let setup = Setup { parameters: &parameters, ..Setup::FOR_TESTS };
    let Some(outputs) = report.check("overload, deployment", || local.deploy(workspace, setup)) else {
        return;
    };
    for entry_point in entry_points {
        let host = entry_point.host().name();
        let (label, filter) = (format!("overload, {host}"), format!("overload::on_{host}::"));
        entry_point.while_serving(workspace, &local, &outputs, |outputs_file| {
            entry_point.run_test(workspace, &label, &filter, outputs_file, programs);
        });
    }
    report.check("overload, down", || local.down());
}

/// Lets the emulator's Bedrock write the prompts, generate the images and judge the duels of two miners.
pub(crate) fn test_bedrock(workspace: &Workspace, entry_points: &[EntryPoint<'_>], programs: &Programs) {
    let Some(EntryPoint { report, .. }) = entry_points.first() else { return };
    let local = Local::named(workspace, "aws-bedrock");
    let parameters = [("Bedrock", "true"), ("PromptImagesPerDay", "100000"), ("Policy", BEDROCK_POLICY)];
    let setup = Setup { parameters: &parameters, ..Setup::FOR_TESTS };
    let Some(outputs) = report.check("bedrock, deployment", || local.deploy(workspace, setup)) else {
        return;
    };
    for entry_point in entry_points {
        let label = format!("bedrock, {}", entry_point.host().name());
        entry_point.report.check(&format!("{label}, empty table"), || table::clear(&outputs));
        entry_point.while_serving(workspace, &local, &outputs, |outputs_file| {
            entry_point.run_test(workspace, &label, "bedrock::generated_prompts", outputs_file, programs);
        });
    }
    report.check("bedrock, down", || local.down());
}

/// Runs the journey of `cargo xtask aws demo` in a new account: tasks, real scores, a duel, downloads and a webhook.
pub(crate) fn test_demo(workspace: &Workspace, entry_points: &[EntryPoint<'_>]) {
    let Some(EntryPoint { report, .. }) = entry_points.first() else { return };
    let deploy = || Network::for_tests(workspace, checkout::Build::Dev);
    let Some(network) = report.check("aws demo, deployment", deploy) else { return };
    for (index, entry_point) in entry_points.iter().enumerate() {
        entry_point.report.check(&format!("aws demo, {}", entry_point.host().name()), || {
            if index > 0 {
                network.reset()?;
            }
            network.test(entry_point.edge)
        });
    }
}

impl EntryPoint<'_> {
    pub(crate) fn test_black_box(
        &self,
        workspace: &Workspace,
        local: &Local,
        outputs: &Outputs,
        programs: &Programs,
    ) {
        self.while_serving(workspace, local, outputs, |outputs_file| {
            if self.edge.is_none_or(Build::is_shipped) {
                black_box::run_deployed(workspace, self.host(), outputs_file, programs, &self.report);
            } else {
                black_box::run_on_dev_edge(workspace, self.host(), outputs_file, programs, &self.report);
            }
        });
    }

    fn test_team_workflow(
        &self,
        workspace: &Workspace,
        local: &Local,
        outputs: &Outputs,
        programs: &Programs,
    ) {
        let host = self.host().name();
        let label = format!("on demand, {host}");
        self.report.check(&format!("{label}, empty table"), || table::clear(outputs));
        self.while_serving(workspace, local, outputs, |outputs_file| {
            self.run_test(workspace, &label, ON_DEMAND_FILTER, outputs_file, programs);
        });
    }

    fn test_client_packages(&self, workspace: &Workspace, local: &Local, outputs: &Outputs) {
        let host = self.host().name();
        self.report.check(&format!("sdk, {host}, empty table"), || table::clear(outputs));
        self.while_serving(workspace, local, outputs, |outputs_file| {
            sdk::run_deployed(workspace, host, outputs_file, &self.report);
        });
    }

    fn run_test(
        &self,
        workspace: &Workspace,
        label: &str,
        filter: &str,
        outputs_file: &Path,
        programs: &Programs,
    ) {
        let run = Run { host: self.host().name(), names: &[filter], ..Run::new(label) };
        programs.run(workspace, &self.report, run, &binary(BLACK_BOX), |command| {
            command.env("SN17_AWS_OUTPUTS", outputs_file);
            Ok(())
        });
    }

    /// Calls `test` with the file that has this host's URL and the stack's outputs. An edge runs only during the call.
    fn while_serving(
        &self,
        workspace: &Workspace,
        local: &Local,
        outputs: &Outputs,
        test: impl FnOnce(&Path),
    ) {
        let Some(build) = self.edge else { return test(&local.outputs_file()) };
        let (edge, name) = (build.edge, build.name());
        if self.report.check(&format!("edge {name}, start"), || build.up(workspace, local, outputs)).is_none()
        {
            return;
        }
        test(&edge.outputs_file(local));
        self.report.check(&format!("edge {name}, end"), || {
            ensure!(edge.down(local)?, "the edge stopped during the tests: {}", edge.last_words(local));
            Ok(())
        });
    }

    fn host(&self) -> Host {
        self.edge.map_or(Host::Lambda, |build| Host::of(build.edge))
    }
}
