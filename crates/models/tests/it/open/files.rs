//! The set's files, and its two kinds of graph beside each other.

use std::fs;
use std::path::Path;

use sn17_models::open;
use sn17_score::manifest::{FILE_NAME, Models, sha256_file};
use sn17_score::{GraphChoice, Scorer, ScorerOptions, verify};

use super::harness::{toy, written};
use super::turned::entrant;

/// The manifest has the checksums of all other files. Validators agree only if they have the same set, whichever machine and release has
/// written it.
const MANIFEST: &str = "5566613070635c1e8ff5eab66cce6da94e22a8a85698128569d5a18c62eb0e4b";
/// The largest difference between the scores of the integer and the float graphs, as the manual states it.
const SCORE_TOLERANCE: f64 = 0.01;

fn names_and_bytes(folder: &Path) -> (Vec<String>, u64) {
    let entries: Vec<_> = fs::read_dir(folder).unwrap().map(Result::unwrap).collect();
    let mut names: Vec<String> =
        entries.iter().map(|entry| entry.file_name().into_string().unwrap()).collect();
    names.sort_unstable();
    (names, entries.iter().map(|entry| entry.metadata().unwrap().len()).sum())
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn the_files_are_the_same_on_every_machine() {
    let (folder, manifest) = written();
    let (names, bytes) = names_and_bytes(folder.path());
    let mut expected = open::file_names();
    expected.sort_unstable();
    assert_eq!(names, expected);
    assert!(bytes.abs_diff(open::BYTES) < 1_000_000, "{bytes}");
    let reference: Models = serde_json::from_str(include_str!("../../reference/open_models.json")).unwrap();
    assert_eq!(manifest.models, reference);
    assert_eq!(sha256_file(&folder.path().join(FILE_NAME)).unwrap(), MANIFEST);
    manifest.check_files(folder.path()).unwrap();
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn integer_and_float_graphs_give_the_same_scores() {
    let (folder, _) = written();
    let mut scorers = [GraphChoice::Integer, GraphChoice::Float].map(|graphs| {
        Scorer::load(folder.path(), &ScorerOptions { graphs, ..ScorerOptions::default() }).unwrap()
    });
    assert_eq!(scorers.each_ref().map(|scorer| scorer.manifest().runs_integer_graphs()), [true, false]);
    // The check of a GPU relies on the unoptimised graphs giving the same answers.
    scorers.iter_mut().for_each(|scorer| scorer.compare_with_cpu().unwrap());
    // The texts are vague, since an alignment at its cap would hide a difference.
    for (prompt, text) in [
        ("a red robot", "a machine with arms"),
        ("a blue teapot", "a teapot"),
        ("a brown teddy bear", "a toy animal"),
    ] {
        let [one, other] = scorers.each_mut().map(|scorer| entrant(scorer, &toy(prompt), text).0.score);
        assert!(one > 0.0 && (one - other).abs() <= SCORE_TOLERANCE, "{text}: {one}, {other}");
    }
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn a_damaged_float_graph_is_found() {
    let (folder, manifest) = written();
    let damaged = manifest.models.clip_image.float_graph.unwrap().name;
    fs::write(folder.path().join(&damaged), "damaged").unwrap();
    let (_, checked) = verify(folder.path()).unwrap();
    let faulty: Vec<&str> =
        checked.iter().filter(|file| file.fault.is_some()).map(|file| &*file.file).collect();
    assert_eq!(faulty, [damaged.as_str()]);
}
