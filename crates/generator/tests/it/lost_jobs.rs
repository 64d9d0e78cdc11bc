//! Paid jobs that a service has deleted or only seems to have lost, and downloads that outlast their attempts.

use sn17_generator::{Diagnosis, Generator, Inputs, Order, StillRunning, request_hash};
use sn17_teams::decisions::failure::Failure;
use sn17_test_support::services::common::Cause;
use sn17_test_support::services::{Fault, Role, Status, fal, meshy, replicate, tripo};
use sn17_wire::synapse::ProtocolTask;

use crate::hosted::{Hosted, image_task, stepwise};
use crate::service::task;

const HOUR: u64 = 3600;

/// Another task for the same image, with another seed that the network has derived.
fn retry(id: &str) -> ProtocolTask {
    ProtocolTask { id: id.to_owned(), seed: Some(8), ..image_task() }
}

/// One attempt of a restarted miner. Returns `None` for a delivery.
async fn attempt(hosted: &Hosted, task: &ProtocolTask, chosen_seed: Option<u32>) -> Option<Failure> {
    let request = Some(request_hash("miner/", task, chosen_seed, &Inputs::default()));
    let made = hosted.generator().make_for(task, &Order { request, ..stepwise() }).await;
    made.err().map(|error| Diagnosis::of(&error).failure)
}

/// The outcome of the fourth attempt, when the first response is so many seconds old.
async fn after_lasting_trouble(hosted: &Hosted, secs: u64) -> Option<Failure> {
    for _ in 0..3 {
        assert_eq!(attempt(hosted, &image_task(), None).await, Some(Failure::Uncertain));
    }
    hosted.backdate("/missing/since", secs);
    hosted.backdate_rejections(secs);
    attempt(hosted, &image_task(), None).await
}

async fn start_and_expire_job(hosted: &Hosted) {
    hosted.server.set_status(|_| Status::Running);
    assert!(attempt(hosted, &image_task(), None).await.is_some());
    hosted.server.expire_jobs();
}

#[tokio::test]
async fn a_job_that_is_not_found_is_gone_after_ninety_seconds() {
    for (name, routes) in
        [("meshy", meshy::API), ("tripo", tripo::API), ("fal", fal::API), ("fal-hunyuan3d", fal::API)]
    {
        let hosted = Hosted::start(name, routes);
        start_and_expire_job(&hosted).await;
        assert_eq!(after_lasting_trouble(&hosted, 30).await, Some(Failure::Uncertain), "{name}");
        assert_eq!(after_lasting_trouble(&hosted, 90).await, Some(Failure::JobGone), "{name}");
        assert_eq!(hosted.server.paid_requests().len(), 1, "{name}");
    }
}

#[tokio::test]
async fn a_job_whose_output_replicate_has_removed_is_gone_at_once() {
    let replicate = Hosted::start("replicate:owner/model", replicate::API);
    start_and_expire_job(&replicate).await;
    assert_eq!(attempt(&replicate, &image_task(), None).await, Some(Failure::JobGone));
}

#[tokio::test]
async fn another_response_restarts_the_wait_for_a_missing_job() {
    let meshy = Hosted::start("meshy", meshy::API);
    meshy.server.set_status(|_| Status::Running);
    let set_missing = |is_missing: bool| {
        meshy.server.set_faults(move |route, _| {
            (is_missing && route.role == Role::Poll).then_some(Fault::Status(404))
        });
    };
    set_missing(true);
    after_lasting_trouble(&meshy, 30).await;
    meshy.backdate("/missing/since", HOUR);
    set_missing(false);
    attempt(&meshy, &image_task(), None).await;
    set_missing(true);
    assert_eq!(attempt(&meshy, &image_task(), None).await, Some(Failure::Uncertain));
}

