//! `sn17 bench` with generators that do not work.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::fs;

use serde_json::Value;
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{SpzDialect, encode_spz};
use sn17_test_support::harness::{User, closed_url};

use crate::user::new_user;

/// A generator that notes the first word of each prompt. After `fatal`, and after `once` the first time, it answers as the
/// file `outage` says until `broken` is deleted.
const GENERATOR: &str = r#"printf '%s ' "${1%% *}" >> asked
case "$1" in
    fatal*) : > broken ;;
    once*) [ -e was ] || : > broken; : > was ;;
    hard*) echo "too hard for http://me:hidden@gpu/?token=hidden" >&2; exit 1 ;;
esac
[ -e broken ] && . ./outage
exec /bin/cat lamp.spz
"#;
const BENCH: &str = "bench --models synthetic --policy policy.json --prompts prompts.txt";
const OWN: &str = "--generator '/bin/sh make {prompt}'";

/// A user with that generator, and a prompt for each word.
fn user_with(words: &str) -> User {
    let user = new_user();
    user.write("make", GENERATOR);
    user.write("outage", "echo 'out of memory' >&2; exit 1");
    let lamp = object("a lamp", Quality::Intact, 1);
    user.write("lamp.spz", encode_spz(&lamp, SpzDialect::Network, 1).unwrap());
    // Every object is refused for its size, which saves the time to score it.
    user.write("policy.json", r#"{"submissions": {"splat_bytes_max": 1000}}"#);
    let prompts = words.split(' ').zip(1..).map(|(word, number)| format!("{word} lamp {number}\n"));
    user.write("prompts.txt", prompts.collect::<String>());
    user
}

/// What the generator was asked for since the last call. It works again afterwards.
fn asked(user: &User) -> String {
    let asked = fs::read_to_string(user.path("asked")).unwrap_or_default();
    let _ = (fs::remove_file(user.path("asked")), fs::remove_file(user.path("broken")));
    asked.trim().to_owned()
}

/// The numbers of the prompts without an object.
fn misses(user: &User, folder: &str) -> Vec<u64> {
    let report: Value =
        serde_json::from_slice(&fs::read(user.path(folder).join("report.json")).unwrap()).unwrap();
    let rows = report["rows"].as_array().unwrap().iter();
    rows.filter(|row| row["verdict"] != "refused").map(|row| row["number"].as_u64().unwrap()).collect()
}

#[test]
fn an_outage_ends_the_run_and_is_not_in_its_report() {
    for (outage, words) in
        [("echo 'out of memory' >&2; exit 1", "out of memory"), ("exit 0", "the response is empty")]
    {
        let user = user_with("a once b c d e");
        user.write("outage", outage);
        user.is_told(
            &format!("{BENCH} {OWN}"),
            1,
            &["has stopped working", words, "run the command again to resume"],
        );
        assert_eq!(asked(&user), "a once b c a");
        user.is_told(&format!("{BENCH} {OWN}"), 0, &["which has 1 of 6"]);
        assert_eq!(asked(&user), "d e b c once");
        assert!(misses(&user, "sn17-bench/1").is_empty());
    }
}

#[test]
fn prompts_that_fail_by_themselves_are_in_the_report_without_secrets() {
    let user = user_with("a hard hard hard b hard");
    let bench = format!("{BENCH} --generator '/bin/sh make {{prompt}} --token hidden' --out run");
    user.is_told(&bench, 0, &[]);
    assert_eq!((&*asked(&user), misses(&user, "run")), ("a hard hard hard a b hard a", vec![2, 3, 4, 6]));
    assert!(user.files("run").values().all(|file| !String::from_utf8_lossy(file).contains("hidden")));
    user.is_told(
        &format!("{bench} --open"),
        0,
        &["is not called again", "accepted", "Cannot open a browser"],
    );
    user.is_told(&format!("{bench} --open --json"), 0, &[r#""rows":"#, "Cannot open a browser"]);
    assert_eq!(asked(&user), "");
}

#[test]
fn a_prompt_that_breaks_the_generator_twice_has_failed() {
    let user = user_with("a fatal");
    let bench = format!("{BENCH} {OWN} --out run");
    user.is_told(&bench, 1, &["has stopped working"]);
    assert_eq!(asked(&user), "a fatal a");
    user.is_told(&bench, 0, &[]);
    assert_eq!((&*asked(&user), misses(&user, "run")), ("a fatal", vec![2]));
}

#[test]
fn a_run_without_any_object_fails() {
    for (outage, expected) in [("exit 1", "a b c"), ("exit 0", "a b c d")] {
        let user = user_with("a b c d");
        user.write("broken", "");
        user.write("outage", outage);
        user.is_told(&format!("{BENCH} {OWN}"), 1, &["has made no object"]);
        assert_eq!(asked(&user), expected);
    }
}

#[test]
fn a_broken_copy_leaves_its_prompts_to_the_others() {
    let user = user_with("a b c d e");
    user.is_told(&format!("{BENCH} {OWN} --generator '/bin/sh outage {{prompt}}' --out run"), 0, &[]);
    assert!(misses(&user, "run").is_empty());
}

#[test]
fn nothing_is_asked_for_before_the_second_generator_works() {
    let user = user_with("a b c d");
    let bench = format!("{BENCH} {OWN} --against");
    for mistyped in ["frist", "runs/frist", "../frist", "'my run'"] {
        user.is_refused(&format!("{bench} {mistyped}"), &["--against", "there is no such folder"]);
    }
    user.is_refused(&format!("{bench} {}", closed_url()), &["correct --against"]);
    user.is_refused(
        &format!("{BENCH} --generator {} --against builtin:noise", closed_url()),
        &["correct --generator"],
    );
    user.is_told(
        &format!("{bench} '/bin/sh mkae {{prompt}}'"),
        1,
        &["--against: the generator has made no object"],
    );
    assert_eq!(asked(&user), "");
    user.is_told(&format!("{bench} '/bin/sh ./make {{prompt}}'"), 0, &["4 equal"]);
    assert_eq!(asked(&user), "a a b c d b c d");
}
