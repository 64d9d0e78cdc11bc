//! Validators of other networks.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use sn17_core::{UnixMs, ss58};
use sn17_wire::validators::{GetTasks, Proof};

use crate::host::{Host, on_every_host};
use crate::miner::Miner;
use crate::payload;
use crate::server::{Answer, Server};

on_every_host!(tk_1_a_validator_takes_a_clients_task_and_its_result_comes_back);

/// A new validator is known within this.
const KNOWN_WITHIN: Duration = Duration::from_secs(120);

fn proof(server: &Server, validator: &Miner) -> Proof {
    Proof::sign(&validator.keypair, UnixMs(server.now_ms()), [3; 32])
}

/// Asks for tasks; none if the validator is not known yet.
async fn tasks(server: &Server, validator: &Miner) -> Option<Value> {
    let request = GetTasks { proof: proof(server, validator), requested_task_count: 50 };
    let answer = server.post("/get_tasks", &serde_json::to_value(&request).unwrap()).await;
    assert!(matches!(answer.status, 200 | 401), "{} {}", answer.status, answer.text());
    (answer.status == 200).then(|| answer.json())
}

async fn tk_1_a_validator_takes_a_clients_task_and_its_result_comes_back(host: Host) {
    let server = host.with_clients(1, json!({ "tasks": { "organic_route": "both" } })).await;
    let validator = server.stranger();
    assert_eq!(tasks(&server, &validator).await, None, "it has no stake");
    let neuron = json!({ "uid": server.free_uid(), "hotkey": validator.address(), "stake": 20_000.0 });
    server.admit_neuron(neuron).await;
    let started = Instant::now();
    while tasks(&server, &validator).await.is_none() {
        assert!(started.elapsed() < KNOWN_WITHIN, "it is not known");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }

    let id = server.add_task("a marble lighthouse").await;
    server.script(&validator, json!({ "score": 0.9 })).await;
    let lent = tasks(&server, &validator).await.unwrap();
    let expected = json!({ "id": id, "prompt": "a marble lighthouse" });
    assert!(lent["tasks"].as_array().unwrap().contains(&expected), "{lent}");
    let gateway = &lent["gateways"][0];
    assert!(gateway["node_id"].is_u64() && gateway["http_port"].is_u64(), "{gateway}");
    assert_ne!(gateway["domain"], "", "{gateway}");

    let (splat, maker, proof) = (payload::robot(), server.miner(1), proof(&server, &validator));
    let form = reqwest::multipart::Form::new()
        .text("id", id.clone())
        .text("signature", proof.signature)
        .text("timestamp", proof.timestamp)
        .text("validator_hotkey", proof.validator_hotkey)
        .text("status", "success")
        .text("miner_hotkey", maker.address())
        .part("asset", reqwest::multipart::Part::bytes(splat.clone()))
        .text("score", "0.86");
    let answer =
        Answer::read(server.request("/add_result").multipart(form).send().await.unwrap()).await.unwrap();
    assert_eq!((answer.status, answer.text().as_str()), (200, "Ok"));
    let status = server.ended(&id).await;
    assert_eq!((&status["status"], &status["miner_uid"]), (&json!("Success"), &json!(maker.number)));
    assert_eq!(status["miner_hotkey"], ss58::encode(&maker.keypair.hotkey()));
    assert!(server.get(&format!("/get_result?id={id}")).await.body == splat);
}
