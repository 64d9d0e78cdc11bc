//! `serve` with a wrong clock.

use std::fs::{self, File};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use serde_json::json;
use sn17_test_support::harness::until_async;

use crate::server::Server;

const DAY_SECS: u64 = 86_400;

#[tokio::test]
async fn bl_2_a_start_with_a_clock_that_is_days_ahead_removes_nothing_early() {
    let mut server = Server::spawned(1, json!({})).await;
    let note = server.data().join("trusted-time");
    let first_note = until_async("the first note", async || fs::read(&note).ok()).await;
    // The real clock stands in for the wrong one, because a simulated clock ends with its process.
    server.advance(-3 * DAY_SECS.cast_signed()).await;
    until_async("the next note", async || fs::read(&note).ok().filter(|note| *note != first_note)).await;
    assert!(server.log().contains("the clock was set back by 259"), "{}", server.log());
    server.kill();

    let young = file_of_age(&server, "submissions", 4);
    for _ in 0..2 {
        // This folder is searched later.
        let old = file_of_age(&server, "previews", 6);
        server.restart().await;
        until_async("a removal", async || (!old.exists()).then_some(())).await;
        assert!(young.exists());
        server.kill();
    }
}

fn file_of_age(server: &Server, folder: &str, days: u64) -> PathBuf {
    let path = server.data().join("blobs").join(folder).join("file");
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    let written = SystemTime::now() - Duration::from_secs(days * DAY_SECS);
    File::create(&path).unwrap().set_modified(written).unwrap();
    path
}
