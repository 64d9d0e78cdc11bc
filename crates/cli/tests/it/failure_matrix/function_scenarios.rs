//! What can happen only to a generator in a stack's function.

use anyhow::{Result, ensure};
use serde_json::json;
use sn17_app::Mode;
use sn17_teams::decisions::retry::FAILED_JOBS_MAX;
use sn17_teams::model::stack_generator::Phase;
use sn17_test_support::services::{Fault, KEY, Role};

use super::adapters::MESHY;
use super::rig::{Host, Rig};
use super::runner::Case;
use super::scenarios::deliver_another_task;
use super::subject::Subject;

const KEY_VARIABLE: &str = "MESHY_API_KEY";

pub(super) fn all() -> Vec<Case> {
    vec![
        scenario("idle", an_idle_generator_is_ready_without_requests),
        scenario("missing-key", a_job_outlasts_a_missing_key),
        scenario("reminder", an_idle_generator_without_a_key_keeps_taking_steps),
        scenario("limit-and-price", the_daily_limit_and_the_price_apply),
        scenario("removed", a_removed_generator_finishes_its_job),
        scenario("changed", a_changed_generator_finishes_its_job_first),
        scenario("changed-host-and-key", the_key_for_a_new_host_is_not_sent_to_the_old_host),
        scenario("pause", a_paused_network_fetches_its_file_and_pays_nothing),
        scenario("move-to-serve", serve_continues_the_job_of_a_function),
        scenario("removed-after-failures", a_removed_generator_buys_no_further_job),
        scenario("moved-away", a_deployment_does_not_take_back_a_miner_that_has_moved),
        scenario("takeover", a_miner_with_a_paid_job_is_taken_over_after_the_job),
        scenario("timeout-keeps-task", a_dead_invocation_passes_its_task_to_nobody),
        Case { host: Host::Miner, ..scenario("move-from-serve", a_function_continues_the_job_of_serve) },
    ]
}

fn scenario(name: &str, script: fn(&mut Rig) -> Result<()>) -> Case {
    Case {
        name: format!("function/scenario/{name}"),
        adapter: &MESHY,
        host: Host::Function,
        script: Box::new(script),
    }
}

fn an_idle_generator_is_ready_without_requests(rig: &mut Rig) -> Result<()> {
    rig.start_miner()?;
    deliver_another_task(rig)?;
    rig.wait_until("the generator is in standby", |rig| {
        Ok(rig.function().state().phase == Phase::Standby { until: None })
    })?;
    ensure!(rig.function().overdue().is_empty(), "the sweep wakes an idle generator");
    ensure!(rig.generator()?["state"] == "ready", "the idle generator is not ready: {}", rig.generator()?);
    let state = rig.function().state();
    ensure!(
        !state.has_jobs() && !serde_json::to_string(&state)?.contains(KEY),
        "{state:?} has a job or the key"
    );
    deliver_another_task(rig)
}

fn a_job_outlasts_a_missing_key(rig: &mut Rig) -> Result<()> {
    let slow = start_slow_job(rig)?;
    let waiting = rig.add_task()?;
    rig.function().redeploy(|deployment| deployment.keys.clear());
    rig.wait_until("the generator pauses", |rig| Ok(rig.generator()?["state"] == "paused"))?;
    let listed = String::from_utf8(rig.user.run("miners list").stdout)?;
    ensure!(listed.contains(KEY_VARIABLE), "the operator is not told which key is missing: {listed}");
    rig.quirks.lock().slow = None;
    rig.function()
        .redeploy(|deployment| drop(deployment.keys.insert(KEY_VARIABLE.to_owned(), KEY.to_owned())));
    rig.expect_delivery(slow)?;
    rig.expect_delivery(waiting)
}

/// Each step logs the line that keeps the stack's alarm raised.
fn an_idle_generator_without_a_key_keeps_taking_steps(rig: &mut Rig) -> Result<()> {
    rig.start_miner()?;
    rig.function().redeploy(|deployment| deployment.keys.clear());
    rig.wait_until("another step is planned", |rig| {
        Ok(matches!(rig.function().state().phase, Phase::Standby { until: Some(_) }))
    })?;
    ensure!(rig.generator()?["state"] == "paused", "the generator is not paused: {}", rig.generator()?);
    rig.function()
        .redeploy(|deployment| drop(deployment.keys.insert(KEY_VARIABLE.to_owned(), KEY.to_owned())));
    rig.wait_until("no step is planned", |rig| {
        Ok(rig.function().state().phase == Phase::Standby { until: None })
    })?;
    deliver_another_task(rig)
}

