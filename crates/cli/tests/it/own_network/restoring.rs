//! A restore gives nobody access back, and keeps the policy.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};
use sn17_test_support::harness::{Client, Network, User};

use super::{miners, serve};
use crate::user::new_user;

fn add_key(operator: &User, options: &str) -> String {
    operator.stdout(&format!("keys add {options}"))
}

fn works(network: &Network, key: &str) -> bool {
    network.client(key).send("GET", "/v1/usage", None).unwrap().0 == 200
}

fn add_miner(operator: &User, name: &str) {
    let hotkey = operator.stdout(&format!("miner new-key {name}.json"));
    operator.stdout(&format!("miners add {name} {hotkey}"));
}

/// Returns what the command says on standard error.
fn restore(operator: &User, line: &str) -> String {
    let output = operator.run(&format!("restore {line}"));
    let said = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{said}");
    said
}

/// A stopped network with the backup `saved`, and a key that was revoked after the backup.
fn with_revoked_key() -> (User, String) {
    let operator = new_user();
    drop(operator.serve("--no-worker"));
    let key = add_key(&operator, "--owner leaver");
    operator.stdout("backup saved");
    operator.stdout(&format!("keys revoke {key}"));
    (operator, key)
}

#[test]
fn keys_that_were_revoked_replaced_or_moved_stay_so() {
    let operator = new_user();
    let network = serve(&operator);
    let task = operator.json("make 'a red robot' --json");
    let first = operator.saved_key();
    let [kept, revoked, removed, moved] = ["kept", "revoked", "removed", "moved"]
        .map(|owner| add_key(&operator, &format!("--owner {owner} --team props")));
    drop(network);
    operator.stdout("backup saved");
    operator.stdout(&format!("keys revoke {revoked}"));
    operator.stdout("keys remove removed --yes");
    operator.stdout("keys move moved --no-team");
    let second = operator.stdout(&format!("keys replace {first}"));
    let saved_admin_key = operator.admin_key();
    let admin_key = "a-new-admin-key-that-is-long-enough";
    operator.write("data/admin-key", admin_key);

    let said = restore(&operator, "saved");
    assert!(said.contains(&format!("{} of revoked is revoked", &revoked[..8])), "{said}");
    assert!(!said.contains(&kept[..8]) && !said.contains(&revoked), "{said}");
    let network = serve(&operator);
    assert_eq!([&kept, &moved, &second].map(|key| works(&network, key)), [true; 3]);
    assert_eq!([&revoked, &removed, &first].map(|key| works(&network, key)), [false; 3]);
    network.client(&second).get(&format!("/v1/tasks/{}", task["id"].as_str().unwrap())).unwrap();
    let keys = operator.json("keys list --json");
    let team_of =
        |owner| keys.as_array().unwrap().iter().find(|key| key["owner"] == owner).unwrap()["team"].clone();
    assert_eq!([team_of("kept"), team_of("moved")], [json!("props"), Value::Null]);
    assert!(said.contains("admin-key has a new key"), "{said}");
    assert!(![saved_admin_key, admin_key.to_owned()].contains(&operator.admin_key()));
}

#[test]
fn links_invitations_miners_and_pages_stay_revoked() {
    let operator = new_user();
    let network = serve(&operator);
    let client = network.client(&operator.saved_key());
    let share = |prompt| {
        let task = operator.json(&format!("make '{prompt}' --json"));
        let path = format!("/v1/tasks/{}/share", task["id"].as_str().unwrap());
        client.post(&path, &json!({})).unwrap();
        path
    };
    let [shared, unshared] = ["a chair", "a lamp"].map(share);
    let admin = Client::admin(&network.url, &operator.admin_key());
    let link = |owner| {
        admin
            .post("/admin/keys/invite", &json!({ "owner": owner, "team": "props", "valid_secs": 3600 }))
            .unwrap()
    };
    let [open_link, revoked_link] =
        ["Ann", "Bo"].map(link).map(|link| link["id"].as_str().unwrap().to_owned());
    ["stays", "leaves", "leaks"].into_iter().for_each(|name| add_miner(&operator, name));
    let invitation = operator.stdout("miners invite guest");
    operator.stdout("backup saved");

    client.send("DELETE", &unshared, None).unwrap();
    operator.stdout(&format!("keys revoke {revoked_link}"));
    ["leaves", "guest"].into_iter().for_each(|name| drop(operator.stdout(&format!("miners remove {name}"))));
    let new_key = operator.stdout("miner new-key new.json");
    operator.stdout(&format!("miners add leaks {new_key} --again"));
    let address = network.url.trim_start_matches("http://").to_owned();
    drop(network);

    restore(&operator, "saved");
    let network = Network::of(operator.start(&format!("serve --listen {address} --simulate"))).unwrap();
    assert_eq!(Vec::from_iter(miners(&operator).into_keys()), ["leaks", "procedural", "stays"]);
    operator.is_told(&format!("miners add other {new_key}"), 1, &["belongs to the miner leaks"]);
    operator.is_told(&format!("keys revoke {revoked_link}"), 1, &["no such login link"]);
    operator.is_told(&format!("keys revoke {open_link}"), 0, &["revoked 1"]);
    let join = format!("{} --procedural --submissions 0", invitation.strip_prefix("sn17 ").unwrap());
    new_user().is_told(&join, 1, &["ask for a new one"]);
    let client = network.client(&operator.saved_key());
    let is_shared =
        |path: String| client.get(path.trim_end_matches("/share")).unwrap().to_string().contains("/s/");
    assert_eq!([shared, unshared].map(is_shared), [true, false]);
}

