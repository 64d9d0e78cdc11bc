//! What can happen to a hosted generator while several of its jobs are open.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Result, ensure};
use sn17_test_support::services::{Fault, Job, Role, Status};

use super::adapters::{Adapter, FAL_TEXT, MESHY, TWO_STAGE};
use super::rig::{Host, Rig};
use super::runner::Case;
use super::subject::Subject;

const JOBS: usize = 10;
const WAITING_TASKS: usize = 2;

pub(super) fn all(host: Host) -> Vec<Case> {
    let scenario = |name: &str, adapter: &'static Adapter, script: fn(&mut Rig) -> Result<()>| Case {
        name: format!("{}scenario/concurrent-{name}", host.prefix()),
        adapter,
        host,
        script: Box::new(script),
    };
    vec![
        scenario("limit", &MESHY, jobs_run_at_once_up_to_the_limit),
        scenario("two-stages", &TWO_STAGE, jobs_run_at_once_up_to_the_limit),
        scenario("kill", &MESHY, open_jobs_survive_a_kill_and_a_redeployment),
        scenario("cancel", &MESHY, running_jobs_are_cancelled_with_their_tasks),
        scenario("too-many", &MESHY, too_many_jobs_lower_the_concurrency_and_fail_nothing),
        scenario("empty-account", &MESHY, running_jobs_are_delivered_from_an_empty_account),
        scenario(
            "lost-responses",
            &MESHY,
            deliveries_of_older_jobs_do_not_end_the_pause_after_lost_responses,
        ),
        scenario("daily-limit", &FAL_TEXT, the_daily_limit_leaves_no_image_without_its_object),
        scenario("all-fail", &MESHY, one_job_tests_a_generator_whose_jobs_have_all_failed),
    ]
}

fn jobs_run_at_once_up_to_the_limit(rig: &mut Rig) -> Result<()> {
    let peak = record_peak(rig);
    let subjects = start_ten_jobs(rig)?;
    ensure!(rig.generator()?["concurrency"] == JOBS, "wrong concurrency: {}", rig.generator()?);
    expect_running(rig, &subjects[..JOBS])?;
    deliver_all(rig, &subjects)?;
    ensure!(peak.load(Ordering::SeqCst) == JOBS, "{peak:?} jobs ran at once");
    Ok(())
}

fn open_jobs_survive_a_kill_and_a_redeployment(rig: &mut Rig) -> Result<()> {
    let subjects = start_ten_jobs(rig)?;
    rig.kill_and_restart_miner()?;
    rig.redeploy();
    wait_for_polls(rig)?;
    ensure!(rig.service.jobs().len() == JOBS, "the restarted miner has exceeded its limit");
    deliver_all(rig, &subjects)
}

fn running_jobs_are_cancelled_with_their_tasks(rig: &mut Rig) -> Result<()> {
    let subjects = start_ten_jobs(rig)?;
    let (cancelled, wanted) = subjects.split_at(JOBS);
    // The cancellation of a running job is refused, as at Meshy, so that the job stays billed and is not deleted.
    rig.service.set_faults(|route, _| (route.name == "cancel").then_some(Fault::Status(400)));
    cancelled.iter().try_for_each(|subject| rig.cancel(*subject))?;
    rig.wait_until("each job is cancelled", |rig| {
        Ok(rig.service.requests().iter().filter(|request| request.line.starts_with("DELETE")).count() == JOBS)
    })?;
    deliver_all(rig, wanted)?;
    cancelled.iter().try_for_each(|subject| rig.expect_paid_once(*subject))
}

fn too_many_jobs_lower_the_concurrency_and_fail_nothing(rig: &mut Rig) -> Result<()> {
    const ALLOWED: usize = 3;
    rig.service.set_faults(|route, jobs| {
        (route.role == Role::Paid && running(jobs) >= ALLOWED).then_some(Fault::Status(429))
    });
    let subjects = start_slow_jobs(rig, ALLOWED)?;
    rig.wait_until("a job is rejected", |rig| Ok(rig.has_injected_fault()))?;
    wait_for_polls(rig)?;
    ensure!(rig.generator()?["state"] == "working", "the generator is paused: {}", rig.generator()?);
    let next = subjects[ALLOWED];
    rig.wait_until("the rejected task is queued again", |rig| Ok(rig.task(next)?["status"] == "queued"))?;
    deliver_all(rig, &subjects)?;
    let rejected = rig.service.requests().iter().filter(|request| request.fault.is_some()).count();
    ensure!(rejected < subjects.len() - ALLOWED, "{rejected} requests were rejected");
    Ok(())
}

fn running_jobs_are_delivered_from_an_empty_account(rig: &mut Rig) -> Result<()> {
    let subjects = start_ten_jobs(rig)?;
    let (paid, unpaid) = subjects.split_at(JOBS);
    rig.service.set_faults(|route, _| (route.role == Role::Paid).then_some(Fault::Status(402)));
    deliver_all(rig, paid)?;
    rig.wait_until("the generator pauses", |rig| Ok(rig.generator()?["state"] == "paused"))?;
    rig.service.set_faults(|_, _| None);
    deliver_all(rig, unpaid)
}

