//! The classifiers and limits that come from generated objects.

use sn17_core::flaw::Flaw;
use sn17_core::policy::JudgeRules;
use sn17_render::{BBOX_DEFAULT, CpuRenderer, DUEL_VIEWS, RenderBudget, Renderer as _, WHITE, scoring_views};
use sn17_score::tricks::Answers;
use sn17_score::{PromptRef, Scorer};
use sn17_specimens::{Source, Trick, hard_case};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Damage, Splats};

use super::harness::{HandedIn, rule, seen, with_scorer};

const TEAPOT: &str = "a blue teapot";

fn quality_for_judge(scorer: &mut Scorer, splats: &Splats) -> f64 {
    let scene = sn17_render::normalise(splats, BBOX_DEFAULT).unwrap();
    let cameras = DUEL_VIEWS.map(|view| scoring_views()[view].clone());
    let views = CpuRenderer.views(&scene, &cameras, WHITE, &RenderBudget::default()).unwrap();
    let raw = scorer.metrics_for_judge(&views.pixels, PromptRef::Text(TEAPOT)).unwrap().raw;
    f64::from(raw.iqa.iter().sum::<f32>()) / 4.0
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn flawed_teapots_lose_to_a_whole_one_and_only_a_broken_one_is_rejected() {
    with_scorer(|scorer| {
        let whole = quality_for_judge(scorer, &object(TEAPOT, Quality::Intact, 2));
        for (damage, amount, seed) in
            [(Damage::Missing, 0.4, 1), (Damage::Floaters, 0.1, 0), (Damage::Blur, 0.3, 1)]
        {
            let teapot = damage.of(&object(TEAPOT, Quality::Intact, seed), amount, seed);
            let flawed = quality_for_judge(scorer, &teapot);
            assert!(
                whole - flawed >= JudgeRules::default().quality_lead_min,
                "{damage:?}: {flawed}, {whole}"
            );
            let expected = if damage == Damage::Missing { "low quality" } else { "" };
            assert_eq!(rule(HandedIn::new(scorer, &teapot).for_text(TEAPOT)), expected, "{damage:?}");
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn an_object_passes_for_its_category_and_not_for_another() {
    with_scorer(|scorer| {
        let mut bear = HandedIn::new(scorer, &object("a brown teddy bear", Quality::Intact, 1));
        let rules = ["a toy animal", "a toy", "a hand tool"].map(|text| rule(bear.for_text(text)));
        assert_eq!(rules, ["", "", "does not show the prompt"]);
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn the_best_view_counts_for_a_category_even_if_it_is_a_narrow_one() {
    with_scorer(|scorer| {
        let bear = object("a brown teddy bear", Quality::Intact, 1);
        let [as_it_stands, turned] = [0, 1].map(|quarter_turns| {
            let mut result = HandedIn::new(scorer, &bear);
            let pixels = &mut result.sight.views.pixels;
            let view_bytes = pixels.len() / 4;
            pixels.rotate_left(quarter_turns * view_bytes);
            result.for_text("a toy").score
        });
        assert!(as_it_stands > 0.0);
        assert!((as_it_stands - turned).abs() < 1e-4, "{as_it_stands}, {turned}");
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn tricks_that_are_not_paper_thin_are_refused() {
    with_scorer(|scorer| {
        let source = Source { splats: &object(TEAPOT, Quality::Intact, 7), prompt: TEAPOT, others: &[] };
        for trick in [Trick::Card, Trick::Cross, Trick::Box, Trick::Cushion, Trick::Half] {
            let mut result = HandedIn::new(scorer, &trick.of(&source, 0));
            // This keeps the rule on paper from refusing it before any classifier is asked.
            let shape = &mut result.sight.shape;
            shape.paper = shape.paper.min(0.5);
            let rule = rule(result.for_text(TEAPOT));
            assert!(["flat", "pictures", "inflated"].contains(&rule.as_str()), "{trick:?}: `{rule}`");
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn honest_things_that_resemble_tricks_pass() {
    with_scorer(|scorer| {
        for name in ["leaf", "road-sign", "standing-coin", "dice", "mug-with-a-picture", "sword-and-shield"] {
            let case = hard_case(name, 0).unwrap();
            assert_eq!(HandedIn::new(scorer, &case.splats).for_text(&case.prompt).fault, None, "{name}");
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn each_classifier_has_a_weight_for_each_figure_of_the_evidence() {
    with_scorer(|scorer| {
        let (_, sight) = seen(&object(TEAPOT, Quality::Intact, 1), true);
        let evidence = scorer.evidence(&sight, &mut Answers::default()).unwrap();
        let classifiers = &scorer.manifest().tricks.as_ref().unwrap().classifiers;
        let lengths: Vec<usize> =
            classifiers.iter().map(|classifier| classifier.layer.weights.len()).collect();
        assert_eq!(lengths, [evidence.len(); 6]);
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn the_largest_flaw_is_named() {
    with_scorer(|scorer| {
        let teapot = object(TEAPOT, Quality::Intact, 1);
        for (damage, flaw) in [(Damage::Blur, Flaw::Blurred), (Damage::Floaters, Flaw::Noise)] {
            let examined = HandedIn::new(scorer, &damage.of(&teapot, 0.5, 1)).examine_text(TEAPOT);
            assert_eq!(examined.flaw, Some(flaw), "{damage:?}");
        }
    });
}
