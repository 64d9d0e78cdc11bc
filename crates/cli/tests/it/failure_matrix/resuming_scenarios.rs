//! Paid jobs that a service has deleted, has only seemed to lose, or delivers slowly.

use anyhow::{Result, ensure};
use sn17_test_support::services::{Fault, Role};

use super::adapters::{Adapter, FAL_TEXT, MESHY, REPLICATE};
use super::rig::{Host, Rig};
use super::runner::Case;
use super::subject::Subject;

/// A part of the failure of a task whose job is gone.
pub(super) const GONE: &str = "no longer has the paid job";

pub(super) fn all(host: Host) -> Vec<Case> {
    let scenario = |name: &str, adapter: &'static Adapter, script: fn(&mut Rig) -> Result<()>| Case {
        name: format!("{}scenario/{name}", host.prefix()),
        adapter,
        host,
        script: Box::new(script),
    };
    vec![
        scenario("deleted-jobs", &MESHY, sixteen_deleted_jobs_end_and_can_be_retried),
        scenario("deleted-outputs", &REPLICATE, sixteen_deleted_jobs_end_and_can_be_retried),
        scenario("job-reappears", &FAL_TEXT, a_retry_fetches_a_job_that_only_seemed_to_be_gone),
        scenario("slow-downloads", &MESHY, a_download_does_not_wait_for_other_downloads),
    ]
}

fn sixteen_deleted_jobs_end_and_can_be_retried(rig: &mut Rig) -> Result<()> {
    let subjects = start_jobs(rig, 16)?;
    rig.service.expire_jobs();
    rig.quirks.lock().is_slow = false;
    subjects.iter().try_for_each(|subject| rig.expect_failure(*subject, GONE))?;
    ensure!(rig.service.jobs().len() == subjects.len(), "a job was bought without a retry");
    ensure!(rig.generator()?["state"] != "paused", "the generator is paused: {}", rig.generator()?);
    let retry = rig.add_task_for(subjects[0])?;
    rig.expect_object(retry)?;
    ensure!(rig.bill(retry) == 2, "the retry has bought {} jobs", rig.bill(retry) - 1);
    Ok(())
}

fn a_retry_fetches_a_job_that_only_seemed_to_be_gone(rig: &mut Rig) -> Result<()> {
    rig.service.set_faults(|route, _| (route.name == "result").then_some(Fault::Status(404)));
    let subject = rig.add_task()?;
    rig.start_miner()?;
    rig.expect_failure(subject, GONE)?;
    rig.service.set_faults(|_, _| None);
    rig.add_task_for(subject)?;
    rig.expect_object(subject)?;
    let task = rig.task(subject)?;
    ensure!(task["cost"]["calls"].as_u64().unwrap_or(0) == 0, "the retry reports a cost: {}", task["cost"]);
    ensure!(task["results"][0]["seed"].is_null(), "the retry names a seed that its object was not made with");
    Ok(())
}

fn a_download_does_not_wait_for_other_downloads(rig: &mut Rig) -> Result<()> {
    let subjects = start_jobs(rig, 3)?;
    rig.service.set_faults(|route, _| (route.role == Role::Download).then_some(Fault::Stop));
    rig.quirks.lock().is_slow = false;
    rig.wait_until("all files are requested", |rig| {
        Ok(rig.service.jobs().iter().all(|job| job.downloads > 0))
    })?;
    rig.service.set_faults(|_, _| None);
    subjects.iter().for_each(|_| rig.service.release_response());
    subjects.iter().try_for_each(|subject| rig.expect_delivery(*subject))?;
    // A miner that downloads one file at a time reaches the next file only after a timeout.
    ensure!(rig.service.jobs().iter().all(|job| job.downloads == 1), "a download has timed out");
    Ok(())
}

fn start_jobs(rig: &mut Rig, count: usize) -> Result<Vec<Subject>> {
    let subjects = (0..count).map(|_| rig.add_task()).collect::<Result<Vec<_>>>()?;
    rig.set_limit("concurrency", count);
    rig.quirks.lock().is_slow = true;
    rig.start_miner()?;
    rig.wait_until("every job is polled", |rig| {
        Ok(rig.service.jobs().iter().filter(|job| job.polls > 0).count() == count)
    })?;
    Ok(subjects)
}
