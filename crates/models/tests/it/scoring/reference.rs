//! What torch, torchmetrics and pytod say, beside what we do. `export/reference.py` made the vectors, with the packages that
//! `export/requirements.txt` names; the graphs are parts of the real ones, traced by the same code.

use std::path::{Path, PathBuf};

use ort::session::Session;
use ort::value::TensorRef;
use serde::Deserialize;
use sn17_core::scoring::{MetricRules, Metrics, PromptKind, RawViews, score};
use sn17_score::{VIEW_SIZE_PX, runtime, ssim};

use super::require_runtime;

#[derive(Deserialize)]
struct Values {
    pixels: Pixels,
    lpips: Vec<f32>,
    ssim: Vec<f32>,
    metrics: Vec<Case>,
}

#[derive(Deserialize)]
struct Pixels {
    clip: Vec<f32>,
    iqa: Vec<f32>,
}

#[derive(Deserialize)]
struct Case {
    raw: Raw,
    expected: Expected,
}

#[derive(Deserialize)]
struct Raw {
    cosines: Vec<f64>,
    iqa: Vec<f64>,
    lpips: Vec<f64>,
    ssim: Vec<f64>,
}

#[derive(Deserialize)]
struct Expected {
    alignment: f64,
    iqa: f64,
    lpips: f64,
    ssim: f64,
    score: f64,
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/reference")
}

fn values() -> Values {
    serde_json::from_slice(&std::fs::read(folder().join("values.json")).unwrap()).unwrap()
}

/// The first pictures of `export/frames.py`, one after the other.
fn frames(count: usize) -> Vec<u8> {
    let size = VIEW_SIZE_PX;
    let mut frames = Vec::with_capacity(count * size * size * 3);
    for number in 0..count {
        let (column, row) = (size / 2 + 9 * number, size / 2 - 5 * number);
        for (y, x) in (0..size).flat_map(|y| (0..size).map(move |x| (y, x))) {
            let is_inside = x.abs_diff(column).pow(2) + y.abs_diff(row).pow(2) < (size * 2 / 5).pow(2);
            for c in 0..3 {
                let bands = (x * (3 + number) + y * (2 + c) + 60 * c + x * y / (40 + 8 * number)) % 256;
                let grain = (x * 7919 + y * 104_729 + c * 1_299_709 + number * 15_485_863) % 251 / 8;
                frames.push(if is_inside { u8::try_from(bands / 2 + grain + 40).unwrap() } else { 255 });
            }
        }
    }
    frames
}

/// What a graph of the folder says of the first pictures.
fn run(graph: &str, count: usize) -> Vec<f32> {
    let frames = frames(count);
    let shape = [count, VIEW_SIZE_PX, VIEW_SIZE_PX, 3];
    let environment = runtime::environment().unwrap();
    let mut session = Session::builder(&environment).unwrap().commit_from_file(folder().join(graph)).unwrap();
    let tensor = TensorRef::from_array_view((shape, &frames[..])).unwrap();
    let outputs = session.run(ort::inputs![tensor]).unwrap();
    outputs[0].try_extract_tensor::<f32>().unwrap().1.to_vec()
}

fn check(what: &str, found: &[f32], expected: &[f32], tolerance: f32) {
    assert_eq!(found.len(), expected.len(), "{what}");
    let off =
        found.iter().zip(expected).map(|(found, expected)| (found - expected).abs()).fold(0.0, f32::max);
    assert!(off <= tolerance, "{what} is off by {off:e}");
}

#[test]
fn pixels_are_resized_and_normalised_as_torch_does_it() {
    require_runtime();
    let Values { pixels: Pixels { clip, iqa }, .. } = values();
    for (graph, expected) in [("pixels_clip.onnx", clip), ("pixels_iqa.onnx", iqa)] {
        let found = run(graph, 1);
        let some: Vec<f32> = found.iter().step_by(found.len() / 199).copied().collect();
        check(graph, &some, &expected, 1e-5);
    }
}

#[test]
fn perceptual_distances_are_those_of_torchmetrics() {
    require_runtime();
    check("lpips", &run("lpips.onnx", 3), &values().lpips, 1e-5);
}

#[test]
fn structural_similarities_are_those_of_torchmetrics() {
    let found = ssim::cyclic_pairs(&frames(3), VIEW_SIZE_PX, VIEW_SIZE_PX);
    check("ssim", &found, &values().ssim, 1e-5);
}

#[test]
fn figures_become_the_score_that_the_original_makes_of_them() {
    let rules = MetricRules::default();
    for (number, Case { raw, expected }) in values().metrics.into_iter().enumerate() {
        let Raw { cosines, iqa, lpips, ssim } = raw;
        let metrics = Metrics::from_views(&RawViews { cosines, iqa, lpips, ssim }, PromptKind::Text, &rules);
        for (name, found, expected) in [
            ("alignment", metrics.alignment, expected.alignment),
            ("iqa", metrics.iqa, expected.iqa),
            ("lpips", metrics.lpips, expected.lpips),
            ("ssim", metrics.ssim, expected.ssim),
            ("score", score(&metrics, &rules), expected.score),
        ] {
            assert!(
                (found - expected).abs() < 1e-9,
                "{name} of case {number}: {found} instead of {expected}"
            );
        }
    }
}
