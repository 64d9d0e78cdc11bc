//! Data folders that released versions have written, opened by this one.

use std::sync::Arc;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use sn17_app::{App, KeySecret, Ports, PromptBook, sha256};
use sn17_core::ss58;
use sn17_store::{Embedded, FolderBlobs, FolderOptions, Options};
use sn17_wire::sr25519::Keypair;
use tempfile::TempDir;

use crate::world::{World, clock_at, host, options};

/// Of the release: the key of its client, and tasks of that.
const KEY: &str = "7c116504-ee21-4ae1-8b46-dc98a14af4be";
const FINISHED: [(&str, &str); 2] = [
    (
        "01a2922e-3a40-736e-8218-9c2cab9cdfd9",
        "dde132835cf7b761634c3649bdf5e9ac1eb0f25004518b3a1c77ff6c959bca08",
    ),
    (
        "01a2922e-74e2-7d07-8580-7a0d5e6b4de4",
        "16ac9c50c8a26b476e236e3aabbe78a8b4875c5fe2dccea86323f5b318b7ed9a",
    ),
];
const OPEN: &str = "01a2922e-9c0c-70b2-8e66-0ccde20c07c4";
/// When it had been stopped, in Unix milliseconds. What it stored does not last for ever.
const STOPPED_MS: u64 = 1_797_748_920_000;

/// The network of a released data folder, when it had been stopped, and its unpacked files.
async fn open(release: &str, key: &str, stopped_ms: u64) -> (World, TempDir) {
    let root = tempfile::tempdir().unwrap();
    sn17_test_support::fixtures::unpack_released(release, root.path());
    let read = |file: &str| std::fs::read_to_string(root.path().join(file)).unwrap();

    let (now, clock) = clock_at(stopped_ms);
    let data = root.path().join("data");
    let store = Embedded::open(&data.join("ledger"), clock.clone(), Options::default()).unwrap();
    store.verify().await.unwrap();
    let blobs = FolderBlobs::open(&data.join("blobs"), FolderOptions::default()).unwrap();
    let ports =
        Ports { ledger: Arc::new(store.clone()), blobs: Arc::new(blobs), queue: Arc::new(store.clone()) };
    let policy = serde_json::from_str(&read("policy.json")).unwrap();
    let validator = ss58::decode(read("data/validator-hotkey").trim()).unwrap();
    let secret = hex::decode(read("data/api-key-secret").trim()).unwrap().try_into().unwrap();
    let app = App::new(ports, host(clock), policy, validator, KeySecret::new(secret), PromptBook::default());
    (World::of(app, options(), key.to_owned(), store, now), root)
}

#[tokio::test]
async fn a_data_folder_of_format_2_opens_whole() {
    let (world, root) = open("b20ec55", KEY, STOPPED_MS).await;
    for (task, hash) in FINISHED {
        let status = world.get(&format!("/get_status?id={task}")).await;
        assert_eq!((status.status, &status.json()["status"]), (200, &json!("Success")));
        let result = world.get(&format!("/get_result?id={task}")).await;
        assert_eq!((result.status, hex::encode(sha256(&result.body)).as_str()), (200, hash));
    }

    let listed = world.get("/v1/tasks").await.json();
    let listed: Vec<&str> =
        listed["tasks"].as_array().unwrap().iter().map(|task| task["id"].as_str().unwrap()).collect();
    assert_eq!(listed, [OPEN, FINISHED[1].0, FINISHED[0].0], "its tasks are in the list that is new since");

    let standings = world.standings("GET", "/admin/standings", "").await.json();
    let miner = |uid: usize| {
        let miner = &standings["miners"][uid];
        (
            &miner["uid"],
            miner["accepted"].as_array().unwrap().len(),
            &miner["average_score"],
            &miner["rating"],
        )
    };
    let rating = json!({ "rating": 1500.0, "deviation": 350.0, "volatility": 0.03 });
    assert_eq!(miner(0), (&json!(1), 2, &json!(0.992_433_218_065_816_2), &rating));
    assert_eq!(miner(1), (&json!(7), 1, &json!(0.995_108_804_058_343_5), &rating));

    let wallet: Value = serde_json::from_slice(&std::fs::read(root.path().join("m2.json")).unwrap()).unwrap();
    let seed = hex::decode(wallet["secretSeed"].as_str().unwrap().trim_start_matches("0x")).unwrap();
    let miner = Keypair::from_mini_secret(&seed.try_into().unwrap());
    assert_eq!(world.pull(&miner).await, (OPEN.to_owned(), "a small green boat".to_owned()));
    world.store.verify().await.unwrap();
}

