//! A models folder that is not as it should be is refused with the reason.

use std::fs;

use sn17_core::scoring::Calibration;
use sn17_models::synthetic;
use sn17_score::manifest::{Dimension, Dtype, FILE_NAME, Manifest, Role};
use sn17_score::{PromptRef, Scorer, ScorerOptions, VIEWS_BYTES, runtime};

use super::{require_runtime, synthetic_scorer};

/// Loads a synthetic folder after `spoil` has changed its manifest, and gives the error.
fn load_error(spoil: impl FnOnce(&mut Manifest)) -> String {
    let folder = tempfile::tempdir().unwrap();
    let mut manifest = synthetic::write(folder.path()).unwrap();
    spoil(&mut manifest);
    fs::write(folder.path().join(FILE_NAME), serde_json::to_vec(&manifest).unwrap()).unwrap();
    Scorer::load(folder.path(), &ScorerOptions::default()).unwrap_err().to_string()
}

#[test]
fn a_folder_without_manifest_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("file"), "").unwrap();
    for (name, words) in [
        ("", "it has no models.json; `sn17 models get --to "),
        ("nowhere", "there is no such folder; `sn17 models get --to "),
        ("file", "it is a file; name the folder"),
    ] {
        let error = Manifest::read(&folder.path().join(name)).unwrap_err().to_string();
        assert!(error.starts_with("there are no models in `") && error.contains(words), "{error}");
    }
}

#[test]
fn weights_that_two_graphs_share_are_read_once() {
    let folder = tempfile::tempdir().unwrap();
    let mut manifest = synthetic::write(folder.path()).unwrap();
    let shared = manifest.models.lpips.file.clone();
    manifest.models.clip_image.weights = vec![shared.clone()];
    manifest.models.clip_text.weights = vec![shared.clone()];
    let mut checked = Vec::new();
    manifest.model_path(folder.path(), Role::ClipImage, &mut checked).unwrap();
    fs::remove_file(folder.path().join(shared.name)).unwrap();
    manifest.model_path(folder.path(), Role::ClipText, &mut checked).unwrap();
    assert!(manifest.model_path(folder.path(), Role::ClipText, &mut Vec::new()).is_err());
}

#[test]
fn a_manifest_must_fit_the_roles() {
    let error = load_error(|manifest| manifest.models.clip_text.outputs[0].shape[1] = Dimension::Fixed(512));
    assert_eq!(
        error,
        "`clip_image` gives vectors of 768 figures and `clip_text` of 512, so they cannot be compared"
    );
    let error = load_error(|manifest| manifest.models.clip_text.outputs[0].dtype = Dtype::U8);
    assert_eq!(
        error,
        "the manifest of `clip_text` has outputs `embeddings` u8 [b, 768], expected `embeddings` f32 [b, 768]"
    );
    let error = load_error(|manifest| manifest.models.iqa.inputs[0].dtype = Dtype::F32);
    assert_eq!(
        error,
        "the manifest of `iqa` has inputs `frames` f32 [n, 518, 518, 3], expected `frames` u8 [n, 518, 518, 3]"
    );
}

#[test]
fn views_and_calibration_must_make_sense() {
    for views in [vec![16], vec![3, 3]] {
        let error = load_error(|manifest| manifest.models.iqa.views.clone_from(&views));
        assert!(error.starts_with(&format!("`iqa` looks at the views {views:?}; it must be")), "{error}");
    }
    let error = load_error(|manifest| manifest.models.lpips.views = vec![0, 8]);
    assert!(error.contains("all of them for `lpips`"), "{error}");
    for (offset, scale) in [(0.1, 0.0), (0.1, -1.0), (7.0, 0.3), (0.1, 1e9)] {
        let error = load_error(|manifest| manifest.calibration.text = Some(Calibration { offset, scale }));
        let expected =
            format!("the calibration for texts has offset {offset} and scale {scale}; the offset must be");
        assert!(error.starts_with(&expected), "{error}");
    }
}

#[test]
fn a_graph_must_be_the_one_of_the_manifest() {
    require_runtime();
    let error = load_error(|manifest| manifest.models.lpips.file.sha256 = "0".repeat(64));
    assert!(error.contains("lpips.onnx` has sha256 ") && error.contains("the manifest says 000"), "{error}");
    let error = load_error(|manifest| manifest.models.iqa.file = manifest.models.lpips.file.clone());
    assert_eq!(error, "the graph of `iqa` has outputs `distance` f32 [n], expected `quality` f32 [n]");
    let error = load_error(|manifest| manifest.models.iqa.outputs[0].name = "score".to_owned());
    assert_eq!(error, "the graph of `iqa` has outputs `quality` f32 [n], expected `score` f32 [n]");
    let error = load_error(|manifest| manifest.models.iqa.file.name = "../iqa.onnx".to_owned());
    assert_eq!(error, "the file name `../iqa.onnx` in the manifest is not a plain name");
}

#[test]
fn a_file_that_is_no_graph_is_an_error_and_not_a_crash() {
    require_runtime();
    let folder = tempfile::tempdir().unwrap();
    let mut manifest = synthetic::write(folder.path()).unwrap();
    fs::write(folder.path().join("iqa.onnx"), b"abc").unwrap();
    // The SHA-256 of "abc" (FIPS 180-2).
    manifest.models.iqa.file.sha256 =
        "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad".to_owned();
    fs::write(folder.path().join(FILE_NAME), serde_json::to_vec(&manifest).unwrap()).unwrap();
    let error = Scorer::load(folder.path(), &ScorerOptions::default()).unwrap_err().to_string();
    assert!(error.starts_with("cannot load model `iqa` from "), "{error}");
}

#[test]
fn views_and_pictures_of_another_size_are_refused_and_the_scorer_lives_on() {
    require_runtime();
    let mut scorer = synthetic_scorer();
    let views = vec![255; VIEWS_BYTES];
    let mut refuse =
        |views: &[u8], prompt: PromptRef<'_>| scorer.metrics(views, prompt).unwrap_err().to_string();
    let refused = refuse(&views[1..], PromptRef::Text("x"));
    assert_eq!(refused, "12879551 bytes of views given, expected 12879552");
    assert!(refuse(&[], PromptRef::Text("x")).starts_with("0 bytes"));
    let empty = PromptRef::Image { rgba: &[], width: 0, height: 4 };
    assert!(refuse(&views, empty).contains("0x4 px with 0 bytes"));
    let overflowing = PromptRef::Image { rgba: &[], width: usize::MAX, height: 2 };
    assert!(refuse(&views, overflowing).contains("is not RGBA"));
    assert!(scorer.metrics(&views, PromptRef::Text("x")).is_ok());
}

#[test]
fn the_library_is_found_again() {
    require_runtime();
    assert!(runtime::find_library().unwrap().is_some());
}
