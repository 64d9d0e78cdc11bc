//! A team on every host, managed by `sn17 keys --url`.

use std::time::Duration;

use reqwest::Method;
use serde_json::json;

use crate::binary::stdout;
use crate::host::{Host, on_every_host};
use crate::server::{Answer, Server};

on_every_host!(tm_1_a_colleague_with_a_link_shares_the_teams_tasks_until_leaving);

/// Whatever one instance of a host remembers, another learns within this.
const KNOWN_WITHIN: Duration = Duration::from_secs(90);

async fn until(server: &Server, path: &str, status: u16) {
    let seen = async {
        while server.get(path).await.status != status {
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    };
    tokio::time::timeout(KNOWN_WITHIN, seen).await.unwrap_or_else(|_| panic!("never answered {status}"));
}

async fn tm_1_a_colleague_with_a_link_shares_the_teams_tasks_until_leaving(host: Host) {
    let mut server = host.without_miners(json!({})).await;
    let url = server.url.clone();
    let admin_key = server.admin_key.clone();
    let keys = |arguments: &[&str]| {
        stdout(&[&["keys", "--url", &url, "--admin-key", &admin_key], arguments].concat()).trim().to_owned()
    };
    let team = format!("props {}", server.now_ms());
    let outsider = server.api_key.clone();
    server.api_key = keys(&["add", "--owner", "ann"]);
    let id = server.add_task("a green chair").await;
    let task = format!("/v1/tasks/{id}");
    // So that no miner of another test gets it.
    let cancelled = server.ask(Method::POST, &format!("{task}/cancel")).send().await.unwrap();
    assert_eq!(cancelled.status(), 200);

    let link = keys(&["invite", "bo", "--team", &team]);
    let token = link.strip_prefix(&format!("{url}/#/login/")).unwrap();
    let moved = keys(&["move", &server.api_key, "--team", &team]);
    assert!(moved.ends_with("moved with it: 1"), "{moved}");

    let log_in = async || {
        let request = server.http.post(format!("{url}/v1/login")).json(&json!({ "token": token }));
        Answer::read(request.send().await.unwrap()).await.unwrap()
    };
    let mut answers = <[Answer; 2]>::from(tokio::join!(log_in(), log_in()));
    answers.sort_by_key(|answer| answer.status);
    assert_eq!([answers[0].status, answers[1].status], [200, 403]);
    assert!(answers[0].header("cache-control").contains("no-store"));
    answers[0].json()["key"].as_str().unwrap().clone_into(&mut server.api_key);
    assert_eq!(server.get("/v1/tasks").await.json()["tasks"][0]["id"], id);

    let replacement = keys(&["replace", &server.api_key]);
    until(&server, &task, 401).await;
    server.api_key = outsider;
    assert_eq!(server.get(&task).await.status, 404);
    server.api_key = replacement;
    assert_eq!(server.get(&task).await.status, 200);
    assert!(keys(&["list", "--teams"]).contains(&server.api_key[..8]));

    keys(&["move", &server.api_key, "--no-team"]);
    until(&server, &task, 404).await;
}
