//! On demand a task waits for its turn, and says why. In virtual time.

use std::convert::identity;

use axum::body::Body;
use axum::http::{Method, Request};
use serde_json::{Value, json};
use sn17_app::ports::BlobKey;
use sn17_core::library;
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_wire::originals::{BYTES_HEADER, TICKET_HEADER};
use sn17_wire::report::{LATE_HEADER, REPORT_HEADER};

use crate::on_demand::{PROMPT, ask, deliver, present, pull, submit, task};
use crate::world::{Answer, World, measured, miner, world, world_on_demand};

const DAY_SECS: u64 = 24 * 3600;

impl World {
    /// A pull of a miner with a rented generator.
    pub(crate) async fn report(&self, number: u8, report: &Value) -> Answer {
        let mut request = self.pull_request(&miner(number));
        request.headers.push(("x-sn17-abilities", "text,image,paid,heartbeat".to_owned()));
        request.headers.push((REPORT_HEADER, report.to_string()));
        self.send_synapse(request).await
    }

    async fn pause(&self, number: u8, cause: &str) {
        assert!(self.report(number, &json!({ "pause": { "cause": cause } })).await.json()["task"].is_null());
    }

    /// Lets time pass with a sweep every `step_secs`, as while the network runs.
    pub(crate) async fn run_for(&self, secs: u64, step_secs: u64) {
        for _ in 0..secs / step_secs {
            self.advance(step_secs);
            self.app.sweep().await.unwrap();
        }
    }

    pub(crate) async fn ask_for(&self, request: &Value) -> Value {
        self.create(request, &[]).await.json()
    }

    /// So many tasks, in the order of their turns.
    pub(crate) async fn queue(&self, count: usize) -> Vec<String> {
        let mut ids = Vec::new();
        for _ in 0..count {
            ids.push(ask(self, 1).await);
            self.advance(1);
        }
        ids
    }
}

#[tokio::test]
async fn od_5_a_task_waits_a_week_for_a_miner_that_is_away() {
    let world = present(1).await;
    let (served, forgotten) = (ask(&world, 1).await, world.queue(2).await.remove(1));
    world.run_for(7 * DAY_SECS - 180, 180).await;
    let waiting = &task(&world, &served).await["waiting"];
    assert!(waiting["reason"].as_str().unwrap().starts_with("m1 is away: last seen on 20"), "{waiting}");
    assert_eq!((&waiting["blocked"], &waiting["miners"][0]["state"]), (&json!(true), &json!("away")));

    let taken = pull(&world, 1).await.unwrap();
    world.run_for(180, 10).await;
    deliver(&world, 1, &taken, 0.9).await;
    world.run_for(60, 60).await;
    assert_eq!(
        task(&world, &forgotten).await["failure"],
        "no generator took the task in time: every generator for this kind of prompt is offline"
    );
}

#[tokio::test]
async fn a_client_says_how_long_its_task_may_wait_and_a_stop_does_not_count() {
    let world = present(1).await;
    world.app.sweep().await.unwrap();
    let asked = world.ask_for(&json!({ "prompt": PROMPT, "queue_secs": 600 })).await;
    let id = asked["id"].as_str().unwrap();
    world.run_for(300, 60).await;
    world.advance(DAY_SECS);
    world.app.sweep().await.unwrap();
    world.run_for(240, 60).await;
    assert_eq!(task(&world, id).await["status"], "queued");
    world.run_for(60, 60).await;
    assert_eq!(task(&world, id).await["status"], "failed");
}

#[tokio::test]
async fn a_task_whose_time_ends_during_a_pause_fails_with_its_cause() {
    let world = present(1).await;
    world.app.sweep().await.unwrap();
    let request = json!({ "prompt": PROMPT, "queue_secs": 60 });
    let (own, other) = (world.ask_for(&request).await, world.ask_for(&request).await);
    let pause =
        json!({ "cause": "the account has no credit", "category": "out_of_credit", "task": own["id"] });
    for _ in 0..6 {
        world.report(1, &json!({ "pause": pause })).await;
        world.run_for(20, 20).await;
    }
    for (asked, cause) in [(own, "the account has no credit"), (other, "out of credit")] {
        assert_eq!(
            task(&world, asked["id"].as_str().unwrap()).await["failure"],
            format!("no generator took the task in time; one is paused: {cause}")
        );
    }
}

