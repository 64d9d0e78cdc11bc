//! Validators of other networks: they take clients' tasks and return what their miners made.

use std::convert::Infallible;
use std::pin::pin;

use axum::body::Body;
use axum::http::Request;
use futures_util::{FutureExt as _, StreamExt as _, stream};
use serde_json::{Value, json};
use sn17_app::GatewayName;
use sn17_core::policy::{OrganicRoute, Policy};
use sn17_core::settle::Finding;
use sn17_core::ss58;
use sn17_core::state::Neuron;
use sn17_http::HttpOptions;
use sn17_wire::sr25519::Keypair;
use sn17_wire::validators::{GetTasks, Proof};
use tokio::sync::oneshot;

use crate::world::{ADMIN_KEY, Answer, FORM, World, form, measured, miner, options, world_with};

async fn world() -> World {
    world_of(|_| {}).await
}

/// A world that lends its tasks to validators, one of which has enough stake: miner 3.
async fn world_of(change: impl FnOnce(&mut Policy)) -> World {
    world_with_options(options(), change).await
}

async fn world_with_options(options: HttpOptions, change: impl FnOnce(&mut Policy)) -> World {
    let mut policy = Policy::default();
    policy.tasks.organic_route = OrganicRoute::Both;
    change(&mut policy);
    let world = world_with(policy, options).await;
    let neuron = |number: u8, stake| Neuron {
        uid: u16::from(number),
        hotkey: miner(number).hotkey(),
        coldkey: None,
        stake,
        incentive: 0.0,
    };
    let neurons = vec![neuron(1, 0.0), neuron(2, 10_000.0), neuron(3, 10_001.0), neuron(4, 20_000.0)];
    world.app.apply_roster(neurons).await.unwrap();
    world
}

fn proof(world: &World, keypair: &Keypair) -> Proof {
    Proof::sign(keypair, world.app.now(), [3; 32])
}

async fn ask(world: &World, body: impl Into<Body>) -> Answer {
    let request = Request::post("/get_tasks").header("host", "gateway.example:4443");
    world.send(request.header("content-type", "application/json").body(body.into()).unwrap()).await
}

async fn tasks(world: &World, keypair: &Keypair, count: u64) -> Vec<Value> {
    let request = GetTasks { proof: proof(world, keypair), requested_task_count: count };
    let answer = ask(world, serde_json::to_string(&request).unwrap()).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.json()["tasks"].as_array().unwrap().clone()
}

async fn post_form(world: &World, form: impl Into<Body>) -> Answer {
    let request = Request::post("/add_result").header("content-type", FORM);
    world.send(request.body(form.into()).unwrap()).await
}

async fn hand_back(world: &World, keypair: &Keypair, id: &str, splat: &[u8]) -> Answer {
    post_form(world, result(world, keypair, &miner(1), id, splat)).await
}

/// The form of a result, in the original validator's order.
fn result(world: &World, keypair: &Keypair, maker: &Keypair, id: &str, splat: &[u8]) -> Vec<u8> {
    let (proof, maker) = (proof(world, keypair), ss58::encode(&maker.hotkey()));
    let fields: [(&str, &[u8]); 10] = [
        ("id", id.as_bytes()),
        ("signature", proof.signature.as_bytes()),
        ("timestamp", proof.timestamp.as_bytes()),
        ("validator_hotkey", proof.validator_hotkey.as_bytes()),
        ("status", b"success"),
        ("miner_hotkey", maker.as_bytes()),
        ("asset", splat),
        ("score", b"0.8652095895523614"),
        ("miner_uid", b"7"),
        ("miner_rating", b"None"),
    ];
    form(&fields)
}

fn refused(answer: &Answer, status: u16, part: &str) {
    assert_eq!(answer.status, status, "{}", answer.text());
    assert!(answer.text().contains(part), "{}", answer.text());
}

