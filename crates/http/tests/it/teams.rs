//! Keys that share their tasks, and keys that are moved, replaced or revoked.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::body::Body;
use axum::http::{Method, Request};
use futures_util::FutureExt as _;
use serde_json::{Value, json};
use sn17_app::records::Records as _;
use sn17_app::{AddTask, App, Host, KeySecret, LoadedPrompt, PromptBook};
use sn17_core::UnixMs;
use sn17_core::state::Origin;
use sn17_teams::model::spending::MicroUsd;

use crate::on_demand::{PROMPT, ask, deliver, present, pull};
use crate::results::succeeded_in;
use crate::world::{ADMIN_KEY, Answer, World, miner, options, validator, world};

/// A task that nobody has.
const NO_TASK: &str = "123e4567-e89b-12d3-a456-426614174001";

pub(crate) async fn operate(world: &World, method: Method, path: &str, body: &Value) -> Answer {
    let request =
        Request::builder().method(method).uri(format!("/admin/{path}")).header("x-admin-key", ADMIN_KEY);
    let body = if body.is_null() { Body::empty() } else { Body::from(body.to_string()) };
    world.send(request.body(body).unwrap()).await
}

pub(crate) async fn post(world: &World, path: &str, body: &Value) -> Value {
    let answer = operate(world, Method::POST, path, body).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.json()
}

pub(crate) async fn revoke(world: &World, key: &str) -> Value {
    operate(world, Method::DELETE, &format!("keys/{key}"), &Value::Null).await.json()
}

pub(crate) async fn teams(world: &World) -> Value {
    operate(world, Method::GET, "teams", &Value::Null).await.json()
}

pub(crate) fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

pub(crate) async fn add_key(world: &World, owner: &str, team: Option<&str>) -> String {
    text(&post(world, "keys", &json!({ "owner": owner, "team": team })).await["key"])
}

pub(crate) async fn replace(world: &World, key: &str) -> String {
    text(&post(world, "keys/replace", &json!({ "key": key })).await["key"])
}

async fn move_key(world: &World, team: Option<&str>) -> Value {
    post(world, "keys/move", &json!({ "key": world.key, "team": team })).await
}

/// The number of tasks on each page.
async fn move_tasks(world: &World) -> Vec<u64> {
    let mut request = json!({ "key": world.key[..8] });
    let mut counts = Vec::new();
    loop {
        let page = post(world, "keys/move-tasks", &request).await;
        counts.push(page["tasks"].as_u64().unwrap());
        if page["next"].is_null() {
            return counts;
        }
        request["cursor"] = page["next"].clone();
    }
}

pub(crate) async fn found(world: &World, query: &str) -> Vec<String> {
    let page = world.read_v1(&format!("/v1/tasks?limit=100&{query}")).await.json();
    page["tasks"].as_array().unwrap().iter().map(|task| text(&task["id"])).collect()
}

async fn status_of(world: &World, id: &str) -> u16 {
    world.get(&format!("/v1/tasks/{id}")).await.status
}

/// A further process of a competition, with a cache of keys of its own.
fn other_process(world: &World) -> World {
    let now = Arc::clone(&world.now);
    let first = Arc::clone(&world.app);
    let host = Host {
        now: Arc::new(move || UnixMs(now.load(Ordering::SeqCst))),
        random: Arc::new(move || first.random()),
    };
    let ports = world.app.ports().clone();
    let app = App::new(
        ports,
        host,
        *world.app.policy(),
        validator(),
        KeySecret::new([7; 32]),
        PromptBook::default(),
    );
    World::of(app, options(), world.key.clone(), world.store.clone(), Arc::clone(&world.now))
}

