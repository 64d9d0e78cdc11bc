//! Data folders of released versions: upgraded while clients keep asking, killed in the middle, and upgraded again.
//! Their backups are restored and served.
//!
//! If `SN17_RELEASED` names a folder with the released programs, called as their commits are, these serve before the upgrade
//! and from the copy that it keeps.

mod batches;
mod competitions;
mod large_store;
mod library;
mod lists;
mod newer_version;
mod on_demand;
mod paid_job;
mod recorded;
mod stores;
mod team;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use sn17_test_support::harness::{User, programs};

use crate::binary;
use crate::payload::Random;
use crate::server::{Answer, Server, Setup};

/// Each kill comes up to so many milliseconds later than the one before, until an upgrade gets through.
const LATER_MS_MAX: u64 = 25;
/// Tasks that each version must accept.
const TASKS: usize = 40;
const WITHIN: Duration = Duration::from_secs(120);

struct Release {
    commit: &'static str,
    format: u8,
    api_key: &'static str,
    /// A task with a result, and the SHA-256 of that.
    finished: (&'static str, &'static str),
}

const RESULT: &str = "dde132835cf7b761634c3649bdf5e9ac1eb0f25004518b3a1c77ff6c959bca08";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tk_1_an_upgrade_from_format_2_survives_kills() {
    let finished = ("01a2922e-3a40-736e-8218-9c2cab9cdfd9", RESULT);
    upgrade(Release {
        commit: "b20ec55",
        format: 2,
        api_key: "7c116504-ee21-4ae1-8b46-dc98a14af4be",
        finished,
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tk_1_an_upgrade_from_format_4_survives_kills() {
    let finished = ("01a29e01-ce93-7dfa-9e1b-11cc323290e5", RESULT);
    upgrade(Release {
        commit: "cd46578",
        format: 4,
        api_key: "608f954a-e599-4d90-a183-971645dbfd5d",
        finished,
    })
    .await;
}

const FORMAT_6: Release = Release {
    commit: "201e722",
    format: 6,
    api_key: "a1f0b3aa-3792-41eb-b76a-dbb7e0dbef67",
    finished: (
        "01a2b4f6-24d5-7475-9866-57e5b00290be",
        "d9ec46ffdd70f57a906ccd0b40ad511c9c9582ba633173e241f0b205ed39818f",
    ),
};

#[tokio::test]
async fn tk_1_a_data_folder_of_format_6_is_served() {
    let mut server = stopped_over(&FORMAT_6).await;
    assert_format_6_is_served(&mut server).await;
}

#[tokio::test]
async fn tk_1_a_backup_of_format_6_is_restored() {
    let mut server = stopped_over(&FORMAT_6).await;
    restore_backup(&server.data());
    assert_format_6_is_served(&mut server).await;
}

#[tokio::test]
async fn tk_1_the_data_folder_of_803c31f_is_served() {
    let finished = (
        "01a2bf77-19b2-729e-839d-6afd9237ae02",
        "d169b9c819b3c71c3f0a082e3386c785aa620e796b64313b466d8bc684ca2c45",
    );
    let release =
        Release { commit: "803c31f", format: 6, api_key: "e1383139-fac0-4af8-a88d-0127f3bd0da0", finished };
    let mut server = stopped_over(&release).await;
    server.restart().await;
    let added = server.add_task("a robot that moves house").await;
    server.restart().await;
    assert_is_whole(&server, &release, &[added]).await;
    assert_eq!(server.get("/s/w0raerehex3px9v3").await.status, 200);
}

/// That release did not count them.
#[tokio::test]
async fn tk_1_a_data_folder_of_format_6_misses_the_commits_of_its_journal() {
    let server = stopped_over(&FORMAT_6).await;
    let (data, backup) = (server.data(), server.data().with_file_name("monday"));
    let back_up = ["backup", backup.to_str().unwrap(), "--data", data.to_str().unwrap()];
    let journal = data.join("ledger/0.jnl");
    let whole = fs::read(&journal).unwrap();
    for left in [&[][..], &[0; 4096], &whole[..10_000]] {
        fs::write(&journal, left).unwrap();
        assert!(binary::failure(&back_up).contains("ledger/0.jnl is damaged"));
    }
    fs::write(&journal, whole).unwrap();
    assert!(binary::stdout(&back_up).contains("is written and checked"));
}

/// What expires within weeks is looked at by the tests of `http`, which set the clock.
async fn assert_format_6_is_served(server: &mut Server) {
    server.restart().await;
    let added = server.add_task("a robot that moves house").await;
    server.restart().await;
    assert_is_whole(server, &FORMAT_6, &[added]).await;
    let cancelled = server.get("/v1/tasks/01a2b4fc-1363-7eda-b894-f3f6d6a8ba3c").await;
    assert_eq!(cancelled.json()["status"], "cancelled");
    assert_eq!(server.get("/s/0ptc1rk3p3yt1v2e").await.status, 200);
    assert_eq!(server.get("/duels").await.json()["duels"][0]["timestamp_nonce"], 1_798_332_468);
}

/// A killed network whose data folder is that of the release.
async fn stopped_over(release: &Release) -> Server {
    let arguments = ["--no-worker", "--rate-limits", "none"].map(str::to_owned).to_vec();
    let mut server =
        Server::start(Setup { policy: serde_json::json!({}), arguments, ..Setup::spawned() }).await;
    server.kill();
    let data = server.data();
    fs::remove_dir_all(&data).unwrap();
    sn17_test_support::fixtures::unpack_released(release.commit, data.parent().unwrap());
    server.api_key = release.api_key.to_owned();
    server
}

/// A user whose home folder has the release's files.
fn unpacked(release: &Release) -> User {
    user_with(release.commit)
}

fn user_with(released_folder: &str) -> User {
    let user = User::new(programs::sn17());
    sn17_test_support::fixtures::unpack_released(released_folder, &user.path(""));
    user
}

/// A user whose data folder has been restored from the backup in `released_folder`.
fn user_with_restored(released_folder: &str) -> User {
    let user = user_with(released_folder);
    restore_backup(&user.path("data"));
    user
}

/// Replaces a release's data folder with what the backup beside it restores.
fn restore_backup(data: &Path) {
    let backup = data.with_file_name("backup");
    fs::remove_dir_all(data).unwrap();
    assert!(binary::stdout(&["restore", backup.to_str().unwrap(), "--dry-run"]).contains("is complete"));
    binary::stdout(&["restore", backup.to_str().unwrap(), "--data", data.to_str().unwrap()]);
}

async fn upgrade(release: Release) {
    let mut server = stopped_over(&release).await;
    let old = std::env::var_os("SN17_RELEASED").map(|folder| Path::new(&folder).join(release.commit));
    let data = server.data();
    let clients = Clients::start(&server);
    if old.is_some() {
        server.start_as(old.as_deref());
        until(|| clients.tasks().len() >= TASKS).await;
        server.kill();
    }

    let (ledger, draft) = (data.join("ledger"), data.join("ledger-upgrade-in-progress"));
    let (kept, before) = (data.join(format!("ledger-format-{}-backup", release.format)), files(&ledger));
    let (mut random, mut after_ms, mut interrupted) = (Random::new(17), 0, 0);
    let mut of_old = Vec::new();
    while !kept.exists() {
        of_old = clients.tasks();
        // The draft that a kill has left is removed, and another is made.
        fs::write(draft.join("left"), "").ok();
        server.start_as(None);
        until(|| kept.exists() || draft.exists() && !draft.join("left").exists()).await;
        tokio::time::sleep(Duration::from_millis(after_ms)).await;
        server.kill();
        interrupted += usize::from(draft.exists());
        after_ms += 1 + after_ms / 4 + random.below(LATER_MS_MAX);
    }
    server.restart().await;
    until(|| clients.tasks().len() >= of_old.len() + TASKS).await;
    clients.are_done.store(true, Ordering::SeqCst);
    println!("{interrupted} upgrades interrupted, {} tasks of the old version", of_old.len());
    assert!(interrupted > 0, "no kill came in the middle");
    assert_is_whole(&server, &release, &clients.tasks()).await;
    assert!(files(&kept) == before, "the copy that is kept has changed");

    if old.is_some() {
        assert!(server.stop().await);
        fs::remove_dir_all(&ledger).unwrap();
        fs::rename(&kept, &ledger).unwrap();
        server.start_as(old.as_deref());
        server.ready().await;
        assert_is_whole(&server, &release, &of_old).await;
    }
}

async fn assert_is_whole(server: &Server, release: &Release, tasks: &[String]) {
    let (finished, hash) = release.finished;
    let result = server.get(&format!("/get_result?id={finished}")).await;
    assert_eq!(hex::encode(sn17_app::sha256(&result.body)), hash);
    for task in tasks {
        let answer = server.get(&format!("/get_result?id={task}")).await.text();
        assert!(answer.starts_with("No results found"), "task {task} is not open: {answer}");
    }
}

/// They ask for tasks whether anybody answers or not.
#[derive(Default)]
struct Clients {
    acknowledged: Mutex<Vec<String>>,
    are_done: AtomicBool,
}

impl Clients {
    fn start(server: &Server) -> Arc<Self> {
        let clients = Arc::new(Self::default());
        for _ in 0..4 {
            let (clients, request) =
                (Arc::clone(&clients), server.add_task_request("a robot that moves house"));
            tokio::spawn(async move {
                while !clients.are_done.load(Ordering::SeqCst) {
                    if let Ok(response) = request.try_clone().unwrap().send().await
                        && let Ok(answer @ Answer { status: 200, .. }) = Answer::read(response).await
                    {
                        clients
                            .acknowledged
                            .lock()
                            .unwrap()
                            .push(answer.json()["id"].as_str().unwrap().to_owned());
                    }
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
            });
        }
        clients
    }

    fn tasks(&self) -> Vec<String> {
        self.acknowledged.lock().unwrap().clone()
    }
}

async fn until(is_so: impl Fn() -> bool) {
    let started = Instant::now();
    while !is_so() {
        assert!(started.elapsed() < WITHIN, "it does not come to that");
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
}

fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let files = walkdir::WalkDir::new(folder)
        .into_iter()
        .map(Result::unwrap)
        .filter(|file| file.file_type().is_file());
    files
        .map(|file| (file.path().strip_prefix(folder).unwrap().to_owned(), fs::read(file.path()).unwrap()))
        .collect()
}
