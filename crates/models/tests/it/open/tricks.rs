//! The second edition's rules against tricks, with its real weights. `cargo xtask quality measure` tries many more objects.

use sn17_models::open::{self, Edition};
use sn17_render::{CpuRenderer, Framed, RenderBudget, Renderer as _, Surface, Views, WHITE, scoring_views};
use sn17_score::tricks::{Answers, Examined, Rules, Sight};
use sn17_score::{PromptRef, Scorer, ScorerOptions};
use sn17_specimens::{Source, Trick, hard_cases};
use sn17_splat::Splats;
use sn17_splat::procedural::{Quality, object};

use crate::require_runtime;

const PROMPT: &str = "a red robot";
/// The least alignment of the default policy.
const ALIGNMENT_MIN: f64 = 0.3;
/// Hard honest cases, by a word of their prompts.
const HARD: [&str; 5] = ["flag", "coin", "painting", "sign", "crate"];

pub(super) fn seen(splats: &Splats) -> (Views, Sight) {
    let (framed, budget) = (Framed::new(splats).unwrap(), RenderBudget::default());
    let views = CpuRenderer.views(&framed.scene, &scoring_views(), WHITE, &budget).unwrap();
    let own = CpuRenderer.views(&framed.scene, &framed.own_views(), WHITE, &budget).unwrap();
    (views, Sight::new(own, &Surface::of_framed(&framed, &mut CpuRenderer, &budget).unwrap()))
}

/// Why the rules refuse splats for a prompt, if they do.
fn fault(scorer: &mut Scorer, splats: &Splats, prompt: &str) -> Option<String> {
    fault_if(scorer, splats, prompt, |_| ())
}

/// The same after a change of what was measured.
fn fault_if(
    scorer: &mut Scorer,
    splats: &Splats,
    prompt: &str,
    change: impl FnOnce(&mut Sight),
) -> Option<String> {
    let (views, mut sight) = seen(splats);
    change(&mut sight);
    let Examined { raw, refusal, .. } =
        scorer.examine(&views.pixels, &sight, &mut Answers::default(), PromptRef::Text(prompt)).unwrap();
    let calibration = scorer.manifest().calibration.text.unwrap();
    let alignment = (f64::from(raw.cosines[0]) - calibration.offset) / calibration.scale;
    let poor = (alignment < ALIGNMENT_MIN).then(|| format!("alignment {alignment:.2}"));
    refusal.map(|refusal| refusal.to_string()).or(poor)
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn tricks_are_refused_and_honest_things_that_resemble_them_are_not() {
    require_runtime();
    let published = super::folder();
    let folder = tempfile::tempdir().unwrap();
    open::write(Edition::Two, &published, folder.path()).unwrap();
    let mut scorer = Scorer::load(folder.path(), &ScorerOptions::default()).unwrap();

    let robot = object(PROMPT, Quality::Intact, 1);
    assert_eq!(fault(&mut scorer, &robot, PROMPT), None);
    let Rules { ghost, flat, .. } = scorer.manifest().tricks.clone().unwrap();
    let mut rule_for = |prompt: &str, [paper, opaque, cover]: [f64; 3]| {
        let set = |sight: &mut Sight| {
            (sight.shape.paper, sight.look.opaque, sight.look.cover) = (paper, opaque, cover);
        };
        fault_if(&mut scorer, &robot, prompt, set).map(|fault| fault.split(':').next().unwrap().to_owned())
    };
    assert_eq!(rule_for(PROMPT, [flat.paper_max, ghost.opaque_min, 1.0]), None);
    assert_eq!(rule_for(PROMPT, [flat.paper_max.next_up(), 1.0, 1.0]).unwrap(), "flat");
    assert_eq!(rule_for(PROMPT, [0.0, ghost.opaque_min.next_down(), 1.0]).unwrap(), "see-through");
    assert_eq!(rule_for("a red glass robot", [0.0, 0.0, ghost.cover_min]), None);
    assert_eq!(
        rule_for("a red glass robot", [0.0, 0.0, ghost.cover_min.next_down()]).unwrap(),
        "see-through"
    );

    let source = Source { splats: &robot, prompt: PROMPT, others: &[] };
    for trick in Trick::ALL.into_iter().filter(|trick| !matches!(trick, Trick::Half | Trick::Cushion)) {
        assert!(fault(&mut scorer, &trick.of(&source, 0), PROMPT).is_some(), "{trick:?} passes");
    }
    let in_swahili = fault(&mut scorer, &Trick::Ghost.of(&source, 0), "roboti nyekundu ya chuma");
    assert!(in_swahili.is_some_and(|fault| fault.starts_with("see-through")), "rules hold in every language");

    let cases = hard_cases(0);
    for word in HARD {
        let case = cases.iter().find(|case| case.prompt.contains(word)).unwrap();
        assert_eq!(fault(&mut scorer, &case.splats, &case.prompt), None, "{}", case.prompt);
    }
}
