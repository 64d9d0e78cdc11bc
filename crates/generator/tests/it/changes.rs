//! Paid jobs that are open when a miner's generator changes.

use sn17_generator::{Diagnosis, Generator, Order};
use sn17_teams::decisions::failure::Failure;
use sn17_test_support::services::{Job, KEY as FAL_KEY, MockService, Status, fal, image};
use tokio::time::Instant;

use crate::first_object::lamp;
use crate::service::{CANCEL, KEY, POLL, START, Service, running, task};

/// One attempt that does not wait. Returns the codes of its warnings.
async fn attempt(generator: &Generator, id: &str) -> Result<Vec<String>, Diagnosis> {
    let order = Order { parks_at: Some(Instant::now()), ..Order::default() };
    generator.make_for(&task(id), &order).await.map_err(|error| Diagnosis::of(&error))?.unwrap();
    Ok(order.warnings.into_inner().into_iter().map(|warning| warning.code).collect())
}

/// A miner's generator after a restart, with this key in every variable.
fn restarted(service: &Service, name: &str, key: &str) -> Generator {
    let environment = |variable: &str| variable.ends_with("_KEY").then(|| key.to_owned());
    Generator::named_in(name, &service.args, &environment).unwrap().with_earlier_jobs_in(&environment)
}

/// The old service, which has the job of task `a`, and the new one.
async fn services() -> (Service, Service) {
    let old = Service::start().await;
    old.interrupt("a").await;
    (old, Service::start().await)
}

#[tokio::test]
async fn a_job_is_finished_at_its_old_url() {
    let (old, new) = services().await;
    let generator = restarted(&old, &new.name(), KEY);
    assert!(generator.paid_tasks("").contains("a"));
    assert_eq!(attempt(&generator, "a").await.unwrap(), ["generator_changed"]);
    assert_eq!((generator.sent_calls("a").all, new.api.asked().len()), (1, 0));

    assert!(attempt(&generator, "b").await.unwrap().is_empty());
    assert_eq!((old.count(START), new.count(START)), (1, 1));
}

#[tokio::test]
async fn a_job_is_cancelled_at_its_old_url_and_only_by_its_own_miner() {
    let (old, new) = services().await;
    let generator = restarted(&old, &new.name(), KEY);
    old.answers(POLL, running());
    for (prefix, cancellations) in [("b", 0), ("a", 1)] {
        generator.release(prefix, None).await;
        assert_eq!(old.count(CANCEL), cancellations);
    }
}

#[tokio::test]
async fn the_key_for_a_new_host_is_not_sent_to_the_old_host() {
    let (old, new) = services().await;
    // This clears the record of requests.
    old.api.asked();
    let generator = restarted(&old, &new.name(), "key-for-the-new-host");
    let error = attempt(&generator, "a").await.unwrap_err();
    assert!(
        error.failure == Failure::NotStarted && error.to_string().contains("no longer has the key"),
        "{error}"
    );
    assert!(generator.paid_tasks("").contains("a") && generator.probe("a").await.running_for.is_none());
    generator.release("a", None).await;
    assert_eq!((old.api.asked().len(), new.api.asked().len()), (0, 0));
}

#[tokio::test]
async fn a_new_key_for_the_same_host_is_used() {
    let (old, _) = services().await;
    let generator = restarted(&old, &format!("meshy@{}", old.api.url()), "rotated-key");
    attempt(&generator, "a").await.unwrap();
    assert!(old.api.asked().last().unwrap().headers.contains("x-key: rotated-key"));
}

#[tokio::test]
async fn a_journal_that_does_not_name_its_generator_holds_its_task_until_that_generator_is_back() {
    let (old, new) = services().await;
    for journal in std::fs::read_dir(old.args.paid_jobs.as_ref().unwrap()).unwrap() {
        let setup = journal.unwrap().path().join("generator.json");
        assert!(!std::fs::read_to_string(&setup).unwrap().contains("made-up"));
        std::fs::remove_file(setup).unwrap();
    }
    let error = attempt(&restarted(&old, &new.name(), KEY), "a").await.unwrap_err();
    assert!(error.to_string().contains("restart with the earlier generator"), "{error}");

    attempt(&restarted(&old, &old.name(), KEY), "a").await.unwrap();
    assert_eq!((old.count(START), new.count(START)), (1, 0));
}

#[tokio::test]
async fn neither_the_image_nor_the_object_of_another_model_is_bought_again() {
    let (old, new) = ("fal-ai/trellis", "owner/model");
    for (finished, bought) in [(0, new), (1, old)] {
        let home = Service::start().await;
        let fal = MockService::start(fal::API, lamp());
        fal.set_images(|_| image(70));
        let with_model = |model| restarted(&home, &format!("fal:{model}@{}", fal.url()), FAL_KEY);
        fal.set_status(
            move |job: &Job| if job.number < finished { Status::Succeeded } else { Status::Running },
        );
        attempt(&with_model(old), "a").await.unwrap_err();

        fal.set_status(|_| Status::Succeeded);
        with_model(new).make(&task("a")).await.unwrap();
        let paid = Vec::from_iter(fal.paid_requests().into_iter().map(|request| request.line));
        assert_eq!(paid, ["fal-ai/flux/schnell", bought].map(|model| format!("POST /{model}")));
    }
}
