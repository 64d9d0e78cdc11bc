//! A task's warnings, from its miners and from the server.

use std::sync::{Arc, Mutex};

use axum::body::Body;
use axum::http::{Method, Request};
use serde_json::{Value, json};
use sn17_app::ports::Queue as _;
use sn17_app::{Scored, Scorer, ScoringJob, Upload, WebhookMessage, WebhookOutcome, Webhooks};
use sn17_core::ledger::QueueName;
use sn17_core::ss58;
use sn17_wire::originals::{BYTES_HEADER, TICKET_HEADER};
use sn17_wire::report::REPORT_HEADER;

use crate::library::DAY_SECS;
use crate::on_demand::{PROMPT, deliver, present, pull, task};
use crate::world::{World, measured, miner, world_on_demand};

const TICKET: &str = "a-ticket-of-at-least-32-characters";

#[derive(Default)]
struct Receiver(Mutex<Value>);

#[async_trait::async_trait]
impl Webhooks for Receiver {
    fn check(&self, _: &str) -> Result<(), String> {
        Ok(())
    }

    async fn send(&self, message: &WebhookMessage) -> WebhookOutcome {
        *self.0.lock().unwrap() = serde_json::from_str(&message.body).unwrap();
        Ok(200).into()
    }

    async fn upload(&self, _: &str, _: Upload) -> WebhookOutcome {
        panic!("no delivery was requested")
    }
}

struct CannotCheckMeshes;

#[async_trait::async_trait]
impl Scorer for CannotCheckMeshes {
    async fn score(&self, _: ScoringJob) -> Scored {
        panic!("nothing is scored twice")
    }
}

impl World {
    /// The warnings of the latest task, which must be the same in the list.
    pub(crate) async fn warnings(&self, id: &str) -> Value {
        let warnings = self.get(&format!("/v1/tasks/{id}")).await.json()["warnings"].take();
        assert_eq!(self.get("/v1/tasks").await.json()["tasks"][0]["warnings"], warnings);
        warnings
    }
}

fn address(number: u8) -> String {
    ss58::encode(&miner(number).hotkey())
}

/// Creates a task with these fields, and assigns the task to miner 1.
async fn start_task(world: &World, mut fields: Value) -> String {
    fields["prompt"] = PROMPT.into();
    assert_eq!(world.create(&fields, &[]).await.status, 202);
    // Until then, the task's random id may reserve the task for another miner.
    world.advance(world.app.on_demand().unwrap().reserve_secs);
    pull(world, 1).await.unwrap()
}

async fn submit(world: &World, id: &str, splat: &[u8], report: &Value, mesh_bytes: Option<u64>) {
    let mut request = world.submit_request(&miner(1), id, PROMPT, splat);
    request.headers.extend([(REPORT_HEADER, report.to_string()), (TICKET_HEADER, TICKET.to_owned())]);
    request.headers.extend(mesh_bytes.map(|bytes| (BYTES_HEADER, bytes.to_string())));
    assert_eq!(world.send_synapse(request).await.status, 200);
}

fn report_with(code: &str) -> Value {
    json!({ "error": "no object", "warnings": [{ "code": code, "message": "Falcon", "hotkey": address(2) }] })
}

#[tokio::test]
async fn a_miners_warning_reaches_the_team_everywhere_and_no_public_page() {
    let receiver = Arc::new(Receiver::default());
    let world = world_on_demand(1, |app| app.with_webhooks(receiver.clone())).await;
    pull(&world, 1).await;
    let id = start_task(&world, json!({ "webhook": "https://client.example/" })).await;
    submit(&world, &id, &[1], &report_with("splats_thinned"), Some(4)).await;
    submit(&world, &id, &[1], &report_with("repeated_submission"), Some(4)).await;
    world.settle_next(measured(0.9, false).0).await;
    world.fire_timers().await;

    let expected = json!([{ "code": "splats_thinned", "message": "Falcon", "hotkey": address(1) }]);
    assert_eq!(world.warnings(&id).await, expected);
    assert_eq!(receiver.0.lock().unwrap()["data"]["warnings"], expected);
    assert!(world.get(&format!("/v1/tasks/{id}/events")).await.text().contains("Falcon"));

    world.app.share(id.parse().unwrap(), None).await.unwrap();
    let shared = task(&world, &id).await["share"]["url"].as_str().unwrap().to_owned();
    for url in [shared, format!("/v1/miners/{}", address(1))] {
        let page = world.get(&url).await;
        assert!(page.status == 200 && !page.text().contains("Falcon"), "{url}");
    }
    world.advance(730 * DAY_SECS);
    assert_eq!(world.warnings(&id).await[0], expected[0]);
}