#[tokio::test]
async fn a_wait_has_limits_and_needs_a_network_on_demand() {
    let on_demand = present(1).await;
    for (secs, status) in [
        (json!(30 * DAY_SECS), 202),
        (json!(60.0), 202),
        (json!(30 * DAY_SECS + 1), 422),
        (json!(0), 422),
        (json!("1"), 422),
    ] {
        assert_eq!(
            on_demand.create(&json!({ "prompt": PROMPT, "queue_secs": secs }), &[]).await.status,
            status,
            "{secs}"
        );
    }
    let refused = world().await.create(&json!({ "prompt": PROMPT, "queue_secs": 60 }), &[]).await;
    assert!(
        refused.status == 422 && refused.text().contains("only by on-demand networks"),
        "{}",
        refused.text()
    );
}

#[tokio::test]
async fn a_pause_is_told_to_clients_and_the_operator_but_not_to_the_public() {
    let world = present(1).await;
    let midnight_ms = (world.app.now().secs() / DAY_SECS + 1) * DAY_SECS * 1000;
    world.report(1, &json!({ "pause": { "cause": "20 of 20 paid calls used", "until": midnight_ms } })).await;
    let id = ask(&world, 1).await;

    let reason = "m1 is paused: 20 of 20 paid calls used, until 00:00 UTC";
    assert_eq!(task(&world, &id).await["waiting"]["reason"], reason);
    assert_eq!(world.get("/v1/tasks").await.json()["tasks"][0]["waiting"]["reason"], reason);
    let (hotkey, state) = world.app.miner_list().await.unwrap().states.pop_first().unwrap();
    assert_eq!(state.words(), reason);
    for public in ["/leaderboard".to_owned(), format!("/v1/miners/{hotkey}")] {
        assert!(!world.get(&public).await.text().contains("paid calls"));
    }

    assert_eq!(pull(&world, 1).await.unwrap(), id);
    let next = ask(&world, 1).await;
    assert_eq!(task(&world, &id).await["waiting"]["reason"], "m1 is working");
    assert_eq!(task(&world, &next).await["waiting"]["reason"], "it waits for its turn");
    submit(&world, 1, &id).await;
    assert_eq!(task(&world, &id).await["waiting"]["reason"], "its objects are being scored and compared");
}

#[tokio::test]
async fn a_miner_that_is_paused_for_texts_finds_a_picture_behind_600_of_them() {
    let world = present(1).await;
    let texts = world.queue(600).await;
    let picture = base64::Engine::encode(&base64::prelude::BASE64_STANDARD, crate::client::png(64, 64));
    let id = world.ask_for(&json!({ "image": picture })).await["id"].clone();
    let pulled = world.report(1, &json!({ "pause": { "cause": "one call is left", "only": "text" } })).await;
    assert_eq!(pulled.json()["task"]["id"], id);
    assert_eq!(task(&world, &texts[0]).await["waiting"]["blocked"], true);

    world.act(Method::POST, id.as_str().unwrap(), "/cancel", "").await;
    assert!(
        texts[..16].contains(&pull(&world, 1).await.unwrap()),
        "the texts that it has passed are found again"
    );
}

#[tokio::test]
async fn a_busy_generator_uses_up_no_try() {
    let world = present(1).await;
    let id = ask(&world, 1).await;
    for _ in 0..100 {
        assert_eq!(pull(&world, 1).await.unwrap(), id);
        world.pause(1, "status 503").await;
        world.run_for(8, 8).await;
    }
    assert_eq!(task(&world, &id).await["status"], "queued");
}

#[tokio::test]
async fn the_error_of_an_empty_result_reaches_its_client() {
    let world = present(1).await;
    let id = ask(&world, 1).await;
    pull(&world, 1).await;
    let mut request = world.submit_request(&miner(1), &id, PROMPT, &[]);
    request.headers.push((REPORT_HEADER, json!({ "error": "status 400:\nno such style" }).to_string()));
    world.send_synapse(request).await;
    let failure = "its only generator failed: status 400: no such style";
    assert_eq!(task(&world, &id).await["failure"], failure);
}

