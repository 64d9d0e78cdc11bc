//! Orders the results of a task by how well they follow the whole prompt (ADR 57).
//!
//! A score decides acceptance, so it is lenient, and it includes two similarity metrics that say nothing about which result is
//! better. Model sets since `open-5` therefore also report a [`Ranking`]. Results without a ranking are ordered by their scores.

use serde::{Deserialize, Serialize};
use sn17_core::Hotkey;
use sn17_core::judging::{Answer, by_metrics};
use sn17_core::policy::Policy;
use sn17_core::scoring::{MetricRules, Metrics};
use sn17_core::state::{Task, TaskResult, Verdict};

/// The measurements that compare a result with other results for the same prompt.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Ranking {
    /// The alignment of the metrics, which mostly says whether the result shows the right subject.
    pub alignment: f64,
    /// The alignment, adjusted for the colours, materials and parts that the prompt requests. It has no upper or lower limit.
    pub agreement: f64,
    /// The quality after the judge's penalties for flaws, from 0 to 1.
    pub quality: f64,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doubts: Vec<Doubt>,
}

/// A reason to look at an accepted result before using it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Doubt {
    /// The result lacks the colour that this word of the prompt names.
    MissingColour(String),
    /// Most of the result has colours that the prompt image lacks.
    ForeignColours,
    /// The alignment is just high enough for acceptance.
    WeakMatch,
}

impl Doubt {
    /// The code of the warning. `docs/clients/api.md` lists the codes.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::MissingColour(_) | Self::ForeignColours => "wrong_colour",
            Self::WeakMatch => "doubtful_match",
        }
    }

    pub fn message(&self) -> String {
        match self {
            Self::MissingColour(colour) => {
                format!("the prompt asks for {colour}, but the result seems to have another colour there")
            }
            Self::ForeignColours => "the result's main colours are not in the prompt image".to_owned(),
            Self::WeakMatch => {
                "the result matches the prompt only weakly, and may show something else".to_owned()
            }
        }
    }
}

impl Ranking {
    /// The score's formula without the similarity metrics.
    pub fn merit(&self, rules: &MetricRules) -> f64 {
        rules.iqa_weight * self.quality + rules.alignment_weight * self.agreement
    }
}

/// What a competition's scorer measures for the built-in judge, from the views along the object's own axes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Measurement {
    /// Such as `open-5`. A verdict does not tell the versions of a model set apart.
    pub model_version: String,
    pub ranking: Ranking,
}

impl Measurement {
    /// Both rankings, or `None` if they come from different models and therefore cannot be compared.
    pub fn paired_with(self, other: Self) -> Option<[Ranking; 2]> {
        (self.model_version == other.model_version).then_some([self.ranking, other.ranking])
    }
}

/// The rankings of a task's accepted results, by miner.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Rankings(Vec<(Hotkey, Ranking)>);

impl Rankings {
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn of(&self, hotkey: Hotkey) -> Option<&Ranking> {
        self.0.iter().find(|(miner, _)| *miner == hotkey).map(|(_, ranking)| ranking)
    }

    pub(crate) fn insert(&mut self, hotkey: Hotkey, ranking: Ranking) {
        self.0.retain(|(miner, _)| *miner != hotkey);
        self.0.push((hotkey, ranking));
    }

    /// A copy of the task with each result's merit in place of its score, for the rules of `sn17-core` that order results. As
    /// for the judge, a result with a clearly lower alignment than another comes after the rest, whatever its merit.
    ///
    /// Returns `None` unless every result has a ranking. A change of the model set can leave a task with results of both kinds,
    /// and a merit cannot be compared with a score.
    pub fn applied_to(&self, task: &Task, policy: &Policy) -> Option<Task> {
        let rankings: Vec<&Ranking> =
            task.results.iter().map(|result| self.of(result.hotkey)).collect::<Option<_>>()?;
        let best_alignment = rankings.iter().map(|ranking| ranking.alignment).reduce(f64::max)?;
        let lowest_merit = rankings.iter().map(|ranking| ranking.merit(&policy.metrics)).reduce(f64::min)?;
        let mut ranked = task.clone();
        for (result, ranking) in ranked.results.iter_mut().zip(rankings) {
            let lag = best_alignment - ranking.alignment;
            let lags_clearly = lag > 0.0 && lag >= policy.judge.agreement_lead_min;
            result.score = if lags_clearly { lowest_merit - lag } else { ranking.merit(&policy.metrics) };
        }
        Some(ranked)
    }

