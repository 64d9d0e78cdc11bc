//! A backup of a network at work, and the way back from it.

use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use serde_json::{Value, json};

use crate::binary::{failure, stdout};
use crate::payload;
use crate::server::Server;

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn tk_1_bl_1_a_backup_under_load_has_all_that_was_acknowledged_before_it() {
    let mut server = Server::simulating_with(1, json!({ "tasks": { "first_result_secs": 0 } })).await;
    let (miner, finished) = (server.miner(1), server.add_task("a red robot").await);
    miner.submit(&server, &miner.task(&server).await, &payload::robot()).await;
    assert_eq!(server.ended(&finished).await["status"], "Success");
    let (folder, data) = (tempfile::tempdir().unwrap(), server.data());
    let backup = folder.path().join("backups/first");

    let mut before = Vec::new();
    for _ in 0..50 {
        before.push(server.add_task("a blue teapot").await);
    }
    let (meanwhile, is_done) = (AtomicUsize::new(0), AtomicBool::new(false));
    let load = async {
        while !is_done.load(Ordering::Relaxed) && meanwhile.load(Ordering::Relaxed) < 800 {
            server.add_task("a green chair").await;
            meanwhile.fetch_add(1, Ordering::Relaxed);
        }
    };
    let arguments = ["backup", text(&backup), "--data", text(&data), "--json"].map(str::to_owned);
    let back_up = async {
        let printed =
            tokio::task::spawn_blocking(move || stdout(&arguments.each_ref().map(String::as_str))).await;
        is_done.store(true, Ordering::Relaxed);
        serde_json::from_str::<Value>(&printed.unwrap()).unwrap()
    };
    let ((), made) = tokio::join!(load, back_up);
    assert!(made["items"].as_u64().unwrap() > 50 && meanwhile.into_inner() > 0, "{made}");
    let later = server.add_task("a late lamp").await;

    let restore = ["restore", text(&backup), "--data", text(&data)];
    assert!(failure(&restore).contains("is not empty"));
    server.kill();
    std::fs::remove_dir_all(&data).unwrap();
    stdout(&restore);
    server.restart().await;
    for task in &before {
        assert_eq!(server.get(&format!("/v1/tasks/{task}")).await.status, 200);
    }
    assert_eq!(server.get(&format!("/v1/tasks/{later}")).await.status, 404);
    assert!(server.get(&format!("/get_result?id={finished}")).await.body == payload::robot());
    assert_eq!(
        server.get(&format!("/v1/miners/{}", miner.address())).await.json()["verdicts"][0]["verdict"],
        "accepted"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bit_that_has_turned_in_any_file_of_a_backup_is_named() {
    let mut server = Server::simulating(1).await;
    let miner = server.miner(1);
    miner.submit(&server, &miner.task(&server).await, &payload::robot()).await;
    assert_eq!(server.get("/admin/dump").await.status, 401);
    assert!(server.stop().await);
    let (folder, data) = (tempfile::tempdir().unwrap(), server.data());
    let (backup, new) = (folder.path().join("backup"), folder.path().join("new"));
    let back_up = ["backup", text(&backup), "--data", text(&data)];
    stdout(&back_up);
    assert!(failure(&back_up).contains("is there already"));

    let sums = std::fs::read_to_string(backup.join("SHA256SUMS")).unwrap();
    assert!(sums.contains("  blobs/submissions/") && sums.contains("  tls/key.pem"), "{sums}");
    for name in sums.lines().map(|line| &line[66..]) {
        let (file, whole) = (backup.join(name), std::fs::read(backup.join(name)).unwrap());
        let mut turned = whole.clone();
        turned[whole.len() / 2] ^= 4;
        std::fs::write(&file, turned).unwrap();
        let said = failure(&["restore", text(&backup), "--data", text(&new)]);
        assert!(said.contains(&format!("{name} is damaged; take another backup")) && !new.exists(), "{said}");
        std::fs::write(&file, whole).unwrap();
    }
    assert!(stdout(&["restore", text(&backup), "--dry-run"]).contains("is whole"));
}
