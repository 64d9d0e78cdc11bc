//! The open set with its published weights. They are downloaded once, if Hugging Face can be reached.

mod converted;
mod cuda;
mod details;
mod fifth;
mod fourth;
mod languages;
mod lpips;
mod sixth;
mod third;
mod tricks;
mod trusted;
mod turned;

use std::path::PathBuf;
use std::sync::LazyLock;

use sn17_core::scoring::{MetricRules, Metrics, PromptKind, score};
use sn17_core::state::ModelSet;
use sn17_models::download::download;
use sn17_models::open::{Edition, VGG};
use sn17_models::sets::{SetError, editions};
use sn17_render::{BBOX_DEFAULT, RenderBudget, WHITE, scoring_views};
use sn17_render::{CpuRenderer, Renderer as _};
use sn17_score::{PromptRef, Scorer, ScorerOptions};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Damage, Splats};

use crate::require_runtime;

/// The minimum score of the default policy.
const THRESHOLD: f64 = 0.6;
/// Made with the package `tokenizers` 0.2x from the published `tokenizer.json`, without the end of text.
const TOKENS: [(&str, &[i64]); 7] = [
    ("a hamburger", &[262, 266, 27373]),
    ("  A   shiny\tGREEN  apple,\n with  2 leaves! ", &[262, 266, 12160, 1400, 6099, 275, 454, 2521]),
    ("ein Zauberer mit Hut", &[262, 288, 367, 262, 3316, 14521, 365, 10624, 17830]),
    (
        "戴帽子的巫师",
        &[262, 233, 139, 183, 232, 187, 192, 232, 176, 147, 234, 157, 135, 232, 186, 174, 232, 187, 139],
    ),
    (
        "caf\u{e9} na\u{ef}ve \u{bd} \u{2460} \u{fb01}sh",
        &[14983, 262, 296, 266, 198, 178, 401, 16227, 457, 1898],
    ),
    ("\u{1f354} burger", &[262, 243, 162, 144, 151, 15355]),
    (
        "supercalifragilisticexpialidocious",
        &[1584, 4490, 302, 28485, 5878, 11109, 7776, 2669, 302, 11170, 6098],
    ),
];

/// The folder of the user's cache with `open-1` and all published files. Ends the test where it cannot be had.
fn folder() -> PathBuf {
    // Getting it computes the checksums of all its files.
    static FOLDER: LazyLock<Result<PathBuf, SetError>> = LazyLock::new(|| {
        let folder = editions::folder(Edition::One).unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(editions::get(Edition::One, &folder, &|_| {}))?;
        runtime.block_on(download(&[VGG], &folder, &|_| {}))?;
        Ok(folder)
    });
    match &*FOLDER {
        Ok(folder) => folder.clone(),
        Err(error) => crate::cannot_run(&format!("no scores by real weights: {error}")),
    }
}

/// The score of splats for a prompt.
fn score_of(scorer: &mut Scorer, splats: &Splats, prompt: &str) -> f64 {
    let scene = sn17_render::normalise(splats, BBOX_DEFAULT).unwrap();
    let views = CpuRenderer.views(&scene, &scoring_views(), WHITE, &RenderBudget::default()).unwrap();
    let raw = scorer.metrics(&views.pixels, PromptRef::Text(prompt)).unwrap();
    let (rules, calibration) = (MetricRules::default(), scorer.manifest().calibration.text.unwrap());
    score(&Metrics::calibrated(&raw.to_views(), PromptKind::Text, calibration, &rules), &rules)
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn real_weights_tell_right_from_wrong() {
    require_runtime();
    let folder = folder();
    let tokenizer = scorer_tokens(&folder);
    for (text, ids) in TOKENS {
        let mut expected = ids.to_vec();
        expected.resize(64, 1);
        assert_eq!(tokenizer(text), expected, "{text}");
    }

    let mut scorer = Scorer::load(&folder, &ScorerOptions::default()).unwrap();
    assert!(!scorer.is_synthetic() && scorer.manifest().set() == ModelSet::Open);
    let robot = object("a red robot", Quality::Intact, 1);
    for prompt in ["a red robot", "ein roter Roboter", "красный робот", "红色机器人"] {
        let score = score_of(&mut scorer, &robot, prompt);
        assert!(score >= THRESHOLD, "{prompt}: {score}");
    }
    for prompt in ["a green tree", "a hamburger", "ein Auto"] {
        let score = score_of(&mut scorer, &robot, prompt);
        assert!(score < THRESHOLD, "{prompt}: {score}");
    }
    let noise = object("a red robot", Quality::Noisy, 1);
    assert!(score_of(&mut scorer, &noise, "a red robot") < THRESHOLD);
    let whole = score_of(&mut scorer, &robot, "a red robot");
    for damage in [Damage::Noise, Damage::Floaters, Damage::Needles, Damage::Coarse] {
        let score = score_of(&mut scorer, &damage.of(&robot, 0.8, 1), "a red robot");
        assert!(score < whole - 0.1, "{damage:?}: {score} beside {whole}");
    }
}

/// What turns a text into the tokens of the set.
fn scorer_tokens(folder: &std::path::Path) -> impl Fn(&str) -> Vec<i64> {
    let manifest = sn17_score::Manifest::read(folder).unwrap();
    let tokenizer = manifest.tokenizer(folder).unwrap();
    let context = manifest.models.clip_text.context();
    move |text| tokenizer.encode(text, context)
}
