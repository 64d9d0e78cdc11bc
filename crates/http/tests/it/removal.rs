//! The operator removes a person with all their keys, queued tasks and public links. In virtual time.

use axum::http::Method;
use serde_json::{Value, json};
use sn17_teams::model::spending::MicroUsd;

use crate::on_demand::{ask, deliver, pull, task};
use crate::teams::{add_key, found, operate, post, teams, text};
use crate::trash::{act, archived, public_status, studio};
use crate::world::World;

async fn remove(world: &World, person: &Value, dry_run: bool) -> Value {
    post(world, "keys/remove", &json!({ "person": person, "dry_run": dry_run })).await
}

/// The numbers of queued tasks, running tasks, public links, objects and colleagues' public links on all pages.
async fn remove_tasks(world: &World, person: &Value, dry_run: bool) -> [u64; 5] {
    let mut request = json!({ "person": person, "dry_run": dry_run });
    let mut sums = [0; 5];
    loop {
        let page = post(world, "keys/remove-tasks", &request).await;
        for (sum, field) in
            sums.iter_mut().zip(["queued", "running", "public_links", "objects", "other_public_links"])
        {
            *sum += page[field].as_u64().unwrap();
        }
        if page["next"].is_null() {
            return sums;
        }
        request["cursor"] = page["next"].clone();
    }
}

async fn is_valid(world: &World, key: &str) -> bool {
    world.app.authenticate(key).await.unwrap().is_some()
}

async fn shared_object(world: &World) -> String {
    let id = archived(world, &[0.9]).await;
    text(&act(world, &id, "/share").await["url"])
}

#[tokio::test]
async fn a_person_leaves_with_every_key_link_and_queued_task_and_paid_work_stays() {
    let mut world = studio(1).await;
    world.app.set_price("m1", Some(MicroUsd::price(0.25).unwrap())).await.unwrap();
    let anns_key = world.key.clone();
    let anns_link = shared_object(&world).await;
    let laptop = add_key(&world, "Bo", Some("props")).await;
    let phone = add_key(&world, "bo", Some("props")).await;
    post(&world, "keys/invite", &json!({ "owner": "Bo", "team": "props", "valid_secs": 3600 })).await;

    world.key.clone_from(&laptop);
    let bos_link = shared_object(&world).await;
    let running = ask(&world, 1).await;
    world.advance(1);
    pull(&world, 1).await.unwrap();
    world.key.clone_from(&phone);
    let queued = ask(&world, 1).await;
    let version = world.act(Method::POST, &queued, "/again", "{}").await.json();
    world.key = anns_key;
    let anns_task = ask(&world, 1).await;

    let bo = json!({ "owner": "Bo" });
    let planned = remove(&world, &bo, true).await;
    assert_eq!([&planned["keys"], &planned["links"]].map(|list| list.as_array().unwrap().len()), [2, 1]);
    assert_eq!(remove_tasks(&world, &bo, true).await, [2, 1, 1, 1, 1]);
    assert!(is_valid(&world, &laptop).await && public_status(&world, &bos_link).await == 200);

    assert_eq!(remove(&world, &bo, false).await["keys"], planned["keys"]);
    assert_eq!(remove_tasks(&world, &bo, false).await, [2, 1, 1, 1, 1]);
    assert!(!is_valid(&world, &laptop).await && !is_valid(&world, &phone).await);
    assert_eq!([public_status(&world, &bos_link).await, public_status(&world, &anns_link).await], [404, 200]);
    assert_eq!(found(&world, "status=queued").await, [anns_task]);
    let asset = world.read_v1(&format!("/v1/assets/{}", text(&version["asset"]))).await.json();
    assert_eq!(asset["status"], "cancelled");

    deliver(&world, 1, &running, 0.9).await;
    assert_eq!(task(&world, &running).await["status"], "succeeded");
    let teams = teams(&world).await;
    assert_eq!(teams["links"], json!([]));
    assert_eq!(teams["revoked"][0]["cost"], json!({ "calls": 2, "usd": 0.5 }));
    assert_eq!(remove(&world, &bo, false).await["keys"], json!([]));
    assert_eq!(remove_tasks(&world, &bo, false).await, [0, 0, 0, 2, 1]);
}

#[tokio::test]
async fn a_name_in_two_teams_needs_a_team() {
    let mut world = studio(1).await;
    let in_props = world.key.clone();
    let kept = ask(&world, 1).await;
    let in_sets = add_key(&world, "Ann", Some("sets")).await;
    let alone = add_key(&world, "Ann", None).await;
    for key in [&in_sets, &alone] {
        world.key.clone_from(key);
        ask(&world, 1).await;
    }
    for (person, status, words) in [
        (json!({ "owner": "Ann" }), 409, "outside any team and in the team props and in the team sets"),
        (json!({ "owner": "Anne" }), 404, "belongs to Anne"),
        (json!({ "owner": "Ann", "team": "lights" }), 404, "belongs to Ann"),
        (json!({ "owner": "Ann", "team": "sets", "all_teams": true }), 400, "only one of"),
    ] {
        let response = operate(&world, Method::POST, "keys/remove", &json!({ "person": person })).await;
        assert!(response.status == status && response.text().contains(words), "{}", response.text());
    }
    assert_eq!(remove_tasks(&world, &json!({ "owner": "Ann", "all_teams": true }), true).await[0], 3);

    for (person, unreachable) in [
        (json!({ "owner": "Ann", "team": "Sets" }), "team"),
        (json!({ "owner": "Ann", "no_team": true }), "key"),
    ] {
        assert_eq!(remove(&world, &person, false).await["unreachable"][0]["of"], unreachable);
        assert_eq!(remove_tasks(&world, &person, false).await[0], 1);
    }
    assert!(!is_valid(&world, &in_sets).await && !is_valid(&world, &alone).await);
    world.key = in_props;
    assert_eq!(found(&world, "status=queued").await, [kept]);
}

#[tokio::test]
async fn more_than_a_page_of_tasks_is_cancelled_also_in_a_former_team() {
    let mut world = studio(1).await;
    let unlimited = json!({ "owner": "Bo", "team": "props", "hourly": 0, "daily": 0 });
    let bos_key = text(&post(&world, "keys", &unlimited).await["key"]);
    let anns_key = std::mem::replace(&mut world.key, bos_key);
    for _ in 0..101 {
        world.advance(1);
        ask(&world, 1).await;
    }
    post(&world, "keys/move", &json!({ "key": world.key, "team": null })).await;

    let bo = json!({ "owner": "Bo" });
    remove(&world, &bo, false).await;
    assert_eq!(remove_tasks(&world, &bo, false).await[0], 101);
    world.key = anns_key;
    assert!(found(&world, "status=queued").await.is_empty());
}
