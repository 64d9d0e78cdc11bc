//! Objects of trusted miners, with the real weights: no rule refuses them, and their metrics are those of a competition.

use sn17_render::{CpuRenderer, Framed, RenderBudget, Renderer as _, WHITE};
use sn17_score::tricks::{Answers, Examined, Sight};
use sn17_score::{PromptRef, Scorer};
use sn17_splat::Splats;
use sn17_splat::procedural::{Quality, object};

use super::third::with_scorer;
use super::tricks::seen;

const ROBOT: &str = "a blue robot";

/// With the rules, and without.
fn examined(scorer: &mut Scorer, splats: &Splats, prompt: &str) -> [Examined; 2] {
    let (views, with_rules) = seen(splats);
    let framed = Framed::new(splats).unwrap();
    let own = CpuRenderer.views(&framed.scene, &framed.own_views(), WHITE, &RenderBudget::default()).unwrap();
    [with_rules, Sight::without_rules(own)].map(|sight| {
        scorer.examine(&views.pixels, &sight, &mut Answers::default(), PromptRef::Text(prompt)).unwrap()
    })
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn without_rules_nothing_is_refused_and_no_metric_changes() {
    with_scorer(|scorer| {
        let robot = object(ROBOT, Quality::Intact, 7);
        let [strict, trusted] = examined(scorer, &robot, ROBOT);
        assert_eq!(strict, trusted);

        let ghost = Splats { opacities: vec![-5.0; robot.len()], ..robot.clone() };
        for (splats, prompt) in [(&robot, "a green robot"), (&ghost, ROBOT)] {
            let [strict, trusted] = examined(scorer, splats, prompt);
            assert!(strict.refusal.is_some() && trusted.refusal.is_none(), "{strict:?} {trusted:?}");
        }
    });
}
