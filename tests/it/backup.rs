//! A backup of a network at work, and the way back from it.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, chown, symlink};
use std::os::unix::process::CommandExt as _;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use serde_json::{Value, json};
use sn17_test_support::harness::signal;

use crate::binary::{self, failure, stdout};
use crate::folder::{Started, outcome, text};
use crate::server::Server;
use crate::wrong_folder::used;
use crate::{cannot_run, payload};

#[tokio::test(flavor = "multi_thread")]
async fn tk_1_bl_1_a_backup_under_load_has_all_that_was_acknowledged_before_it() {
    let mut server = Server::spawned(1, json!({ "tasks": { "first_result_secs": 0 } })).await;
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
    assert!(failure(&restore).contains("is running"));
    server.kill();
    fs::remove_dir_all(&data).unwrap();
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
    let mut server = Server::spawned(1, json!({})).await;
    let miner = server.miner(1);
    miner.submit(&server, &miner.task(&server).await, &payload::robot()).await;
    assert_eq!(server.get("/admin/dump").await.status, 401);
    assert!(server.stop().await);
    let (folder, data) = (tempfile::tempdir().unwrap(), server.data());
    let (backup, new) = (folder.path().join("backup"), folder.path().join("new"));
    let back_up = ["backup", text(&backup), "--data", text(&data)];
    stdout(&back_up);
    assert!(failure(&back_up).contains("already exists"));
    assert!(
        failure(&["backup", text(&data), "--data", text(&data)]).contains("is the network's data folder")
    );

    let sums = fs::read_to_string(backup.join("SHA256SUMS")).unwrap();
    assert!(sums.contains("  blobs/submissions/") && sums.contains("  tls/key.pem"), "{sums}");
    for name in sums.lines().map(|line| &line[66..]) {
        let (file, whole) = (backup.join(name), fs::read(backup.join(name)).unwrap());
        let mut turned = whole.clone();
        turned[whole.len() / 2] ^= 4;
        fs::write(&file, turned).unwrap();
        let said = failure(&["restore", text(&backup), "--data", text(&new)]);
        assert!(said.contains(&format!("{name} is damaged; use another backup")) && !new.exists(), "{said}");
        fs::write(&file, whole).unwrap();
    }
    assert!(stdout(&["restore", text(&backup), "--dry-run"]).contains("is complete"));
}

#[tokio::test]
async fn a_backup_goes_into_any_empty_folder_that_is_really_outside() {
    let server = used().await;
    let data = server.data();
    let path = |name: &str| data.with_file_name(name);
    fs::create_dir_all(path("mounted/lost+found")).unwrap();
    symlink(&data, path("current")).unwrap();
    fs::rename(data.join("blobs/submissions"), path("disk")).unwrap();
    symlink(path("disk"), data.join("blobs/submissions")).unwrap();
    for (backup, data, is_inside) in [
        ("data/../monday", "data", false),
        ("mounted", "current", false),
        ("data/tuesday", "mounted/../data", true),
        ("data/tuesday", "current", true),
        ("current/new/tuesday", "data", true),
        ("disk/tuesday", "data", true),
    ] {
        let (is_done, said) = outcome(&["backup", text(&path(backup)), "--data", text(&path(data))]);
        assert_eq!((is_done, said.contains("would be lost")), (!is_inside, is_inside), "{backup}: {said}");
        assert_eq!(
            outcome(&["restore", text(&path(backup)), "--dry-run"]).1.contains("is complete"),
            is_done
        );
    }
}