#[tokio::test]
async fn a_dead_file_ends_only_an_old_job_and_a_retry_buys_another_job() {
    let meshy = Hosted::start("meshy", meshy::API);
    meshy.server.set_faults(|route, jobs| {
        (route.role == Role::Download && jobs.len() == 1).then_some(Fault::Status(403))
    });
    assert_eq!(after_lasting_trouble(&meshy, 90).await, Some(Failure::Uncertain));
    meshy.backdate("/paid_at", HOUR);
    assert_eq!(attempt(&meshy, &image_task(), None).await, Some(Failure::JobGone));
    assert_eq!(attempt(&meshy, &retry("b"), None).await, None);
    assert_eq!(meshy.server.paid_requests().len(), 2);
}

#[tokio::test]
async fn a_written_off_job_goes_to_one_task_with_an_equal_request() {
    let fal = Hosted::start("fal", fal::API);
    fal.server.set_faults(|route, _| (route.role == Role::Result).then_some(Fault::Status(404)));
    assert_eq!(after_lasting_trouble(&fal, 90).await, Some(Failure::JobGone));
    fal.generator().release("a", None).await;
    fal.server.set_faults(|_, _| None);
    for (id, chosen_seed, paid_calls) in [("b", Some(8), 2), ("c", None, 2), ("d", None, 3)] {
        assert_eq!(attempt(&fal, &retry(id), chosen_seed).await, None);
        assert_eq!(fal.server.paid_requests().len(), paid_calls, "{id}");
    }
    assert_eq!(fal.generator().sent_calls("c").all, 0);
}

#[tokio::test]
async fn a_retry_waits_for_a_written_off_job_only_during_a_short_outage() {
    for (outage_secs, paid_calls) in [(30, 1), (90, 2)] {
        let meshy = Hosted::start("meshy", meshy::API);
        let fail_polls = |status| {
            meshy.server.set_faults(move |route, jobs| {
                (route.role == Role::Poll && jobs.len() == 1).then_some(Fault::Status(status))
            });
        };
        fail_polls(404);
        assert_eq!(after_lasting_trouble(&meshy, 90).await, Some(Failure::JobGone));
        meshy.generator().release("a", None).await;
        fail_polls(503);
        assert_eq!(attempt(&meshy, &retry("b"), None).await, Some(Failure::NotStarted));
        meshy.backdate_wait(outage_secs);
        attempt(&meshy, &retry("b"), None).await;
        meshy.server.set_faults(|_, _| None);
        assert_eq!(attempt(&meshy, &retry("b"), None).await, None);
        assert_eq!(meshy.server.paid_requests().len(), paid_calls);
        let has_timer = meshy.journal_files().any(|file| file.ends_with("waiting-since.json"));
        assert_eq!(has_timer, paid_calls > 1, "a job that has answered must not shorten the next wait");
    }
}

#[tokio::test]
async fn jobs_that_never_answer_share_one_wait() {
    let meshy = Hosted::start("meshy", meshy::API);
    meshy.server.set_faults(|route, _| (route.role == Role::Poll).then_some(Fault::Status(404)));
    for _ in 0..4 {
        meshy.backdate("/missing/since", 90);
        for id in ["a", "b"] {
            attempt(&meshy, &retry(id), None).await;
        }
    }
    meshy.generator().release("", None).await;
    meshy.server.set_faults(|route, _| (route.role == Role::Poll).then_some(Fault::Status(503)));
    assert_eq!(attempt(&meshy, &retry("c"), None).await, Some(Failure::NotStarted));
    meshy.backdate_wait(90);
    for id in ["c", "d"] {
        attempt(&meshy, &retry(id), None).await;
    }
    assert_eq!(meshy.server.paid_requests().len(), 4);
}

#[tokio::test]
async fn the_next_attempt_after_a_long_outage_first_asks_for_the_paid_job() {
    let fal = Hosted::start("fal", fal::API);
    fal.server.set_faults(|route, _| (route.role == Role::Result).then_some(Fault::Status(422)));
    for _ in 0..3 {
        assert_eq!(attempt(&fal, &image_task(), None).await, Some(Failure::Rejected));
    }
    assert_eq!(attempt(&fal, &image_task(), None).await, Some(Failure::JobFailed { count: 1 }));
    fal.server.set_faults(|_, _| None);
    assert_eq!(attempt(&fal, &image_task(), None).await, None);
    assert_eq!(fal.server.paid_requests().len(), 1);
}

