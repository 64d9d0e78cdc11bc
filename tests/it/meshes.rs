//! The mesh of a result, on every host.

use futures_util::future::join_all;
use reqwest::Method;
use serde_json::json;
use sn17_splat::procedural::{Quality, object};

use crate::formats::succeeded;
use crate::host::{Host, on_every_host};
use crate::payload;
use crate::server::{Answer, client};

on_every_host!(a_mesh_is_made_when_it_is_asked_for_and_kept);

async fn a_mesh_is_made_when_it_is_asked_for_and_kept(host: Host) {
    let policy = json!({ "tasks": { "copies": 2, "first_result_secs": 1 } });
    let server = host.with_clients(1, policy).await;
    let id = succeeded(&server, &payload::encoded(&object("a red chair", Quality::Intact, 1))).await;
    let path = format!("/v1/tasks/{id}/results/1/mesh.glb");
    let request = server.ask(Method::GET, &path).build().unwrap();
    let fetch =
        async || Answer::read(client().execute(request.try_clone().unwrap()).await.unwrap()).await.unwrap();
    let made = join_all([fetch(), fetch()]).await;
    assert!(made[0].body.starts_with(b"glTF") && made[0].body == made[1].body, "{}", made[0].status);

    let kept = server.get(&path).await;
    assert_eq!((kept.status, kept.header("content-type")), (200, "model/gltf-binary"));
    assert!(kept.body == made[0].body);
    let deleted = server.ask(Method::DELETE, &format!("/v1/tasks/{id}")).send().await.unwrap();
    assert_eq!((deleted.status().as_u16(), server.get(&path).await.status), (204, 404));
}
