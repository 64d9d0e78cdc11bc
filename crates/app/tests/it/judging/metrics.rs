//! Without a judge, the metrics of two results decide.

use sn17_core::scoring::Metrics;
use sn17_core::state::{SubmissionState, Verdict};

use super::*;

/// Agreement with the prompt, quality, and how deep the object is.
type Measured = (f64, f64, f64);

async fn outcome(measured: [Measured; 2], models: [ModelSet; 2]) -> (Outcome, String) {
    let world = World::new(|_| {}).await;
    let now = world.clock.now();
    for (index, hotkey) in [LEFT, RIGHT].into_iter().enumerate() {
        let (alignment, iqa, sides) = measured[index];
        let metrics = Metrics { alignment, iqa, lpips: 0.9, ssim: 0.9 };
        let verdict = Verdict { score: 0.8, metrics, synthetic: false, models: models[index] };
        let own = u16::try_from(index + 1).unwrap();
        let likeness = Likeness {
            geometry: [hotkey.0[0]; 32],
            sketch: Sketch([own; 64]),
            picture: u64::from(own),
            sides,
            appearance: None,
        };
        let submission = Submission {
            sha256: hotkey.0,
            likeness: Some(likeness),
            state: SubmissionState::Accepted(verdict),
            ..samples::submission(now, now.plus_secs(900))
        };
        let key = Key::Submission(TASK, hotkey);
        world.commit(vec![Write::create(key, Item::Submission(submission), None)]).await;
    }
    world.awaiting([delivered(0.8, 1), delivered(0.8, 2)]).await;
    let effect = Effect::Judge(Contest::Duel(NONCE));
    let delivery = Delivery::new(Receipt(String::new()), effect, 1);
    let Weighed::Found(judgement) = world.app.weigh(&delivery, None).await.unwrap() else {
        panic!("nothing was found")
    };
    world.app.pronounce(&judgement).await.unwrap();
    let state = world.state().await;
    let DuelState::Judged { outcome, explanation, .. } = state else { panic!("not judged: {state:?}") };
    (outcome, explanation)
}

#[tokio::test]
async fn du_1_without_a_judge_the_better_metrics_win() {
    let open = [ModelSet::Open; 2];
    for (left, right, expected, why) in [
        ((0.9, 0.9, 0.8), (0.1, 0.9, 0.8), Outcome::Left, "matches the prompt less well"),
        ((0.9, 0.5, 0.8), (0.8, 0.9, 0.8), Outcome::Right, "has lower quality"),
        ((0.9, 0.9, 0.8), (0.8, 0.9, 0.8), Outcome::Draw, "equally good"),
        ((0.9, 0.9, 0.05), (0.8, 0.5, 0.8), Outcome::Draw, "a flat object"),
        ((0.9, 0.9, 0.08), (0.8, 0.5, 0.9), Outcome::Left, "has lower quality"),
    ] {
        let (found, explanation) = outcome([left, right], open).await;
        assert_eq!(found, expected, "{explanation}");
        assert!(explanation.contains(why), "{explanation}");
    }
    let changed = [ModelSet::Open, ModelSet::Original];
    let (found, explanation) = outcome([(0.9, 0.9, 0.8), (0.1, 0.1, 0.8)], changed).await;
    assert_eq!(found, Outcome::Draw, "{explanation}");
}
