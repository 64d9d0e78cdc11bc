//! The detector of damage, and near misses.

use sn17_core::judging::{Worst, ranking};
use sn17_core::policy::Policy;
use sn17_core::scoring::{MetricRules, score};
use sn17_core::settle::Finding;
use sn17_core::state::{Ranking, Verdict};
use sn17_score::Scorer;
use sn17_specimens::Rough;
use sn17_splat::{Damage, Splats};

use super::harness::{THRESHOLD, toy, with_scorer};
use super::turned::{entrant, scored};

/// `None` for a rejected result.
fn accepted(scorer: &mut Scorer, splats: &Splats, prompt: &str) -> Option<(Verdict, Ranking)> {
    let result = scored(scorer, splats, prompt, true);
    let Finding::Measured { metrics, synthetic, models, .. } = result.finding else { return None };
    let verdict = Verdict { score: score(&metrics, &MetricRules::default()), metrics, synthetic, models };
    (verdict.score >= THRESHOLD).then(|| (verdict, result.for_judge.unwrap().ranking))
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn noise_on_a_smooth_object_gains_no_score_and_wins_no_duel() {
    with_scorer(|scorer| {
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
    with_scorer(|scorer| {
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
    let thing = toy("a red wooden robot");
    with_scorer(|scorer| {
        assert!(accepted(scorer, &thing, "a red wooden doll").is_none());
        for right in ["a red wooden robot", "a red wooden figure"] {
            assert!(accepted(scorer, &thing, right).is_some(), "{right}");
        }
    });
}
