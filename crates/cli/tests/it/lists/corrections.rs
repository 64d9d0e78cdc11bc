//! Lists that lack columns, flags that an object already fulfils, and lists that may be corrections or new lists.

use serde_json::json;
use sn17_test_support::harness::until;

use super::{MAKE, Studio, found};
use crate::choices::Dialogue;

const KIT: &str = "name,prompt\nCup,a cup\nJug,a jug\nPot,a pot\n";
const CORRECTED: &str = "name,prompt\nCup,a cup\nJug,a blue jug\nPot,a pot\n";
const MAKE_RENAMED: &str = "make props-2.csv --to network -o props-3d";
const JUG: &str = "props-3d/Jug.spz";

/// A studio that has run `KIT`, and has `CORRECTED` under another name.
fn with_renamed_list() -> Studio {
    let studio = Studio::new();
    studio.user.write("props.csv", KIT);
    studio.user.write("props-2.csv", CORRECTED);
    studio.user.is_told(MAKE, 0, &[]);
    studio
}

fn batch_count(studio: &Studio) -> usize {
    studio.user.json("batches --json")["batches"].as_array().unwrap().len()
}

#[test]
fn a_list_without_an_image_or_prompt_column_keeps_the_images_and_prompts() {
    let studio = Studio::new();
    let user = &studio.user;
    let long_prompt = "a pot with a lid, ".repeat(20) + "and a handle";
    image::RgbImage::new(64, 64).save(user.path("mug.png")).unwrap();
    user.write("props.csv", format!("name,prompt,image\nMug,a mug,mug.png\nPot,\"{long_prompt}\",\n"));
    user.is_told(MAKE, 0, &[]);
    user.write("props.csv", "name,prompt,tags\nMug,a mug,kitchen\n");
    user.is_told(MAKE, 0, &["keeps its image", "no new tasks are needed"]);
    assert_eq!((studio.calls(), found(user, "--tag kitchen").len()), (2, 1));

    user.write("seeds.csv", "name,seed\nMug,7\nPot,7\nVase,7\n");
    user.is_told("make seeds.csv --to network", 1, &["select the batch with --batch"]);
    let make_seeds = "make seeds.csv --to network -o props-3d";
    user.is_told(make_seeds, 1, &["changed: 2 rows (Mug, Pot)", "names no existing asset", "2 saved"]);
    user.is_told(make_seeds, 1, &["no new tasks are needed"]);
    let tasks = found(user, "");
    let count = |prompt: Option<&str>| tasks.iter().filter(|task| task["prompt"].as_str() == prompt).count();
    assert_eq!((count(None), count(Some(&long_prompt)), batch_count(&studio)), (2, 2, 1));

    user.write("props.csv", "name,prompt,image\nMug,a mug,\n");
    user.is_told(MAKE, 0, &["prompt an image → a mug"]);
    assert_eq!(studio.objects(), ["Mug", "Pot"]);
}

#[test]
fn naming_the_generator_that_has_made_an_object_buys_nothing() {
    let studio = Studio::new();
    let user = &studio.user;
    user.write("props.csv", "name,prompt\nCup,a cup\n");
    user.is_told(MAKE, 0, &[]);
    user.is_told(&format!("{MAKE} -o colleague --generator studio"), 0, &["continues the batch"]);
    user.write("other.csv", "name,prompt\nCup,a cup\n");
    user.is_told("make other.csv --to network --generator studio", 0, &["already paid for: 1 row"]);
    user.write("props.csv", "name,prompt,generator\nCup,a cup,studio\n");
    user.is_told(MAKE, 0, &["no new tasks are needed"]);
    assert_eq!(studio.calls(), 1);

    // The redo goes to the cell's generator, so the list does not undo the redo.
    user.is_told("assets redo Cup --batch props", 0, &[]);
    until(|| user.json(&format!("{MAKE} --json"))["rows"][0]["version"] == 2);
    assert_eq!(studio.calls(), 1);
}

#[test]
fn a_renamed_list_corrects_the_folders_batch_only_on_request() {
    let studio = with_renamed_list();
    let old_jug = studio.user.read(JUG);
    studio.user.is_told(
        &format!("{MAKE_RENAMED} --dry-run"),
        0,
        &["starts a new batch; if it is a correction"],
    );
    studio.user.is_told(&format!("{MAKE_RENAMED} --batch props"), 0, &["keeps the old files: Jug.spz"]);
    assert_eq!(studio.objects(), ["Cup", "Jug", "Pot"]);
    assert!(studio.user.read(JUG) != old_jug && studio.calls() == 4);

    studio.user.write("fixes.csv", "name,prompt\nPot,a blue pot\n");
    studio.user.is_told(
        "make fixes.csv -o props-3d --dry-run",
        0,
        &["if it is a correction of the batch props"],
    );
}