fn the_daily_limit_and_the_price_apply(rig: &mut Rig) -> Result<()> {
    rig.definition = json!({ "calls_per_day": 1, "price": 0.4 });
    let (first, second) = (rig.add_task()?, rig.add_task()?);
    rig.start_miner()?;
    rig.expect_delivery(first)?;
    ensure!(rig.task(first)?["cost"] == json!({ "calls": 1, "usd": 0.4 }), "wrong cost");
    rig.wait_until("the task names the limit", |rig| {
        Ok(rig.task(second)?.to_string().contains("1 of 1 paid calls"))
    })?;
    rig.expect_bill(second, 0)?;
    rig.function().redeploy(|deployment| deployment.generators[0]["calls_per_day"] = 2.into());
    rig.expect_delivery(second)
}

fn a_removed_generator_finishes_its_job(rig: &mut Rig) -> Result<()> {
    let slow = start_slow_job(rig)?;
    rig.function().redeploy(|deployment| deployment.generators.clear());
    // As on Lambda, an invocation that has already begun keeps its deployment, and may take a task.
    wait_for_polls(rig)?;
    let waiting = rig.add_task()?;
    wait_for_polls(rig)?;
    rig.quirks.lock().slow = None;
    rig.expect_delivery(slow)?;
    rig.wait_until("the generator stops", |rig| Ok(rig.function().state().phase == Phase::Stopped))?;
    rig.wait_until("the miner is offline", |rig| Ok(rig.generator()?["state"] == "away"))?;
    rig.expect_bill(waiting, 0)
}

fn a_changed_generator_finishes_its_job_first(rig: &mut Rig) -> Result<()> {
    let slow = start_slow_job(rig)?;
    // The same service under another path has another journal.
    let changed = format!("meshy@{}/openapi", rig.service.url());
    rig.function().redeploy(|deployment| deployment.generators[0]["generator"] = changed.clone().into());
    let waiting = rig.add_task()?;
    wait_for_polls(rig)?;
    rig.quirks.lock().slow = None;
    rig.expect_delivery(slow)?;
    rig.expect_delivery(waiting)?;
    let in_use = rig.function().state().definition.map(|definition| definition.generator);
    ensure!(in_use == Some(changed), "the function uses {in_use:?}");
    Ok(())
}

fn the_key_for_a_new_host_is_not_sent_to_the_old_host(rig: &mut Rig) -> Result<()> {
    let slow = start_slow_job(rig)?;
    let deploy = |rig: &Rig, url: String, key: &str| {
        rig.function().redeploy(|deployment| {
            deployment.generators[0]["generator"] = format!("meshy@{url}").into();
            deployment.keys.insert(KEY_VARIABLE.to_owned(), key.to_owned());
        });
    };
    deploy(rig, rig.service.url().replace("127.0.0.1", "localhost"), "key-for-the-new-host");
    rig.wait_until("the generator pauses", |rig| Ok(rig.generator()?["state"] == "paused"))?;
    let listed = String::from_utf8(rig.user.run("miners list").stdout)?;
    ensure!(listed.contains("need the earlier key"), "the operator is not told why: {listed}");
    let mut keys = rig.service.requests().into_iter().filter_map(|request| request.authorization);
    ensure!(!keys.any(|key| key.contains("new-host")), "the old host has got the new key");
    rig.quirks.lock().slow = None;
    deploy(rig, rig.service.url(), KEY);
    rig.expect_delivery(slow)
}

fn a_paused_network_fetches_its_file_and_pays_nothing(rig: &mut Rig) -> Result<()> {
    // Otherwise the second task could be bought before the pause begins.
    rig.set_limit("concurrency", 1);
    let slow = start_slow_job(rig)?;
    let waiting = rig.add_task()?;
    rig.function().set_mode(Mode::Paused);
    rig.wait_until("the function sees the pause", |rig| Ok(rig.function().mode() == Mode::Paused))?;
    wait_for_polls(rig)?;
    rig.quirks.lock().slow = None;
    let has_file = |rig: &Rig| Ok(rig.function().state().files.keys().any(|path| path.ends_with(".result")));
    rig.wait_until("the file is stored", has_file)?;
    // From now on, the service no longer has the file.
    rig.quirks.lock().unreachable = Some(slow);
    let turn = rig.function().state().turn;
    rig.wait_until("two more steps have run", |rig| Ok(rig.function().state().turn > turn + 2))?;
    ensure!(rig.task(slow)?["status"] == "running", "a paused network has taken a submission");
    rig.expect_bill(waiting, 0)?;
    rig.function().set_mode(Mode::Running);
    rig.expect_delivery(slow)?;
    rig.expect_delivery(waiting)
}

fn serve_continues_the_job_of_a_function(rig: &mut Rig) -> Result<()> {
    let slow = start_slow_job(rig)?;
    rig.move_to_serve();
    rig.quirks.lock().slow = None;
    rig.expect_delivery(slow)
}

