//! A member keeps its identity when its key is replaced.

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use sn17_app::Invitation;
use sn17_core::policy::Policy;
use sn17_core::ss58;
use sn17_teams::model::spending::MicroUsd;
use sn17_wire::members::{JoinLink, JoinRequest};

use crate::on_demand::{PROMPT, ask, deliver, present, pull, task};
use crate::parking::take_and_park;
use crate::world::{ADMIN_KEY, Answer, World, miner, validator};

async fn admin(world: &World, path: &str, body: &Value) -> Answer {
    let request = Request::post(path).header("x-admin-key", ADMIN_KEY);
    world.send(request.body(Body::from(body.to_string())).unwrap()).await
}

fn address(number: u8) -> String {
    ss58::encode(&miner(number).hotkey())
}

async fn replace(world: &World, name: &str, number: u8) -> Answer {
    admin(world, "/admin/miners", &json!({ "name": name, "hotkey": address(number), "again": true })).await
}

async fn invite_again(world: &World) -> Invitation {
    let body = json!({ "name": "m1", "valid_secs": 60, "again": true });
    serde_json::from_value(admin(world, "/admin/invitations", &body).await.json()).unwrap()
}

async fn join(world: &World, invitation: &Invitation, number: u8) -> u16 {
    let secret = hex::decode(&invitation.secret).unwrap().try_into().unwrap();
    let link = JoinLink::new(String::new(), validator(), invitation.name.clone(), secret);
    let body = serde_json::to_vec(&JoinRequest::new(&link, &miner(number), [1; 32])).unwrap();
    world.send(Request::post("/join").body(Body::from(body)).unwrap()).await.status
}

/// Which of the keys 1, 7 and 8 the network accepts.
async fn working_keys(world: &World) -> Vec<u8> {
    let mut working = Vec::new();
    for number in [1, 7, 8] {
        let response = world.send_synapse(world.submit_request(&miner(number), "", "", &[])).await;
        working.extend((!response.text().contains("Unrecognized hotkey")).then_some(number));
    }
    working
}

#[tokio::test]
async fn a_new_key_finishes_the_old_keys_task_under_the_same_identity() {
    let world = present(1).await;
    world.app.set_price("m1", Some(MicroUsd::price(0.4).unwrap())).await.unwrap();
    let id = ask(&world, 1).await;
    assert_eq!(pull(&world, 1).await.as_ref(), Some(&id));

    assert_eq!(replace(&world, "m1", 7).await.status, 200);
    assert_eq!((pull(&world, 1).await, pull(&world, 7).await), (None, Some(id.clone())));
    assert_eq!(world.send_synapse(world.submit_request(&miner(1), &id, PROMPT, &[1])).await.status, 403);
    deliver(&world, 7, &id, 0.9).await;

    assert_eq!(task(&world, &id).await["status"], "succeeded");
    let list = world.app.miner_list().await.unwrap();
    let [row] = &list.ranking.rows[..] else { panic!("{list:?}") };
    assert_eq!((&row.hotkey, row.work.as_ref().unwrap().tasks), (&address(1), 1));
    assert_eq!(list.costs[&address(1)].usd_per_call, Some(0.4));
    assert_eq!(working_keys(&world).await, [7]);
}

#[tokio::test]
async fn au_3_a_new_link_replaces_the_key_once_and_only_in_time() {
    let world = present(1).await;
    let plain = admin(&world, "/admin/invitations", &json!({ "name": "m1", "valid_secs": 60 })).await;
    assert!(plain.status == 409 && plain.text().contains("--again"), "{}", plain.text());
    let expired = invite_again(&world).await;
    world.advance(60);
    assert_eq!((join(&world, &expired, 7).await, working_keys(&world).await), (403, vec![1]));

    let first = invite_again(&world).await;
    world.advance(59);
    assert_eq!([join(&world, &first, 7).await, join(&world, &first, 8).await], [200, 403]);
    let second = invite_again(&world).await;
    assert_eq!((join(&world, &first, 7).await, working_keys(&world).await), (200, vec![7]));
    assert_eq!(
        [join(&world, &second, 7).await, join(&world, &second, 1).await],
        [403; 2],
        "an old key is no new key"
    );
    assert_eq!([join(&world, &second, 8).await, join(&world, &first, 7).await], [200, 403]);
    assert_eq!(working_keys(&world).await, [8]);
    replace(&world, "m1", 1).await;
    assert_eq!((join(&world, &second, 8).await, working_keys(&world).await), (403, vec![1]));
}

