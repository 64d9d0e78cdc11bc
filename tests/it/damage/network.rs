//! A stopped network that has a file of every kind, its backup, and all that it must still answer.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use reqwest::Method;
use serde_json::{Value, json};
use sn17_store::{Clock, Embedded, Options};
use tempfile::TempDir;
use tokio::runtime::Runtime;

use crate::binary::stdout;
use crate::duels::{fight, last_duel, meet};
use crate::folder::{Started, copy, text};
use crate::miner::WAIT_SECS;
use crate::server::{Answer, Server, Setup, client};
use crate::{cannot_run, payload};

/// The files that say how the network is run.
const SETTINGS: [&str; 5] =
    ["scored-by", "judged-by", "metagraph.json", "tls/certificate.pem", "tls/key.pem"];

pub(super) struct Network {
    pub(super) data: PathBuf,
    pub(super) backup: PathBuf,
    /// The task that is not kept, and so needs its submission, its prompt and its previews; and its splat.
    unkept: (String, Vec<u8>),
    /// The API key and the admin key.
    keys: [String; 2],
    /// By route, or by the name of a file.
    content: BTreeMap<String, Vec<u8>>,
    http: reqwest::Client,
    runtime: Runtime,
    _folder: TempDir,
}

/// In memory if that has room and extended attributes: the commands sync every file, which takes minutes on a busy disk.
pub(super) fn scratch() -> TempDir {
    const ROOM_BYTES: u64 = 1 << 30;
    let will_do = |folder: &TempDir| {
        rustix::fs::statvfs(folder.path()).is_ok_and(|disk| disk.f_bavail * disk.f_frsize > ROOM_BYTES)
            && rustix::fs::setxattr(folder.path(), "user.probe", b"1", rustix::fs::XattrFlags::empty())
                .is_ok()
    };
    tempfile::tempdir_in("/dev/shm").ok().filter(will_do).unwrap_or_else(|| tempfile::tempdir().unwrap())
}

impl Network {
    pub(super) fn make() -> Self {
        let (runtime, folder) = (Runtime::new().unwrap(), scratch());
        let (data, backup) = (folder.path().join("data"), folder.path().join("backup"));
        let splat = payload::sparse("a blue teapot");
        let (server, task, routes) = runtime.block_on(at_work(&splat));
        copy(&server.data(), &data);
        if rustix::fs::listxattr(data.join("blobs/prompts").join(&task), &mut [0_u8; 256]).unwrap_or(0) == 0 {
            // They hold the checksums of blobs.
            cannot_run("the temporary folder has no extended attributes");
        }
        // A start removes the note that the kill has left.
        let note = fs::read(data.join("running.json")).unwrap();
        assert!(stdout(&["backup", text(&backup), "--data", text(&data)]).contains("is written and checked"));
        fs::write(data.join("running.json"), note).unwrap();

        let keys = [server.api_key.clone(), server.admin_key.clone()];
        let (content, http) = (BTreeMap::new(), client());
        let mut network =
            Self { data, backup, unkept: (task, splat), keys, content, http, runtime, _folder: folder };
        let started = Started::over(&server.data(), &["--no-worker"]).unwrap();
        for name in routes.into_iter().chain(SETTINGS.map(str::to_owned)) {
            network.content.insert(name.clone(), network.read(&started, &server.data(), &name).unwrap());
        }
        assert!(network.content.values().any(|content| *content == network.unkept.1));
        assert_eq!(started.log(), "", "a whole network has nothing to name");
        network
    }

    /// Whether a blob is one of the task that is not kept.
    pub(super) fn needs(&self, file: &Path) -> bool {
        let (task, splat) = &self.unkept;
        text(file).contains(task) || fs::read(file).is_ok_and(|content| content == *splat)
    }

    /// Fails unless a network has all that this one had.
    pub(super) fn compare(&self, started: &Started, data: &Path) -> Result<(), String> {
        self.content.iter().try_for_each(|(name, content)| {
            if self.read(started, data, name)? == *content { Ok(()) } else { Err(format!("{name} differs")) }
        })
    }

    fn read(&self, started: &Started, data: &Path, name: &str) -> Result<Vec<u8>, String> {
        if !name.starts_with('/') {
            return fs::read(data.join(name)).map_err(|error| format!("{name}: {error}"));
        }
        let [api_key, admin_key] = &self.keys;
        let request = self.http.get(format!("{}{name}", started.url));
        let request = request.header("x-api-key", api_key).header("x-admin-key", admin_key);
        let answer =
            self.runtime.block_on(async { Answer::read(request.send().await?.error_for_status()?).await });
        let answer = answer.map_err(|error| format!("{name}: {error}"))?;
        if name != "/admin/standings" {
            return Ok(answer.body);
        }
        // They name the validator too.
        let mut standings = answer.json();
        standings["taken"] = Value::Null;
        Ok(standings.to_string().into_bytes())
    }
}

/// A killed network, the id of its task that is not kept, and the routes that show what it has.
async fn at_work(splat: &[u8]) -> (Server, String, Vec<String>) {
    let policy = json!({
        "miners": { "cooldown_secs": 0, "throttle_secs": 0 },
        "tasks": { "first_result_secs": 0 },
        "submissions": { "threshold": 0.0, "wait_secs": WAIT_SECS },
        "duels": { "start_delay_secs": 0 },
        "fair_play": { "passes_allowed": 1_000_000 },
    });
    let mut server = Server::start(Setup { miners: 2, policy, ..Setup::spawned() }).await;
    let mut routes = vec!["/admin/standings".to_owned(), "/admin/keys".to_owned()];
    let [green, red] = ["a green robot", "a red rocket"].map(payload::sparse);
    let kept = succeeded(&server, &green, &mut routes).await;
    let keep = server.ask(Method::POST, &format!("/v1/tasks/{kept}/keep"));
    assert!(keep.send().await.unwrap().status().is_success());
    let unkept = succeeded(&server, splat, &mut routes).await;

    let miners = [server.miner(1), server.miner(2)];
    fight(&server, &miners, &meet(&server, &miners).await, [green, red]).await;
    let nonce = last_duel(&server).await["timestamp_nonce"].take();
    routes.extend(["", "/left.png", "/right.png"].map(|part| format!("/duels/{nonce}{part}")));
    // It lets the duel be published.
    assert!(server.stop().await);

    // So far all goes into a table, and what follows is in the journal alone.
    let store = Embedded::open(&server.data().join("ledger"), Clock::system(), Options::default()).unwrap();
    store.purge().await.unwrap();
    drop(store);
    server.restart().await;
    for owner in ["a studio", "a school"] {
        assert!(server.operate(Method::POST, "/admin/keys", &json!({ "owner": owner })).await.status < 300);
    }
    server.kill();
    (server, unkept, routes)
}

/// A task for a picture that has ended with this result.
async fn succeeded(server: &Server, splat: &[u8], routes: &mut Vec<String>) -> String {
    let task =
        server.post("/v1/tasks", &json!({ "image": STANDARD.encode(payload::picture()) })).await.json();
    let (id, miner) = (task["id"].as_str().unwrap().to_owned(), server.miner(1));
    let assigned = miner.task(server).await;
    assert_eq!(assigned.id, id);
    assert_eq!(miner.submit(server, &assigned, splat).await.message(), "Success");
    assert_eq!(server.ended(&id).await["status"], "Success");
    routes.extend([task["image"].as_str().unwrap().to_owned(), format!("/get_result?id={id}")]);
    routes.extend(
        ["front", "grid", "turntable"].map(|picture| format!("/get_preview?id={id}&picture={picture}")),
    );
    id
}