#[tokio::test]
async fn a_validator_takes_tasks_and_its_result_reaches_the_client() {
    let world = world().await;
    let id = world.task("a robot").await.to_string();
    assert_eq!(tasks(&world, &miner(3), 0).await, [] as [Value; 0]);
    assert_eq!(tasks(&world, &miner(3), 50).await, [json!({ "id": id, "prompt": "a robot" })]);
    assert_eq!(tasks(&world, &miner(3), 50).await, [] as [Value; 0], "each validator gets a task once");

    refused(&hand_back(&world, &miner(4), &id, b"a splat").await, 404, "no such task was assigned");
    let answer = hand_back(&world, &miner(3), &id, b"a splat").await;
    assert_eq!((answer.status, answer.text()), (200, "Ok"), "exactly this text");
    assert_eq!(hand_back(&world, &miner(3), &id, b"a splat").await.text(), "Ok", "sent again");
    refused(&hand_back(&world, &miner(3), &id, b"another").await, 409, "already returned");

    world.settle_next(measured(0.9, false).0).await;
    let status = world.get(&format!("/get_status?id={id}")).await.json();
    assert_eq!((&status["status"], &status["miner_uid"]), (&json!("Success"), &json!(1)));
    assert_eq!(status["miner_hotkey"], ss58::encode(&miner(1).hotkey()));
    assert_eq!(world.get(&format!("/get_result?id={id}")).await.body, b"a splat");
    refused(&hand_back(&world, &miner(3), &id, b"another").await, 409, "already returned");
}

