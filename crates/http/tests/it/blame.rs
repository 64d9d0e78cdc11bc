//! A generator's failure counts against a task only if the generator works for other tasks. In virtual time.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;

use crate::on_demand::{PROMPT, ask, deliver, present, pull, task};
use crate::teams::{add_key, text};
use crate::world::World;

const FAILURE: &str = "its only generator failed: CUDA out of memory";

/// The generator of `m1` fails on its next task, which is returned.
async fn fail(world: &World, is_rejection: bool) -> String {
    let id = pull(world, 1).await.unwrap();
    world
        .report(
            1,
            &json!({ "pause": { "cause": "CUDA out of memory" }, "failed": id, "rejected": is_rejection }),
        )
        .await;
    id
}

async fn verify(world: &World, kind: &str) {
    world.report(1, &json!({ "verified": kind, "pause": { "cause": "backoff" } })).await;
}

pub(crate) async fn ask_with_image(world: &World) -> String {
    let image = BASE64_STANDARD.encode(crate::client::png(64, 64));
    world.advance(1);
    text(&world.ask_for(&json!({ "image": image, "results": 1, "queue_secs": 3600 })).await["id"])
}

/// Fails on the `bad` tasks until so many others are delivered. Returns the number of failures.
async fn deliver_around(world: &World, bad: &[String], good: usize) -> usize {
    let mut failures = 0;
    for _ in 0..good {
        while bad.contains(&pull(world, 1).await.unwrap()) {
            fail(world, false).await;
            failures += 1;
            assert!(failures < 1000, "the good tasks starve");
        }
        deliver(world, 1, &pull(world, 1).await.unwrap(), 0.9).await;
    }
    failures
}

#[tokio::test]
async fn od_5_a_generator_that_fails_on_everything_for_hours_costs_no_task() {
    for (count, is_rejection) in [(1, false), (1, true), (2, false), (12, true), (50, false)] {
        let world = present(1).await;
        let ids = world.queue(count).await;
        for expected in ids.iter().cycle().take(110) {
            assert_eq!(fail(&world, is_rejection).await, *expected, "the miner rotates");
            world.run_for(120, 120).await;
        }
        deliver_around(&world, &[], count).await;
        for id in ids {
            assert_eq!(task(&world, &id).await["status"], "succeeded", "of {count}");
        }
    }
}

#[tokio::test]
async fn a_task_that_crashes_a_working_generator_ends_after_five_attempts() {
    let world = present(1).await;
    let ids = world.queue(12).await;
    assert_eq!(deliver_around(&world, &ids[..1], 11).await, 5);
    assert_eq!(task(&world, &ids[0]).await["failure"], FAILURE);
}

#[tokio::test]
async fn a_lone_task_fails_only_on_a_retry_after_a_control_prompt_of_its_kind() {
    let world = present(1).await;
    let id = ask(&world, 1).await;
    for _ in 0..10 {
        fail(&world, false).await;
        verify(&world, "image").await;
    }
    pull(&world, 1).await.unwrap();
    world.report(1, &json!({ "pause": { "cause": "crash" }, "failed": id, "verified": "text" })).await;
    assert_eq!(task(&world, &id).await["status"], "queued");
    fail(&world, false).await;
    assert_eq!(task(&world, &id).await["failure"], FAILURE);
}

#[tokio::test]
async fn a_rejected_request_is_retried_once() {
    for (is_rejection, status) in [(true, "failed"), (false, "queued")] {
        let world = present(1).await;
        let id = ask(&world, 1).await;
        for _ in 0..2 {
            verify(&world, "text").await;
            fail(&world, is_rejection).await;
        }
        assert_eq!(task(&world, &id).await["status"], status);
    }
}

#[tokio::test]
async fn forty_bad_tasks_neither_starve_good_tasks_nor_wait_for_ever() {
    let world = present(1).await;
    let ids = world.queue(44).await;
    assert_eq!(deliver_around(&world, &ids[..40], 4).await, 4 * 40);
    for id in &ids[..40] {
        fail(&world, false).await;
        assert_eq!(task(&world, id).await["failure"], FAILURE);
        world.advance(120);
    }
}

#[tokio::test]
async fn a_generator_that_fails_on_all_images_keeps_them_waiting_and_serves_texts() {
    let world = present(1).await;
    let mut images = Vec::new();
    for _ in 0..5 {
        images.push(ask_with_image(&world).await);
    }
    world.advance(1);
    world.queue(10).await;
    assert_eq!(deliver_around(&world, &images, 10).await, 5 + 9, "one image is retried after each text");
    assert_eq!(task(&world, &images[0]).await["status"], "queued");
}

#[tokio::test]
async fn a_failing_task_does_not_starve_older_surplus_tasks() {
    let mut world = present(1).await;
    // A key's first ten tasks are served first.
    world.queue(12).await;
    world.key = add_key(&world, "bob", None).await;
    let bad = world.queue(1).await;
    assert_eq!(deliver_around(&world, &bad, 12).await, 2);
}

#[tokio::test]
async fn a_task_shows_its_last_error_while_it_waits_and_when_its_wait_ends() {
    let world = present(1).await;
    let id = text(&world.ask_for(&json!({ "prompt": PROMPT, "queue_secs": 60 })).await["id"]);
    fail(&world, false).await;
    assert_eq!(task(&world, &id).await["waiting"]["reason"], "m1 is paused: CUDA out of memory");
    world.advance(1);
    assert_eq!(ask(&world, 1).await, pull(&world, 1).await.unwrap());
    let reason = "it waits for its turn; m1 failed on this task: CUDA out of memory";
    assert_eq!(task(&world, &id).await["waiting"]["reason"], reason);
    world.run_for(60, 60).await;
    let failure =
        "no generator made an object in time; a generator's last error for this task: CUDA out of memory";
    assert_eq!(task(&world, &id).await["failure"], failure);
}
