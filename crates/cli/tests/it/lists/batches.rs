//! A team's list over several days: versions, colleagues, hand edits, earlier releases and cancellations.

use std::fs;
use std::sync::{Mutex, mpsc};

use serde_json::{Value, json};
use sn17_test_support::harness::{User, closed_url, until};
use sn17_test_support::mock_server::{Mock, answer};
use tokio::task::block_in_place;

use super::{MAKE, PATIENCE, Studio, forwarded, found, new_key};
use crate::user::new_user;

const DAY_1: &str = "name,prompt\nSM_Chair_A,a green chair\nMug,a mug\n";
const DAY_2: &str = "name,prompt\nSM_Chair_A,a blue chair\nMug,a mug\n";
const CHAIR: &str = "props-3d/SM_Chair_A.spz";

fn colleague(studio: &Studio, name: &str) -> User {
    let key = studio.user.run(&format!("keys add --owner {name} --team props")).stdout;
    let mut user = new_user();
    user.set_variable("SN17_URL", &studio.server.url);
    user.set_variable("SN17_KEY", String::from_utf8(key).unwrap().trim());
    user
}

#[test]
fn two_colleagues_pay_once_for_each_version_and_lose_no_file() {
    let studio = Studio::new();
    let [ann, bob] = ["Ann", "Bob"].map(|name| colleague(&studio, name));
    until(|| studio.user.run("miners price studio 0.25").status.success());
    ann.write("props.csv", DAY_1);
    ann.is_told(&format!("{MAKE} --yes"), 0, &["starts a new batch", "new: 2 rows (SM_Chair_A, Mug)"]);
    let green = ann.read(CHAIR);

    bob.write("props (1).csv", DAY_1);
    let bobs_make = "make 'props (1).csv' --to network -o props-3d";
    bob.is_told(bobs_make, 0, &["which Ann started", "no new tasks are needed"]);
    assert_eq!(bob.read(CHAIR), green);

    ann.write("props.csv", DAY_2);
    ann.is_told(
        &format!("{MAKE} --yes"),
        0,
        &["changed: 1 row (SM_Chair_A)", "so far 3 paid calls, about $0.75"],
    );
    let blue = ann.read(CHAIR);
    assert!(blue != green && ann.read("props-3d/previous/SM_Chair_A.v1.spz") == green);

    // Bob's old copy of the list does not undo the correction.
    bob.write(CHAIR, "sculpted");
    bob.is_told(
        bobs_make,
        0,
        &["now uses version 2", "edited by hand, and is now previous/SM_Chair_A.v1.edited.spz"],
    );
    assert_eq!(bob.read(CHAIR), blue);
    assert_eq!(bob.read("props-3d/previous/SM_Chair_A.v1.edited.spz"), b"sculpted");

    // Ann's own revert does, and a renamed row keeps its edited file.
    ann.write("props-3d/Mug.spz", "painted");
    ann.write("props.csv", DAY_1.replace("Mug,", "Cup,"));
    ann.is_told(MAKE, 0, &["returns to version 1", "renamed Mug.spz to Cup.spz"]);
    assert_eq!((ann.read(CHAIR), ann.read("props-3d/Cup.spz")), (green, b"painted".to_vec()));

    bob.is_told("assets use sm_chair_a 2 --batch props", 0, &["2 (current)"]);
    ann.is_told("batches download props", 0, &["2 rows, 2 saved"]);
    assert_eq!(ann.read(CHAIR), blue);
    assert_eq!(studio.calls(), 3);

    bob.is_told("assets redo Cup --batch props --prompt 'a blue mug'", 0, &["a blue mug"]);
    let rows = ann.json("batches download props --to network --wait --json")["rows"].take();
    assert_eq!((&rows[1]["file"], &rows[1]["version"]), (&json!("Cup.spz"), &json!(2)));
    assert_eq!(ann.read("props-3d/previous/Cup.v1.edited.spz"), b"painted");

    // Another list with one of the same names takes no file of the first list.
    ann.write("tavern.csv", "name,prompt\nCup,a tankard\n");
    ann.is_told("make tavern.csv --to network -o props-3d --yes", 0, &["] Cup-2.spz"]);
    // A list that shares a row with the first list shares the file, but does not replace it.
    for (prompt, file) in [("a blue chair", "] SM_Chair_A.spz"), ("a pink chair", "] SM_Chair_A-2.spz")] {
        ann.write("dungeon.csv", format!("name,prompt\nSM_Chair_A,{prompt}\n"));
        ann.is_told("make dungeon.csv --to network -o props-3d --yes", 0, &[file]);
    }
    assert_eq!(ann.read(CHAIR), blue);
    bob.is_told("batches delete dungeon", 0, &[]);
    bob.is_told("batches tag props level2", 0, &["4 objects"]);
    assert_eq!(found(&ann, "--tag level2").len(), 4);
    bob.is_told("assets remove Cup --batch props", 0, &["removed from its batch"]);
    ann.is_told("batches download props --to network", 0, &["Cup.spz stays in the folder", "1 row, 1 saved"]);
    bob.is_told("batches delete tavern", 0, &[]);
    assert_eq!(ann.json("batches --json")["batches"][0]["cost"], json!({ "calls": 4, "usd": 1.0 }));
}

