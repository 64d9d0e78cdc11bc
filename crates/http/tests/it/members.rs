//! Invitations, and miners with names.

mod keys;

use axum::body::Body;
use axum::http::Request;
use sn17_app::{MemberError, MemberRejection};
use sn17_core::state::{Block, Neuron, Roster};
use sn17_wire::members::{JoinLink, JoinRequest};

use crate::world::{ADMIN_KEY, World, miner, validator, world};

async fn invite(world: &World) -> JoinLink {
    let secret = hex::decode(world.app.invite("ann", 60).await.unwrap().secret).unwrap();
    JoinLink::new(String::new(), validator(), "ann".to_owned(), secret.try_into().unwrap())
}

async fn check_join(world: &World, link: &JoinLink, guest: u8, status: u16, words: &str) {
    let body = serde_json::to_vec(&JoinRequest::new(link, &miner(guest), [1; 32])).unwrap();
    let answer = world.send(Request::post("/join").body(Body::from(body)).unwrap()).await;
    assert!(answer.status == status && answer.text().contains(words), "{} {}", answer.status, answer.text());
    assert_eq!(world.app.figures(miner(guest).hotkey()).await.unwrap().is_some(), status == 200);
}

fn neuron(uid: u16) -> Neuron {
    Neuron { uid, hotkey: miner(1).hotkey(), coldkey: None, stake: 0.0, incentive: 0.0 }
}

#[tokio::test]
async fn au_3_a_link_admits_one_hotkey_until_that_is_removed() {
    let world = world().await;
    let expired = invite(&world).await;
    world.advance(60);
    check_join(&world, &expired, 7, 403, "expired").await;
    let (replaced, link) = (invite(&world).await, invite(&world).await);
    let mut foreign = link.clone();
    foreign.validator = miner(9).hotkey();
    world.advance(59);
    check_join(&world, &replaced, 7, 403, "replaced").await;
    check_join(&world, &foreign, 7, 403, "a different network").await;
    check_join(&world, &link, 7, 200, "ann").await;
    world.advance(3600);
    check_join(&world, &link, 8, 403, "only once").await;
    check_join(&world, &link, 7, 200, "ann").await;
    assert!(matches!(
        world.app.invite("ann", 60).await,
        Err(MemberError::Rejected(MemberRejection::NameTaken(_)))
    ));
    world.app.remove_member("ann").await.unwrap();
    check_join(&world, &link, 7, 403, "removed").await;
}

#[tokio::test]
async fn only_the_operator_invites_and_for_30_days_at_most() {
    let world = world().await;
    for (key, secs, status) in
        [("wrong", 1, 401), (ADMIN_KEY, 0, 400), (ADMIN_KEY, 2_592_000, 200), (ADMIN_KEY, 2_592_001, 400)]
    {
        let body = Body::from(format!(r#"{{"name": "ann", "valid_secs": {secs}}}"#));
        let request = Request::post("/admin/invitations").header("x-admin-key", key).body(body).unwrap();
        assert_eq!(world.send(request).await.status, status);
    }
}

#[tokio::test]
async fn a_guest_outlasts_a_metagraph_that_takes_its_uid_but_not_the_chain() {
    let world = world().await;
    let link = invite(&world).await;
    check_join(&world, &link, 7, 200, "ann").await;
    let task = world.pull(&miner(7)).await;
    world.app.apply_roster(vec![neuron(0)]).await.unwrap();
    assert_eq!(world.app.roster().await.unwrap()[1], Neuron { hotkey: miner(7).hotkey(), ..neuron(1) });
    assert_eq!(world.pull(&miner(7)).await, task);
    let chain = |made_at, _| async move {
        Ok::<_, ()>(Roster { neurons: vec![neuron(0)], block: Some(Block { made_at, number: 1 }) })
    };
    world.app.refresh_roster(chain).await.unwrap();
    check_join(&world, &link, 7, 409, "chain").await;
}