#[test]
fn a_folder_that_is_older_than_the_backup_removes_nothing() {
    let (operator, revoked) = with_revoked_key();
    restore(&operator, "saved --data moved");
    let hotkey = operator.stdout("miner new-key late.json");
    operator.stdout(&format!("miners add late {hotkey} --data moved"));
    let late = add_key(&operator, "--owner late --data moved");
    operator.stdout("backup newer --data moved");

    let said = restore(&operator, "newer");
    assert!(said.contains("no later state") && said.contains(&late[..8]), "{said}");
    let network = operator.serve("--no-worker");
    assert_eq!([&late, &revoked].map(|key| works(&network, key)), [true, false]);
    assert_eq!(miners(&operator)["late"], hotkey);
}

#[test]
fn a_network_that_was_restored_from_an_older_backup_removes_nothing() {
    let (operator, _) = with_revoked_key();
    add_miner(&operator, "late");
    operator.stdout("backup newer");
    restore(&operator, "saved");
    add_miner(&operator, "other");
    add_key(&operator, "--owner other");

    let said = restore(&operator, "newer");
    assert!(said.contains("no later state") && !said.contains("is removed"), "{said}");
    let _network = operator.serve("--no-worker");
    assert_eq!(Vec::from_iter(miners(&operator).into_keys()), ["late"]);
}

#[test]
fn a_replaced_network_that_has_run_again_removes_nothing() {
    let (operator, _) = with_revoked_key();
    add_miner(&operator, "lost");
    restore(&operator, "saved");
    add_miner(&operator, "late");
    operator.stdout("backup newer");
    add_key(&operator, "--owner visitor --data data/before-restore-1");

    let said = restore(&operator, "newer");
    assert!(!said.contains("is removed"), "{said}");
    let _network = operator.serve("--no-worker");
    assert_eq!(Vec::from_iter(miners(&operator).into_keys()), ["late"]);
}

#[test]
fn the_replaced_network_and_the_operators_files_are_kept() {
    let (operator, revoked) = with_revoked_key();
    let later = add_key(&operator, "--owner later");
    operator.write("data/policy.json", "mine");
    assert!(restore(&operator, "saved").contains("data/before-restore-1"));
    assert!(restore(&operator, "saved").contains("data/before-restore-2"));
    assert_eq!(operator.read_text("data/policy.json"), "mine");
    assert!(!works(&operator.serve("--no-worker"), &revoked));
    assert!(works(&operator.serve("--no-worker --data data/before-restore-1"), &later));
}

