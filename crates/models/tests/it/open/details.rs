//! The set ranks by the whole prompt.

use sn17_core::policy::JudgeRules;
use sn17_score::details::{ForRanking, WrongColour};
use sn17_score::subject::Subject;
use sn17_score::tricks::{Answers, Sight};
use sn17_score::{PromptRef, Scorer};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Damage, Splats};

use super::harness::{seen, with_scorer};

/// An object as an on-demand network sees it.
struct Trusted {
    pair: Vec<u8>,
    sight: Sight,
    answers: Answers,
}

impl Trusted {
    fn new(splats: &Splats) -> Self {
        let (pair, sight) = seen(splats, false);
        Self { pair, sight, answers: Answers::default() }
    }

    fn of(prompt: &str) -> Self {
        Self::new(&object(prompt, Quality::Intact, 7))
    }

    fn for_prompt(&mut self, scorer: &mut Scorer, prompt: PromptRef<'_>) -> Option<ForRanking> {
        scorer.examine(&self.pair, &self.sight, &mut self.answers, prompt).unwrap().for_ranking
    }

    fn for_text(&mut self, scorer: &mut Scorer, text: &str) -> ForRanking {
        self.for_prompt(scorer, PromptRef::Text(text)).unwrap()
    }

    fn for_judge(&self, scorer: &mut Scorer, text: &str) -> ForRanking {
        scorer
            .metrics_for_judge(&self.sight.views.pixels, PromptRef::Text(text))
            .unwrap()
            .for_ranking
            .unwrap()
    }
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn the_requested_colour_wins_wherever_the_prompt_names_it() {
    with_scorer(|scorer| {
        let (mut red, mut blue) = (Trusted::of("a red robot"), Trusted::of("a blue robot"));
        let lead_min = JudgeRules::default().agreement_lead_min;
        for text in [
            "a red robot",
            "a robot with a red body",
            "robot, game asset, red paint, no blue",
            "ein roter Roboter",
        ] {
            let lead = red.for_text(scorer, text).details - blue.for_text(scorer, text).details;
            assert!(lead >= lead_min, "{text}: {lead}");
        }
        let text = "a robot with a blue body";
        assert!(blue.for_judge(scorer, text).details - red.for_judge(scorer, text).details >= lead_min);
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn only_a_requested_colour_that_is_missing_is_doubted() {
    with_scorer(|scorer| {
        let mut blue = Trusted::of("a blue robot");
        for text in ["a green robot", "a robot with a green body"] {
            assert_eq!(
                blue.for_text(scorer, text).wrong_colour,
                Some(WrongColour::Named("green".to_owned())),
                "{text}"
            );
        }
        for text in ["a blue robot", "a robot on a green background", "a robot, no green"] {
            assert_eq!(blue.for_text(scorer, text).wrong_colour, None, "{text}");
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn an_object_in_other_colours_than_its_image_is_doubted() {
    with_scorer(|scorer| {
        let (mut green, mut red) = (Trusted::of("a green robot"), Trusted::of("a red robot"));
        let side = sn17_score::VIEW_SIZE_PX;
        let pixels = red.sight.views.pixels.as_chunks::<3>().0[..side * side].iter();
        let rgba: Vec<u8> = pixels.flat_map(|&[red, green, blue]| [red, green, blue, 255]).collect();
        let image = PromptRef::Image { rgba: &rgba, width: side, height: side };
        assert_eq!(red.for_prompt(scorer, image).unwrap().wrong_colour, None);
        assert_eq!(green.for_prompt(scorer, image).unwrap().wrong_colour, Some(WrongColour::Foreign));
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn negations_backgrounds_and_bare_nouns_request_no_detail() {
    with_scorer(|scorer| {
        for (text, requested) in [
            ("a knife with a red handle", Some("a knife with a red handle")),
            ("a red knife on a blue background, no rust, wooden handle", Some("a red knife, wooden handle")),
            ("a knife, no red", None),
            ("a knife. Avoid: blue, red, green", None),
            ("a knife on a red table", None),
        ] {
            let Some(Subject::Text(subject)) = scorer.subject(PromptRef::Text(text)).unwrap() else {
                panic!("{text}")
            };
            assert_eq!(subject.requested.as_deref(), requested);
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn on_demand_a_flaw_costs_what_it_costs_in_a_duel() {
    const TEAPOT: &str = "a blue teapot";
    with_scorer(|scorer| {
        let splats = Damage::Missing.of(&object(TEAPOT, Quality::Intact, 1), 0.4, 1);
        let on_demand = Trusted::new(&splats).for_text(scorer, TEAPOT);
        let in_duel =
            scorer.rank(&seen(&splats, true).1, &mut Answers::default(), PromptRef::Text(TEAPOT)).unwrap();
        assert_eq!(on_demand.qualities, in_duel.qualities);
        let whole = Trusted::of(TEAPOT).for_text(scorer, TEAPOT);
        let lead = whole.qualities.iter().sum::<f32>() - on_demand.qualities.iter().sum::<f32>();
        assert!(f64::from(lead / 4.0) >= JudgeRules::default().quality_lead_min, "{lead}");
    });
}
