//! People have the last word: they overrule rejections, reject objects, and give second opinions. In virtual time.

use axum::http::Method;
use serde_json::{Value, json};
use sn17_core::ss58;

use crate::library::DAY_SECS;
use crate::on_demand::{ask, deliver, pull, task};
use crate::teams::{add_key, found, text};
use crate::trash::{act, archived, asset_of, first_version, public_status, studio};
use crate::world::{World, miner};

const ACCEPTED: f64 = 0.9;
const REJECTED: f64 = 0.1;

async fn vote(world: &World, id: &str, vote: &Value) -> Value {
    let response = world.v1(Method::POST, &format!("/v1/tasks/{id}/choice"), &[], vote.to_string()).await;
    assert_eq!(response.status, 200, "{}", response.text());
    response.json()
}

async fn prefer(world: &World, id: &str, miner: &str) -> Value {
    vote(world, id, &json!({ "verdict": "prefer", "miner": miner })).await
}

async fn withdraw(world: &World, id: &str) -> Value {
    world.act(Method::DELETE, id, "/choice", "").await.json()
}

/// The judge's ratings, the ratings from votes, and the rewards.
async fn standings(world: &World) -> Value {
    json!([world.app.ranking().await.unwrap(), world.app.miner_list().await.unwrap()])
}

#[tokio::test]
async fn ch_2_a_preferred_rejected_result_is_the_download_and_changes_no_rating() {
    let world = studio(3).await;
    let id = archived(&world, &[ACCEPTED, REJECTED, 0.8]).await;
    let before = task(&world, &id).await;
    let standings_before = standings(&world).await;

    let overruled = prefer(&world, &id, "m2").await;
    assert_eq!(overruled["results"][0]["hotkey"], ss58::encode(&miner(2).hotkey()));
    assert_eq!(overruled["judges_best"], before["results"][0]["hotkey"]);
    assert!(overruled["refused"].is_null() && overruled["choices"][0]["unseen"].is_null(), "{overruled}");
    assert!(overruled["warnings"].to_string().contains("rejection_overruled"), "{overruled}");
    assert_eq!(world.get(&format!("/get_result?id={id}")).await.body, [2]);
    assert_eq!(standings(&world).await, standings_before);

    assert_eq!(withdraw(&world, &id).await, before);
    assert_eq!(world.get(&format!("/get_result?id={id}")).await.body, [1]);
    assert_eq!(standings(&world).await, standings_before);
}

#[tokio::test]
async fn a_failed_task_and_its_version_succeed_while_a_vote_overrules_the_rejection() {
    let world = studio(2).await;
    let id = archived(&world, &[REJECTED, REJECTED]).await;
    let asset = asset_of(&world, &id).await;
    let before = task(&world, &id).await;

    for (name, number) in [("m1", 1), ("m2", 2)] {
        let overruled = prefer(&world, &id, name).await;
        assert!(overruled["failure"].is_null() && overruled["judges_best"].is_null(), "{overruled}");
        assert_eq!(found(&world, "status=succeeded").await, [id.as_str()]);
        let version = first_version(&world, &asset).await;
        assert_eq!([&version["status"], &version["result"]], [&json!("done"), &json!(number)]);
        assert_eq!(world.get(&format!("/v1/tasks/{id}/results/{number}/splat.spz")).await.body, [number]);
    }

    assert_eq!(withdraw(&world, &id).await, before);
    assert_eq!(found(&world, "status=failed").await, [id.as_str()]);
    assert_eq!(first_version(&world, &asset).await["status"], "failed");
}

#[tokio::test]
async fn lb_1_a_result_that_is_overruled_before_it_is_archived_stays_for_years() {
    let world = studio(1).await;
    let id = ask(&world, 1).await;
    deliver(&world, 1, &pull(&world, 1).await.unwrap(), REJECTED).await;
    world.app.sweep().await.unwrap();
    prefer(&world, &id, "m1").await;
    world.fire_timers().await;
    world.advance(730 * DAY_SECS);
    world.store.sweep(world.app.now()).await.unwrap();

    assert_eq!(world.get(&format!("/get_result?id={id}")).await.body, [1]);
    assert_eq!(world.get(&text(&withdraw(&world, &id).await["refused"][0]["file"])).await.body, [1]);
}

