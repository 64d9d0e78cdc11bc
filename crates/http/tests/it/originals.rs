//! A generator's own mesh between its miner and the client. `sn17-jobs` tests the check itself.

use axum::body::Body;
use axum::http::{Method, Request};
use futures_util::future::join;
use serde_json::{Value, json};
use sn17_app::ports::{BlobKey, Disposition};
use sn17_app::{Examined, Scored, Scorer, ScoringJob};
use sn17_core::ledger::QueueName;
use sn17_core::settle::Finding;
use sn17_core::ss58;
use sn17_wire::originals::{BYTES_HEADER, TICKET_HEADER};

use crate::results::spz;
use crate::world::{Answer, World, measured, miner, world};

struct OnlyRobots;

#[async_trait::async_trait]
impl Scorer for OnlyRobots {
    async fn score(&self, _: ScoringJob) -> Scored {
        panic!("nothing is scored twice")
    }

    async fn check_source_mesh(&self, glb: &[u8], splat: &[u8]) -> Result<(), String> {
        assert_eq!(splat, spz(1.0));
        if glb == b"robot" { Ok(()) } else { Err("it is no robot".to_owned()) }
    }
}

/// A scorer whose process has ended after `get_ready`, and cannot restart.
struct FailedRestart;

#[async_trait::async_trait]
impl Scorer for FailedRestart {
    async fn score(&self, _: ScoringJob) -> Scored {
        Finding::Failed { reason: "the process does not start".to_owned() }.into()
    }

    fn outage_secs(&self) -> Option<u64> {
        Some(10)
    }
}

struct Announced {
    world: World,
    id: String,
    ticket: String,
}

impl Announced {
    async fn of(bytes: u64, metric: f64) -> Self {
        let world = world().await;
        world.create(&json!({ "prompt": "a robot", "results": 1 }), &[]).await;
        Self::in_world(world, bytes, metric).await
    }

    async fn in_world(world: World, bytes: u64, metric: f64) -> Self {
        let (id, prompt) = world.pull(&miner(1)).await;
        let mut request = world.submit_request(&miner(1), &id, &prompt, &spz(1.0));
        request.headers.push((BYTES_HEADER, bytes.to_string()));
        let (answer, ()) =
            join(world.send_synapse(request), world.settle_next(measured(metric, false).0)).await;
        world.fire_timers().await;
        Self { ticket: answer.header(TICKET_HEADER).to_owned(), world, id }
    }

    async fn send(&self, method: Method, body: &'static str) -> Answer {
        let request = Request::builder().method(method).uri(format!("/originals/{}", self.id));
        self.world.send(request.header(TICKET_HEADER, &self.ticket).body(Body::from(body)).unwrap()).await
    }

    /// The last answer to the miner.
    async fn hand_in(&self, glb: &'static str) -> Value {
        assert_eq!(self.send(Method::POST, "").await.json(), json!({ "next": "upload", "url": null }));
        assert_eq!(self.send(Method::PUT, glb).await.status, 200);
        assert_eq!(self.send(Method::POST, "").await.json()["next"], "wait");
        assert_eq!(self.offer().await["ready"], false);
        for delivery in self.world.app.ports().queue.receive(QueueName::Scoring, 10, 60, 0).await.unwrap() {
            self.world.app.examine(&delivery, &OnlyRobots).await.unwrap();
        }
        self.send(Method::POST, "").await.json()
    }

    async fn act(&self, method: Method, rest: &str) -> Answer {
        self.world.act(method, &self.id, rest, "").await
    }

    async fn offer(&self) -> Value {
        self.act(Method::GET, "").await.json()["originals"][ss58::encode(&miner(1).hotkey())].clone()
    }
}

#[tokio::test]
async fn it_is_offered_kept_shared_and_deleted_with_its_task() {
    for is_kept_first in [false, true] {
        let sent = Announced::of(5, 0.9).await;
        let (world, id, hotkey) = (&sent.world, &sent.id, ss58::encode(&miner(1).hotkey()));
        assert!(!is_kept_first || sent.act(Method::POST, "/keep").await.status == 200);
        assert_eq!(sent.hand_in("robot").await["next"], "done");
        assert!(is_kept_first || sent.act(Method::POST, "/keep").await.status == 200);
        world.advance(10 * 24 * 3600);

        assert_eq!(world.get(sent.offer().await["glb"].as_str().unwrap()).await.text(), "robot");
        assert_eq!(world.get("/v1/usage").await.json()["storage"]["used_bytes"], spz(1.0).len() + 5);
        let share = sent.act(Method::POST, "/share").await.json();
        let page = format!("/s/{}", share["url"].as_str().unwrap().rsplit('/').next().unwrap());
        assert!(world.get(&page).await.text().contains("/original.glb"));
        assert_eq!(world.get(&format!("{page}/original.glb")).await.text(), "robot");
        for is_stored in [true, false] {
            for name in [format!("kept/{id}/1.original.glb"), format!("previews/{id}/{hotkey}.original.glb")]
            {
                assert_eq!(world.app.ports().blobs.get(&BlobKey(name)).await.is_ok(), is_stored);
            }
            sent.act(Method::DELETE, "").await;
        }
    }
}