#[tokio::test]
async fn a_data_folder_of_format_4_opens_whole() {
    let (key, stopped_ms) = ("608f954a-e599-4d90-a183-971645dbfd5d", 1_797_947_390_000);
    let (world, _root) = open("cd46578", key, stopped_ms).await;
    for (task, hash) in [
        (
            "01a29e01-ce93-7dfa-9e1b-11cc323290e5",
            "dde132835cf7b761634c3649bdf5e9ac1eb0f25004518b3a1c77ff6c959bca08",
        ),
        (
            "2da8fbec-f1cd-846a-a9bc-13a8b1113121",
            "e044c2de31b8626dbd756e3a9385c50b2e13a2ca4cb04798f1e1bee823aed8ab",
        ),
        (
            "01a29e01-ced6-7ee8-98e2-b129ba5efc27",
            "16ac9c50c8a26b476e236e3aabbe78a8b4875c5fe2dccea86323f5b318b7ed9a",
        ),
    ] {
        let found = world.get(&format!("/v1/tasks/{task}")).await.json();
        assert_eq!(found["status"], "succeeded");
        assert_eq!(found["results"][0]["models"], "synthetic");
        let result = world.get(&format!("/get_result?id={task}")).await;
        assert_eq!((result.status, hex::encode(sha256(&result.body)).as_str()), (200, hash));
    }
    // Its client had named the request so, and asked for something else.
    let repeated = Request::post("/v1/tasks")
        .header("x-api-key", key)
        .header("content-type", "application/json")
        .header("idempotency-key", "released-1")
        .body(Body::from("{\"prompt\": \"something else\"}"));
    assert_eq!(world.send(repeated.unwrap()).await.status, 422);

    let duels = world.get("/duels").await.json();
    let latest = &duels["duels"][0];
    assert_eq!(
        (&latest["timestamp_nonce"], &latest["left"]["models"]),
        (&json!(1_797_947_307), &json!("synthetic"))
    );
    let standings = world.standings("GET", "/admin/standings?synthetic=true", "").await.json();
    let miner = |place: usize| {
        let miner = &standings["miners"][place];
        (miner["rating"]["rating"].as_f64().unwrap(), miner["accepted"].as_array().unwrap().len())
    };
    assert_eq!([miner(0), miner(1)], [(1_393.906_625_171_893_4, 12), (1_606.093_374_828_106_6, 12)]);
    let first = &standings["miners"][0];
    assert_eq!(first["last_synthetic"], first["accepted"][11], "all its models were synthetic");
}

#[tokio::test]
async fn a_data_folder_of_format_6_opens_whole() {
    let (key, stopped_ms) = ("a1f0b3aa-3792-41eb-b76a-dbb7e0dbef67", 1_798_332_750_000);
    let (world, _root) = open("201e722", key, stopped_ms).await;
    let kept = world.get("/v1/tasks/01a2b4f6-24d5-7475-9866-57e5b00290be").await.json();
    assert_eq!(
        (&kept["status"], &kept["seed"], &kept["kept"]),
        (&json!("succeeded"), &json!(7), &json!(true))
    );
    assert_eq!(kept["results"][0]["models"], "open");
    assert_eq!(kept["deliveries"].as_array().unwrap().len(), 1);
    let open = world.get("/v1/tasks/01a2b4fc-145a-7ca1-81cd-f32d648c45fa").await.json();
    assert_eq!((&open["status"], &open["prompt"]), (&json!("queued"), &json!("a small green boat")));

    let standings = world.standings("GET", "/admin/standings", "").await.json();
    for (place, rating, score) in [(0, 1700.0, 0.961_428_869_413_576_7), (1, 1300.0, 0.938_090_471_913_497_1)]
    {
        let miner = &standings["miners"][place];
        assert_eq!((&miner["rating"]["rating"], &miner["average_score"]), (&json!(rating), &json!(score)));
        let history = world.get(&format!("/v1/miners/{}", miner["hotkey"].as_str().unwrap())).await.json();
        assert_eq!(history["verdicts"].as_array().unwrap().len(), 6);
    }
}

#[tokio::test]
async fn the_data_folder_of_803c31f_opens_whole() {
    let (key, stopped_ms) = ("e1383139-fac0-4af8-a88d-0127f3bd0da0", 1_798_508_725_000);
    let (world, _root) = open("803c31f", key, stopped_ms).await;
    let kept = world.get("/v1/tasks/01a2bf77-19b2-729e-839d-6afd9237ae02").await.json();
    assert_eq!((&kept["prompt"], &kept["kept"]), (&json!("a green cactus"), &json!(true)));
    let open = world.get("/v1/tasks/01a2bf78-463f-7c11-9a33-41cfe14329b4").await.json();
    assert_eq!((&open["status"], &open["prompt"]), (&json!("queued"), &json!("a small green boat")));
    let standings = world.standings("GET", "/admin/standings", "").await.json();
    let scores = [0, 1].map(|place| &standings["miners"][place]["average_score"]);
    assert_eq!(scores, [&json!(0.986_073_725_435_315_4), &json!(0.989_095_308_431_791_9)]);
}