#[tokio::test]
async fn ch_2_an_overruled_result_still_loses_to_a_result_that_arrives_late() {
    let mut ratings = Vec::new();
    for is_overruled in [false, true] {
        let world = studio(3).await;
        let id = ask(&world, 3).await;
        for number in 1..=3 {
            pull(&world, number).await.unwrap();
        }
        deliver(&world, 1, &id, ACCEPTED).await;
        deliver(&world, 2, &id, REJECTED).await;
        world.advance(DAY_SECS);
        assert_eq!(task(&world, &id).await["status"], "succeeded");
        if is_overruled {
            prefer(&world, &id, "m2").await;
        }
        deliver(&world, 3, &id, ACCEPTED).await;
        ratings.push(standings(&world).await);
    }
    assert_eq!(ratings[0], ratings[1]);
}

#[tokio::test]
async fn an_overruling_lasts_until_its_last_vote_is_gone_and_then_ends_its_public_link() {
    let mut world = studio(2).await;
    let id = archived(&world, &[ACCEPTED, REJECTED]).await;
    let keys = [world.key.clone(), add_key(&world, "Bo", Some("props")).await];
    for key in &keys {
        world.key.clone_from(key);
        prefer(&world, &id, "m2").await;
    }
    let link = text(&act(&world, &id, "/share").await["url"]);
    for (key, results, status) in [(&keys[0], 2, 200), (&keys[1], 1, 404)] {
        world.key.clone_from(key);
        assert_eq!(withdraw(&world, &id).await["results"].as_array().unwrap().len(), results);
        assert_eq!(public_status(&world, &link).await, status);
    }
    assert!(task(&world, &id).await["share"].is_null());
}

#[tokio::test]
async fn outside_the_library_a_rejection_stands() {
    let world = studio(2).await;
    world.set_library(&json!({ "keeps": false })).await;
    let id = archived(&world, &[ACCEPTED, REJECTED]).await;
    let response = world.act(Method::POST, &id, "/choice", r#"{"verdict": "prefer", "miner": "m2"}"#).await;
    assert!(response.status == 409 && response.text().contains("was rejected"), "{}", response.text());
}

#[tokio::test]
async fn a_single_result_can_be_rejected_found_and_accepted_again() {
    let mut world = studio(1).await;
    let id = archived(&world, &[ACCEPTED]).await;
    let asset = asset_of(&world, &id).await;
    let standings_before = standings(&world).await;
    vote(&world, &id, &json!({ "verdict": "neither" })).await;
    assert_eq!(found(&world, "choice=rejected").await, [id.as_str()]);
    assert_eq!(first_version(&world, &asset).await["status"], "rejected");

    world.key = add_key(&world, "Bo", Some("props")).await;
    prefer(&world, &id, "m1").await;
    assert!(found(&world, "choice=rejected").await.is_empty());
    assert_eq!(first_version(&world, &asset).await["status"], "done");
    assert_eq!(standings(&world).await, standings_before);
}

#[tokio::test]
async fn a_vote_takes_a_task_only_out_of_the_voters_blind_run() {
    let mut world = studio(2).await;
    archived(&world, &[ACCEPTED, REJECTED]).await;
    let id = archived(&world, &[ACCEPTED, 0.8]).await;
    prefer(&world, &id, "m2").await;
    assert!(found(&world, "choice=undecided-by-me").await.is_empty());

    world.key = add_key(&world, "Bo", Some("props")).await;
    assert_eq!(found(&world, "choice=undecided-by-me").await, [id.as_str()]);
    assert!(found(&world, "choice=undecided").await.is_empty());
}
