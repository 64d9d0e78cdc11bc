//! The built-in judge of a competition ignores how an object is turned about the vertical axis.

use sn17_app::{LoadedPrompt, Scored, ScoringJob};
use sn17_core::judging::{Worst, ranking};
use sn17_core::policy::Policy;
use sn17_core::scoring::{MetricRules, score};
use sn17_core::settle::Finding;
use sn17_core::state::{Ranking, Verdict};
use sn17_core::{Hotkey, TaskId};
use sn17_models::open;
use sn17_render::{CpuRenderer, RenderBudget};
use sn17_score::Scorer;
use sn17_specimens::turned;
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Splats, SpzDialect};

use super::harness::with_scorer;

const PROMPTS: [&str; 5] = ["a red robot", "a blue teapot", "a wooden chair", "a green apple", "a red car"];

/// Scores as a competition does. Only a result that may be compared gets pictures.
pub(super) fn scored(scorer: &mut Scorer, splats: &Splats, prompt: &str, wants_pictures: bool) -> Scored {
    let job = ScoringJob {
        task: TaskId(1),
        hotkey: Hotkey([1; 32]),
        splat: sn17_splat::encode_spz(splats, SpzDialect::Network, 1).unwrap().into(),
        prompt: LoadedPrompt::Text(prompt.to_owned()),
        rules: MetricRules::default(),
        wants_pictures,
        wants_likeness: false,
        wants_neutral: false,
        looks_for_tricks: true,
    };
    sn17_jobs::measure(&job, RenderBudget::default(), &mut CpuRenderer, scorer).unwrap()
}

pub(super) fn entrant(scorer: &mut Scorer, splats: &Splats, prompt: &str) -> (Verdict, Ranking) {
    let Scored { finding, remarks, for_judge, .. } = scored(scorer, splats, prompt, true);
    let Finding::Measured { metrics, synthetic, models, .. } = finding else { panic!("{finding:?}") };
    assert_eq!(remarks.refusal, None, "{prompt}");
    let verdict = Verdict { score: score(&metrics, &MetricRules::default()), metrics, synthetic, models };
    (verdict, for_judge.unwrap().ranking)
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn nine_of_ten_turned_copies_draw() {
    with_scorer(|scorer| {
        let draws = draws_of_turned_copies(scorer);
        assert!(draws >= 9, "{draws} of 10 pairs draw");
    });
}

fn draws_of_turned_copies(scorer: &mut Scorer) -> usize {
    let mut draws = 0;
    for prompt in PROMPTS {
        let splats = object(prompt, Quality::Intact, 7);
        let (verdict, original) = entrant(scorer, &splats, prompt);
        for degrees in [45.0, 200.0] {
            let (of_copy, copy) = entrant(scorer, &turned(&splats, degrees), prompt);
            let rankings = [Some(&original), Some(&copy)];
            let worst = ranking::judge([&verdict, &of_copy], rankings, &Policy::default()).worst;
            draws += usize::from(worst == Worst::Neither);
        }
    }
    draws
}

#[test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
fn measuring_for_the_judge_changes_no_score() {
    let splats = object(PROMPTS[0], Quality::Intact, 7);
    with_scorer(|scorer| {
        let compared = scored(scorer, &splats, PROMPTS[0], true);
        let synthetic = scored(scorer, &splats, PROMPTS[0], false);
        assert_eq!(compared.finding, synthetic.finding);
        assert_eq!(compared.remarks, synthetic.remarks);
        assert_eq!(compared.for_judge.unwrap().model_version, open::VERSION);
        assert_eq!(synthetic.for_judge, None);
    });
}