fn a_function_continues_the_job_of_serve(rig: &mut Rig) -> Result<()> {
    // The other cases' miner is a guest, whose name `serve` would not take.
    rig.remove_miner()?;
    rig.move_to_serve();
    let slow = rig.add_task()?;
    rig.quirks.lock().slow = Some(slow);
    rig.wait_until("the job starts", |rig| Ok(rig.bill(slow) > 0))?;
    let has_job = |rig: &Rig| {
        let is_stored = |content: &Vec<u8>| content.windows(8).any(|bytes| bytes == b"job-0000");
        Ok(rig.user.files("data/ledger").values().any(is_stored))
    };
    rig.wait_until("the store has the job", has_job)?;
    wait_for_polls(rig)?;
    rig.move_to_function()?;
    rig.quirks.lock().slow = None;
    rig.expect_delivery(slow)
}

fn a_removed_generator_buys_no_further_job(rig: &mut Rig) -> Result<()> {
    let failing = rig.add_task()?;
    rig.quirks.lock().fails_paid_jobs = true;
    rig.start_miner()?;
    for failed in 1..=FAILED_JOBS_MAX as usize {
        rig.wait_until("a job fails", |rig| Ok(rig.failed_jobs() >= failed))?;
        // A deployment ends the backoff after the failure.
        rig.function().redeploy(|_| ());
    }
    rig.wait_until("the task is parked", |rig| Ok(rig.function().state().open_jobs.len() == 1))?;
    rig.function().redeploy(|deployment| deployment.generators.clear());
    rig.wait_until("the generator stops", |rig| Ok(rig.function().state().phase == Phase::Stopped))?;
    ensure!(rig.service.jobs().len() == FAILED_JOBS_MAX as usize, "another job was bought");
    ensure!(!rig.function().state().has_jobs(), "the journal still has a job");
    ensure!(rig.task(failing)?["status"] == "queued", "the task has not returned to the queue");
    Ok(())
}

fn a_deployment_does_not_take_back_a_miner_that_has_moved(rig: &mut Rig) -> Result<()> {
    rig.start_miner()?;
    rig.wait_until("the generator is in standby", |rig| {
        let state = rig.function().state();
        Ok(state.hotkey.is_some() && state.phase == Phase::Standby { until: None })
    })?;
    rig.give_miner_its_key()?;
    rig.function().redeploy(|_| ());
    rig.wait_until("the generator stops", |rig| Ok(rig.function().state().phase == Phase::Stopped))?;
    ensure!(rig.generator()?["state"] == "away", "a miner that nobody runs is online");
    rig.start_miner_process()?;
    deliver_another_task(rig)
}

fn a_miner_with_a_paid_job_is_taken_over_after_the_job(rig: &mut Rig) -> Result<()> {
    let slow = rig.add_task()?;
    rig.quirks.lock().slow = Some(slow);
    rig.start_miner_process()?;
    rig.wait_until("the job starts", |rig| Ok(rig.bill(slow) > 0))?;
    rig.start_miner()?;
    rig.wait_until("the generator waits", |rig| Ok(rig.function().state().notice.is_some()))?;
    rig.quirks.lock().slow = None;
    rig.expect_delivery(slow)?;
    rig.stop_miner_process();
    rig.wait_until("the generator takes over", |rig| Ok(rig.function().state().hotkey.is_some()))?;
    deliver_another_task(rig)
}

fn a_dead_invocation_passes_its_task_to_nobody(rig: &mut Rig) -> Result<()> {
    let poll = MESHY.routes.iter().position(|route| route.role == Role::Poll).unwrap();
    rig.start_outage(poll, Fault::Kill);
    let subject = rig.add_task()?;
    rig.start_miner()?;
    rig.wait_until("the job is polled", |rig| Ok(rig.has_injected_fault()))?;
    let turn = rig.function().state().turn;
    rig.kill_and_restart_miner()?;
    rig.wait_until("the lease has ended", |rig| {
        ensure!(
            rig.generator()?["state"] != "away",
            "the miner is offline, so another miner would pay again"
        );
        Ok(rig.function().state().turn > turn)
    })?;
    rig.expect_delivery(subject)
}

fn start_slow_job(rig: &mut Rig) -> Result<Subject> {
    let slow = rig.add_task()?;
    rig.quirks.lock().slow = Some(slow);
    rig.start_miner()?;
    rig.wait_until("the job starts", |rig| Ok(rig.bill(slow) > 0))?;
    wait_for_polls(rig).map(|()| slow)
}

/// Returns once a whole step has passed.
fn wait_for_polls(rig: &mut Rig) -> Result<()> {
    let polls = rig.service.jobs()[0].polls;
    rig.wait_until("the job is polled twice", |rig| Ok(rig.service.jobs()[0].polls > polls + 1))
}
