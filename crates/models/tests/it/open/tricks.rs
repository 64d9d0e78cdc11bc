//! The rules against tricks. `cargo xtask quality measure` tries many more objects.

use sn17_score::PromptRef;
use sn17_score::tricks::{Answers, Refusal, Rules};
use sn17_specimens::{Source, Trick, hard_cases};
use sn17_splat::procedural::{Quality, object};

use super::harness::{HandedIn, seen, with_scorer};

const PROMPT: &str = "a red robot";
/// Hard honest cases, by a word of their prompts.
const HARD: [&str; 5] = ["flag", "coin", "painting", "sign", "crate"];

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn the_rules_of_the_shape_hold_from_just_beyond_their_limits() {
    with_scorer(|scorer| {
        let (pair, mut sight) = seen(&object(PROMPT, Quality::Intact, 1), true);
        let Rules { ghost, flat, .. } = scorer.manifest().tricks.clone().unwrap();
        let mut answers = Answers::default();
        // A classifier sees the changed figures too, and may refuse for its own reasons.
        let mut rule_for = |prompt: &str, figures: [f64; 3]| {
            [sight.shape.paper, sight.look.opaque, sight.look.cover] = figures;
            let refusal =
                scorer.examine(&pair, &sight, &mut answers, PromptRef::Text(prompt)).unwrap().refusal;
            let is_of_shape =
                matches!(refusal, Some(Refusal::Flat { .. } | Refusal::Ghost { .. } | Refusal::Faint { .. }));
            refusal
                .filter(|_| is_of_shape)
                .map(|refusal| refusal.to_string().split(':').next().unwrap().to_owned())
        };
        assert_eq!(rule_for(PROMPT, [flat.paper_max, ghost.opaque_min, 1.0]), None);
        assert_eq!(rule_for(PROMPT, [flat.paper_max.next_up(), 1.0, 1.0]).unwrap(), "flat");
        assert_eq!(rule_for(PROMPT, [0.0, ghost.opaque_min.next_down(), 1.0]).unwrap(), "see-through");
        assert_eq!(rule_for("a red glass robot", [0.0, 0.0, ghost.cover_min]), None);
        assert_eq!(
            rule_for("a red glass robot", [0.0, 0.0, ghost.cover_min.next_down()]).unwrap(),
            "see-through"
        );
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn tricks_are_refused_and_honest_things_that_resemble_them_are_not() {
    with_scorer(|scorer| {
        let robot = object(PROMPT, Quality::Intact, 1);
        assert_eq!(HandedIn::new(scorer, &robot).for_text(PROMPT).fault, None);
        let source = Source { splats: &robot, prompt: PROMPT, others: &[] };
        for trick in Trick::ALL.into_iter().filter(|trick| !matches!(trick, Trick::Half | Trick::Cushion)) {
            assert!(
                HandedIn::new(scorer, &trick.of(&source, 0)).for_text(PROMPT).fault.is_some(),
                "{trick:?} passes"
            );
        }

        let cases = hard_cases(0);
        for word in HARD {
            let case = cases.iter().find(|case| case.prompt.contains(word)).unwrap();
            assert_eq!(
                HandedIn::new(scorer, &case.splats).for_text(&case.prompt).fault,
                None,
                "{}",
                case.prompt
            );
        }
    });
}
