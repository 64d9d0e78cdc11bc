//! `serve --generator`: its miners, its API key and its log, over restarts and moves.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

mod offline;
mod restoring;

use std::collections::BTreeMap;
use std::fs;
use std::io::Write as _;
use std::net::TcpListener;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::Stdio;

use serde_json::{Value, json};
use sn17_app::sha256;
use sn17_core::ss58;
use sn17_test_support::harness::{Network, Process, User, until};
use sn17_wire::sr25519;

use crate::user::{new_user, write_mesh};

const PROCEDURAL: &str = "--generator builtin:procedural --simulate";

fn serve(operator: &User) -> Network {
    operator.serve(PROCEDURAL)
}

/// Starts and ends a network. Returns its summary.
fn start_once(operator: &User, generators: &str) -> String {
    operator.serve(&format!("--simulate {generators}")).summary
}

/// The hotkeys of the registered miners, by name.
fn miners(operator: &User) -> BTreeMap<String, String> {
    let list = operator.json("miners list --json");
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    list["rows"].as_array().unwrap().iter().map(|row| (text(&row["name"]), text(&row["hotkey"]))).collect()
}

/// The miners after a start with these options.
fn miners_with(operator: &User, generators: &str) -> BTreeMap<String, String> {
    let _server = operator.serve(&format!("--simulate {generators}"));
    miners(operator)
}

fn rows<const N: usize>(rows: [(&str, &String); N]) -> BTreeMap<String, String> {
    rows.into_iter().map(|(name, hotkey)| (name.to_owned(), hotkey.clone())).collect()
}

const OWN_LOGINS: &str = ".config/sn17/own-networks.json";

/// Backs the network up, and restores it under another home folder.
fn moved(operator: &User, backup: &str) -> User {
    operator.is_told(&format!("backup {backup}"), 0, &["is written"]);
    let successor = new_user();
    let restore = format!("restore {}", operator.path(backup).display());
    successor.is_told(&restore, 0, &["is restored", "of operator"]);
    successor
}

/// Registers a miner as release 0.5.0 did for a `--name` or a `--generator`. Returns its hotkey.
fn add_released_miner(operator: &User, name: &str, label: &str) -> String {
    let digits = operator.read_text("data/api-key-secret");
    let secret: Vec<u8> = (0..32).map(|at| u8::from_str_radix(&digits[2 * at..][..2], 16).unwrap()).collect();
    let material = [b"sn17 own miner", &sha256(format!("0 {label}").as_bytes())[..], &secret].concat();
    let hotkey = ss58::encode(&sr25519::Keypair::from_mini_secret(&sha256(&material)).hotkey());
    operator.is_told(&format!("miners add {name} {hotkey}"), 0, &["added"]);
    hotkey
}

/// The ports are held together, because the system may hand out a released port again.
fn distinct_closed_urls<const N: usize>() -> [String; N] {
    let listeners = [(); N].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    listeners.map(|listener| format!("http://{}", listener.local_addr().unwrap()))
}

#[test]
fn au_8_a_banned_guest_logs_the_reason_and_waits_until_the_ban_is_lifted() {
    let (operator, guest) = (new_user(), new_user());
    let _server = serve(&operator);
    let line = operator.stdout("miners invite guest");
    let join = format!("{} --procedural --submissions 0", line.strip_prefix("sn17 ").unwrap());
    guest.stdout(&join);
    operator.stdout("miners ban guest --reason 'no task was honest'");
    operator.is_told("miners list", 0, &["\nbanned ", "guest is banned: no task was honest"]);

    let mut miner = guest.start(&join);
    miner.wait_for("no task was honest");
    operator.stdout("miners unban guest");
    miner.succeed();
}

#[test]
fn one_command_is_a_network_that_guests_join_and_that_outlasts_a_kill() {
    let (operator, guest) = (new_user(), new_user());
    let server = serve(&operator);
    operator.is_told("make 'a red robot'", 0, &["by miner procedural"]);

    let line = String::from_utf8(operator.run("miners invite Zoë").stdout).unwrap();
    let join = format!("{} --procedural --submissions 0", line.trim().strip_prefix("sn17 ").unwrap());
    guest.is_told(&join, 0, &["joined https://127.0.0.1"]);
    new_user().is_told(&join, 1, &["works only once"]);
    let mut link: sn17_wire::members::JoinLink = line.parse().unwrap();
    link.certificate = Some([0; 32]);
    guest.is_told(&format!("miner --procedural --join {link}"), 1, &["certificate does not match the link"]);

    drop(server);
    let elsewhere = r#"{"url": "https://elsewhere.example", "key": "k"}"#;
    operator.write(".config/sn17/login.json", elsewhere);
    let Network { process: _server, summary, .. } = serve(&operator);
    operator.is_told("miners list", 0, &["Zoë"]);
    operator.is_told("miners remove Zoë", 0, &["removed"]);
    let url = summary.split(' ').rfind(|word| word.starts_with("http")).unwrap();
    operator.is_told(&format!("make 'a chair' --url {url}"), 0, &["by miner procedural\n"]);
    assert_eq!(operator.read_text(".config/sn17/login.json"), elsewhere);
}

