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

/// Made with the package `tokenizers` 0.2x from the published `tokenizer.json` and the cleaned texts, with the end of text.
const TOKENS: [(&str, &[i64]); 8] = [
    ("a hamburger", &[235250, 95536, 1]),
    (
        "  A   shiny\tGREEN  apple,\n with  2 leaves! ",
        &[235250, 35619, 4433, 15491, 675, 235248, 235284, 7907, 1],
    ),
    ("ein Zauberer mit Hut", &[27477, 5125, 10899, 475, 2218, 43309, 1]),
    ("戴帽子的巫师", &[238087, 238229, 35620, 239792, 236422, 1]),
    ("café naïve ½ ① ﬁsh", &[81453, 155245, 235248, 235274, 240643, 235284, 235248, 235274, 5001, 1]),
    ("🍔 burger 𓀀", &[244174, 33128, 235248, 457, 364, 345, 345, 1]),
    ("supercalifragilisticexpialidocious", &[3388, 1696, 648, 2086, 23644, 3254, 33210, 918, 2476, 5345, 1]),
    ("เก้าอี้ไม้", &[27010, 8565, 235559, 23050, 95048, 1]),
];

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn texts_become_the_published_tokens() {
    let (folder, manifest) = written();
    let (tokenizer, context) =
        (manifest.tokenizer(folder.path()).unwrap(), manifest.models.clip_text.context());
    for (text, ids) in TOKENS {
        let mut expected = ids.to_vec();
        expected.resize(64, 0);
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