    /// Like [`Task::contest`], with the higher merit first. After a draw, only the first result meets the next one.
    pub fn contest<'a>(&self, task: &'a Task, policy: &Policy) -> Option<[&'a TaskResult; 2]> {
        let ranked = self.applied_to(task, policy)?;
        let mut pair = ranked.contest()?;
        pair.sort_by(|one, other| other.score.total_cmp(&one.score));
        let [first, second] = pair.map(|it| task.results.iter().find(|result| result.hotkey == it.hotkey));
        Some([first?, second?])
    }
}

/// The built-in judge's answer. The judge uses the rankings if both results have one, and otherwise the metrics.
pub fn judge(verdicts: [&Verdict; 2], rankings: [Option<&Ranking>; 2], policy: &Policy) -> Answer {
    let mut rules = policy.judge;
    let [Some(first), Some(second)] = rankings else { return by_metrics(verdicts[0], verdicts[1], &rules) };
    // The right colour must not make up for the wrong subject.
    let alignment_lead = (first.alignment - second.alignment).abs();
    if alignment_lead > 0.0 && alignment_lead >= rules.agreement_lead_min {
        return by_metrics(verdicts[0], verdicts[1], &rules);
    }
    // Nor must slightly better details make up for a broken object.
    let merit_lead = first.merit(&policy.metrics) - second.merit(&policy.metrics);
    if merit_lead * (first.agreement - second.agreement) < 0.0 {
        rules.agreement_lead_min = f64::INFINITY;
    }
    // The rule caps an alignment at 1, so the higher agreement becomes 1 and the other keeps its distance.
    let shift = 1.0 - first.agreement.max(second.agreement);
    by_metrics(&with_ranking(verdicts[0], first, shift), &with_ranking(verdicts[1], second, shift), &rules)
}

fn with_ranking(verdict: &Verdict, ranking: &Ranking, shift: f64) -> Verdict {
    let metrics = Metrics { alignment: ranking.agreement + shift, iqa: ranking.quality, ..verdict.metrics };
    Verdict { metrics, ..*verdict }
}

#[cfg(test)]
mod tests {
    use sn17_core::judging::Worst;
    use sn17_core::state::ModelSet;

    use super::*;

    fn verdict(iqa: f64) -> Verdict {
        let metrics = Metrics { alignment: 1.0, iqa, lpips: 0.9, ssim: 0.9 };
        Verdict { score: 0.8, metrics, synthetic: false, models: ModelSet::Open }
    }

    fn ranking(agreement: f64, quality: f64) -> Ranking {
        Ranking { alignment: 1.0, agreement, quality, doubts: Vec::new() }
    }

    /// By their metrics, the first result would lose.
    fn worst(first: Option<&Ranking>, second: Option<&Ranking>) -> Worst {
        judge([&verdict(0.7), &verdict(0.9)], [first, second], &Policy::default()).worst
    }

    #[test]
    fn an_agreement_above_1_still_decides() {
        assert_eq!(worst(Some(&ranking(1.9, 0.5)), Some(&ranking(1.5, 0.6))), Worst::Second);
    }

    #[test]
    fn details_do_not_make_up_for_a_broken_object() {
        assert_eq!(worst(Some(&ranking(1.9, 0.3)), Some(&ranking(1.5, 0.6))), Worst::First);
    }

    #[test]
    fn details_and_quality_do_not_make_up_for_the_wrong_subject() {
        let worst = |alignment| {
            let (mut first, second) = (verdict(0.9), verdict(0.7));
            first.metrics.alignment = alignment;
            let rankings = [Ranking { alignment, ..ranking(0.6, 0.6) }, ranking(-2.0, 0.5)];
            judge([&first, &second], rankings.each_ref().map(Some), &Policy::default()).worst
        };
        assert_eq!([worst(0.7), worst(0.71)], [Worst::First, Worst::Second]);
    }

    #[test]
    fn the_strict_quality_decides_between_close_agreements() {
        assert_eq!(worst(Some(&ranking(1.3, 0.6)), Some(&ranking(1.5, 0.5))), Worst::Second);
        assert_eq!(worst(Some(&ranking(1.3, 0.6)), Some(&ranking(1.5, 0.6))), Worst::Neither);
    }

    #[test]
    fn a_ranking_is_never_compared_with_metrics() {
        assert_eq!(worst(Some(&ranking(2.0, 1.0)), None), Worst::First);
    }
}