#[test]
fn links_in_the_data_folder_keep_their_targets() {
    let (operator, revoked) = with_revoked_key();
    operator.write("data/metagraph.json", r#"{"neurons":[]}"#);
    let shared = ["tls", "admin-key", "metagraph.json"];
    for name in shared.into_iter().chain(["ledger"]) {
        fs::rename(operator.path("data").join(name), operator.path(name)).unwrap();
        std::os::unix::fs::symlink(format!("../{name}"), operator.path("data").join(name)).unwrap();
    }
    restore(&operator, "saved");
    let resolved = |path: &str| operator.path(path).canonicalize().unwrap();
    assert_eq!(resolved("data/before-restore-1/ledger"), resolved("ledger"));
    for name in shared {
        let places = [format!("data/{name}"), format!("data/before-restore-1/{name}")];
        assert_eq!(places.map(|place| resolved(&place)), [resolved(name), resolved(name)]);
    }
    assert!(!works(&operator.serve("--no-worker"), &revoked));
}

#[test]
fn a_restore_that_was_killed_while_it_moved_files_can_be_repeated() {
    let (operator, revoked) = with_revoked_key();
    for folder in ["data/.restoring-killed", "data/before-restore-1"] {
        fs::create_dir(operator.path(folder)).unwrap();
    }
    fs::rename(operator.path("data/ledger"), operator.path("data/before-restore-1/ledger")).unwrap();
    operator.is_told("serve --listen 127.0.0.1:0 --no-worker", 1, &["has not finished"]);
    restore(&operator, "saved");
    assert!(!works(&operator.serve("--no-worker"), &revoked));
    assert!(!operator.path("data/.restoring-killed").exists());
}

#[test]
fn without_a_readable_store_the_keys_that_work_are_listed() {
    let (operator, revoked) = with_revoked_key();
    operator.write("data/ledger/version", "damaged");
    for data in ["data", "elsewhere"] {
        let said = restore(&operator, &format!("saved --json --data {data}"));
        assert!(said.contains(&format!("the API key {} of leaver", &revoked[..8])), "{said}");
        assert_eq!(said.contains("cannot be read"), data == "data", "{said}");
    }
}

#[test]
fn a_damaged_folder_with_another_admin_key_gets_a_new_key() {
    let (operator, _) = with_revoked_key();
    let saved = operator.admin_key();
    operator.write("data/ledger/version", "damaged");
    assert!(!restore(&operator, "saved").contains("admin-key"));
    assert_eq!(operator.admin_key(), saved);

    let other = "7".repeat(64);
    operator.write("data/admin-key", &other);
    // As after `mv` or `rsync`.
    let file = fs::File::options().write(true).open(operator.path("data/admin-key")).unwrap();
    file.set_modified(std::time::UNIX_EPOCH).unwrap();
    operator.write("data/ledger/version", "damaged");
    let said = restore(&operator, "saved");
    let new = operator.admin_key();
    assert!(said.contains("admin-key has a new key") && !said.contains(&new), "{said}");
    let network = operator.serve("--no-worker");
    let is_admin = |key: &String| Client::admin(&network.url, key).get("/admin/status").is_ok();
    assert_eq!([&saved, &other, &new].map(is_admin), [false, false, true]);
}

#[test]
fn an_admin_key_that_was_replaced_between_two_restores_does_not_return() {
    let (operator, _) = with_revoked_key();
    let replaced = operator.admin_key();
    add_key(&operator, "--owner late");
    operator.stdout("backup newer");
    restore(&operator, "saved");
    operator.write("data/admin-key", "7".repeat(64));
    assert!(restore(&operator, "newer").contains("admin-key has a new key"));
    assert_ne!(operator.admin_key(), replaced);
}

#[test]
fn a_standby_that_has_run_later_does_not_bring_back_a_replaced_admin_key() {
    let (operator, _) = with_revoked_key();
    let replaced = operator.admin_key();
    restore(&operator, "saved --data standby");
    operator.write("data/admin-key", "7".repeat(64));
    operator.stdout("backup newer");
    add_key(&operator, "--owner visitor --data standby");
    assert!(restore(&operator, "newer --data standby").contains("admin-key has a new key"));
    assert_ne!(operator.read_text("standby/admin-key").trim(), replaced);
}

#[test]
fn a_copy_that_has_run_later_does_not_bring_back_a_replaced_admin_key() {
    let (operator, _) = with_revoked_key();
    let replaced = operator.admin_key();
    let copied = Command::new("cp").arg("-a").args(["data", "copy"].map(|name| operator.path(name))).status();
    assert!(copied.unwrap().success());
    operator.write("data/admin-key", "7".repeat(64));
    operator.stdout("backup newer");
    add_key(&operator, "--owner visitor --data copy");
    assert!(restore(&operator, "newer --data copy").contains("admin-key has a new key"));
    assert_ne!(operator.read_text("copy/admin-key").trim(), replaced);
}

#[test]
fn a_deleted_admin_key_does_not_return() {
    let (operator, _) = with_revoked_key();
    let deleted = operator.admin_key();
    fs::remove_file(operator.path("data/admin-key")).unwrap();
    assert!(restore(&operator, "saved").contains("admin-key has a new key"));
    assert_ne!(operator.admin_key(), deleted);
}

#[test]
fn a_damaged_folder_keeps_its_linked_admin_key() {
    let (operator, _) = with_revoked_key();
    let linked = "7".repeat(64);
    operator.write("key", &linked);
    fs::remove_file(operator.path("data/admin-key")).unwrap();
    std::os::unix::fs::symlink("../key", operator.path("data/admin-key")).unwrap();
    operator.write("data/ledger/version", "damaged");
    assert!(!restore(&operator, "saved").contains("has a new key"));
    assert_eq!(operator.admin_key(), linked);
}

#[test]
fn a_damaged_folder_with_another_metagraph_registers_only_the_common_hotkeys() {
    let (operator, _) = with_revoked_key();
    let [both, saved, other] =
        ["both", "saved", "other"].map(|name| operator.stdout(&format!("miner new-key {name}.json")));
    let register = |second: &str| {
        let neurons = json!({ "neurons": [{ "uid": 1, "hotkey": both }, { "uid": 2, "hotkey": second }] });
        operator.write("data/metagraph.json", neurons.to_string());
    };
    register(&saved);
    operator.stdout("backup registered");
    register(&other);
    operator.write("data/ledger/version", "damaged");

    assert!(restore(&operator, "registered").contains("(2 left out)"));
    let metagraph = operator.read_text("data/metagraph.json");
    assert_eq!([&both, &saved, &other].map(|hotkey| metagraph.contains(hotkey)), [true, false, false]);
    assert!(operator.read_text("data/before-restore-1/metagraph.json").contains(&other));
}

#[test]
fn a_running_network_another_network_and_other_files_are_refused() {
    let (operator, _) = with_revoked_key();
    drop(operator.serve("--no-worker --data other"));
    operator.write("notes/todo.txt", "");
    operator.is_refused("restore saved --data other", &["another api-key-secret"]);
    operator.is_refused("restore saved --data notes", &["is not empty"]);
    operator.is_refused("restore saved --data saved", &["is not empty"]);
    let _network = operator.serve("--no-worker");
    operator.is_told("restore saved", 1, &["is running: stop it first"]);
}

#[test]
fn the_policy_outlasts_a_restart_a_refused_start_and_a_restore() {
    let operator = new_user();
    let threshold =
        |network: &Network| network.client("").get("/v1/rules").unwrap()["submissions"]["threshold"].clone();
    let after_start = |options| threshold(&operator.serve(&format!("--no-worker {options}")));
    operator.write("strict.json", r#"{"submissions": {"threshold": 0.8}}"#);
    let network = operator.serve("--no-worker --policy strict.json");
    operator.is_told("serve --listen 127.0.0.1:0 --no-worker --policy small", 1, &["already running"]);
    drop(network);
    fs::remove_file(operator.path("strict.json")).unwrap();
    assert_eq!([after_start(""), after_start("--competition")], [0.8, 0.8]);

    operator.stdout("backup saved");
    restore(&operator, "saved --data back");
    assert_eq!([after_start("--data back"), after_start("--data back --policy default")], [0.8, 0.6]);
    assert_eq!(after_start("--data back"), 0.6);

    fs::remove_file(operator.path("data/saved-policy")).unwrap();
    operator.is_told("serve --listen 127.0.0.1:0 --no-worker", 1, &["saved-policy is missing", "--policy"]);
}

#[test]
fn au_8_bans_outlast_a_restart_and_the_restore_of_an_older_backup() {
    let operator = new_user();
    let network = operator.serve("--no-worker");
    ["early", "late"].into_iter().for_each(|name| add_miner(&operator, name));
    let hotkeys = miners(&operator);
    let (early, late) = (hotkeys["early"].as_str(), hotkeys["late"].as_str());
    let banned = || {
        let bans = operator.json("miners bans --json");
        Vec::from_iter(bans.as_array().unwrap().iter().map(|ban| ban["address"].clone()))
    };
    operator.is_told(&format!("miners remove {early}"), 2, &["sn17 miners ban"]);
    operator.is_told("miners ban nobody --reason copies", 1, &["nor a miner's name"]);
    operator.is_told("miners ban early --reason copies", 0, &["covers these registered hotkeys", early]);
    operator.stdout("backup saved");
    drop(network);

    assert_eq!(banned(), [early]);
    operator.is_told("miners unban late", 1, &["is not banned"]);
    operator.is_told("miners unban early", 0, &["lifted", early]);
    operator.stdout(&format!("miners ban {late} --reason floods"));
    let network = operator.serve("--no-worker");
    operator.is_told("miners bans", 0, &[late, "floods"]);
    drop(network);

    let said = restore(&operator, "saved");
    assert!(said.contains(&format!("{late} is banned")), "{said}");
    assert!(said.contains(&format!("the ban of {early} is lifted")), "{said}");
    assert!(!said.contains("may be lost"), "{said}");
    assert_eq!(banned(), [late]);
    assert!(restore(&operator, "saved --data elsewhere").contains("may be lost"));
    operator.is_told("miners bans --data elsewhere", 0, &[early, "copies"]);
}