#[tokio::test]
async fn od_6_one_result_pays_one_generator_while_that_is_alive() {
    let world = world_on_demand(2, identity).await;
    let id = ask(&world, 1).await;
    assert_eq!(world.report(1, &json!({})).await.json()["task"]["id"], id);
    let working = json!({ "keeps": id });
    let paused = json!({ "keeps": id, "pause": { "cause": "its service is down" } });
    for report in [&working, &paused, &working] {
        for _ in 0..170 {
            world.run_for(20, 20).await;
            assert_eq!(world.report(1, report).await.json()["task"]["id"], id);
            assert_eq!(pull(&world, 2).await, None);
        }
    }

    world.advance(8 * 3600);
    assert_eq!(pull(&world, 2).await, None, "after a stop it has time to come back");
    world.report(1, &working).await;
    submit(&world, 1, &id).await;
    world.run_for(2 * 3600, 60).await;
    assert_eq!(pull(&world, 2).await, None, "it is away, but its object is being scored");
    world.settle_next(measured(0.9, false).0).await;
    assert_eq!(task(&world, &id).await["status"], "succeeded");
}

#[tokio::test]
async fn od_6_an_object_that_comes_late_is_added_to_its_task_and_kept_with_it() {
    keep_late_object(false, |id| format!("kept/{id}/2")).await;
    keep_late_object(true, |id| library::splat_blob(id.parse().unwrap(), &miner(1).hotkey())).await;
}

async fn keep_late_object(has_library: bool, lasting_blob: fn(&str) -> String) {
    let world = world_on_demand(2, identity).await;
    world.set_library(&json!({ "keeps": has_library })).await;
    let id = ask(&world, 1).await;
    world.report(1, &json!({})).await;
    world.run_for(30, 30).await;
    assert_eq!(pull(&world, 2).await.unwrap(), id);
    deliver(&world, 2, &id, 0.8).await;
    let first = task(&world, &id).await["results"][0].clone();
    assert_eq!(world.act(Method::POST, &id, "/keep", "").await.status, 200);

    let resumed = world.report(1, &json!({ "keeps": id })).await;
    assert_eq!((resumed.header("x-sn17-task"), resumed.header(LATE_HEADER)), ("withdrawn", "1"));
    deliver(&world, 1, &id, 0.95).await;
    world.fire_timers().await;
    let results = task(&world, &id).await["results"].clone();
    assert_eq!(results[0], first, "what its client was given stays the best");
    assert_eq!(world.get(results[1]["splats"]["spz"].as_str().unwrap()).await.body, [1]);
    assert!(world.app.ports().blobs.get(&BlobKey(lasting_blob(&id))).await.is_ok());
}

#[tokio::test]
async fn what_waits_for_its_score_outlasts_a_stop_of_five_days() {
    let world = present(1).await;
    world.app.resume().await.unwrap();
    let id = ask(&world, 1).await;
    pull(&world, 1).await;
    let mut request = world.submit_request(&miner(1), &id, PROMPT, &[1]);
    let ticket = "a ticket that its miner has made up and saved";
    request.headers.extend([(BYTES_HEADER, "4".to_owned()), (TICKET_HEADER, ticket.to_owned())]);
    assert_eq!(world.send_synapse(request).await.header(TICKET_HEADER), ticket);

    world.advance(5 * DAY_SECS);
    world.app.resume().await.unwrap();
    world.store.sweep(world.app.now()).await.unwrap();
    world.settle_next(measured(0.9, false).0).await;
    let ended = task(&world, &id).await;
    assert_eq!(ended["status"], "succeeded");
    assert_eq!(ended["originals"].as_object().unwrap().len(), 1);
}

pub(crate) struct AnyMesh;

#[async_trait::async_trait]
impl sn17_app::Scorer for AnyMesh {
    async fn score(&self, _: sn17_app::ScoringJob) -> sn17_app::Scored {
        panic!("nothing is scored twice")
    }

    async fn check_source_mesh(&self, _: &[u8], _: &[u8]) -> Result<(), String> {
        Ok(())
    }
}

