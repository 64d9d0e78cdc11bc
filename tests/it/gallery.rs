//! What a visitor without a key is shown, on every host: the page, the gallery, and oEmbed of a shared page.

use reqwest::Method;
use serde_json::{Value, json};
use sn17_core::ledger::Write;
use sn17_core::state::{Duel, DuelNonce, Entry, Item, Key, ModelSet, Prompt};
use sn17_splat::{Export, Limits};
use sn17_store::conformance::samples;
use sn17_test_support::judge_server::{ModelServer, greener};

use crate::deployed::until;
use crate::deployment::Deployment;
use crate::duels::meet;
use crate::host::{Host, on_every_host};
use crate::miner::{Miner, Task};
use crate::payload;
use crate::server::{Answer, Server, Setup};

on_every_host!(anybody_may_turn_the_winner_of_a_duel, a_shared_page_has_oembed_until_it_is_taken_back);

/// A browser's request without any key.
async fn visit(server: &Server, path: &str) -> Answer {
    let request = server.http.get(format!("{}{path}", server.url)).header("accept", "text/html");
    Answer::read(request.send().await.unwrap()).await.unwrap()
}

async fn hand_in(server: &Server, miner: &Miner, task: &Task, splat: &[u8]) {
    server.script(miner, json!({ "score": 0.9 })).await;
    assert_eq!(miner.submit(server, task, splat).await.message(), "Success");
}

async fn anybody_may_turn_the_winner_of_a_duel(host: Host) {
    // The hosts' runs share a table, and the gallery shows a file once.
    let mut robot = sn17_splat::decode(&payload::robot(), &Limits::default()).unwrap();
    for (colour, byte) in robot.colors.iter_mut().zip(std::process::id().to_le_bytes()) {
        *colour = [byte >> 4, byte & 15, 0].map(|digit| f32::from(digit) / 16.0);
    }
    let splat = payload::encoded(&robot);
    let judge = ModelServer::start(([127, 0, 0, 1], 0).into(), None, greener).await.unwrap();
    let (server, task) = match host.deployment() {
        Some(deployment) => won_in_the_table(host, deployment, &splat).await,
        None => won_by_default(&judge, &splat).await,
    };
    assert!(visit(&server, "/").await.text().contains("<title>sn17</title>"));
    let winner = listed(&server, &server.miner(1)).await;
    assert_eq!(winner["prompt"], task.prompt.as_str());
    let file = visit(&server, winner["unpacked"].as_str().unwrap()).await;
    assert_eq!(file.status, 200, "{}", file.text());
    assert!(file.body == Export::Unpacked.convert(splat, &Limits::default()).unwrap());
    assert_eq!(visit(&server, "/duels/gallery/1/unpacked.spz").await.status, 404);
}

/// A network whose first miner has won a duel, because the second one has made nothing.
async fn won_by_default(judge: &ModelServer, splat: &[u8]) -> (Server, Task) {
    let policy = json!({
        "miners": { "cooldown_secs": 0, "throttle_secs": 0 },
        "duels": { "start_delay_secs": 0 },
        "fair_play": { "passes_allowed": 1_000_000 },
    });
    let arguments = vec!["--simulate".into(), "--judge-url".into(), judge.url()];
    let server = Server::start(Setup { miners: 2, policy, arguments, ..Setup::default() }).await;
    let miners = [server.miner(1), server.miner(2)];
    let task = meet(&server, &miners).await;
    hand_in(&server, &miners[0], &task, splat).await;
    assert_eq!(miners[1].submit(&server, &task, b"").await.status, 200);
    (server, task)
}

/// A deployment draws its pairs among all tests' miners, so the duel is written around a result that was really submitted.
async fn won_in_the_table(host: Host, deployment: &Deployment, splat: &[u8]) -> (Server, Task) {
    let server = host.mining(1).await;
    let miner = server.miner(1);
    let task = miner.task(&server).await;
    hand_in(&server, &miner, &task, splat).await;
    let app = deployment.outputs.worker.app().await;
    let now = app.now();
    let (prompt, state) = (Prompt::Text(task.prompt.clone()), samples::judged(now));
    let mut duel = Duel { task: task.id.parse().unwrap(), prompt, state, ..samples::duel(now) };
    duel.left.hotkey = miner.keypair.hotkey();
    duel.left.entry =
        Entry::Delivered { score: 0.9, sha256: [1; 32], synthetic: true, models: ModelSet::Synthetic };
    // Other tests write duels with the present as their nonce.
    for nonce in (now.secs() - 70..now.secs() - 60).map(DuelNonce) {
        let write = Write::create(Key::Duel(nonce), Item::Duel(duel.clone()), Some(now.plus_secs(3600)));
        if samples::commit(&*app.ports().ledger, now, vec![write]).await.is_ok() {
            return (server, task);
        }
    }
    panic!("the duel cannot be written");
}

/// The miner's entry in the gallery, once it has one.
async fn listed(server: &Server, miner: &Miner) -> Value {
    let mut found = None;
    until("the winner is in the gallery", async || {
        let gallery = visit(server, "/duels/gallery").await;
        assert_eq!(gallery.status, 200, "{}", gallery.text());
        let winners = gallery.json()["winners"].as_array().unwrap().clone();
        found = winners.into_iter().find(|winner| winner["hotkey"] == miner.address());
        found.is_some()
    })
    .await;
    found.unwrap()
}

async fn a_shared_page_has_oembed_until_it_is_taken_back(host: Host) {
    let server = host.with_clients(1, json!({ "tasks": { "first_result_secs": 1 } })).await;
    let created =
        server.post("/v1/tasks", &json!({ "prompt": "a copper kettle", "results": 1 })).await.json();
    let id = created["id"].as_str().unwrap();
    server.miners_know_of(&[id]).await;
    let miner = server.miner(1);
    hand_in(&server, &miner, &miner.task(&server).await, &payload::robot()).await;
    server.ended(id).await;
    let share = format!("/v1/tasks/{id}/share");
    let shared = server.post(&share, &json!({})).await.json();
    let url = shared["url"].as_str().unwrap();

    let page = visit(&server, &url[url.find("/s/").unwrap()..]).await.text();
    assert!(
        page.contains("Make your own") && page.contains(shared["expires_at"].as_str().unwrap()),
        "{page}"
    );
    let discovered = &page[page.find("/oembed?").unwrap()..];
    let discovered = discovered.split('"').next().unwrap().replace("&amp;", "&");
    let oembed = visit(&server, &discovered).await.json();
    assert_eq!((&oembed["title"], &oembed["html"]), (&json!("a copper kettle"), &shared["embed"]));
    assert!(!visit(&server, "/duels/gallery").await.text().contains("copper kettle"), "it is a client's");

    assert_eq!(server.ask(Method::DELETE, &share).send().await.unwrap().status(), 204);
    assert_eq!(visit(&server, &discovered).await.status, 404);

    // The operator can take it down too, and its owner cannot share it again then.
    let shared = server.post(&share, &json!({})).await.json();
    let name = shared["url"].as_str().unwrap().rsplit('/').next().unwrap();
    let remove = async |name: &str| {
        server.operate(Method::DELETE, &format!("/admin/tasks/{name}"), &Value::Null).await
    };
    assert_eq!(remove(name).await.json()["task"], id);
    assert_eq!(visit(&server, &format!("/s/{name}")).await.status, 404);
    assert_eq!([server.post(&share, &json!({})).await.status, remove(id).await.status], [404; 2]);
}
