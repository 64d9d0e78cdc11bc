//! Objects of trusted miners, with the real weights: no rule refuses them, and their metrics are those of a competition.

use sn17_score::tricks::{Answers, Examined};
use sn17_score::{PromptRef, Scorer};
use sn17_splat::Splats;
use sn17_splat::procedural::{Quality, object};

use super::harness::{seen, with_scorer};

const ROBOT: &str = "a blue robot";

/// With the rules, and without.
fn examined(scorer: &mut Scorer, splats: &Splats, prompt: &str) -> [Examined; 2] {
    [true, false].map(|has_rules| {
        let (pair, sight) = seen(splats, has_rules);
        scorer.examine(&pair, &sight, &mut Answers::default(), PromptRef::Text(prompt)).unwrap()
    })
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn without_rules_nothing_is_refused_and_no_metric_changes() {
    with_scorer(|scorer| {
        let robot = object(ROBOT, Quality::Intact, 7);
        let [strict, trusted] = examined(scorer, &robot, ROBOT);
        assert_eq!((strict.raw, strict.refusal), (trusted.raw, trusted.refusal));

        let ghost = Splats { opacities: vec![-5.0; robot.len()], ..robot.clone() };
        for (splats, prompt) in [(&robot, "a green robot"), (&ghost, ROBOT)] {
            let [strict, trusted] = examined(scorer, splats, prompt);
            assert!(strict.refusal.is_some() && trusted.refusal.is_none(), "{strict:?} {trusted:?}");
        }
    });
}