fn network_without_batches(studio: &Studio) -> Mock {
    let url = studio.server.url.clone();
    studio.runtime.block_on(Mock::start(move |asked| {
        if asked.line == "POST /v1/batches" { answer(409, "", b"") } else { forwarded(asked, &url) }
    }))
}

/// Removes what release 0.6.0 did not write into its journal, and converts the file names to lower case as that release did.
fn downgrade(user: &User, folder: &str) {
    for (path, bytes) in user.files(format!("{folder}/.sn17")) {
        let Ok(Value::Object(mut job)) = serde_json::from_slice(&bytes) else { continue };
        job.retain(|field, _| !["asset", "version"].contains(&field.as_str()));
        job["object"].as_object_mut().map(|object| object.remove("task"));
        for file in job["files"].as_array_mut().unwrap() {
            let stem = file["stem"].as_str().unwrap().to_lowercase().replace(' ', "-");
            let folder = user.path(folder);
            let old_name = file["name"].as_str().unwrap();
            let name = format!("{stem}.{}", old_name.rsplit('.').next().unwrap());
            fs::rename(folder.join(old_name), folder.join(&name)).unwrap();
            *file = json!({ "name": name, "stem": stem, "format": file["format"], "overruling": null });
        }
        fs::write(path, Value::Object(job).to_string()).unwrap();
    }
}

#[test]
fn a_folder_from_before_batches_is_adopted_without_paying_or_downloading_again() {
    let studio = Studio::new();
    let user = &studio.user;
    // A network without batches, which accepts the table but whose response gets lost.
    let (accepted, was_accepted) = mpsc::channel();
    let url = studio.server.url.clone();
    let unbatched = studio.runtime.block_on(Mock::start(move |asked| {
        if asked.line == "POST /v1/batches" {
            return answer(409, "", b"");
        }
        let reply = forwarded(asked, &url);
        if asked.has("a table") && accepted.send(()).is_ok() { Vec::new() } else { reply }
    }));
    let make_unbatched = format!("{MAKE} --url {} --key {}", unbatched.url(), user.saved_key());
    let list = "name,prompt\nGreen Chair,a green chair\nOld Lamp,a lamp\n";
    user.write("props.csv", list);
    user.is_told(&make_unbatched, 0, &[]);
    let list = format!("{list}Table,a table\n");
    user.write("props.csv", &list);
    let killed = user.start(&make_unbatched);
    was_accepted.recv_timeout(PATIENCE).unwrap();
    drop(killed);
    downgrade(user, "props-3d");
    user.write("props-3d/green-chair.spz", "sculpted");

    user.write("props.csv", list.replace("a lamp", "a blue lamp"));
    user.is_told(MAKE, 0, &["already paid for: 1 row (Green Chair)", "3 rows, 3 saved"]);
    assert_eq!(studio.objects(), ["Table", "green-chair", "old-lamp"]);
    assert_eq!(studio.user.read_text("props-3d/green-chair.spz"), "sculpted");
    assert_ne!(user.read("props-3d/previous/old-lamp.v1.spz"), user.read("props-3d/old-lamp.spz"));
    user.is_told(&format!("{MAKE} -o elsewhere"), 0, &["] green-chair.spz", "no new tasks are needed"]);
    assert_eq!(studio.calls(), 4);
}

