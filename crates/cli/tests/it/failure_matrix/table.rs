//! The table of adapters, steps and faults, and what each row must show.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use sn17_core::random::SplitMix;
use sn17_test_support::services::{Fault, Role, Route};

use super::adapters::{self, Adapter, paid_calls};
use super::resuming_scenarios::GONE;
use super::rig::{Host, Rig};
use super::runner::Case;
use super::subject::Subject;

/// The `--timeout` for a hang that no other limit ends.
const HANG_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Clone, Copy)]
pub(super) struct Row {
    adapter: &'static Adapter,
    host: Host,
    /// The index of the failing route.
    step: usize,
    fault: Fault,
}

pub(super) fn rows(host: Host) -> Vec<Row> {
    let mut rows = Vec::new();
    for adapter in adapters::ALL.iter().filter(|adapter| host.runs(adapter)) {
        for (step, route) in
            adapter.routes.iter().enumerate().filter(|(_, route)| route.role != Role::Auxiliary)
        {
            let faults = Fault::all().filter(|fault| can_happen(*fault, host, adapter, route));
            rows.extend(faults.map(|fault| Row { adapter, host, step, fault }));
        }
    }
    rows
}

fn can_happen(fault: Fault, host: Host, adapter: &Adapter, route: &Route) -> bool {
    let is_about_job = matches!(route.role, Role::Poll | Role::Result | Role::Download);
    let is_excluded = fault == Fault::JobFailed && !route.reports_failure
        // Lambda sends no signal to a running invocation. The function's scenarios pause and redeploy the stack instead.
        || fault == Fault::Stop && host == Host::Function
        || fault == Fault::Deleted && !(is_about_job && adapter.knows_deleted_jobs);
    !is_excluded
}

/// Random rows that cover every step of every sampled adapter, and every fault.
pub(super) fn sample(host: Host, seed: u64) -> Vec<Row> {
    let (mut shuffled, mut random) = (rows(host), SplitMix(seed));
    shuffled.retain(|row| row.adapter.is_sampled);
    shuffled.sort_by_cached_key(|_| random.bits());
    let mut sample: Vec<Row> = Vec::new();
    for row in shuffled {
        let has_step =
            sample.iter().any(|other| other.adapter.name == row.adapter.name && other.step == row.step);
        let has_fault = sample.iter().any(|other| other.fault == row.fault);
        if !has_step || !has_fault {
            sample.push(row);
        }
    }
    sample
}

impl Row {
    pub(super) fn into_case(self) -> Case {
        let Self { adapter, host, step, fault } = self;
        let name = format!("{}{}/{}/{fault}", host.prefix(), adapter.name, adapter.routes[step].name);
        Case { name, adapter, host, script: Box::new(move |rig| self.run(rig)) }
    }

    fn run(self, rig: &mut Rig) -> Result<()> {
        let Self { adapter: Adapter { routes, .. }, step, fault, .. } = self;
        let role = routes[step].role;
        rig.start_outage(step, fault);
        if fault == Fault::Hang && matches!(role, Role::Free | Role::Paid) {
            rig.timeout = HANG_TIMEOUT;
        }
        let (first, second) = (rig.add_task()?, rig.add_task()?);
        rig.start_miner()?;
        if matches!(fault, Fault::Kill | Fault::Stop | Fault::Deleted) {
            rig.wait_until("the miner sends the request", |rig| Ok(rig.has_injected_fault()))?;
        }
        if fault == Fault::Kill {
            rig.kill_and_restart_miner()?;
        } else if fault == Fault::Stop {
            rig.stop_and_restart_miner(role == Role::Paid)?;
        }

        if fault == Fault::Deleted {
            let deleted =
                rig.service.jobs().into_iter().find(|job| job.has_expired).context("no job is deleted")?;
            let lost = Subject::of_job(&deleted);
            rig.expect_failure(lost, GONE)?;
            rig.expect_bill(lost, paid_calls(&routes[..=step]))?;
            rig.expect_delivery(if lost == first { second } else { first })?;
        } else if role == Role::Paid && fault.loses_response() {
            // The second task can overtake the first in an earlier stage, such as the download of its image.
            let has_failed = |rig: &Rig, subject| anyhow::Ok(rig.task(subject)?["status"] == "failed");
            rig.wait_until("a task fails", |rig| Ok(has_failed(rig, first)? || has_failed(rig, second)?))?;
            let (lost, other) = if has_failed(rig, first)? { (first, second) } else { (second, first) };
            rig.expect_failure(lost, "may have started a paid job")?;
            rig.expect_delivery(other)?;
            rig.expect_bill(lost, paid_calls(&routes[..=step]))?;
        } else {
            rig.expect_delivery(first)?;
            rig.expect_delivery(second)?;
        }
        ensure!(rig.has_injected_fault(), "the miner never sent the request that should fail");
        Ok(())
    }
}
