//! A named miner gets a new key, and keeps its identity.

use reqwest::Method;
use serde_json::{Value, json};
use sn17_splat::procedural::Quality;
use sn17_wire::members::{JoinLink, JoinRequest};

use crate::host::{Host, on_every_host};
use crate::miner::Miner;
use crate::payload;
use crate::server::Server;

on_every_host!(a_miner_keeps_its_identity_with_a_new_link_or_a_new_hotkey);

async fn a_miner_keeps_its_identity_with_a_new_link_or_a_new_hotkey(host: Host) {
    let server = host.mining(0).await;
    let [first, second, third] = [(); 3].map(|()| server.stranger());
    let name = &first.address()[..20];
    operate(&server, "/admin/miners", json!({ "name": name, "hotkey": first.address() })).await;
    let task = first.task(&server).await;

    join_again(&server, name, &second).await;
    assert_eq!((first.pull(&server).await.task(), second.task(&server).await), (None, task.clone()));

    operate(&server, "/admin/miners", json!({ "name": name, "hotkey": third.address(), "again": true }))
        .await;
    let splat = payload::composed("a lamp", Quality::Intact);
    for replaced in [&first, &second] {
        assert_eq!(replaced.submit_once(&server, &task, &[]).await.status, 403);
    }
    let no_task = crate::miner::Task { id: String::new(), prompt: String::new() };
    let verdict = third.submit(&server, &task, &splat).await;
    assert_eq!((verdict.message(), verdict.header("x-sn17-identity")), ("Success", &*first.address()));
    let refusal = third.submit_once(&server, &no_task, &[]).await;
    assert_eq!((refusal.status, refusal.header("x-sn17-identity")), (403, &*first.address()));
    assert_eq!(first.submit_once(&server, &task, &splat).await.status, 403, "the old key stays replaced");

    let removed = server.operate(Method::DELETE, &format!("/admin/miners/{name}"), &Value::Null).await;
    assert_eq!((removed.status, third.pull(&server).await.task()), (200, None));
}

async fn operate(server: &Server, path: &str, body: Value) -> Value {
    let response = server.operate(Method::POST, path, &body).await;
    assert_eq!(response.status, 200, "{}", response.text());
    response.json()
}

async fn join_again(server: &Server, name: &str, miner: &Miner) {
    let invitation =
        operate(server, "/admin/invitations", json!({ "name": name, "valid_secs": 600, "again": true }))
            .await;
    let secret = u128::from_str_radix(invitation["secret"].as_str().unwrap(), 16).unwrap().to_be_bytes();
    let link = JoinLink::new(String::new(), server.validator, name.to_owned(), secret);
    let request = serde_json::to_value(JoinRequest::new(&link, &miner.keypair, [1; 32])).unwrap();
    let joined = server.post("/join", &request).await;
    assert_eq!(joined.status, 200, "{}", joined.text());
}