#[tokio::test]
async fn au_1_only_validators_with_stake_and_a_fresh_signature_get_tasks() {
    let world = world().await;
    world.task("a robot").await;
    let request = |keypair: &Keypair| GetTasks { proof: proof(&world, keypair), requested_task_count: 1 };
    let sent = async |request: &GetTasks| ask(&world, serde_json::to_string(request).unwrap()).await;
    for stranger in [1, 2, 77] {
        refused(&sent(&request(&miner(stranger))).await, 401, "stake of more than 10000");
    }
    let mut forged = request(&miner(3));
    forged.proof.validator_hotkey = ss58::encode(&miner(4).hotkey());
    refused(&sent(&forged).await, 401, "Unauthorized request: signature");
    let good = request(&miner(3));
    world.advance(31);
    refused(&sent(&good).await, 401, "31 seconds old");
    for body in ["", "{}", "[1]", r#"{"requested_task_count":1e99}"#] {
        refused(&ask(&world, body).await, 400, "Bad request: Invalid JSON");
    }
    assert_eq!(ask(&world, vec![b' '; 5000]).await.status, 413);
    let huge = GetTasks { requested_task_count: u64::MAX, ..request(&miner(3)) };
    assert_eq!(sent(&huge).await.json()["tasks"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn the_cluster_is_listed_in_every_answer() {
    let world = world().await;
    world.task("a robot").await;
    let get = async |path: &str| {
        let request = Request::get(path).header("host", "gateway.example:4443").body(Body::empty());
        world.send(request.unwrap()).await
    };
    let number: u64 = get("/id").await.text().parse().unwrap();
    let started = world.app.now().secs();
    world.advance(5);
    let now = world.app.now().secs();
    let gateway = |available, asked| {
        json!({
            "node_id": number, "domain": "gateway.example", "ip": "gateway.example", "name": "gateway.example",
            "http_port": 4443, "available_tasks": available, "last_task_acquisition": asked, "last_update": now,
        })
    };
    assert_eq!(get("/get_load").await.json(), json!({ "gateways": [gateway(1, started)] }));
    tasks(&world, &miner(3), 0).await;
    let mut peer = world.app.gateways(&GatewayName::parse("eu.example").unwrap()).await.unwrap().remove(0);
    peer.available_tasks = 12;
    world.app.note_peer(peer.clone());
    let listed = get("/get_load").await.json();
    assert_eq!(listed["gateways"], json!([gateway(1, now), peer]));
    let leader = get("/get_leader").await.json();
    assert_eq!((&leader["leader_id"], &leader["http_port"]), (&json!(number), &json!(4443)));
    let version = get("/get_version").await;
    assert!(version.header("content-type").starts_with("text/html") && version.text().starts_with("sn17 "));
}

#[tokio::test]
async fn a_host_that_is_not_told_its_name_gives_tasks_and_lists_nobody() {
    let world = world().await;
    let id = world.task("a robot").await.to_string();
    let request = GetTasks { proof: proof(&world, &miner(3)), requested_task_count: 1 };
    let request =
        Request::post("/get_tasks").body(Body::from(serde_json::to_vec(&request).unwrap())).unwrap();
    let answer = world.send(request).await;
    assert_eq!(answer.json(), json!({ "tasks": [{ "id": id, "prompt": "a robot" }], "gateways": [] }));
    let request = Request::get("/id").body(Body::empty()).unwrap();
    refused(&world.send(request).await, 400, "does not know its public URL");
}

#[tokio::test]
async fn a_host_behind_another_name_lists_that_name() {
    let gateway = GatewayName::parse("edge.example");
    let world = world_with(Policy::default(), HttpOptions { gateway, ..options() }).await;
    let request = Request::get("/get_load").header("host", "lambda-url.example").body(Body::empty());
    let listed = world.send(request.unwrap()).await.json();
    assert_eq!(
        (&listed["gateways"][0]["domain"], &listed["gateways"][0]["http_port"]),
        (&json!("edge.example"), &json!(443))
    );
}

#[tokio::test]
async fn many_tasks_are_lent_in_order_and_pictures_only_as_far_as_the_client_can_read() {
    let world = world_of(|policy| policy.lending.answer_bytes_max = 600_000).await;
    let mut expected = Vec::new();
    for number in 0..70 {
        expected.push(json!(world.task(&format!("robot {number}")).await.to_string()));
        world.advance(1);
    }
    let ids = async |count| {
        let lent = tasks(&world, &miner(3), count).await;
        lent.into_iter().map(|task| task["id"].clone()).collect::<Vec<_>>()
    };
    assert_eq!(ids(10).await, expected[..10]);
    assert_eq!(ids(1000).await, expected[10..60], "at most fifty at a time");
    assert_eq!(ids(1000).await, expected[60..]);

    let picture = image::RgbImage::from_fn(400, 400, |x, y| {
        image::Rgb([x, y, x * y].map(|value| value.to_le_bytes()[0]))
    });
    let mut png = std::io::Cursor::new(Vec::new());
    picture.write_to(&mut png, image::ImageFormat::Png).unwrap();
    let png = png.into_inner();
    let per_answer = 600_000 / (png.len() * 4 / 3);
    for _ in 0..=per_answer {
        assert_eq!(world.add(FORM, form(&[("image", &png)])).await.status, 200);
    }
    let first = tasks(&world, &miner(3), 50).await;
    assert_eq!(first.len(), per_answer);
    assert!(first.iter().all(|task| task["image"].is_string() && task.get("prompt").is_none()));
    assert_eq!(tasks(&world, &miner(3), 50).await.len(), 1, "the rest comes with the next answer");
}

#[tokio::test]
async fn in_1_a_form_is_refused_with_what_is_wrong_and_costs_the_task_nothing() {
    let world = world().await;
    let id = world.task("a robot").await.to_string();
    tasks(&world, &miner(3), 1).await;
    let proof = proof(&world, &miner(3));
    let good: [(&str, &[u8]); 6] = [
        ("id", id.as_bytes()),
        ("signature", proof.signature.as_bytes()),
        ("timestamp", proof.timestamp.as_bytes()),
        ("validator_hotkey", proof.validator_hotkey.as_bytes()),
        ("status", b"success"),
        ("asset", b"a splat"),
    ];
    let without = |name: &str| good.iter().filter(|(field, _)| *field != name).copied().collect::<Vec<_>>();
    refused(&post_form(&world, form(&without("id"))).await, 400, "must come before asset");
    refused(&post_form(&world, form(&without("status"))).await, 400, "missing field `status`");
    refused(&post_form(&world, form(&without("asset"))).await, 400, "missing field `asset`");
    let mut other_order = good;
    other_order.swap(0, 5);
    refused(&post_form(&world, form(&other_order)).await, 400, "must come before asset");
    let doubled = [&good[..], &good[5..]].concat();
    refused(&post_form(&world, form(&doubled)).await, 400, "field `asset` occurs twice");
    refused(&post_form(&world, form(&[("prompt", b"x")])).await, 400, "unknown field `prompt`");
    let long = [b'x'; 2000];
    refused(&post_form(&world, form(&[("reason", &long)])).await, 400, "too long");
    let mut cut = form(&good);
    cut.truncate(cut.len() - 8);
    assert_eq!(post_form(&world, cut).await.status, 400);

    let failure = [&good[..4], &[("status", &b"failure"[..]), ("reason", b"no miner\nwas good")]].concat();
    assert_eq!(post_form(&world, form(&failure)).await.text(), "Ok");
    refused(&post_form(&world, form(&good)).await, 409, "already returned");
    world.advance(600);
    let status = world.get(&format!("/get_status?id={id}")).await.json();
    assert_eq!(status["reason"], "no validator returned a good result");
}

#[tokio::test]
async fn in_1_a_result_above_the_limit_is_refused_for_its_size() {
    const FORM_BYTES_MAX: usize = 30 << 20;
    let world = world_of(|policy| policy.submissions.splat_bytes_max = 1 << 30).await;
    let id = world.task("a robot").await.to_string();
    tasks(&world, &miner(3), 1).await;
    let others = result(&world, &miner(3), &miner(1), &id, b"").len();
    for (more, status) in [(1, 413), (0, 200)] {
        let form = result(&world, &miner(3), &miner(1), &id, &vec![7; FORM_BYTES_MAX - others + more]);
        // Announced, and found out while it arrives.
        let announced = Request::post("/add_result").header("content-type", FORM);
        let announced = announced.header("content-length", form.len()).body(Body::from(form.clone()));
        assert_eq!(world.send(announced.unwrap()).await.status, status);
        let chunks: Vec<_> = form.chunks(1 << 20).map(|chunk| Ok::<_, Infallible>(chunk.to_vec())).collect();
        assert_eq!(post_form(&world, Body::from_stream(stream::iter(chunks))).await.status, status);
    }
}

#[tokio::test]
async fn a_result_waits_for_memory_since_validators_send_it_once() {
    // Half of it is for one validator: enough for one result at a time.
    let options = HttpOptions { submission_memory_bytes: 8 << 20, ..options() };
    let world = world_with_options(options, |_| {}).await;
    let ids = [world.task("a robot").await.to_string(), world.task("a barn").await.to_string()];
    tasks(&world, &miner(3), 2).await;
    let [first, second] = ids.each_ref().map(|id| result(&world, &miner(3), &miner(1), id, &[7; 100]));
    let (sender, rest) = oneshot::channel::<Vec<u8>>();
    let in_splat = first.windows(100).position(|bytes| bytes == [7; 100]).unwrap() + 50;
    let (beginning, end) = first.split_at(in_splat);
    let beginning = stream::iter([Ok(beginning.to_vec())]);
    let slow = post_form(&world, Body::from_stream(beginning.chain(rest.into_stream())));
    let quick = post_form(&world, second);
    let (mut slow, mut quick) = (pin!(slow), pin!(quick));
    assert!((&mut slow).now_or_never().is_none() && (&mut quick).now_or_never().is_none());
    let memory = world.get("/metrics").await;
    assert!(memory.text().contains("sn17_submission_memory_bytes 4194304\n"), "{}", memory.text());
    assert!((&mut quick).now_or_never().is_none(), "it waits for the slow one");
    sender.send(end.to_vec()).unwrap();
    assert_eq!((slow.await.text(), quick.await.text()), ("Ok", "Ok"));
}

#[tokio::test]
async fn an_asset_that_is_no_splat_is_counted_and_a_maker_from_elsewhere_has_no_uid() {
    let world = world_of(|policy| policy.tasks.organic_route = OrganicRoute::Validators).await;
    let id = world.task("a robot").await.to_string();
    for (validator, maker, finding) in
        [(3, 1, Finding::Invalid { reason: "not a splat".to_owned() }), (4, 77, measured(0.9, false).0)]
    {
        tasks(&world, &miner(validator), 1).await;
        let form = result(&world, &miner(validator), &miner(maker), &id, &[validator; 9]);
        assert_eq!(post_form(&world, form).await.text(), "Ok");
        world.settle_next(finding).await;
    }
    let metrics = world.get("/metrics").await;
    for verdict in ["accepted", "rejected"] {
        let line = format!("sn17_verdicts_total{{verdict=\"{verdict}\"}} 1\n");
        assert!(metrics.text().contains(&line), "{line} is not in {}", metrics.text());
    }
    let status = world.get(&format!("/get_status?id={id}")).await.json();
    assert_eq!(
        status,
        json!({ "status": "Success", "miner_hotkey": ss58::encode(&miner(77).hotkey()), "models": "original" })
    );
    let request = Request::get("/admin/status").header("x-admin-key", ADMIN_KEY).body(Body::empty());
    let shown = world.send(request.unwrap()).await.json();
    let makers = [77, 1].map(|maker| json!(ss58::encode(&miner(maker).hotkey())));
    assert_eq!([0, 1].map(|at| shown["verdicts"][at]["miner"].clone()), makers, "not the validators");
    let of_miner = world.app.miner_verdicts(miner(1).hotkey(), u64::MAX, 20).await.unwrap();
    assert_eq!(of_miner.verdicts, [], "it has not signed for what a validator says of it");
}
