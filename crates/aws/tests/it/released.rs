//! The table and the bucket that a release has written, served by this version.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use aws_sdk_dynamodb::types::AttributeValue;
use axum::Router;
use axum::body::{Body, Bytes};
use axum::http::Request;
use serde_json::{Value, json};
use sn17_app::{App, Host, KeySecret, Ports, PromptBook, sha256};
use sn17_aws::ledger::{DynamoLedger, LedgerOptions};
use sn17_aws::native;
use sn17_core::UnixMs;
use sn17_http::{AdminKey, HttpOptions};
use sn17_store::conformance::ManualClock;
use sn17_store::{Embedded, Options};
use sn17_wire::sr25519::Keypair;
use sn17_wire::ss58;
use sn17_wire::synapse::{self, Axon, Signing};
use tower::ServiceExt as _;

use crate::blobs::Strict;
use crate::dynamo::{self, Engine};

const API_KEY: &str = "e87c5cb7-49a1-49ea-8876-33acdcdab9c0";
const ADMIN_KEY: &str = "what the operators of the tests show at the door";
const VALIDATOR: &str = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";
const KEPT: &str = "01a2bf95-7f0f-78a5-aa33-3b9a6428b078";
const OPEN: &str = "01a2bf96-c063-7cc6-b1f9-28471e5b2a25";
/// A minute after it was saved. What it holds does not last for ever.
const NOW: UnixMs = UnixMs(1_798_510_720_000);

#[tokio::test]
async fn the_table_of_803c31f_opens_whole() {
    let (root, s3) = (tempfile::tempdir().unwrap(), Strict::start().await);
    sn17_test_support::fixtures::unpack_released("803c31f-aws", root.path());
    let router = loaded(root.path(), &s3).await;
    let get = async |path: &str| send(&router, Request::get(path), Vec::new()).await;

    for (path, file, member) in [
        (format!("/v1/tasks/{KEPT}"), "kept-task", ""),
        (format!("/v1/tasks/{OPEN}"), "open-task", ""),
        ("/duels".to_owned(), "duels", ""),
        ("/admin/standings?synthetic=true".to_owned(), "standings", "/miners"),
    ] {
        let (found, expected) =
            (parsed(&get(&path).await), read(root.path(), &format!("expected/{file}.json")));
        assert_contains(found.pointer(member).unwrap(), expected.pointer(member).unwrap(), &path);
    }
    let result = hex::encode(sha256(&get(&format!("/get_result?id={KEPT}")).await));
    assert_eq!(result, "de69960085250d4a7f61b7054d0f8697d1d2686bb0af81407c2e536266d48eb5");
    assert_eq!(parsed(&get("/v1/tasks").await)["tasks"].as_array().unwrap().len(), 2);
    assert!(String::from_utf8_lossy(&get("/s/yrw7c12bxjsqs17m").await).contains("a green cactus"));
    assert!(String::from_utf8_lossy(&get("/duels/gallery").await).contains("a blue glazed teapot"));
    let again = Request::post("/v1/tasks")
        .header("idempotency-key", "released-aws")
        .header("content-type", "application/json");
    let body = json!({ "prompt": "a green cactus", "seed": 7, "results": 2 }).to_string();
    assert_eq!(parsed(&send(&router, again, body.into()).await)["id"], KEPT);

    let seed = hex::decode(&read(root.path(), "wallets/a.key")["secretSeed"].as_str().unwrap()[2..]).unwrap();
    let keypair = &Keypair::from_mini_secret(&seed.try_into().unwrap());
    let history = parsed(&get(&format!("/v1/miners/{}", ss58::encode(&keypair.hotkey()))).await);
    assert_eq!(history["verdicts"].as_array().unwrap().len(), 2);
    let axon = Axon { ip: "127.0.0.1".to_owned(), port: 1, hotkey: ss58::decode(VALIDATOR).unwrap() };
    let signing =
        Signing { keypair, ip: "127.0.0.1", nonce: NOW.0 * 1_000_000, uuid: OPEN, randomness: [0; 32] };
    let pull = synapse::pull_task(&axon, &signing);
    let request = pull
        .headers
        .into_iter()
        .fold(Request::post(pull.path), |request, (name, value)| request.header(name, value));
    assert_eq!(parsed(&send(&router, request, pull.body).await)["task"]["id"], OPEN);
}

