//! Commands and tools take a unique name instead of an ID, and a download applies the asset's settings.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use serde_json::{Value, json};
use sn17_test_support::harness::{Network, User, until};
use sn17_test_support::mock_server::{Mock, answer};
use tokio::runtime::Runtime;

use crate::choices::Dialogue;
use crate::lists::{forwarded, found};
use crate::user::new_user;

/// A pyramid that is 2 m wide and 1 m high.
const PYRAMID: &str = "v 0 0 0\nv 2 0 0\nv 2 0 2\nv 0 0 2\nv 1 1 1\n\
                       f 2 1 5\nf 3 2 5\nf 4 3 5\nf 1 4 5\nf 1 2 3\nf 1 3 4\n";
const PROPS: &str = "name,prompt,height,pivot\nCafé: Roof,a pyramid,50 cm,center\n";
const ROOF: &str = "'Café: Roof'";
const SEARCHED_TASKS_MAX: usize = 2_000;

/// The generator returns `pyramid.obj`.
fn studio() -> (User, Network) {
    let user = new_user();
    user.write("pyramid.obj", PYRAMID);
    user.write("policy.json", r#"{"on_demand": {"absent_secs": 300}, "submissions": {"threshold": 0}}"#);
    let generator = "/bin/sh -c '/bin/cat pyramid.obj' {prompt}";
    let server =
        user.serve(&format!(r#"--simulate --policy policy.json --generator "{generator}" --name clay"#));
    (user, server)
}

fn studio_with_roof() -> (User, Network) {
    let (user, server) = studio();
    user.write("props.csv", PROPS);
    user.is_told("make props.csv", 0, &[]);
    (user, server)
}

fn make_named(user: &User, name: &str, prompt: &str) -> String {
    let task = user.json(&format!("make '{prompt}' --name '{name}' --to network -o made.spz --json"));
    task["id"].as_str().unwrap().to_owned()
}

fn ids(user: &User, search: &str) -> Vec<String> {
    found(user, search).iter().map(|task| task["id"].as_str().unwrap().to_owned()).collect()
}

/// The lowest and the highest point of an OBJ, in millimetres.
fn extent(user: &User, file: &str) -> (String, String) {
    let obj = user.read_text(file);
    let vertices = obj.lines().filter_map(|line| line.strip_prefix("v "));
    let mut heights: Vec<f32> =
        vertices.map(|vertex| vertex.split(' ').nth(1).unwrap().parse().unwrap()).collect();
    heights.sort_by(f32::total_cmp);
    (format!("{:.0}", 1000.0 * heights[0]), format!("{:.0}", 1000.0 * heights[heights.len() - 1]))
}

#[track_caller]
fn assert_extent(user: &User, file: &str, lowest: i32, highest: i32) {
    assert_eq!(extent(user, file), (lowest.to_string(), highest.to_string()), "{file}");
}

/// In millimetres.
#[track_caller]
fn assert_splat_extent(user: &User, file: &str, lowest: f32, highest: f32) {
    let splats = sn17_splat::decode(&user.read(file), &sn17_splat::Limits::default()).unwrap();
    let levels = splats.positions.iter().map(|position| 1000.0 * position[1]);
    let (bottom, top) = (levels.clone().fold(f32::MAX, f32::min), levels.fold(f32::MIN, f32::max));
    assert!((bottom - lowest).abs() < 1.0 && (top - highest).abs() < 1.0, "{file}: {bottom} to {top}");
}

#[test]
fn a_download_never_replaces_a_file_that_nobody_has_named() {
    let (user, _server) = studio();
    let make = format!("make --task {} --json", make_named(&user, "Lamp", "a lamp"));
    let saved = || user.json(&make)["files"][0]["splat"].as_str().unwrap().to_owned();
    let first = saved();
    assert_eq!(saved(), first);
    user.write(&first, "sculpted");
    assert_eq!(saved(), first.replace(".spz", "-2.spz"));
    assert_eq!(user.read(&first), b"sculpted");
}

#[test]
fn a_missing_file_is_generated_only_on_purpose() {
    let (user, _server) = studio();
    for name in ["props.cvs", "'my props.csv' -o a.spz", "'props for level two.txt'", "photo.jpg"] {
        user.is_told(&format!("make {name}"), 1, &["--prompt"]);
    }
    let mut server = Dialogue::with_mcp(&user, "objects");
    let mut call =
        |tool, arguments| server.request("tools/call", json!({ "name": tool, "arguments": arguments }));
    assert!(call("make_object", json!({ "prompt": "props.cvs" })).contains("`verbatim`"));
    assert!(
        call("make_objects", json!({ "folder": "a", "objects": ["props.cvs"] })).contains("names a file")
    );
    assert!(call("find_objects", json!({ "label": "draft" })).contains("did you mean `tags`?"));
    user.is_told("objects list ''", 1, &["a search term is empty"]);
    assert!(ids(&user, "").is_empty());

    call("make_object", json!({ "prompt": "photo.jpg", "verbatim": true }));
    assert_eq!(user.json("make --prompt props.cvs --json")["prompt"], "props.cvs");
    assert_eq!([ids(&user, "photo").len(), ids(&user, "").len()], [1, 2]);
}

#[test]
fn a_download_by_name_or_id_has_the_rows_settings_in_every_format() {
    let (user, _server) = studio_with_roof();
    let finished = user.read("props-3d/Café-Roof.glb");
    user.is_told("make --task 'CAFE\u{301}: roof'", 0, &["is version 1 of 1"]);
    assert_eq!(user.read("Café-Roof.glb"), finished);
    user.is_told(&format!("make --task {ROOF}"), 0, &["Café-Roof-2.glb"]);
    user.is_told(&format!("make --task {ROOF} -o own.glb"), 0, &[]);
    assert_eq!(user.read("own.glb"), finished);

    user.is_told(&format!("make --task {ROOF} --size 200 -o small.obj"), 0, &[]);
    assert_extent(&user, "small.obj", -50, 50);
    user.is_told(&format!("make --task {ROOF} --origin base --name Base --format obj"), 0, &[]);
    assert_extent(&user, "Base.obj", 0, 500);
    assert!(user.json(&format!("make --task {ROOF} -o roof.spz --json"))["files"][0]["splat"].is_string());

    let id = &ids(&user, "")[0];
    user.is_told(&format!("make --task {id} --to network"), 0, &["object-"]);
    user.is_told(&format!("make --task {id} -o by-id.obj"), 0, &[]);
    assert_extent(&user, "by-id.obj", -250, 250);
    user.is_told("make props.csv --format spz", 0, &[]);
    for file in ["roof.spz", "props-3d/Café-Roof.spz"] {
        assert_splat_extent(&user, file, -250.0, 250.0);
    }

    user.is_told(&format!("make --again {ROOF} --format obj"), 0, &[]);
    assert_extent(&user, "Café-Roof.obj", -250, 250);
    user.is_told(&format!("make --task {ROOF} -o second.glb"), 0, &["is version 2 of 2"]);
}

#[test]
fn a_name_stands_for_the_current_version_in_every_command() {
    let (user, _server) = studio();
    let first = make_named(&user, "Lamp", "a lamp");
    let second = user.json("make --again lamp --to network --json")["id"].as_str().unwrap().to_owned();
    user.is_told("objects tag Lamp final", 0, &[]);
    assert_eq!(ids(&user, "--tag final"), [second.as_str()]);
    user.is_told("assets use Lamp 1", 0, &["1 (current)"]);
    assert_eq!(user.json("votes neither Lamp --json")["id"], first);
    user.is_told(&format!("votes withdraw {first}"), 0, &[]);
    user.is_told("votes blind Lamp", 1, &[&format!("skipped task {first}")]);

    user.is_told("objects restore Lamp", 1, &["Lamp is in the library, not in the trash", "make --task"]);
    user.is_told("objects restore Sofa", 1, &["no object in the trash has that name"]);
    user.is_told("objects trash Lamp", 0, &[&format!("trashed {first}")]);
    user.is_told("objects trash Lamp", 0, &[&format!("trashed {second}")]);
    user.is_told("objects restore Lamp", 0, &[&format!("restored {second}")]);
    user.is_told("objects delete Lamp lamp", 0, &[&format!("deleted {second}")]);
    assert_eq!(ids(&user, "--trash"), [first]);
}

#[test]
fn a_correction_without_an_object_does_not_hide_the_good_version() {
    let (user, _server) = studio_with_roof();
    // This generator never comes, so its task stays open.
    user.is_told(&format!("miners add idle {}", user.stdout("miner new-key idle.json")), 0, &[]);
    user.write("props.csv", "name,prompt,height,pivot,generator\nCafé: Roof,a dome,50 cm,center,idle\n");
    let making = user.start("make props.csv --batch props -o elsewhere --wait");
    until(|| found(&user, "").len() == 2);
    drop(making);
    user.is_told(&format!("make --task {ROOF} -o open.glb"), 0, &["version 2 is still being generated"]);
    user.is_told("batches cancel props --running", 0, &[]);
    user.is_told(&format!("make --task {ROOF}"), 0, &["is version 1 of 2"]);
    assert_eq!(user.read("Café-Roof.glb"), user.read("props-3d/Café-Roof.glb"));

    let [cancelled, good] = ids(&user, "").try_into().unwrap();
    user.is_told(&format!("objects trash {good} {cancelled}"), 0, &[]);
    user.is_told(&format!("objects restore {ROOF}"), 0, &[&format!("restored {good}")]);
}

#[test]
fn an_ambiguous_partial_or_empty_name_changes_nothing() {
    let (user, _server) = studio();
    let red = make_named(&user, "Mug", "a red mug");
    let blue = make_named(&user, "mug", "a blue mug");
    make_named(&user, "Mug rack", "a rack");
    for command in
        ["objects delete 'Mug rack'", "objects trash", "make --again", "make --task", "assets redo"]
    {
        user.is_told(&format!("{command} Mug"), 1, &["2 objects are named", &red, &blue, "a blue mug"]);
    }
    for text in ["rack", "Mug-rack", &red[..35], &red[..8]] {
        user.is_told(&format!("objects delete {text}"), 1, &["no object has that name"]);
    }
    user.is_told("objects delete ''", 1, &["no letter or digit"]);
    assert_eq!(found(&user, "").len(), 3);
    user.is_told("objects name 'mug  rack' Shelf", 0, &[]);
    user.is_told("make --task shelf", 0, &["Shelf.glb"]);
}

#[test]
fn a_shared_task_is_one_match_unless_its_assets_differ_in_what_the_command_needs() {
    let (user, _server) = studio_with_roof();
    user.is_told("make props.csv --new-batch -o copy", 0, &[]);
    user.is_told(&format!("make --task {ROOF}"), 0, &["Café-Roof.glb"]);
    user.is_told(&format!("make --again {ROOF}"), 1, &["2 objects are named"]);

    user.write("tiny.csv", PROPS.replace("50 cm", "2 cm"));
    user.is_told("make tiny.csv --new-batch", 0, &[]);
    assert_eq!(found(&user, "").len(), 1);
    user.is_told(&format!("objects tag {ROOF} shared"), 0, &["shared"]);
    let tiny = user.json(&format!("assets show {ROOF} --batch tiny --json"))["id"].take();
    user.is_told(&format!("make --task {ROOF}"), 1, &["2 objects are named", "tiny", tiny.as_str().unwrap()]);
    user.is_told(&format!("make --again {tiny} -o tiny.obj"), 0, &[]);
    assert_extent(&user, "tiny.obj", -10, 10);
    assert_eq!(user.json(&format!("assets show {tiny} --json"))["versions"][1]["number"], 2);
    user.is_told(&format!("objects trash {ROOF}"), 1, &["2 objects are named"]);
}

#[test]
fn a_name_is_not_taken_for_unique_if_the_search_was_cut_short() {
    let (user, server) = studio();
    make_named(&user, "Mug", "a mug");
    let mug = found(&user, "").remove(0);
    let mut other = mug.clone();
    other["name"] = "Mug rack".into();
    let runtime = Runtime::new().unwrap();
    for (count, code, words) in
        [(SEARCHED_TASKS_MAX, 0, "final"), (SEARCHED_TASKS_MAX + 1, 1, "may not be unique")]
    {
        let tasks: Vec<&Value> = [&mug].into_iter().chain(std::iter::repeat(&other)).take(count).collect();
        let page = json!({ "tasks": tasks, "next_cursor": null }).to_string();
        let url = server.url.clone();
        let relay = runtime.block_on(Mock::start(move |asked| {
            if asked.line.contains("q=mug") {
                answer(200, "", page.as_bytes())
            } else {
                forwarded(asked, &url)
            }
        }));
        user.is_told(
            &format!("objects tag Mug final --url {} --key {}", relay.url(), user.saved_key()),
            code,
            &[words],
        );
    }
}

#[test]
fn an_assistant_uses_names() {
    let (user, _server) = studio_with_roof();
    let mut server = Dialogue::with_mcp(&user, "objects");
    let (name, id) = ("café: roof", &ids(&user, "")[0]);
    for (tool, arguments, words) in [
        ("save_object", json!({ "task": name, "file": "roof.glb" }), "is version 1 of 1"),
        ("save_object", json!({ "task": id, "file": "by-id.glb" }), "saved"),
        ("save_object", json!({ "task": name, "file": "splats.glb", "mesh": false }), "not a mesh"),
        ("look_at_object", json!({ "task": name }), "version 1 of asset"),
        ("label_object", json!({ "task": name, "tags": ["final"] }), "final"),
        ("share_object", json!({ "task": name }), "/s/"),
        ("list_versions", json!({ "asset": name }), "1 (current)"),
        ("trash_object", json!({ "task": "Roof" }), "no object has that name"),
        ("trash_object", json!({ "task": name }), "is in the trash"),
        ("restore_object", json!({ "task": name }), "succeeded"),
        ("make_again", json!({ "task": name }), "task "),
        ("list_versions", json!({ "asset": name }), "\\n2"),
    ] {
        let said = server.request("tools/call", json!({ "name": tool, "arguments": arguments }));
        assert!(said.contains(words), "{tool}: {said}");
    }
    for file in ["objects/roof.glb", "objects/by-id.glb"] {
        assert_eq!(user.read(file), user.read("props-3d/Café-Roof.glb"), "{file}");
    }
}