#[tokio::test]
async fn a_list_of_checksums_that_is_cut_at_any_line_is_named() {
    let server = used().await;
    let (data, backup) = (server.data(), server.data().with_file_name("backup"));
    stdout(&["backup", text(&backup), "--data", text(&data)]);
    let list = backup.join("SHA256SUMS");
    let sums = fs::read_to_string(&list).unwrap();
    let lines: Vec<&str> = sums.split_inclusive('\n').collect();
    for (number, line) in lines.iter().enumerate() {
        for left in [lines[..number].concat(), sums.replace(line, "")] {
            fs::write(&list, &left).unwrap();
            let said = failure(&["restore", text(&backup), "--dry-run"]);
            assert!(said.contains(line[66..].trim()), "{line}: {said}");
        }
    }
    // A damaged blob is done without by deleting its line.
    let line = lines.iter().find(|line| line.contains("blobs/submissions")).unwrap();
    let (blob, new) = (line[66..].trim(), data.with_file_name("new"));
    fs::write(backup.join(blob), "damaged").and_then(|()| fs::write(&list, sums.replace(line, ""))).unwrap();
    let (is_done, said) = outcome(&["restore", text(&backup), "--data", text(&new)]);
    assert!(is_done && said.contains(blob) && !new.join(blob).exists(), "{said}");
}

#[tokio::test]
async fn a_secret_that_changes_under_a_network_is_never_backed_up_nor_made_anew() {
    let mut server = Server::spawned(1, json!({})).await;
    let (data, backup) = (server.data(), server.data().with_file_name("backup"));
    let secret = data.join("api-key-secret");
    for (content, is_running) in
        [(Some("0".repeat(64)), true), (Some(String::new()), true), (None, true), (None, false)]
    {
        let _ =
            content.as_ref().map_or_else(|| fs::remove_file(&secret), |content| fs::write(&secret, content));
        if !is_running {
            server.kill();
        }
        assert!(failure(&["backup", text(&backup), "--data", text(&data)]).contains(text(&secret)));
        assert!(!backup.exists() && fs::read_to_string(&secret).ok() == content);
    }
}

#[tokio::test]
async fn a_signal_leaves_no_secrets_behind() {
    let mut server = used().await;
    server.restart().await;
    let (data, backups) = (server.data(), server.data().with_file_name("backups"));
    // The command waits for the dump for as long as the network is halted.
    signal("STOP", server.pid());
    for name in ["TERM", "INT", "HUP"] {
        let mut command = Command::new("env");
        // Under `nohup` or in the background the tests ignore some signals, and so would their children.
        if cfg!(target_os = "linux") {
            command.arg(format!("--default-signal={name}"));
        }
        command.arg(binary::path());
        command.args(["backup", text(&backups.join("monday")), "--data", text(&data)]);
        let mut child = command.stderr(Stdio::piped()).spawn().unwrap();
        while fs::read_dir(&backups).map_or(0, Iterator::count) == 0 && child.try_wait().unwrap().is_none() {
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        }
        signal(name, child.id());
        let said = String::from_utf8(child.wait_with_output().unwrap().stderr).unwrap();
        assert!(said.contains("stopped by a signal; no backup was made"), "{name}: {said}");
        assert_eq!(fs::read_dir(&backups).unwrap().count(), 0, "{name}");
    }
}

#[tokio::test]
#[ignore = "needs root; `cargo xtask ci long` runs it"]
async fn what_root_restores_belongs_to_the_folders_owner() {
    const NOBODY: u32 = 65_534;
    let scratch = tempfile::tempdir().unwrap();
    let [service, backup, program] = ["service", "backup", "sn17"].map(|name| scratch.path().join(name));
    fs::create_dir(&service).unwrap();
    if chown(&service, Some(NOBODY), Some(NOBODY)).is_err() {
        cannot_run("only root can give files away");
    }
    fs::set_permissions(scratch.path(), fs::Permissions::from_mode(0o755)).unwrap();
    fs::hard_link(binary::path(), &program)
        .or_else(|_| fs::copy(binary::path(), &program).map(drop))
        .unwrap();
    let start = || {
        let mut command = Command::new(&program);
        command.uid(NOBODY).gid(NOBODY);
        Started::by(command, &service, &["--no-worker"]).map(|started| started.log())
    };
    stdout(&["backup", text(&backup), "--data", text(&used().await.data())]);
    stdout(&["restore", text(&backup), "--data", text(&service)]);
    assert_eq!(start(), Ok(String::new()));
    for name in ["api-key-secret", "blobs", "ledger"] {
        chown(service.join(name), Some(0), Some(0)).unwrap();
        let said = start().unwrap_err();
        assert!(said.contains(text(&service.join(name))) && said.contains("chown"), "{said}");
    }
}