#[test]
fn an_adopted_correction_gets_the_plain_name_and_is_not_undone_by_an_old_list() {
    let studio = Studio::new();
    let user = &studio.user;
    let unbatched = network_without_batches(&studio);
    for (folder, colour) in [("props-3d", "red"), ("second", "blue")] {
        user.write("props.csv", format!("name,prompt\nChair,a {colour} chair\n"));
        user.is_told(
            &format!("{MAKE} -o {folder} --url {} --key {}", unbatched.url(), user.saved_key()),
            0,
            &[],
        );
        downgrade(user, folder);
    }
    // Release 0.6.0 saved the correction as `chair-2`.
    let [red, blue] = ["props-3d/chair.spz", "second/chair.spz"].map(|file| user.read(file));
    user.write("props-3d/chair-2.spz", &blue);
    for (path, bytes) in user.files("second/.sn17") {
        if path.extension().is_some_and(|extension| extension == "json") {
            let job = String::from_utf8(bytes).unwrap().replace("chair.spz", "chair-2.spz");
            fs::write(user.path("props-3d/.sn17").join(path.file_name().unwrap()), job).unwrap();
        }
    }

    for (path, bytes) in user.files("props-3d").into_iter().filter(|(path, _)| path.is_file()) {
        let copy = user.path("copy").join(path.strip_prefix(user.path("props-3d")).unwrap());
        fs::create_dir_all(copy.parent().unwrap()).unwrap();
        fs::write(copy, bytes).unwrap();
    }

    user.is_told(MAKE, 0, &["renamed chair-2.spz to chair.spz"]);
    user.is_told("batches download props -o copy", 0, &["renamed chair-2.spz to chair.spz"]);
    assert_eq!(user.read("copy/chair.spz"), blue);
    assert!(user.read("props-3d/chair.spz") == blue && user.read("props-3d/previous/chair.spz") == red);
    user.write("props.csv", "name,prompt\nChair,a red chair\n");
    user.is_told(&format!("{MAKE} -o colleague"), 0, &["now uses version 2"]);
    assert_eq!((user.read("colleague/chair.spz"), studio.calls()), (blue, 2));
}

#[test]
fn a_checklist_from_before_batches_is_not_paid_for_again() {
    let studio = Studio::new();
    let user = &studio.user;
    let unbatched = network_without_batches(&studio);
    // In a table, the marks stay in the prompts, as they did in any list of release 0.6.0.
    user.write("props.csv", "name,prompt\n,[x] a kettle\n,+ a spoon\n");
    user.is_told(&format!("{MAKE} --url {} --key {}", unbatched.url(), user.saved_key()), 0, &[]);
    downgrade(user, "props-3d");

    user.write("props.md", "- [x] a kettle\n+ a spoon\n");
    user.is_told("make props.md --to network", 0, &["2 rows, 2 saved"]);
    assert_eq!(studio.calls(), 2);
    user.is_told("make props.md --to network -o colleague", 0, &["starts a new batch"]);
    user.is_told("make props.md --to network", 0, &["no new tasks are needed"]);
    assert_eq!(studio.objects(), ["a-spoon", "x-a-kettle"]);
}

#[test]
fn a_list_of_corrections_is_not_undone_by_the_unchanged_list() {
    let studio = Studio::new();
    let user = &studio.user;
    user.write("props.csv", DAY_1);
    user.is_told(MAKE, 0, &[]);
    user.is_told("make props.csv --format splat", 0, &[]);
    user.write("fixes.csv", "name,prompt\nSM_Chair_A,a blue chair\n");
    let fix = "make fixes.csv --to network --batch props -o props-3d";
    user.is_told(fix, 0, &["SM_Chair_A.splat still has the previous object"]);
    let blue = user.read(CHAIR);
    user.is_told(MAKE, 0, &["now uses version 2"]);
    assert_eq!(user.read(CHAIR), blue);
}

#[test]
fn a_new_batch_takes_over_the_files_of_a_deleted_batch() {
    let studio = Studio::new();
    let user = &studio.user;
    user.write("props.csv", DAY_1);
    user.is_told(MAKE, 0, &[]);
    user.is_told("batches download props --to network -o copy", 0, &[]);
    let green = user.read(CHAIR);
    user.is_told("batches delete props", 0, &[]);

    user.write("props.csv", DAY_2);
    user.is_told(MAKE, 0, &["starts a new batch"]);
    user.is_told("batches download props -o copy", 0, &["2 rows, 2 saved"]);
    assert_eq!(studio.objects(), ["Mug", "SM_Chair_A"]);
    assert!(user.read(CHAIR) != green && user.read("copy/SM_Chair_A.spz") == user.read(CHAIR));
    assert!(!user.path("copy/Mug-2.spz").exists());
    assert_eq!(studio.calls(), 3);

    // Another team cannot see the batch, which is no reason to replace its files.
    user.write("props.csv", "name,prompt\nMug,a blue tankard\n");
    user.is_told(&format!("{MAKE} --key {}", new_key(user, "--team rivals")), 0, &["] Mug-2.spz"]);
}