#[tokio::test]
async fn a_crashed_job_is_replaced_sooner_once_a_later_job_has_succeeded() {
    let fal = Hosted::start("fal", fal::API);
    fal.fail_first_job(Cause::Crash);
    assert_eq!(after_lasting_trouble(&fal, 90).await, Some(Failure::Uncertain));
    assert_eq!(attempt(&fal, &retry("b"), None).await, None);
    assert_eq!(attempt(&fal, &image_task(), None).await, Some(Failure::JobFailed { count: 1 }));
    assert_eq!(attempt(&fal, &image_task(), None).await, None);
    assert_eq!(fal.server.paid_requests().len(), 3);
}

/// Starts a job whose download the service holds back.
async fn start_slow_download(meshy: &Hosted) -> Generator {
    meshy.server.set_faults(|route, _| (route.role == Role::Download).then_some(Fault::Stop));
    let generator = meshy.generator();
    for _ in 0..2 {
        let order = Order { downloads_in_background: true, ..stepwise() };
        let error = generator.make_for(&image_task(), &order).await.unwrap_err();
        assert!(
            error.downcast_ref::<StillRunning>().is_some_and(|running| running.is_downloading),
            "{error:#}"
        );
    }
    assert_eq!(generator.downloading_tasks("").len(), 1);
    generator
}

#[tokio::test]
async fn another_process_gets_the_file_of_a_stored_download() {
    let meshy = Hosted::start("meshy", meshy::API);
    let generator = start_slow_download(&meshy).await;
    meshy.server.release_response();
    generator.store_downloads().await;
    assert_eq!(attempt(&meshy, &image_task(), None).await, None);
    assert_eq!(meshy.server.jobs()[0].downloads, 1);
}

#[tokio::test]
async fn another_process_gets_the_error_of_a_stored_download_once() {
    let meshy = Hosted::start("meshy", meshy::API);
    meshy.server.set_objects(|_| None);
    let generator = start_slow_download(&meshy).await;
    // After a 404, the file is requested again with the key.
    (0..2).for_each(|_| meshy.server.release_response());
    generator.store_downloads().await;
    meshy.server.set_faults(|_, _| None);
    for downloads in [2, 4] {
        assert_eq!(attempt(&meshy, &image_task(), None).await, Some(Failure::Uncertain));
        assert_eq!(meshy.server.jobs()[0].downloads, downloads);
    }
}

#[tokio::test]
async fn releasing_a_task_ends_its_download() {
    let meshy = Hosted::start("meshy", meshy::API);
    let generator = start_slow_download(&meshy).await;
    generator.release("a", None).await;
    assert!(generator.downloading_tasks("").is_empty() && generator.paid_tasks("").is_empty());
}

#[tokio::test]
async fn an_old_job_ends_although_its_preset_does_not_declare_how() {
    let preset = concat!("preset:", env!("CARGO_MANIFEST_DIR"), "/presets/superseded/meshy-v1.json");
    // The first stage is missing when it is polled, or when the second stage is bought.
    for role in [Role::Poll, Role::Paid] {
        let meshy = Hosted::start(preset, meshy::API_V1);
        meshy.server.set_faults(move |route, jobs| {
            (route.role == role && !jobs.is_empty()).then_some(Fault::Status(404))
        });
        for _ in 0..4 {
            assert_eq!(attempt(&meshy, &task("a"), None).await, Some(Failure::Uncertain));
            meshy.backdate("/missing/since", 90);
        }
        meshy.backdate("/paid_at", HOUR);
        assert_eq!(attempt(&meshy, &task("a"), None).await, Some(Failure::JobGone));
    }
}
