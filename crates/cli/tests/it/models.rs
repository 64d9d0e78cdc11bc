//! `sn17 models`, and other commands that need models, with folders that are not as they should be.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::fs;
use std::os::unix::fs::symlink;

use sn17_core::state::ModelSet;
use sn17_models::open::PUBLISHED;
use sn17_models::synthetic;
use sn17_score::Manifest;
use sn17_test_support::harness::User;

use crate::user::new_user;

const OPEN: &str = ".cache/sn17/models/open-7";
const PUBLISHED_FOLDER: &str = ".cache/sn17/models/published";

/// Writes small models whose manifest calls them the open set.
fn write_open(user: &User, folder: &str, change: impl FnOnce(&mut Manifest)) {
    let manifest = synthetic::write(&user.path(folder)).unwrap();
    let mut manifest =
        Manifest { version: "open-7".to_owned(), synthetic: false, set: Some(ModelSet::Open), ..manifest };
    change(&mut manifest);
    user.write(&format!("{folder}/models.json"), serde_json::to_vec(&manifest).unwrap());
}

#[test]
fn a_folder_that_holds_something_else_is_not_changed() {
    let user = new_user();
    write_open(&user, "open", |_| {});
    write_open(&user, ".cache/sn17/models/synthetic-2", |_| {});
    write_open(&user, "retired", |manifest| "open-5".clone_into(&mut manifest.version));
    write_open(&user, "retrained", |manifest| "mine".clone_into(&mut manifest.version));
    user.is_told("models synthetic made-up", 0, &[]);
    user.write(&format!("half/{}.part", PUBLISHED[0].name), "half");
    user.write("data/api-key-secret", "a secret");
    user.write("backup/ledger.dump", "a dump");
    user.write("project/models.json", r#"["of another program"]"#);
    user.write("graphs/iqa.onnx", "trained for weeks");
    for (line, words) in [
        ("models get synthetic --to open", "another set, open-7"),
        ("models synthetic open", "another set, open-7"),
        ("models get original --to open", "has models already"),
        ("models get open --to made-up", "another set, synthetic-"),
        ("models get --to retired", "another set, open-5"),
        ("models get --to retrained", "another set, mine"),
        ("models get published --to new", "omit --to"),
        ("models get synthetic", "another set, open-7"),
        ("models remove synthetic", "another set, open-7"),
        ("models get synthetic --to half", "a part of the open set"),
        ("models export half --random", "a part of the open set"),
        ("models get --to data", "a network's data"),
        ("models export data --random", "a network's data"),
        ("models synthetic backup", "its backup"),
        ("models get --to project", "`models.json` that is not of this set"),
        ("models synthetic project", "`models.json` that is not of this set"),
        ("models synthetic graphs", "`iqa.onnx` that is not of this set"),
        ("bench --generator builtin:procedural --out open", "contains other files"),
        ("bench --generator builtin:procedural --out data/api-key-secret", "contains other files"),
    ] {
        user.is_refused(line, &[words]);
    }
}

#[test]
fn each_damaged_file_is_named_and_mended() {
    let user = new_user();
    user.write("set/notes.txt", "they stay");
    user.is_told("models get synthetic --to set", 0, &[]);
    let whole = user.files("set");
    let advice = "`sn17 models get synthetic --to set`";
    user.write("set/iqa.onnx", "other bytes");
    fs::remove_file(user.path("set/lpips.onnx")).unwrap();
    user.is_refused("models check set", &["iqa.onnx is damaged, lpips.onnx is missing", advice]);
    user.write("set/models.json", "");
    user.is_told("models get synthetic --to set", 0, &[]);
    assert!(user.files("set") == whole);
}

#[test]
fn a_file_of_the_right_length_with_other_bytes_is_fetched_again() {
    let mut user = new_user();
    write_open(&user, OPEN, |_| {});
    let graph = format!("{OPEN}/iqa.onnx");
    user.write(&graph, vec![0; user.read(&graph).len()]);
    user.is_told("models", 0, &["damaged"]);
    user.is_told("models check", 1, &["is damaged; `sn17 models get open` downloads"]);
    let serve = "serve --listen 127.0.0.1:0 --data data --models open-7";
    user.is_told(serve, 1, &["it is damaged; `sn17 models get open` downloads"]);

    let tokenizer = &PUBLISHED[0];
    user.write(
        &format!("{PUBLISHED_FOLDER}/{}", tokenizer.name),
        vec![0; tokenizer.bytes.try_into().unwrap()],
    );
    user.set_variable("HF_HUB_OFFLINE", "1");
    user.is_refused("models get", &["tokenizer.json` is missing or damaged, and HF_HUB_OFFLINE forbids"]);
    user.remove_variable("HF_HUB_OFFLINE");
    user.is_told("models get", 1, &["tokenizer.json` is damaged, and is downloaded again", "cannot reach"]);
}

#[test]
fn a_retired_set_is_refused_and_a_users_own_set_runs() {
    let user = new_user();
    write_open(&user, "retired", |manifest| "open-5".clone_into(&mut manifest.version));
    // A retired manifest has fields that no current one may have.
    user.write(
        "retired/models.json",
        user.read_text("retired/models.json").replacen('{', r#"{"ssim_step":5,"#, 1),
    );
    user.is_refused(
        "models check retired",
        &["contains open-5, which sn17 no longer runs", "models get --to"],
    );
    user.is_refused("models check open-5", &["no longer runs that version"]);
    write_open(&user, "retrained", |manifest| "mine".clone_into(&mut manifest.version));
    user.is_told("models check retrained", 0, &["mine: every model runs"]);
}

#[test]
fn the_downloads_of_an_earlier_release_are_used_and_can_be_deleted() {
    let user = new_user();
    user.is_told("models", 0, &["not here"]);
    for version in ["open-1", "open-5"] {
        let folder = format!(".cache/sn17/models/{version}");
        write_open(&user, &folder, |manifest| version.clone_into(&mut manifest.version));
    }
    for file in PUBLISHED {
        let path = user.path(".cache/sn17/models/open-1").join(&*file.name);
        fs::File::create(path).unwrap().set_len(file.bytes).unwrap();
    }
    user.is_told("models", 0, &["made when needed"]);

    write_open(&user, OPEN, |_| {});
    user.is_told("models remove published", 0, &["deleted", "open-1", "open-5"]);
    user.is_told("models check", 0, &["open-7: every model runs"]);
    user.write(&format!("{PUBLISHED_FOLDER}/{}.part", PUBLISHED[0].name), "half");
    user.is_told("models remove open", 0, &["open-7", "published"]);
    assert!(user.files(".cache/sn17/models").is_empty());
}

#[test]
fn a_link_is_called_one() {
    let user = new_user();
    fs::create_dir_all(user.path(".cache/sn17/models")).unwrap();
    symlink(user.path("disk/open"), user.path(OPEN)).unwrap();
    let target = user.path("disk/open").display().to_string();
    for line in ["models get", "models check", "bench --generator builtin:procedural"] {
        user.is_refused(line, &["is a link to", &target, "mount its disk"]);
    }
    write_open(&user, "disk/open", |_| {});
    user.is_told("models remove open", 0, &["was a link to", &target, "what is there stays"]);
    assert!(!user.path(OPEN).is_symlink() && user.path("disk/open/models.json").exists());

    fs::remove_dir_all(user.path(".cache/sn17")).unwrap();
    symlink("/nowhere/sn17", user.path(".cache/sn17")).unwrap();
    for line in ["models get synthetic", "models get original", "models remove open"] {
        user.is_refused(line, &["is a link to `/nowhere/sn17`"]);
    }
}

#[test]
fn errors_of_the_cache_name_its_variable() {
    let mut user = new_user();
    // Even root cannot make a folder in a file.
    user.write(".cache/sn17", "");
    for line in ["models get", "models get synthetic", "models get original"] {
        user.is_refused(line, &["name another cache in XDG_CACHE_HOME"]);
    }
    user.write("file", "");
    user.is_refused("models synthetic file/set", &["choose another folder"]);
    user.set_variable("XDG_CACHE_HOME", "cache");
    user.is_told("models", 0, &["XDG_CACHE_HOME is `cache`, but only an absolute path counts"]);
}

#[test]
fn check_takes_a_set_or_a_folder() {
    let user = new_user();
    user.is_told("models get synthetic", 0, &[]);
    user.is_told("models get open-8", 2, &["open-7"]);
    for models in ["synthetic", ".cache/sn17/models/synthetic-2"] {
        user.is_told(&format!("models check {models}"), 0, &["every model runs"]);
    }
    user.is_refused("models check open", &["`sn17 models get open` downloads it"]);
    for line in ["models check mine", "bench --generator builtin:procedural --models mine"] {
        user.is_refused(line, &["there is no such set or folder; name the set `open`"]);
    }
    user.is_refused("models check my/own", &["there is no such folder; `sn17 models get --to my/own`"]);
}
