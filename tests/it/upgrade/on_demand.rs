//! The data folder and the backup of d47f061b, the first release with records and with networks on demand.
//!
//! The program has today's clock, so it is asked only for what never expires. The rest is asked of its routes, with a clock
//! that stands at the time when the release was stopped.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use reqwest::Method;
use serde_json::{Value, json};
use sn17_app::{App, Host, KeySecret, Ports, PromptBook, sha256};
use sn17_core::{Hotkey, UnixMs, ss58};
use sn17_http::{AdminKey, HttpOptions};
use sn17_store::{Clock, Embedded, FolderBlobs, FolderOptions, Options};
use sn17_wire::sr25519::Keypair;
use tokio::net::TcpListener;

use super::{Release, restore_backup, stopped_over};
use crate::miner::Miner;
use crate::server::{self, Answer, Server};

const KEPT: &str = "01a2ca35-c1ce-748d-b3a2-fa2776243382";
const NOT_KEPT: [&str; 2] = ["01a2ca36-057a-71ae-a6ef-f6462672f209", "01a2ca36-8d70-76f1-8aa4-162f206feaf0"];
const RELEASE: Release = Release {
    commit: "d47f061b",
    format: 6,
    api_key: "2dddd51f-d847-4083-a754-bd87249a134c",
    finished: (KEPT, "afa8f7249a03a115ab59fbcf2004bd2d5d8d241c20fb44c050301a1e1554a5c1"),
};
const ORIGINAL_SHA256: &str = "2ec8f2a5c666b3dfd1e87ff192c9984c751fa16829e8dce507c7f6e885f681e8";
const GUESTS_HOTKEY: &str = "home/.config/sn17/hotkeys/ann-6e37ace834fb51f3.json";
/// When `miners.json` was saved.
const STOPPED: UnixMs = UnixMs(1_798_688_933_752);

#[tokio::test]
async fn tk_1_the_data_folder_of_d47f061b_is_served() {
    let server = stopped_over(&RELEASE).await;
    assert_is_served_today(server).await;
}

#[tokio::test]
async fn tk_1_the_backup_of_d47f061b_is_restored_and_served() {
    let server = stopped_over(&RELEASE).await;
    restore_backup(&server.data());
    assert_is_served_today(server).await;
}

#[tokio::test]
async fn tk_1_the_data_folder_of_d47f061b_opens_whole() {
    let server = stopped_over(&RELEASE).await;
    assert_is_whole_when_stopped(&server.data()).await;
}

#[tokio::test]
async fn tk_1_the_backup_of_d47f061b_is_restored_whole() {
    let server = stopped_over(&RELEASE).await;
    restore_backup(&server.data());
    assert_is_whole_when_stopped(&server.data()).await;
}

#[tokio::test]
async fn a_key_of_d47f061b_sees_no_more_than_it_did() {
    let server = stopped_over(&RELEASE).await;
    let url = serve_at(&server.data(), STOPPED).await;
    let admin_key = read(&server.data().join("admin-key"));
    let send = async |request: reqwest::RequestBuilder, key: &str| {
        let request = request.header("x-api-key", key).header("x-admin-key", &admin_key);
        Answer::read(request.send().await.unwrap()).await.unwrap()
    };
    let get = async |key: &str, path: &str| send(server::client().get(format!("{url}{path}")), key).await;
    let post = async |key: &str, path: &str, body: Value| {
        send(server::client().post(format!("{url}{path}")).json(&body), key).await.json()
    };
    let before = get(RELEASE.api_key, "/v1/tasks").await.json();
    assert!(before.to_string().contains(KEPT));
    let owner = &get(RELEASE.api_key, "/v1/usage").await.json()["key"]["owner"];

    // Neither the same owner nor a team of that name shares anything with it.
    for wanted in [json!({ "owner": owner }), json!({ "owner": owner, "team": owner })] {
        let made = post("", "/admin/keys", wanted).await;
        let key = made["key"].as_str().unwrap();
        let task = post(key, "/v1/tasks", json!({ "prompt": "a later chair" })).await;
        assert_eq!(get(RELEASE.api_key, task["url"].as_str().unwrap()).await.status, 404);
        assert_eq!(get(key, &format!("/v1/tasks/{KEPT}")).await.status, 404);
    }
    assert_eq!(get(RELEASE.api_key, "/v1/tasks").await.json(), before);

    let replacement = post("", "/admin/keys/replace", json!({ "key": RELEASE.api_key })).await;
    assert_eq!(get(replacement["key"].as_str().unwrap(), "/v1/tasks").await.json(), before);
}

/// The server is started with the release's own `policy.json`, which lies beside the data folder.
async fn assert_is_served_today(mut server: Server) {
    let data = server.data();
    server.admin_key = read(&data.join("admin-key"));
    server.validator = validator(&data);
    server.restart().await;

    let miners = server.operate(Method::GET, "/admin/miners", &Value::Null).await.json();
    assert_eq!(miners["on_demand"], true);
    assert_has_the_released_miners(&miners, &data, &["name", "hotkey", "uid", "rating", "duels", "wins"]);

    // The client's key still orders, and the guest needs no new invitation.
    let task = server.add_task("a robot that moves house").await;
    assert_eq!(guest(&data, GUESTS_HOTKEY).task(&server).await.id, task);
}