fn deliveries_of_older_jobs_do_not_end_the_pause_after_lost_responses(rig: &mut Rig) -> Result<()> {
    let mut subjects = start_ten_jobs(rig)?;
    subjects.push(rig.add_task()?);
    rig.service.set_faults(|route, _| (route.role == Role::Paid).then_some(Fault::Status(504)));
    deliver_all(rig, &subjects[..JOBS])?;
    rig.wait_until("the generator pauses", |rig| Ok(rig.generator()?["state"] == "paused"))?;
    let lost = rig.service.requests().iter().filter(|request| request.fault.is_some()).count();
    // The last task overtakes the other two if a new period of the key's `turn_tasks` has begun.
    let waiting = subjects[JOBS..].iter().map(|subject| rig.task(*subject)).collect::<Result<Vec<_>>>()?;
    let queued = waiting.iter().filter(|task| task["status"] == "queued").count();
    ensure!(lost == 2 && queued == 1, "{lost} responses were lost, and {queued} tasks are still queued");
    Ok(())
}

fn the_daily_limit_leaves_no_image_without_its_object(rig: &mut Rig) -> Result<()> {
    const OBJECTS: usize = 3;
    rig.set_limit("calls_per_day", 2 * OBJECTS + 1);
    let subjects = start_slow_jobs(rig, OBJECTS)?;
    let (paid, unpaid) = subjects.split_at(OBJECTS);
    expect_running(rig, paid)?;
    deliver_all(rig, paid)?;
    rig.wait_until("the task names the limit", |rig| {
        Ok(rig.task(unpaid[0])?.to_string().contains("6 of 7"))
    })?;
    unpaid.iter().try_for_each(|subject| rig.expect_bill(*subject, 0))
}

fn one_job_tests_a_generator_whose_jobs_have_all_failed(rig: &mut Rig) -> Result<()> {
    let subjects = start_ten_jobs(rig)?;
    rig.service.set_faults(|route, _| (route.role == Role::Paid).then_some(Fault::Status(503)));
    rig.quirks.lock().fails_paid_jobs = true;
    rig.wait_until("all tasks are queued again", |rig| {
        let tasks = subjects.iter().map(|subject| rig.task(*subject)).collect::<Result<Vec<_>>>()?;
        Ok(rig.failed_jobs() == JOBS && tasks.iter().all(|task| task["status"] == "queued"))
    })?;
    rig.quirks.lock().fails_paid_jobs = false;
    rig.restart_between_paid_requests()?;
    rig.service.set_faults(|_, _| None);
    rig.wait_until("another job starts", |rig| Ok(rig.service.jobs().len() > JOBS))?;
    wait_for_polls(rig)?;
    ensure!(rig.service.jobs().len() == JOBS + 1, "several jobs were bought from a failing generator");

    let peak = record_peak(rig);
    deliver_all(rig, &subjects)?;
    ensure!(peak.load(Ordering::SeqCst) > 1, "the concurrency has not recovered");
    Ok(())
}

fn running(jobs: &[Job]) -> usize {
    jobs.iter().filter(|job| job.status == Status::Running).count()
}

/// Records the largest number of jobs that run at once from now on.
fn record_peak(rig: &Rig) -> Arc<AtomicUsize> {
    let peak = Arc::new(AtomicUsize::new(0));
    let recorded = Arc::clone(&peak);
    rig.service.set_faults(move |_, jobs| {
        recorded.fetch_max(running(jobs), Ordering::SeqCst);
        None
    });
    peak
}

fn start_ten_jobs(rig: &mut Rig) -> Result<Vec<Subject>> {
    rig.set_limit("calls_per_day", 100);
    start_slow_jobs(rig, JOBS)
}

/// Adds more tasks than the concurrency allows, and waits until exactly `count` jobs are running. Returns the tasks in the order
/// of the queue.
fn start_slow_jobs(rig: &mut Rig, count: usize) -> Result<Vec<Subject>> {
    let subjects = (0..JOBS + WAITING_TASKS).map(|_| rig.add_task()).collect::<Result<Vec<_>>>()?;
    rig.set_limit("concurrency", JOBS);
    rig.quirks.lock().is_slow = true;
    rig.start_miner()?;
    rig.wait_until("the jobs start", |rig| Ok(rig.service.jobs().len() >= count))?;
    wait_for_polls(rig)?;
    let jobs = rig.service.jobs();
    ensure!(jobs.len() == count, "{} jobs were started, expected {count}", jobs.len());
    let (mut started, waiting): (Vec<_>, Vec<_>) =
        subjects.iter().partition(|subject| rig.bill(**subject) > 0);
    started.extend(waiting);
    Ok(started)
}

/// Returns once each running job has been polled twice more, which leaves the miner time to start another job.
fn wait_for_polls(rig: &mut Rig) -> Result<()> {
    let before = rig.service.jobs();
    rig.wait_until("the jobs are polled twice", |rig| {
        let is_polled = |(old, new): (&Job, Job)| old.status != Status::Running || new.polls > old.polls + 1;
        Ok(before.iter().zip(rig.service.jobs()).all(is_polled))
    })
}

fn expect_running(rig: &Rig, subjects: &[Subject]) -> Result<()> {
    for subject in subjects {
        let task = rig.task(*subject)?;
        let waiting = &task["waiting"];
        let is_at_work = waiting["blocked"] == false && waiting["miners"][0]["state"] == "working";
        ensure!(task["status"] == "running" && is_at_work, "{subject:?} does not look busy: {waiting}");
    }
    Ok(())
}

fn deliver_all(rig: &mut Rig, subjects: &[Subject]) -> Result<()> {
    rig.quirks.lock().is_slow = false;
    subjects.iter().try_for_each(|subject| rig.expect_delivery(*subject))
}