#[tokio::test]
async fn an_empty_submission_keeps_its_warning() {
    let world = present(1).await;
    let id = start_task(&world, json!({})).await;
    submit(&world, &id, &[], &report_with("unusable_file"), None).await;
    assert_eq!(world.warnings(&id).await[0]["code"], "unusable_file");
}

#[tokio::test]
async fn an_ignored_seed_is_never_listed_and_warns_only_if_the_client_chose_it() {
    for (fields, reported, code) in [
        (json!({ "seed": 7 }), "seed_ignored", json!("seed_ignored")),
        (json!({}), "seed_ignored", Value::Null),
        (json!({}), "seed_unsupported", Value::Null),
    ] {
        let world = present(1).await;
        let id = start_task(&world, fields).await;
        submit(&world, &id, &[1], &report_with(reported), None).await;
        world.settle_next(measured(0.9, false).0).await;
        assert_eq!(world.warnings(&id).await[0]["code"], code);
        assert!(task(&world, &id).await["seeds"].is_null());
        assert_eq!(world.act(Method::POST, &id, "/again", r#"{"same_seed": true}"#).await.status, 409);
    }
}

#[tokio::test]
async fn a_refused_source_mesh_warns_for_as_long_as_its_task_lives() {
    for (bytes, reason) in [((256 << 20) + 1, "268435457 bytes"), (4, "checks no meshes")] {
        for (quality, has_library) in [(0.9, true), (0.1, true), (0.9, false)] {
            let world = present(1).await;
            world.set_library(&json!({ "keeps": has_library })).await;
            let id = start_task(&world, json!({})).await;
            submit(&world, &id, &[1], &json!({}), Some(bytes)).await;
            world.settle_next(measured(quality, false).0).await;
            world.act(Method::POST, &id, "/keep", "").await;
            for (method, body) in [(Method::PUT, "mesh"), (Method::POST, ""), (Method::POST, "")] {
                let request = Request::builder().method(method).uri(format!("/originals/{id}"));
                world.send(request.header(TICKET_HEADER, TICKET).body(Body::from(body)).unwrap()).await;
                for delivery in world.store.receive(QueueName::Scoring, 1, 60, 0).await.unwrap() {
                    world.app.examine(&delivery, &CannotCheckMeshes).await.unwrap();
                }
            }
            world.advance(300 * DAY_SECS);
            let warning = &world.warnings(&id).await[0];
            assert_eq!(warning["code"], "source_mesh_missing");
            assert_eq!(warning["hotkey"], address(1));
            assert!(warning["message"].as_str().unwrap().contains(reason), "{warning}");
        }
    }
}

#[tokio::test]
async fn a_failed_generator_is_quoted_if_a_requested_result_is_missing() {
    let expected = json!([
        {
            "code": "fewer_results",
            "message": "the task has 1 of 2 requested results: 1 generator failed or had its result rejected",
        },
        { "code": "generator_failed", "message": "the generator failed: no object", "hotkey": address(1) },
    ]);
    for (fields, expected) in [
        (json!({ "results": 2 }), &expected),
        (json!({ "miners": ["m1", "m2"] }), &expected),
        (json!({ "results": 1 }), &Value::Null),
        (json!({}), &Value::Null),
    ] {
        let world = present(2).await;
        let id = start_task(&world, fields).await;
        submit(&world, &id, &[], &json!({ "error": "no object" }), None).await;
        deliver(&world, 2, &pull(&world, 2).await.unwrap(), 0.9).await;
        assert_eq!(task(&world, &id).await["status"], "succeeded");
        assert_eq!(world.warnings(&id).await, *expected);
    }
}

#[tokio::test]
async fn a_lack_of_generators_warns_unless_the_request_is_for_the_maximum() {
    for (results, code) in [(3, json!("fewer_results")), (4, Value::Null)] {
        let world = present(1).await;
        let id = start_task(&world, json!({ "results": results })).await;
        deliver(&world, 1, &id, 0.9).await;
        assert_eq!(world.warnings(&id).await[0]["code"], code);
    }
}