#[tokio::test]
async fn tm_1_on_every_route_a_team_has_its_tasks_and_for_others_they_do_not_exist() {
    let mut world = present(2).await;
    world.key = add_key(&world, "ann", Some("Props")).await;
    let request = json!({ "prompt": PROMPT, "results": 2, "tags": ["hall"] });
    let id = text(&world.create(&request, &[]).await.json()["id"]);
    for (number, quality) in [(1, 0.9), (2, 0.1)] {
        pull(&world, number).await.unwrap();
        deliver(&world, number, &id, quality).await;
    }
    world.app.sweep().await.unwrap();
    world.fire_timers().await;

    let colleague = add_key(&world, "bo", Some(" props")).await;
    let outsiders = [add_key(&world, "ann", None).await, add_key(&world, "ann", Some("sets")).await];
    for query in ["", "q=secret", "q=ann", "tag=hall", "miner=m1", "status=succeeded"] {
        for key in &outsiders {
            world.key.clone_from(key);
            assert!(found(&world, query).await.is_empty(), "{query}");
        }
        world.key.clone_from(&colleague);
        assert_eq!(found(&world, query).await, [id.as_str()], "{query}");
    }
    assert_eq!(world.get(&format!("/v1/tasks/{id}")).await.json()["asked_by"], "ann");
    assert_eq!(world.get("/v1/usage").await.json()["team"], "Props");

    // With the status that a colleague gets. The task has no pictures and no webhook.
    let routes = [
        (Method::GET, "/get_status?id=ID", "", 200),
        (Method::GET, "/get_result?id=ID", "", 200),
        (Method::GET, "/get_result?id=ID&all=true", "", 200),
        (Method::GET, "/get_preview?id=ID", "", 404),
        (Method::GET, "/v1/tasks/ID?wait=1", "", 200),
        (Method::GET, "/v1/tasks/ID/events", "", 200),
        (Method::GET, "/v1/tasks/ID/image", "", 404),
        (Method::GET, "/v1/tasks/ID/results/1/splat.spz", "", 200),
        (Method::GET, "/v1/tasks/ID/refused/2/splat.spz", "", 200),
        (Method::PATCH, "/v1/tasks/ID", r#"{"name": "mine"}"#, 200),
        (Method::POST, "/v1/tasks/ID/again", "{}", 202),
        (Method::POST, "/v1/tasks/ID/cancel", "", 200),
        (Method::POST, "/v1/tasks/ID/choice", r#"{"verdict": "equal"}"#, 409),
        (Method::DELETE, "/v1/tasks/ID/choice", "", 200),
        (Method::POST, "/v1/tasks/ID/keep", "", 200),
        (Method::POST, "/v1/tasks/ID/webhook", "", 409),
        (Method::POST, "/v1/tasks/ID/share", "", 200),
        (Method::DELETE, "/v1/tasks/ID/share", "", 204),
        (Method::DELETE, "/v1/tasks/ID", "", 204),
    ];
    for (method, path, body, status) in routes {
        let mut answer = async |key: &str, id: &str| {
            key.clone_into(&mut world.key);
            let answer =
                world.v1(method.clone(), &path.replace("ID", id), &[("host", "net.example")], body).await;
            (answer.status, String::from_utf8_lossy(&answer.body).replace(id, "ID"))
        };
        let of_no_task = answer(&colleague, NO_TASK).await;
        for key in &outsiders {
            assert_eq!(answer(key, &id).await, of_no_task, "{method} {path}");
        }
        let of_colleague = answer(&colleague, &id).await;
        assert_eq!(of_colleague.0, status, "{method} {path}: {}", of_colleague.1);
        assert_ne!(of_colleague, of_no_task, "{method} {path}");
    }
}

#[tokio::test]
async fn private_tasks_follow_their_key_into_a_team_and_stay_there() {
    let mut world = present(1).await;
    let open = ask(&world, 1).await;
    pull(&world, 1).await.unwrap();
    for _ in 0..20 {
        world.create(&json!({ "prompt": PROMPT, "tags": ["hall"] }), &[]).await;
    }
    move_key(&world, Some("props")).await;
    assert_eq!(status_of(&world, &open).await, 200, "also if the command is stopped here");
    assert_eq!(move_tasks(&world).await, [20, 1]);
    assert_eq!(move_tasks(&world).await, [0]);
    assert_eq!(world.store.list_records(UnixMs(0), "entry").await.unwrap().len(), 21);
    deliver(&world, 1, &open, 0.9).await;
    world.fire_timers().await;

    let moved = move_key(&world, Some("sets")).await;
    assert_eq!(moved["left"], "props");
    assert_eq!(moved["unreachable"], json!({ "of": "team", "name": "props" }));
    assert_eq!(move_tasks(&world).await, [0]);
    assert_eq!(status_of(&world, &open).await, 404);
    move_key(&world, None).await;
    assert!(found(&world, "").await.is_empty());

    world.key = add_key(&world, "bo", Some("props")).await;
    assert_eq!(found(&world, "tag=hall").await.len(), 20);
    assert_eq!(found(&world, "status=succeeded").await, [open]);
    world.store.verify().await.unwrap();
}

#[tokio::test]
async fn the_bytes_of_a_kept_task_move_with_it() {
    let kept_bytes =
        async |world: &World| world.get("/v1/usage").await.json()["storage"]["used_bytes"].as_u64().unwrap();
    let (mut world, first) = succeeded_in(world().await).await;
    world.act(Method::POST, &first, "/keep", "").await;
    let bytes = kept_bytes(&world).await;
    assert!(bytes > 0);
    move_key(&world, Some("props")).await;
    move_tasks(&world).await;

    world.key = add_key(&world, "bo", None).await;
    world.advance(600);
    let (world, second) = succeeded_in(world).await;
    world.act(Method::POST, &second, "/keep", "").await;
    move_key(&world, Some("props")).await;
    move_tasks(&world).await;
    assert_eq!(kept_bytes(&world).await, 2 * bytes);
    world.act(Method::DELETE, &first, "", "").await;
    assert_eq!(kept_bytes(&world).await, bytes);
    move_key(&world, None).await;
    assert_eq!(kept_bytes(&world).await, 0);
}

#[tokio::test]
async fn no_task_is_left_behind_by_a_stale_cache_or_a_slow_request() {
    let world = world().await;
    let stale = other_process(&world);
    let slow_caller = stale.app.authenticate(&world.key).await.unwrap().unwrap();
    let wait_ms = move_key(&world, Some("props")).await["wait_ms"].as_u64().unwrap();
    let late = stale.task("a late robot").await.to_string();
    assert_eq!(status_of(&world, &late).await, 200);

    world.advance(wait_ms / 1000);
    assert_eq!(move_tasks(&world).await, [1]);
    assert_eq!(found(&stale, "").await, [late]);
    let request = AddTask::new(LoadedPrompt::Text("a slow robot".to_owned()), Origin::Api);
    let refusal = stale.app.add_task(&slow_caller, request).await.unwrap_err();
    assert!(refusal.to_string().contains("changed its team"), "{refusal}");
    assert_eq!(world.get("/v1/usage").await.json()["limits"][0]["used"], 1);
}

#[tokio::test]
async fn tm_1_followers_go_with_their_task_into_a_team_and_lose_it_when_they_leave() {
    for leaves in [false, true] {
        let world = world().await;
        if leaves {
            move_key(&world, Some("sets")).await;
        }
        let id = world.task("a red robot").await.to_string();
        let mut wait = Box::pin(world.act(Method::GET, &id, "?wait=20", ""));
        let mut stream = Box::pin(world.act(Method::GET, &id, "/events", ""));
        assert!((&mut wait).now_or_never().is_none() && (&mut stream).now_or_never().is_none());

        move_key(&world, Some("props")).await;
        move_tasks(&world).await;
        world.pull(&miner(1)).await;
        world.act(Method::POST, &id, "/cancel", "").await;
        let (waited, streamed) = tokio::join!(wait, stream);
        assert_eq!(streamed.status, 200);
        if leaves {
            assert_eq!(waited.status, 404);
            assert_eq!(streamed.text().matches("event: task").count(), 1);
        } else {
            assert_eq!(waited.json()["status"], "cancelled");
            assert!(streamed.text().contains("cancelled"), "{}", streamed.text());
        }
    }
}

#[tokio::test]
async fn a_repeated_request_never_makes_a_second_task() {
    let mut world = present(1).await;
    let repeat = async |world: &World| {
        world.create(&json!({ "prompt": PROMPT }), &[("idempotency-key", "row 1")]).await
    };
    let id = text(&repeat(&world).await.json()["id"]);
    world.key = replace(&world, &world.key).await;
    assert_eq!(repeat(&world).await.json()["id"], id);
    move_key(&world, Some("props")).await;
    move_tasks(&world).await;
    world.key = replace(&world, &world.key).await;
    assert_eq!(repeat(&world).await.json()["id"], id);

    move_key(&world, Some("sets")).await;
    let refused = repeat(&world).await;
    assert_eq!(refused.status, 422);
    assert!(refused.text().contains("former team") && !refused.text().contains(&id));
    assert!(found(&world, "").await.is_empty());

    world.key = add_key(&world, "bo", Some("props")).await;
    assert_ne!(text(&repeat(&world).await.json()["id"]), id, "a colleague's names are their own");
}

#[tokio::test]
async fn a_key_has_one_replacement_with_its_owner_limits_and_team() {
    let mut world = world().await;
    let wanted = json!({ "owner": "ann", "team": "props", "hourly": 7, "daily": 0 });
    world.key = text(&post(&world, "keys", &wanted).await["key"]);
    let before = world.get("/v1/usage").await.json();
    let request = json!({ "key": world.key[..8].to_uppercase() });
    let replace = || operate(&world, Method::POST, "keys/replace", &request);
    let mut answers = <[Answer; 2]>::from(tokio::join!(replace(), replace()));
    answers.sort_by_key(|answer| answer.status);
    assert_ne!(answers[1].status, 200);
    let new = text(&answers[0].json()["key"]);
    assert!(replace().await.text().contains(&format!("replaced by {}", &new[..8])));
    assert_eq!(world.get("/v1/usage").await.status, 401);
    assert_eq!(teams(&world).await["teams"], json!([{ "name": "props", "keys": 1 }]));

    world.key = new;
    let after = world.get("/v1/usage").await.json();
    for same in ["/key/owner", "/limits", "/team"] {
        assert_eq!(after.pointer(same).unwrap(), before.pointer(same).unwrap());
    }
    assert_ne!(after["webhook_secret"], before["webhook_secret"]);
}

#[tokio::test]
async fn costs_stay_with_the_key_that_asked_and_with_its_replacement() {
    let mut world = present(1).await;
    world.app.set_price("m1", Some(MicroUsd::price(0.25).unwrap())).await.unwrap();
    add_key(&world, "bo", Some("props")).await;
    let id = ask(&world, 1).await;
    pull(&world, 1).await.unwrap();
    move_key(&world, Some("props")).await;
    move_tasks(&world).await;
    world.key = replace(&world, &world.key).await;
    deliver(&world, 1, &id, 0.9).await;

    let cost = json!({ "calls": 1, "usd": 0.25 });
    assert_eq!(world.get("/v1/usage").await.json()["cost"], cost);
    let keys = operate(&world, Method::GET, "keys", &Value::Null).await.json();
    let row = |owner: &str| keys.as_array().unwrap().iter().find(|key| key["owner"] == owner).unwrap();
    assert_eq!(row("tests")["cost"], cost);
    assert_eq!(row("tests")["team"], "props");
    assert!(row("bo")["cost"].is_null());
}

#[tokio::test]
async fn the_last_key_to_some_tasks_says_so_and_they_can_be_reached_again() {
    let mut world = present(1).await;
    let id = ask(&world, 1).await;
    let prefix = world.key[..8].to_owned();
    let of_key = json!([{ "of": "key", "prefix": prefix, "owner": "tests" }]);
    assert_eq!(revoke(&world, &prefix).await["unreachable"], of_key);
    assert_eq!(teams(&world).await["unreachable"], of_key);
    world.key = replace(&world, &prefix).await;
    assert_eq!(found(&world, "q=chair").await, [id.as_str()]);
    assert_eq!(teams(&world).await["unreachable"], json!([]));

    move_key(&world, Some("props")).await;
    move_tasks(&world).await;
    let last = add_key(&world, "bo", Some("props")).await;
    assert_eq!(revoke(&world, &world.key).await, json!({ "revoked": 1 }));
    let of_team = json!([{ "of": "team", "name": "props" }]);
    assert_eq!(revoke(&world, &last).await["unreachable"], of_team);
    assert_eq!(teams(&world).await["unreachable"], of_team);
    world.key = add_key(&world, "cy", Some("props")).await;
    assert_eq!(found(&world, "q=chair").await, [id]);
}

#[tokio::test]
async fn a_library_adopts_the_earlier_tasks_of_teams() {
    let mut world = present(1).await;
    world.set_library(&json!({ "keeps": false })).await;
    world.key = add_key(&world, "ann", Some("props")).await;
    let id = ask(&world, 1).await;
    let mut cursor = world.app.adopt_tasks(None).await.unwrap().next;
    while cursor.is_some() {
        cursor = world.app.adopt_tasks(cursor).await.unwrap().next;
    }
    assert_eq!(world.get(&format!("/v1/tasks/{id}")).await.json()["kept"], true);
}

#[tokio::test]
async fn a_doubtful_move_changes_nothing() {
    let world = world().await;
    world.task("a robot").await;
    let revoked = add_key(&world, "bo", Some("props")).await;
    revoke(&world, &revoked).await;
    let key = &world.key;
    let before = teams(&world).await;
    for (request, status, words) in [
        (json!({ "key": key }), 400, "missing field `team`"),
        (json!({ "key": key, "team": "" }), 400, "a team's name"),
        (json!({ "key": key, "team": "<b>" }), 400, "a team's name"),
        (json!({ "key": key, "team": "𐐀".repeat(41) }), 400, "1 to 40"),
        (json!({ "key": key, "team": "porps" }), 404, "--new-team"),
        (json!({ "key": key[..7], "team": "props" }), 404, "no key starts with this prefix"),
        (json!({ "key": key[..20], "team": "props" }), 404, "no key starts with this prefix"),
        (json!({ "key": revoked, "team": "sets" }), 409, "sn17 keys replace"),
    ] {
        let answer = operate(&world, Method::POST, "keys/move", &request).await;
        assert!(answer.status == status && answer.text().contains(words), "{request}: {}", answer.text());
    }
    assert_eq!(teams(&world).await, before);
    post(&world, "keys/move", &json!({ "key": key, "team": "𐐀".repeat(40), "new_team": true })).await;

    for path in ["invite", "move", "move-tasks", "replace"] {
        assert_eq!(world.v1(Method::POST, &format!("/admin/keys/{path}"), &[], "{}").await.status, 401);
    }
    assert_eq!(world.get("/admin/teams").await.status, 401);
}
