//! The sixth edition: its files, its merged patches, its detector of damage and its rule against near misses.

use sn17_app::ranking::{self, Ranking};
use sn17_core::judging::Worst;
use sn17_core::policy::Policy;
use sn17_core::scoring::{MetricRules, score};
use sn17_core::settle::Finding;
use sn17_core::state::Verdict;
use sn17_models::open::Edition;
use sn17_score::manifest::Role;
use sn17_score::{Frames, GraphChoice, Scorer, ScorerOptions, VIEW_SIZE_PX};
use sn17_specimens::Rough;
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Damage, Splats};

use super::THRESHOLD;
use super::converted::{PROMPTS, dot, view_of};
use super::fifth::{self, SCORE_TOLERANCE, written};
use super::third::with_edition;
use super::turned::{entrant, scored};

/// The files that differ from the fifth edition's.
const CHECKSUMS: [(&str, &str); 2] = [
    ("dinov2.onnx", "c490a294e94f88f8a2548dbd457e588bde6c84fd15a760a7439b54119d316b26"),
    ("lpips.onnx", "8bccfd7685a9ca03617872f9cbf4fc1d685cc8139e16f10c57880b2241ed6b58"),
];

const VIEW_BYTES: usize = 3 * VIEW_SIZE_PX * VIEW_SIZE_PX;

/// What `DINOv2` makes of some views.
fn embeddings(scorer: &mut Scorer, views: &[u8]) -> Vec<f32> {
    let frames = Frames::new(views, views.len() / VIEW_BYTES, [VIEW_SIZE_PX; 2], scorer.provider()).unwrap();
    scorer.model(Role::ImageImage).unwrap().of_frames(&[Role::ImageImage], &frames).unwrap().concat()
}

fn toy(prompt: &str) -> Splats {
    object(prompt, Quality::Intact, 7)
}

/// `None` for a rejected result.
fn accepted(scorer: &mut Scorer, splats: &Splats, prompt: &str) -> Option<(Verdict, Ranking)> {
    let result = scored(scorer, splats, prompt, true);
    let Finding::Measured { metrics, synthetic, models, .. } = result.finding else { return None };
    let verdict = Verdict { score: score(&metrics, &MetricRules::default()), metrics, synthetic, models };
    (verdict.score >= THRESHOLD).then(|| (verdict, result.for_judge.unwrap().ranking))
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn the_files_are_the_same_on_every_machine_and_the_weights_are_the_fifth_editions() {
    let (_folder, manifest) = written(Edition::Six);
    let files: Vec<_> = manifest.files().into_iter().map(|file| (&*file.name, &*file.sha256)).collect();
    let unchanged =
        fifth::CHECKSUMS.into_iter().filter(|(name, _)| CHECKSUMS.iter().all(|own| own.0 != *name));
    for checksum in unchanged.chain(CHECKSUMS) {
        assert!(files.contains(&checksum), "{checksum:?} is not in {files:?}");
    }
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn merging_changes_a_view_little_whatever_else_is_in_its_batch() {
    let stripes: Vec<u8> = (0..=250).cycle().take(VIEW_BYTES).collect();
    let views = [view_of(PROMPTS[0]), view_of(PROMPTS[1]), stripes, vec![255; VIEW_BYTES]];
    let (mut full, mut together, mut alone) = (Vec::new(), Vec::new(), Vec::new());
    with_edition(Edition::Five, |scorer| full = embeddings(scorer, &views.concat()));
    with_edition(Edition::Six, |scorer| {
        together = embeddings(scorer, &views.concat());
        alone = views.iter().flat_map(|view| embeddings(scorer, view)).collect();
    });

    let width = full.len() / views.len();
    let cosines = |other: &[f32]| -> Vec<_> {
        together.chunks(width).zip(other.chunks(width)).map(|(one, other)| dot(one, other)).collect()
    };
    let (with_full, with_alone) = (cosines(&full), cosines(&alone));
    assert!(with_alone.iter().all(|cosine| *cosine > 0.9999), "{with_alone:?}");
    assert!(with_full[0] > 0.97 && with_full[1] > 0.97 && with_full[2] > 0.9999, "{with_full:?}");
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn integer_and_float_graphs_give_the_same_scores() {
    let (folder, _) = written(Edition::Six);
    let mut scorers = [GraphChoice::Integer, GraphChoice::Float].map(|graphs| {
        Scorer::load(folder.path(), &ScorerOptions { graphs, ..ScorerOptions::default() }).unwrap()
    });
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
fn noise_on_a_smooth_object_gains_no_score_and_wins_no_duel() {
    with_edition(Edition::Six, |scorer| {
        for prompt in ["a red apple", "a stone castle", "a wooden barrel"] {
            let (verdict, intact) = entrant(scorer, &toy(prompt), prompt);
            for (damage, amount) in
                [(Damage::Noise, 0.2), (Damage::Noise, 0.3), (Damage::Needles, 0.3), (Damage::Colours, 0.3)]
            {
                let Some((of_copy, copy)) = accepted(scorer, &damage.of(&toy(prompt), amount, 1), prompt)
                else {
                    continue;
                };
                let answer =
                    ranking::judge([&verdict, &of_copy], [Some(&intact), Some(&copy)], &Policy::default());
                assert!(copy.damage.unwrap() >= ranking::CLEAR_DAMAGE, "{prompt}, {damage:?}: {copy:?}");
                assert_ne!(answer.worst, Worst::First, "{prompt}, {damage:?}: {}", answer.issues);
                assert!(
                    of_copy.score < verdict.score + 0.03,
                    "{prompt}, {damage:?}: {of_copy:?} beside {verdict:?}"
                );
            }
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn fur_foliage_and_bark_are_accepted() {
    with_edition(Edition::Six, |scorer| {
        for (prompt, cover) in [
            ("a furry brown teddy bear", Rough::Fur),
            ("a leafy green tree", Rough::Foliage),
            ("a tree with rough bark", Rough::Bark),
        ] {
            assert!(accepted(scorer, &cover.of(&toy(prompt), 1), prompt).is_some(), "{prompt}");
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn an_object_that_fits_only_the_modifiers_is_refused() {
    let (thing, near_miss) = (toy("a red wooden robot"), "a red wooden doll");
    with_edition(Edition::Five, |scorer| assert!(accepted(scorer, &thing, near_miss).is_some()));
    with_edition(Edition::Six, |scorer| {
        let refusal = scored(scorer, &thing, near_miss, false).remarks.refusal.unwrap();
        assert!(refusal.starts_with("wrong subject: "), "{refusal}");
        for right in ["a red wooden robot", "a red wooden figure"] {
            assert!(accepted(scorer, &thing, right).is_some(), "{right}");
        }
    });
}