#[test]
fn a_list_of_the_same_name_leaves_another_folders_objects_alone() {
    let studio = with_renamed_list();
    let user = &studio.user;
    let forests_jug = user.read(JUG);
    user.write("desert/props.csv", CORRECTED);
    let make_desert = "make desert/props.csv --to network -o desert/props-3d";
    user.is_told(make_desert, 0, &["if it is a correction of the batch props"]);
    user.is_told(make_desert, 0, &["continues the batch"]);
    user.is_told("make desert/props.csv --to network -o checkout", 0, &["continues the batch"]);
    user.is_told(MAKE, 0, &["no new tasks are needed"]);
    assert!(user.read(JUG) == forests_jug && user.read("desert/props-3d/Jug.spz") != forests_jug);
    assert_eq!((studio.calls(), batch_count(&studio)), (4, 2));
}

#[test]
fn a_text_list_and_an_assistant_keep_an_assets_image() {
    let studio = Studio::new();
    let user = &studio.user;
    image::RgbImage::new(64, 64).save(user.path("mug.png")).unwrap();
    user.write("props.csv", "name,prompt,image\nMug,,mug.png\n");
    user.is_told(MAKE, 0, &[]);
    user.write("props.txt", "Mug\n");
    user.is_told("make props.txt --to network", 0, &["keeps its image"]);

    let objects = json!([{ "name": "Mug", "prompt": "a mug", "tags": ["kitchen"] }]);
    let arguments =
        json!({ "folder": "kit", "batch": "props", "objects": objects, "format": "spz", "paid_calls": 5 });
    let said = Dialogue::with_mcp(user, "objects")
        .request("tools/call", json!({ "name": "make_objects", "arguments": arguments }));
    assert!(said.contains("keeps its image"), "{said}");
    assert_eq!(studio.calls(), 1);
}

#[test]
fn two_lists_share_a_file_until_one_of_them_changes_its_row() {
    let studio = with_renamed_list();
    let user = &studio.user;
    user.write("props-3d/Cup.spz", "sculpted");
    user.is_told(MAKE_RENAMED, 0, &["3 saved"]);
    assert_eq!(studio.objects(), ["Cup", "Jug-2", "Jug", "Pot"]);

    user.write("props-2.csv", CORRECTED.replace("a cup", "a blue cup").replace("Pot,", "Pan,"));
    user.is_told(MAKE_RENAMED, 0, &["delete it first: Cup.spz", "the new object is Cup-2.spz"]);
    user.is_told(MAKE, 0, &["3 rows, 3 saved", "no new tasks are needed"]);
    assert_eq!(studio.objects(), ["Cup-2", "Cup", "Jug-2", "Jug", "Pan", "Pot"]);
    assert_eq!(user.read_text("props-3d/Cup.spz"), "sculpted");
    assert!(!user.path("props-3d/previous").exists());
}

/// The options of `script` differ on other systems.
#[cfg(target_os = "linux")]
mod terminal {
    use std::fs::File;
    use std::process::Command;

    use sn17_test_support::harness::Process;

    use super::*;

    const QUESTION: &str = "a correction (c) or a new list (n)?";

    /// Runs a command on a pseudo-terminal, on which the user types `input`. Returns what the terminal shows.
    fn run_on_terminal(studio: &Studio, line: &str, input: &str) -> String {
        let user = &studio.user;
        let program = user.command("");
        let variables = program.get_envs().filter_map(|(name, value)| Some((name, value?)));
        user.write("input", input);
        let mut script = Command::new("/usr/bin/script");
        script.args([
            "--quiet",
            "--command",
            &format!("'{}' {line}", program.get_program().display()),
            "/dev/null",
        ]);
        script
            .env_clear()
            .envs(variables)
            .current_dir(user.path(""))
            .stdin(File::open(user.path("input")).unwrap());
        String::from_utf8(Process::start(&mut script).finish().stdout).unwrap()
    }

    #[test]
    fn the_user_decides_that_a_renamed_list_is_a_correction() {
        let studio = with_renamed_list();
        assert!(!run_on_terminal(&studio, &format!("{MAKE_RENAMED} --dry-run"), "").contains(QUESTION));
        let shown = run_on_terminal(&studio, MAKE_RENAMED, "\n\x04");
        assert!(
            shown.contains("keeps the old files: Jug.spz") && shown.contains("without an answer"),
            "{shown}"
        );
        assert_eq!((shown.matches(QUESTION).count(), studio.calls()), (2, 3));

        run_on_terminal(&studio, MAKE_RENAMED, "c\n");
        assert_eq!(studio.objects(), ["Cup", "Jug", "Pot"]);
        assert_eq!((studio.calls(), batch_count(&studio)), (1, 1));
    }

    #[test]
    fn the_user_decides_once_that_a_namesake_is_a_new_list() {
        let studio = with_renamed_list();
        studio.user.write("desert/props.csv", CORRECTED);
        let make = "make desert/props.csv --to network -o desert/models";
        let shown = run_on_terminal(&studio, make, "n\n");
        assert!(shown.contains("prompt a jug → a blue jug") && shown.contains(QUESTION), "{shown}");
        assert!(!run_on_terminal(&studio, make, "").contains(QUESTION));
        assert_eq!((studio.calls(), batch_count(&studio)), (4, 2));
        studio.user.is_told(MAKE, 0, &["3 rows, 3 saved"]);
        assert_ne!(studio.user.read(JUG), studio.user.read("desert/models/Jug.spz"));
    }
}