#[test]
fn the_operator_reaches_the_same_objects_after_a_move() {
    let operator = new_user();
    let _server = serve(&operator);
    let task = operator.json("make 'a red robot' --keep --json");

    let successor = moved(&operator, "saved");
    let Network { process: _moved_server, summary, .. } = serve(&successor);
    assert!(!summary.contains("  key "), "{summary}");
    successor.is_told(&format!("make --task {}", task["id"]), 0, &["by miner procedural"]);
    assert_eq!(miners(&successor), miners(&operator));
}

#[test]
fn an_own_miner_moves_to_a_guests_machine_and_back_with_its_identity() {
    let (operator, guest) = (new_user(), new_user());
    let options = "--generator builtin:procedural --name files --price 0.40";
    let before = miners_with(&operator, options);

    // Without a generator, only `--open` logs the operator in.
    let server = operator.serve("--simulate --open");
    operator.is_told("miners invite files", 1, &["409", "--again"]);
    let line = String::from_utf8(operator.run("miners invite files --again").stdout).unwrap();
    let join = format!("{} --procedural", line.trim().strip_prefix("sn17 ").unwrap());
    let miner = guest.start(&join);
    operator.is_told("make 'a chair' --generator files", 0, &["by miner files"]);
    drop((miner, server));

    let _server = operator.serve("--simulate --generator builtin:procedural");
    operator.is_told("make 'a lamp'", 0, &["by miner files"]);
    operator.is_told("miners list", 0, &["100 % of 2", "$0.80"]);
    assert_eq!(miners(&operator), before);
}

#[test]
fn a_generator_takes_over_the_miner_that_a_stacks_function_ran() {
    let operator = new_user();
    start_once(&operator, "");
    let identity = add_keyless_miner(&operator, "files");
    assert!(start_once(&operator, "--generator builtin:procedural").contains("  offline    files: "));
    operator.is_told("miners remove procedural", 0, &["removed"]);

    for options in ["--name files", ""] {
        let _server = operator.serve(&format!("--simulate --generator builtin:procedural {options}"));
        operator.is_told("make 'a lamp'", 0, &["by miner files"]);
        assert_eq!(miners(&operator), rows([("files", &identity)]));
    }
}

#[test]
fn the_random_key_of_release_0_5_moves_once_it_was_used_and_is_missed_aloud_before() {
    let operator = new_user();
    start_once(&operator, "");
    let key = String::from_utf8(operator.run("keys add --owner operator").stdout).unwrap().trim().to_owned();
    let network = operator.read_text("data/validator-hotkey");
    operator.write(OWN_LOGINS, json!([[network, { "url": "http://127.0.0.1:1", "key": key }]]).to_string());

    let summary = serve(&moved(&operator, "early")).summary;
    assert!(summary.contains("created a second key") && summary.contains(&key[..8]), "{summary}");

    drop(serve(&operator));
    assert_eq!(operator.saved_key(), key);
    let successor = moved(&operator, "later");
    drop(serve(&successor));
    assert_eq!(successor.saved_key(), key);
}

#[test]
fn a_revoked_key_stays_so_and_its_return_with_a_backup_is_told() {
    let operator = new_user();
    drop(serve(&operator));
    let revoked = operator.saved_key();
    operator.is_told("backup before", 0, &["is written"]);
    operator.is_told(&format!("keys revoke {revoked}"), 0, &["revoked 1"]);

    let summary = serve(&operator).summary;
    assert!(summary.contains("created a new key for `operator`, because"), "{summary}");
    assert_ne!(operator.saved_key(), revoked);
    operator.is_told(&format!("keys revoke {revoked}"), 0, &["revoked 0"]);

    operator.is_told("restore before --data back", 0, &["is restored"]);
    let summary = start_once(&operator, "--generator builtin:procedural --data back");
    assert!(summary.contains(&format!("`sn17 keys revoke {}` again", &revoked[..8])), "{summary}");
}

#[test]
fn a_generator_keeps_its_miner_however_it_is_written_or_named() {
    let operator = new_user();
    let [one, two, three] = distinct_closed_urls();
    let first = miners_with(&operator, &format!("--generator {one} --generator {two}"));
    let hotkey_of = |url: &str| &first[&format!("server-{}", url.rsplit(':').next().unwrap())];
    let [of_one, of_two] = [hotkey_of(&one), hotkey_of(&two)];

    assert_eq!(miners_with(&operator, &format!("--generator {two}/ --generator {one}")), first);
    let named = rows([("server", of_one), ("b", of_two)]);
    assert_eq!(
        miners_with(&operator, &format!("--generator {one} --name server --generator {two} --name b")),
        named
    );
    assert_eq!(miners_with(&operator, &format!("--generator {three} --name b")), named);
    assert_eq!(miners_with(&operator, &format!("--generator {three}")), named);

    let summary = start_once(&operator, &format!("--generator {three}"));
    assert!(summary.contains("  offline    server: ") && summary.contains("miners remove NAME"), "{summary}");
    operator.is_told("miners remove server", 0, &["removed"]);
    assert!(!start_once(&operator, &format!("--generator {three}")).contains("  offline"));
}

