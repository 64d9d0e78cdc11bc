//! People choose among a task's results. In virtual time.

use axum::body::Body;
use axum::http::{Method, Request};
use futures_util::future::join_all;
use serde_json::{Value, json};
use sn17_app::records::Records as _;
use sn17_core::policy::Policy;
use sn17_core::{UnixMs, ss58};
use sn17_teams::model::votes::choice::CHOOSERS_MAX;

use crate::library::DAY_SECS;
use crate::on_demand::{ask, deliver, pull, task};
use crate::results::{spz, succeeded};
use crate::teams::{add_key, found, replace, text};
use crate::trash::studio;
use crate::world::{Answer, World, miner};

/// The judge prefers the result of `m1`.
const CLEAR: [f64; 2] = [0.95, 0.8];

fn hotkey(number: u8) -> String {
    ss58::encode(&miner(number).hotkey())
}

fn prefer(miner: &str) -> Value {
    json!({ "verdict": "prefer", "miner": miner })
}

/// An ended task, in which the miners have delivered these qualities.
pub(crate) async fn made(world: &World, qualities: &[f64]) -> String {
    world.advance(1);
    let id = ask(world, u8::try_from(qualities.len()).unwrap()).await;
    for (number, quality) in (1..).zip(qualities) {
        assert_eq!(pull(world, number).await.unwrap(), id);
        deliver(world, number, &id, *quality).await;
    }
    world.app.sweep().await.unwrap();
    id
}

async fn send_as(world: &World, key: &str, id: &str, choice: &Value) -> Answer {
    let request = Request::post(format!("/v1/tasks/{id}/choice")).header("x-api-key", key);
    world.send(request.body(Body::from(choice.to_string())).unwrap()).await
}

async fn choose(world: &World, id: &str, choice: &Value) -> Value {
    let answer = send_as(world, &world.key, id, choice).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.json()
}

async fn withdraw(world: &World, id: &str) -> Value {
    world.act(Method::DELETE, id, "/choice", "").await.json()
}

async fn leaderboard(world: &World) -> Value {
    serde_json::to_value(world.app.ranking().await.unwrap()).unwrap()
}

async fn row_of(world: &World, name: &str) -> Value {
    let leaderboard = leaderboard(world).await;
    leaderboard["rows"].as_array().unwrap().iter().find(|row| row["name"] == name).unwrap().clone()
}

#[tokio::test]
async fn a_preferred_result_is_the_best_one_for_good() {
    let world = studio(2).await;
    let id = made(&world, &CLEAR).await;
    assert_eq!(found(&world, "choice=undecided").await, [id.as_str()]);
    assert!(found(&world, "choice=decided").await.is_empty());

    choose(&world, &id, &json!({ "verdict": "prefer", "miner": "M2", "blind": true })).await;
    world.fire_timers().await;
    world.advance(730 * DAY_SECS);

    let listed = world.read_v1("/v1/tasks?choice=decided").await.json()["tasks"][0].clone();
    for chosen in [task(&world, &id).await, listed] {
        assert_eq!(chosen["results"][0]["hotkey"], hotkey(2));
        assert_eq!(chosen["results"][0]["best"], true);
        assert_eq!(chosen["preferred"], hotkey(2));
        assert_eq!(chosen["judges_best"], hotkey(1));
        assert_eq!(chosen["choices"][0]["by"], "Ann");
        assert_eq!(chosen["choices"][0]["blind"], true);
        assert_eq!(world.get(&text(&chosen["results"][0]["splats"]["spz"])).await.body, [2]);
    }
    assert!(found(&world, "choice=undecided").await.is_empty());
    assert_eq!(world.get("/v1/tasks?choice=maybe").await.status, 422);
}

#[tokio::test]
async fn ch_1_a_thousand_choices_of_one_key_count_once_and_a_withdrawn_one_not_at_all() {
    let mut world = studio(2).await;
    let id = made(&world, &CLEAR).await;
    let task_before = task(&world, &id).await;
    let sum_before = leaderboard(&world).await["people"].clone();
    let judges_rating = row_of(&world, "m2").await["rating"].clone();

    let turns = [
        json!({ "verdict": "equal" }),
        prefer("m1"),
        json!({ "verdict": "neither" }),
        prefer("m2"),
        prefer("m2"),
    ];
    for choice in turns.iter().cycle().take(1000) {
        world.advance(1);
        choose(&world, &id, choice).await;
    }
    let sum = leaderboard(&world).await["people"].clone();
    assert_eq!([&sum["choices"], &sum["preferences"], &sum["agreed"]], [1, 1, 0]);
    let row = row_of(&world, "m2").await;
    assert_eq!([&row["people"]["wins"], &row["people"]["losses"], &row["people"]["ties"]], [1, 0, 0]);
    assert_eq!(row["rating"], judges_rating);

    world.key = replace(&world, &world.key).await;
    for _ in 0..2 {
        assert_eq!(withdraw(&world, &id).await, task_before);
        assert_eq!(leaderboard(&world).await["people"], sum_before);
    }
}

