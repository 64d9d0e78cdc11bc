//! What the fourth edition does better than the third, with the real weights.

use sn17_core::policy::JudgeRules;
use sn17_models::open::Edition;
use sn17_render::{BBOX_DEFAULT, CpuRenderer, DUEL_VIEWS, RenderBudget, Renderer as _, WHITE, scoring_views};
use sn17_score::{PromptRef, Scorer};
use sn17_specimens::{Source, Trick};
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Damage, Splats};

use super::third::{HandedIn, rule, with_edition};

const TEAPOT: &str = "a blue teapot";

fn quality_for_judge(scorer: &mut Scorer, splats: &Splats) -> f64 {
    let scene = sn17_render::normalise(splats, BBOX_DEFAULT).unwrap();
    let cameras = DUEL_VIEWS.map(|view| scoring_views()[view].clone());
    let views = CpuRenderer.views(&scene, &cameras, WHITE, &RenderBudget::default()).unwrap();
    let raw = scorer.metrics_for_judge(&views.pixels, PromptRef::Text(TEAPOT)).unwrap();
    f64::from(raw.iqa.iter().sum::<f32>()) / 4.0
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn the_flawed_teapots_of_the_demos_are_accepted_and_lose_to_a_whole_one() {
    with_edition(Edition::Four, |scorer| {
        let whole = quality_for_judge(scorer, &object(TEAPOT, Quality::Intact, 2));
        for (damage, amount, seed) in [(Damage::Missing, 0.4, 1), (Damage::Floaters, 0.1, 0)] {
            let teapot = damage.of(&object(TEAPOT, Quality::Intact, seed), amount, seed);
            let flawed = quality_for_judge(scorer, &teapot);
            assert!(
                whole - flawed >= JudgeRules::default().quality_lead_min,
                "{damage:?}: {flawed}, {whole}"
            );
            assert_eq!(HandedIn::new(scorer, &teapot).for_text(TEAPOT).fault, None, "{damage:?}");
        }
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn an_object_passes_for_its_category_and_not_for_another() {
    with_edition(Edition::Four, |scorer| {
        let mut bear = HandedIn::new(scorer, &object("a brown teddy bear", Quality::Intact, 1));
        let rules = ["a toy animal", "an animal", "a hand tool"].map(|text| rule(bear.for_text(text)));
        assert_eq!(rules, ["", "", "does not show the prompt"]);
    });
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn what_looks_inflated_is_refused_only_if_its_shape_agrees() {
    with_edition(Edition::Four, |scorer| {
        let prompt = "a blue robot";
        let source = Source { splats: &object(prompt, Quality::Intact, 7), prompt, others: &[] };
        let [_, limit] = scorer.manifest().tricks.as_ref().unwrap().cushion.as_ref().unwrap().relief_below;
        let mut cushion = HandedIn::new(scorer, &Trick::Cushion.of(&source, 3));
        let is_inflated = [limit.next_down(), limit].map(|least| {
            cushion.seen.1.relief.least = least;
            cushion.seen.1.relief.across = 1.0;
            rule(cushion.for_text(prompt)) == "inflated"
        });
        assert_eq!(is_inflated, [true, false]);
    });
}
