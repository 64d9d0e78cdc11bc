//! Compares two results by figures that were found for each of them alone.

use super::{Answer, Worst, clear_loser};
use crate::diagnosis::{Cause, Loss};
use crate::policy::JudgeRules;
use crate::state::Verdict;

/// Which of two results is the worse one. The agreement with the prompt decides; where that is close, the quality of the
/// pictures does. Where both are close, neither is worse.
pub fn by_metrics(first: &Verdict, second: &Verdict, rules: &JudgeRules) -> Answer {
    if first.models != second.models {
        let issues = "different models scored the two results, so they cannot be compared".to_string();
        return Answer::new(Worst::Neither, issues);
    }
    // Some models give a text more than 1, which is no better agreement.
    let agreement = [first, second].map(|verdict| verdict.metrics.alignment.min(1.0));
    let quality = [first, second].map(|verdict| verdict.metrics.iqa);
    let decide = |values: [f64; 2], lead_min, cause: Cause, what: &str| {
        let loser = clear_loser(values[0] - values[1], lead_min)?;
        let sentence = format!("{what}, {:.2} against {:.2}", values[loser], values[1 - loser]);
        Some(Answer::against(loser, Loss::new(cause.into(), &sentence)))
    };
    let mut answer =
        decide(agreement, rules.agreement_lead_min, Cause::WrongSubject, "matches the prompt less well")
            .or_else(|| decide(quality, rules.quality_lead_min, Cause::Quality, "has lower quality"))
            .unwrap_or_else(|| Answer::draw("both are equally good"));
    if first.synthetic {
        let reason = answer.loss.as_mut().map(|loss| &mut loss.reason);
        for text in reason.into_iter().chain([&mut answer.issues]) {
            text.push_str(". The models are synthetic, so this means nothing");
        }
    }
    answer
}

/// Which of two results is the worse one, by how likely a vision model calls each of them good.
pub fn by_yes(yes: [f64; 2], rules: &JudgeRules) -> Answer {
    let issues = format!(
        "judged separately, the results are good with probabilities of {:.3} and {:.3}",
        yes[0], yes[1]
    );
    // Small models deny nearly everything, so 0.02 against 0.001 is a clear answer: what counts is that only one is called good.
    let alone = [yes[0] * (1.0 - yes[1]), yes[1] * (1.0 - yes[0])];
    let loser = clear_loser(alone[0] - alone[1], rules.yes_lead_min * (alone[0] + alone[1]));
    Answer::new(loser.map_or(Worst::Neither, |loser| [Worst::First, Worst::Second][loser]), issues)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scoring::Metrics;
    use crate::state::ModelSet;

    fn verdict(alignment: f64, iqa: f64) -> Verdict {
        let metrics = Metrics { alignment, iqa, lpips: 0.9, ssim: 0.9 };
        Verdict { score: 0.8, metrics, synthetic: false, models: ModelSet::Open }
    }

    #[test]
    fn the_prompt_decides_and_then_the_quality() {
        let rules = JudgeRules { agreement_lead_min: 0.3, quality_lead_min: 0.05, ..JudgeRules::default() };
        let table = [
            (
                (0.9, 0.9),
                (0.2, 0.95),
                Worst::Second,
                "the second one matches the prompt less well, 0.20 against 0.90",
            ),
            ((0.7, 0.40), (0.9, 0.86), Worst::First, "the first one has lower quality, 0.40 against 0.86"),
            ((0.7, 0.85), (0.9, 0.86), Worst::Neither, "both are equally good"),
            // More than a full agreement is no advantage.
            ((1.0, 0.85), (1.6, 0.86), Worst::Neither, "both are equally good"),
            ((f64::NAN, 0.9), (0.9, 0.9), Worst::Neither, "both are equally good"),
        ];
        for (first, second, worst, issues) in table {
            let [first, second] = [first, second].map(|(alignment, iqa)| verdict(alignment, iqa));
            let answer = by_metrics(&first, &second, &rules);
            assert_eq!(answer.issues, format!("according to the scoring models, {issues}"));
            assert_eq!((answer.worst, answer.loss.is_some()), (worst, worst != Worst::Neither));
            let swapped = by_metrics(&second, &first, &rules).worst;
            assert_eq!(swapped.outcome_swapped(), worst.outcome(), "the order does not matter");
        }
    }

    #[test]
    fn a_lead_counts_from_its_minimum_and_equals_draw() {
        let decides = |quality_lead_min, second| {
            let rules = JudgeRules { quality_lead_min, ..JudgeRules::default() };
            by_metrics(&verdict(0.9, 0.75), &verdict(0.9, second), &rules).worst == Worst::Second
        };
        assert!(decides(0.25, 0.5) && !decides(0.25, 0.51));
        assert!(decides(0.0, 0.74) && !decides(0.0, 0.75));
    }

    #[test]
    fn metrics_of_different_models_are_not_compared() {
        let other = Verdict { models: ModelSet::Original, ..verdict(0.1, 0.1) };
        let answer = by_metrics(&verdict(0.9, 0.9), &other, &JudgeRules::default());
        assert_eq!(answer.worst, Worst::Neither);
        assert!(answer.issues.starts_with("different models"), "{}", answer.issues);
    }

    #[test]
    fn synthetic_metrics_say_so() {
        let synthetic = |iqa| Verdict { synthetic: true, models: ModelSet::Synthetic, ..verdict(0.9, iqa) };
        let answer = by_metrics(&synthetic(0.9), &synthetic(0.1), &JudgeRules::default());
        assert!(
            answer.issues.ends_with("The models are synthetic, so this means nothing"),
            "{}",
            answer.issues
        );
    }
}