#[tokio::test]
async fn a_result_that_is_refused_or_unscorable_comes_with_its_generators_own_mesh() {
    for finding in [measured(0.1, false).0, Finding::Failed { reason: "a crash".to_owned() }] {
        let world = present(1).await;
        let id = ask(&world, 1).await;
        pull(&world, 1).await;
        let mut request = world.submit_request(&miner(1), &id, PROMPT, &[1]);
        request.headers.push((BYTES_HEADER, "4".to_owned()));
        let ticket = world.send_synapse(request).await.header(TICKET_HEADER).to_owned();
        world.run_for(3 * 3600, 180).await;
        world.settle_next(finding).await;
        for (method, body) in [(Method::PUT, "mesh"), (Method::POST, "")] {
            let request = Request::builder().method(method).uri(format!("/originals/{id}"));
            assert_eq!(
                world
                    .send(request.header(TICKET_HEADER, &ticket).body(Body::from(body)).unwrap())
                    .await
                    .status,
                200
            );
        }
        let queue = &world.app.ports().queue;
        for delivery in queue.receive(sn17_core::ledger::QueueName::Scoring, 100, 60, 0).await.unwrap() {
            world.app.examine(&delivery, &AnyMesh).await.unwrap();
        }
        let failed = task(&world, &id).await;
        assert_eq!(world.get(failed["refused"][0]["original"]["glb"].as_str().unwrap()).await.text(), "mesh");
    }
}

#[tokio::test]
async fn a_thousand_tasks_outlast_the_removal_of_their_only_miner() {
    let world = present(1).await;
    let ids = world.queue(1000).await;
    let held = pull(&world, 1).await.unwrap();
    world.app.remove_member("m1").await.unwrap();
    world.run_for(3600, 180).await;
    for id in [&held, &ids[999]] {
        let reason = "no generator of this network supports the task: ask the operator to add one";
        assert_eq!(task(&world, id).await["waiting"]["reason"], reason);
    }

    world.app.add_member("m2", miner(2).hotkey()).await.unwrap();
    let mut made = 0;
    while let Some(id) = pull(&world, 2).await {
        deliver(&world, 2, &id, 0.9).await;
        made += 1;
    }
    assert_eq!((made, world.app.ports().ledger.open_tasks().await.unwrap()), (1000, 0));
}

#[tokio::test]
async fn a_long_queue_outlasts_a_change_to_a_competition_and_back() {
    let mut competition = Policy::named("small").unwrap();
    competition.submissions.wait_secs = 0;
    competition.tasks.ends_early = true;
    let world = present(1).await;
    let ids = world.queue(40).await;
    world.run_for(7200, 180).await;

    let world = world.restarted(&competition).await;
    world.run_for(7200, 180).await;
    assert!(task(&world, &ids[0]).await["waiting"]["reason"].as_str().unwrap().contains("competition"));
    let mut made = 0;
    while made < 20 {
        let (id, prompt) = world.pull(&miner(1)).await;
        world.send_synapse(world.submit_request(&miner(1), &id, &prompt, &[1])).await;
        world.settle_next(measured(0.9, false).0).await;
        made += usize::from(ids.contains(&id));
        world.run_for(competition.miners.cooldown_secs + 2, 1).await;
    }

    let world = world.restarted(&Policy::on_demand()).await;
    world.run_for(7200, 180).await;
    while let Some(id) = pull(&world, 1).await {
        deliver(&world, 1, &id, 0.9).await;
    }
    for id in ids {
        assert_eq!(task(&world, &id).await["status"], "succeeded");
    }
}

#[tokio::test]
async fn a_clock_that_is_set_back_a_day_stops_no_miner_and_costs_no_object() {
    let world = present(1).await;
    let ids = world.queue(3).await;
    deliver(&world, 1, &pull(&world, 1).await.unwrap(), 0.9).await;
    let held = pull(&world, 1).await.unwrap();
    world.now.fetch_sub(DAY_SECS * 1000, std::sync::atomic::Ordering::SeqCst);
    deliver(&world, 1, &held, 0.9).await;
    deliver(&world, 1, &pull(&world, 1).await.unwrap(), 0.9).await;
    for id in ids {
        assert_eq!(task(&world, &id).await["status"], "succeeded");
    }
}
