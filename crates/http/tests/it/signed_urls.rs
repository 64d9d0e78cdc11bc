//! Expiring URLs that open one private file without a key. In virtual time.

use axum::body::Body;
use axum::http::{Method, Request};
use serde_json::{Value, json};

use crate::teams::{add_key, revoke, text};
use crate::trash::{act, archived, public_status, studio};
use crate::world::{Answer, World};

const ORIGIN: &str = "https://network.example";

async fn request_url(world: &World, body: &Value) -> Answer {
    world.v1(Method::POST, "/v1/signed-urls", &[("host", "network.example")], body.to_string()).await
}

/// The signed URL without its origin. It is valid for a minute.
pub(crate) async fn sign(world: &World, file: &str) -> String {
    let response = request_url(world, &json!({ "file": file, "expires_in": 60 })).await;
    assert_eq!(
        (response.status, response.header("cache-control")),
        (200, "private, no-store"),
        "{}",
        response.text()
    );
    text(&response.json()["url"]).strip_prefix(ORIGIN).unwrap().to_owned()
}

pub(crate) async fn open(world: &World, url: &str) -> Answer {
    world.send(Request::get(url).header("origin", "https://shop.example").body(Body::empty()).unwrap()).await
}

fn splat_of(id: &str) -> String {
    format!("/v1/tasks/{id}/results/1/splat.spz")
}

#[tokio::test]
async fn au_5_a_signed_url_opens_its_file_from_any_origin_until_it_expires() {
    let world = studio(1).await;
    let url = sign(&world, &splat_of(&archived(&world, &[0.9]).await)).await;
    world.advance(59);
    let file = open(&world, &url).await;
    assert_eq!((file.status, &file.body[..]), (200, &[1][..]));
    assert_eq!(file.header("access-control-allow-origin"), "*");
    assert!(file.header("cache-control").starts_with("private"), "{:?}", file.headers);
    world.advance(1);
    let expired = open(&world, &url).await;
    assert!(expired.status == 403 && expired.text().contains("has expired"), "{}", expired.text());
}

#[tokio::test]
async fn au_5_a_signature_opens_nothing_else() {
    let world = studio(2).await;
    let (id, other) = (archived(&world, &[0.9, 0.8]).await, archived(&world, &[0.9, 0.8]).await);
    let url = sign(&world, &splat_of(&id)).await;
    for changed in [
        url.replace(&id, &other),
        url.replace("/results/1/", "/results/2/"),
        url.replace("splat.spz", "splat.ply"),
        url.replace("expires=1", "expires=2"),
        format!("{url}&link=1"),
        url[..url.len() - 2].to_owned(),
    ] {
        assert_eq!(public_status(&world, &changed).await, 403, "{changed}");
    }
    assert_eq!(public_status(&world, &url.replace("/results/1/splat.spz", "")).await, 401);
}

#[tokio::test]
async fn au_5_a_signed_url_ends_with_its_task_or_its_key() {
    let world = studio(1).await;
    let (deleted, kept) = (archived(&world, &[0.9]).await, archived(&world, &[0.9]).await);
    let (of_deleted, of_kept) =
        (sign(&world, &splat_of(&deleted)).await, sign(&world, &splat_of(&kept)).await);
    for (action, status) in [("/trash", 404), ("/restore", 200)] {
        act(&world, &deleted, action).await;
        assert_eq!(public_status(&world, &of_deleted).await, status, "{action}");
    }
    world.act(Method::DELETE, &deleted, "", "").await;
    assert_eq!(public_status(&world, &of_deleted).await, 404);

    assert_eq!(public_status(&world, &of_kept).await, 200);
    revoke(&world, &world.key).await;
    world.advance(5);
    let revoked = open(&world, &of_kept).await;
    assert!(revoked.status == 403 && revoked.text().contains("revoked"), "{}", revoked.text());
}

#[tokio::test]
async fn au_5_a_vote_that_renumbers_results_does_not_redirect_a_signed_url() {
    let world = studio(2).await;
    let id = archived(&world, &[0.1, 0.1]).await;
    let prefer = async |miner: &str| {
        let vote = json!({ "verdict": "prefer", "miner": miner }).to_string();
        world.v1(Method::POST, &format!("/v1/tasks/{id}/choice"), &[], vote).await
    };
    prefer("m2").await;
    let url = sign(&world, &splat_of(&id)).await;
    assert_eq!(open(&world, &url).await.body, [2]);
    world.act(Method::DELETE, &id, "/choice", "").await;
    prefer("m1").await;
    assert_eq!(world.get(&splat_of(&id)).await.body, [1]);
    assert_eq!(public_status(&world, &url).await, 404);
}

#[tokio::test]
async fn only_a_file_of_the_callers_task_is_signed() {
    let mut world = studio(1).await;
    let id = archived(&world, &[0.9]).await;
    let file = splat_of(&id);
    for (body, status, words) in [
        (json!({ "file": file, "expires_in": 0 }), 422, "from 1 to 604800"),
        (json!({ "file": file, "expires_in": 604_801 }), 422, "from 1 to 604800"),
        (json!({ "file": format!("/v1/tasks/{id}") }), 422, "a file's path"),
        (json!({ "file": file.replace("splat.spz", "mesh.fbx") }), 422, "mesh.glb"),
        (json!({ "file": file.replace("splat.spz", "mesh.glb?faces=500") }), 422, "`triangles`"),
        (json!({ "file": format!("{file}?expiresIn=5") }), 422, "no parameter `expiresIn`"),
        (json!({ "file": file.replace("/1/", "/2/") }), 404, "no such task or result"),
    ] {
        let response = request_url(&world, &body).await;
        assert!(response.status == status && response.text().contains(words), "{body}: {}", response.text());
    }
    world.key = add_key(&world, "a stranger", None).await;
    assert_eq!(request_url(&world, &json!({ "file": file })).await.status, 404);
}