#[tokio::test]
async fn ch_1_colleagues_who_choose_at_once_each_count_once_and_together_weigh_as_one_task() {
    let world = studio(2).await;
    let id = made(&world, &CLEAR).await;
    let choice = prefer("m2");
    choose(&world, &id, &choice).await;
    let alone = row_of(&world, "m2").await["people"].clone();

    let mut keys = Vec::new();
    for number in 1..=CHOOSERS_MAX {
        keys.push(add_key(&world, &format!("colleague {number}"), Some("props")).await);
    }
    let one_too_many = keys.pop().unwrap();
    for group in keys.chunks(8) {
        world.advance(1);
        for answer in join_all(group.iter().map(|key| send_as(&world, key, &id, &choice))).await {
            assert_eq!(answer.status, 200, "{}", answer.text());
        }
    }
    assert_eq!(send_as(&world, &one_too_many, &id, &choice).await.status, 409);

    let together = row_of(&world, "m2").await["people"].clone();
    assert_eq!(together["wins"], CHOOSERS_MAX);
    assert_eq!(together["margin"], alone["margin"]);
}

#[tokio::test]
async fn the_latest_preference_holds_and_a_repeated_request_is_not_a_later_one() {
    let world = studio(2).await;
    let colleague = add_key(&world, "Bo", Some("props")).await;
    let id = made(&world, &CLEAR).await;
    choose(&world, &id, &prefer("m2")).await;
    send_as(&world, &colleague, &id, &prefer("m1")).await;

    let repeated = choose(&world, &id, &prefer("m2")).await;
    assert_eq!(repeated["preferred"], hotkey(1));
    assert_eq!([&repeated["choices"][0]["mine"], &repeated["choices"][1]["mine"]], [true, false]);

    let given_up = send_as(&world, &colleague, &id, &json!({ "verdict": "equal" })).await.json();
    assert_eq!(given_up["results"][0]["hotkey"], hotkey(2));
}

#[tokio::test]
async fn a_result_that_the_person_has_not_seen_does_not_lose() {
    let world = studio(3).await;
    let id = made(&world, &[0.95, 0.8, 0.7]).await;
    for (miner, seen, has_seen_third) in [
        ("m1", json!(2.0), false),
        ("m2", json!(1e30), true),
        ("m1", json!(0), false),
        ("m3", json!(2), true),
    ] {
        let chosen = choose(&world, &id, &json!({ "verdict": "prefer", "miner": miner, "seen": seen })).await;
        let unseen = if has_seen_third { Value::Null } else { json!([hotkey(3)]) };
        assert_eq!(chosen["choices"][0]["unseen"], unseen, "{miner}, {seen}");
        assert_eq!(row_of(&world, "m3").await["people"].is_object(), has_seen_third, "{miner}, {seen}");
    }
}

#[tokio::test]
async fn a_choice_that_cannot_count_is_refused_with_its_reason() {
    let world = studio(3).await;
    let with_refused = made(&world, &[0.95, 0.8, 0.1]).await;
    let single = made(&world, &[0.95, 0.1, 0.1]).await;
    let failed = made(&world, &[0.1, 0.1, 0.1]).await;
    let deleted = made(&world, &[0.95, 0.8, 0.8]).await;
    world.act(Method::DELETE, &deleted, "", "").await;
    let open = ask(&world, 2).await;

    for (id, choice, status, words) in [
        (&with_refused, prefer("m9"), 422, "no result of this task"),
        (&with_refused, prefer(&hotkey(9)), 422, "no result of this task"),
        (&with_refused, json!({ "verdict": "prefer" }), 422, "is missing"),
        (&with_refused, json!({ "verdict": "equal", "miner": "m1" }), 422, "omit it"),
        (&with_refused, json!({ "verdict": "equal", "seen": 2.5 }), 400, "`seen` must be a whole number"),
        (&with_refused, json!({ "verdict": "equal", "seen": -1 }), 400, "`seen` must be a whole number"),
        (&single, json!({ "verdict": "equal" }), 409, "only one accepted result"),
        (&failed, json!({ "verdict": "neither" }), 409, "has not succeeded"),
        (&deleted, prefer("m1"), 404, "no such task"),
        (&open, prefer("m1"), 409, "still open"),
    ] {
        let answer = send_as(&world, &world.key, id, &choice).await;
        assert!(answer.status == status && answer.text().contains(words), "{choice}: {}", answer.text());
    }
    let stranger = add_key(&world, "Cy", Some("sets")).await;
    assert_eq!(send_as(&world, &stranger, &with_refused, &prefer("m2")).await.status, 404);
    assert_eq!(leaderboard(&world).await["people"]["choices"], 0);
    assert_eq!(found(&world, "choice=undecided").await, [with_refused]);
}

