//! A disk that fills and is freed, one that becomes read-only, and files that are damaged.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use serde_json::json;

use crate::binary::{failure, run};
use crate::server::{Answer, Server};
use crate::{cannot_run, payload};

/// A file system of 4 MB. It is mounted in a namespace of its own, so it needs no root, and it goes with its process.
struct SmallDisk {
    shell: Child,
    mount_point: tempfile::TempDir,
}

impl SmallDisk {
    fn mount() -> Self {
        let mut command = Command::new("unshare");
        command
            .args(["--user", "--map-root-user", "--mount", "sh", "-e"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let disk =
            command.spawn().ok().map(|shell| Self { shell, mount_point: tempfile::tempdir().unwrap() });
        let mounted = disk.and_then(|mut disk| disk.mount_with("-t tmpfs -o size=4m none").then_some(disk));
        mounted.unwrap_or_else(|| cannot_run("`unshare` cannot mount a file system here"))
    }

    fn mount_with(&mut self, options: &str) -> bool {
        let script = format!("mount {options} '{}'; echo done", self.mount_point.path().display());
        let mut said = String::new();
        writeln!(self.shell.stdin.as_mut().unwrap(), "{script}").is_ok()
            && BufReader::new(self.shell.stdout.as_mut().unwrap())
                .read_line(&mut said)
                .is_ok_and(|read| read > 0)
    }

    fn path(&self) -> PathBuf {
        format!("/proc/{}/root{}", self.shell.id(), self.mount_point.path().display()).into()
    }

    /// A network whose store is on this disk.
    async fn network(&self) -> Server {
        let mut server = Server::spawned(1, json!({})).await;
        server.restart().await;
        assert!(server.stop().await);
        let ledger = server.data().join("ledger");
        assert!(Command::new("mv").arg(&ledger).arg(self.path()).status().unwrap().success());
        std::os::unix::fs::symlink(self.path().join("ledger"), ledger).unwrap();
        server.restart().await;
        server
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = (self.shell.kill(), self.shell.wait());
    }
}

async fn assert_all_are_there(server: &Server, tasks: &[String]) {
    for task in tasks {
        assert_eq!(server.get(&format!("/v1/tasks/{task}")).await.status, 200, "task {task} is lost");
    }
}

#[tokio::test]
#[ignore = "needs `unshare` to mount a file system; `cargo xtask ci long` runs it"]
async fn tk_1_a_disk_that_fills_stops_the_network_and_loses_nothing() {
    let disk = SmallDisk::mount();
    let (mut server, mut tasks) = (disk.network().await, Vec::new());
    // Each round ends at another place in a commit.
    for round in 0..5 {
        let filler = disk.path().join("filler");
        tasks.push(server.add_task("a red robot").await);
        fs::write(&filler, vec![1; 4 << 20]).unwrap_err();
        let prompt = "a blue teapot ".repeat(5 * round + 1);
        while let Ok(response) = server.add_task_request(&prompt).send().await
            && let Ok(answer @ Answer { status: 200, .. }) = Answer::read(response).await
        {
            tasks.push(answer.json()["id"].as_str().unwrap().to_owned());
        }
        let said = server.last_words().await;
        assert!(said.contains("No space left on device") && said.contains("data/ledger"), "{said}");
        fs::remove_file(filler).unwrap();
        server.restart().await;
        assert_all_are_there(&server, &tasks).await;
    }
    // A commit that was refused may have been written after all, when the process ended.
    let listed = server.get("/v1/tasks?limit=100").await.json()["tasks"].as_array().unwrap().len();
    assert!((tasks.len()..=tasks.len() + 5).contains(&listed), "{listed} of {}", tasks.len());
}

#[tokio::test]
#[ignore = "needs `unshare` to mount a file system; `cargo xtask ci long` runs it"]
async fn tk_1_a_store_that_is_read_only_is_named_and_stays_whole() {
    let mut disk = SmallDisk::mount();
    let mut server = disk.network().await;
    let tasks = [server.add_task("a red robot").await];
    server.kill();
    assert!(disk.mount_with("-o remount,bind,ro"));
    server.start_as(None);
    let said = server.last_words().await;
    assert!(said.contains("data/ledger: Read-only file system"), "{said}");
    assert!(disk.mount_with("-o remount,bind,rw"));
    server.restart().await;
    assert_all_are_there(&server, &tasks).await;
}

fn turn_bit(file: &std::path::Path, at: usize) {
    let mut content = fs::read(file).unwrap();
    content[at] ^= 1;
    fs::write(file, content).unwrap();
}

#[tokio::test]
#[ignore = "needs extended attributes; `cargo xtask ci long` runs it"]
async fn tk_1_bl_1_a_damaged_result_is_not_handed_out_and_damaged_files_are_named() {
    let mut server = Server::spawned(1, json!({ "tasks": { "first_result_secs": 0 } })).await;
    let (miner, task, data) = (server.miner(1), server.add_task("a red robot").await, server.data());
    miner.submit(&server, &miner.task(&server).await, &payload::robot()).await;
    assert_eq!(server.ended(&task).await["status"], "Success");
    let blob = fs::read_dir(data.join("blobs/submissions")).unwrap().next().unwrap().unwrap().path();
    if rustix::fs::listxattr(&blob, &mut [0_u8; 256]).unwrap_or(0) == 0 {
        cannot_run("the temporary folder has no extended attributes");
    }
    turn_bit(&blob, 100);
    let download = server.ask(reqwest::Method::GET, &format!("/get_result?id={task}"));
    let downloaded = async { download.send().await?.error_for_status()?.bytes().await }.await;
    assert!(downloaded.is_err(), "a damaged result is handed out");
    let folder = tempfile::tempdir().unwrap();
    let backup =
        run(&["backup", folder.path().join("backup").to_str().unwrap(), "--data", data.to_str().unwrap()]);
    let said = String::from_utf8_lossy(&backup.stderr);
    assert!(backup.status.success() && said.contains(&format!("{} is damaged", blob.display())), "{said}");

    let secret = data.join("api-key-secret");
    fs::write(&secret, "0".repeat(64)).unwrap();
    server.restart().await;
    let log = fs::read_to_string(data.with_file_name("log")).unwrap();
    assert_eq!(log.matches(&format!("{} has changed", secret.display())).count(), 1, "{log}");

    server.kill();
    turn_bit(&data.join("ledger/0.jnl"), 0);
    server.start_as(None);
    let words = "ledger/0.jnl is damaged after its first 0 bytes: see docs/runbooks/damaged-store.md";
    assert!(server.last_words().await.contains(words));
    assert!(failure(&["keys", "list", "--data", data.to_str().unwrap()]).contains(words));
}