#[tokio::test]
async fn a_key_signs_for_one_miner() {
    let world = present(2).await;
    assert_eq!([replace(&world, "m1", 2).await.status, replace(&world, "m3", 7).await.status], [409, 404]);
    replace(&world, "m1", 7).await;
    assert_eq!([replace(&world, "m2", 7).await.status, replace(&world, "m2", 1).await.status], [409, 409]);
    assert!(world.app.add_member("m3", miner(7).hotkey()).await.is_err());
}

#[tokio::test]
async fn a_replaced_key_stays_so_after_a_rename_a_metagraph_and_a_change_of_policy() {
    let world = present(1).await;
    replace(&world, "m1", 7).await;
    world.app.rename_member("m1", "ann").await.unwrap();
    world
        .app
        .apply_roster(vec![sn17_core::state::Neuron { hotkey: miner(2).hotkey(), ..super::neuron(0) }])
        .await
        .unwrap();
    let world = world.restarted(&Policy::default()).await;
    assert_eq!((pull(&world, 1).await.is_some(), pull(&world, 7).await.is_some()), (false, true));
    assert_eq!(working_keys(&world).await, [7]);
}

#[tokio::test]
async fn a_removed_miners_key_does_not_sign_for_a_later_miner() {
    let world = present(1).await;
    replace(&world, "m1", 7).await;
    world.app.remove_member("m1").await.unwrap();
    assert!(working_keys(&world).await.is_empty());
    world.app.add_member("m1", miner(1).hotkey()).await.unwrap();
    assert_eq!(working_keys(&world).await, [1]);
    world.app.adopt_keyless_member("m1").await.unwrap();
    assert!(working_keys(&world).await.is_empty());
}

#[tokio::test]
async fn a_keyless_member_keeps_its_identity_until_and_after_it_gets_a_key() {
    let world = present(1).await;
    replace(&world, "m1", 7).await;
    let identity = miner(1).hotkey();
    assert_eq!(world.app.keyless_member("m1").await.unwrap(), None);
    assert_eq!(world.app.adopt_keyless_member("m1").await.unwrap(), identity);
    assert_eq!(
        (world.app.keyless_member("m1").await.unwrap(), working_keys(&world).await),
        (Some(identity), vec![])
    );

    let invitation = invite_again(&world).await;
    assert_eq!(world.app.adopt_keyless_member("m1").await.unwrap(), identity);
    assert_eq!((join(&world, &invitation, 8).await, working_keys(&world).await), (200, vec![8]));
    assert_eq!(world.app.keyless_member("m1").await.unwrap(), None);

    let new = world.app.adopt_keyless_member("meshy").await.unwrap();
    assert_eq!(world.app.adopt_keyless_member("meshy").await.unwrap(), new);
    assert!(world.app.figures(new).await.unwrap().is_some());
}

#[tokio::test]
async fn the_operator_is_told_of_parked_paid_jobs() {
    let world = present(1).await;
    assert_eq!(invite_again(&world).await.paid_jobs, None);
    let ids = world.queue(1).await;
    take_and_park(&world, &ids[0]).await;
    assert_eq!(invite_again(&world).await.paid_jobs.unwrap().tasks, [ids[0].parse().unwrap()]);
    assert_eq!(
        replace(&world, "m1", 7).await.json()["paid_jobs"],
        json!({ "tasks": ids, "in_stack": false })
    );
}

#[tokio::test]
async fn a_removal_names_the_open_paid_jobs_of_a_stacks_generator() {
    let world = present(1).await;
    let ids = world.queue(1).await;
    take_and_park(&world, &ids[0]).await;
    world.app.adopt_keyless_member("m1").await.unwrap();
    world.app.adopt_keyless_member("m2").await.unwrap();
    let paid_jobs = json!({ "tasks": ids, "in_stack": true });
    assert_eq!(remove(&world, "m2").await, json!({ "name": "m2" }));
    assert_eq!(remove(&world, "m1").await, json!({ "name": "m1", "paid_jobs": paid_jobs }));
}

async fn remove(world: &World, name: &str) -> Value {
    let request = Request::delete(format!("/admin/miners/{name}")).header("x-admin-key", ADMIN_KEY);
    world.send(request.body(Body::empty()).unwrap()).await.json()
}