#[tokio::test]
async fn the_leaderboard_tells_miners_apart_only_after_enough_tasks_and_shows_nothing_of_them() {
    let world = studio(2).await;
    let mut secrets = vec!["secret".to_owned(), "Ann".to_owned(), "props".to_owned()];
    for tasks in 1..=12 {
        let id = made(&world, &CLEAR).await;
        choose(&world, &id, &prefer("m2")).await;
        secrets.push(id);
        if tasks == 1 {
            let row = row_of(&world, "m2").await;
            assert_eq!(row["level_with"], json!([hotkey(1)]));
            assert_eq!(row["people"]["level_with"], json!([hotkey(1)]));
        }
    }
    let row = row_of(&world, "m2").await;
    assert_eq!([&row["level_with"], &row["people"]["level_with"]], [&json!([]); 2]);
    assert!(
        row["rating"].as_f64() < Some(1500.0) && row["people"]["rating"].as_f64() > Some(1500.0),
        "{row}"
    );

    let public = world.send(Request::get("/leaderboard").body(Body::empty()).unwrap()).await;
    assert_eq!(public.json()["people"]["choices"], 12);
    assert!(!secrets.iter().any(|secret| public.text().contains(secret)), "{}", public.text());
}

#[tokio::test]
async fn a_removed_miner_can_be_preferred_but_leaves_the_leaderboard() {
    let world = studio(2).await;
    let id = made(&world, &CLEAR).await;
    world.fire_timers().await;
    world.app.remove_member("m2").await.unwrap();

    assert_eq!(choose(&world, &id, &prefer("m2")).await["preferred"], hotkey(2));
    assert_eq!(row_of(&world, "m1").await["people"]["losses"], 1);
    assert!(!leaderboard(&world).await.to_string().contains(&hotkey(2)));
}

#[tokio::test]
async fn a_task_says_when_its_results_are_too_close_to_call_whatever_people_choose() {
    let world = studio(2).await;
    for (qualities, too_close) in [(CLEAR, Value::Null), ([0.9, 0.89], json!(true))] {
        let id = made(&world, &qualities).await;
        assert_eq!(task(&world, &id).await["too_close"], too_close);
        assert_eq!(choose(&world, &id, &prefer("m2")).await["too_close"], too_close);
    }
}

#[tokio::test]
async fn ch_2_in_a_competition_a_choice_changes_the_download_and_no_rating() {
    let (world, id) = succeeded().await;
    let expires_at = task(&world, &id).await["expires_at"].clone();
    let before = serde_json::to_value(world.app.miner_list().await.unwrap()).unwrap();

    assert_eq!(choose(&world, &id, &prefer(&hotkey(1))).await["expires_at"], expires_at);
    assert_eq!(world.get(&format!("/get_result?id={id}")).await.body, spz(1.0));
    assert_eq!(found(&world, "choice=decided").await, [id.as_str()]);
    assert_eq!(serde_json::to_value(world.app.miner_list().await.unwrap()).unwrap(), before);

    world.act(Method::DELETE, &id, "", "").await;
    for kind in ["entry", "choices"] {
        assert!(world.store.list_records(UnixMs(0), kind).await.unwrap().is_empty(), "{kind}");
    }
}

#[tokio::test]
async fn ch_1_a_choice_is_taken_out_of_the_ratings_even_while_the_network_is_a_competition() {
    let world = studio(2).await;
    let id = made(&world, &CLEAR).await;
    choose(&world, &id, &prefer("m2")).await;

    let world = world.restarted(&Policy::default()).await;
    withdraw(&world, &id).await;
    let world = world.restarted(&Policy::on_demand()).await;
    assert_eq!(leaderboard(&world).await["people"]["choices"], 0);
}