#[tokio::test]
async fn a_failed_restart_of_the_scorer_postpones_a_mesh_and_a_result() {
    let sent = Announced::of(5, 0.9).await;
    for (method, body) in [(Method::POST, ""), (Method::PUT, "robot"), (Method::POST, "")] {
        assert_eq!(sent.send(method, body).await.status, 200);
    }
    let world = &sent.world;
    world.create(&json!({ "prompt": "a chair", "results": 1 }), &[]).await;
    let (id, prompt) = world.pull(&miner(2)).await;
    let examine_both = async {
        let mut deliveries = Vec::new();
        while deliveries.len() < 2 {
            deliveries.extend(world.app.ports().queue.receive(QueueName::Scoring, 10, 60, 0).await.unwrap());
            tokio::task::yield_now().await;
        }
        for delivery in &deliveries {
            let examined = world.app.examine(delivery, &FailedRestart).await.unwrap();
            assert!(matches!(examined, Examined::Over(Disposition::PutOff(10))), "{examined:?}");
        }
        world.app.settle(id.parse().unwrap(), miner(2).hotkey(), measured(0.9, false).0).await.unwrap();
    };
    join(world.send_synapse(world.submit_request(&miner(2), &id, &prompt, &spz(1.0))), examine_both).await;
    assert_eq!(sent.offer().await["ready"], false);
}

#[tokio::test]
async fn an_upload_needs_its_own_ticket_and_length_and_counts_once() {
    let mut sent = Announced::of(5, 0.9).await;
    let own = std::mem::replace(&mut sent.ticket, "another's".to_owned());
    assert_eq!(sent.send(Method::PUT, "robot").await.status, 403);
    sent.ticket = own;
    for body in ["rob", "robots"] {
        assert!(sent.send(Method::PUT, body).await.text().contains("5 bytes"));
    }
    sent.hand_in("robot").await;
    assert_eq!(sent.send(Method::PUT, "chair").await.status, 409);
    assert_eq!(sent.act(Method::GET, "/results/1/original.glb").await.text(), "robot");
}

#[tokio::test]
async fn what_is_refused_is_not_offered() {
    let other = Announced::of(5, 0.9).await;
    other.hand_in("chair").await;
    for (sent, words) in [
        (other, "it is no robot"),
        (Announced::of((256 << 20) + 1, 0.9).await, "must have 1 to 268435456;"),
        (Announced::of(5, 0.1).await, "not among the task's results"),
    ] {
        assert!(sent.send(Method::POST, "").await.text().contains(words), "{words}");
        assert!(
            sent.offer().await.is_null()
                && sent.act(Method::GET, "/results/1/original.glb").await.status == 404
        );
    }
}

#[tokio::test]
async fn a_mesh_outlasts_a_backlog_before_its_verdict_and_before_its_check() {
    let world = world().await;
    world.create(&json!({ "prompt": "a robot", "results": 1 }), &[]).await;
    let (id, prompt) = world.pull(&miner(1)).await;
    let mut request = world.submit_request(&miner(1), &id, &prompt, &spz(1.0));
    request.headers.push((BYTES_HEADER, "5".to_owned()));
    let score_late = async {
        let queue = &world.app.ports().queue;
        while queue.receive(QueueName::Scoring, 1, 60, 0).await.unwrap().is_empty() {
            tokio::task::yield_now().await;
        }
        world.advance(590);
        world.app.settle(id.parse().unwrap(), miner(1).hotkey(), measured(0.9, false).0).await.unwrap();
    };
    let (answer, ()) = join(world.send_synapse(request), score_late).await;
    world.fire_timers().await;
    let sent = Announced { ticket: answer.header(TICKET_HEADER).to_owned(), world, id };

    sent.world.advance(60);
    for (method, body) in [(Method::POST, ""), (Method::PUT, "robot"), (Method::POST, "")] {
        assert_eq!(sent.send(method, body).await.status, 200);
    }
    sent.world.advance(1800);
    assert_eq!(sent.offer().await["ready"], false);
    for delivery in sent.world.app.ports().queue.receive(QueueName::Scoring, 10, 60, 0).await.unwrap() {
        sent.world.app.examine(&delivery, &OnlyRobots).await.unwrap();
    }
    assert_eq!(sent.act(Method::GET, "/results/1/original.glb").await.text(), "robot");
}

#[tokio::test]
async fn a_mesh_that_is_not_uploaded_in_time_is_reported_and_still_accepted() {
    let sent = Announced::of(5, 0.9).await;
    let warning = async || sent.act(Method::GET, "").await.json()["warnings"][0]["code"].clone();
    sent.world.advance(599);
    assert!(sent.offer().await["ready"] == false && warning().await.is_null());

    sent.world.advance(1);
    assert!(sent.offer().await.is_null());
    assert_eq!(warning().await, "source_mesh_missing");
    assert_eq!(sent.act(Method::GET, "/results/1/original.glb").await.status, 404);

    assert_eq!(sent.hand_in("robot").await["next"], "done");
    assert!(sent.offer().await["ready"] == true && warning().await.is_null());
}

#[tokio::test]
async fn none_is_wanted_for_a_synthetic_task() {
    assert_eq!(Announced::in_world(world().await, 5, 0.9).await.ticket, "");
}