async fn assert_is_whole_when_stopped(data: &Path) {
    let url = serve_at(data, STOPPED).await;
    let admin_key = read(&data.join("admin-key"));
    let get = async |path: &str| {
        let request = server::client().get(format!("{url}{path}"));
        let request = request.header("x-api-key", RELEASE.api_key).header("x-admin-key", &admin_key);
        let answer = Answer::read(request.send().await.unwrap()).await.unwrap();
        assert_eq!(answer.status, 200, "{path}: {}", answer.text());
        answer
    };

    let kept = get(&format!("/v1/tasks/{KEPT}")).await.json();
    assert_eq!(kept["kept"], true);
    assert_eq!(kept["share"]["url"], "/s/g64rgrb5cxycnx66");
    assert!(get("/s/g64rgrb5cxycnx66").await.text().contains("a green chair with metal legs"));
    let winner = kept["results"][0]["hotkey"].as_str().unwrap();
    assert_eq!(kept["miner_names"][winner], "files");

    let result = get(&format!("/get_result?id={KEPT}")).await;
    assert_eq!(hex::encode(sha256(&result.body)), RELEASE.finished.1);
    let original = get(&format!("/v1/tasks/{KEPT}/results/2/original.glb")).await;
    assert_eq!(hex::encode(sha256(&original.body)), ORIGINAL_SHA256);

    for task in NOT_KEPT {
        assert_eq!(get(&format!("/v1/tasks/{task}")).await.json()["status"], "succeeded");
    }

    // These come from the records of the kinds `member`, `presence` and `performance`.
    let miners = get("/admin/miners").await.json();
    let of_records = ["name", "present", "tasks", "accepted_share", "median_secs"];
    assert_has_the_released_miners(&miners, data, &of_records);
    assert_eq!(miners["invited"]["unused"], 1_798_861_725);
}

/// Compares these fields of each miner with the release's own answer to `/admin/miners`.
fn assert_has_the_released_miners(miners: &Value, data: &Path, fields: &[&str]) {
    let released = read_json(&data.with_file_name("miners.json"));
    for field in fields {
        let column = |list: &Value| -> Vec<Value> {
            list["rows"].as_array().unwrap().iter().map(|row| row[field].clone()).collect()
        };
        assert_eq!(column(miners), column(&released), "{field}");
    }
}

/// Serves the folder until the test ends, with a clock that stands at `now`; its URL.
pub(super) async fn serve_at(data: &Path, now: UnixMs) -> String {
    open_at(data, now).await.url
}

/// This version's routes over a data folder. Nothing runs in the background.
pub(super) struct Opened {
    pub(super) url: String,
    pub(super) app: Arc<App>,
    pub(super) store: Embedded,
}

pub(super) async fn open_at(data: &Path, now: UnixMs) -> Opened {
    let store = Embedded::open(&data.join("ledger"), Clock::new(move || now), Options::default()).unwrap();
    store.verify().await.unwrap();
    let blobs = FolderBlobs::open(&data.join("blobs"), FolderOptions::default()).unwrap();
    let ports =
        Ports { ledger: Arc::new(store.clone()), blobs: Arc::new(blobs), queue: Arc::new(store.clone()) };
    let drawn = AtomicU64::new(17);
    let random = Arc::new(move || u128::from(drawn.fetch_add(1, Ordering::Relaxed)));
    let host = Host { now: Arc::new(move || now), random };

    let policy = sn17_wire::policy::from_json(&read(&data.with_file_name("policy.json"))).unwrap();
    let secret = hex::decode(read(&data.join("api-key-secret"))).unwrap();
    let secret = KeySecret::new(secret.try_into().unwrap());
    let app = App::new(ports, host, policy, validator(data), secret, PromptBook::default()).with_slowdown();
    let app = Arc::new(app);

    let admin_key = AdminKey::new(read(&data.join("admin-key")));
    let router = sn17_http::router(Arc::clone(&app), HttpOptions { admin_key, ..HttpOptions::default() });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, router).into_future());
    Opened { url, app, store }
}

pub(super) fn guest(data: &Path, hotkey_file: &str) -> Miner {
    let wallet = read_json(&data.parent().unwrap().join(hotkey_file));
    let seed = hex::decode(wallet["secretSeed"].as_str().unwrap().trim_start_matches("0x")).unwrap();
    let mut guest = Miner::new(2);
    guest.keypair = Arc::new(Keypair::from_mini_secret(&seed.try_into().unwrap()));
    guest
}

pub(super) fn validator(data: &Path) -> Hotkey {
    ss58::decode(&read(&data.join("validator-hotkey"))).unwrap()
}

pub(super) fn read(file: &Path) -> String {
    fs::read_to_string(file).unwrap().trim().to_owned()
}

pub(super) fn read_json(file: &Path) -> Value {
    serde_json::from_str(&read(file)).unwrap()
}