#[test]
fn an_adopted_mesh_is_not_rescaled_until_its_rows_settings_change() {
    let studio = Studio::new();
    let user = &studio.user;
    let unbatched = network_without_batches(&studio);
    let make = "make props.csv --format stl --triangles 500";
    user.write("props.csv", "name,prompt\nchair,a chair\n");
    user.is_told(&format!("{make} --url {} --key {}", unbatched.url(), user.saved_key()), 0, &[]);
    downgrade(user, "props-3d");
    user.write("props-3d/chair.stl", "sculpted");

    // Release 0.6.0 ignored this column.
    user.write("props.csv", "name,prompt,height\nchair,a chair,900\n");
    user.is_told(make, 0, &["saved 1 row without the list's mesh settings"]);
    assert_eq!(studio.user.read_text("props-3d/chair.stl"), "sculpted");
    user.write("props.csv", "name,prompt,height\nchair,a chair,450\n");
    user.is_told(make, 0, &[]);
    assert_ne!(user.read("props-3d/chair.stl"), b"sculpted");
    assert_eq!(studio.calls(), 1);
}

#[test]
fn waiting_rows_delay_no_download_and_a_cancellation_ends_the_command() {
    let studio = Studio::with(&format!("--generator {} --name broken", closed_url()));
    let user = &studio.user;
    until(|| user.json("generators --json")["generators"].as_array().unwrap().len() == 2);
    user.write("props.csv", "prompt,generator\npot 1,broken\npot 2,broken\npot 3,broken\npot 4,studio\n");
    let mut making = user.start(&format!("{MAKE} --wait"));
    until(|| studio.objects() == ["pot-4"]);
    user.is_told("batches download props --to network -o copy", 1, &["1 saved, 3 open", "add --wait"]);
    user.is_told("batches cancel props --running", 0, &["1 done, 3 cancelled"]);
    assert_eq!(making.wait().code(), Some(1));
    user.is_told("batches show props", 0, &["cancelled by operator"]);
    user.is_told("batches retry props", 0, &["3 assets to retry", "retried 3 assets"]);
    user.is_told("batches delete props", 1, &["cancel"]);
}

#[test]
fn a_batch_that_is_cancelled_during_its_submission_gets_no_task() {
    let studio = Studio::new();
    let user = &studio.user;
    let (arrived, has_arrived) = mpsc::channel();
    let (cancelled, is_cancelled) = mpsc::channel::<()>();
    let is_cancelled = Mutex::new(is_cancelled);
    let url = studio.server.url.clone();
    let relay = studio.runtime.block_on(Mock::start(move |asked| {
        if asked.line.ends_with("/rows") && arrived.send(()).is_ok() {
            let _ = block_in_place(|| is_cancelled.lock().unwrap().recv_timeout(PATIENCE));
        }
        forwarded(asked, &url)
    }));
    user.write("props.csv", DAY_1);
    let key = new_key(user, "");
    let make = format!("{MAKE} --url {} --key {key}", relay.url());
    std::thread::scope(|scope| {
        scope.spawn(|| {
            user.is_told(
                &make,
                1,
                &["ann has cancelled the batch, so this command has not submitted 2 rows"],
            );
        });
        has_arrived.recv_timeout(PATIENCE).unwrap();
        user.is_told(&format!("batches cancel props --key {key}"), 0, &[]);
        drop(cancelled);
    });
    assert!(found(user, &format!("--key {key}")).is_empty());
}

#[test]
fn a_list_that_is_too_large_for_a_batch_runs_without_one_unless_a_batch_has_its_rows() {
    let studio = Studio::new();
    let user = &studio.user;
    let long_prompt = "\u{20000}".repeat(384);
    let rows: Vec<String> = (1..=3500).map(|number| format!("Prop {number},{long_prompt}\n")).collect();
    user.write("all.csv", format!("name,prompt\n{}", rows.concat()));
    let make_all = "make all.csv --to network --dry-run";
    user.is_told(make_all, 0, &["only this output folder records", "3500 rows, 3500 to make"]);
    user.is_told(&format!("{make_all} --new-batch"), 1, &["split it into several lists"]);

    user.write("props.csv", format!("name,prompt\n{}", rows[1]));
    user.is_told(MAKE, 0, &["starts a new batch"]);
    user.is_told(make_all, 1, &["split it into several lists"]);
}