async fn loaded(root: &Path, s3: &Strict) -> Router {
    let (client, table) = (Engine::dynoxide().await.client(dynamo::http()), dynamo::table_name());
    dynamo::create_table(&client, &table).await;
    for line in fs::read_to_string(root.join("table.jsonl")).unwrap().lines() {
        let item = parsed(line.as_bytes());
        let item =
            item["Item"].as_object().unwrap().iter().map(|(name, value)| (name.clone(), attribute(value)));
        client.put_item().table_name(&table).set_item(Some(item.collect())).send().await.unwrap();
    }
    for object in read(root, "objects.json").as_array().unwrap() {
        let key = object["Key"].as_str().unwrap();
        let body = fs::read(root.join("bucket").join(key)).unwrap();
        s3.clients.s3().put_object().bucket(&s3.bucket).key(key).body(body.into()).send().await.unwrap();
    }
    let host = Host { now: Arc::new(|| NOW), ..native::host() };
    let options = LedgerOptions { shards: 4, ..LedgerOptions::new(&table) };
    let ports = Ports {
        ledger: Arc::new(DynamoLedger::new(client, options, host.clone(), s3.clients.sleep())),
        blobs: Arc::new(native::blobs(&s3.bucket, &s3.clients, &host)),
        queue: Arc::new(Embedded::memory(ManualClock::starting_at(NOW).clock(), Options::default()).unwrap()),
    };
    let policy = serde_json::from_value(read(root, "policy.json")).unwrap();
    let secret = KeySecret(sha256(read(root, "stack.json")["ApiKeySecret"].as_str().unwrap().as_bytes()));
    let app = App::new(ports, host, policy, ss58::decode(VALIDATOR).unwrap(), secret, PromptBook::default());
    let options = HttpOptions { admin_key: AdminKey::new(ADMIN_KEY.to_owned()), ..HttpOptions::default() };
    sn17_http::router(Arc::new(app), options)
}

fn attribute(value: &Value) -> AttributeValue {
    match value.as_object().unwrap().iter().next().unwrap() {
        (kind, Value::String(text)) if kind == "S" => AttributeValue::S(text.clone()),
        (kind, Value::String(number)) if kind == "N" => AttributeValue::N(number.clone()),
        other => panic!("{other:?}"),
    }
}

async fn send(router: &Router, request: axum::http::request::Builder, body: Vec<u8>) -> Bytes {
    let request =
        request.header("x-api-key", API_KEY).header("x-admin-key", ADMIN_KEY).body(Body::from(body));
    let (parts, body) = router.clone().oneshot(request.unwrap()).await.unwrap().into_parts();
    let body = axum::body::to_bytes(body, usize::MAX).await.unwrap();
    assert!(parts.status.is_success(), "{}: {body:?}", parts.status);
    body
}

/// Later versions may add members.
fn assert_contains(found: &Value, expected: &Value, at: &str) {
    match expected {
        Value::Object(members) => {
            members
                .iter()
                .for_each(|(name, value)| assert_contains(&found[name], value, &format!("{at}/{name}")));
        }
        Value::Array(items) => {
            assert_eq!(found.as_array().map(Vec::len), Some(items.len()), "{at}");
            items.iter().enumerate().for_each(|(index, item)| assert_contains(&found[index], item, at));
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {
            assert_eq!(found, expected, "{at}");
        }
    }
}

fn parsed(bytes: &[u8]) -> Value {
    serde_json::from_slice(bytes).unwrap()
}

fn read(root: &Path, file: &str) -> Value {
    parsed(&fs::read(root.join(file)).unwrap())
}
