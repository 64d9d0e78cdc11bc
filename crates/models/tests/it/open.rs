//! The open set with its published weights. They are downloaded once, if Hugging Face can be reached.

mod batches;
mod cuda;
mod damage;
mod details;
mod files;
mod generated;
mod harness;
mod languages;
mod lpips;
mod subjects;
mod tricks;
mod trusted;
mod turned;

use sn17_core::state::ModelSet;
use sn17_splat::Damage;
use sn17_splat::procedural::{Quality, object};

use harness::{HandedIn, THRESHOLD, with_scorer, written};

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

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn texts_become_the_published_tokens() {
    let (folder, manifest) = written();
    let (tokenizer, context) =
        (manifest.tokenizer(folder.path()).unwrap(), manifest.models.clip_text.context());
    for (text, ids) in TOKENS {
        let mut expected = ids.to_vec();
        expected.resize(64, 1);
        assert_eq!(tokenizer.encode(text, context), expected, "{text}");
    }
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn real_weights_tell_right_from_wrong() {
    with_scorer(|scorer| {
        assert!(!scorer.is_synthetic() && scorer.manifest().set() == ModelSet::Open);
        let robot = object("a red robot", Quality::Intact, 1);
        let mut result = HandedIn::new(scorer, &robot);
        for prompt in ["a red robot", "ein roter Roboter", "красный робот", "红色机器人"] {
            let score = result.for_text(prompt).score;
            assert!(score >= THRESHOLD, "{prompt}: {score}");
        }
        for prompt in ["a green tree", "a hamburger", "ein Auto"] {
            let score = result.for_text(prompt).score;
            assert!(score < THRESHOLD, "{prompt}: {score}");
        }
        let whole = result.for_text("a red robot").score;
        let noise = object("a red robot", Quality::Noisy, 1);
        assert!(HandedIn::new(scorer, &noise).for_text("a red robot").score < THRESHOLD);
        for damage in [Damage::Noise, Damage::Floaters, Damage::Needles, Damage::Coarse] {
            let score = HandedIn::new(scorer, &damage.of(&robot, 0.8, 1)).for_text("a red robot").score;
            assert!(score < whole - 0.1, "{damage:?}: {score} beside {whole}");
        }
    });
}
