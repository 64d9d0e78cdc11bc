//! A store that a newer version has written to opens with a warning, until the operator accepts the risk.

use std::fs;

use sn17_test_support::harness::User;

use super::user_with;

const NOTE: &str = "data/written-by";
const OWN_VERSION: &str = env!("CARGO_PKG_VERSION");
const WARNING: &str = "sn17 99.0.0 has written to";

#[test]
fn an_upgrade_notes_the_version_without_a_warning() {
    let user = user_with("cc9e435f/ranked");
    assert_opens_silently(&user);
    user.write(NOTE, "0.1.0\n");
    assert_opens_silently(&user);
}

#[test]
fn the_warning_repeats_until_the_note_is_deleted() {
    let user = written_by("99.0.0\n");
    let mut network = user.serve("--no-worker --policy policy.json --metagraph metagraph.json");
    network.process.kill();
    assert!(network.process.stderr().contains(WARNING), "{}", network.process.stderr());
    user.is_told("keys list", 0, &[WARNING, "run sn17 99.0.0 or later", "delete data/written-by"]);

    fs::remove_file(user.path(NOTE)).unwrap();
    assert_opens_silently(&user);
}

#[test]
fn the_warning_outlasts_a_backup_and_a_restore() {
    let user = written_by("99.0.0\n");
    user.is_told("backup monday", 0, &[WARNING]);
    user.is_told("restore monday --dry-run", 0, &[WARNING, "restore it with sn17 99.0.0 or later"]);
    user.is_told("restore monday --data restored", 0, &[WARNING]);
    user.is_told("keys list --data restored", 0, &[WARNING]);
}

#[test]
fn a_damaged_note_is_reported_and_replaced() {
    let user = written_by("99.");
    user.is_told("keys list", 0, &["data/written-by is damaged"]);
    assert_opens_silently(&user);
}

fn written_by(note: &str) -> User {
    let user = user_with("cc9e435f/ranked");
    user.write(NOTE, note);
    user
}

fn assert_opens_silently(user: &User) {
    let output = user.run("keys list");
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && !said.contains("written"), "{said}");
    assert_eq!(user.read_text(NOTE).trim(), OWN_VERSION);
}