#[test]
fn the_miners_of_release_0_5_are_found_and_renamed() {
    let operator = new_user();
    let [one, two] = distinct_closed_urls();
    start_once(&operator, "");
    let of_one = add_released_miner(&operator, "server", &one);
    let of_two = add_released_miner(&operator, "server-2", &format!("{two}/"));
    let named = add_released_miner(&operator, "old", "old");
    let stranger = add_released_miner(&operator, "ann", "not of this folder");

    let options = format!("--generator {two} --name server --generator {one}/ --name other");
    let Network { process: _server, summary, .. } = operator.serve(&format!("--simulate {options}"));
    assert_eq!(
        miners(&operator),
        rows([("server", &of_two), ("other", &of_one), ("old", &named), ("ann", &stranger)])
    );
    assert!(summary.contains("  offline    old: "), "{summary}");
}

#[test]
fn the_log_has_no_prompt() {
    let operator = new_user();
    let server = serve(&operator);
    operator.is_told("make 'a confidential robot'", 0, &["by miner procedural"]);
    let log = server.process.stderr();
    assert!(log.contains("pulled") && !log.contains("confidential"), "{log}");
}

#[test]
fn a_log_that_cannot_be_written_ends_neither_network_nor_client() {
    let closed_pipe = || Stdio::from(std::io::pipe().unwrap().1);
    // It takes no write, like a full disk or a full pipe that does not block.
    let full = || {
        let (socket, peer) = UnixStream::pair().unwrap();
        socket.set_nonblocking(true).unwrap();
        while (&socket).write(&[0]).is_ok() {}
        // The other end has to stay open.
        std::mem::forget(peer);
        Stdio::from(OwnedFd::from(socket))
    };
    for unwritable in [closed_pipe, full] {
        let operator = new_user();
        let mut command = operator.command(&format!("serve --listen 127.0.0.1:0 {PROCEDURAL}"));
        let _server = Network::of(Process::start_logging_to(&mut command, unwritable())).unwrap();
        let made = operator.command("make 'a red robot' -o robot.spz").stderr(unwritable()).output().unwrap();
        assert!(made.status.success() && operator.path("robot.spz").exists(), "{made:?}");
        let failed = operator.command("restore nowhere").stderr(unwritable()).status().unwrap();
        assert_eq!(failed.code(), Some(1));
    }
}

#[test]
#[ignore = "makes meshes on a running network; `cargo xtask ci long` runs it"]
fn a_generators_own_mesh_reaches_the_client_and_a_backup() {
    let user = new_user();
    user.write("policy.json", r#"{"on_demand": {"absent_secs": 300}, "submissions": {"threshold": 0}}"#);
    let own = write_mesh(&user);
    let _server = user.serve(
        r#"--models synthetic --policy policy.json --generator "/bin/sh -c '/bin/cat own.glb' {prompt}""#,
    );
    user.is_told(
        "make 'a pyramid' --mesh --keep -o fetched.glb",
        0,
        &["this is the generator's source mesh"],
    );
    until(|| filed_original(&user.path("data")).is_some());
    user.is_told("backup saved", 0, &["saved"]);
    assert!(own == user.read("fetched.glb"));
    assert!(Some(own) == filed_original(&user.path("saved")));
}

#[test]
fn a_simulated_network_delivers_a_generators_obj_as_a_source_mesh() {
    let user = new_user();
    user.write(
        "a.obj",
        "o pyramid\nv 0 0 0\nv 2 0 0\nv 0 2 0\nv 0 0 2\nf 1 3 2\nf 1 2 4\nf 1 4 3\nf 2 3 4\n",
    );
    user.write("policy.json", r#"{"on_demand": {"absent_secs": 300}}"#);
    let _server =
        user.serve(r#"--simulate --policy policy.json --generator "/bin/sh -c '/bin/cat a.obj' {prompt}""#);
    user.is_told("make 'a pyramid' --mesh -o fetched.glb", 0, &[]);
    let glb = String::from_utf8_lossy(&user.read("fetched.glb")).into_owned();
    assert!(glb.contains(r#""name":"pyramid""#) && glb.contains(r#""max":[2.0,2.0,2.0]"#), "{glb:.900}");
}

/// The generator's own mesh of the only task in the library of a data folder or a backup.
fn filed_original(folder: &Path) -> Option<Vec<u8>> {
    let task = fs::read_dir(folder.join("blobs/objects")).ok()?.next()?.ok()?.path();
    let mut files = fs::read_dir(task).ok()?.flatten().map(|file| file.path());
    fs::read(files.find(|file| file.extension().is_some_and(|extension| extension == "glb"))?).ok()
}

/// Registers a miner as a stack's function does. Returns its identity.
fn add_keyless_miner(operator: &User, name: &str) -> String {
    let app = sn17_serve::app_over(&sn17_serve::data::DataFolder::at(&operator.path("data"))).unwrap();
    let identity = sn17_program::runtime().unwrap().block_on(app.adopt_keyless_member(name)).unwrap();
    ss58::encode(&identity)
}
