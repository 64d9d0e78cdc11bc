//! The fifth edition's files, and its two kinds of graph beside each other.

use std::fs;
use std::path::Path;

use sn17_models::open::{self, Edition};
use sn17_score::manifest::Role;
use sn17_score::{GraphChoice, Manifest, Scorer, ScorerOptions, verify};
use sn17_splat::procedural::{Quality, object};
use tempfile::TempDir;

use super::converted::{PROMPTS, dot, embeddings, view_of};
use super::third::HandedIn;
use crate::require_runtime;

/// Validators agree only if they have the same networks, whichever machine and version has written them.
pub(super) const CHECKSUMS: [(&str, &str); 10] = [
    ("dinov2.onnx", "725a7dc4637415c290118e0e65b7a7cddde8ff8a631d1402462a934e59d66ded"),
    ("lpips.onnx", "6b76a131c2da3aa3bc7651737b2a2aa1cf930762d2ac6da00b843ade4a3a7914"),
    ("siglip_image.float.onnx", "c6213ee6aac7c1f3be379ac63ddfb2e841ade4e427c9ac5849ef349b98194f85"),
    ("siglip_image.onnx", "bf4559599c26dcb2d8efcefe88193bbf7b5eeb825f1c1843b55b93ee20a55c0b"),
    ("siglip_text.float.onnx", "06bc61cff83640e36cae89679624d87dbe6ec1808232a59b6a7d2b5211e4d9b1"),
    ("siglip_text.onnx", "1782fa2181e64406bbfcec168d9de23912fdcaeef23d6f69f14d459c15da189f"),
    ("dinov2.weights", "2aa3a68bda1808581caca9154bcfd27bbc02a9997e34d20edf91f302672b1921"),
    ("lpips.weights", "b2905229cd5d28e8444be3bd32692709a5a39fd07571945ab13e7067eb0e796a"),
    ("siglip_image.weights", "82958c1afbcbd8770aeb8ef9ff357a3b7d244fcd32d49fcbf5f34ead4452971d"),
    ("siglip_text.weights", "2cde8e3ce467f08b6b26a72fc50fafabc076a981db071835f3c49e35cd8b8db2"),
];
/// The largest difference between the scores of the integer and the float graphs, as the manual states it.
pub(super) const SCORE_TOLERANCE: f64 = 0.01;

/// A new folder with an edition.
pub(super) fn written(edition: Edition) -> (TempDir, Manifest) {
    require_runtime();
    let folder = tempfile::tempdir().unwrap();
    let manifest = open::write(edition, &super::folder(), folder.path()).unwrap();
    (folder, manifest)
}

fn names_and_bytes(folder: &Path) -> (Vec<String>, u64) {
    let entries: Vec<_> = fs::read_dir(folder).unwrap().map(Result::unwrap).collect();
    let mut names: Vec<String> =
        entries.iter().map(|entry| entry.file_name().into_string().unwrap()).collect();
    names.sort_unstable();
    (names, entries.iter().map(|entry| entry.metadata().unwrap().len()).sum())
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn the_files_are_the_same_on_every_machine_and_agree_with_the_published_networks() {
    let (folder, manifest) = written(Edition::Five);
    let (names, bytes) = names_and_bytes(folder.path());
    let mut expected = Edition::Five.file_names();
    expected.sort_unstable();
    assert_eq!(names, expected);
    assert!(bytes.abs_diff(Edition::Five.bytes()) < 2_000_000, "{bytes}");
    let files: Vec<_> = manifest.files().into_iter().map(|file| (&*file.name, &*file.sha256)).collect();
    for checksum in CHECKSUMS {
        assert!(files.contains(&checksum), "{checksum:?} is not in {files:?}");
    }

    let views = PROMPTS.map(view_of).concat();
    for role in [Role::ClipImage, Role::ClipText] {
        let [exact, rounded] =
            [&*super::folder(), folder.path()].map(|folder| embeddings(folder, role, &views));
        for (exact, rounded) in exact.iter().zip(&rounded) {
            assert!(dot(exact, rounded) > 0.997, "{role}: {}", dot(exact, rounded));
        }
    }
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn integer_and_float_graphs_give_the_same_scores() {
    let (folder, _) = written(Edition::Five);
    let [mut integer, mut float] = [GraphChoice::Integer, GraphChoice::Float].map(|graphs| {
        Scorer::load(folder.path(), &ScorerOptions { graphs, ..ScorerOptions::default() }).unwrap()
    });
    assert!(integer.manifest().runs_integer_graphs() && !float.manifest().runs_integer_graphs());
    // The check of a GPU relies on the unoptimised graphs giving the same answers.
    integer.compare_with_cpu().unwrap();
    float.compare_with_cpu().unwrap();
    // The second text of each object is vaguer, since an alignment at its cap would hide a difference.
    for texts in [
        ["a red robot", "a machine with arms"],
        ["a blue teapot", "a teapot"],
        ["a brown teddy bear", "a toy animal"],
    ] {
        let splats = object(texts[0], Quality::Intact, 7);
        let (mut by_integers, mut by_floats) =
            (HandedIn::new(&mut integer, &splats), HandedIn::new(&mut float, &splats));
        for text in texts {
            let [one, other] = [by_integers.for_text(text).score, by_floats.for_text(text).score];
            eprintln!("{text}: {one:.4} with integers, {other:.4} with floats");
            assert!(one > 0.0 && (one - other).abs() <= SCORE_TOLERANCE, "{text}: {one}, {other}");
        }
    }
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn a_damaged_float_graph_is_found() {
    let (folder, manifest) = written(Edition::Five);
    let damaged = manifest.models.clip_image.float_graph.unwrap().name;
    fs::write(folder.path().join(&damaged), "damaged").unwrap();
    let (_, checked) = verify(folder.path()).unwrap();
    let faulty: Vec<&str> =
        checked.iter().filter(|file| file.fault.is_some()).map(|file| &*file.file).collect();
    assert_eq!(faulty, [damaged.as_str()]);
}
